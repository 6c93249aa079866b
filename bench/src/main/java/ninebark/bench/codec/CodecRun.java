package ninebark.bench.codec;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiPredicate;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import ninebark.bench.codec.CheckFork.Outcome;
import ninebark.bench.codec.CodecPlan.Entrant;
import ninebark.bench.codec.TimingFork.Timing;
import ninebark.bench.coder.BuiltInCoder;
import ninebark.bench.coder.CoderException;
import ninebark.bench.coder.CoderSource;
import ninebark.bench.coder.Granularity;
import ninebark.bench.coder.Shape;
import ninebark.bench.report.CodeFigures;
import ninebark.bench.report.CodecReport;
import ninebark.bench.report.CodecReport.Setting;
import ninebark.bench.report.CodecReport.Speed;
import ninebark.bench.report.CodecReport.Status;
import ninebark.bench.report.Progress;

/** Carries out a plan: checks all coders side by side, then times the correct ones one by one. */
final class CodecRun {
  private static final int MAX_PARALLEL_CHECKS = 4;

  /** Checks hold several copies of a stripe, so those of larger shards run one at a time. */
  private static final long MAX_PARALLEL_SHARD_BYTES = 4 << 20;

  /** A noisy speed is measured again with this many times the iterations. */
  private static final int LONGER = 4;

  /** The memory copy is only timed, and needs no check. */
  private static final CoderProperties MEMORY_COPY =
      new CoderProperties(
          Set.of(TimedOperation.ENCODE),
          Granularity.BYTES,
          "",
          List.of(),
          List.of(),
          new CodeFigures.Evidence(0, false, false, ""),
          0,
          List.of());

  private final CodecPlan plan;
  private final Forks forks;
  private final Progress progress;

  /**
   * The results of all coders.
   *
   * @param versions those that coders have reported, by their names
   */
  record Results(
      List<CodecReport.Row> rows, List<Speed> memoryCopy, Map<String, String> versions) {}

  /** One coder with one scheme, and what is known about it so far. */
  private static final class Row {
    final Entrant coder;
    final Shape shape;
    final CodecPlan plan;
    final Map<Setting, Speed> speeds = new LinkedHashMap<>();
    volatile CheckFork.Position position = CheckFork.Position.START;
    Outcome outcome = new Outcome.Unsupported();

    Row(Entrant coder, Shape shape, CodecPlan plan) {
      this.coder = coder;
      this.shape = shape;
      this.plan = plan;
    }

    @Override
    public String toString() {
      return coder.name() + " " + shape;
    }
  }

  /** A fork, which runs several times, and its timings of each time. */
  private record Job(Row row, TimingFork fork, List<List<Timing>> results) {}

  CodecRun(CodecPlan plan, Forks forks, Progress progress) {
    this.plan = plan;
    this.forks = forks;
    this.progress = progress;
  }

  Results run() throws IOException, InterruptedException {
    var rows = new ArrayList<Row>();
    for (var shape : plan.schemes()) {
      plan.coders().forEach(coder -> rows.add(new Row(coder, shape, plan)));
    }
    check(rows.stream().filter(CodecRun::maySupport).toList());
    var copy =
        new Row(
            new Entrant("memory copy", "", BuiltInCoder.COPY.source()),
            new Shape(1, 0, 1),
            plan.ofMemoryCopy());
    if (!plan.operations().isEmpty()
        && rows.stream().anyMatch(row -> row.outcome instanceof Outcome.Correct)) {
      copy.outcome = new Outcome.Correct(MEMORY_COPY, Batching.NONE);
    }
    var timed = new ArrayList<>(rows);
    timed.add(copy);
    time("timing", jobs(timed, plan.iterations(), (_, _) -> true));
    // Once, and the result replaces the first even if it is wider. Repeating until an interval
    // happens to be narrow would make it look better than it is.
    if (plan.iterations() > BenchCodec.MIN_ITERATIONS) {
      time(
          "retiming",
          jobs(timed, LONGER * plan.iterations(), (row, it) -> row.speeds.get(it).isNoisy()));
    }
    if (copy.outcome instanceof Outcome.Failed) {
      rows.add(copy);
    }
    var versions = new HashMap<String, String>();
    for (var row : rows) {
      if (row.outcome instanceof Outcome.Correct correct) {
        versions.put(row.coder.name(), correct.findings().version());
      }
    }
    return new Results(
        rows.stream().map(CodecRun::result).toList(),
        copy.outcome instanceof Outcome.Correct ? List.copyOf(copy.speeds.values()) : List.of(),
        versions);
  }

  /** Saves the start of a fork where a built-in coder is known to decline. */
  private static boolean maySupport(Row row) {
    var source = row.coder.source();
    return source.kind() != CoderSource.Kind.BUILT_IN
        || BuiltInCoder.named(source.location()).supports(row.shape);
  }

  private void check(List<Row> rows) throws IOException, InterruptedException {
    int parallel =
        plan.shardSizes().stream().anyMatch(size -> size > MAX_PARALLEL_SHARD_BYTES)
            ? 1
            : Math.min(MAX_PARALLEL_CHECKS, Runtime.getRuntime().availableProcessors());
    var pool = Executors.newFixedThreadPool(parallel);
    try {
      var checks =
          rows.stream()
              .map(row ->
                  pool.submit(() ->
                      CheckFork.run(
                          forks, row.coder.source(), row.shape, plan, it -> row.position = it)))
              .toList();
      for (int i = 0; i < rows.size(); i++) {
        Optional<Outcome> outcome;
        do {
          double running = rows.stream().skip(i).mapToDouble(it -> it.position.share()).sum();
          progress.show(
              "checking", (i + running) / rows.size(), rows.get(i) + ", " + rows.get(i).position);
          outcome = poll(checks.get(i));
        } while (outcome.isEmpty());
        rows.get(i).outcome = outcome.get();
      }
    } finally {
      pool.shutdownNow();
    }
  }

  private static Optional<Outcome> poll(Future<Outcome> check)
      throws IOException, InterruptedException {
    try {
      return Optional.of(check.get(1, TimeUnit.SECONDS));
    } catch (TimeoutException running) {
      return Optional.empty();
    } catch (ExecutionException failed) {
      throw new IOException("cannot start a check: " + failed.getCause().getMessage(), failed);
    }
  }

  /** Returns a job for each correct coder and number of threads that has chosen cases. */
  private List<Job> jobs(List<Row> rows, int iterations, BiPredicate<Row, Setting> isChosen) {
    var jobs = new ArrayList<Job>();
    for (var row : rows) {
      if (row.outcome instanceof Outcome.Correct(var findings, var batching)) {
        for (int threads : plan.threadCounts()) {
          var cases =
              row.plan.cases(findings, threads, batching).stream()
                  .filter(it -> isChosen.test(row, setting(it, threads)))
                  .toList();
          if (!cases.isEmpty()) {
            var fork = new TimingFork(row.coder.source(), row.shape, cases, threads, iterations);
            jobs.add(new Job(row, fork, new ArrayList<>()));
          }
        }
      }
    }
    return jobs;
  }

  private static Setting setting(Case timed, int threads) {
    return new Setting(timed.name(), timed.shardBytes(), timed.cache(), threads);
  }

  private void time(String label, List<Job> jobs) throws IOException {
    double total =
        plan.forks() * jobs.stream().mapToDouble(it -> it.fork.iterationCount(plan)).sum();
    long done = 0;
    // The forks of a row are far apart in time, so that their interval includes slow changes.
    for (int round = 0; round < plan.forks(); round++) {
      for (var job : jobs) {
        long before = done;
        if (job.row.outcome instanceof Outcome.Correct) {
          time(job, begun -> progress.show(label, (before + begun) / total, job.row.toString()));
        }
        done += job.fork.iterationCount(plan);
      }
    }
    jobs.stream()
        .filter(it -> it.row.outcome instanceof Outcome.Correct)
        .forEach(CodecRun::keepSpeeds);
  }

  private void time(Job job, IntConsumer begun) throws IOException {
    try {
      job.results.add(job.fork.run(forks, plan, begun));
    } catch (CoderException failed) {
      var threads = job.fork.threads() == 1 ? "" : "with " + job.fork.threads() + " threads, ";
      job.row.outcome = new Outcome.Failed(threads + failed.getMessage(), failed.isTimeout());
    }
  }

  private static CodecReport.Row result(Row row) {
    var name = row.coder.name();
    var scheme = row.shape.toString();
    return switch (row.outcome) {
      case Outcome.Unsupported() ->
          new CodecReport.Row(name, scheme, Status.UNSUPPORTED, "", Optional.empty(), List.of());
      case Outcome.Failed(var reason, boolean isTimeout) ->
          new CodecReport.Row(
              name,
              scheme,
              Status.FAILED,
              reason,
              Optional.empty(),
              List.of(),
              Optional.of(isTimeout));
      case Outcome.Correct correct ->
          new CodecReport.Row(
              name,
              scheme,
              Status.CORRECT,
              "",
              Optional.of(DurabilityFigures.of(row.shape, correct.findings())),
              List.copyOf(row.speeds.values()));
    };
  }

  private static void keepSpeeds(Job job) {
    for (int i = 0; i < job.fork.cases().size(); i++) {
      int index = i;
      var timed = job.fork.cases().get(i);
      var timings = job.results.stream().map(it -> it.get(index)).toList();
      var speed =
          Speed.of(
              setting(timed, job.fork.threads()), timings.stream().map(Timing::speeds).toList());
      // The calls of a chosen loss are patterns, not positions.
      job.row.speeds.put(
          speed.setting(), timed.loss().isEmpty() ? speed.dividedBy(callNanos(timings)) : speed);
    }
  }

  /** Returns the time of each call in all forks together. */
  private static List<Long> callNanos(List<Timing> timings) {
    return IntStream.range(0, timings.getFirst().callNanos().size())
        .mapToObj(call -> timings.stream().mapToLong(it -> it.callNanos().get(call)).sum())
        .toList();
  }
}
