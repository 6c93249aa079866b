package ninebark.deploy.growth;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.Callable;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Counts the steps of a gateway's regular work in a small cluster, and with 100 machines. */
@Tag("gate")
class ClusterGrowthTest {
  private static final int SMALL = 25;
  private static final int FACTOR = 4;

  /** Sorting grows a little faster than its input, whereas a quadratic cost grows 16 times. */
  private static final double TOLERANCE = 1.5;

  @Test
  void no_cost_grows_faster_than_the_cluster(@TempDir Path folder) throws Exception {
    var type = new CountingLoader(folder).loadClass(ClusterRun.class.getName());
    var small = steps(type, SMALL);
    var large = steps(type, SMALL * FACTOR);

    assertThat(small.values()).isNotEmpty().allMatch(count -> count > SMALL);
    SoftAssertions.assertSoftly(all ->
        small.forEach((work, count) -> {
          System.out.printf("%s: %,d and %,d steps%n", work, count, large.get(work));
          all.assertThat((double) large.get(work) / count).as(work).isLessThan(FACTOR * TOLERANCE);
        }));
  }

  @SuppressWarnings("unchecked")
  private static Map<String, Long> steps(Class<?> type, int machineCount) throws Exception {
    var run = (Callable<?>) type.getConstructor(int.class).newInstance(machineCount);
    return (Map<String, Long>) run.call();
  }
}
