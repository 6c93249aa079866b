package ninebark.deploy.durability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.stream.IntStream;
import ninebark.erasure.Scheme;
import ninebark.erasure.durability.AzLayout;
import ninebark.erasure.durability.PlacementGroups;
import ninebark.erasure.durability.Redundancy;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.placement.Placement;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Compares the durability models with the groups of the real placement. */
class PlacementDurabilityTest {
  private static final long SEED = 6;

  /** Creates one disk per node; the nodes of an AZ are consecutive. */
  private static List<DiskLocation> topology(int azCount, int nodesPerAz) {
    return IntStream.range(0, azCount * nodesPerAz)
        .mapToObj(node ->
            new DiskLocation(
                new DiskId(new UUID(0, node)),
                "node-" + node,
                "rack-" + node / 5,
                "az-" + node / nodesPerAz,
                1L << 40))
        .toList();
  }

  private static List<PlacementGroup> place(
      List<DiskLocation> topology, Scheme scheme, int groupCount) {
    return switch (Placement.place(
        topology, scheme, groupCount, 0, SEED, Placement.Demand.NOTHING)) {
      case Placement.Result.Placed placed -> placed.groups();
      case Placement.Result.Refused(var sentence) -> throw new AssertionError(sentence);
    };
  }

  private static List<List<Integer>> nodes(
      List<DiskLocation> topology, List<PlacementGroup> groups) {
    var index = new HashMap<DiskId, Integer>();
    topology.forEach(place -> index.put(place.disk(), index.size()));
    return groups.stream().map(group -> group.disks().stream().map(index::get).toList()).toList();
  }

  @ParameterizedTest(name = "{0} over {1} AZs: {2} of the nodes are lost at once")
  @Tag("gate")
  @CsvSource({"'6,2', 4, 5", "'6,2', 4, 8", "'5,4', 3, 12", "'10,4', 4, 14"})
  void random_node_losses_hit_real_groups_as_often_as_the_formula_says(
      String shape, int azCount, int dead) {
    var redundancy = (Redundancy.ReedSolomon) Redundancy.parse("rs:" + shape);
    var scheme = Scheme.rs(redundancy.k(), redundancy.m());
    var topology = topology(azCount, 15);
    int groupCount = Placement.defaultGroupCount(topology.size(), scheme);
    var groups = nodes(topology, place(topology, scheme, groupCount));
    int trials = 40_000;
    double simulated = simulate(groups, topology.size(), dead, redundancy.m(), trials);
    double formula = new PlacementGroups(topology.size(), groupCount).anyLost(redundancy, dead);
    // The formula treats groups as independent sets of random nodes. Real groups share nodes, so
    // that their losses coincide. An error of one shard would change the rate by a multiple.
    assertThat(simulated)
        .as("seed %d, %s against %s", SEED, simulated, formula)
        .isCloseTo(formula, withinPercentage(15));
  }

  /** Returns the share of trials in which the loss of random nodes destroys any group. */
  private static double simulate(
      List<List<Integer>> groups, int nodes, int dead, int tolerated, int trials) {
    var random = new SplittableRandom(SEED);
    int hits = 0;
    for (int trial = 0; trial < trials; trial++) {
      var down = new BitSet(nodes);
      while (down.cardinality() < dead) {
        down.set(random.nextInt(nodes));
      }
      hits +=
          groups.stream().anyMatch(group -> group.stream().filter(down::get).count() > tolerated)
              ? 1
              : 0;
    }
    return (double) hits / trials;
  }

  @ParameterizedTest(name = "{0} over {1} AZs")
  @CsvSource({"'6,2', 4", "'6,2', 3", "'5,4', 3", "'10,4', 4", "'10,4', 3", "'17,3', 3"})
  void every_real_group_survives_an_az_loss_as_well_as_the_layout_of_the_model(
      String shape, int azCount) {
    var redundancy = (Redundancy.ReedSolomon) Redundancy.parse("rs:" + shape);
    var topology = topology(azCount, 15);
    var layout = AzLayout.even(redundancy, azCount);
    for (var group :
        nodes(topology, place(topology, Scheme.rs(redundancy.k(), redundancy.m()), 40))) {
      var perAz = new ArrayList<Integer>();
      for (int az = 0; az < azCount; az++) {
        int from = az * 15;
        perAz.add((int) group.stream().filter(node -> node / 15 * 15 == from).count());
      }
      perAz.sort(java.util.Comparator.reverseOrder());
      // Placement may use 4/4/4/2 where the model has 4/4/3/3; the largest AZ has the same number
      // of shards.
      assertThat(AzLayout.of(redundancy, perAz).remainingRedundancyWithoutWorst())
          .as("%s", perAz)
          .isEqualTo(layout.remainingRedundancyWithoutWorst());
    }
  }

  @Test
  void a_repair_reads_from_as_many_disks_as_the_model_expects() {
    var redundancy = Redundancy.rs(5, 4);
    var topology = topology(3, 30);
    int groupCount = 60;
    var groups = nodes(topology, place(topology, Scheme.rs(5, 4), groupCount));
    double total = 0;
    for (int node = 0; node < topology.size(); node++) {
      Set<Integer> peers = new HashSet<>();
      for (var group : groups) {
        if (group.contains(node)) {
          peers.addAll(group);
        }
      }
      total += peers.size() - 1;
    }
    // Placement prefers disks that share few groups, so the result is better than random.
    assertThat(total / topology.size())
        .isGreaterThan(
            new PlacementGroups(topology.size(), groupCount).repairPeers(redundancy) * 0.99);
  }
}
