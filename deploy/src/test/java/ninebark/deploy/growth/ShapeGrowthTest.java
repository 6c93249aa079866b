package ninebark.deploy.growth;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import ninebark.storagenode.fixture.PlantedBugs;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * The second half of {@link CostGrowthTest}: it varies the shape that a client gives its data, and
 * not its amount. No S3 operation, admin endpoint or round of a worker may cost more after a {@link
 * Dimension} has grown, unless it is a declared pass or is listed here.
 */
@Tag("gate")
class ShapeGrowthTest {
  /** Allows for the logarithmic cost of a search, and for work that comes in whole pages. */
  private static final double TOLERANCE = 1.5;

  /**
   * The work that may grow in proportion to a dimension. A part and the rules of a bucket are one
   * row each, whose size S3 limits. Three endpoints report on every bucket, which they list in
   * pages.
   */
  private static final Map<Dimension, Set<String>> PROPORTIONAL =
      Map.of(
          Dimension.EXTENTS_OF_A_PART,
          Set.of("GetObject", "GetObjectAttributes", "UploadPartCopy", "GET /explain/object"),
          Dimension.BUCKETS,
          Set.of("GET /durability/live", "GET /replication", "GET /replication/setup"),
          Dimension.RULES,
          Set.of("GET /explain/object"));

  @TempDir Path folder;

  @Test
  void no_cost_grows_with_a_dimension_that_clients_control() throws Exception {
    assertThat(violations(List.of(Dimension.values()))).isEmpty();
  }

  @ParameterizedTest
  @EnumSource
  @Tag("soak")
  void a_missing_fix_is_noticed(Fix fix) throws Exception {
    new PlantedBugs(folder).plant(fix.source, fix.on, fix.off);

    assertThat(violations(List.of(fix.dimension)))
        .anyMatch(sentence -> sentence.startsWith(fix.symptom + " grows"));
  }

  @SuppressWarnings("unchecked")
  private List<String> violations(List<Dimension> dimensions) throws Exception {
    var run =
        new CountingLoader(folder)
            .loadClass(ShapeRun.class.getName())
            .getConstructor(Path.class, List.class)
            .newInstance(folder.resolve("store"), dimensions);
    var results = ((Callable<List<Map<String, Counts>>>) run).call();
    var sentences = new ArrayList<String>();
    for (int at = 0; at < dimensions.size(); at++) {
      var dimension = dimensions.get(at);
      for (var after : results.get(at + 1).entrySet()) {
        var name = after.getKey();
        double factor =
            PROPORTIONAL.getOrDefault(dimension, Set.of()).contains(name)
                ? (double) dimension.large / dimension.small
                : 1;
        for (var unit : Counts.SHAPE_UNITS) {
          long small = unit.of().applyAsLong(results.get(at).get(name));
          long large = unit.of().applyAsLong(after.getValue());
          if (large > TOLERANCE * factor * small + unit.slack()) {
            sentences.add(
                "%s grows with %s: from %d to %d %s"
                    .formatted(name, dimension, small, large, unit.name()));
          }
        }
      }
    }
    return sentences;
  }
}
