package ninebark.deploy.admin.durability;

import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import ninebark.deploy.setup.text.Table;
import ninebark.erasure.durability.Availability;
import ninebark.erasure.durability.Figures;
import ninebark.erasure.durability.Redundancy;
import ninebark.erasure.durability.RequestPath;
import ninebark.erasure.durability.ShuffleSharding;
import ninebark.gateway.services.admin.AdminJson;
import ninebark.storagenode.failure.Failures;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code ninebark durability availability}: calculates how much of the time a read works. */
@Command(
    name = "availability",
    description = {
      "Calculate the downtime of AZs, quorums, shards and a whole read, and the effect of cells.",
      ""
    },
    footer = {
      "",
      "Examples:",
      "  ninebark durability availability",
      "  ninebark durability availability --scheme 'RS(6,2)' --azs 4 --shared 0",
      "  ninebark durability availability --az-up 99.99%% --cells 100 --cells-per-customer 5",
      "",
      "Exit codes: 0 success, 2 invalid command line."
    })
public final class AvailabilityCommand implements Callable<Integer> {
  @Spec private CommandSpec spec;

  @Option(
      names = "--scheme",
      description = "RS(6,2), 3x, LRC(12,2,2) or AZ-LRC(12,3,6). Default: ${DEFAULT-VALUE}.")
  private String scheme = "RS(5,4)";

  @Option(
      names = "--azs",
      paramLabel = "LAYOUT",
      description =
          "Shards per AZ, 3/3/3, or the number of AZs for an even spread. Default:"
              + " ${DEFAULT-VALUE}.")
  private String az = "3";

  @Option(
      names = "--az-up",
      paramLabel = "PERCENT",
      converter = PercentConverter.class,
      description = "Availability of one AZ. Default: ${DEFAULT-VALUE}.")
  private double azUp = 99.9;

  @Option(
      names = "--shared",
      paramLabel = "PERCENT",
      converter = PercentConverter.class,
      description =
          "Share of an AZ's downtime whose cause stops all AZs, such as a faulty release. Default:"
              + " ${DEFAULT-VALUE}.")
  private double shared = 5;

  @Option(
      names = "--node-up",
      paramLabel = "PERCENT",
      converter = PercentConverter.class,
      description =
          "Availability of one gateway, index replica or shard while its AZ works. Default:"
              + " ${DEFAULT-VALUE}.")
  private double nodeUp = 99.9;

  @Option(
      names = "--network-up",
      paramLabel = "PERCENT",
      converter = PercentConverter.class,
      description = "Availability of DNS, routers and load balancer. Default: ${DEFAULT-VALUE}.")
  private double networkUp = 99.999;

  @Option(
      names = "--gateways",
      paramLabel = "COUNT",
      description = "Gateways, of which a read needs one. Default: ${DEFAULT-VALUE}.")
  private int gateways = 2;

  @Option(
      names = "--replicas",
      paramLabel = "COUNT",
      description = "Index replicas, of which a read needs a majority. Default: ${DEFAULT-VALUE}.")
  private int replicas = 3;

  @Option(
      names = "--cells",
      paramLabel = "COUNT",
      description = "Independent copies of the whole service. Default: ${DEFAULT-VALUE}.")
  private int cells = 8;

  @Option(
      names = "--cells-per-customer",
      paramLabel = "COUNT",
      description = "Cells that serve one customer. Default: ${DEFAULT-VALUE}.")
  private int cellsPerCustomer = 2;

  @Option(names = "--json", description = "Print JSON.")
  private boolean json;

  /**
   * The results for scripts, not rounded.
   *
   * @param sharingByCommonCells the probability that two customers have 0, 1, ... cells in common
   */
  record View(
      List<Row> buildingBlocks,
      List<Row> chain,
      double cellSets,
      List<Double> sharingByCommonCells) {}

  record Row(String needs, double downShare) {
    static List<Row> of(List<RequestPath.Part> parts) {
      return parts.stream().map(it -> new Row(it.name(), it.availability().downShare())).toList();
    }
  }

  @Override
  public Integer call() {
    try {
      var path =
          new RequestPath(
              AssumptionOptions.layout(Redundancy.parse(scheme), az),
              gateways,
              replicas,
              Availability.ofPercent(azUp),
              shared / 100,
              Availability.ofPercent(nodeUp),
              Availability.ofPercent(networkUp));
      var sharding = new ShuffleSharding(cells, cellsPerCustomer);
      var out = spec.commandLine().getOut();
      out.print(json ? AdminJson.write(view(path, sharding)) : text(path, sharding));
      out.flush();
      return CommandLine.ExitCode.OK;
    } catch (IllegalArgumentException impossible) {
      throw new CommandLine.ParameterException(
          spec.commandLine(), Failures.describe(impossible), impossible);
    }
  }

  private static View view(RequestPath path, ShuffleSharding sharding) {
    return new View(
        Row.of(path.buildingBlocks()),
        Row.of(path.chain()),
        sharding.setCount(),
        IntStream.rangeClosed(0, sharding.cellsPerCustomer()).mapToObj(sharding::sharing).toList());
  }

  private String text(RequestPath path, ShuffleSharding sharding) {
    var whole = path.wholeRead();
    return """
    AVAILABILITY  %s on %s: a read has %s nines, %s of downtime per year

    Inputs
      AZ %s%%, and %s%% of its downtime is shared by all AZs; node %s%%; network %s%%

    Building blocks
    %s
    A read needs all of these; outages of AZs and nodes are counted
    %s
    Cells: each customer has %d of %d
      fixed sets        one pair of customers in %d shares all its cells
      shuffle sharding  one pair of customers in %s shares all its cells, %s of the pairs share none

    Not counted: the time to fail over, overload, and writes, which need more shards.
    """
        .formatted(
            path.shards().redundancy().label(),
            path.shards(),
            nines(whole),
            Figures.duration(whole.downtimePerYear()),
            azUp,
            Figures.number(shared),
            nodeUp,
            networkUp,
            table(path.buildingBlocks()),
            table(path.chain()),
            sharding.cellsPerCustomer(),
            sharding.cellCount(),
            sharding.fixedSetCount(),
            Figures.number(Math.rint(sharding.setCount())),
            Figures.percent(sharding.sharing(0)));
  }

  private static String nines(Availability availability) {
    return availability.downShare() == 0 ? "unlimited" : availability.nines().toString();
  }

  private static String table(List<RequestPath.Part> parts) {
    var table = new Table("needs", "share of time down", "nines", "downtime per year");
    for (var part : parts) {
      var one = part.availability();
      var downtime = one.downtimePerYear();
      table.row(
          part.name(),
          Figures.scientific(one.downShare()),
          nines(one),
          downtime.toMillis() == 0 ? "under 1 ms" : Figures.duration(downtime));
    }
    return table.text().indent(2);
  }
}
