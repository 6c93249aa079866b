package ninebark.deploy.membership;

import static ninebark.storagenode.fixture.PlannedStore.planned;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.Collectors;
import ninebark.deploy.membership.ModelFleet.Box;
import ninebark.deploy.setup.plan.ClusterPlan;
import ninebark.deploy.sizing.Addition;
import ninebark.deploy.sizing.ChangePreview;
import ninebark.storagenode.ChosenCodes;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.placement.FailedDisks;
import ninebark.storagenode.placement.FaultTolerance;
import ninebark.storagenode.placement.Relocation;
import ninebark.storagenode.planner.StorePlanner;
import org.assertj.core.api.SoftAssertions;

/**
 * Takes a {@link ModelFleet} through years of joins, deaths, replacements and drains, and checks
 * these rules after each step:
 *
 * <ol>
 *   <li>Stored data gets other codes only after the owner has agreed to a preview. An empty store
 *       has the codes of a founded one.
 *   <li>The cluster survives as much as a founded one with the same codes, and holds as much.
 *       Additions move little more than the minimum, and stay within an AZ where they can.
 *   <li>The promised space and protection are really there, and no addition lowers them.
 *   <li>All waiting machines join in one change, and repeating a plan changes nothing.
 * </ol>
 */
public final class FleetModel {
  /** Drive counts and terabytes. Most clusters buy from a few neighbouring entries. */
  private static final int[][] CATALOGUE = {{4, 4}, {4, 8}, {8, 8}, {6, 16}, {12, 16}, {12, 20}};

  /**
   * The share of a promise, or of a founded cluster, that can always be filled. A drive has about
   * twelve whole positions, so no cluster is perfectly even.
   */
  private static final double LEAST_SHARE = 0.93;

  /** The share of a founded cluster after nine of ten steps. */
  private static final double USUAL_SHARE = 0.98;

  /** The most that 19 of 20 additions move, in multiples of the minimum. */
  private static final double USUAL_TRAFFIC = 1.5;

  /** The same for all. One that changes the spread needs more than the minimum counted here. */
  private static final double MOST_TRAFFIC = 2.5;

  private static final String MOVED = "moved multiple of the minimum";
  private static final String OF_FOUNDED = "fillable share of a founded cluster's space";

  private final Map<String, List<Double>> figures;
  private final SplittableRandom random;
  private final int mostMachines;
  private final List<String> story = new ArrayList<>();
  private final List<String> azs = new ArrayList<>();
  private final boolean hasRacks;
  private final boolean isEachMachineAnAz;
  private final ModelFleet fleet;
  private SoftAssertions rules = new SoftAssertions();
  private int[] usualBox;
  private int boxCount;

  private FleetModel(long seed, int mostMachines, Map<String, List<Double>> figures)
      throws Exception {
    this.figures = figures;
    random = new SplittableRandom(seed);
    this.mostMachines = mostMachines;
    isEachMachineAnAz = random.nextInt(5) == 0;
    hasRacks = !isEachMachineAnAz && random.nextInt(4) == 0;
    usualBox = CATALOGUE[random.nextInt(CATALOGUE.length)];
    for (int az = random.nextInt(4) == 0 ? 4 : 3; az > 0; az--) {
      azs.add("az-" + az);
    }
    var founders = boxes(azs.size() * (random.nextBoolean() ? 1 : random.nextInt(2, 5)));
    story.add("seed %d founds %s".formatted(seed, founders));
    fleet = new ModelFleet(seed, founders);
  }

  /**
   * Runs the histories of some seeds, each of so many steps, and prints what they have measured.
   */
  public static void run(long firstSeed, int seedCount, int stepCount, int mostMachines)
      throws Exception {
    Map<String, List<Double>> figures = new TreeMap<>();
    for (long seed = firstSeed; seed < firstSeed + seedCount; seed++) {
      var model = new FleetModel(seed, mostMachines, figures);
      try {
        model.runHistory(stepCount);
      } catch (AssertionError broken) {
        throw new AssertionError(
            String.join("\n", model.story) + "\n" + broken.getMessage(), broken);
      }
    }
    figures.forEach((figure, values) -> {
      values.sort(null);
      System.out.printf(
          "%s: %.3f to %.3f, median %.3f, of %d%n",
          figure,
          values.getFirst(),
          values.getLast(),
          values.get(values.size() / 2),
          values.size());
    });
    var shares = figures.get(OF_FOUNDED);
    assertThat(shares.get(shares.size() / 10)).as("rule 2: usual space").isGreaterThan(USUAL_SHARE);
    var moved = figures.get(MOVED).reversed();
    assertThat(moved.get(Math.max(1, moved.size() / 20)))
        .as("rule 2: usual traffic")
        .isLessThan(USUAL_TRAFFIC);
  }

  private void runHistory(int stepCount) throws Exception {
    check();
    // Half of the clusters are built by invitations before they get data.
    for (int count = random.nextBoolean() ? 0 : random.nextInt(1, 5); count > 0; count--) {
      join(boxes(1));
    }
    for (int step = 0; step < stepCount; step++) {
      fleet.fillTo(random.nextDouble(0.2, 0.6));
      if (random.nextInt(4) == 0) {
        usualBox = CATALOGUE[random.nextInt(CATALOGUE.length)];
      }
      int room = mostMachines - machineNames().size();
      int act = random.nextInt(room > 0 ? 10 : 5);
      switch (act) {
        case 0, 1, 2, 3 -> {
          var leaving = dispensableMachine();
          if (leaving.isPresent() && act == 3) {
            drain(leaving.get().name());
          } else if (leaving.isPresent()) {
            loseMachine(leaving.get(), /* isReplaced= */ act == 2);
          }
        }
        case 4 -> acceptOffer();
        case 5, 6 -> join(boxes(1));
        case 7 -> join(boxes(Math.min(room, azs.size())));
        case 8 -> join(boxes(random.nextInt(1, Math.min(room, mostMachines / 2) + 1)));
        default -> {
          if (azs.size() < 5 && random.nextBoolean()) {
            azs.add("az-" + (azs.size() + 1));
          }
          join(List.of(box(azs.get(random.nextInt(azs.size())))));
        }
      }
    }
  }

  /** Returns new machines for the AZs in turn. */
  private List<Box> boxes(int count) {
    var boxes = new ArrayList<Box>();
    while (boxes.size() < count) {
      boxes.add(box(azs.get(boxCount % azs.size())));
    }
    return boxes;
  }

  private Box box(String az) {
    var name = "m" + boxCount++;
    return new Box(
        name,
        isEachMachineAnAz ? name : az,
        Optional.of("r" + random.nextInt(3)).filter(_ -> hasRacks),
        usualBox[0],
        usualBox[1]);
  }

  private List<String> machineNames() {
    return fleet.machines.members().stream().map(Machine::name).toList();
  }

  /** Returns a machine without which three AZs remain. */
  private Optional<Machine> dispensableMachine() {
    var members = fleet.machines.members();
    var chosen = members.get(random.nextInt(members.size()));
    return Optional.of(chosen)
        .filter(_ ->
            members.stream().filter(one -> !one.equals(chosen)).map(Machine::az).distinct().count()
                >= 3);
  }

  private Map<String, ChosenCodes.Schemes> codes() {
    return fleet.map.codes().orElseThrow().byClass();
  }

  private void join(List<Box> boxes) throws Exception {
    story.add("joins " + boxes);
    var before = fleet.map;
    var codes = codes();
    var survived = fleet.shape().tolerance().orElseThrow();
    var heldByAz = fleet.heldBytesByAz();
    var disks = fleet.admit(boxes);
    var preview =
        Addition.of(
                fleet.planning,
                before,
                MemberMap.follow(before, fleet.machines, disks).orElseThrow())
            .preview();
    fleet.followList(disks);
    rules.assertThat(fleet.map.epoch()).as("rule 4: one change").isEqualTo(before.epoch() + 1);
    rules
        .assertThat(MemberMap.follow(fleet.map, fleet.machines, disks))
        .as("rule 4: a repeated join")
        .isEmpty();
    fleet.movedBytes = 0;
    fleet.crossingBytes = 0;
    fleet.settle();

    rules.assertThat(preview.lostProtection()).as("rule 3: protection after a join").isEmpty();
    if (fleet.storedBytes() == 0) {
      var founded =
          ClusterPlan.ofFounders(before.cluster(), fleet.map.disks(), fleet.planning.config());
      rules
          .assertThat(codes())
          .as("rule 1: the codes of an empty store")
          .isEqualTo(founded.codes().orElseThrow().byClass());
    } else {
      rules.assertThat(codes()).as("rule 1: the codes after a join").isEqualTo(codes);
      rules.assertThat(preview.lostSpace()).as("rule 3: space after a join").isEmpty();
      checkSurvives(fleet.tolerance(fleet.map), survived, "rule 3: as much as before the join");
      checkTraffic(disks, heldByAz, before);
    }
    check(preview);
  }

  /**
   * The least traffic gives the new disks the share of the data that they have of the positions,
   * and takes from each machine the shards that it may no longer have of a stripe.
   */
  private void checkTraffic(
      List<DiskLocation> added, Map<String, Double> heldByAz, ClusterMap before) {
    var ids = added.stream().map(DiskLocation::disk).collect(Collectors.toSet());
    var positions =
        fleet.longTermGroups(fleet.map).stream().flatMap(group -> group.disks().stream()).toList();
    double least =
        fleet.shardBytes()
            * (double) positions.stream().filter(ids::contains).count()
            / positions.size();
    least = Math.max(least, excessBytes(before));
    double leastCrossing =
        fleet.heldBytesByAz().entrySet().stream()
            .mapToDouble(az -> Math.max(0, az.getValue() - heldByAz.getOrDefault(az.getKey(), 0.0)))
            .sum();
    double moved = note(MOVED, fleet.movedBytes / least);
    double crossing =
        note("avoidable traffic between AZs", (fleet.crossingBytes - leastCrossing) / least);
    rules.assertThat(moved).as("rule 2: moved bytes").isLessThan(MOST_TRAFFIC);
    rules.assertThat(crossing).as("rule 2: bytes that leave their AZ").isLessThan(1);
  }

  /**
   * Returns the bytes of shards that machines had beyond the most that they have of a stripe now.
   */
  private double excessBytes(ClusterMap before) {
    Map<String, Long> most = new HashMap<>();
    for (var group : fleet.longTermGroups(fleet.map)) {
      shardsByMachine(group).forEach((machine, count) -> most.merge(machine, count, Math::max));
    }
    double bytes = 0;
    for (var group : fleet.longTermGroups(before)) {
      for (var own : shardsByMachine(group).entrySet()) {
        bytes +=
            fleet.bytes(group)
                * (double) Math.max(0, own.getValue() - most.getOrDefault(own.getKey(), 0L));
      }
    }
    return bytes;
  }

  private Map<String, Long> shardsByMachine(PlacementGroup group) {
    return group.disks().stream()
        .collect(Collectors.groupingBy(disk -> fleet.location(disk).node(), Collectors.counting()));
  }

  private void loseMachine(Machine dead, boolean isReplaced) throws Exception {
    story.add((isReplaced ? "replaces " : "loses and removes ") + dead.name());
    var codes = codes();
    fleet.publish(planned(FailedDisks.markFailed(fleet.map, fleet.disksOf(dead.name()))));
    fleet.settle();
    fleet.remove(dead.name());
    fleet.followList(isReplaced ? fleet.admit(List.of(box(dead.az()))) : List.of());
    rules.assertThat(codes()).as("rule 1: the codes after a removal").isEqualTo(codes);
    fleet.fillTo(0.5);
    fleet.settle();
    var offer = fleet.planner.offer(fleet.map);
    if (offer.filter(StorePlanner.Offer::isNeeded).isPresent()) {
      acceptOffer();
    } else {
      check();
    }
  }

  private void drain(String leaving) throws Exception {
    var stored = fleet.planning.stored();
    if (!(fleet.planner.drain(fleet.map, fleet.disksOf(leaving), stored, true)
        instanceof Relocation.Result.Planned(var next))) {
      return;
    }
    story.add("drains " + leaving);
    var preview = agree(next);
    fleet.settle();
    assertThat(fleet.disksOf(leaving))
        .as("the drain ends")
        .allMatch(disk -> fleet.map.groupsUsing(disk).isEmpty());
    var codes = codes();
    fleet.remove(leaving);
    fleet.followList(List.of());
    rules.assertThat(codes()).as("rule 1: the codes after a removal").isEqualTo(codes);
    fleet.settle();
    check(preview);
  }

  private void acceptOffer() throws Exception {
    var offer = fleet.planner.offer(fleet.map);
    if (offer.isPresent()) {
      story.add("agrees: " + offer.get().reason());
      fleet.fillTo(0.2);
      var preview =
          agree(
              planned(
                  fleet.planner.changeCodes(fleet.map, Map.of(), fleet.planning.stored(), true)));
      fleet.settle();
      rules
          .assertThat(fleet.planner.offer(fleet.map))
          .as("rule 2: an offer after the last")
          .isEmpty();
      check(preview);
    }
  }

  private ChangePreview agree(ClusterMap next) throws Exception {
    var preview = ChangePreview.of(fleet.planning, fleet.map, next, fleet.planning.stored());
    var code = codes().get("STANDARD").longTerm();
    fleet.publish(next);
    if (!fleet.shape().schemes().contains(code)) {
      rules
          .assertThat(preview.text())
          .as("rule 1: the preview")
          .contains("Before:", "After:", "will be re-encoded, which takes");
    }
    return preview;
  }

  private void check(ChangePreview preview) throws Exception {
    rules
        .assertThat(preview.after().orElseThrow().usableBytes())
        .as("rule 3: the preview and the result")
        .isEqualTo(fleet.shape().usableBytes());
    check();
  }

  /** Checks what must hold whenever all moves have ended. */
  private void check() throws Exception {
    var map = fleet.map;
    rules.assertThat(map.failed()).as("disks that could not be replaced").isEmpty();
    rules.assertThat(fleet.planning.plan(map, map)).as("rule 4: a restart").isSameAs(map);
    var shape = fleet.shape();
    var survived = fleet.tolerance(map);
    checkSurvives(survived, shape.tolerance().orElseThrow(), "rule 3: as much as promised");
    double fillable = fleet.fillableBytes();
    checkSpace(shape.usableBytes(), fillable, "rule 3: the promised space");

    var founded = shape.asNewStore().orElseThrow();
    var ofFounded = fleet.planner.shape(founded).tolerance().orElseThrow();
    checkSurvives(survived, ofFounded, "rule 2: as much as a founded cluster");
    double share = fillable / fleet.fittingBytes(founded, Map.of());
    // A cluster that keeps more protection than a founded one has may pay for it with space.
    if (shape.usableBytes() >= 0.99 * (double) fleet.planner.shape(founded).usableBytes()) {
      rules
          .assertThat(note(OF_FOUNDED, share))
          .as("rule 2: the space of a founded cluster")
          .isGreaterThan(LEAST_SHARE);
    } else if (share < 0.95) {
      rules.assertThat(fleet.planner.offer(map)).as("rule 2: an offer of more space").isPresent();
    }
    story.add("  %s: %s".formatted(shape.standard().schemes(), survived.description()));
    rules.assertAll();
    rules = new SoftAssertions();
  }

  private void checkSpace(long promisedBytes, double fillableBytes, String what) {
    double share =
        note("fillable share of the promised space", fillableBytes / (double) promisedBytes);
    rules.assertThat(share).as(what).isGreaterThan(LEAST_SHARE);
  }

  private double note(String figure, double value) {
    figures.computeIfAbsent(figure, _ -> new ArrayList<>()).add(value);
    return value;
  }

  private void checkSurvives(FaultTolerance real, FaultTolerance least, String what) {
    rules
        .assertThat(real.azs().survived())
        .as(what + ", AZs")
        .isGreaterThanOrEqualTo(least.azs().survived());
    rules
        .assertThat(real.nodes().survived())
        .as(what + ", machines")
        .isGreaterThanOrEqualTo(least.nodes().survived());
    rules.assertThat(real.drives()).as(what + ", drives").isGreaterThanOrEqualTo(least.drives());
    if (real.azs().survived() == 1) {
      rules
          .assertThat(real.spareShards())
          .as(what + ", beside an AZ")
          .isGreaterThanOrEqualTo(least.spareShards());
    }
  }
}
