package ninebark.deploy.alerts;

import com.google.re2j.Pattern;
import java.time.Instant;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import ninebark.deploy.status.Finding;

/**
 * A message to the owner. A webhook gets this record as JSON.
 *
 * @param id stays the same if the message is sent again
 * @param machine the name of the machine that has written the message
 * @param title one line
 */
record Alert(
    String id,
    Type type,
    Finding.Level level,
    String machine,
    Instant time,
    String title,
    String text) {
  private static final int MAX_FINDINGS = 8;
  private static final int MAX_TITLE_LENGTH = 200;
  private static final int MAX_FINDING_LENGTH = 500;

  enum Type {
    ALERT,
    REMINDER,
    RESOLVED,
    /** A test, or the last message to a receiver that is removed. */
    NOTICE
  }

  static Alert of(
      Type type, Finding.Level level, String machine, Instant time, String headline, String text) {
    var label = type == Type.ALERT ? level.name() : type.name();
    var title =
        line("Ninebark on %s, %s: %s".formatted(machine, label, headline), MAX_TITLE_LENGTH);
    var id = "%x-%08x".formatted(time.toEpochMilli(), title.hashCode());
    return new Alert(id, type, level, machine, time, title, text);
  }

  /**
   * Returns the text that names an incident up to its all-clear. It omits how many drives may still
   * fail, which would be wrong by then.
   */
  static String headline(Finding finding) {
    return line(finding.alert().headline(), MAX_FINDING_LENGTH);
  }

  private static String textOf(Finding finding) {
    return line(finding.alert().text(), MAX_FINDING_LENGTH);
  }

  /** Returns the first findings with their remedies, and the first critical one in any case. */
  static String describe(List<Finding> findings) {
    var critical = findings.stream().filter(one -> one.level() == Finding.Level.CRITICAL);
    return Stream.concat(findings.stream().limit(MAX_FINDINGS), critical.limit(1))
            .distinct()
            .map(one ->
                "%s: %s\nNext step: %s\n\n"
                    .formatted(one.level(), textOf(one), line(one.remedy(), MAX_FINDING_LENGTH)))
            .collect(Collectors.joining())
        + "The console and 'ninebark status' show all findings and their details.";
  }

  /** Makes a text from another machine fit into a header or a table. */
  static String line(String text, int maxLength) {
    var line = Pattern.compile("[[:cntrl:]]+").matcher(text).replaceAll(" ").strip();
    return line.length() > maxLength ? line.substring(0, maxLength) + "..." : line;
  }
}
