package ninebark.gateway.remote.replication;

import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import ninebark.gateway.events.feed.ChangeSender;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.http.xml.XmlElement;
import ninebark.gateway.http.xml.XmlReader;
import ninebark.gateway.http.xml.XmlWriter;
import ninebark.gateway.protocol.document.StoredReplication;
import ninebark.gateway.s3.targets.ReplicationTarget;
import ninebark.gateway.s3.targets.ReplicationTargets;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketId;
import ninebark.metadata.Command;
import ninebark.metadata.DocumentName;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.Versioning;
import ninebark.metadata.snapshot.SnapshotNames;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.background.Worker;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Enables and disables replication per bucket. Site replication also includes new buckets. Threads:
 * safe.
 */
public final class ReplicatedBuckets implements Worker.Owner, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicatedBuckets.class);
  private static final int BUCKETS_PAGE = 1_000;

  /** Id of the rules that replicate whole buckets to a second site. */
  static final String REPLICA_RULE = "ninebark-replicate";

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
  private final ReplicationTargets targets;
  private final Replication replication;
  private final IdentityReplication identities;

  private final AntiEntropy antiEntropy;
  private final ReplicationReports reports;
  private final BackgroundLoop loop =
      new BackgroundLoop("replication of new buckets", Cost.CONSTANT, INTERVAL, this::run);

  /** Written before the loop starts. */
  private BooleanSupplier isBackgroundLeader = () -> false;

  /**
   * @param replication sends the changes
   * @param identities are replicated with all buckets
   */
  public ReplicatedBuckets(
      Index index,
      ReplicationTargets targets,
      Replication replication,
      IdentityReplication identities,
      InstantSource clock,
      MeterRegistry meters) {
    this.index = index;
    this.targets = targets;
    this.replication = replication;
    this.identities = identities;

    this.antiEntropy = new AntiEntropy(index, targets, replication, identities, clock, meters);
    this.reports = new ReplicationReports(index, identities, antiEntropy, targets);
  }

  /**
   * Starts to replicate new buckets and changed settings.
   *
   * @param isBackgroundLeader returns true while this process does so
   */
  public void start(BooleanSupplier isBackgroundLeader) {
    this.isBackgroundLeader = isBackgroundLeader;
    identities.start(isBackgroundLeader);
    reports.start(isBackgroundLeader);
    antiEntropy.start(isBackgroundLeader);
    loop.start();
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
    var others = new ArrayList<Bucket>();
    var from = new BucketId(0);
    var page = List.<Bucket>of();
    do {
      if (!isBackgroundLeader.getAsBoolean()) {
        return INTERVAL;
      }
      page = index.query(new Query.ListAllBuckets(from, BUCKETS_PAGE));
      for (var bucket : page) {
        from = new BucketId(bucket.id().value() + 1);
        if (bucket.isReplicated()) {
          hasSucceeded &= copySettings(bucket, all);
        }
        if (!bucket.name().equals(SnapshotNames.BUCKET) && !bucket.isHeld()) {
          others.add(bucket);
        }
      }
    } while (page.size() == BUCKETS_PAGE);
    identities.set(all.values());
    if (!all.isEmpty()) {
      for (var bucket : others) {
        hasSucceeded &= startNew(bucket, all);
      }
    }
    var least = hasSucceeded ? INTERVAL : LONG_INTERVAL;
    var pause = PAUSE_PER_BUCKET.multipliedBy(others.size());
    return pause.compareTo(least) > 0 ? pause : least;
  }

  /**
   * @param all receives the targets that take all buckets, by their places
   * @return as {@link Replication#copySettings}
   */
  private boolean copySettings(Bucket bucket, Map<String, ReplicationTarget> all)
      throws IOException, InterruptedException {
    boolean hasSucceeded = true;
    var active = new HashMap<String, XmlElement>();
    rules(bucket, _ -> true).forEach(rule -> active.put(rule.target(), rule.element()));
    for (var target : targets.of(bucket.id())) {
      var rule = Optional.ofNullable(active.get(target.arn()));
      if (rule.isPresent()) {
        // The rules of S3's clients replicate only objects.
        if (rule.get().optional("ID").filter(REPLICA_RULE::equals).isPresent()
            && !bucket.isHeld()) {
          hasSucceeded &= replication.copySettings(bucket, target);
        }
        if (target.takesAll()) {
          all.put(target.place(), target);
        }
      }
    }
    return hasSucceeded;
  }

  /**
   * Replicates a bucket that is newer than the site replication, and was never excluded.
   *
   * @return false if that failed
   */
  private boolean startNew(Bucket bucket, Map<String, ReplicationTarget> all) throws IOException {
    boolean hasSucceeded = true;
    var known =
        targets.of(bucket.id()).stream()
            .map(ReplicationTarget::place)
            .collect(Collectors.toUnmodifiableSet());
    for (var place : all.entrySet()) {
      if (!known.contains(place.getKey())) {
        try {
          var _ = start(bucket, place.getValue().of(bucket.name().value()), false);
          LOG.info("bucket {}: is replicated to {} too", bucket.name(), place.getKey());
        } catch (IOException | S3Exception refused) {
          LOG.warn(
              "bucket {}: is not replicated to {}: {}",
              bucket.name(),
              place.getKey(),
              refused + "");
          hasSucceeded = false;
        }
      }
    }
    return hasSucceeded;
  }

  /** Returns the targets of a bucket; none if it is not replicated. */
  public List<ReplicationTarget> targetsOf(Bucket bucket) throws IOException {
    return bucket.isReplicated() ? targets.of(bucket.id()) : List.of();
  }

  /**
   * Replicates a bucket, with what it contains already. Returns sentences about omitted settings.
   */
  public List<String> start(Bucket bucket, ReplicationTarget target) throws IOException {
    return start(bucket, target, true);
  }

  /**
   * @param isRequested true if an operator sees which settings stay different
   */
  private List<String> start(Bucket bucket, ReplicationTarget target, boolean isRequested)
      throws IOException {
    var others = rules(bucket, rule -> !rule.equals(target.arn()));
    for (var other : targets.of(bucket.id())) {
      if (others.stream().anyMatch(rule -> rule.target().equals(other.arn()))) {
        throw new IOException(
            "it is replicated to %s already; if that has moved, end it with 'ninebark replicate stop --buckets %s --to %s'"
                .formatted(
                    ReplicationTarget.address(other.arn()), bucket.name(), other.endpoint()));
      }
    }
    var omitted = replication.createBucket(bucket, target, isRequested);
    targets.add(bucket, target);
    if (bucket.versioning() != Versioning.ENABLED) {
      change(new Command.SetVersioning(bucket.id(), Versioning.ENABLED));
    }
    others.add(new Rule(rule(target), target.arn()));
    set(bucket, others, Set.of(target.arn()));
    identities.add(target);
    return omitted;
  }

  /**
   * Disables the replication of a bucket.
   *
   * @param endpoint of the only store that gets no more; empty for all
   */
  public void stop(Bucket bucket, String endpoint) throws IOException {
    var ended =
        targets.of(bucket.id()).stream()
            .filter(each -> each.endpoint().toString().equals(endpoint))
            .map(ReplicationTarget::arn)
            .toList();
    set(bucket, rules(bucket, rule -> !endpoint.isEmpty() && !ended.contains(rule)), Set.of());
    // If other buckets still go there, the next round adds the store again.
    for (var target : targets.of(bucket.id())) {
      if (endpoint.isEmpty() || ended.contains(target.arn())) {
        identities.remove(target.endpoint());
        SettingsReplication.forget(index, bucket, target);
      }
    }
  }

  /**
   * A rule as it was written.
   *
   * @param target ARN of the target that its destination means
   */
  private record Rule(XmlElement element, String target) {}

  /** Returns the rules whose targets the condition selects. */
  private List<Rule> rules(Bucket bucket, Predicate<String> isSelected) throws IOException {
    return index.query(new Query.ReadDocument(bucket.id(), DocumentName.REPLICATION)).stream()
        .map(StoredReplication::of)
        .flatMap(
            stored ->
                stored.elements().stream()
                    .map(rule -> new Rule(rule, stored.target(destination(rule)))))
        .filter(rule -> isSelected.test(rule.target()))
        .collect(Collectors.toCollection(ArrayList::new));
  }

  private static String destination(XmlElement rule) {
    return rule.child("Destination").orElseThrow().required("Bucket");
  }

  /**
   * Sets the rules of a bucket.
   *
   * @param complete the destinations that also get what exists already
   */
  private void set(Bucket bucket, List<Rule> rules, Set<String> complete) throws IOException {
    if (rules.isEmpty()) {
      change(new Command.SetReplication(bucket.id(), "", Set.of(), Set.of()));
      return;
    }
    var document = XmlWriter.document("ReplicationConfiguration", 1024).text("Role", "");
    rules.forEach(rule -> document.element(rule.element()));
    var named =
        rules.stream()
            .filter(rule -> !rule.target().equals(destination(rule.element())))
            .map(Rule::target)
            .distinct()
            .toList();
    var stored = new StoredReplication(named, document.close("ReplicationConfiguration").string());
    var all = rules.stream().map(Rule::target).collect(Collectors.toUnmodifiableSet());
    change(new Command.SetReplication(bucket.id(), stored.text(), all, complete));
  }

  /** Returns a rule that replicates everything, except what lifecycle rules do. */
  private static XmlElement rule(ReplicationTarget target) {

    return XmlReader.read(
        """
        <Rule><ID>%s</ID><Status>Enabled</Status><Priority>1</Priority>\
        <DeleteMarkerReplication><Status>Enabled</Status></DeleteMarkerReplication>\
        <DeleteReplication><Status>Enabled</Status></DeleteReplication>\
        <ExistingObjectReplication><Status>Enabled</Status></ExistingObjectReplication>\
        <SourceSelectionCriteria><ReplicaModifications><Status>Enabled</Status>\
        </ReplicaModifications></SourceSelectionCriteria>\
        <Filter><Prefix></Prefix></Filter><Destination><Bucket>%s</Bucket></Destination></Rule>\
        """
            .formatted(REPLICA_RULE, target.arn())
            .getBytes(StandardCharsets.UTF_8));
  }

  private void change(Command<Reply.ChangeBucket> command) throws IOException {
    switch (index.submit(command)) {
      case Reply.ChangeBucket.Changed _ -> {}
      case Reply.ChangeBucket.NoSuchBucket _ -> throw new IOException("it was deleted");
      case Reply.ChangeBucket.TooManyDocuments(var limit) ->
          throw new IOException("it has reached the limit of " + limit + " settings");
      case Reply.ChangeBucket.InvalidBucketState _ ->
          throw new IOException(
              command instanceof Command.SetVersioning
                  ? "it cannot have versioning while it is migrated from another store"
                  : "its versioning is not enabled");
    }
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
