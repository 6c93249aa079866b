package ninebark.deploy.membership;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;
import ninebark.erasure.Scheme;
import ninebark.metadata.BucketId;
import ninebark.metadata.KeyPosition;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Partition;
import ninebark.metadata.PartitionUse;
import ninebark.metadata.SplitLimits;
import ninebark.metadata.partition.PartitionList;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.placement.ShardVerification;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ListChangesTest {
  /** Each letter is a machine. One that is no voter of the root partition was just removed. */
  @ParameterizedTest
  @CsvSource({
    "abc,    abc,  abc,  b, true",
    "abc,    abc,  ac,   b, true",
    "abc,    abc,  ab,   b, false",
    "ab,     abc,  abc,  b, false",
    "ab,     ab,   ab,   b, false",
    "abd,    abcd, abcd, b, false",
    "abdef,  abc,  abc,  b, false",
    "abdef,  abc,  abc,  d, true",
    "abdef,  abd,  abd,  b, true",
    "abcdef, abc,  abd,  b, false",
    "ac,     abc,  abc,  b, true"
  })
  void a_machine_is_removed_only_if_each_partition_keeps_a_majority_among_those_that_stay(
      String rootVoters, String voters, String responsive, String leaver, boolean mayLeave) {
    var group = new PartitionUse.Voters("a", names(voters), names(responsive), Set.of(), true);
    var from = new KeyPosition(new BucketId(1), new ObjectKey("m"));
    var row =
        new PartitionList.Row(
            Optional.of(new Partition(1, new UUID(1, 1), List.of(), from)),
            Optional.of("bucket/m"),
            new PartitionUse(group, 0, 0, 0, Optional.empty(), true, Optional.empty()),
            Optional.empty(),
            SplitLimits.DEFAULT);

    var obstacle = ListChanges.obstacleInPartitions(List.of(row), names(rootVoters), leaver);

    assertThat(obstacle.isEmpty()).as("%s", obstacle).isEqualTo(mayLeave);
  }

  /** The disk 0 has failed, and the disk 8 has taken its position, but has no shards yet. */
  @ParameterizedTest
  @CsvSource({"0, false, true", "1, false, true", "2, false, false", "2, true, true"})
  void a_failed_machine_is_kept_while_objects_cannot_be_read_without_its_former_shards(
      int furtherOfflineCount, boolean isEmpty, boolean mayLeave) {
    var disks = IntStream.range(0, 9).mapToObj(i -> new DiskId(new UUID(0, i))).toList();
    var places =
        disks.stream().map(id -> new DiskLocation(id, "node-" + id, "rack", "az", 1)).toList();
    var group = new PlacementGroup(new GroupId(0), Scheme.rs(6, 2), disks.subList(1, 9));
    var groups = ShardVerification.unverified(List.of(group), List.of(disks.get(8)));
    var map = new ClusterMap(new UUID(1, 1), 1, places, groups);
    var absent = disks.subList(0, 1 + furtherOfflineCount);

    var obstacle =
        ListChanges.obstacleInData(
            map, isEmpty ? Set.of(group.id()) : Set.of(), absent::contains, "lost");

    assertThat(obstacle.isEmpty()).as("%s", obstacle).isEqualTo(mayLeave);
  }

  private static Set<String> names(String letters) {
    return Set.of(letters.split(""));
  }
}
