package ninebark.deploy.project;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Each published fault in EVIDENCE.md has a test that exists, or an entry in the fault model. */
class EvidenceTest {
  private static final Path PAGE = Path.of("docs/development/EVIDENCE.md");
  private static final Path FAULT_MODEL = Path.of("docs/reference/FAULT-MODEL.md");
  private static final Pattern TEST = Pattern.compile("`(\\w+)#(\\w+)`( \\(soak\\))?");
  private static final Pattern ENTRY =
      Pattern.compile("\\[([^]]+)]\\(\\.\\./reference/FAULT-MODEL\\.md#[\\w-]+\\)");

  private final List<Path> sources;

  EvidenceTest() throws IOException {
    sources = ProjectFiles.endingWith("Test.java", "IT.java");
  }

  @Test
  void no_row_is_open_and_each_names_only_tests_and_entries_that_exist() throws IOException {
    var rows =
        Files.readAllLines(PAGE).stream()
            .filter(line -> line.startsWith("| ") && !line.startsWith("| fault |"))
            .map(line -> line.split("\\|", -1))
            .toList();
    var problems = new ArrayList<String>();
    for (var row : rows) {
      for (var evidence : row[row.length - 2].split(",(?= [`\\[])", -1)) {
        if (!exists(evidence.strip())) {
          problems.add(row[1] + "has: " + evidence);
        }
      }
    }
    assertThat(rows).as("a fault leaves the table only with a reason").hasSizeGreaterThan(51);
    assertThat(problems).isEmpty();
  }

  @Test
  void the_check_accepts_no_empty_cell_no_helper_and_no_unmarked_soak_test() throws IOException {
    var soak = "`DamageMatrixTest#each_damage_to_each_kind_of_file_has_the_stated_outcome`";
    assertThat(exists(soak + " (soak)")).isTrue();
    for (var evidence :
        List.of(
            soak,
            "",
            "none found",
            "`EvidenceTest#missing`",
            "`EvidenceTest#exists`",
            "[Missing](../reference/FAULT-MODEL.md#missing)")) {
      assertThat(exists(evidence)).as(evidence).isFalse();
    }
  }

  private boolean exists(String evidence) throws IOException {
    var entry = ENTRY.matcher(evidence);
    if (entry.matches()) {
      return Files.readAllLines(FAULT_MODEL).contains("### " + entry.group(1));
    }
    var test = TEST.matcher(evidence);
    if (!test.matches()) {
      return false;
    }
    // Several modules may have a class of that name.
    for (var file : sources) {
      if (file.endsWith(test.group(1) + ".java")
          && hasTest(Files.readString(file), test.group(2), test.group(3) != null)) {
        return true;
      }
    }
    return false;
  }

  private static boolean hasTest(String source, String method, boolean isSoak) {
    int at = source.indexOf(" void " + method + "(");
    if (at < 0) {
      return false;
    }
    var ofClass = source.substring(0, source.indexOf("\nclass "));
    var annotations = ofClass + source.substring(source.lastIndexOf("\n\n", at), at);
    return Pattern.compile("@(Test|ParameterizedTest|Property)\\b").matcher(annotations).find()
        && !annotations.contains("@Disabled")
        && annotations.contains("@Tag(\"soak\")") == isSoak;
  }
}
