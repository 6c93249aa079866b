package ninebark.deploy.membership;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import ninebark.metadata.BucketId;
import ninebark.metadata.KeyPosition;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Partition;
import ninebark.metadata.PartitionUse;
import ninebark.metadata.SplitLimits;
import ninebark.metadata.partition.PartitionList;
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

  private static Set<String> names(String letters) {
    return Set.of(letters.split(""));
  }
}
