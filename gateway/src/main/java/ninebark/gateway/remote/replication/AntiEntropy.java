package ninebark.gateway.remote.replication;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;
import ninebark.gateway.events.feed.ChangeSender;
import ninebark.gateway.s3.targets.ReplicationTargets;
import ninebark.metadata.BucketId;
import ninebark.metadata.BucketView;
import ninebark.metadata.ChangeFeed;
import ninebark.metadata.Index;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.background.Worker;
import ninebark.storagenode.text.Texts;

/**
 * Keeps a {@link SiteVerifier} running for each second site. The change feed is the fast path; only
 * a comparison proves that a site has everything. Threads: safe.
 */
final class AntiEntropy implements Worker.Owner, AutoCloseable {
  private static final Duration INTERVAL = Duration.ofSeconds(5);

  /** Some twenty times as long as reading the targets of one bucket takes. */
  private static final Duration PAUSE_PER_BUCKET = Duration.ofMillis(2);

  private final Index index;
  private final BucketView<ChangeFeed> replicated;
  private final ReplicationTargets targets;
  private final Replication replication;
  private final IdentityReplication identities;
  private final RefusedBuckets refused;
  private final InstantSource clock;
  private final BackgroundLoop loop =
      new BackgroundLoop("list of second sites", Cost.CONSTANT, INTERVAL, this::run);

  /** By the places of the sites. */
  private final Map<String, SiteVerifier> sites = new ConcurrentHashMap<>();

  /** As of the last round, for metrics. */
  private volatile List<SiteStatus> statuses = List.of();

  /** Written before the loop starts. */
  private BooleanSupplier isBackgroundLeader = () -> false;

  AntiEntropy(
      Index index,
      ReplicationTargets targets,
      Replication replication,
      IdentityReplication identities,
      RefusedBuckets refused,
      InstantSource clock,
      MeterRegistry meters) {
    this.index = index;
    replicated =
        BucketView.ofFeeds(
            index, feed -> feed.positions().keySet().stream().anyMatch(ChangeFeed::isReplication));
    this.targets = targets;
    this.replication = replication;
    this.identities = identities;
    this.refused = refused;
    this.clock = clock;
    register(
        meters,
        "verified.age.seconds",
        "Age of the oldest verified equality with another site",
        all -> all.mapToDouble(this::ageSeconds).max().orElse(0));
    register(
        meters,
        "unverified.sites",
        "Other sites without a recently verified equality",
        all -> (double) all.filter(site -> !site.isVerified(clock.instant())).count());
    register(
        meters,
        "missing.versions",
        "Versions and deletions that could not be replicated to a second site",
        all -> all.mapToDouble(site -> (double) site.missingCount()).sum());
  }

  private void register(
      MeterRegistry meters,
      String name,
      String description,
      ToDoubleFunction<Stream<SiteStatus>> value) {
    for (var direction : SiteStatus.Direction.values()) {
      Gauge.builder(
              "ninebark.replication." + name,
              () ->
                  value.applyAsDouble(
                      statuses.stream().filter(site -> site.direction() == direction)))
          .description(description)
          .tag("direction", Texts.lowerCase(direction.name()))
          .register(meters);
    }
  }

  private double ageSeconds(SiteStatus site) {
    return (double)
        site.equalAt()
            .map(time -> Math.max(0, Duration.between(time, clock.instant()).toSeconds()))
            .orElse(0L);
  }

  /**
   * @param isLeader returns true while this process replicates
   */
  void start(BooleanSupplier isLeader) {
    isBackgroundLeader = isLeader;
    loop.start(index.activity());
  }

  /** Returns the buckets whose start or comparison fails, if this process compares them. */
  List<ChangeSender.Failure> failures() {
    return Stream.concat(
            refused.failures().stream(),
            sites.values().stream().flatMap(site -> site.failures().stream()))
        .toList();
  }

  private Duration run() throws IOException, InterruptedException {
    statuses = SiteStatus.all(index);
    if (statuses.stream().anyMatch(site -> site.reported().isPresent())) {
      loop.dueIn(SiteVerifier.IDLE_REPORT_INTERVAL);
    }
    if (!isBackgroundLeader.getAsBoolean()) {
      closeSites();
      return INTERVAL;
    }
    // Before the buckets, so that the state of one that is started meanwhile stays.
    var saved = Verification.all(index);
    var byPlace = findPairs();
    for (var place : List.copyOf(sites.keySet())) {
      if (!byPlace.containsKey(place)) {
        sites.remove(place).end();
      }
    }
    var ids = new HashSet<String>();
    byPlace.forEach((place, pairs) -> {
      pairs.forEach(pair -> ids.add(pair.id()));
      sites.compute(place, (_, site) -> site == null ? startSite(pairs) : site.with(pairs));
    });
    for (var state : saved) {
      if (!ids.contains(state.id()) && !refused.mayContain(state.id())) {
        state.forget(index);
      }
    }
    return INTERVAL.plus(PAUSE_PER_BUCKET.multipliedBy(ids.size()));
  }

  private SiteVerifier startSite(List<BucketPair> pairs) {
    return new SiteVerifier(
            index, targets, replication, identities, clock, isBackgroundLeader, pairs)
        .start();
  }

  /** Returns the buckets that are replicated to second sites, by the places of the sites. */
  private Map<String, List<BucketPair>> findPairs() throws IOException {
    var byPlace = new TreeMap<String, List<BucketPair>>();
    var seen = new HashSet<BucketId>();
    for (var feed : replicated.list()) {
      var names = feed.positions().keySet();
      var id = feed.bucket().id();
      if (seen.add(id)) {
        // A deleted bucket has no targets.
        for (var target : targets.of(id)) {
          if (names.contains(target.arn())) {
            byPlace
                .computeIfAbsent(target.place(), _ -> new ArrayList<>())
                .add(new BucketPair(feed.bucket(), target));
          }
        }
      }
    }
    return byPlace;
  }

  private void closeSites() {
    sites.values().forEach(SiteVerifier::close);
    sites.clear();
  }

  @Override
  public List<Worker> workers() {
    return Stream.concat(
            Stream.<Worker>of(loop),
            sites.values().stream().flatMap(site -> site.workers().stream()))
        .toList();
  }

  @Override
  public void close() {
    loop.close();
    closeSites();
  }
}
