package ninebark.deploy.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;
import static org.assertj.core.api.Assertions.withinPercentage;

import java.math.BigDecimal;
import java.math.MathContext;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.DoubleFunction;
import java.util.stream.Collectors;
import ninebark.deploy.fixture.Await;
import ninebark.deploy.fixture.BrowserPage;
import ninebark.deploy.fixture.CommandOutput;
import ninebark.deploy.fixture.Owner;
import ninebark.deploy.fixture.StoreProcess;
import ninebark.deploy.fixture.TestStore;
import ninebark.erasure.durability.Availability;
import ninebark.erasure.durability.Figures;
import ninebark.erasure.durability.JulianYear;
import ninebark.erasure.durability.Nines;
import ninebark.storagenode.file.Hardware;
import ninebark.storagenode.fixture.Soak;
import ninebark.storagenode.units.TimeSpan;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** The page of the durability lab in a real browser: its numbers, its simulations and its use. */
@Tag("gate")
class LabPageTest {
  private static final long SEED = Long.getLong("ninebark.seed", 20261226L);
  private static final int CASES = Integer.getInteger("ninebark.cases", Soak.choose(12, 60));
  private static final List<String> VIEWS =
      List.of("break", "codes", "clock", "rebuild", "nines", "fleet", "availability", "mistakes");
  private static final List<String> LESSON =
      List.of(
          "exercise=1", "exercise=7&step=2", "exercise=8&step=5", "view=teacher", "view=worksheet");
  private static final DoubleFunction<String> NINES = rate -> Nines.ofYearlyLoss(rate).toString();
  private static final DoubleFunction<String> TIME =
      years -> Figures.duration(JulianYear.ofYears(years));

  @TempDir static Path folder;
  private static LabBrowser lab;

  private final SplittableRandom random = new SplittableRandom(SEED);
  private String address = "";
  private Map<String, LabBrowser.Result> shown = Map.of();

  @BeforeAll
  static void open() throws Exception {
    System.out.println("replay with -Dninebark.seed=" + SEED);
    lab = LabBrowser.open(folder.resolve("profile"));
  }

  @AfterAll
  static void close() {
    if (lab != null) {
      lab.close();
    }
  }

  private void go(String settings) throws Exception {
    address = settings;
    lab.go(settings);
    assertThat(lab.page().run("return document.getElementById('errors').hidden;").asBoolean())
        .as("%s: %s", settings, lab.text("errors"))
        .isTrue();
    shown = lab.results();
  }

  /** Requires the value of the command to six digits, and the same rounded text. */
  private void same(String name, double expected, DoubleFunction<String> format) {
    assertThat(shown).as(address).containsKey(name);
    var result = shown.get(name);
    assertThat(result.value())
        .as("%s at #%s", name, address)
        .isCloseTo(expected, within(expected * 1e-6));
    // A value that is exactly between two roundings may get either.
    assertThat(result.text())
        .as("%s at #%s", name, address)
        .isIn(
            format.apply(expected),
            format.apply(expected * (1 - 1e-12)),
            format.apply(expected * (1 + 1e-12)));
  }

  private static double loss(JsonNode parent, String name) {
    return parent.get(name).get("lossPerYear").asDouble();
  }

  private static double independent(JsonNode claim) {
    return loss(claim.get("waterfall").get(0), "loss");
  }

  private static double repairYears(JsonNode claim) {
    return claim.get("missingHours").asDouble() / JulianYear.HOURS;
  }

  private String any(String... texts) {
    return texts[random.nextInt(texts.length)];
  }

  /** Returns three digits of a number whose logarithm is uniform. */
  private String between(double least, double most) {
    return new BigDecimal(least * Math.pow(most / least, random.nextDouble()))
        .round(new MathContext(3))
        .toPlainString();
  }

  private String scheme() {
    int groups = random.nextInt(1, 4);
    return any(
        random.nextInt(1, 6) + "x",
        "rs:" + random.nextInt(1, 21) + "," + random.nextInt(7),
        random.nextInt(2, 30) + "+" + random.nextInt(1, 9),
        any("clay:", "hitchhiker:") + random.nextInt(2, 21) + "," + random.nextInt(2, 7),
        "lrc:" + groups * random.nextInt(1, 7) + "," + groups + "," + random.nextInt(4),
        "azlrc:" + groups * random.nextInt(1, 5) + "," + groups + "," + groups * random.nextInt(3));
  }

  /** Returns an address in which each setting is either random or left at its default. */
  private String randomSettings() {
    var all = new LinkedHashMap<String, String>();
    all.put("az", String.valueOf(random.nextInt(1, 8)));
    all.put("afr", between(0.1, 100) + any("", "%25"));
    all.put("repair", between(1, 90) + any("m", "h", "d"));
    all.put("detect", between(1, 900) + "m");
    all.put("queue", between(1, 20) + "h");
    all.put("disk", between(1, 100) + any("TB", "GB"));
    all.put("peers", String.valueOf(random.nextInt(8, 2000)));
    all.put("bw", random.nextInt(5, 200) + any("MB", "MiB"));
    all.put("single-spare", between(20, 500) + "MB");
    all.put("repair-order", "serial");
    all.put("batch", random.nextInt(1, 11) + "%25:" + between(1.5, 9));
    all.put("corruption", between(1e-6, 1e-1));
    all.put("scrub", between(1, 900) + "d");
    all.put("corruption-repair", between(1, 90) + "h");
    all.put("read-errors", between(1e-17, 1e-12));
    all.put("shard", between(1, 90) + any("kB", "MB"));
    all.put("az-loss-rate", between(1e-6, 1e-2));
    all.put("az-repair", between(1, 60) + "d");
    all.put("urgent", between(1, 900) + "m");
    all.put("no-priority", "yes");
    all.put("nodes", String.valueOf(random.nextInt(40, 1000)));
    all.put("lost-nodes", String.valueOf(random.nextInt(1, 30)));
    all.put("events", between(1e-3, 1));
    all.put("floor", between(1e-14, 1e-7));
    all.put("groups", between(1, 1e8));
    all.put("objects", between(1, 1e12));
    all.put("stripes", between(1, 1e5));
    all.put("first-day", scheme());
    all.put("index-copies", String.valueOf(random.nextInt(6)));
    all.put("az-up", any("0", "90", "99.5", "99.99", "100"));
    all.put("shared", any("0", "100", between(0.1, 90)));
    all.put("node-up", any("0", "80", "99.123", "99.9999", "100"));
    all.put("network-up", any("99", "99.995", "100"));
    all.put("gateways", String.valueOf(random.nextInt(1, 9)));
    all.put("replicas", String.valueOf(random.nextInt(1, 9)));
    all.put("cells", String.valueOf(random.nextInt(8, 200)));
    all.put("cells-per-customer", String.valueOf(random.nextInt(1, 9)));
    return all.entrySet().stream()
        .filter(_ -> random.nextBoolean())
        .map(setting -> "&" + setting.getKey() + "=" + setting.getValue())
        .collect(Collectors.joining("", "scheme=" + scheme(), ""));
  }

  @Test
  void the_nines_and_how_often_and_how_much_equal_those_of_the_command() throws Exception {
    for (int i = 0; i < CASES; i++) {
      var settings = randomSettings();
      go("view=nines&" + settings);
      var json = lab.runCommand("");
      var claim = json.get("claim");
      same("loss", loss(claim, "perStripe"), Figures::scientific);
      same(
          "summary",
          json.has("firstYear") ? loss(json, "firstYear") : loss(claim, "perStripe"),
          NINES);
      for (var step : claim.get("waterfall")) {
        var cause = step.get("with").asString();
        if (step.get("counted").asBoolean()) {
          same(cause, loss(step, "loss"), NINES);
        } else {
          assertThat(shown).as(address).doesNotContainKey(cause);
        }
      }
      go("view=fleet&" + settings);
      same("object", loss(claim, "perObject"), NINES);
      same(
          "events",
          claim.get("lossEventsPerYear").asDouble(),
          rate -> Figures.onceIn(rate).replace("once in ", ""));
      same("objects per event", claim.get("objectsLostPerEvent").asDouble(), Figures::number);
      same("objects per year", claim.get("objectsLostPerYear").asDouble(), Figures::number);
    }
  }

  @Test
  void the_time_to_repair_and_the_exact_loss_equal_those_of_the_command() throws Exception {
    for (int i = 0; i < CASES / 2; i++) {
      var settings = randomSettings();
      go("view=rebuild&" + settings);
      var claim = lab.runCommand("").get("claim");
      same("time", repairYears(claim), TIME);
      same("independent", independent(claim), NINES);
      go("view=clock&" + settings);
      var estimates = lab.runCommand("").get("estimates");
      same("independent", estimates.get(0).get("lossPerYear").asDouble(), Figures::scientific);
      same("closed form", estimates.get(1).get("lossPerYear").asDouble(), Figures::scientific);
    }
  }

  @Test
  void the_comparison_of_codes_equals_that_of_the_command() throws Exception {
    for (int i = 0; i < CASES / 6; i++) {
      go("view=codes&" + (i == 0 ? "" : randomSettings()));
      for (var claim : lab.runCommand("").get("claims")) {
        var code = claim.get("scheme").asString();
        same(
            code + " overhead",
            claim.get("bytesPerByte").asDouble(),
            value -> String.format(Locale.ROOT, "%.2f", value));
        same(code + " reads", claim.get("shardsReadPerRepair").asDouble(), Figures::number);
        same(code + " tolerance", claim.get("toleratedLosses").asDouble(), Figures::number);
        same(code + " time", repairYears(claim), TIME);
        same(code + " independent", independent(claim), NINES);
        same(code + " loss", loss(claim, "perStripe"), NINES);
      }
    }
  }

  @Test
  void the_availability_equals_that_of_the_command() throws Exception {
    for (int i = 0; i < CASES; i++) {
      go("view=availability&" + randomSettings());
      var json = lab.runCommand("");
      for (var table : Map.of("block ", "buildingBlocks", "chain ", "chain").entrySet()) {
        int row = 0;
        for (var part : json.get(table.getValue())) {
          same(table.getKey() + row++, part.get("downShare").asDouble(), Figures::scientific);
          assertThat(lab.text("view-availability")).contains(part.get("needs").asString());
        }
      }
      same(
          "nines",
          json.get("chain").get(4).get("downShare").asDouble(),
          down -> down == 0 ? "unlimited" : new Availability(Math.min(1, down)).nines().toString());
      same("cell sets", Math.rint(json.get("cellSets").asDouble()), Figures::number);
      int common = 0;
      for (var share : json.get("sharingByCommonCells")) {
        same("sharing " + common++, share.asDouble(), Figures::percent);
      }
    }
  }

  @Test
  void the_intervals_of_both_simulations_contain_the_exact_value_for_most_seeds() throws Exception {
    var hits =
        lab.page()
            .run(
                """
                const cases = [[rs(1, 1), .1, 15 * DAY], [rs(4, 2), .4, 20 * DAY], [lrc(6, 2, 1, false), .3, 20 * DAY]];
                return [0, 1].map(isForced => upTo(60).filter(seed => {
                  const [code, l, repairTime] = cases[seed % 3], process = {code, l: isForced ? l / 100 : l, repairTime, seed};
                  const run = isForced ? new ForcedFailures(process) : new Clock(process), exact = exactLoss(code, process.l, repairTime);
                  run.runUntil(isForced ? 10000 : .1 / exact);
                  const {low, high} = run.estimate();
                  return low <= exact && exact <= high && high < 2 * low;
                }).length);
                """);
    assertThat(hits.get(0).asInt()).as("clock, of 60").isGreaterThanOrEqualTo(53);
    assertThat(hits.get(1).asInt()).as("forced trials, of 60").isGreaterThanOrEqualTo(53);
  }

  @Test
  void forced_trials_find_a_loss_that_is_too_rare_for_the_clock() throws Exception {
    go("view=clock&repair=6h");
    lab.press("Run 100,000 forced trials");
    var results = lab.results();
    assertThat(results.get("forced").value()).isCloseTo(3.22e-10, withinPercentage(3));
    assertThat(results.get("independent").value())
        .isBetween(results.get("forced low").value(), results.get("forced high").value());
  }

  @Test
  void the_page_and_the_command_understand_the_same_words_for_times() throws Exception {
    go("view=clock");
    for (var time : List.of("6 hours", "1 Hour", "90 minutes", "1 day", "2 weeks", "30 seconds")) {
      lab.set("Time to repair", time);
      assertThat(lab.text("clock-repair-error")).isEmpty();
      shown = lab.results();
      var claim = lab.runCommand("").get("claim");
      assertThat(repairYears(claim))
          .isCloseTo(JulianYear.yearsIn(TimeSpan.parse(time)), withinPercentage(1e-6));
      same("independent", independent(claim), Figures::scientific);
    }
    lab.set("Time to repair", "6 moons");
    assertThat(lab.text("clock-repair-error")).contains("found '6 moons', expected a time such as");
  }

  @Test
  void the_map_numbers_shards_from_zero_and_draws_parity_in_another_shape() throws Exception {
    var shards =
        """
        return [...document.querySelectorAll('.drive')].filter(one => one.textContent)
            .sort((one, other) => one.textContent - other.textContent)
            .map(one => one.textContent + (getComputedStyle(one).borderRadius === '50%' ? 'p' : '')).join(' ');
        """;
    for (var code :
        Map.of("rs:6,2", "0 1 2 3 4 5 6p 7p", "lrc:4,2,1", "0 1 2 3 4p 5p 6p", "3x", "0 1 2")
            .entrySet()) {
      go("view=break&scheme=" + code.getKey());
      lab.press("Start over");
      assertThat(lab.page().run(shards).asString()).isEqualTo(code.getValue());
    }
  }

  @Test
  void the_clock_has_the_same_losses_in_any_steps_and_ends_when_all_is_lost() throws Exception {
    go("view=clock&scheme=2x&afr=100&repair=30d");
    lab.press("Reset", "+10 years");
    var atOnce = lab.results().get("losses");
    lab.press("Reset");
    for (int year = 0; year < 10; year++) {
      lab.press("+1 year");
    }
    assertThat(lab.results().get("losses")).isEqualTo(atOnce);
    lab.press("+100 years", "Show the last loss");
    assertThat(lab.results().get("losses").value()).isEqualTo(1000);
    assertThat(lab.results().get("clock").value()).isLessThan(110);
    assertThat(lab.page().run("return byId('race').textContent;").asString())
        .contains("lost after");
  }

  @Test
  void every_view_shows_a_code_of_more_than_255_shards() throws Exception {
    for (var scheme : List.of("rs:290,10", "rs:300,100")) {
      var settings = "&corruption=1e-4&az-loss-rate=1e-4&scheme=" + scheme;
      for (var view : VIEWS) {
        go("view=" + view + settings);
        assertThat(lab.page().run("return byId('view-%s').innerHTML;".formatted(view)).asString())
            .as(address)
            .doesNotContain("NaN", "Infinity");
      }
      go("view=fleet" + settings);
      same(
          "objects per event",
          lab.runCommand("").get("claim").get("objectsLostPerEvent").asDouble(),
          Figures::number);
    }
  }

  @Test
  void the_case_of_16_drives_draws_16_drives() throws Exception {
    go(lab.page().run("return CASES['Ninebark on 16 drives'];").asString() + "&view=break");
    lab.press("Start over");
    assertThat(lab.page().run("return document.querySelectorAll('[data-drive]').length;").asInt())
        .isEqualTo(16);
  }

  @Test
  void no_action_but_starting_over_brings_lost_data_back() throws Exception {
    go("view=break");
    lab.press(
        "Start over",
        "destroys it",
        "AZ 1",
        "AZ 2",
        "Repair",
        "switches it off or on",
        "AZ 1",
        "AZ 1",
        "Repair");
    assertThat(lab.text("mapResult")).isEqualTo("Lost for ever: 12 of 12 groups.");
    lab.press("Start over");
    assertThat(lab.text("mapResult")).isEqualTo("All groups are readable, with shards to spare.");
  }

  @Test
  void a_changed_setting_is_in_the_address_and_a_wrong_one_is_refused() throws Exception {
    go("view=nines&scheme=17+3");
    lab.set("Time to repair", "2 d");
    lab.set("Drive failures", "many");
    assertThat(lab.text("nines-afr-error")).startsWith("afr: found 'many', expected a percentage");
    lab.page().run("await until(() => location.hash === '#view=nines&scheme=17+3&repair=2d');");

    lab.go("view=nines&scheme=<img src=x>&colour=red&az=3&__proto__=1");
    assertThat(lab.text("errors"))
        .contains("scheme: found '<img src=x>'", "colour: unknown setting");
    assertThat(lab.text("command")).isEqualTo("ninebark durability --scheme 'RS(6,2)' --azs 3");
  }

  @Test
  void a_link_that_is_followed_just_after_a_change_is_not_overwritten() throws Exception {
    go("exercise=3&step=2");
    var step =
        lab.page()
            .run(
                """
                // Captures the timer of the address, to run it before the event of the link.
                const realTimeout = setTimeout;
                let timer;
                window.setTimeout = action => void (timer = action);
                change({afr: '5'});
                window.setTimeout = realTimeout;
                const followed = new Promise(done => addEventListener('hashchange', done, {once: true}));
                document.querySelector('article:not([hidden]) .next').click();
                timer();
                await followed;
                return texts.step + ' ' + texts.afr;
                """);
    assertThat(step.asString()).isEqualTo("3 5");
  }

  @Test
  void every_view_is_accessible_in_light_and_dark_and_fits_a_phone() throws Exception {
    try (var script =
        getClass().getResourceAsStream("/META-INF/resources/webjars/axe-core/4.6.3/axe.min.js")) {
      lab.page().run(new String(script.readAllBytes(), StandardCharsets.UTF_8));
    }
    for (var theme : List.of("light", "dark")) {
      lab.page().resize(theme.equals("light") ? 1280 : 360, 800);
      var addresses = new ArrayList<>(LESSON);
      VIEWS.forEach(view -> addresses.add("first-day=3x&view=" + view));
      for (var settings : addresses) {
        go(settings + "&theme=" + theme);
        var faults =
            lab.page()
                .run(
                    "return (await axe.run()).violations.map(one => one.id + ' ' + one.nodes[0].html);");
        assertThat(faults).as(address).isEmpty();
        assertThat(
                lab.page().run("return document.documentElement.scrollWidth - innerWidth;").asInt())
            .as("pixels beyond the screen at %s", address)
            .isLessThanOrEqualTo(0);
      }
    }
  }

  @Test
  void the_keyboard_reaches_and_operates_views_drives_and_sliders() throws Exception {
    go("view=nines");
    var page = lab.page();
    page.tabTo("[data-view=break]");
    page.key("Enter");
    page.run("await until(() => !byId('view-break').hidden);");
    page.tabTo("#startOver");
    page.key("Enter");
    page.tabTo("[data-az='1']");
    page.key("Enter");
    assertThat(lab.text("mapResult")).contains("Without a shard to spare");
    assertThat(page.run("return document.activeElement.textContent;").asString()).isEqualTo("AZ 2");
    page.tabTo("#break-az + input");
    page.key("ArrowRight");
    page.key("ArrowRight");
    assertThat(lab.text("guarantee")).endsWith("2/2/1/1/1/1.");
  }

  @Test
  void the_first_case_has_the_numbers_of_a_new_server_and_the_console_fills_it_with_its_own()
      throws Exception {
    go("");
    assertThat(lab.isVisible("#view-parity")).isTrue();
    lab.choose("Ninebark on 16 drives");
    assertThat(lab.text("summary")).contains("11.9 nines", "or 6.1 if each of 4 AZs");
    var disks = new ArrayList<Path>();
    for (int at = 0; at < 16; at++) {
      disks.add(Files.createDirectory(folder.resolve("d" + at)));
      Files.writeString(disks.getLast().resolve(Hardware.DECLARATION), "name d" + at);
    }
    var yaml =
        "disk: {capacity-bytes: 10 GiB}\ndurability: {assumed-afr-percent: 3}\ndisks: " + disks;
    try (var store = TestStore.start(folder.resolve("data"), yaml);
        var console = new LabBrowser(BrowserPage.open(folder.resolve("console")))) {
      Await.await(
          Owner.TIMEOUT,
          () -> store.pages().json("/durability/live").at("/assumed/indexCopies").asInt() == 3);
      console
          .page()
          .logIn(
              URI.create("http://" + store.admin()),
              StoreProcess.ACCESS_KEY,
              StoreProcess.SECRET_KEY);
      console
          .page()
          .go(console.page().run("return (await find('a', 'durability lab')).href;").asString());
      var live =
          CommandOutput.printed(0, "durability", "--live", "--json", "--admin", store.admin());
      double nines =
          JsonMapper.shared().readTree(live).get("classes").get(0).get("nines").asDouble();
      assertThat(console.page().run("return byId('errors').hidden;").asBoolean())
          .as(console.text("errors"))
          .isTrue();
      assertThat(Nines.ofYearlyLoss(console.results().get("summary").value()).value())
          .isCloseTo(nines, within(1e-3));
      assertThat(console.text("command"))
          .contains("--scheme 'RS(10,4)' --afr 3 ", "--first-day 'RS(6,2)'");
      console.press("Rebuild");
      assertThat(console.text("view-rebuild")).contains("15 drives");
      console.set("Drives that repair together", "7");
      console.page().run("await until(() => location.hash.includes('peers=7'));");
      assertThat(console.page().run("return origin;").asString())
          .as("apart from the console's session")
          .isEqualTo("null");
      console.press("For teachers", "Worksheet, 45 minutes");
      console.page().run("addEventListener('beforeprint', () => window.isPrinted = true);");
      console.press("Print");
      assertThat(console.page().run("return window.isPrinted;").asBoolean(false))
          .as("the sandbox allows printing")
          .isTrue();
      console.go("exercise=4");
      console.writeNote("never");
      console.press("Next");
      console.page().reload();
      console.press("Answers");
      assertThat(console.notes()).as("notes in the sandbox, after a reload").isEqualTo("never");
    }
  }
}
