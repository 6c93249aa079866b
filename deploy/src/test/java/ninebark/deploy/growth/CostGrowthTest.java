package ninebark.deploy.growth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import ninebark.deploy.growth.Measurement.Situation;
import ninebark.deploy.project.ProjectFiles;
import ninebark.deploy.sizing.Load;
import ninebark.deploy.sizing.WorkCosts;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The test of growth. It runs a real store at 1, 4 and 16 times one size, and compares the counted
 * cost of each worker, poll, start and recovery with the cost that it declares. It never measures
 * time. {@code -Dninebark.growth=print} prints all counts.
 */
@Tag("gate")
class CostGrowthTest {
  private static final List<Integer> SIZES =
      List.of(1, Measurement.STEP, Measurement.STEP * Measurement.STEP);

  /** The workers that a single server creates but never starts. */
  private static final Set<String> ONLY_IN_CLUSTERS =
      Set.of("resync of the index replica", "index health monitor");

  /**
   * The workers whose passes need something that the measured store lacks, so that only their idle
   * rounds are measured.
   */
  private static final Map<String, String> WITHOUT_PASS =
      Map.of(
          "check of the backup",
          "a provider",
          "check of remote tiers",
          "a provider",
          "index divergence check",
          "several replicas",
          "stripe rebalancing",
          "drives of unequal fill",
          "KMS key usage",
          "a key whose deletion is scheduled; GET /keys makes the same pass",
          "inventories",
          "an inventory",
          "bucket metrics",
          "more buckets, whose number does not follow the size",
          "leaving earlier codes",
          "a drain that changes the codes",
          "abandoned uploads",
          "open uploads, whose number does not follow the size");

  private static final List<Findings> RUNS = new ArrayList<>();
  private static final Map<String, List<Measurement>> BY_TITLE = new LinkedHashMap<>();

  @BeforeAll
  static void measure(@TempDir Path folder) throws Exception {
    var type = new CountingLoader(folder).loadClass(GrowthRun.class.getName());
    for (int size : SIZES) {
      var run =
          type.getConstructor(Path.class, int.class).newInstance(folder.resolve("" + size), size);
      var findings = (Findings) ((Callable<?>) run).call();
      RUNS.add(findings);
      for (var each : findings.measurements()) {
        BY_TITLE.computeIfAbsent(each.title(), _ -> new ArrayList<>()).add(each);
      }
    }
    if (System.getProperty("ninebark.growth", "").equals("print")) {
      BY_TITLE.values().forEach(sizes -> System.out.println(Measurement.text(sizes)));
    }
  }

  @Test
  void no_cost_grows_faster_than_declared() {
    assertThat(BY_TITLE.values()).allSatisfy(sizes -> assertThat(sizes).hasSameSizeAs(SIZES));
    assertThat(BY_TITLE.values().stream().flatMap(sizes -> Measurement.violations(sizes).stream()))
        .isEmpty();
  }

  @Test
  void every_worker_of_the_store_is_measured() {
    assertThat(RUNS.getLast().unmeasured())
        .as("workers that had no round; GrowthRun must give them work")
        .isSubsetOf(ONLY_IN_CLUSTERS);
    var withoutPass =
        BY_TITLE.values().stream()
            .filter(sizes -> sizes.getFirst().situation() == Situation.PASS)
            .filter(sizes -> !Measurement.grows(sizes))
            .map(sizes -> sizes.getFirst().name());
    assertThat(withoutPass)
        .as("workers that declare passes, but made none that grows with the store")
        .isSubsetOf(WITHOUT_PASS.keySet());
  }

  @Test
  void the_changes_reach_the_workers_that_follow_them() {
    for (var worker : List.of("index snapshots", "garbage collection", "repair")) {
      assertThat(BY_TITLE.get(worker + " (CHANGES)"))
          .as(worker)
          .allMatch(each -> each.counts().requests() > 0);
    }
  }

  @Test
  void every_method_that_declares_its_cost_is_measured() throws IOException {
    var declaration = Pattern.compile("(?s)@Cost\\.Declared\\(.*?\\).*?(\\w+)\\(");
    var declared = new ArrayList<String>();
    for (var file : ProjectFiles.mainSources()) {
      var type = file.getFileName().toString().replace(".java", ".");
      declaration
          .matcher(Files.readString(file))
          .results()
          .forEach(method -> declared.add(type + method.group(1)));
    }
    assertThat(RUNS.getLast().declared()).containsExactlyInAnyOrderElementsOf(declared);
  }

  @Test
  void the_costs_of_the_plan_equal_the_counts() {
    var small = RUNS.get(1);
    var large = RUNS.get(2);
    var costs =
        new WorkCosts(large.upload(), large.longTerm(), large.shardBytes(), GrowthRun.OBJECT_BYTES);
    double packs = (double) (large.packCount() - small.packCount());

    assertDrives(costs.scrub(packs, packs), growth("scrub"), "scrub");
    var check = WorkCosts.consistencyCheck(packs, packs * large.longTerm().n());
    assertEqual(check.rows(), growth("consistency check").rows(), "check");
    assertThat((double) growth("consistency check").seeks())
        .as("the check lists each disk in pages, of which this store has only one or two")
        .isLessThan(check.seeks() + 2 * large.longTerm().n());
    double objects = (double) (large.objectCount() - small.objectCount());
    assertEqual(costs.lifecycle(objects).rows(), growth("lifecycle").rows(), "lifecycle");
    assertDrives(
        costs
            .reencoding(RUNS.getFirst().unpackedDriveCount(), 1, 1)
            .times(GrowthRun.UNPACKED_OBJECTS),
        counts("re-encoding (PASS)", 0),
        "re-encoding");
    assertDrives(
        costs.repair().times(GrowthRun.REPAIRED_SHARDS), counts("repair (CHANGES)", 0), "repair");
  }

  private static Counts counts(String title, int size) {
    return BY_TITLE.get(title).get(size).counts();
  }

  /** Returns what the pass of the largest store costs more than that of the middle store. */
  private static Counts growth(String worker) {
    return counts(worker + " (PASS)", 2).minus(counts(worker + " (PASS)", 1));
  }

  private static void assertDrives(Load planned, Counts counted, String work) {
    assertEqual(planned.seeks(), counted.seeks(), "seeks of " + work);
    assertEqual(planned.bytes(), counted.diskBytes(), "bytes of " + work);
  }

  private static void assertEqual(double planned, long counted, String what) {
    assertThat(planned)
        .as("%s: WorkCosts must follow the count", what)
        .isCloseTo((double) counted, withinPercentage(20));
  }
}
