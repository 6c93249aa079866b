package ninebark.deploy.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import ninebark.erasure.durability.Availability;
import ninebark.erasure.durability.AzLayout;
import ninebark.erasure.durability.Figures;
import ninebark.erasure.durability.JulianYear;
import ninebark.erasure.durability.Redundancy;
import ninebark.storagenode.planner.DurabilityConfig;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Does the exercises of the lab's page in a real browser, and recomputes every number of their
 * answers. {@link LabIT} does the exercise with a real store.
 */
@Tag("gate")
class LabGuideTest {
  @TempDir static Path folder;
  private static LabBrowser lab;
  private LabExercise exercise;
  private int number;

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

  private void begin(int number) throws Exception {
    this.number = number;
    exercise = new LabExercise(number);
    lab.go("view=mistakes&seed=9");
    lab.choose("Exercise " + number);
  }

  private void tryQuestion(int question) throws Exception {
    lab.press("Try %d.%d".formatted(number, question));
  }

  /** Changes a setting that the current question names. */
  private void set(String label, String value) throws Exception {
    assertThat(lab.text("lesson")).contains(label, value);
    exercise.use(value);
    lab.set(label, value);
  }

  private void press(String... buttons) throws Exception {
    for (var button : buttons) {
      assertThat(lab.text("lesson")).contains(button);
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

  private static String bits(int value) {
    return Integer.toBinaryString(0x100 | value).substring(1);
  }

  @Test
  void a_parity_is_computed_and_a_shard_is_rebuilt_by_hand() throws Exception {
    begin(1);
    var word = "CAT";
    for (int shard = 0; shard < word.length(); shard++) {
      char letter = word.charAt(shard);
      assertThat(exercise.questions().replace(" ", ""))
          .as("the table of the worksheet")
          .contains("shard%ddata%s%s".formatted(shard, letter, bits(letter)));
      assertThat(lab.text("shards").replaceAll("\\s", ""))
          .contains("shard%d,data%s%s".formatted(shard, letter, bits(letter)));
    }
    exercise.use("0 1 2 3");
    int parity = word.chars().reduce(0, (one, other) -> one ^ other);
    lab.enterBits(bits(parity ^ 0b1000_0000));
    assertThat(lab.text("parityResult")).startsWith("Not yet: the marked column has");
    assertThat(lab.isVisible(".wrong[data-column='0']")).isTrue();
    assertThat(lab.isVisible(".wrong:not([data-column='0'])")).isFalse();
    lab.enterBits(bits(parity));
    assertThat(lab.text("parityResult")).startsWith("The stripe is complete");
    exercise.answer(1, bits(parity));
    exercise.answer(2);
    var code = Redundancy.rs(word.length(), 1);
    exercise.answer(3, code.n(), code.k(), code.overhead(), code.tolerance() + 1);

    tryQuestion(4);
    press("Lose shard 1");
    assertThat(lab.text("shards").replaceAll("\\s", "")).contains("shard1,data????????");
    var rebuilt = bits('C' ^ 'T' ^ parity);
    lab.enterBits(rebuilt);
    assertThat(lab.text("parityResult")).startsWith("The stripe is complete");
    exercise.answer(4, rebuilt, code.repairReads());

    tryQuestion(5);
    press("Lose shard 0", "Lose shard 1");
    long fitting =
        IntStream.range(0, 1 << 16)
            .filter(two -> (two >> 8 ^ (two & 0xff) ^ 'T') == parity)
            .count();
    assertThat(lab.text("parityResult")).contains(fitting + " different", "The data is lost");
    assertThat(lab.isVisible(".wanted")).isFalse();
    lab.enterBits(bits('B') + bits('A'));
    assertThat(lab.text("parityResult")).startsWith("Not yet: the marked column has");
    lab.enterBits(bits('A') + bits('C'));
    assertThat(lab.text("parityResult")).endsWith("The data is lost. ACT is one of them.");
    exercise.answer(5, fitting);
  }

  @Test
  void what_a_code_survives() throws Exception {
    begin(2);
    var copies = Redundancy.copies(3);
    var code = Redundancy.rs(6, 2);
    int four = (int) exercise.given("4");
    int three = (int) exercise.given("3");
    assertThat(copies.tolerance()).isEqualTo(code.tolerance());
    exercise.answer(1, copies.overhead(), code.n(), code.k(), code.overhead(), code.tolerance());
    assertThat(AzLayout.even(code, four).remainingRedundancyWithoutWorst()).isZero();
    exercise.answer(2, four, code.n() / four, three, AzLayout.even(code, three));
    tryQuestion(3);
    lab.press("AZ 1", "AZ 2");
    assertThat(map()).endsWith("Nothing is lost.");
    exercise.answer(3, map());
    lab.press("AZ 1", "AZ 2");
    tryQuestion(4);
    press("destroys it");
    lab.press("AZ 1", "Repair", "AZ 2", "Repair");
    assertThat(map()).isEqualTo("All groups are readable, with shards to spare.");
    lab.press("AZ 1", "AZ 2", "Repair");
    assertThat(map()).startsWith("Lost for ever");
    exercise.answer(4, map());
    tryQuestion(5);
    set("AZs", "3");
    lab.press("AZ 1");
    exercise.answer(5, map(), AzLayout.even(code, three).shardsPerAz().getLast());
  }

  @Test
  void repair_races_the_next_failure_in_a_typical_run() throws Exception {
    begin(3);
    double copies = exercise.given("2");
    double rate = exercise.given("0.1");
    double days = exercise.given("15");
    double years = exercise.given("100");
    double stripes = exercise.given("1,000");
    double missing = rate * days * 24 / JulianYear.HOURS;
    double loss = copies * rate * missing;
    exercise.answer(1, rate, days, rate * days, missing);
    exercise.answer(
        2, copies, rate, missing, loss, years, Math.rint(loss * years * stripes), stripes);
    exercise.answer(3);
    tryQuestion(4);
    assertThat(shown("closed form")).isEqualTo(Figures.scientific(loss));
    press("Reset", "+100 years");
    double expected = stripes * -Math.expm1(-value("independent") * years);
    double deviation = Math.sqrt(expected * (1 - expected / stripes));
    assertThat(value("losses")).as("a typical run").isCloseTo(expected, within(deviation / 2));
    assertThat(value("fewest")).isCloseTo(expected - 1.96 * deviation, within(1.0));
    assertThat(value("most")).isCloseTo(expected + 1.96 * deviation, within(1.0));
    assertThat(loss * years * stripes).isBetween(value("fewest"), value("most"));
    assertThat(value("independent")).isBetween(value("low"), value("high"));
    exercise.answer(
        4,
        shown("losses"),
        shown("fewest"),
        shown("most"),
        shown("low"),
        shown("high"),
        shown("independent"));
    tryQuestion(5);
    set("Time to repair", "7.5 days");
    var faster = shown("independent");
    set("Time to repair", "15 days");
    set("Drive failures per year", "5");
    exercise.answer(5, faster, shown("independent"));
    tryQuestion(6);
    set("Code", "RS(6,2)");
    set("Drive failures per year", "1.6");
    set("Time to repair", "6 hours");
    press("+100 years");
    exercise.answer(
        6,
        shown("losses"),
        shown("high"),
        shown("proven nines"),
        shown("independent"),
        shown("exact nines"),
        1 / value("independent") / stripes);
  }

  private static String howOftenAndHowMuch() throws Exception {
    return shown("events") + " " + shown("objects per event");
  }

  @Test
  void how_often_and_how_much() throws Exception {
    begin(4);
    double objects = exercise.given("1e9");
    double groups = exercise.given("1,000");
    tryQuestion(3);
    exercise.given(Figures.scientific(value("nines")));
    exercise.answer(1, objects * value("nines"), howOftenAndHowMuch());
    set("Placement groups", "1000");
    assertThat(Figures.number(objects / groups)).isEqualTo(shown("objects per event"));
    exercise.answer(2, shown("objects per year"), howOftenAndHowMuch());
    exercise.answer(3);
    tryQuestion(4);
    set("Destructions of each AZ per year", "1e-4");
    var azs = lab.page().run("return byId('fleet-az').value;").asString();
    var survived = howOftenAndHowMuch();
    set("AZs", "3");
    exercise.answer(4, azs, survived, exercise.given("3"), howOftenAndHowMuch());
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
    tryQuestion(3);
    exercise.answer(1, down, JulianYear.HOURS, value("block 0") * JulianYear.HOURS);
    exercise.answer(
        2, azs, down, shown("block 1"), shown("block 2"), azs * (azs - 1) / 2, shown("block 4"));
    assertThat(Math.max(value("chain 1"), value("chain 3"))).isLessThan(value("chain 0"));
    exercise.answer(3, shown("downtime"), shown("chain 2"), shown("chain 0"));
    tryQuestion(4);
    set("Shared by all AZs", "5");
    var shared = ninesOf("block 2") + " " + ninesOf("block 3") + " " + shown("nines");
    set("AZs", "6");
    set("Gateways", "6");
    set("Index replicas", "5");
    exercise.answer(4, shared, shown("nines"));
    tryQuestion(5);
    set("Code", "3x");
    exercise.answer(5, shown("durability"), shown("nines"));
  }

  @Test
  void a_large_raid_5_fails_during_its_rebuild() throws Exception {
    begin(6);
    double drives = exercise.given("4");
    double rate = exercise.given("0.016");
    double shards = exercise.given("3") * exercise.given("4e6");
    double bits = shards * exercise.given("4") * 1e6 * exercise.given("8");
    exercise.answer(1, drives, rate, drives * rate, 1 / (drives * rate));
    tryQuestion(3);
    var drivesAlone = howOftenAndHowMuch() + " " + shown("nines");
    set("Read errors per bit", "1e-14");
    assertThat(shown("bad shards")).isEqualTo(Figures.number(bits * exercise.given("1e-14")));
    exercise.answer(2, bits, shown("bad shards"), shown("failed rebuilds"));
    exercise.answer(3, drivesAlone, howOftenAndHowMuch(), shown("nines"));
    tryQuestion(4);
    set("Code", "RS(6,2)");
    exercise.answer(4, shown("events"));
    tryQuestion(5);
    set("Code", "RS(3,1)");
    set("Read errors per bit", "0");
    set("Silent corruptions per shard-year", "1e-6");
    set("A full scrub takes", "365 days");
    var yearly = shown("events");
    set("A full scrub takes", "1 day");
    exercise.answer(5, yearly, shown("events"));
  }

  private static double figure(String name) throws Exception {
    return lab.page().run("return +planFigures()['%s'];".formatted(name)).asDouble();
  }

  /**
   * The figures of these answers come from {@code ninebark plan}, and {@code LabFilesTest} renews
   * them. If a conclusion fails after a change of the plan, reword the answer in exercises.html.
   */
  @Test
  void the_figures_of_plan_support_the_conclusions_of_the_closing_decision() throws Exception {
    begin(8);
    double rate = exercise.given("0.016");
    assertThat(rate).isEqualTo(DurabilityConfig.DEFAULT.assumedAfrPercent() / 100);
    // A further parity shard multiplies the loss by the missing share and (n+1) / (m+1).
    assertThat(exercise.given("3"))
        .isEqualTo((exercise.given("8") + 1) / (exercise.given("2") + 1));
    exercise.answer(1, rate, Math.floor(JulianYear.HOURS / 24));
    List.of(2, 3, 4).forEach(exercise::answer);
    tryQuestion(3);
    assertThat(value("drives")).isEqualTo(exercise.given("8"));
    assertThat(lab.text("command")).contains("--drive-size %.0fTB".formatted(exercise.given("16")));
    double start = value("nines");
    set("Parity drives", "3");
    double third = value("gain");
    assertThat(figure("parity estimate")).as("8.1").isCloseTo(third, within(0.25));
    set("Parity drives", "4");
    assertThat(value("gain")).as("8.3: about as many").isCloseTo(third, within(0.5));
    assertThat(1 / figure("drives per nine")).as("8.3").isCloseTo(third, within(0.25));
    assertThat(value("nines")).as("8.5: enough").isGreaterThanOrEqualTo(11);
    assertThat(start + third).as("8.5: one drive fewer is not enough").isLessThan(11);
    assertThat(figure("nines 3 hour")).as("8.5: a spare gives less").isLessThan(value("nines"));
    exercise.answer(5, shown("drives"));
    tryQuestion(4);
    set("Parity drives", "2");
    set("A failed drive is replaced within one", "day");
    double spare = value("nines") - start;
    assertThat(figure("spare estimate")).as("8.2").isCloseTo(spare, within(0.25));
    assertThat(spare).as("8.2: the parity buys more").isLessThan(third);
    set("A failed drive is replaced within one", "hour");
    assertThat(value("nines") - start - spare)
        .as("8.4: the second buys less")
        .isBetween(0.0, spare);
    lab.press("Answers");
    assertThat(lab.text("lesson"))
        .contains("and " + shown("nines") + ".")
        .doesNotContain("undefined", "NaN");
  }

  @ParameterizedTest
  @CsvSource({"45, 1 3 8", "90, 1 2 3 4 6 8"})
  void a_plan_fills_its_minutes_and_shows_no_answer_before_its_question_was_tried(
      int minutes, String exercises) throws Exception {
    lab.go("");
    lab.press("For teachers");
    var times =
        Pattern.compile("(\\d+)–" + minutes + "\\s*Closing").matcher(lab.text("view-teacher"));
    assertThat(times.find()).isTrue();
    assertThat(minutes - Integer.parseInt(times.group(1))).as("minutes to close").isBetween(3, 10);
    lab.press("Begin, %d minutes".formatted(minutes));
    var teachersStart = lab.page().run("return location.hash;");
    lab.go("exercise=5&plan=home");
    lab.choose("Lesson: %d minutes".formatted(minutes));
    lab.page().run("await until(() => texts.plan === '%d');".formatted(minutes));
    assertThat(lab.page().run("return location.hash;")).isEqualTo(teachersStart);
    assertThat(lab.isVisible("#teachers")).as("a way to the answer sheet").isFalse();
    var questions = new ArrayList<String>();
    for (var next : exercises.split(" ", -1)) {
      if (!questions.isEmpty()) {
        lab.press("Next: exercise " + next);
      }
      var asked = new ArrayList<String>();
      while (!lab.isVisible("#lesson .answer")) {
        var now = questionsIn("lesson");
        assertThat(lab.isVisible("section"))
            .as("calculator at %s", now)
            .isEqualTo(now.getFirst().endsWith("Try"));
        asked.addAll(now);
        lab.press("Next");
      }
      assertThat(asked).isEqualTo(questionsIn("lesson")).allMatch(name -> name.startsWith(next));
      questions.addAll(asked);
    }

    lab.go("view=teacher");
    lab.press("Worksheet, %d minutes".formatted(minutes));
    assertThat(lab.text("view-worksheet"))
        .contains("Lesson: %d minutes".formatted(minutes))
        .doesNotContain("For teachers");
    assertThat(questionsIn("view-worksheet")).isEqualTo(questions);
    assertThat(lab.isVisible(".answer, .teacher")).isFalse();
    lab.press("For teachers", "Answer sheet, %d minutes".formatted(minutes));
    assertThat(questionsIn("view-answers")).isEqualTo(questions);
    assertThat(
            lab.page()
                .run(
                    "return [...document.querySelectorAll('.answer')].filter(one => one.checkVisibility()).length;")
                .asInt())
        .isEqualTo(questions.size());
  }

  private static List<String> questionsIn(String id) throws Exception {
    return Pattern.compile("(?m)^\\d\\.\\d (?:Try|Predict)")
        .matcher(lab.text(id))
        .results()
        .map(MatchResult::group)
        .toList();
  }

  @Test
  void a_prediction_survives_a_reload_and_stands_beside_its_answer_until_it_is_cleared()
      throws Exception {
    lab.go("exercise=4");
    lab.writeNote("never");
    lab.page().reload();
    lab.press("Next", "Answers");
    assertThat(lab.notes()).isEqualTo("never");
    lab.page().run("window.confirm = () => true;");
    lab.press("Clear my notes");
    lab.page().reload();
    assertThat(lab.notes()).isEmpty();
  }

  @Test
  void the_links_of_the_guide_open_the_exercises_and_cases_that_they_name() throws Exception {
    var guide = Files.readString(LabBrowser.DOCUMENTS.resolve("README.md"));
    for (var link :
        Pattern.compile("durability\\.html#([^)`]+)").matcher(guide).results().toList()) {
      lab.go(link.group(1));
      assertThat(lab.isVisible("#errors")).as(link.group()).isFalse();
    }
    for (var title : lab.page().run("return EXERCISES.map(one => one.title);")) {
      var parts = title.asString().substring("Exercise ".length()).split(": ", 2);
      assertThat(guide).contains("[%s](durability.html#exercise=%s)".formatted(parts[1], parts[0]));
    }
    lab.go("exercise=3&step=2");
    assertThat(lab.text("command")).endsWith("--scheme 2x --afr 10 --repair 15d");
  }
}
