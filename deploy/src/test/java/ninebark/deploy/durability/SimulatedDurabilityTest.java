package ninebark.deploy.durability;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.LongPredicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import ninebark.deploy.admin.durability.DurabilityCommand;
import ninebark.deploy.durability.HardwareSimulation.Disaster;
import ninebark.deploy.durability.HardwareSimulation.Drive;
import ninebark.deploy.durability.HardwareSimulation.Group;
import ninebark.deploy.durability.HardwareSimulation.Losses;
import ninebark.deploy.durability.HardwareSimulation.Rebuild;
import ninebark.deploy.durability.HardwareSimulation.Sectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Compares the results of {@code ninebark durability} with a {@link HardwareSimulation}. Each
 * layout states the factor by which the command may be cautious, and none may be optimistic.
 */
@Tag("gate")
class SimulatedDurabilityTest {
  private static final long SEED = Long.getLong("ninebark.seed", 1);
  private static final int GROUP_LOSSES = Integer.getInteger("ninebark.cases", 1000);

  /** Four standard errors of the simulation. */
  private static final double NOISE = 1 + 4 / Math.sqrt(GROUP_LOSSES);

  private static final String DEFAULTS =
      "afr=100 repair=5d scrub=60d objects=1000 stripes=1 groups=1 corruption=0 read-errors=0 shard=1000000 az-repair=10d urgent=5d";

  @ParameterizedTest(name = "{1}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          1   | scheme=1+0 corruption=0.01
          1   | scheme=1+1
          1   | scheme=1+2 afr=300
          1   | scheme=6+2 groups=5
          1   | scheme=10+4 afr=400
          1   | scheme=4+2 afr=200 groups=8 stripes=4
          1   | scheme=4+2 repair-order=serial
          1   | scheme=3+1 afr=30 groups=10 objects=5000 batch=0.1:5
          1   | scheme=lrc:4,2,1 afr=300
          1   | scheme=clay:4,2 afr=200
          1.2 | scheme=3+1 corruption=0.0005
          1.2 | scheme=3+1 corruption=0.02
          1.2 | scheme=3+1 corruption=0.02 scrub=2d
          1.2 | scheme=6+2 afr=150 corruption=0.01
          1.2 | scheme=5+3 afr=500 corruption=0.01 scrub=20d
          1.2 | scheme=3+1 corruption=0.01 groups=4 objects=20 stripes=100
          1.2 | scheme=3+1 read-errors=1e-10
          1.2 | scheme=6+2 afr=150 read-errors=1e-10 corruption=0.003
          1.2 | scheme=3+1 afr=30 groups=10 objects=5000 batch=0.1:5 corruption=0.002
          1.5 | scheme=4+2 afr=150 repair-order=serial corruption=0.003
          1.5 | scheme=lrc:4,2,1 afr=300 corruption=0.005
          1.2 | scheme=4+2 afr=20 azs=2/2/2 az-loss-rate=0.2 groups=3
          1.2 | scheme=4+2 afr=20 azs=3/2/1 az-loss-rate=0.1 corruption=0.002
          1.2 | scheme=4+2 afr=20 azs=2/2/2 az-loss-rate=0.2 read-errors=1e-10
          1.5 | scheme=3+3 afr=50 azs=2/2/2 az-loss-rate=0.4 corruption=0.005
          1.5 | scheme=4+2 afr=10 groups=6 nodes=15 lost-nodes=3 events=0.2
          1.5 | scheme=4+2 afr=20 groups=3 nodes=10 lost-nodes=2 events=0.3 read-errors=1e-10
          """)
  void the_command_agrees_with_the_simulation(double caution, String options) {
    var layout = Layout.of(options);
    assertAgreement(layout.claim(), layout.simulate(layout.groups()), caution);
  }

  /** The command takes drives for shards, so it must be asked for the code over the drives. */
  @ParameterizedTest(name = "{0} on {1} drives is {2}")
  @CsvSource({"10+4, 1, 1+0", "5+4, 3, 2+1", "6+2, 4, 3+1", "8+4, 6, 4+2"})
  void shards_that_share_a_drive_count_as_one(String stored, int driveCount, String effective) {
    var layout = Layout.of("afr=200 scheme=" + stored);
    var apart = layout.groups().getFirst();
    var drives =
        IntStream.range(0, apart.drives().size())
            .mapToObj(shard -> apart.drives().get(shard % driveCount))
            .toList();
    var observed = layout.simulate(List.of(new Group(drives, apart.survives(), apart.objects())));
    assertAgreement(Layout.of("afr=200 scheme=" + effective).claim(), observed, 1);
    assertThat(loss(layout.claim(), "perStripe")).isLessThan(observed.perStripe() / 2);
  }

  @ParameterizedTest
  @CsvSource({
    "scheme=3+1 corruption=0.01 groups=3 nodes=4 drives=4",
    "scheme=4+2 afr=200 groups=8 nodes=6 drives=6",
    "scheme=3+1 groups=20 nodes=8 drives=8"
  })
  void groups_that_share_drives_lose_as_much_but_in_fewer_events(String options) {
    var layout = Layout.of(options);
    assertAgreement(layout.claim(), layout.simulate(layout.groups()), 1);
  }

  /** Release 0.2.0 reported the loss of one stripe as the loss of any data in its group. */
  @Test
  void the_simulation_refutes_that_corruption_strikes_whole_groups() {
    var layout = Layout.of("scheme=3+1 corruption=0.02");
    assertThat(layout.simulate(layout.groups()).events())
        .isGreaterThan(20 * loss(layout.claim(), "perStripe"));
  }

  private static void assertAgreement(JsonNode claim, Losses observed, double caution) {
    double objectCount = observed.objectsPerEvent() * observed.events() / observed.perObject();
    double perStripe = loss(claim, "perStripe") / observed.perStripe();
    double perObject = loss(claim, "perObject") / observed.perObject();
    // The command counts an object only once, even if the simulation loses it twice in a year.
    double perYear =
        claim.get("objectsLostPerYear").asDouble()
            / (objectCount * -Math.expm1(-observed.perObject()));
    double howOften = claim.get("lossEventsPerYear").asDouble() / observed.events();
    double howMuch = claim.get("objectsLostPerEvent").asDouble() / observed.objectsPerEvent();
    System.out.printf(
        "seed %d, %s, calculated / simulated: stripe %.2f, object %.2f, mean %.2f, how often %.2f, how much %.2f%n",
        SEED, claim.get("scheme"), perStripe, perObject, perYear, howOften, howMuch);
    assertThat(List.of(perStripe, perObject, perYear))
        .allSatisfy(ratio -> assertThat(ratio).isBetween(1 / NOISE, caution * NOISE));
    assertThat(howOften).as("how often").isBetween(1 / NOISE, caution * NOISE);
    // The same mean loss in more events makes each event smaller.
    assertThat(howMuch).as("how much").isBetween(1 / (caution * NOISE), caution * NOISE);
  }

  private static double loss(JsonNode claim, String of) {
    return claim.get(of).get("lossPerYear").asDouble();
  }

  /** Options of the command, and the hardware that they describe. An AZ is one machine. */
  private record Layout(Map<String, String> options) {
    static Layout of(String text) {
      var options = new HashMap<String, String>();
      for (var option : (DEFAULTS + " " + text).split(" ", -1)) {
        var parts = option.split("=", 2);
        options.put(parts[0], parts[1]);
      }
      return new Layout(options);
    }

    JsonNode claim() {
      var arguments = new ArrayList<>(List.of("--json"));
      options.forEach((name, value) -> arguments.add("--" + name + "=" + value));
      var out = new StringWriter();
      var command =
          new CommandLine(new DurabilityCommand())
              .setCaseInsensitiveEnumValuesAllowed(true)
              .setOut(new PrintWriter(out));
      assertThat(command.execute(arguments.toArray(String[]::new))).isZero();
      return JsonMapper.shared().readTree(out.toString()).get("claim");
    }

    Losses simulate(List<Group> groups) {
      var disasters = new ArrayList<Disaster>();
      if (options.containsKey("azs")) {
        disasters.add(
            new Disaster(
                Drive::az, 1, number("az-loss-rate") * numbers("azs").length, years("az-repair")));
      }
      if (options.containsKey("lost-nodes")) {
        disasters.add(
            new Disaster(
                Drive::machine, (int) number("lost-nodes"), number("events"), years("repair")));
      }
      var rebuild = new Rebuild(years("repair"), options.containsKey("repair-order"));
      var sectors =
          new Sectors(
              number("corruption"), years("scrub"), number("read-errors") * 8 * number("shard"));
      return new HardwareSimulation(groups, rebuild, sectors, disasters, SEED)
          .runUntilGroupLosses(GROUP_LOSSES);
    }

    /** Puts each stripe into a random group. */
    List<Group> groups() {
      var random = new SplittableRandom(0);
      var objects = Stream.generate(ArrayList<Integer>::new).limit((int) number("groups")).toList();
      int stripes = (int) number("stripes");
      IntStream.range(0, (int) number("objects") * stripes)
          .forEach(stripe -> objects.get(random.nextInt(objects.size())).add(stripe / stripes));
      return IntStream.range(0, objects.size())
          .mapToObj(group -> new Group(drives(group, random), code(), objects.get(group)))
          .toList();
    }

    /** A group has its own drives, unless it chooses among a given number of nodes. */
    private List<Drive> drives(int group, SplittableRandom random) {
      int width = (int) Arrays.stream(numbers("scheme")).sum();
      var drives = new ArrayList<Drive>();
      if (options.containsKey("nodes")) {
        for (int node = 0; node < number("nodes"); node++) {
          drives.add(new Drive("drive " + node, "machine " + node, "az", failureRate(group)));
        }
        Collections.shuffle(drives, random);
        return drives.subList(0, width);
      }
      var shardsPerAz = options.containsKey("azs") ? numbers("azs") : new double[] {width};
      for (int az = 0; az < shardsPerAz.length; az++) {
        for (int i = 0; i < shardsPerAz[az]; i++) {
          drives.add(
              new Drive(
                  group + "/" + drives.size(), "machine " + az, "az " + az, failureRate(group)));
        }
      }
      return drives;
    }

    private double failureRate(int group) {
      var batch = options.containsKey("batch") ? numbers("batch") : new double[] {0, 1};
      boolean isBad = group < batch[0] * number("groups");
      return number("afr") / 100 * (isBad ? batch[1] : (1 - batch[0] * batch[1]) / (1 - batch[0]));
    }

    /** Each local parity of an LRC replaces one shard of its group, and the others replace any. */
    private LongPredicate code() {
      var shape = numbers("scheme");
      int localGroups = shape.length == 3 ? (int) shape[1] : 0;
      return missing -> {
        int needed = Long.bitCount(missing);
        for (int local = 0; local < localGroups; local++) {
          int size = (int) shape[0] / localGroups + 1;
          needed -= (missing >> (local * size)) % (1L << size) == 0 ? 0 : 1;
        }
        return needed <= shape[shape.length - 1];
      };
    }

    private double number(String name) {
      return Double.parseDouble(options.get(name));
    }

    private double years(String name) {
      return numbers(name)[0] / 365.25;
    }

    private double[] numbers(String name) {
      return Arrays.stream(options.get(name).split("[^\\d.]+", -1))
          .filter(part -> !part.isEmpty())
          .mapToDouble(Double::parseDouble)
          .toArray();
    }
  }
}
