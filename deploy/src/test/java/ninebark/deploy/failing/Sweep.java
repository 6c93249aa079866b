package ninebark.deploy.failing;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import ninebark.deploy.failing.Fault.Layout;
import ninebark.deploy.owner.Journal;
import ninebark.deploy.owner.Volume;
import ninebark.storagenode.file.Shortage;

/**
 * Runs {@link Scenario scenarios} in a process with the preloaded library and mounts of its own.
 * Several run at once, because they mostly wait.
 */
public final class Sweep {
  private static final int THREADS = Integer.getInteger("ninebark.threads", 16);

  /** Exceeds the size of the gate's sample, all of whose faults must therefore be reached. */
  private static final int REACHED_PER_MISSED = 15;

  /**
   * A cluster counts as so many scenarios, because its members time out on an overloaded machine.
   */
  private static final int CLUSTER_WEIGHT = Math.min(5, THREADS);

  private static final int ERROR_LINES = 3;

  private final Semaphore capacity = new Semaphore(THREADS, true);
  private final Path root;
  private final Path logs;
  private final BlockingQueue<FailingFiles> watches =
      new ArrayBlockingQueue<>(
          THREADS, false, IntStream.range(0, THREADS).mapToObj(FailingFiles::new).toList());
  private final AtomicInteger scenarioCount = new AtomicInteger();
  private final AtomicInteger failedCount = new AtomicInteger();
  private final AtomicInteger outlastedCount = new AtomicInteger();
  private final List<String> remaining = new CopyOnWriteArrayList<>();

  private Sweep(Path root, Path logs) {
    this.root = root;
    this.logs = logs;
  }

  /**
   * The arguments are an empty folder, a folder for logs, and scenarios: {@link Fault}s joined by a
   * plus, or the {@link Shortage} of a {@link FullDrive}. Without any, it sweeps all kinds of
   * operations.
   */
  public static void main(String[] arguments) throws Exception {
    Journal.install();
    Thread.setDefaultUncaughtExceptionHandler(
        (thread, failure) -> Journal.note(thread + " has ended with " + failure));
    new Volume(Path.of(arguments[0]), 100).mountEmpty();
    var sweep = new Sweep(Path.of(arguments[0]), Files.createDirectories(Path.of(arguments[1])));
    var chosen = Stream.of(arguments).skip(2).toList();
    var missed = chosen.isEmpty() ? sweep.sweep() : missed(sweep.runScenarios(chosen));
    missed.forEach(fault -> System.out.println("did not reach its operation: " + fault));
    System.out.printf(
        "%d scenarios in %d s of CPU time: %d failed, %d faults were outlasted,"
            + " and %d not reached%n",
        sweep.scenarioCount.get(),
        ProcessHandle.current().info().totalCpuDuration().orElseThrow().toSeconds(),
        sweep.failedCount.get(),
        sweep.outlastedCount.get(),
        missed.size());
    // Background work does not fall into the same phase in each scenario of a single server.
    boolean isCovered =
        missed.size() <= sweep.outlastedCount.get() / REACHED_PER_MISSED
            && missed.stream().noneMatch(fault -> fault.layout() == Layout.MEMBER);
    System.exit(sweep.failedCount.get() == 0 && isCovered ? 0 : 1);
  }

  /**
   * Records the kinds of operations of each phase, and injects a fault for each.
   *
   * @return the faults that have not reached their operation in two attempts
   */
  private List<Fault> sweep() throws Exception {
    long seed = Long.getLong("ninebark.seed", System.currentTimeMillis());
    var random = new Random(seed);
    var phases =
        Stream.of(Layout.values())
            .flatMap(layout -> layout.phases().stream().map(phase -> Fault.none(layout, phase)))
            .map(Fault::toString)
            .filter(none -> none.matches(System.getProperty("ninebark.phases", "") + ".*"))
            .toList();
    var recorded =
        runScenarios(phases).stream()
            .flatMap(one -> one.kinds().stream().map(one.fault()::withKind))
            .filter(Fault::isTried)
            .toList();
    var faults = Plan.faults(recorded, random);
    System.out.printf("found %d kinds of operations; the seed is %d%n", faults.size(), seed);
    var scenarios = new ArrayList<>(Plan.scenarios(faults));
    Collections.shuffle(scenarios, random);
    scenarios.sort(Comparator.comparing(Sweep::isOfCluster));
    var again =
        missed(runScenarios(scenarios)).stream().map(fault -> Plan.elsewhere(fault, recorded));
    return missed(runScenarios(Plan.scenarios(again.toList())));
  }

  private static boolean isOfCluster(String scenario) {
    return scenario.startsWith(Layout.MEMBER.name());
  }

  private static List<Fault> missed(List<Scenario.Outcome> outcomes) {
    return outcomes.stream().filter(one -> !one.hasFailed()).map(Scenario.Outcome::fault).toList();
  }

  /** Returns the outcomes of the scenarios that have passed. */
  private List<Scenario.Outcome> runScenarios(List<String> scenarios) throws Exception {
    remaining.addAll(scenarios);
    try (var threads = Executors.newFixedThreadPool(THREADS)) {
      var tasks =
          scenarios.stream()
              .<Callable<List<Scenario.Outcome>>>map(one -> () -> runScenarios(one))
              .toList();
      var outcomes = new ArrayList<Scenario.Outcome>();
      for (var result : threads.invokeAll(tasks)) {
        outcomes.addAll(result.get());
      }
      return outcomes;
    }
  }

  private List<Scenario.Outcome> runScenarios(String scenario)
      throws IOException, InterruptedException {
    FailingFiles.exemptThread();
    var name = "run-" + scenarioCount.incrementAndGet();
    var file = logs.resolve(name + "-" + ProcessHandle.current().pid() + ".log");
    int weight = isOfCluster(scenario) ? CLUSTER_WEIGHT : 1;
    capacity.acquire(weight);
    var watch = watches.take();
    long start = System.nanoTime();
    try (var log = new PrintStream(Files.newOutputStream(file), true, StandardCharsets.UTF_8)) {
      Journal.begin(log);
      try {
        var outcomes = run(scenario, watch, root.resolve(name));
        var missed = missed(outcomes);
        outlastedCount.addAndGet(outcomes.size() - missed.size());
        System.out.printf(
            "%s passed in %d s: %s%s%n",
            name,
            Duration.ofNanos(System.nanoTime() - start).toSeconds(),
            scenario,
            missed.isEmpty() ? "" : " without " + missed);
        remaining.remove(scenario);
        return outcomes;
      } catch (Exception | AssertionError failure) {
        failedCount.incrementAndGet();
        failure.printStackTrace(log);
        System.out.printf(
            "FAILED %s: %s%n%s%nThe log is %s. Replay: ./ninebark test 'FailingFilesTest#chosen*' '-Dninebark.faults=%1$s'%n",
            scenario, firstError(file), failure, file);
        return List.of();
      }
    } finally {
      watches.add(watch);
      capacity.release(weight);
      saveRemaining();
    }
  }

  /** Returns the first error of a log with its exceptions, because CI may not keep that file. */
  private static String firstError(Path log) throws IOException {
    return Files.readAllLines(log).stream()
        .dropWhile(line -> !line.contains(": ERROR "))
        .filter(line -> !line.startsWith("\t"))
        .limit(ERROR_LINES)
        .collect(Collectors.joining("\n"));
  }

  /**
   * Lists the scenarios that have not passed yet, with which an interrupted sweep can be resumed.
   */
  private synchronized void saveRemaining() throws IOException {
    Files.writeString(logs.resolve("remaining.txt"), String.join(" ", remaining));
  }

  private static List<Scenario.Outcome> run(String scenario, FailingFiles watch, Path folder)
      throws Exception {
    if (scenario.contains(",")) {
      return Scenario.run(
          Stream.of(scenario.split("\\+")).map(Fault::parse).toList(), watch, folder);
    }
    FullDrive.outlast(Shortage.valueOf(scenario), folder);
    return List.of();
  }
}
