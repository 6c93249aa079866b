import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * The table of one release on the page of the release tests. It is the only record of their
 * progress, so a run can also be resumed in another clone. Rows and text that a person has added
 * stay as they are.
 */
record ReleaseTable(Path page, String version) {
  static final String PASSED = "passed";

  private static final String HEADING = "## Release ";
  private static final int RESULT_COLUMN = 4;

  /** Adds the table above those of earlier releases, and a row for each test that has none. */
  void prepare(List<String> tests) throws IOException {
    var lines = new ArrayList<>(Files.readAllLines(page));
    if (!lines.contains(HEADING + version)) {
      lines.addAll(
          find(lines, HEADING, 0),
          List.of(
              HEADING + version,
              "",
              "| test | commit | duration | result |",
              "|---|---|---|---|",
              ""));
    }
    var rows = rows(lines);
    for (var test : tests) {
      if (find(rows, firstCell(test), 0) == rows.size()) {
        rows.add(firstCell(test) + " – | – | not run |");
      }
    }
    write(lines);
  }

  boolean hasPassed(String test) throws IOException {
    var rows = rows(Files.readAllLines(page));
    var row = rows.get(find(rows, firstCell(test), 0));
    return row.split("\\|")[RESULT_COLUMN].strip().startsWith(PASSED);
  }

  void record(String test, String commit, Duration duration, String result) throws IOException {
    var lines = new ArrayList<>(Files.readAllLines(page));
    var rows = rows(lines);
    long minutes = Math.max(1, duration.plusSeconds(30).toMinutes());
    rows.set(
        find(rows, firstCell(test), 0),
        "%s %s | %d min | %s |".formatted(firstCell(test), commit, minutes, result));
    write(lines);
  }

  private static String firstCell(String test) {
    return "| " + test + " |";
  }

  /** Returns a view of the lines of this release's table. */
  private List<String> rows(List<String> lines) {
    int first = find(lines, "|", lines.indexOf(HEADING + version));
    int end = first;
    while (end < lines.size() && lines.get(end).startsWith("|")) {
      end++;
    }
    return lines.subList(first, end);
  }

  /** Returns the position of the next line with a prefix, or the end of the list. */
  private static int find(List<String> lines, String prefix, int from) {
    int at = from;
    while (at < lines.size() && !lines.get(at).startsWith(prefix)) {
      at++;
    }
    return at;
  }

  private void write(List<String> lines) throws IOException {
    var next = Files.write(page.resolveSibling(page.getFileName() + ".new"), lines);
    Files.move(next, page, StandardCopyOption.ATOMIC_MOVE);
  }
}
