package ninebark.gateway.remote.replication;

import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import ninebark.gateway.events.feed.ChangeSender;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.http.xml.XmlElement;
import ninebark.gateway.s3.targets.ReplicationTarget;
import ninebark.gateway.s3.targets.ReplicationTargets;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketView;
import ninebark.metadata.Index;
import ninebark.metadata.snapshot.SnapshotNames;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.background.Worker;
import ninebark.storagenode.failure.Failures;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The background work of site replication: it replicates new buckets and changed settings, and runs
 * the comparison of the sites. Threads: safe.
 */
public final class SiteUpkeep implements Worker.Owner, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(SiteUpkeep.class);

  /**
   * Time until new buckets and changed settings are replicated; longer with thousands of buckets.
   */
  private static final Duration INTERVAL = Duration.ofSeconds(5);

  /** The same after a failure. */
  private static final Duration LONG_INTERVAL = Duration.ofSeconds(30);

  /**
   * Some twenty times as long as reading the settings of one bucket takes. Waiting for a target
   * does not count: it needs no processor.
   */
  private static final Duration PAUSE_PER_BUCKET = Duration.ofMillis(2);

  private final Index index;
  private final BucketView<Bucket> replicated;
  private final BucketView<Bucket> replicable;
  private final ReplicationTargets targets;
  private final Replication replication;
  private final IdentityReplication identities;

  private final ReplicatedBuckets buckets;
  private final AntiEntropy antiEntropy;
  private final ReplicationReports reports;
  private final InstantSource clock;
  private final RefusedBuckets refused = new RefusedBuckets();

  /** The buckets of which a target refuses a setting, by the ids of the pairs. */
  private final Map<String, ChangeSender.Failure> refusedSettings = new ConcurrentHashMap<>();

  private final BackgroundLoop loop =
      new BackgroundLoop("replication of new buckets", Cost.CONSTANT, INTERVAL, this::run);

  /** Written before the loop starts. */
  private BooleanSupplier isBackgroundLeader = () -> false;

  /**
   * @param replication sends the changes
   * @param identities are replicated with all buckets
   */
  public SiteUpkeep(
      Index index,
      ReplicationTargets targets,
      Replication replication,
      IdentityReplication identities,
      InstantSource clock,
      MeterRegistry meters) {
    this.index = index;
    replicated = BucketView.ofSettings(index, Bucket::isReplicated);
    replicable =
        BucketView.ofSettings(
            index, bucket -> !bucket.name().equals(SnapshotNames.BUCKET) && !bucket.isHeld());
    this.targets = targets;
    this.replication = replication;
    this.identities = identities;
    this.clock = clock;
    this.buckets = new ReplicatedBuckets(index, targets, replication, identities);

    this.antiEntropy =
        new AntiEntropy(index, targets, replication, identities, refused, clock, meters);
    this.reports =
        new ReplicationReports(index, identities, antiEntropy, refusedSettings::values, targets);
  }

  /**
   * Starts to replicate new buckets and changed settings.
   *
   * @param isBackgroundLeader returns true while this process does so
   */
  public void start(BooleanSupplier isBackgroundLeader) {
    this.isBackgroundLeader = isBackgroundLeader;
    identities.start(isBackgroundLeader, buckets::getsAll);
    reports.start(isBackgroundLeader);
    antiEntropy.start(isBackgroundLeader);
    loop.start(index.activity());
  }

  public ReplicatedBuckets buckets() {
    return buckets;
  }

  /** Returns the failures of replication, at whichever gateway runs it. */
  public List<ChangeSender.Failure> failures() {
    try {
      return ReplicationReports.read(index).failures();
    } catch (IOException offline) {
      return List.of();
    }
  }

  /** Returns the state of each second site; none if the index is offline. */
  public List<SiteStatus> sites() {
    try {
      return SiteStatus.all(index);
    } catch (IOException offline) {
      return List.of();
    }
  }

  private Duration run() throws IOException, InterruptedException {
    boolean hasSucceeded = true;
    var all = new HashMap<String, ReplicationTarget>();
    if (!isBackgroundLeader.getAsBoolean()) {
      refused.clear();
      refusedSettings.clear();
      return INTERVAL;
    }
    var sources = replicated.list();
    var different = new HashSet<String>();
    for (var bucket : sources) {
      if (!isBackgroundLeader.getAsBoolean()) {
        return INTERVAL;
      }
      hasSucceeded &= copySettings(bucket, all, different);
    }
    refusedSettings.keySet().retainAll(different);
    identities.set(all.values());
    var others = all.isEmpty() ? List.<Bucket>of() : replicable.list();
    hasSucceeded &= startNew(others, all.values());
    var least = hasSucceeded ? INTERVAL : loop.dueIn(LONG_INTERVAL);
    var pause = PAUSE_PER_BUCKET.multipliedBy(Math.max(sources.size(), others.size()));
    return pause.compareTo(least) > 0 ? pause : least;
  }

  /**
   * @param all receives the targets that take all buckets, by their places
   * @param different receives the ids of the pairs whose target refuses a setting
   * @return as {@link Replication#copySettings}
   */
  private boolean copySettings(
      Bucket bucket, Map<String, ReplicationTarget> all, Set<String> different)
      throws IOException, InterruptedException {
    boolean hasSucceeded = true;
    var active = new HashMap<String, XmlElement>();
    buckets.rules(bucket, _ -> true).forEach(rule -> active.put(rule.target(), rule.element()));
    for (var target : targets.of(bucket.id())) {
      var rule = Optional.ofNullable(active.get(target.arn()));
      if (rule.isPresent()) {
        // The rules of S3's clients replicate only objects.
        if (rule.get().optional("ID").filter(ReplicatedBuckets.REPLICATION_RULE::equals).isPresent()
            && !bucket.isHeld()) {
          hasSucceeded &= replication.copySettings(bucket, target);
          var pair = new BucketPair(bucket, target);
          var refusal = SettingsReplication.partialRefusal(index, pair);
          if (refusal.isPresent()) {
            pair.addFailureTo(refusedSettings, refusal.get(), clock.instant());
            different.add(pair.id());
          }
        }
        if (target.takesAll()) {
          all.put(target.place(), target);
        }
      }
    }
    return hasSucceeded;
  }

  /**
   * Replicates the buckets that are newer than the site replication, and were never excluded.
   *
   * @return false if that failed for one of them
   */
  private boolean startNew(List<Bucket> candidates, Collection<ReplicationTarget> sites)
      throws IOException {
    var failed = new HashSet<String>();
    for (var bucket : candidates) {
      for (var target : buckets.missingTargets(bucket, sites)) {
        // The round may have waited long for a site, whose replication was stopped meanwhile.
        if (!buckets.getsAll(target)) {
          continue;
        }
        try {
          var _ = buckets.start(bucket, target, false);
          LOG.info("bucket {}: is replicated to {} too", bucket.name(), target.place());
        } catch (IOException | S3Exception failure) {
          var reason =
              failure instanceof S3Exception refusal
                  ? refusal.message()
                  : Failures.describe(failure);
          LOG.warn("bucket {}: is not replicated to {}: {}", bucket.name(), target.place(), reason);
          var pair = new BucketPair(bucket, target);
          failed.add(pair.id());
          refused.add(pair, reason, clock.instant());
          // From now on, neither site says that they are equal.
          replication.doubt(pair);
        }
      }
    }
    refused.retain(failed);
    return failed.isEmpty();
  }

  @Override
  public List<Worker> workers() {
    return Worker.Owner.all(() -> List.of(loop), reports, antiEntropy);
  }

  @Override
  public void close() {
    loop.close();
    antiEntropy.close();
    reports.close();
  }
}
