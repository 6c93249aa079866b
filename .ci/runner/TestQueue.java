import com.sun.management.OperatingSystemMXBean;
import java.io.IOException;
import java.io.PrintStream;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * Runs the test classes of all modules from one queue, longest first. {@code .ci/test} calls it in
 * the project's root after the build: {@code TestQueue SUITE|NAME PART/COUNT START [-Dname=value
 * ...]}, where START is the time at which the command began, in seconds since 1970.
 *
 * <p>Maven would test one module after the other, so the longest classes, which belong to the
 * highest module, would start last. Many classes also wait for elections or timers most of the
 * time. Therefore the queue runs one class for each processor, and starts further classes only
 * while processors are idle. That uses the machine fully without overloading it.
 */
final class TestQueue {
  private static final int PROCESSOR_COUNT = Runtime.getRuntime().availableProcessors();
  private static final OperatingSystemMXBean SYSTEM =
      ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class);

  /** A test JVM together with the servers that its class starts. */
  private static final long BYTES_PER_JVM = 1536L << 20;

  private static final int MAX_JVM_COUNT =
      Math.clamp(SYSTEM.getTotalMemorySize() / BYTES_PER_JVM, 2, 7 * PROCESSOR_COUNT);
  private static final double BUSY_LOAD = 0.9;
  private static final Duration LOAD_INTERVAL = Duration.ofMillis(700);

  /** Ends a class that hangs. The slowest class takes a few minutes on a busy machine. */
  private static final Duration TIME_LIMIT = Duration.ofMinutes(20);

  /** Sets another limit, also for soak tests and named tests, which otherwise have none. */
  private static final String TIME_LIMIT_OPTION = "-Dninebark.class-seconds=";

  /**
   * {@code .ci/run} creates this file when it has installed the clients that deploy's tests drive.
   */
  private static final Optional<Path> CLIENT_LIST =
      Optional.ofNullable(System.getenv("NINEBARK_CLIENTS")).map(Path::of);

  private final Path root = Path.of("").toAbsolutePath();
  private final Optional<Suite> suite;
  private final List<String> properties;
  private final Durations durations;
  private final Report report;
  private final List<TestJvm> idleJvms = new ArrayList<>();
  private int runningCount;

  private TestQueue(
      Optional<Suite> suite, List<String> properties, Durations durations, Report report) {
    this.durations = durations;
    this.suite = suite;
    this.properties = properties;
    this.report = report;
  }

  public static void main(String[] arguments) throws IOException, InterruptedException {
    Runtime.getRuntime()
        .addShutdownHook(
            new Thread(() ->
                ProcessHandle.current().descendants().forEach(ProcessHandle::destroyForcibly)));
    var selection = arguments[0];
    var suite =
        Character.isLowerCase(selection.charAt(0))
            ? Optional.of(Suite.valueOf(selection.toUpperCase(Locale.ROOT)))
            : Optional.<Suite>empty();
    var part = arguments[1].split("/");
    var report = new Report(Instant.ofEpochSecond(Long.parseLong(arguments[2])));
    var durations = Durations.read(Path.of(".ci/durations"), selection);
    var queue =
        new TestQueue(suite, List.of(arguments).subList(3, arguments.length), durations, report);
    var jobs =
        suite.isPresent() ? suite.get().jobs(queue.root) : Suite.named(queue.root, selection);
    queue.runAll(
        new ArrayList<>(
            durations.part(jobs, Integer.parseInt(part[0]), Integer.parseInt(part[1]))));
    if (suite.isPresent()) {
      report.appendDurations(Path.of("target/durations"), selection);
    }
    System.exit(report.summarize() ? 0 : 1);
  }

  /** Soak tests measure time, and named tests print to the terminal, so both run one at a time. */
  private boolean isParallel() {
    return suite.isPresent() && suite.get() != Suite.SOAK;
  }

  private Optional<Duration> timeLimit() {
    return properties.stream()
        .filter(property -> property.startsWith(TIME_LIMIT_OPTION))
        .map(property ->
            Duration.ofSeconds(Long.parseLong(property.substring(TIME_LIMIT_OPTION.length()))))
        .findFirst()
        .or(() -> isParallel() ? Optional.of(TIME_LIMIT) : Optional.empty());
  }

  private synchronized void runAll(List<Job> waiting) throws IOException, InterruptedException {
    var nextSample = Instant.now().plus(LOAD_INTERVAL);
    var clientDeadline = Instant.now().plus(TIME_LIMIT);
    boolean hasIdleProcessor = false;
    while (!waiting.isEmpty() || runningCount > 0) {
      if (Instant.now().isAfter(nextSample)) {
        hasIdleProcessor = SYSTEM.getCpuLoad() < BUSY_LOAD;
        nextSample = Instant.now().plus(LOAD_INTERVAL);
      }
      int limit = !isParallel() ? 1 : hasIdleProcessor ? 4 * PROCESSOR_COUNT : PROCESSOR_COUNT;
      if (runningCount == 0
          && Instant.now().isAfter(clientDeadline)
          && waiting.stream().noneMatch(TestQueue::mayStart)) {
        throw new IOException(
            "the clients were not installed within " + TIME_LIMIT.toMinutes() + " minutes");
      }
      var next = chooseNext(waiting);
      if (next.isPresent() && runningCount < Math.min(limit, MAX_JVM_COUNT)) {
        waiting.remove(next.get());
        start(next.get());
        // The next sample shows whether this class has taken the idle time.
        hasIdleProcessor = false;
      } else {
        wait(100);
      }
    }
    idleJvms.forEach(TestJvm::close);
  }

  /**
   * Returns the longest job that may start. Once only short jobs are left, their order matters less
   * than the cost of another JVM, so a job for an idle JVM comes first.
   */
  private Optional<Job> chooseNext(List<Job> waiting) {
    var ready = waiting.stream().filter(TestQueue::mayStart).toList();
    return ready.stream()
        .findFirst()
        .map(longest ->
            durations.isShort(longest)
                ? ready.stream().filter(this::hasIdleJvm).findFirst().orElse(longest)
                : longest);
  }

  private boolean hasIdleJvm(Job job) {
    return idleJvms.stream().anyMatch(jvm -> jvm.kind().equals(job.jvm()));
  }

  private static boolean mayStart(Job job) {
    return !job.jvm().module().equals("deploy") || CLIENT_LIST.map(Files::exists).orElse(true);
  }

  private void start(Job job) throws IOException {
    var reused =
        idleJvms.reversed().stream().filter(jvm -> jvm.kind().equals(job.jvm())).findFirst();
    reused.ifPresent(idleJvms::remove);
    if (reused.isEmpty() && idleJvms.size() + runningCount >= MAX_JVM_COUNT) {
      idleJvms.removeFirst().close();
    }
    var jvm =
        reused.isPresent()
            ? reused.get()
            : new TestJvm(root, job.jvm(), suite.equals(Optional.of(Suite.GATE)), properties);
    runningCount++;
    Thread.ofVirtual().start(() -> run(job, jvm));
  }

  private void run(Job job, TestJvm jvm) {
    var start = Instant.now();
    var logFile =
        Path.of("target/test-logs", suite.map(Suite::label).orElse("named"), job.name() + ".log");
    Outcome outcome;
    try {
      Files.createDirectories(logFile.getParent());
      try (var log = new PrintStream(Files.newOutputStream(logFile))) {
        outcome = jvm.run(job, suite.isPresent() ? log : copyingToTerminal(log), timeLimit());
      }
      if (outcome.testCount() == 0) {
        Files.delete(logFile);
      }
    } catch (Throwable failure) {
      outcome = Outcome.failed("the class could not be run: " + failure);
    }
    report.add(job, outcome, Duration.between(start, Instant.now()), logFile);
    // A failed class may have left servers or threads behind, which must not disturb the next one.
    boolean isReusable = outcome.failures().isEmpty();
    if (!isReusable) {
      jvm.close();
    }
    synchronized (this) {
      if (isReusable) {
        idleJvms.add(jvm);
      }
      runningCount--;
      notifyAll();
    }
  }

  private static PrintStream copyingToTerminal(PrintStream log) {
    return new PrintStream(log) {
      @Override
      public void println(String line) {
        log.println(line);
        System.out.println(line);
      }
    };
  }
}
