package ninebark.deploy.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import ninebark.erasure.durability.Availability;
import ninebark.erasure.durability.AzLayout;
import ninebark.erasure.durability.Figures;
import ninebark.erasure.durability.JulianYear;
import ninebark.erasure.durability.Redundancy;
import ninebark.erasure.durability.ShuffleSharding;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Does the exercises of the lab's guide in a real browser, and recomputes every number of their
 * answers. {@link LabIT} does the last exercise.
 */
@Tag("gate")
class LabGuideTest {
  @TempDir static Path folder;
  private static LabBrowser lab;
  private LabExercise exercise;

  @BeforeAll
  static void open() throws Exception {
    lab = LabBrowser.open(folder.resolve("profile"));
  }

  @AfterAll
  static void close() {
    if (lab != null) {
      lab.close();
    }
  }

  @AfterEach
  void requireAllNumbers() {
    if (exercise != null) {
      exercise.requireAllNumbers();
    }
  }

  /** Chooses an exercise in the menu, which must have the same settings as the guide's link. */
  private void begin(int number) throws Exception {
    exercise = new LabExercise(number);
    var link = Pattern.compile("durability\\.html#([^)]+)").matcher(exercise.guide());
    assertThat(link.find()).isTrue();
    lab.go(link.group(1));
    var linked = lab.page().run("return addressOf(texts);").asString();
    lab.go("view=mistakes&seed=9");
    choose("Exercise " + number);
    assertThat(lab.page().run("return addressOf(texts);").asString()).isEqualTo(linked);
  }

  private void choose(String name) throws Exception {
    lab.set("Case", name);
    lab.page().run("await until(() => location.hash === '#' + addressOf(texts));");
  }

  /** Changes a setting that the guide names. */
  private void set(String label, String value) throws Exception {
    assertThat(exercise.guide()).contains("**" + label + "**", value);
    exercise.use(value);
    lab.set(label, value);
  }

  private void press(String... buttons) throws Exception {
    for (var button : buttons) {
      assertThat(exercise.guide()).contains("**" + button + "**");
      exercise.use(button);
      lab.press(button);
    }
  }

  private static String shown(String name) throws Exception {
    return lab.results().get(name).text();
  }

  private static double value(String name) throws Exception {
    return lab.results().get(name).value();
  }

  private static String map() throws Exception {
    return lab.text("mapResult");
  }

  @Test
  void what_a_code_survives() throws Exception {
    begin(1);
    var copies = Redundancy.copies(3);
    var code = Redundancy.rs(6, 2);
    var local = Redundancy.lrc(12, 2, 2);
    int four = (int) exercise.given("4");
    int three = (int) exercise.given("3");
    assertThat(copies.tolerance()).isEqualTo(code.tolerance());
    exercise.answer(1, copies.overhead(), code.n(), code.k(), code.overhead(), code.tolerance());
    assertThat(AzLayout.even(code, four).remainingRedundancyWithoutWorst()).isZero();
    exercise.answer(2, four, code.n() / four, three, AzLayout.even(code, three));
    exercise.answer(3, copies.repairReads(), code.repairReads(), local.repairReads());
    lab.press("switches it off or on", "AZ 1", "AZ 2");
    assertThat(map()).endsWith("Nothing is lost.");
    exercise.answer(4, map());
    lab.press("AZ 1", "AZ 2", "destroys it", "AZ 1", "Repair", "AZ 2", "Repair");
    assertThat(map()).isEqualTo("All groups are readable, with shards to spare.");
    lab.press("AZ 1", "AZ 2", "Repair");
    assertThat(map()).startsWith("Lost for ever");
    exercise.answer(5, map());
    set("AZs", "3");
    lab.press("AZ 1");
    exercise.answer(6, map(), AzLayout.even(code, three).shardsPerAz().getLast());
    press("Codes");
    assertThat(shown("RS(4,2) overhead")).isEqualTo(shown("RS(6,3) overhead"));
    exercise.answer(
        7, shown("RS(6,3) overhead"), shown("LRC(12,2,2) loss"), shown("RS(6,2) loss"), local.n());
  }

  @Test
  void repair_races_the_next_failure() throws Exception {
    begin(2);
    double copies = exercise.given("2");
    double rate = exercise.given("0.1");
    double days = exercise.given("15");
    double years = exercise.given("100");
    double stripes = exercise.given("1,000");
    double missing = rate * days * 24 / JulianYear.HOURS;
    double loss = copies * rate * missing;
    assertThat(shown("closed form")).isEqualTo(Figures.scientific(loss));
    exercise.answer(1, rate, days, rate * days, missing);
    exercise.answer(
        2, copies, rate, missing, loss, years, Math.rint(loss * years * stripes), stripes);
    exercise.answer(3);
    press("Reset", "+10 years");
    var early = new Object[] {shown("clock"), shown("losses"), shown("low"), shown("high")};
    assertThat(value("independent")).isBetween(value("low"), value("high"));
    press("Show the last loss", "Reset", "+100 years");
    assertThat(value("independent")).isBetween(value("low"), value("high"));
    exercise.answer(
        4,
        early[0],
        early[1],
        early[2],
        early[3],
        shown("clock"),
        shown("losses"),
        shown("low"),
        shown("high"),
        shown("independent"));
    set("Time to repair", "7.5d");
    var faster = shown("independent");
    set("Time to repair", "15d");
    set("Drive failures per year", "5");
    exercise.answer(5, faster, shown("independent"));
    set("Code", "RS(6,2)");
    set("Drive failures per year", "1.6");
    set("Time to repair", "6h");
    press("+100 years", "Run 100,000 forced trials");
    exercise.answer(
        6,
        shown("losses"),
        shown("high"),
        shown("independent"),
        1 / value("independent") / stripes,
        shown("forced"));
  }

  private static String rebuild() throws Exception {
    return shown("time") + " " + shown("independent") + " " + shown("parity needed");
  }

  @Test
  void large_drives_need_more_parity() throws Exception {
    begin(3);
    double small = exercise.given("4");
    double large = exercise.given("32");
    double spare = exercise.given("100");
    double hoursPerTerabyte = 1e6 / 3600;
    exercise.answer(
        1, small * hoursPerTerabyte / spare, small, large * hoursPerTerabyte / spare, large);
    double longer = exercise.given("8");
    double factor = Math.pow(longer, exercise.given("2"));
    exercise.answer(
        2, large / small, longer, factor, String.format(Locale.ROOT, "%.1f", Math.log10(factor)));
    double moved = exercise.given("6") + exercise.given("1");
    double peers = exercise.given("299");
    double each = exercise.given("20");
    exercise.answer(
        3, large, moved, peers, each, large * moved * hoursPerTerabyte / (peers * each));
    var before = rebuild();
    set("Data on a drive", "32TB");
    exercise.answer(4, before, rebuild());
    set("Write rate of one spare", "");
    var shared = rebuild();
    set("Drives that repair together", "15");
    exercise.answer(5, shared, exercise.given("15"), shown("time"));
    set("Drives that repair together", "299");
    set("Time to detect a failure", "1d");
    exercise.answer(6, shown("time"), shown("independent"));
  }

  private static String howOftenAndHowMuch() throws Exception {
    return shown("events") + " " + shown("objects per event");
  }

  @Test
  void how_often_and_how_much() throws Exception {
    begin(4);
    double objects = exercise.given("1e9");
    double groups = exercise.given("1,000");
    exercise.given(Figures.scientific(value("nines")));
    exercise.answer(1, objects * value("nines"), howOftenAndHowMuch());
    set("Placement groups", "1000");
    assertThat(Figures.number(objects / groups)).isEqualTo(shown("objects per event"));
    exercise.answer(2, shown("objects per year"), howOftenAndHowMuch());
    exercise.answer(3);
    set("Stripes per object", "1000");
    exercise.answer(4, howOftenAndHowMuch(), shown("object"), shown("nines"));
    set("Stripes per object", "1");
    set("Destructions of each AZ per year", "1e-4");
    var azs = lab.page().run("return byId('fleet-az').value;").asString();
    var survived = howOftenAndHowMuch();
    set("AZs", "3");
    exercise.answer(5, azs, survived, exercise.given("3"), howOftenAndHowMuch());
    exercise.given("16");
    choose("Ninebark on 16 drives");
    press("Nines");
    exercise.answer(6, shown("nines"), shown("first year"), shown("summary with AZ loss"));
  }

  private static String ninesOf(String part) throws Exception {
    return new Availability(value(part)).nines().toString();
  }

  @Test
  void eleven_nines_of_durability_go_with_four_of_availability() throws Exception {
    begin(5);
    var down = Figures.number((100 - exercise.given("99.9")) / 100 + 1e-15);
    double azs = exercise.given("3");
    assertThat(exercise.given("8,766")).isEqualTo(JulianYear.HOURS);
    exercise.answer(1, down, JulianYear.HOURS, value("block 0") * JulianYear.HOURS);
    exercise.answer(
        2, azs, down, shown("block 1"), shown("block 2"), azs * (azs - 1) / 2, shown("block 4"));
    var cells = new ShuffleSharding((int) exercise.given("8"), (int) exercise.given("2"));
    exercise.answer(
        3,
        cells.cellCount(),
        cells.cellCount() - 1,
        cells.cellsPerCustomer(),
        cells.setCount(),
        shown("cell sets"),
        cells.fixedSetCount());
    assertThat(Math.max(value("chain 1"), value("chain 3"))).isLessThan(value("chain 0"));
    exercise.answer(4, shown("downtime"), shown("chain 2"), shown("chain 0"));
    set("Shared by all AZs", "5");
    var shared = ninesOf("block 2") + " " + ninesOf("block 3") + " " + shown("nines");
    set("AZs", "6");
    set("Gateways", "6");
    set("Index replicas", "5");
    exercise.answer(5, shared, shown("nines"));
    set("Code", "3x");
    exercise.answer(6, shown("summary"), shown("nines"));
  }

  @Test
  void a_large_raid_5_fails_during_its_rebuild() throws Exception {
    begin(6);
    double drives = exercise.given("4");
    double rate = exercise.given("0.016");
    double shards = exercise.given("3") * exercise.given("4e6");
    double bits = shards * exercise.given("4") * 1e6 * exercise.given("8");
    exercise.answer(1, drives, rate, drives * rate, 1 / (drives * rate));
    var drivesAlone = howOftenAndHowMuch() + " " + shown("nines");
    set("Read errors per bit", "1e-14");
    assertThat(shown("bad shards")).isEqualTo(Figures.number(bits * exercise.given("1e-14")));
    exercise.answer(2, bits, shown("bad shards"), shown("failed rebuilds"));
    exercise.answer(3, shards, shards * exercise.given("1e-6") / 2);
    exercise.answer(4, drivesAlone, howOftenAndHowMuch(), shown("nines"));
    set("Read errors per bit", "0");
    set("Silent corruptions per shard-year", "1e-6");
    var years = new StringBuilder();
    for (var scrub : List.of("365d", "14d", "1d")) {
      set("A full scrub takes", scrub);
      years.append(shown("events")).append(' ');
    }
    exercise.answer(5, years);
    set("A full scrub takes", "14d");
    set("Read errors per bit", "1e-14");
    set("Code", "RS(6,2)");
    exercise.answer(6, shown("events"));
  }

  @Test
  void the_example_for_lecturers_is_a_valid_address() throws Exception {
    var link = Pattern.compile("`durability\\.html#([^`]+)`").matcher(guide());
    assertThat(link.find()).isTrue();
    lab.go(link.group(1));
    assertThat(lab.page().run("return byId('errors').hidden;").asBoolean()).isTrue();
  }

  private static String guide() throws IOException {
    return Files.readString(LabBrowser.DOCUMENTS.resolve("README.md"));
  }
}
