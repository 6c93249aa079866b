package ninebark.storagenode.placement;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Collectors;
import ninebark.erasure.Scheme;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.fixture.Seeds;
import ninebark.storagenode.placement.Placement.Demand;
import ninebark.storagenode.placement.Placement.Result;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class PlacementTest {
  private static List<DiskLocation> topology(int azs, int nodesPerAz, int disksPerNode) {
    List<DiskLocation> locations = new ArrayList<>();
    for (int az = 1; az <= azs; az++) {
      for (int node = 1; node <= nodesPerAz; node++) {
        for (int disk = 1; disk <= disksPerNode; disk++) {
          var id = new DiskId(new UUID(az * 100L + node, disk));
          var name = "node-" + az + "-" + node;
          locations.add(
              new DiskLocation(id, name, "rack-" + az + "-" + node % 2, "az-" + az, 1000));
        }
      }
    }
    return locations;
  }

  private static Result.Placed placed(List<DiskLocation> topology, Scheme scheme, int groups) {
    return (Result.Placed) Placement.place(topology, scheme, groups, 0, 1, Demand.NOTHING);
  }

  @Test
  void the_default_topology_tolerates_the_loss_of_two_disks_or_one_az() {
    var scheme = Scheme.rs(6, 2);
    var topology = topology(4, 1, 4);
    int count = Placement.defaultGroupCount(16, scheme);
    assertThat(count).isEqualTo(16);
    var placed = placed(topology, scheme, count);
    assertThat(placed.guarantee().description())
        .isEqualTo("survives any 2 drives, or 1 node, or 1 AZ");
    Map<DiskId, Integer> load = new HashMap<>();
    placed
        .groups()
        .forEach(group -> group.disks().forEach(disk -> load.merge(disk, 1, Integer::sum)));
    assertThat(load.values()).hasSize(16).allMatch(groups -> groups == 8);
  }

  @Test
  void fourteen_shards_are_spread_over_four_azs_as_four_four_three_three() {
    var placed = placed(topology(4, 2, 4), Scheme.rs(10, 4), 8);
    assertThat(placed.guarantee().azs().survived()).isEqualTo(1);
    assertThat(placed.guarantee().disks().survived()).isEqualTo(4);
    Map<DiskId, String> azs =
        topology(4, 2, 4).stream().collect(Collectors.toMap(DiskLocation::disk, DiskLocation::az));
    for (var group : placed.groups()) {
      assertThat(
              group.disks().stream()
                  .collect(Collectors.groupingBy(azs::get, Collectors.counting()))
                  .values())
          .containsExactlyInAnyOrder(4L, 4L, 3L, 3L);
    }
  }

  @Test
  void a_demand_that_cannot_be_met_is_refused_with_the_reason() {
    var threeAzs = topology(3, 1, 4);
    var result = Placement.place(threeAzs, Scheme.rs(6, 2), 8, 0, 1, new Demand(2, 0, 1));
    assertThat(result)
        .isEqualTo(new Result.Refused("an AZ loss is fatal: 3 shards in az-1, 2 may be lost"));
    assertThat(Placement.place(topology(1, 1, 4), Scheme.rs(6, 2), 1, 0, 1, Demand.NOTHING))
        .isEqualTo(new Result.Refused("RS(6,2): expected at least 8 disks, found 4"));
  }

  @Test
  void the_same_arguments_give_the_same_groups() {
    var topology = topology(4, 2, 3);
    assertThat(placed(topology, Scheme.rs(6, 2), 20).groups())
        .isEqualTo(placed(topology.reversed(), Scheme.rs(6, 2), 20).groups());
  }

  @Test
  void disks_get_positions_by_weight() {
    var topology = new ArrayList<>(topology(4, 1, 6));
    var heavy = topology.getFirst();
    topology.set(0, new DiskLocation(heavy.disk(), heavy.node(), heavy.rack(), heavy.az(), 3000));
    Map<DiskId, Integer> load = new HashMap<>();
    placed(topology, Scheme.rs(6, 2), 40)
        .groups()
        .forEach(group -> group.disks().forEach(disk -> load.merge(disk, 1, Integer::sum)));
    int others =
        topology.stream()
            .filter(location -> location.az().equals("az-1") && location.weight() == 1000)
            .mapToInt(location -> load.getOrDefault(location.disk(), 0))
            .max()
            .orElseThrow();
    assertThat(load.get(heavy.disk())).isGreaterThanOrEqualTo(2 * others);
  }

  @Test
  @Tag("gate")
  void groups_are_spread_as_widely_as_any_topology_allows() {
    long seed = Seeds.choose();
    System.out.println("groups_are_spread_as_widely_as_any_topology_allows seed " + seed);
    var random = new Random(seed);
    for (int round = 0; round < Integer.getInteger("ninebark.seeds", 300); round++) {
      var topology = randomTopology(random);
      var scheme = Scheme.rs(1 + random.nextInt(8), random.nextInt(5));
      var result =
          Placement.place(topology, scheme, 1 + random.nextInt(20), 5, seed, Demand.NOTHING);
      if (topology.size() < scheme.n()) {
        assertThat(result).isInstanceOf(Result.Refused.class);
        continue;
      }
      var placed = (Result.Placed) result;
      for (var group : placed.groups()) {
        assertThat(new HashSet<>(group.disks())).as("seed %d", seed).hasSize(scheme.n());
      }
      checkSpread(topology, scheme, placed.groups());
      checkGuarantee(topology, placed);
    }
  }

  private static List<DiskLocation> randomTopology(Random random) {
    List<DiskLocation> locations = new ArrayList<>();
    int azs = 1 + random.nextInt(5);
    for (int az = 1; az <= azs; az++) {
      int nodes = 1 + random.nextInt(4);
      for (int node = 1; node <= nodes; node++) {
        int disks = 1 + random.nextInt(4);
        for (int disk = 1; disk <= disks; disk++) {
          locations.add(
              new DiskLocation(
                  new DiskId(new UUID(random.nextLong(), disk)),
                  "node-" + az + "-" + node,
                  "rack",
                  "az-" + az,
                  1 + random.nextInt(5)));
        }
      }
    }
    return locations;
  }

  private static void checkSpread(
      List<DiskLocation> topology, Scheme scheme, List<PlacementGroup> groups) {
    Map<String, Long> disksPerAz =
        topology.stream().collect(Collectors.groupingBy(DiskLocation::az, Collectors.counting()));
    long cap = Math.ceilDiv(scheme.n(), disksPerAz.size());
    while (true) {
      long most = cap;
      if (disksPerAz.values().stream().mapToLong(disks -> Math.min(disks, most)).sum()
          >= scheme.n()) {
        break;
      }
      cap++;
    }
    Map<DiskId, String> azs =
        topology.stream().collect(Collectors.toMap(DiskLocation::disk, DiskLocation::az));
    for (var group : groups) {
      Map<String, Long> perAz =
          group.disks().stream().collect(Collectors.groupingBy(azs::get, Collectors.counting()));
      long allowed = cap;
      assertThat(perAz.values()).allMatch(shards -> shards <= allowed);
    }
  }

  /** Compares the guarantee with every possible set of failed nodes and AZs. */
  private static void checkGuarantee(List<DiskLocation> topology, Result.Placed placed) {
    check(topology, placed, DiskLocation::az, placed.guarantee().azs().survived());
    check(topology, placed, DiskLocation::node, placed.guarantee().nodes().survived());
  }

  private static void check(
      List<DiskLocation> topology,
      Result.Placed placed,
      Function<DiskLocation, String> domain,
      int claimed) {
    Map<DiskId, String> domains =
        topology.stream().collect(Collectors.toMap(DiskLocation::disk, domain));
    List<String> names = domains.values().stream().distinct().sorted().toList();
    int smallestFatal = names.size() + 1;
    for (int set = 1; set < 1 << Math.min(names.size(), 16); set++) {
      Set<String> lost = new HashSet<>();
      for (int bit = 0; bit < names.size(); bit++) {
        if ((set >> bit & 1) == 1) {
          lost.add(names.get(bit));
        }
      }
      boolean fatal =
          placed.groups().stream()
              .anyMatch(group ->
                  group.disks().stream().filter(disk -> lost.contains(domains.get(disk))).count()
                      > group.scheme().m());
      if (fatal) {
        smallestFatal = Math.min(smallestFatal, lost.size());
      }
    }
    if (smallestFatal <= names.size() && names.size() <= 16) {
      assertThat(claimed).isEqualTo(smallestFatal - 1);
    }
  }
}
