package ninebark.bench.codec;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import ninebark.bench.coder.CoderException;
import ninebark.bench.coder.CoderSource;
import ninebark.bench.coder.Shape;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.infra.BenchmarkParams;
import org.openjdk.jmh.infra.IterationParams;
import org.openjdk.jmh.results.BenchmarkResult;
import org.openjdk.jmh.results.IterationResult;
import org.openjdk.jmh.results.RunResult;
import org.openjdk.jmh.runner.Runner;
import org.openjdk.jmh.runner.RunnerException;
import org.openjdk.jmh.runner.format.OutputFormat;
import org.openjdk.jmh.runner.options.OptionsBuilder;
import org.openjdk.jmh.runner.options.TimeValue;

/** One fork of JMH, which times cases of a coder and scheme, each for {@code iterations}. */
record TimingFork(CoderSource source, Shape shape, List<Case> cases, int threads, int iterations) {
  private static final int POSITIONS_PER_TIMEOUT = 32;

  /**
   * The result of one case.
   *
   * @param speeds the counted bytes per second of all threads, for each iteration
   * @param callNanos the time that each of the operation's calls took in all iterations
   */
  record Timing(List<Double> speeds, List<Long> callNanos) {}

  /** Returns the number of iterations, with those of the warm-up. */
  int iterationCount(CodecPlan plan) {
    return (warmUpRounds(plan) + iterations) * cases.size();
  }

  private int warmUpRounds(CodecPlan plan) {
    long round = plan.iterationTime().toNanos() * cases.size();
    return (int) Math.ceilDiv(plan.warmUp().toNanos(), round);
  }

  /**
   * Returns the timing of each case.
   *
   * @param progress gets the number of each iteration that begins
   * @throws CoderException if the coder is wrong, crashes or hangs
   */
  List<Timing> run(Forks forks, CodecPlan plan, IntConsumer progress) throws IOException {
    // The lock is a file that only the first user of JMH on a machine may write.
    System.setProperty("jmh.ignoreLock", "true");
    var time = TimeValue.nanoseconds(plan.iterationTime().toNanos());
    var options =
        new OptionsBuilder()
            .include(Pattern.quote(CodecBenchmark.class.getName()))
            .param("source", source.toString())
            .param("scheme", shape.toString())
            .param("cases", ForkMessage.of(cases.toArray(Case[]::new)))
            .param("folder", forks.folder().toString())
            .mode(Mode.Throughput)
            .timeUnit(TimeUnit.SECONDS)
            .forks(1)
            .threads(threads)
            // Untimed invocations, which keep threads busy until all have begun or ended.
            .syncIterations(threads > 1)
            .warmupIterations(warmUpRounds(plan) * cases.size())
            .warmupTime(time)
            .measurementIterations(iterations * cases.size())
            .measurementTime(time)
            .jvmArgs(forks.options().toArray(String[]::new))
            .shouldFailOnError(true)
            .build();
    // An iteration lasts until it has repaired each position or pattern at least once.
    int calls = cases.stream().mapToInt(it -> it.callCount(shape)).reduce(shape.n(), Math::max);
    var timeout = plan.timeout().multipliedBy(Math.ceilDiv(calls, POSITIONS_PER_TIMEOUT));
    try (var watchdog = new Watchdog(timeout.plus(plan.iterationTime()), forks::killAll)) {
      try {
        var result = new Runner(options, new Listener(cases, watchdog, progress)).runSingle();
        var speeds = speeds(result);
        var lines = Files.readAllLines(forks.folder().resolve(CodecBenchmark.CALL_TIMES));
        return IntStream.range(0, cases.size())
            .mapToObj(i ->
                new Timing(
                    Arrays.stream(speeds[i]).boxed().toList(),
                    Arrays.stream(lines.get(i).split(" ", -1)).map(Long::valueOf).toList()))
            .toList();
      } catch (RunnerException failed) {
        throw new CoderException(watchdog.explain(reason(failed)), failed, watchdog.hasKilled());
      }
    }
  }

  private double[][] speeds(RunResult result) {
    var speeds = new double[cases.size()][iterations];
    int i = 0;
    for (var iteration : result.getAggregatedResult().getIterationResults()) {
      int index = i % cases.size();
      speeds[index][i++ / cases.size()] =
          iteration.getPrimaryResult().getScore()
              * cases.get(index).countedBytesPerInvocation(shape);
    }
    if (i != iterations * cases.size()) {
      throw new CoderException("ended its process before the last iteration");
    }
    return speeds;
  }

  /** JMH reports what a fork threw, or else its exit code, as a suppressed exception. */
  private static String reason(RunnerException failed) {
    var cause = failed.getCause();
    if (cause == null || cause.getSuppressed().length == 0) {
      return "JMH: " + failed.getMessage();
    }
    var thrown = cause.getSuppressed()[0];
    var message = String.valueOf(thrown.getMessage());
    return message.startsWith("Forked VM failed")
        ? message.replace("Forked VM failed", "crashed")
        : CoderException.describe(thrown);
  }

  /** Passes the iterations of JMH, and what its fork prints, to the watchdog. */
  private static final class Listener implements OutputFormat {
    private final List<Case> cases;
    private final Watchdog watchdog;
    private final IntConsumer progress;
    private int begun;
    private boolean hasCrashed;

    Listener(List<Case> cases, Watchdog watchdog, IntConsumer progress) {
      this.cases = cases;
      this.watchdog = watchdog;
      this.progress = progress;
    }

    @Override
    public void iteration(BenchmarkParams benchmark, IterationParams iteration, int number) {
      watchdog.begin("timing of " + cases.get(begun % cases.size()));
      progress.accept(begun++);
    }

    @Override
    public void write(byte[] output) {
      new String(output, StandardCharsets.UTF_8).lines().forEach(watchdog::printed);
    }

    @Override
    public void write(int output) {}

    @Override
    public void iterationResult(
        BenchmarkParams benchmark, IterationParams iteration, int number, IterationResult result) {}

    @Override
    public void startBenchmark(BenchmarkParams benchmark) {}

    @Override
    public void endBenchmark(BenchmarkResult result) {}

    @Override
    public void startRun() {}

    @Override
    public void endRun(Collection<RunResult> results) {}

    @Override
    public void print(String text) {}

    @Override
    public void println(String text) {
      // After a crash, JMH repeats the last lines of the fork, between lines of its own in <>.
      hasCrashed |= text.startsWith("<forked VM failed");
      if (hasCrashed && !text.startsWith("<")) {
        watchdog.printed(text);
      }
    }

    @Override
    public void verbosePrintln(String text) {}

    @Override
    public void flush() {}

    @Override
    public void close() {}
  }
}
