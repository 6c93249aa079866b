import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The page of the release tests. It is the only record of their progress, so a run can also be
 * resumed in another clone. The whole page is written each time, and keeps only the results that
 * belong to this version and to the steps as they are planned now. Threads: safe.
 */
final class ReleaseTable {
  static final String PASSED = "passed";

  private static final Path PAGE = Path.of("deploy/docs/reference/RELEASE-TESTS.md");
  private static final String NOT_RUN = "– | – | not run |";
  private static final String INTRODUCTION =
      """
      # Release tests

      <!-- written by: .ci/run --release -->

      Every change to Ninebark passes [the same tests](../../../CONTRIBUTING.md#test). Some faults \
      appear only after hours of load, in a package or during an upgrade, so the longer tests below \
      run [before each release](../development/RELEASING.md).
      After a bug fix, only the steps that it affects are repeated, so each row names its commit.

      All steps run on one machine, and clusters consist of processes on it. So the results say \
      nothing about speed, or about real networks and hard disks.

      """;

  private final String heading;

  /** The cells for the commit, the duration and the result of each step. */
  private final Map<ReleaseStep, String> results = new LinkedHashMap<>();

  ReleaseTable(String version, List<ReleaseStep> plan) throws IOException {
    heading = "## Version " + version;
    var lines = Files.exists(PAGE) ? Files.readAllLines(PAGE) : List.<String>of();
    for (var step : plan) {
      results.put(
          step,
          lines.stream()
              .filter(line -> lines.contains(heading) && line.startsWith(firstCells(step)))
              .map(line -> line.substring(firstCells(step).length()))
              .findFirst()
              .orElse(NOT_RUN));
    }
  }

  synchronized void forget(List<ReleaseStep> steps) throws IOException {
    steps.forEach(step -> results.put(step, NOT_RUN));
    write();
  }

  synchronized boolean hasPassed(ReleaseStep step) {
    return results.get(step).contains(" min | " + PASSED);
  }

  synchronized void record(ReleaseStep step, String commit, Duration duration, String result)
      throws IOException {
    long minutes = Math.max(1, duration.plusSeconds(30).toMinutes());
    results.put(step, "%s | %d min | %s |".formatted(commit, minutes, result));
    write();
  }

  synchronized String summary() {
    long passedCount = results.keySet().stream().filter(this::hasPassed).count();
    return "%d of %d steps have passed.".formatted(passedCount, results.size());
  }

  /** Includes the command, so that a step runs again when its command has changed. */
  private static String firstCells(ReleaseStep step) {
    return "| %s | %s, `%s` | ".formatted(step.name(), step.subject(), step.command());
  }

  private void write() throws IOException {
    var text = new StringBuilder(INTRODUCTION + heading + "\n\n" + summary() + "\n\n");
    text.append("| step | test | commit | duration | result |\n|---|---|---|---|---|\n");
    results.forEach((step, cells) -> text.append(firstCells(step)).append(cells).append('\n'));
    // An interrupt may leave this file behind, and a next run refuses files that Git does not know.
    var next = Files.createDirectories(Path.of("target")).resolve(PAGE.getFileName());
    Files.writeString(next, text);
    Files.move(next, PAGE, StandardCopyOption.ATOMIC_MOVE);
  }
}
