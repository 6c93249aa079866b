import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Prints a line for each finished class, and at the end what was slow, skipped or failed. */
final class Report {
  private static final int SLOWEST_COUNT = 20;
  private static final int MAX_FAILURE_LINES = 40;
  private static final int MAX_LINE_LENGTH = 500;
  private static final Pattern LIBRARY_FRAME =
      Pattern.compile("\\s+at (org\\.junit|net\\.jqwik|java\\.base/|ClassRunner).*");

  private record Entry(Job job, Outcome outcome, Duration wallTime, Path log) {}

  private final Instant start;
  private final List<Entry> entries = new ArrayList<>();

  /**
   * @param start the time from which the lines count, which is before the build
   */
  Report(Instant start) {
    this.start = start;
  }

  /** Prints failures at once, because a CI may be cut off before the end. */
  synchronized void add(Job job, Outcome outcome, Duration wallTime, Path log) {
    if (outcome.testCount() == 0) {
      return;
    }
    entries.add(new Entry(job, outcome, wallTime, log));
    var elapsed = Duration.between(start, Instant.now());
    System.out.printf(
        "%2d:%02d  %-6s %s (%d in %d s, CPU %d s)%n",
        elapsed.toMinutes(),
        elapsed.toSecondsPart(),
        outcome.failures().isEmpty() ? "ok" : "FAILED",
        job.name(),
        outcome.testCount(),
        wallTime.toSeconds(),
        outcome.cpuTime().toSeconds());
    for (var failure : outcome.failures()) {
      failure
          .lines()
          .filter(line -> !LIBRARY_FRAME.matcher(line).matches())
          .limit(MAX_FAILURE_LINES)
          .forEach(line -> System.out.println("       " + shortened(line)));
    }
  }

  /** Prints the summary. Returns false if a test has failed, or if none has run. */
  synchronized boolean summarize() {
    if (entries.size() > 1) {
      printSlowest();
    }
    var skips = new TreeMap<String, Integer>();
    int passedCount = 0;
    int failedCount = 0;
    int skippedCount = 0;
    for (var entry : entries) {
      passedCount += entry.outcome().passedCount();
      failedCount += entry.outcome().failures().size();
      skippedCount += entry.outcome().skipReasons().size();
      for (var reason : entry.outcome().skipReasons()) {
        skips.merge(entry.job().name() + ": " + reason, 1, Integer::sum);
      }
    }
    skips.forEach((reason, count) -> System.out.printf("%d skipped in %s%n", count, reason));
    for (var entry : entries) {
      for (var failure : entry.outcome().failures()) {
        System.out.printf(
            "FAILED in %s: %s; see %s%n       %s%n",
            entry.job().name(),
            failure.lines().findFirst().orElse(""),
            entry.log(),
            causeAndPlace(failure, entry.job()));
      }
    }
    if (entries.isEmpty()) {
      System.out.println("FAILED: found no test to run");
    }
    System.out.printf("%d passed, %d failed, %d skipped%n", passedCount, failedCount, skippedCount);
    return failedCount == 0 && !entries.isEmpty();
  }

  /** Shortens a stack trace to one line, because a CI may keep only the end of the output. */
  private static String causeAndPlace(String failure, Job job) {
    var trace = failure.lines().skip(1).map(String::strip).toList();
    var cause =
        trace.stream().takeWhile(line -> !line.startsWith("at ")).collect(Collectors.joining(" "));
    var place = trace.stream().filter(line -> line.startsWith("at " + job.className())).findFirst();
    return shortened(cause) + place.map(frame -> " " + frame.replaceAll(".*\\(", "(")).orElse("");
  }

  private static String shortened(String line) {
    return line.substring(0, Math.min(line.length(), MAX_LINE_LENGTH));
  }

  private void printSlowest() {
    var byWallTime = slowest(Entry::wallTime);
    var byCpuTime = slowest(entry -> entry.outcome().cpuTime());
    var row = "%-58s%s%n";
    System.out.printf(
        "%n" + row,
        "The slowest classes by wall time",
        "by CPU time, with the processes that they start");
    for (int rank = 0; rank < byWallTime.size(); rank++) {
      System.out.printf(row, byWallTime.get(rank), byCpuTime.get(rank));
    }
    System.out.println();
  }

  private List<String> slowest(Function<Entry, Duration> time) {
    var lines =
        entries.stream()
            .sorted(Comparator.comparing(time).reversed())
            .limit(SLOWEST_COUNT)
            .map(entry -> "%5d s  %s".formatted(time.apply(entry).toSeconds(), entry.job().name()))
            .collect(Collectors.toCollection(ArrayList::new));
    var total = entries.stream().map(time).reduce(Duration.ZERO, Duration::plus);
    lines.add("%5d s  all %d classes".formatted(total.toSeconds(), entries.size()));
    return lines;
  }

  /** Appends the times of this run in the format that {@link Durations} reads. */
  synchronized void appendDurations(Path file, String suite) throws IOException {
    var lines =
        entries.stream()
            .filter(entry -> entry.wallTime().toSeconds() >= Durations.MIN_RECORDED_SECONDS)
            .map(entry ->
                "%s %s %d %d"
                    .formatted(
                        suite,
                        entry.job().name(),
                        entry.wallTime().toSeconds(),
                        entry.outcome().cpuTime().toSeconds()))
            .sorted()
            .toList();
    Files.write(file, lines, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
  }
}
