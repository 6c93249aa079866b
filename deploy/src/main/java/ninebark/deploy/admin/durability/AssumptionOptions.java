package ninebark.deploy.admin.durability;

import com.google.re2j.Pattern;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import ninebark.bench.units.ByteSizeConverter;
import ninebark.bench.units.TimeSpanConverter;
import ninebark.erasure.durability.Acknowledgement;
import ninebark.erasure.durability.AssumedRepairOrder;
import ninebark.erasure.durability.Assumptions;
import ninebark.erasure.durability.AzLayout;
import ninebark.erasure.durability.AzLoss;
import ninebark.erasure.durability.BatchSpread;
import ninebark.erasure.durability.FailureRate;
import ninebark.erasure.durability.Fleet;
import ninebark.erasure.durability.LatentCorruption;
import ninebark.erasure.durability.MassFailure;
import ninebark.erasure.durability.PlacementGroups;
import ninebark.erasure.durability.ReadErrors;
import ninebark.erasure.durability.Redundancy;
import ninebark.erasure.durability.RepairSpread;
import ninebark.erasure.durability.RepairTime;
import ninebark.storagenode.units.ByteSize;
import picocli.CommandLine.Option;

/** The options for the assumptions of a durability claim. */
final class AssumptionOptions {
  private static final Pattern BATCH = Pattern.compile("([0-9.]+)(%?):([0-9.]+)");
  private static final Pattern LOG_NORMAL = Pattern.compile("lognormal:([0-9.]+)");

  @Option(
      names = "--azs",
      paramLabel = "LAYOUT",
      description =
          "Shards per AZ, 2/2/2/2, or the number of AZs for an even spread. Without it AZs are not"
              + " counted.")
  private Optional<String> az = Optional.empty();

  @Option(
      names = "--afr",
      paramLabel = "PERCENT",
      converter = PercentConverter.class,
      description = "Failures per hundred disk-years, as 1.6 or 1.6%%. Default: ${DEFAULT-VALUE}.")
  private double afr = 1.6;

  @Option(
      names = "--repair",
      paramLabel = "TIME",
      converter = TimeSpanConverter.class,
      description =
          "Mean time from failure to restored shard, detection and queue included (6h). Otherwise"
              + " it is computed from --detect, --queue, --disk, --peers and --bw. For drives that"
              + " are never replaced, give 36500d.")
  private Optional<Duration> repair = Optional.empty();

  @Option(
      names = "--detect",
      paramLabel = "TIME",
      converter = TimeSpanConverter.class,
      description = "Time until a failure is detected. Default: 15m.")
  private Optional<Duration> detect = Optional.empty();

  @Option(
      names = "--queue",
      paramLabel = "TIME",
      converter = TimeSpanConverter.class,
      description = "Time from the detection to the start of the repair. Default: 0.")
  private Optional<Duration> queue = Optional.empty();

  @Option(
      names = "--disk",
      paramLabel = "BYTES",
      converter = ByteSizeConverter.class,
      description = "Bytes on the failed disk. Default: 16TB.")
  private Optional<ByteSize> disk = Optional.empty();

  @Option(names = "--peers", description = "Disks that repair together. Default: 299.")
  private Optional<Integer> peers = Optional.empty();

  @Option(
      names = "--bw",
      paramLabel = "BYTES",
      converter = ByteSizeConverter.class,
      description = "Repair bandwidth of each peer per second. Default: 20MB.")
  private Optional<ByteSize> bandwidth = Optional.empty();

  @Option(
      names = "--single-spare",
      paramLabel = "BYTES",
      converter = ByteSizeConverter.class,
      description =
          "Repair onto one spare disk that writes so much per second, instead of onto many disks.")
  private Optional<ByteSize> spare = Optional.empty();

  @Option(
      names = "--repair-order",
      description = "Order of the repairs of one stripe: ${COMPLETION-CANDIDATES}.")
  private AssumedRepairOrder order = AssumedRepairOrder.PARALLEL;

  @Option(
      names = "--repair-spread",
      description =
          "Distribution of the repair times: constant, exponential, lognormal:SIGMA. Matters with"
              + " --repair-order serial. Default: ${DEFAULT-VALUE}.")
  private String spread = "exponential";

  @Option(
      names = "--batch",
      paramLabel = "SHARE:X",
      description =
          "A share of the stripes on disks that fail X times as often, at the same fleet AFR"
              + " (10%%:5).")
  private Optional<String> batch = Optional.empty();

  @Option(
      names = "--corruption",
      paramLabel = "RATE",
      description =
          "Silent corruption, in shards per shard-year: 1e-6 media alone, 1e-4 with firmware and"
              + " software. Default: not counted.")
  private double corruption;

  @Option(
      names = "--scrub",
      paramLabel = "TIME",
      converter = TimeSpanConverter.class,
      description = "Duration of a full scrub. Counts with --corruption. Default: 14d.")
  private Duration scrub = Duration.ofDays(14);

  @Option(
      names = "--corruption-repair",
      paramLabel = "TIME",
      converter = TimeSpanConverter.class,
      description = "Time to repair a corrupt shard that a scrub has found. Default: 0.")
  private Duration corruptionRepair = Duration.ZERO;

  @Option(
      names = "--read-errors",
      paramLabel = "RATE",
      description =
          "Unrecoverable read errors per bit read, from the data sheet of the disks, such as 1e-14. Scrubs do not prevent them. Default: not counted.")
  private double readErrors;

  @Option(
      names = "--shard",
      paramLabel = "BYTES",
      converter = ByteSizeConverter.class,
      description =
          "Size of a shard, for --read-errors. With --objects, --stripes and --groups, it decides how much a rebuild reads. Default: 4MB.")
  private ByteSize shard = new ByteSize(4_000_000);

  @Option(
      names = "--az-loss-rate",
      paramLabel = "RATE",
      description =
          "How often each AZ is destroyed, per year, such as 1e-4. Needs --azs. Default: not"
              + " counted.")
  private double azRate;

  @Option(
      names = "--az-repair",
      paramLabel = "TIME",
      converter = TimeSpanConverter.class,
      description = "Time until the data of a destroyed AZ is repaired elsewhere. Default: 7d.")
  private Duration azRepair = Duration.ofDays(7);

  @Option(
      names = "--urgent",
      paramLabel = "TIME",
      converter = TimeSpanConverter.class,
      description =
          "Time to repair a stripe with less redundancy than the others after an AZ loss. Default:"
              + " 1h.")
  private Duration urgent = Duration.ofHours(1);

  @Option(
      names = "--no-priority",
      description = "Repair in any order after an AZ loss, not the least redundant stripes first.")
  private boolean noPriority;

  @Option(names = "--nodes", description = "Nodes in the fleet, for --lost-nodes. Default: 300.")
  private int nodes = 300;

  @Option(
      names = "--groups",
      description =
          "Placement groups in the fleet. The stripes of a group share their disks. Default: 300.")
  private double groups = 300;

  @Option(
      names = "--drives",
      description =
          "Drives that the groups share, which makes losses rarer and larger. Default: each group has its own.")
  private Optional<Integer> drives = Optional.empty();

  @Option(
      names = "--lost-nodes",
      description = "Nodes that fail at the same time, in each of --events events per year.")
  private Optional<Integer> dead = Optional.empty();

  @Option(
      names = "--events",
      description = "Frequency of these events, per year. Default: ${DEFAULT-VALUE}.")
  private double events = 0.01;

  @Option(
      names = "--floor",
      paramLabel = "RATE",
      description = "Yearly loss per stripe through software and operators, from your own records.")
  private double floor;

  @Option(
      names = "--ack",
      paramLabel = "SHARDS",
      description = "Shards that are fsynced when a write is acknowledged. Default: all.")
  private Optional<Integer> ack = Optional.empty();

  @Option(names = "--objects", description = "Objects stored. Default: 1e9.")
  private double objects = 1e9;

  @Option(
      names = "--stripes",
      description = "Stripes per object, each in a random placement group. Default: 1.")
  private double stripes = 1;

  /** Returns the assumptions for one scheme. {@code fallbackAz} applies without {@code --azs}. */
  Assumptions of(Redundancy redundancy, Optional<String> fallbackAz) {
    if (afr == 0) {
      throw new IllegalArgumentException("--afr: expected more than 0, found '0'");
    }
    var assumptions =
        Assumptions.of(redundancy, FailureRate.ofAfrPercent(afr), repairTime())
            .withOrder(order, spread())
            .withLatent(
                new LatentCorruption(FailureRate.perYear(corruption), scrub, corruptionRepair))
            .withReadErrors(new ReadErrors(readErrors, (double) shard.bytes()))
            .withFleet(
                new Fleet(
                    objects,
                    stripes,
                    groups,
                    drives.map(OptionalInt::of).orElse(OptionalInt.empty())))
            .withFloor(FailureRate.perYear(floor));
    if (batch.isPresent()) {
      assumptions = assumptions.withBatches(batch(batch.get()));
    }
    var where = az.or(() -> fallbackAz).map(text -> layout(redundancy, text));
    if (where.isPresent()) {
      assumptions = assumptions.withAzLoss(where.get(), azLoss());
    } else if (azRate != 0) {
      throw new IllegalArgumentException(
          "--az-loss-rate: expected --azs as well, for the number of shards in each AZ");
    }
    if (dead.isPresent()) {
      assumptions =
          assumptions.withMassFailure(
              new MassFailure(
                  FailureRate.perYear(events), dead.get(), new PlacementGroups(nodes, groups)));
    }
    if (ack.isPresent()) {
      assumptions = assumptions.withAcknowledgement(new Acknowledgement(redundancy, ack.get()));
    }
    return assumptions;
  }

  private static BatchSpread batch(String text) {
    var match = BATCH.matcher(text);
    if (!match.matches()) {
      throw new IllegalArgumentException(
          "--batch: expected a share and a multiplier such as 10%:5, found '" + text + "'");
    }
    double share = Double.parseDouble(match.group(1)) / (match.group(2).isEmpty() ? 1 : 100);
    return new BatchSpread(share, Double.parseDouble(match.group(3)));
  }

  private RepairSpread spread() {
    var logNormal = LOG_NORMAL.matcher(spread);
    if (logNormal.matches()) {
      return new RepairSpread.LogNormal(Double.parseDouble(logNormal.group(1)));
    }
    return switch (spread) {
      case "constant" -> new RepairSpread.Constant();
      case "exponential" -> new RepairSpread.Exponential();
      default ->
          throw new IllegalArgumentException(
              "--repair-spread: expected constant, exponential or lognormal:SIGMA, found '%s'"
                  .formatted(spread));
    };
  }

  private AzLoss azLoss() {
    return new AzLoss(
        FailureRate.perYear(azRate),
        azRepair,
        urgent,
        noPriority
            ? AzLoss.RepairPriority.FIRST_COME_FIRST_SERVED
            : AzLoss.RepairPriority.LEAST_REMAINING_REDUNDANCY_FIRST);
  }

  private RepairTime repairTime() {
    boolean hasDefaultPeers = peers.isEmpty() && bandwidth.isEmpty();
    if (repair.isPresent()) {
      if (!hasDefaultPeers
          || detect.isPresent()
          || queue.isPresent()
          || disk.isPresent()
          || spare.isPresent()) {
        throw new IllegalArgumentException(
            "--repair is the whole repair time; it cannot be combined with --detect, --queue,"
                + " --disk, --peers, --bw or --single-spare, which are used to calculate it");
      }
      return new RepairTime.Given(repair.get());
    }
    var detecting = detect.orElse(Duration.ofMinutes(15));
    var queueing = queue.orElse(Duration.ZERO);
    double bytes = disk.map(ByteSize::bytes).orElse(16_000_000_000_000L);
    if (spare.isPresent()) {
      if (!hasDefaultPeers) {
        throw new IllegalArgumentException(
            "--single-spare repairs onto one disk; it cannot be combined with --peers or --bw");
      }
      return new RepairTime.SingleSpare(detecting, queueing, bytes, spare.get().bytes());
    }
    return new RepairTime.Declustered(
        detecting,
        queueing,
        bytes,
        peers.orElse(299),
        bandwidth.map(ByteSize::bytes).orElse(20_000_000L));
  }

  /** Reads the value of {@code --azs}. */
  static AzLayout layout(Redundancy redundancy, String text) {
    if (Pattern.matches("[1-9]\\d{0,2}", text.strip())) {
      return AzLayout.even(redundancy, Integer.parseInt(text.strip()));
    }
    if (!Pattern.matches("\\d{1,3}(/\\d{1,3})+", text.strip())) {
      throw new IllegalArgumentException(
          "expected --azs as shards per AZ (2/2/2/2) or a number of AZs (4), found '" + text + "'");
    }
    List<Integer> sizes = Arrays.stream(text.strip().split("/", -1)).map(Integer::valueOf).toList();
    return AzLayout.of(redundancy, sizes);
  }
}
