package ninebark.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import ninebark.metadata.Partition.Replica;
import ninebark.metadata.PartitionPlacement.Server;
import ninebark.metadata.PartitionUse.Voters;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class PartitionPlacementTest {
  private static List<Replica> servers(int count) {
    return IntStream.range(0, count)
        .mapToObj(at -> new Replica("r" + at, "host", 1 + at, "az" + at % 3))
        .toList();
  }

  private static Set<String> ids(List<Replica> servers) {
    return servers.stream().map(Replica::id).collect(Collectors.toSet());
  }

  private static List<Partition> partitions(int count, List<Replica> replicas) {
    var partitions = new ArrayList<Partition>();
    for (int at = 0; at < count; at++) {
      partitions.add(
          new Partition(
              at,
              new UUID(0, at),
              replicas,
              new KeyPosition(new BucketId(1 + at), ObjectKey.LOWEST)));
    }
    return partitions;
  }

  private static List<Server> withRoom(List<Replica> servers, Set<String> online, long freeBytes) {
    return servers.stream()
        .map(each ->
            new Server(
                each,
                online.contains(each.id()) ? OptionalLong.of(freeBytes) : OptionalLong.empty(),
                true))
        .toList();
  }

  /** Makes all changes, and returns their number. */
  private static int settle(List<Replica> servers, Set<String> online, List<Partition> partitions) {
    for (int count = 0; ; count++) {
      var change = new PartitionPlacement(withRoom(servers, online, 3), partitions, _ -> 1).next();
      if (change.isEmpty()) {
        return count;
      }
      var before = change.get().partition();
      var after = before.withReplicas(change.get().replicas());
      var joiners = new HashSet<>(after.replicaIds());
      joiners.removeAll(before.replicaIds());
      assertThat(joiners).hasSizeLessThan(2).isSubsetOf(online);
      assertThat(before.replicaIds().stream().filter(id -> !after.replicaIds().contains(id)))
          .hasSizeLessThan(2);
      assertThat(count).isLessThan(10 * partitions.size());
      partitions.set((int) before.number(), after);
    }
  }

  private static List<Long> counts(List<Replica> servers, List<Partition> partitions) {
    return servers.stream()
        .map(server -> partitions.stream().filter(each -> each.replicas().contains(server)).count())
        .toList();
  }

  @Test
  void up_to_five_servers_have_all_partitions() {
    var partitions = partitions(4, servers(1));
    for (int count : List.of(3, 5, 4)) {
      settle(servers(count), ids(servers(count)), partitions);
      assertThat(partitions).allMatch(each -> each.replicaIds().equals(ids(servers(count))));
    }
  }

  @Test
  @Tag("gate")
  void more_servers_share_three_replicas_in_different_azs() {
    var random = new Random(1);
    var partitions = partitions(30, servers(3));
    for (int round = 0; round < 10; round++) {
      var servers = servers(6 + random.nextInt(10));
      settle(servers, ids(servers), partitions);
      for (var partition : partitions) {
        assertThat(partition.replicas())
            .isSubsetOf(servers)
            .extracting(Replica::az)
            .containsExactlyInAnyOrder("az0", "az1", "az2");
      }
      for (var az : servers.stream().collect(Collectors.groupingBy(Replica::az)).values()) {
        var counts = counts(az, partitions);
        assertThat(Collections.max(counts) - Collections.min(counts)).isLessThan(2);
      }
    }
  }

  @Test
  void a_new_server_gets_its_share_and_nothing_else_moves() {
    var partitions = partitions(12, servers(3));
    settle(servers(6), ids(servers(6)), partitions);
    assertThat(settle(servers(7), ids(servers(7)), partitions)).isEqualTo(4);
  }

  @Test
  void while_a_server_is_offline_only_replicas_of_removed_servers_move() {
    var partitions = partitions(6, servers(3));
    assertThat(settle(servers(7), ids(servers(6)), partitions)).isZero();
    assertThat(settle(servers(7).subList(1, 7), ids(servers(6)), partitions)).isEqualTo(6);
    assertThat(partitions).allMatch(each -> each.replicaIds().equals(Set.of("r1", "r2", "r3")));
  }

  @Test
  void a_partition_that_begins_on_all_servers_stays_on_the_emptiest() {
    var partitions = partitions(2, servers(6));
    partitions.set(0, partitions.getFirst().withReplicas(servers(3)));
    assertThat(settle(servers(6), ids(servers(6)), partitions)).isEqualTo(3);
    assertThat(partitions.getLast().replicaIds()).containsOnly("r3", "r4", "r5");
  }

  @Test
  void a_server_needs_twice_the_size_of_a_partition_free() {
    var servers = withRoom(servers(6), ids(servers(6)), 200);
    assertThat(new PartitionPlacement(servers, partitions(2, servers(3)), _ -> 100).next())
        .isEmpty();
    assertThat(new PartitionPlacement(servers, partitions(2, servers(3)), _ -> 99).next())
        .isPresent();
  }

  @Test
  void a_server_without_memory_gets_no_partition_by_a_move_or_split() {
    var servers = new ArrayList<>(withRoom(servers(4), ids(servers(4)), 200));
    assertThat(new PartitionPlacement(servers, partitions(1, servers(3)), _ -> 1).next())
        .isPresent();
    servers.set(3, new Server(servers(4).getLast(), OptionalLong.of(200), false));
    assertThat(new PartitionPlacement(servers, partitions(1, servers(3)), _ -> 1).next()).isEmpty();
    assertThat(PartitionPlacement.memoryObstacle(servers, servers(3))).isEmpty();
    assertThat(PartitionPlacement.memoryObstacle(servers, servers(4)).orElseThrow())
        .startsWith("server r3 has no memory");
  }

  @Test
  void leaders_move_until_their_numbers_differ_by_one() {
    var all = ids(servers(3));
    var groups =
        new ArrayList<>(Collections.nCopies(7, new Voters("r0", all, all, Set.of(), true)));
    for (int change = 0; change < 4; change++) {
      var successor = PartitionPlacement.nextLeader(groups).orElseThrow();
      assertThat(successor.position()).isPositive();
      groups.set(successor.position(), new Voters(successor.replica(), all, all, Set.of(), true));
    }
    assertThat(PartitionPlacement.nextLeader(groups)).isEmpty();
    assertThat(
            groups.stream()
                .collect(Collectors.groupingBy(Voters::leader, Collectors.counting()))
                .values())
        .containsOnly(2L, 3L);
  }
}
