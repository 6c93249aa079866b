import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;

/** One line of {@code .ci/release-plan}, whose comment explains the columns. */
record ReleaseStep(String name, int plannedMinutes, Mode mode, String subject, String command) {
  private static final Path PLAN = Path.of(".ci/release-plan");

  enum Mode {
    BACKGROUND,
    SHARED,
    ALONE
  }

  static List<ReleaseStep> readPlan() throws IOException {
    return Files.readAllLines(PLAN).stream()
        .filter(line -> !line.isBlank() && !line.startsWith("#"))
        .map(ReleaseStep::parse)
        .toList();
  }

  private static ReleaseStep parse(String line) {
    var columns = line.split(" +\\| +");
    if (columns.length != 5) {
      throw new IllegalArgumentException(
          "%s: found '%s', expected five columns".formatted(PLAN, line));
    }
    var mode = Mode.valueOf(columns[2].toUpperCase(Locale.ROOT));
    return new ReleaseStep(columns[0], Integer.parseInt(columns[1]), mode, columns[3], columns[4]);
  }

  Path log() {
    return Path.of("target/release-logs", name + ".log");
  }
}
