package ninebark.deploy.drives;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import ninebark.deploy.TopCommands;
import ninebark.deploy.admin.sizing.PlanCommand;
import ninebark.deploy.setup.config.ConfigFile;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.deploy.setup.minio.MinioVariables;
import ninebark.deploy.sizing.Installation;
import ninebark.deploy.sizing.Plan;
import ninebark.deploy.sizing.PlanText;
import ninebark.storagenode.file.DeviceClass;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("gate")
class PlanCommandTest {
  private static final Path PAGE = Path.of("docs/start/SIZING.md");
  private static final String WRITE = "./ninebark test PlanCommandTest -Dninebark.reference=write";
  private static final Pattern EXAMPLE =
      Pattern.compile("(?s)```\n\\$ ninebark (plan .*?)\n.*?```");
  private static final String EIGHT_DRIVES = "plan --drives 8 --drive-size 20TB ";
  private static final long MB_PER_SECOND = 86_400_000_000L;

  /** Returns the output and the exit code of a command line, with each paragraph in one line. */
  private static String run(String line) {
    return output(line, true).replaceAll("\\s+", " ");
  }

  private static String output(String line, boolean withExitCode) {
    var text = new StringWriter();
    var writer = new PrintWriter(text);
    int exitCode =
        TopCommands.line(List.of(PlanCommand.class))
            .setOut(writer)
            .setErr(writer)
            .execute(line.split(" ", -1));
    return text + (withExitCode ? "exit " + exitCode : "");
  }

  @Test
  void the_page_on_sizing_shows_what_its_commands_print() throws IOException {
    var page = Files.readString(PAGE);
    assertThat(EXAMPLE.matcher(page).results()).hasSizeGreaterThanOrEqualTo(3);
    var expected =
        EXAMPLE
            .matcher(page)
            .replaceAll(example ->
                Matcher.quoteReplacement(
                    "```\n$ ninebark %s\n%s```"
                        .formatted(example.group(1), output(example.group(1), false))));
    if (System.getProperty("ninebark.reference", "").equals("write")) {
      Files.writeString(PAGE, expected);
    }
    assertThat(PAGE).as("SIZING.md is out of date; run: %s", WRITE).hasContent(expected);
  }

  /** The costs are those that {@code CostGrowthTest} compares with the counts of a real store. */
  @Test
  void with_eight_full_drives_every_pass_fits_its_interval_beside_the_load_of_the_page_on_sizing()
      throws Exception {
    var example =
        EXAMPLE
            .matcher(Files.readString(PAGE))
            .results()
            .map(found -> found.group(1))
            .filter(line -> line.startsWith(EIGHT_DRIVES + "--objects 200M"))
            .findFirst()
            .orElseThrow();

    assertThat(run(example))
        .contains("RS(5,3) survives any 3", "the drives are 90 % full")
        .containsPattern("usable space 8[0-9.]+ TB")
        .endsWith("Everything fits. exit 0");
  }

  @Test
  void a_cluster_that_is_too_large_gets_warnings_with_remedies() {
    var printed =
        output("plan --nodes 102 --azs 3 --drives 4 --drive-size 200TB --objects 40G", true);

    assertThat(printed.replace('\n', ' '))
        .containsPattern("'compaction of packs' is due[^:]*expire by age")
        .contains("built for up to 100 machines and 2400 drives");
  }

  @Test
  void eight_full_drives_re_encode_large_uploads_of_50_megabytes_a_second_around_the_clock()
      throws Exception {
    var store =
        new Installation(
            1,
            1,
            8,
            20_000_000_000_000L,
            DeviceClass.HDD,
            10e9,
            4_000_000,
            OptionalLong.empty(),
            50 * MB_PER_SECOND,
            0,
            0);

    var plan = new Plan(store, NinebarkConfig.DEFAULT);

    assertThat(plan.passes()).allMatch(Plan.Pass::fits);
    assertThat(plan.busyShare()).isLessThan(0.8);
  }

  @Test
  void what_does_not_fit_gets_a_warning_and_the_exit_code_1() {
    assertThat(run(EIGHT_DRIVES + "--objects 200M --uploads-per-day 4TB"))
        .contains(
            "of the drives' time", "The work 're-encoding' is due every 24 h", "would have fewer")
        .endsWith("exit 1");
    assertThat(run(EIGHT_DRIVES + "--objects 2G --data 6TB --uploads-per-day 0"))
        .contains("its SSDs must hold all data", "6 TB of them are in the index");
    assertThat(run(EIGHT_DRIVES + "--objects 100M --data 1.2TB --uploads-per-day 10GB"))
        .contains("10 GB of them are in the index")

        // 1.19 TB in RS(5,3), and an index of 24 GB in three copies and in RS(5,3).
        .contains("the store takes 2.02 TB");
    assertThat(run(EIGHT_DRIVES + "--objects 1M --data 0.125PB --uploads-per-day 0"))
        .contains("The data fills the drives to 125 %");
  }

  @Test
  void a_slow_link_of_the_machines_or_of_the_zones_slows_re_encoding_and_rebuilds()
      throws Exception {
    var fast = plan(3, 8, 10e9, Double.POSITIVE_INFINITY, 50, 2_000_000);

    for (var slow :
        List.of(
            plan(3, 8, 0.5e9, Double.POSITIVE_INFINITY, 50, 2_000_000),
            plan(3, 8, 10e9, 0.3e9, 50, 2_000_000))) {
      assertThat(slow.reencoding().fits()).isFalse();
      assertThat(slow.rebuildSeconds()).isGreaterThan(2 * fast.rebuildSeconds());
      assertThat(new PlanText(slow).warnings()).anyMatch(warning -> warning.contains("'s link"));
    }
    assertThat(fast.passes()).allMatch(Plan.Pass::fits);
  }

  /**
   * Returns a store with drives of 20 TB and 18 million objects for each, whose data expires by
   * age.
   */
  private static Plan plan(
      int nodes, int drives, double link, double azLink, long megabytesPerSecond, long uploadBytes)
      throws Exception {
    return new Plan(
        new Installation(
            nodes,
            Math.min(3, nodes),
            drives,
            20_000_000_000_000L,
            DeviceClass.HDD,
            link,
            azLink,
            18_500_000L * nodes * drives,
            OptionalLong.empty(),
            megabytesPerSecond * MB_PER_SECOND,
            0,
            0,
            OptionalLong.of(uploadBytes)),
        NinebarkConfig.DEFAULT);
  }

  /** These are the sizes of objects that the page on sizing states. */
  @ParameterizedTest
  @CsvSource({"1, 8, 50", "3, 8, 120", "9, 12, 500"})
  void uploads_around_the_clock_fit_from_1500_kilobytes_on_and_leave_a_fifth_free_from_3_megabytes(
      int nodes, int drives, long megabytesPerSecond) throws Exception {
    var small = plan(nodes, drives, 10e9, Double.POSITIVE_INFINITY, megabytesPerSecond, 400_000);
    var enough = plan(nodes, drives, 10e9, Double.POSITIVE_INFINITY, megabytesPerSecond, 1_500_000);
    var large = plan(nodes, drives, 10e9, Double.POSITIVE_INFINITY, megabytesPerSecond, 3_000_000);

    assertThat(small.busyShare()).isGreaterThan(1);
    assertThat(enough.passes()).allMatch(Plan.Pass::fits);
    assertThat(enough.busyShare()).isLessThan(1);
    assertThat(large.busyShare()).isLessThan(0.8);
  }

  @Test
  void the_configuration_decides_codes_and_intervals(@TempDir Path folder) throws IOException {
    var config =
        Files.writeString(
            folder.resolve("c.yaml"),
            "scrub: {hdd-interval: 1 d}\nclasses: {STANDARD: {scheme: 'RS(6,2)'}}");

    assertThat(run(EIGHT_DRIVES + "--objects 9M --uploads-per-day 0 --config " + config))
        .contains("RS(6,2)", "usable space 108 TB", "'scrub' is due every 24 h")
        .doesNotContain("below its goal");
  }

  @Test
  void drives_that_sleep_have_fewer_nines_because_their_failure_is_noticed_later(
      @TempDir Path folder) throws Exception {
    var store =
        new Installation(
            1,
            1,
            8,
            20_000_000_000_000L,
            DeviceClass.HDD,
            10e9,
            4_000_000,
            OptionalLong.empty(),
            0,
            0,
            0);
    var config =
        Files.writeString(
            folder.resolve("c.yaml"), "{disk: {sleep: true}, durability: {parity: {STANDARD: 3}}}");

    double awake = new Plan(store, NinebarkConfig.DEFAULT).durability().nines().value();
    double asleep = new Plan(store, ConfigFile.read(config)).durability().nines().value();

    assertThat(asleep).isLessThan(awake - 1);
  }

  @Test
  void the_nines_of_hard_disks_include_the_parts_of_the_aws_cli() {
    assertThat(run(EIGHT_DRIVES.strip())).contains("3 drives 10.8 to 11.2");
    assertThat(run(EIGHT_DRIVES + "--objects 100k"))
        .contains("10.8 nines if all data", "WARNING: With parts of 8 MiB")
        .endsWith("exit 1");
    assertThat(run(EIGHT_DRIVES + "--drive-type FLASH")).doesNotContain("8 MiB");
  }

  /** Nine drives that are 90 % full could take over a tenth only with their very last byte. */
  @Test
  void ten_ssds_count_on_neither_their_reserves_nor_the_parity_of_older_data() {
    assertThat(run("plan --drives 10 --drive-size 2TB --drive-type FLASH"))
        .containsPattern("\\(default\\) [^-]* 2 drives 10\\.\\d [^-]* RAIDZ2, MinIO's EC:2")
        .contains("The default misses the goal");
  }

  @Test
  void impossible_inputs_are_refused_with_the_reason() {
    assertThat(run(EIGHT_DRIVES + "--objects many --uploads-per-day 0"))
        .contains("found 'many', expected a number")
        .endsWith("exit 2");
    assertThat(run("plan --drives 8 --drive-size 20 --objects 1M --uploads-per-day 0"))
        .contains("expected a size with its unit");
    assertThat(run(EIGHT_DRIVES + "--objects 1M --uploads-per-day 200"))
        .contains("--uploads-per-day: found 200 bytes")
        .endsWith("exit 2");
    assertThat(run("plan --drives 1 --drive-size 4TB --objects 1M --uploads-per-day 1GB"))
        .contains("no code survives the loss of the only drive");
    assertThat(run(EIGHT_DRIVES + "--azs 2 --objects 1M --uploads-per-day 0"))
        .contains("--azs: found 2, expected 1 to 1");
    assertThat(run(EIGHT_DRIVES + "--nodes 2 --azs 1 --objects 1M --uploads-per-day 0"))
        .contains("is not possible with these disks")
        .doesNotContain("Exception");
  }

  @Test
  void drives_of_different_sizes_get_a_code_that_the_smallest_does_not_limit() {
    var command =
        "plan --objects 1M --uploads-per-day 1GB --drive-size 2TB,4TB,4TB,8TB,12TB,20TB --drives ";
    assertThat(run(command + 6))
        .contains("of which 25 TB cannot be used")
        .contains("RS(2,3) survives any 3 drives of 6");
    assertThat(run(command + 5)).contains("found 6 sizes").endsWith("exit 2");
  }

  @Test
  void the_drives_alone_show_the_trade_and_a_chosen_parity_needs_no_goal() {
    assertThat(run("plan --drives 6 --drive-size 8TB"))
        .containsPattern("--parity 2 RS\\(4,2\\) 32 TB [^-]* RAIDZ2, MinIO's EC:2")
        .contains("--parity 3 (default) RS(3,3) 24 TB")
        .endsWith("exit 0");
    var four = "plan --drives 4 --drive-size 8TB --objects 1M";
    assertThat(run(four)).contains("below its goal of 11 nines").endsWith("exit 1");
    assertThat(run(four + " --parity 2")).endsWith("Everything fits. exit 0");
    assertThat(run(four + " --parity 4")).contains("these drives allow at most 3");
    assertThat(run(four + " --parity 0")).contains("found 0, expected 1 to 8");
  }

  @Test
  void a_plan_takes_the_parity_of_minio_and_none_of_its_other_variables() throws Exception {
    var environment =
        Map.of(
            "MINIO_STORAGE_CLASS_STANDARD", "EC:2", "MINIO_AUDIT_WEBHOOK_ENDPOINT", "http://audit");

    assertThat(
            MinioVariables.withParities(NinebarkConfig.DEFAULT, environment).durability().parity())
        .isEqualTo(Map.of("STANDARD", 2));
  }
}
