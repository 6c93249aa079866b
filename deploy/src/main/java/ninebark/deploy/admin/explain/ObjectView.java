package ninebark.deploy.admin.explain;

import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import ninebark.deploy.admin.lifecycle.NextAction;
import ninebark.deploy.setup.text.Terminal;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.placement.FewestFailures;
import ninebark.storagenode.units.Amounts;

/**
 * The location and redundancy of an object, as {@code GET /explain/object} returns them.
 *
 * @param restoredFrom for an archived object with a temporary copy, when the copy is available
 * @param inlineBytes bytes that are stored in the index
 * @param stripeCount the number of examined stripes on the disks
 * @param stripes these stripes
 * @param hasLocalDisks true if all disks are in the server that responds. Their nodes and AZs are
 *     then only names
 * @param lostWith the smallest sets of disks, nodes and AZs whose loss makes the object unreadable;
 *     empty for an object without stripes
 * @param remainingDrives the physical drives that may fail now; empty if no disks share a drive
 * @param examinedBytes present if only so many bytes at the beginning of the object were examined.
 *     All locations and redundancies then describe these bytes
 */
record ObjectView(
    String bucket,
    String key,
    String version,
    long bytes,
    String storageClass,
    boolean hasLocalDisks,
    Optional<Instant> restoredFrom,
    Optional<Instant> restoredUntil,
    Optional<NextAction.Planned> nextAction,
    long inlineBytes,
    Map<String, Long> bytesByTier,
    int stripeCount,
    Optional<LostWith> lostWith,
    List<Stripe> stripes,
    Optional<Integer> remainingDrives,
    Optional<Long> examinedBytes) {
  private static final int MAX_PRINTED_STRIPES = 50;

  enum State {
    /** The disk has the shard, and its header is correct. */
    STORED,
    /** The shard contains only zeros and is not stored. */
    IMPLICIT,
    MISSING,
    DAMAGED,
    OFFLINE
  }

  record Shard(
      int shard, String disk, String node, String az, State state, Optional<String> folder) {}

  /**
   * @param remainingRedundancy further shards that the stripe can lose now; if negative, it cannot
   *     be read
   */
  record Stripe(
      String stripe,
      String group,
      String scheme,
      long bytes,
      Optional<Integer> compressedBytes,
      long shardBytes,
      int remainingRedundancy,
      List<Shard> shards) {
    private Stripe plus(Stripe blob) {
      long sum = bytes + blob.bytes;
      int stored =
          compressedBytes.orElse((int) bytes) + blob.compressedBytes.orElse((int) blob.bytes);
      return new Stripe(
          stripe,
          group,
          scheme,
          sum,
          Optional.of(stored).filter(_ -> stored < sum),
          shardBytes,
          remainingRedundancy,
          shards);
    }

    /** Returns the holders of the shards that exist, or may exist on offline disks. */
    private FewestFailures.Holders holders(Function<Shard, String> holder) {
      int offline = (int) shards.stream().filter(one -> one.state == State.OFFLINE).count();
      return new FewestFailures.Holders(
          shards.stream()
              .filter(one -> one.state == State.STORED || one.state == State.OFFLINE)
              .map(holder)
              .toList(),
          remainingRedundancy + offline);
    }
  }

  record LostWith(FewestFailures disks, FewestFailures nodes, FewestFailures azs) {
    static Optional<LostWith> of(List<Stripe> stripes) {
      return stripes.isEmpty()
          ? Optional.empty()
          : Optional.of(
              new LostWith(
                  of(stripes, Shard::disk), of(stripes, Shard::node), of(stripes, Shard::az)));
    }

    private static FewestFailures of(List<Stripe> stripes, Function<Shard, String> holder) {
      return FewestFailures.of(stripes.stream().map(stripe -> stripe.holders(holder)).toList());
    }
  }

  String text() {
    var text = new StringBuilder();
    text.append(
        "s3://%s/%s%nversion %s, %s, %s%n"
            .formatted(
                bucket, Terminal.printable(key), version, Amounts.bytes(bytes), storageClass));
    restoredFrom.ifPresent(from ->
        text.append(
            "restored: readable from %s until %s%n".formatted(from, restoredUntil.orElseThrow())));
    nextAction.ifPresent(next ->
        text.append(
            "next lifecycle action: %s at %s by rule %s%n"
                .formatted(next.action(), next.at(), next.rule())));
    examinedBytes.ifPresent(examined ->
        text.append(
            "only the first %s were examined and are described below; 'ninebark status' covers all data%n"
                .formatted(Amounts.bytes(examined))));
    bytesByTier.forEach((tier, remote) ->
        text.append(
            "%s are in the remote tier %s: one copy, at its provider%n"
                .formatted(Amounts.bytes(remote), tier)));
    if (inlineBytes > 0 || (stripeCount == 0 && bytesByTier.isEmpty())) {
      text.append(Amounts.bytes(inlineBytes) + " are stored in the index, on all its replicas\n");
    }
    lostWith.ifPresent(failures -> text.append(redundancy(failures)));
    remainingDrives
        .filter(count -> count >= 0)
        .ifPresent(count ->
            text.append(
                "but disks share physical drives, of which %d may fail now%n".formatted(count)));
    var distinct = distinctStripes();
    distinct.stream().limit(MAX_PRINTED_STRIPES).forEach(one -> text.append(text(one)));
    if (distinct.size() > MAX_PRINTED_STRIPES) {
      text.append(
          "%n(%s more, which --json shows)%n"
              .formatted(Amounts.count(distinct.size() - MAX_PRINTED_STRIPES, "stripe")));
    }
    return text.toString();
  }

  /** Returns each pack once, with the sum of the object's blobs in it. */
  private List<Stripe> distinctStripes() {
    var byId = new LinkedHashMap<String, Stripe>();
    stripes.forEach(one -> byId.merge(one.stripe, one, Stripe::plus));
    return List.copyOf(byId.values());
  }

  private String redundancy(LostWith failures) {
    int now = stripes.stream().mapToInt(Stripe::remainingRedundancy).min().orElseThrow();
    if (failures.disks.count() == 0) {
      return "LOST: too few shards are left, see below\n";
    }
    var state =
        "%s: %s%n"
            .formatted(
                Amounts.count(distinctStripes().size(), "stripe"),
                now < 0
                    ? "CANNOT BE READ until offline disks are back"
                    : "readable, and " + Amounts.count(now, "more disk") + " may fail now");
    var disks = Amounts.count(failures.disks.count() - 1, "disk");
    var names =
        stripes.stream()
            .flatMap(stripe -> stripe.shards.stream())
            .collect(Collectors.toMap(Shard::disk, this::diskName, (first, _) -> first));
    var fatalDisks = example(failures.disks, disk -> names.getOrDefault(disk, disk));
    if (hasLocalDisks) {
      return state
          + "survives the failure of any %s%nunreadable without, for example, %s%n"
              .formatted(disks, fatalDisks);
    }
    return state
        + "survives the failure of any %s, %s or %s%nunreadable without, for example, %s, or %s, or %s%n"
            .formatted(
                disks,
                Amounts.count(failures.nodes.count() - 1, "node"),
                Amounts.count(failures.azs.count() - 1, "AZ"),
                fatalDisks,
                example(failures.nodes, Function.identity()),
                example(failures.azs, Function.identity()));
  }

  private static String example(FewestFailures failures, Function<String, String> name) {
    return failures.sets().getFirst().stream().map(name).collect(Collectors.joining(" + "));
  }

  private String text(Stripe stripe) {
    Map<String, String> byAz =
        stripe.shards.stream()
            .collect(
                Collectors.groupingBy(
                    shard -> hasLocalDisks ? "" : shard.az,
                    TreeMap::new,
                    Collectors.mapping(
                        shard -> "  " + (hasLocalDisks ? "" : shard.az + ": ") + text(shard) + "\n",
                        Collectors.joining())));
    return "%nstripe %s: %s%s, %s in %s, %s may be lost%n"
            .formatted(
                stripe.stripe,
                Amounts.bytes(stripe.bytes),
                stripe
                    .compressedBytes
                    .map(bytes -> " compressed to " + Amounts.bytes(bytes))
                    .orElse(""),
                stripe.scheme,
                stripe.group,
                Amounts.count(stripe.remainingRedundancy, "more shard"))
        + String.join("", byAz.values());
  }

  private String diskName(Shard shard) {
    return DiskLocation.name(shard.disk, shard.node, shard.folder.orElse(""), hasLocalDisks);
  }

  private String text(Shard shard) {
    var name = "shard " + shard.shard;
    var onDisk = name + " on " + diskName(shard);
    return switch (shard.state) {
      case STORED -> onDisk;
      case IMPLICIT -> name + " is all zero";
      case MISSING, DAMAGED, OFFLINE -> onDisk + " " + shard.state.name();
    };
  }
}
