package ninebark.deploy.sizing;

import java.math.BigDecimal;
import java.math.MathContext;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import ninebark.deploy.setup.plan.ClusterPlan;
import ninebark.deploy.setup.text.Table;
import ninebark.metadata.Content;
import ninebark.storagenode.ShortBody;
import ninebark.storagenode.planner.MissingTime;
import ninebark.storagenode.units.Amounts;

/** The text of a {@link Plan}. Sizes are decimal, as those of drives are; only memory is binary. */
public record PlanText(Plan plan) {

  /** Above this share, requests wait in the queues of the drives, and a rebuild has no room. */
  private static final double ADVISED_BUSY_SHARE = 0.8;

  /** The size from which the limits in LIMITS.md come near. */
  private static final int MAX_NODES = 100;

  private static final int MAX_DRIVES = 24 * MAX_NODES;

  private static final List<String> UNITS = List.of("B", "kB", "MB", "GB", "TB", "PB", "EB");

  public String text() {
    var text = new StringBuilder(summary()).append(alternative()).append('\n').append(passes());
    var warnings = warnings();
    text.append(warnings.isEmpty() ? "\nEverything fits.\n" : "\n");
    warnings.forEach(warning -> text.append(wrap("WARNING: " + warning)));
    return text.toString();
  }

  private String sizes() {
    var sizes = plan.driveSizes().stream().mapToDouble(Long::doubleValue).summaryStatistics();
    double unusedBytes = sizes.getSum() - plan.installation().rawBytes();
    return plan.hasEqualDrives()
        ? bytes(sizes.getMax())
        : "%s to %s (%s in all%s)"
            .formatted(
                bytes(sizes.getMin()),
                bytes(sizes.getMax()),
                bytes(sizes.getSum()),
                unusedBytes < sizes.getSum() / 1000
                    ? ""
                    : ", of which " + bytes(unusedBytes) + " cannot be used");
  }

  private String summary() {
    var store = plan.installation();
    var space = plan.space();
    return """
    drives        %s of %s%s
    codes         %s
    usable space  %s, with drives that are %s full%s
    data          %s in %s objects of %s; the drives are %s full
    memory        %s%s
    index         %s, plus logs and checkpoints, %s%s
    rebuild       %s for a failed drive, at %s/s beside the clients%s
    durability    %s
    """
        .formatted(
            Amounts.count(store.driveCount(), plan.driveName()),
            sizes(),
            store.isCluster()
                ? " in %d nodes and %s"
                    .formatted(store.nodeCount(), Amounts.count(store.azCount(), "AZ"))
                : " in one server",
            String.join(
                "\n              ",
                ClusterPlan.descriptionLines(plan.standard(), !store.isCluster())),
            bytes(plan.usable().dataBytes()),
            percent(Space.ADVISED_FILL),
            plan.usable().deletedShare() > 0
                ? "; deleted data takes %s of the used space"
                    .formatted(percent(plan.usable().deletedShare()))
                : "",
            bytes(space.dataBytes()),
            String.format(Locale.ROOT, "%,d", store.objectCount()),
            bytes(plan.costs().objectBytes()),
            percent(space.fill()),
            (plan.memoryBytes() >> 30) + " GiB",
            store.isCluster() ? " for each node with an index replica; the others need less" : "",
            bytes(plan.indexBytes()),
            plan.partitionCount() > 1
                ? "in three copies on SSDs, as %d partitions".formatted(plan.partitionCount())
                : store.isCluster()
                    ? "on each of three SSDs"
                    : "on each drive with a copy, ideally three SSDs",
            smallObjects(),
            time(plan.rebuildSeconds()),
            bytes(plan.rebuildBytesPerSecond()),
            store.isCluster() ? cluster() : "",
            durability());
  }

  /** Returns the cost of a code that survives an AZ and one more disk, or the gain without it. */
  private String alternative() {
    return plan.withOppositeSpare()
        .map(other ->
            """
            alternative   with 'durability.survives-az-and-disk: %s', %s: %s usable,
                          %s nines if AZs can be destroyed
            """
                .formatted(
                    other.standard().map().keepsSpare(),
                    other.costs().longTerm(),
                    bytes(other.usable().dataBytes()),
                    other.durability().withAzLoss().orElseThrow()))
        .orElse("");
  }

  /** Returns the lines that only a cluster has, each after a line break. */
  private String cluster() {
    var store = plan.installation();
    double rate = plan.nodeRebuildBytesPerSecond();
    var text =
        ";\n              %s for a failed or replaced node, at %s/s"
            .formatted(time(plan.rebuiltBytes() * store.drivesPerNode() / rate), bytes(rate));
    double betweenAzs = plan.azBytesPerSecond();
    return store.azCount() == 1
        ? text
        : text
            + "\nbetween AZs   %s in 30 days without rebuilds; each AZ sends and receives %s Gbit/s"
                .formatted(
                    bytes(betweenAzs * 30 * Plan.DAY_SECONDS),
                    digits(betweenAzs * Byte.SIZE / 1e9 / store.azCount()));
  }

  private String durability() {
    var found = plan.durability();
    var ofParts = plan.durabilityOfParts().nines().toString();
    return found.nines()
        + " nines per object and year against failing drives"
        + found.withAzLoss().map(", %s if AZs can be destroyed"::formatted).orElse("")
        + (found.needsSecondSite()
            ? ";\n              only a second site can raise the latter"
            : "")
        + (ofParts.equals(found.nines().toString())
            ? ""
            : ";\n              %s nines if all data comes in parts of 8 MiB, as from the AWS CLI"
                .formatted(ofParts));
  }

  private String passes() {
    var table =
        new Table(
            cells("work", "due every", "takes at least", "time of the drives", "of each link"));
    table.row(
        (Object[])
            cells(
                "uploads and downloads",
                "",
                "",
                percent(plan.clientShare()),
                percent(plan.clientLinkShare())));
    for (var pass : plan.passes()) {
      table.row(
          (Object[])
              cells(
                  pass.name(),
                  Amounts.span(pass.interval()),
                  time(pass.seconds()),
                  percent(plan.busyShare(pass.load(), pass.interval())),
                  percent(plan.linkShare(pass))));
    }
    table.row(
        (Object[]) cells("together", "", "", percent(plan.busyShare()), percent(plan.linkShare())));
    return table.text();
  }

  /** Leaves out the last column for a single server, whose background work needs no network. */
  private String[] cells(String... all) {
    return Arrays.copyOf(all, all.length - (plan.installation().isCluster() ? 0 : 1));
  }

  /** Returns a sentence or two for each thing that does not fit, with what helps. */
  public List<String> warnings() {
    var warnings = new ArrayList<String>();
    // The tolerance keeps a store that is planned with the advised fill below it.
    if (plan.space().fill() > Space.ADVISED_FILL + 0.005) {
      warnings.add(
          "The data fills the drives to %s, and more than %s leaves too little room for repairs. Add drives."
              .formatted(percent(plan.space().fill()), percent(Space.ADVISED_FILL)));
    }
    if (plan.busyShare() > ADVISED_BUSY_SHARE) {
      warnings.add(
          ("Clients and background work need %s of the drives' time, and should leave a fifth"
                  + " free. More drives help, and so do larger objects and emptier drives.")
              .formatted(percent(plan.busyShare())));
    }
    plan.passes().stream()
        .filter(pass -> !pass.fits())
        .forEach(pass ->
            warnings.add(
                "The work '%s' is due every %s, but takes %s. %s"
                    .formatted(
                        pass.name(),
                        Amounts.span(pass.interval()),
                        time(pass.seconds()),
                        remedy(pass))));
    if (plan.busyShare() > 1
        || plan.linkShare() > 1
        || plan.azShare() > 1
        || !plan.scrub().fits()
        || !plan.reencoding().fits()) {
      warnings.add(
          "The nines assume that scrubbing and re-encoding are on time, so this store would have fewer.");
    }
    if (plan.linkShare() > ADVISED_BUSY_SHARE) {
      warnings.add(
          "Clients and background work need %s of each machine's link. Use a faster network."
              .formatted(percent(plan.linkShare())));
    }
    if (plan.azShare() > ADVISED_BUSY_SHARE) {
      warnings.add(
          "Clients and background work need %s of each AZ's link. Connect the AZs faster."
              .formatted(percent(plan.azShare())));
    }
    if (plan.costs().objectBytes() <= Content.Inline.MAX_STAYING_BYTES) {
      warnings.add(
          "Objects of at most 4 KiB stay in the index, so its SSDs must hold all data. The drives hold only its snapshots, and have less work than shown.");
    }
    sizeWarning(plan.installation()).ifPresent(warnings::add);
    var durability = plan.durability();
    if (durability.nines().value() < durability.goal() && !plan.hasConfiguredScheme()) {
      warnings.add(
          "The durability is below its goal of %s nines. More or smaller drives raise it, and --parity accepts it."
              .formatted(digits(durability.goal())));
    } else if (plan.costs().objectBytes() > MissingTime.PART_BYTES
        && plan.durabilityOfParts().nines().value() < durability.goal()
        && !plan.hasConfiguredScheme()) {
      warnings.add(
          "With parts of 8 MiB, the durability is below its goal. Let clients upload parts of 32 MiB, or choose a --parity.");
    }
    return warnings;
  }

  private String remedy(Plan.Pass pass) {
    if (pass.equals(plan.packCompaction())) {
      return "Deleted data would fill the drives. Let objects expire by age, which leaves no holes in packs, store larger objects, or divide the buckets among several clusters.";
    }
    return pass.equals(plan.scrub()) || pass.equals(plan.consistencyCheck())
        ? "Give it a longer interval, or use more and smaller drives."
        : "Store fewer and larger objects, or divide the buckets among several clusters.";
  }

  /** Returns a warning for a cluster that is larger than the one for which the store is built. */
  static Optional<String> sizeWarning(Installation store) {
    return Optional.of(
            "One cluster is built for up to %d machines and %d drives. Beyond that, one gateway directs too much, so divide the buckets among several clusters; see 'The limits of one cluster' in LIMITS.md."
                .formatted(MAX_NODES, MAX_DRIVES))
        .filter(_ -> store.nodeCount() > MAX_NODES || store.driveCount() > MAX_DRIVES);
  }

  /** Breaks a paragraph into lines of at most 100 columns. */
  static String wrap(String paragraph) {
    return paragraph.replaceAll("(.{1,100})(?: (?!%)|$)", "$1\n");
  }

  static String bytes(double bytes) {
    int unit = (int) Math.clamp(Math.log10(Math.max(1, bytes) * 1.0005) / 3, 0, UNITS.size() - 1);
    return digits(bytes / Math.pow(1000, unit)) + " " + UNITS.get(unit);
  }

  private static String digits(double number) {
    return BigDecimal.valueOf(number)
        .round(new MathContext(3))
        .stripTrailingZeros()
        .toPlainString();
  }

  static String percent(double share) {
    return Math.round(100 * share) + " %";
  }

  private static String time(double seconds) {
    return seconds > 10 * 365 * Plan.DAY_SECONDS
        ? "for ever"
        : Amounts.span(Duration.ofSeconds((long) seconds));
  }

  /** Returns a further line if the objects begin in the index, which then matters for the space. */
  private String smallObjects() {
    return plan.costs().objectBytes() > ShortBody.MAX_BYTES
        ? ""
        : "\nsmall objects %s of them are in the index, whose snapshots take %s; with all copies and parity, the store takes %s"
            .formatted(
                bytes(plan.bodyBytesInIndex()),
                bytes(plan.snapshotBytes()),
                bytes(plan.totalBytes()));
  }
}
