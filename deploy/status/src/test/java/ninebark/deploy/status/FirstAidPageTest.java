package ninebark.deploy.status;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import ninebark.storagenode.DiskFault;
import org.junit.jupiter.api.Test;

/**
 * Compares the tables in {@code FIRST-AID.md} with the texts of {@code status} and with the alert
 * rules; {@code -Dninebark.first-aid=write} writes them.
 */
class FirstAidPageTest {
  private static final Path PAGE = Path.of("docs/operations/FIRST-AID.md");
  private static final Path RULES = Path.of("monitoring/alerts.yaml");
  private static final String FINDINGS = "| `status` says | do this |\n|---|---|\n";
  private static final String ALERTS = "| alert | meaning | do this first |\n|---|---|---|\n";

  /** Faults of disks that can still be read. */
  private static final Set<DiskFault> READABLE =
      Set.of(DiskFault.READ_ONLY, DiskFault.IO_ERROR, DiskFault.SLOW);

  /** Name, summary, and the first command in the description. */
  private static final Pattern ALERT =
      Pattern.compile(
          "- alert: (\\w+)(?:(?!- alert:).)*?summary: \"([^\"]+)\"(?:(?!- alert:).)*?'(ninebark"
              + " [^']+)'",
          Pattern.DOTALL);

  @Test
  void the_page_has_a_row_for_each_finding_and_each_alert() throws IOException {
    var page = Files.readString(PAGE);
    var generated = replace(replace(page, FINDINGS, findings()), ALERTS, alerts());
    if (System.getProperty("ninebark.first-aid", "").equals("write")) {
      Files.writeString(PAGE, generated);
    }
    assertThat(Files.readString(PAGE))
        .as("-Dninebark.first-aid=write updates the page")
        .isEqualTo(generated);
  }

  /** Replaces the rows below a header. */
  private static String replace(String page, String header, String rows) {
    assertThat(page).contains(header);
    int from = page.indexOf(header) + header.length();
    int to = page.indexOf("\n\n", from - 1) + 1;
    return page.substring(0, from) + rows + page.substring(to);
  }

  private static String findings() {
    var texts =
        Arrays.stream(FindingText.values())
            .filter(text -> text != FindingText.DISK_FAULTY)
            .map(FindingText::example);
    var faults = Arrays.stream(DiskFault.values()).map(FirstAidPageTest::finding);
    return Stream.concat(texts, faults)
        .sorted(Comparator.comparing(Finding::level).reversed())
        .map(one ->
            "| **%s** %s | %s |\n"
                .formatted(FindingText.label(one.level()), one.what(), code(one.remedy())))
        .collect(Collectors.joining());
  }

  private static Finding finding(DiskFault fault) {
    return FindingText.DISK_FAULTY.with(
        "/mnt/d1 (/dev/sdb1)",
        READABLE.contains(fault) ? "takes no writes" : "is offline",
        fault.description(),
        "",
        FindingText.remedy(fault, "/mnt/d1", "/mnt/d1"));
  }

  private static String alerts() throws IOException {
    var rules = Files.readString(RULES);
    var rows =
        ALERT
            .matcher(rules)
            .results()
            .map(alert ->
                "| `%s` | %s | `%s` |\n"
                    .formatted(
                        alert.group(1),
                        alert.group(2).replaceAll("\\{\\{ \\$(?:labels\\.)?(\\w+)[^}]*}}", "*$1*"),
                        alert.group(3).replaceAll("\\s+", " ")))
            .toList();
    assertThat(rows)
        .as("each alert names a command")
        .hasSize((int) Pattern.compile("- alert: ").matcher(rules).results().count());
    return String.join("", rows);
  }

  /** Marks the commands of a sentence as code. */
  private static String code(String remedy) {
    return remedy.startsWith("ninebark ")
        ? "`" + remedy + "`"
        : remedy.replaceAll("'((?:ninebark|aws) [^']+)'", "`$1`");
  }
}
