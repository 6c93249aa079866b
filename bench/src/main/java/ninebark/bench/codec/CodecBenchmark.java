package ninebark.bench.codec;

import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import ninebark.bench.coder.CoderCall;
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
import org.openjdk.jmh.infra.IterationParams;
import org.openjdk.jmh.infra.ThreadParams;
import org.openjdk.jmh.runner.IterationType;

/**
 * The JMH benchmark of one coder and scheme. Its iterations take the cases in turn. So the JIT
 * compiler runs once for all cases, and a disturbance of the machine does not hit one case alone.
 */
@State(Scope.Thread)
public class CodecBenchmark {
  /** The file in which a fork leaves a line for each case, with the nanoseconds of each call. */
  static final String CALL_TIMES = "call-times";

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

  private List<CoderCall> calls;
  private Layout layout;
  private Driver.Batch[] batches;
  private int count;
  private int next;
  private boolean matches;

  /** The shards of the first stripe, as they must be after the iteration. */
  private byte[][] expected;

  /** By case and call, the time of all measured iterations. JMH only times the calls together. */
  private long[][] nanos;

  private long[] nanosOfIteration;

  @Setup(Level.Trial)
  public void start() throws IOException {
    shape = Shape.parse(scheme);
    all = List.of(ForkMessage.parse(cases, Case[].class));
    long stride = all.stream().mapToLong(it -> it.layout(shape).stride()).max().orElseThrow();
    driver =
        CoderSource.parse(source)
            .open(shape, stride, Path.of(folder))
            .orElseThrow(() -> new CoderException("no longer supports the scheme"));
    nanos = all.stream().map(it -> new long[it.callCount(shape)]).toArray(long[][]::new);
  }

  @Setup(Level.Iteration)
  public void prepareNextCase(IterationParams kind) {
    int index = iteration % all.size();
    var timed = all.get(index);
    layout = timed.layout(shape);
    calls =
        timed.calls(
            shape, lost -> RepairReads.of(driver, shape, lost, layout.shardBytes()).sources());
    fillStripes(new SplittableRandom(Thread.currentThread().threadId() << 32 | iteration));
    batches = calls.stream().map(it -> driver.prepare(it, layout)).toArray(Driver.Batch[]::new);
    count = timed.stripesPerCall(shape);
    nanosOfIteration =
        kind.getType() == IterationType.MEASUREMENT ? nanos[index] : new long[batches.length];
    next = 0;
    matches = true;
    iteration++;
  }

  private void fillStripes(SplittableRandom random) {
    expected = new byte[shape.n()][(int) layout.shardBytes()];
    for (int shard = 0; shard < shape.k(); shard++) {
      DataPattern.randomize(expected[shard], 0, expected[shard].length, random);
      first(shard).copyFrom(MemorySegment.ofArray(expected[shard]));
    }
    driver.prepare(CoderCall.encode(shape), layout).run(0, 1);
    for (int shard = shape.k(); shard < shape.n(); shard++) {
      MemorySegment.ofArray(expected[shard]).copyFrom(first(shard));
    }
    clearOutputs(calls.getFirst());
    // In the order of their use, so that the first stripes have left the cache.
    for (int stripe = 1; stripe < layout.stripeCount(); stripe++) {
      for (int shard = 0; shard < shape.n(); shard++) {
        driver.shard(layout, stripe, shard).copyFrom(MemorySegment.ofArray(expected[shard]));
      }
    }
  }

  private void clearOutputs(CoderCall call) {
    call.wanted().stream().forEach(shard -> first(shard).fill((byte) 0));
  }

  private MemorySegment first(int shard) {
    return driver.shard(layout, 0, shard);
  }

  @Benchmark
  public void code() {
    if (batches.length == 1) {
      run(batches[0]);
      return;
    }
    long start = System.nanoTime();
    for (int i = 0; i < batches.length; i++) {
      run(batches[i]);
      long end = System.nanoTime();
      nanosOfIteration[i] += end - start;
      start = end;
    }
  }

  private void run(Driver.Batch batch) {
    try {
      matches &= batch.run(next, count);
    } catch (RuntimeException thrown) {
      // Without the cause: JMH serializes it, and the harness does not load classes of coders.
      throw new CoderException(CoderException.describe(thrown));
    }
    next = next + 2L * count <= layout.stripeCount() ? next + count : 0;
  }

  /** Finds bugs that need repeated calls, compiled code or several threads. */
  @TearDown(Level.Iteration)
  public void checkOutput() {
    if (!matches) {
      throw new CoderException("reports a mismatch, expected none");
    }
    int checked = iteration / all.size() % calls.size();
    var call = calls.get(checked);
    if (calls.size() > 1) {
      // A repair may overwrite shards that the repair of the next position reads. So one position
      // is repaired once more, from an intact stripe.
      for (int shard = 0; shard < shape.n(); shard++) {
        first(shard).copyFrom(MemorySegment.ofArray(expected[shard]));
      }
      clearOutputs(call);
      next = 0;
      run(batches[checked]);
    }
    // The result of updates depends on their number.
    if (call.function() != CoderCall.Function.UPDATE) {
      for (int shard : call.wanted().toArray()) {
        if (!Arrays.equals(first(shard).toArray(ValueLayout.JAVA_BYTE), expected[shard])) {
          throw new CoderException("shard " + shard + " is wrong after repeated calls");
        }
      }
    }
  }

  @TearDown(Level.Trial)
  public void stop(ThreadParams thread) throws IOException {
    driver.close();
    if (thread.getThreadIndex() == 0) {
      Files.write(
          Path.of(folder, CALL_TIMES),
          Arrays.stream(nanos)
              .map(it -> Arrays.stream(it).mapToObj(String::valueOf))
              .map(it -> it.collect(Collectors.joining(" ")))
              .toList());
    }
  }
}
