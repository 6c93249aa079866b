package ninebark.bench.codec;

import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import ninebark.bench.coder.Call;
import ninebark.bench.coder.CoderException;
import ninebark.bench.coder.CoderSource;
import ninebark.bench.coder.Driver;
import ninebark.bench.coder.Layout;
import ninebark.bench.coder.Shape;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;

/**
 * The JMH benchmark of one coder and scheme. Its iterations take the cases in turn. So the JIT
 * compiler runs once for all cases, and a disturbance of the machine does not hit one case alone.
 */
@State(Scope.Thread)
public class CodecBenchmark {
  @Param("")
  public String source;

  @Param("")
  public String scheme;

  @Param("")
  public String cases;

  @Param("")
  public String folder;

  private Shape shape;
  private List<Case> all;
  private Driver driver;
  private int iteration;

  private Call call;
  private Layout layout;
  private Driver.Batch batch;
  private int count;
  private int next;
  private boolean matches;

  /** The shards of the first stripe, as they must be after the iteration. */
  private byte[][] expected;

  @Setup(Level.Trial)
  public void start() throws IOException {
    shape = Shape.parse(scheme);
    all = Case.parse(cases);
    long stride = all.stream().mapToLong(it -> it.layout(shape).stride()).max().orElseThrow();
    driver =
        CoderSource.parse(source)
            .open(shape, stride, Path.of(folder))
            .orElseThrow(() -> new CoderException("no longer supports the scheme"));
  }

  @Setup(Level.Iteration)
  public void prepareNextCase() {
    var timed = all.get(iteration % all.size());
    layout = timed.layout(shape);
    var reads = CoderCheck.reads(driver, shape, 0, layout.shardBytes());
    call = timed.operation().call(shape, CoderCheck.sources(reads));
    fillStripes(new SplittableRandom(Thread.currentThread().threadId() << 32 | iteration));
    batch = driver.prepare(call, layout);
    count = timed.stripesPerInvocation(shape);
    next = 0;
    matches = true;
    iteration++;
  }

  private void fillStripes(SplittableRandom random) {
    expected = new byte[shape.n()][(int) layout.shardBytes()];
    for (int shard = 0; shard < shape.k(); shard++) {
      random.nextBytes(expected[shard]);
      first(shard).copyFrom(MemorySegment.ofArray(expected[shard]));
    }
    driver.prepare(Call.encode(shape), layout).run(0, 1);
    for (int shard = shape.k(); shard < shape.n(); shard++) {
      MemorySegment.ofArray(expected[shard]).copyFrom(first(shard));
    }
    call.wanted().stream().forEach(shard -> first(shard).fill((byte) 0));
    // In the order of their use, so that the first stripes have left the cache.
    for (int stripe = 1; stripe < layout.stripeCount(); stripe++) {
      for (int shard = 0; shard < shape.n(); shard++) {
        driver.shard(layout, stripe, shard).copyFrom(MemorySegment.ofArray(expected[shard]));
      }
    }
  }

  private MemorySegment first(int shard) {
    return driver.shard(layout, 0, shard);
  }

  @Benchmark
  public void code() {
    try {
      matches &= batch.run(next, count);
    } catch (RuntimeException thrown) {
      // Without the cause: JMH serializes it, and the harness does not load classes of coders.
      throw new CoderException(CoderException.describe(thrown));
    }
    next = next + 2L * count <= layout.stripeCount() ? next + count : 0;
  }

  /** Finds faults that need repeated calls, compiled code or several threads. */
  @TearDown(Level.Iteration)
  public void checkOutput() {
    if (!matches) {
      throw new CoderException("reports a mismatch, expected none");
    }
    // The result of updates depends on their number.
    if (call.function() != Call.Function.UPDATE) {
      for (int shard : call.wanted().stream().toArray()) {
        if (!Arrays.equals(first(shard).toArray(ValueLayout.JAVA_BYTE), expected[shard])) {
          throw new CoderException("shard " + shard + " is wrong after repeated calls");
        }
      }
    }
  }

  @TearDown(Level.Trial)
  public void stop() {
    driver.close();
  }
}
