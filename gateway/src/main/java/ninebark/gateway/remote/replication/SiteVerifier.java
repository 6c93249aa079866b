package ninebark.gateway.remote.replication;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import ninebark.gateway.client.S3Client;
import ninebark.gateway.events.feed.ChangeSender;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.s3.targets.ComparisonFormat;
import ninebark.gateway.s3.targets.ReplicationTargets;
import ninebark.gateway.services.sites.Arrival;
import ninebark.gateway.services.sites.MissingVersion;
import ninebark.metadata.AllBuckets;
import ninebark.metadata.Bucket;
import ninebark.metadata.Index;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.background.Worker;
import ninebark.storagenode.failure.Failures;

/**
 * Compares the buckets of one second site with their sources: regularly, after a start of this
 * process, and after a start of the site, which may have come back empty or with an old state. It
 * reports the result to the site.
 *
 * <p>Threads: one that compares, and one that probes and reports, because a repair may take hours.
 */
final class SiteVerifier implements Worker.Owner, AutoCloseable {
  private static final Duration INTERVAL = Duration.ofSeconds(2);

  /** Each report is a commit at the target. */
  private static final Duration REPORT_INTERVAL = Duration.ofSeconds(15);

  /**
   * The reports go on while the store is idle, because each site must notice the loss of the other.
   */
  static final Duration IDLE_REPORT_INTERVAL = Duration.ofSeconds(45);

  private static final Duration RETRY_DELAY = Duration.ofSeconds(5);

  /** Time after which the next bucket has its turn. */
  private static final Duration STEP_TIME = Duration.ofSeconds(30);

  private static final int MAX_STARTS = 1_000;

  private final Index index;
  private final ReplicationTargets targets;
  private final Replication replication;
  private final IdentityReplication identities;
  private final InstantSource clock;
  private final BooleanSupplier isBackgroundLeader;
  private final BackgroundLoop comparing =
      new BackgroundLoop(
          "comparison with a second site", Cost.PER_PASS, RETRY_DELAY, this::compareDue);
  private final BackgroundLoop reporting =
      new BackgroundLoop(
          "report to a second site", Cost.CONSTANT, RETRY_DELAY, this::probeAndReport);

  /** The ids of the pairs that this process has compared. */
  private final Set<String> compared = ConcurrentHashMap.newKeySet();

  /** By the ids of the pairs. */
  private final Map<String, ChangeSender.Failure> failures = new ConcurrentHashMap<>();

  /** The start times of the site's processes. Only the thread that reports changes them. */
  private final Set<Instant> starts = ConcurrentHashMap.newKeySet();

  private volatile List<BucketPair> pairs;

  /** True while the site does not respond. */
  private volatile boolean isAway;

  /**
   * @param pairs not empty
   */
  SiteVerifier(
      Index index,
      ReplicationTargets targets,
      Replication replication,
      IdentityReplication identities,
      InstantSource clock,
      BooleanSupplier isBackgroundLeader,
      List<BucketPair> pairs) {
    this.index = index;
    this.targets = targets;
    this.replication = replication;
    this.identities = identities;
    this.clock = clock;
    this.isBackgroundLeader = isBackgroundLeader;
    this.pairs = pairs;
  }

  SiteVerifier start() {
    comparing.start(index.activity());
    reporting.start(index.activity());
    return this;
  }

  /** Sets the buckets that are replicated to the site now. */
  SiteVerifier with(List<BucketPair> current) {
    pairs = current;
    var ids = current.stream().map(BucketPair::id).collect(Collectors.toSet());
    failures.keySet().retainAll(ids);
    compared.retainAll(ids);
    return this;
  }

  List<ChangeSender.Failure> failures() {
    return List.copyOf(failures.values());
  }

  private Map<String, Verification> states() throws IOException {
    return Verification.all(index).stream()
        .collect(Collectors.toMap(Verification::id, each -> each));
  }

  private Duration compareDue() throws IOException, InterruptedException {
    var pause = INTERVAL.plusMillis(pairs.size());
    var states = states();
    for (var pair : pairs) {
      var state = Optional.ofNullable(states.get(pair.id()));
      if (state.isEmpty()) {
        // From now on, the status knows that the bucket is not verified.
        replication.doubt(pair);
      }
      if (isBackgroundLeader.getAsBoolean() && !isAway && isDue(pair, state) && !isHeld(pair)) {
        try {
          boolean isLast = step(pair, state);
          failures.remove(pair.id());
          pause = isLast ? pause : Duration.ZERO;
        } catch (IOException | S3Exception failed) {
          fail(pair, failed);
          pause = pause.isZero() ? pause : RETRY_DELAY;
        }
      }
    }
    return pause;
  }

  private boolean isHeld(BucketPair pair) throws IOException {
    return index.findBucket(pair.bucket().name().value()).filter(Bucket::isHeld).isPresent();
  }

  private boolean isDue(BucketPair pair, Optional<Verification> state) {
    boolean hasFailed =
        targets.progress().of(pair.bucket().id(), pair.target().arn()).refused().sum() > 0;
    return !compared.contains(pair.id())
        || failures.containsKey(pair.id())
        || state.map(each -> each.isDue(clock.instant(), hasFailed, index.activity())).orElse(true);
  }

  /** Returns false if the comparison has more steps. */
  private boolean step(BucketPair pair, Optional<Verification> state)
      throws IOException, InterruptedException {
    var sentUntil = replication.completeUntil(pair, clock.instant());
    if (probe(pair).isEmpty()) {
      replication.doubt(pair);
      replication.restoreBucket(pair);
    } else if (sentUntil.isPresent()
        && state.filter(each -> each.isDoubted() && each.running().isEmpty()).isPresent()) {
      replication.restoreSettings(pair);
    }
    if (sentUntil.isEmpty()) {
      // The change feed runs a resync.
      return true;
    }
    long end = System.nanoTime() + STEP_TIME.toNanos();
    boolean isLast =
        replication.compare(
            pair, verifier -> verifier.verify(sentUntil.get(), () -> System.nanoTime() - end >= 0));
    compared.add(pair.id());
    return isLast;
  }

  /** Returns nothing if the site has no such bucket. */
  private Optional<ComparisonFormat.Response> probe(BucketPair pair)
      throws IOException, InterruptedException {
    try {
      var response = replication.targetBucket(pair).probe();
      if (!starts.contains(response.started())) {
        replication.requireOtherStore(pair);
      }
      return Optional.of(response);
    } catch (S3Client.RequestRefusedException refused) {
      if (!refused.code().equals("NoSuchBucket")) {
        throw refused;
      }
      return Optional.empty();
    }
  }

  private void fail(BucketPair pair, Exception failed) {
    var reason =
        failed instanceof S3Client.RequestRefusedException refused
            ? "the comparison is refused: " + refused.reason()
            : Failures.describe(failed);
    boolean isNew = !failures.containsKey(pair.id());
    pair.addFailureTo(failures, reason, clock.instant());
    if (isNew) {
      index.activity().noteDemand();
    }
  }

  private Duration probeAndReport() throws IOException, InterruptedException {
    if (!isBackgroundLeader.getAsBoolean()) {
      return RETRY_DELAY;
    }
    reporting.dueIn(IDLE_REPORT_INTERVAL);
    var current = pairs;
    Optional<ComparisonFormat.Response> site;
    try {
      site = probeAny(current);
    } catch (IOException away) {
      isAway = true;
      current.forEach(pair -> fail(pair, away));
      return reporting.dueIn(RETRY_DELAY);
    }
    isAway = false;
    doubtIfRestarted(current, site);
    var state = state(current);
    if (compared.size() < current.size()
        || !failures.isEmpty()
        || state.missingCount() > 0
        || state.equalAt().isEmpty()) {
      comparing.wake();
    }
    replication.report(current.getFirst().target(), Optional.of(state));
    return state.equalAt().isPresent() ? REPORT_INTERVAL : RETRY_DELAY;
  }

  /** Returns nothing if no bucket of the site can be compared. */
  private Optional<ComparisonFormat.Response> probeAny(List<BucketPair> current)
      throws IOException, InterruptedException {
    for (var pair : current) {
      try {
        var response = probe(pair);
        if (response.isPresent()) {
          return response;
        }
        compared.remove(pair.id());
      } catch (S3Client.RequestRefusedException refused) {
        // The policy of one bucket must not stop the comparison of the others.
        compared.remove(pair.id());
      }
    }
    return Optional.empty();
  }

  private void doubtIfRestarted(List<BucketPair> current, Optional<ComparisonFormat.Response> site)
      throws IOException {
    var states = states();
    for (var pair : current) {
      var state = Optional.ofNullable(states.get(pair.id()));
      if (state.filter(each -> each.last().isPresent() && !each.isDoubted()).isPresent()
          && site.map(now -> state.get().predates(now.started(), now.now())).orElse(true)) {
        replication.doubt(pair);
      }
    }
    if (site.isPresent() && starts.add(site.get().started())) {
      identities.sendAllAgain(current.getFirst().target().endpoint());
    }
    if (starts.size() > MAX_STARTS) {
      starts.retainAll(Set.of(site.orElseThrow().started()));
    }
  }

  private Arrival.State state(List<BucketPair> current) throws IOException {
    var now = clock.instant();
    var states = states();
    var failed = ReplicationReports.read(index).refused();
    var complete = new ArrayList<Optional<Instant>>();
    var verifications = new ArrayList<Optional<Verification>>();
    for (var pair : current) {
      complete.add(replication.completeUntil(pair, now));
      verifications.add(Optional.ofNullable(states.get(pair.id())));
    }
    // A bucket whose replication cannot start has a state, but is not among the pairs.
    var site = SiteStatus.siteOf(current.getFirst().target().arn());
    var ids = current.stream().map(BucketPair::id).collect(Collectors.toSet());
    states.values().stream()
        .filter(each -> !ids.contains(each.id()) && SiteStatus.siteOf(each.target()).equals(site))
        .forEach(each -> verifications.add(Optional.of(each)));
    var known = verifications.stream().flatMap(Optional::stream).toList();
    return new Arrival.State(
        SiteStatus.oldest(complete),
        SiteStatus.oldest(
            verifications.stream().map(each -> each.flatMap(Verification::equalAt)).toList()),
        known.stream().mapToLong(each -> each.missingCount(failed)).sum(),
        known.stream()
            .flatMap(each -> each.missing().stream())
            .limit(MissingVersion.MAX_NAMED)
            .toList());
  }

  /**
   * Closes it, and reports to the site that nothing is replicated to it any more. A site that
   * should get all buckets gets no report if the last bucket was only deleted. It then warns of a
   * silent source, because nobody has asked to end the replication of users and new buckets.
   */
  void end() throws IOException, InterruptedException {
    close();
    for (var pair : pairs) {
      if (!pair.target().takesAll() || AllBuckets.find(index, pair.bucket().id()).isPresent()) {
        replication.report(pair.target(), Optional.empty());
        return;
      }
    }
  }

  @Override
  public List<Worker> workers() {
    return List.of(comparing, reporting);
  }

  @Override
  public void close() {
    comparing.close();
    reporting.close();
  }
}
