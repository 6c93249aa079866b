import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Runs the steps of {@code .ci/release-plan} that have not passed yet, and records each result in
 * the {@link ReleaseTable} at once. {@code .ci/test} calls it in the project's root: {@code
 * ReleaseRun VERSION COMMIT}.
 *
 * <p>The property {@code ninebark.steps} chooses some steps by their names, and runs them even if
 * they have passed. With {@code ninebark.minutes}, a step starts only if it is planned to end
 * within that time, because an interrupted step has to begin again.
 */
final class ReleaseRun {
  /** A step that takes this many times as long as planned is stopped, because it probably hangs. */
  private static final int TIME_LIMIT_FACTOR = 3;

  /** The time in which a stopped step can remove its mounts and containers. */
  private static final Duration CLEANUP_TIME = Duration.ofSeconds(30);

  /** The last line of a {@link Report}. */
  private static final Pattern SUMMARY =
      Pattern.compile("(?m)^(\\d+) passed, \\d+ failed, (\\d+) skipped$");

  /** A line with which a step adds its figures to the table. */
  private static final Pattern FIGURES = Pattern.compile("(?m)^Result: (.+)$");

  private final Instant deadline =
      Instant.now().plusSeconds(60L * Integer.getInteger("ninebark.minutes", Integer.MAX_VALUE));
  private final List<FutureTask<String>> started = new ArrayList<>();
  private final ReleaseTable table;
  private final String commit;

  private ReleaseRun(ReleaseTable table, String commit) {
    this.table = table;
    this.commit = commit;
  }

  public static void main(String[] arguments) throws Exception {
    var onInterrupt = new Thread(ReleaseRun::stopProcesses);
    Runtime.getRuntime().addShutdownHook(onInterrupt);
    var plan = ReleaseStep.readPlan();
    var chosen =
        Optional.ofNullable(System.getProperty("ninebark.steps")).map(names -> choose(plan, names));
    var table = new ReleaseTable(arguments[0], plan);
    var steps = chosen.orElse(plan.stream().filter(step -> !table.hasPassed(step)).toList());
    // A step that is to be repeated stays due if this run does not reach its end.
    table.forget(chosen.orElse(List.of()));
    new ReleaseRun(table, arguments[1]).runAll(steps);
    System.out.println(table.summary());
    Runtime.getRuntime().removeShutdownHook(onInterrupt);
    System.exit(steps.stream().allMatch(table::hasPassed) ? 0 : 1);
  }

  private static List<ReleaseStep> choose(List<ReleaseStep> plan, String names) {
    var known = plan.stream().map(ReleaseStep::name).toList();
    var chosen = List.of(names.split(","));
    if (!known.containsAll(chosen)) {
      System.err.printf("ninebark.steps: found %s, expected some of %s%n", chosen, known);
      Runtime.getRuntime().halt(64);
    }
    return plan.stream().filter(step -> chosen.contains(step.name())).toList();
  }

  private void runAll(List<ReleaseStep> steps) throws ExecutionException, InterruptedException {
    for (var step : steps) {
      if (step.mode() == ReleaseStep.Mode.ALONE) {
        awaitStarted();
      }
      if (Instant.now().plus(Duration.ofMinutes(step.plannedMinutes())).isAfter(deadline)) {
        System.out.println(step.name() + ": is left for the next run, because time is short");
        continue;
      }
      var task = new FutureTask<>(() -> runAndRecord(step));
      started.add(task);
      Thread.ofVirtual().start(task);
      if (step.mode() != ReleaseStep.Mode.BACKGROUND) {
        task.get();
      }
    }
    awaitStarted();
  }

  private void awaitStarted() throws ExecutionException, InterruptedException {
    for (var task : started) {
      task.get();
    }
  }

  private String runAndRecord(ReleaseStep step) throws IOException, InterruptedException {
    System.out.printf(
        "%s: is planned for %d min, and writes %s%n",
        step.name(), step.plannedMinutes(), step.log());
    var start = Instant.now();
    var result = run(step);
    table.record(step, commit, Duration.between(start, Instant.now()), result);
    System.out.println(step.name() + ": " + result);
    return result;
  }

  /** Returns the result for the table. */
  private static String run(ReleaseStep step) throws IOException, InterruptedException {
    var process = start(step);
    if (!process.waitFor((long) TIME_LIMIT_FACTOR * step.plannedMinutes(), TimeUnit.MINUTES)) {
      stop(process);
      return "failed, because it was stopped at its time limit";
    }
    if (process.exitValue() != 0) {
      return "failed with exit code " + process.exitValue();
    }
    var output = Files.readString(step.log(), ISO_8859_1);
    var figures = FIGURES.matcher(output).results().map(line -> "; " + line.group(1));
    return describeSuccess(output) + figures.collect(Collectors.joining());
  }

  /** Ends the processes of one step, and leaves those of a step in the background alone. */
  private static void stop(Process process) throws InterruptedException {
    var all = new ArrayList<>(process.descendants().toList());
    all.addFirst(process.toHandle());
    all.forEach(ProcessHandle::destroy);
    process.waitFor(CLEANUP_TIME);
    all.forEach(ProcessHandle::destroyForcibly);
  }

  /** The queue also succeeds if tests lack their clients, which the table must not hide. */
  private static String describeSuccess(String output) {
    var summaries = SUMMARY.matcher(output).results().toList();
    int passedCount = summaries.stream().mapToInt(line -> Integer.parseInt(line.group(1))).sum();
    int skippedCount = summaries.stream().mapToInt(line -> Integer.parseInt(line.group(2))).sum();
    if (skippedCount == 0) {
      return ReleaseTable.PASSED;
    }
    return passedCount == 0
        ? "failed, because all its tests were skipped"
        : "%s, but skipped %d of %d tests"
            .formatted(ReleaseTable.PASSED, skippedCount, passedCount + skippedCount);
  }

  private static synchronized Process start(ReleaseStep step) throws IOException {
    Files.createDirectories(step.log().getParent());
    // The step in the background needs little CPU time, but must get it.
    var niceness = step.mode() == ReleaseStep.Mode.SHARED ? "10" : "0";
    return new ProcessBuilder("nice", "-n", niceness, "bash", "-c", step.command())
        .redirectInput(new File("/dev/null"))
        .redirectErrorStream(true)
        .redirectOutput(step.log().toFile())
        .start();
  }

  /** Keeps the lock until the JVM has ended, so that no further step starts after an interrupt. */
  private static synchronized void stopProcesses() {
    ProcessHandle.current().descendants().forEach(ProcessHandle::destroyForcibly);
    Runtime.getRuntime().halt(1);
  }
}
