package ninebark.deploy.durability;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import ninebark.deploy.status.DurabilityStatus;
import ninebark.deploy.status.ShareReport;
import ninebark.erasure.Scheme;
import ninebark.erasure.durability.Nines;
import ninebark.gateway.s3.backend.StorageClasses;
import ninebark.metadata.AllBuckets;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.background.Worker;
import ninebark.storagenode.planner.DurabilityConfig;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Monitors the durability of a running cluster: exports metrics, and logs a warning when a storage
 * class falls below its goal.
 *
 * <p>Threads: safe for any number; has a virtual thread of its own.
 */
public final class DurabilityMonitor implements Worker.Owner, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(DurabilityMonitor.class);
  private static final Duration INTERVAL = Duration.ofMinutes(1);

  /** Returns the state of the store, in which these earlier schemes still hold data. */
  private final Function<Set<Scheme>, LiveClaims.Snapshot> snapshots;

  private final StorageClasses classes;
  private final DurabilityConfig config;
  private final Index index;
  private final AllBuckets buckets;
  private final long stripeBytes;
  private boolean hasChecked;
  private final BackgroundLoop loop =
      new BackgroundLoop(
          "durability monitor",
          Cost.CONSTANT,
          INTERVAL,
          () -> {
            checkGoals();
            return INTERVAL;
          });
  private final Set<String> belowGoal = new HashSet<>();

  /** The facts whose change makes a figure wrong at once. Fill and failure rates change slowly. */
  private record Basis(
      long epoch,
      List<DiskId> absent,
      int indexCopies,
      List<ShareReport> keyHolders,
      Set<Scheme> earlierSchemes,
      Map<String, StorageClasses.StorageClass> classes) {}

  private record Result(Basis basis, List<LiveClaims.ClassClaim> claims, DurabilityStatus status) {}

  /** The metrics read it as it is, because the status is collected every few seconds. */
  private volatile Optional<Result> recent = Optional.empty();

  /** The schemes that no storage class uses, and that had data at the last check. */
  private volatile Set<Scheme> earlierSchemes = Set.of();

  /** All schemes that no storage class used at the last check. */
  private volatile Set<Scheme> examinedSchemes = Set.of();

  /**
   * @param stripeBytes the maximum size of a stripe
   */
  public static DurabilityMonitor of(
      DurabilitySources sources,
      StorageClasses classes,
      DurabilityConfig config,
      Index index,
      AllBuckets buckets,
      long stripeBytes,
      MeterRegistry meters) {
    return new DurabilityMonitor(
        sources::snapshot, classes, config, index, buckets, stripeBytes, meters);
  }

  DurabilityMonitor(
      Function<Set<Scheme>, LiveClaims.Snapshot> snapshots,
      StorageClasses classes,
      DurabilityConfig config,
      Index index,
      AllBuckets buckets,
      long stripeBytes,
      MeterRegistry meters) {
    this.snapshots = snapshots;
    this.classes = classes;
    this.config = config;
    this.index = index;
    this.buckets = buckets;
    this.stripeBytes = stripeBytes;
    for (var only : classes.longTermKinds().keySet()) {
      gauge("ninebark.durability.nines", only, one -> one.nines().value())
          .description(
              "Durability per stripe and year in nines, from the failure statistics of the cluster")
          .register(meters);
      gauge(
              "ninebark.durability.nines.with.az.loss",
              only,
              one -> one.ninesWithAzLoss().map(Nines::value).orElse(Double.NaN))
          .description("Durability in nines, with the assumed loss of AZs")
          .register(meters);
      gauge("ninebark.durability.goal.nines", only, one -> one.goal())
          .description("Nines that the configuration demands of the storage class")
          .register(meters);
      gauge("ninebark.durability.below.goal", only, one -> one.isBelowGoal() ? 1 : 0)
          .description("1 if a storage class has fewer nines than its goal")
          .register(meters);
    }
  }

  private interface Reading {
    double of(LiveClaims.ClassClaim one);
  }

  private Gauge.Builder<DurabilityMonitor> gauge(
      String name, String storageClass, Reading reading) {
    return Gauge.builder(
            name,
            this,
            live ->
                live.recent().stream()
                    .filter(one -> one.name().equals(storageClass))
                    .mapToDouble(reading::of)
                    .findFirst()
                    .orElse(Double.NaN))
        .tag("class", storageClass);
  }

  public void start() {
    loop.start(index.activity());
  }

  private LiveClaims.Snapshot snapshot() {
    return snapshots.apply(earlierSchemes);
  }

  /**
   * Finds the packs that have not yet followed a change of codes, which only the ledger knows.
   * Other stripes are new uploads, or snapshots of the index, which count only if their code is
   * weaker than that of new uploads.
   */
  private void findEarlierSchemes() {
    var map = snapshot().map();
    var unused = unusedSchemes(map);
    var uploads = classes.uploadSchemes();
    try {
      if (unused.isEmpty()) {
        earlierSchemes = Set.of();
      } else {
        earlierSchemes =
            index.query(new Query.ReadLedgerTotals()).groups().stream()
                .flatMap(total ->
                    map
                        .group(total.group())
                        .filter(group ->
                            total.blobBytes() > total.deletedBytes()
                                || (total.stripeCount() > 0
                                    && map.isWeakerThanUploads(group.scheme(), uploads)))
                        .stream())
                .map(PlacementGroup::scheme)
                .filter(unused::contains)
                .collect(Collectors.toSet());
      }
    } catch (IOException offline) {
      // The last result stays, and 'status' reports the index.
      // A code that was just in use counts as holding data.
      LOG.debug("the codes of the stored data cannot be read now", offline);
      earlierSchemes =
          unused.stream()
              .filter(
                  scheme -> earlierSchemes.contains(scheme) || !examinedSchemes.contains(scheme))
              .collect(Collectors.toSet());
    }
    examinedSchemes = unused;
  }

  private Set<Scheme> unusedSchemes(ClusterMap map) {
    var unused = new HashSet<Scheme>();
    map.activeGroups().forEach(group -> unused.add(group.scheme()));
    for (var one : classes.configured().values()) {
      if (one instanceof StorageClasses.StorageClass.Available(var upload, var longTerm, _)) {
        unused.remove(upload.scheme());
        unused.remove(longTerm.scheme());
      }
    }
    return unused;
  }

  /** Logs each storage class that falls below its goal or reaches it again. */
  void checkGoals() {
    findEarlierSchemes();
    var now = snapshot();
    for (var one : calculate(now).claims) {
      // Other classes without a goal of their own would repeat the line of STANDARD.
      if (!config.goalNines().containsKey(one.name())) {
        continue;
      }
      var nines = one.nines();
      if (one.isBelowGoal() && belowGoal.add(one.name())) {
        // Machines with one drive cannot reach the goal, and 'status' has a note on a store that
        // begins below it.
        LOG.atLevel(
                !hasChecked || now.map().activeDomains().dividesSingleDrives()
                    ? Level.DEBUG
                    : Level.WARN)
            .log(
                "storage class {}: only {} nines are verified now, expected at least {}; see 'ninebark"
                    + " durability --live'",
                one.name(),
                nines,
                one.goal());
      } else if (!one.isBelowGoal() && belowGoal.remove(one.name())) {
        LOG.info("storage class {} has its goal of durability again, {} nines", one.name(), nines);
      }
    }
    hasChecked = true;
  }

  private List<LiveClaims.ClassClaim> recent() {
    return recent.orElseGet(() -> calculate(snapshot())).claims;
  }

  private Basis basis(LiveClaims.Snapshot now) {
    return new Basis(
        now.map().epoch(),
        now.map().disks().stream().map(DiskLocation::disk).filter(now.isAbsent()).toList(),
        now.indexCopies(),
        now.keyHolders(),
        now.reencoding().earlierSchemes(),
        classes.configured());
  }

  private synchronized Result calculate(LiveClaims.Snapshot now) {
    var basis = basis(now);
    var claims = claims(now);
    var result = new Result(basis, claims, summary(now, claims));
    recent = Optional.of(result);
    return result;
  }

  private List<LiveClaims.ClassClaim> claims(LiveClaims.Snapshot seen) {
    return LiveClaims.of(seen, classes, config);
  }

  /**
   * Returns the figures for {@code status}, which are calculated again if the store has changed.
   */
  public synchronized DurabilityStatus status() {
    // After a change of codes, the new parity must not be promised for data in the old codes.
    // A cluster reports that data in its MemberStatus, because its index may be slow.
    var map = snapshot().map();
    if (map.domains().isSingleServer() && !unusedSchemes(map).equals(examinedSchemes)) {
      findEarlierSchemes();
    }
    var now = snapshot();
    return recent
        .filter(last -> last.basis.equals(basis(now)))
        .orElseGet(() -> calculate(now))
        .status;
  }

  private DurabilityStatus summary(LiveClaims.Snapshot now, List<LiveClaims.ClassClaim> claims) {
    // No change of schemes helps a store on one drive, or one that misses shards. Both have
    // findings of their own.
    var alike =
        claims.stream()
            .filter(one -> now.indexCopies() > 0 && one.missingShards() == 0)
            .filter(one -> one.complete().nines().value() < one.goal())
            .collect(
                Collectors.groupingBy(
                    one -> List.of(one.complete(), one.goal()),
                    LinkedHashMap::new,
                    Collectors.toList()));
    List<DurabilityStatus.Shortfall> below = new ArrayList<>();
    for (var same : alike.values()) {
      var one = same.getFirst();
      var names =
          same.size() > 1 && same.size() == claims.size()
              ? "all storage classes"
              : same.stream().map(LiveClaims.ClassClaim::name).collect(Collectors.joining(", "));
      new GoalAdvice(now, one, config)
          .text()
          .ifPresent(advice ->
              below.add(
                  new DurabilityStatus.Shortfall(
                      names, one.nines(), new Nines(one.goal()), advice)));
    }
    var rebuildTime =
        claims.stream()
            .filter(_ -> now.hasAzs())
            .map(one -> one.longTerm().missingTime().rebuild())
            .max(Comparator.naturalOrder())
            .orElseGet(now.rebuilds()::longest);
    return new DurabilityStatus(
        rebuildTime,
        below,
        claims.stream()
            .filter(one -> one.name().equals(StorageClasses.STANDARD))
            .findFirst()
            .map(one -> figures(now, one)),
        now.reencoding().earlierSchemes(),
        Optional.empty());
  }

  private DurabilityStatus.Figures figures(LiveClaims.Snapshot now, LiveClaims.ClassClaim one) {
    var inOneAz = Nines.ofYearlyLoss(one.lossPerYear() + LiveClaims.ASSUMED_AZ_LOSSES_PER_YEAR);
    var rebuilds = now.rebuilds();
    return new DurabilityStatus.Figures(
        one.nines().value(),
        one.ninesWithAzLoss().orElse(inOneAz).value(),
        new GoalAdvice(now, one, config).textForAzLoss(),
        Optional.of(DriveNotes.of(now.map().activeDomains())),
        Optional.of((long) one.longTerm().missingTime().bytesPerSecond())
            .filter(_ -> rebuilds.disks().size() > 1 && !rebuilds.isMeasured()));
  }

  LiveView view() throws IOException {
    findEarlierSchemes();
    var now = snapshot();
    var claims = calculate(now).claims;
    List<LiveClaims.BucketSize> sizes = new ArrayList<>();
    for (var bucket : buckets.list()) {
      var count = index.query(new Query.CountObjects(bucket.id()));
      sizes.add(new LiveClaims.BucketSize(bucket.name().value(), count.objects(), count.bytes()));
    }
    return LiveView.of(
        now,
        config,
        claims,
        claims(now.whenFull()),
        classes.remote().names().stream().filter(classes.remote()::isRemote).toList(),
        LiveClaims.worst(sizes, claims, stripeBytes, now, config));
  }

  @Override
  public List<Worker> workers() {
    return List.of(loop);
  }

  @Override
  public void close() {
    loop.close();
  }
}
