import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

/**
 * Runs the steps of {@code .ci/release-plan} that have not passed yet, one after the other, and
 * records each result in the {@link ReleaseTable} at once. {@code .ci/test} calls it in the
 * project's root: {@code ReleaseRun VERSION COMMIT}. The property {@code ninebark.steps} chooses
 * some steps by their names, and runs them even if they have passed.
 */
final class ReleaseRun {
  private static final Path PLAN = Path.of(".ci/release-plan");
  private static final Path PAGE = Path.of("deploy/docs/reference/RELEASE-TESTS.md");
  private static final Path LOGS = Path.of("target/release-logs");

  /** A step that takes this many times as long as planned is stopped, because it probably hangs. */
  private static final int TIME_LIMIT_FACTOR = 3;

  /** The last line of a {@link Report}. */
  private static final Pattern SUMMARY =
      Pattern.compile("(?m)^(\\d+) passed, \\d+ failed, (\\d+) skipped$");

  private record Step(String name, int plannedMinutes, String subject, String command) {
    static Step parse(String line) {
      var columns = line.split(" +\\| +");
      if (columns.length != 4) {
        throw new IllegalArgumentException(
            "%s: found '%s', expected four columns".formatted(PLAN, line));
      }
      return new Step(columns[0], Integer.parseInt(columns[1]), columns[2], columns[3]);
    }

    /** Includes the command, so that a step runs again when its command has changed. */
    String title() {
      return "%s, `%s`".formatted(subject, command);
    }

    Path log() {
      return LOGS.resolve(name + ".log");
    }
  }

  private ReleaseRun() {}

  public static void main(String[] arguments) throws IOException, InterruptedException {
    var onInterrupt = new Thread(ReleaseRun::stopProcesses);
    Runtime.getRuntime().addShutdownHook(onInterrupt);
    var plan = readPlan();
    var names = Optional.ofNullable(System.getProperty("ninebark.steps"));
    var steps = names.map(list -> choose(plan, list)).orElse(plan);
    var table = new ReleaseTable(PAGE, arguments[0]);
    table.prepare(plan.stream().map(Step::title).toList());
    Files.createDirectories(LOGS);
    int passedCount = 0;
    for (var step : steps) {
      if (names.isPresent() || !table.hasPassed(step.title())) {
        System.out.printf(
            "%s: is planned for %d min, and writes %s%n",
            step.name(), step.plannedMinutes(), step.log());
        var start = Instant.now();
        var result = run(step);
        table.record(step.title(), arguments[1], Duration.between(start, Instant.now()), result);
        System.out.println(step.name() + ": " + result);
      }
      passedCount += table.hasPassed(step.title()) ? 1 : 0;
    }
    System.out.printf("%d of %d steps have passed; see %s%n", passedCount, steps.size(), PAGE);
    Runtime.getRuntime().removeShutdownHook(onInterrupt);
    System.exit(passedCount == steps.size() ? 0 : 1);
  }

  private static List<Step> readPlan() throws IOException {
    return Files.readAllLines(PLAN).stream()
        .filter(line -> !line.isBlank() && !line.startsWith("#"))
        .map(Step::parse)
        .toList();
  }

  private static List<Step> choose(List<Step> plan, String names) {
    var known = plan.stream().map(Step::name).toList();
    var chosen = List.of(names.split(","));
    if (!known.containsAll(chosen)) {
      System.err.printf("ninebark.steps: found %s, expected some of %s%n", chosen, known);
      Runtime.getRuntime().halt(64);
    }
    return chosen.stream().map(name -> plan.get(known.indexOf(name))).toList();
  }

  /** Returns the result for the table. */
  private static String run(Step step) throws IOException, InterruptedException {
    var process = start(step);
    if (!process.waitFor((long) TIME_LIMIT_FACTOR * step.plannedMinutes(), TimeUnit.MINUTES)) {
      killDescendants();
      return "failed, because it was stopped at its time limit";
    }
    return process.exitValue() == 0
        ? describeSuccess(Files.readString(step.log(), ISO_8859_1))
        : "failed with exit code " + process.exitValue();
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

  private static synchronized Process start(Step step) throws IOException {
    return new ProcessBuilder("bash", "-c", step.command())
        .redirectInput(new File("/dev/null"))
        .redirectErrorStream(true)
        .redirectOutput(step.log().toFile())
        .start();
  }

  /** Keeps the lock until the JVM has ended, so that no further step starts after an interrupt. */
  private static synchronized void stopProcesses() {
    killDescendants();
    Runtime.getRuntime().halt(1);
  }

  private static void killDescendants() {
    ProcessHandle.current().descendants().forEach(ProcessHandle::destroyForcibly);
  }
}
