package ninebark.deploy.admin.durability;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.StringJoiner;
import java.util.regex.Pattern;
import ninebark.deploy.TopCommands;
import ninebark.deploy.admin.sizing.PlanCommand;
import ninebark.deploy.durability.LabPage;
import ninebark.storagenode.planner.DurabilityConfig;
import ninebark.storagenode.units.TimeSpan;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.json.JsonMapper;

/**
 * The two generated files of the lab are current: the figures that {@code ninebark plan} prints for
 * the closing decision, and the page that contains them.
 */
class LabFilesTest {
  private static final Path PAGE = Path.of("lab/durability.html");
  private static final Path PLANS =
      Path.of("durability/src/main/resources/ninebark/deploy/durability/plans.json");
  private static final String WRITE =
      "run './ninebark test LabFilesTest -Dninebark.reference=write', and commit both files."
          + " Then run LabGuideTest, which checks that the answers still draw the right conclusions";

  /** The view "Decide" and its exercise describe this server in words. */
  private static final int DATA_DRIVES = 6;

  private static final String COMMAND =
      "plan --drives %d --drive-size 16TB --objects 1M --uploads-per-day 10GB --config ";

  /** One choice of the view "Decide", with the figures as {@code plan} prints them. */
  private record Choice(
      int parity,
      String replacement,
      String code,
      int drives,
      String usable,
      String rebuild,
      double repairDays,
      double failuresPerYear,
      double nines,
      String command) {}

  @TempDir Path folder;

  private Choice plan(int parity, String replacement) throws IOException {
    var code = "RS(%d,%d)".formatted(DATA_DRIVES, parity);
    var config =
        "{classes: {STANDARD: {scheme: \"%s\"}}, durability: {replacement-time: 1 %s}}"
            .formatted(code, replacement);
    var command = COMMAND.formatted(DATA_DRIVES + parity);
    var file = Files.writeString(folder.resolve("lab.yaml"), config);
    var out = new StringWriter();
    var _ =
        TopCommands.line(List.of(PlanCommand.class))
            .setOut(new PrintWriter(out))
            .setErr(new PrintWriter(out))
            .execute((command + file).split(" ", 11));
    var rebuild = figure(out, "^rebuild +(.+?) for a failed drive");
    var repair = TimeSpan.parse("1 " + replacement).plus(TimeSpan.parse(rebuild));
    return new Choice(
        parity,
        replacement,
        figure(out, "^codes +(" + Pattern.quote(code) + ")"),
        DATA_DRIVES + parity,
        figure(out, "^usable space +([\\d.]+ TB)"),
        rebuild,
        (double) repair.toSeconds() / (double) Duration.ofDays(1).toSeconds(),
        DurabilityConfig.DEFAULT.assumedAfrPercent() / 100,
        Double.parseDouble(figure(out, "^durability +([\\d.]+) nines")),
        "echo '%s' > lab.yaml && ninebark %slab.yaml".formatted(config, command));
  }

  private static String figure(StringWriter output, String pattern) {
    var found = Pattern.compile(pattern, Pattern.MULTILINE).matcher(output.toString());
    assertThat(found.find()).as("%s in the output of plan:%n%s", pattern, output).isTrue();
    return found.group(1);
  }

  @Test
  void the_committed_page_is_current_and_has_the_figures_that_plan_prints() throws IOException {
    var plans = new StringJoiner(",\n", "[\n", "\n]");
    for (int parity = 1; parity <= 4; parity++) {
      for (var replacement : List.of("week", "day", "hour")) {
        plans.add(JsonMapper.shared().writeValueAsString(plan(parity, replacement)));
      }
    }
    // The build has copied the earlier figures, so replacing them here saves a second run.
    String page;
    try (var built = LabPage.class.getResourceAsStream("plans.json")) {
      var earlier = new String(built.readAllBytes(), StandardCharsets.UTF_8).strip();
      page = LabPage.html().replace("PLANNED = " + earlier, "PLANNED = " + plans);
    }
    if (System.getProperty("ninebark.reference", "").equals("write")) {
      Files.writeString(PLANS, plans + "\n");
      Files.writeString(PAGE, page);
    }
    assertThat(PLANS)
        .as("'ninebark plan' prints other figures than the lab shows; %s", WRITE)
        .hasContent(plans.toString());
    assertThat(Files.readString(PAGE).equals(page))
        .as("deploy/%s is out of date; %s", PAGE, WRITE)
        .isTrue();
  }

  @Test
  void the_page_loads_nothing_else() {
    assertThat(LabPage.html())
        .doesNotContainPattern("(?i)(src|href)=\"?(https?:)?//")
        .doesNotContain("@import", "url(", "fetch(", "XMLHttpRequest", "import(");
  }
}
