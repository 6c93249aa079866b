package ninebark.gateway.remote.replication;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import ninebark.gateway.http.xml.XmlElement;
import ninebark.gateway.http.xml.XmlReader;
import ninebark.gateway.http.xml.XmlWriter;
import ninebark.gateway.protocol.document.StoredReplication;
import ninebark.gateway.s3.targets.ReplicationTarget;
import ninebark.gateway.s3.targets.ReplicationTargets;
import ninebark.metadata.AllBuckets;
import ninebark.metadata.Bucket;
import ninebark.metadata.Command;
import ninebark.metadata.DocumentName;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.SettingTimes;
import ninebark.metadata.Versioning;

/** Enables and disables replication per bucket. Threads: safe. */
public final class ReplicatedBuckets {
  /** Id of the rules that replicate whole buckets to a second site. */
  static final String REPLICATION_RULE = "ninebark-replicate";

  private static final String MIGRATING =
      "it cannot have versioning while it is migrated from another store";

  private final Index index;
  private final ReplicationTargets targets;
  private final Replication replication;
  private final IdentityReplication identities;

  ReplicatedBuckets(
      Index index,
      ReplicationTargets targets,
      Replication replication,
      IdentityReplication identities) {
    this.index = index;
    this.targets = targets;
    this.replication = replication;
    this.identities = identities;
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
  List<String> start(Bucket bucket, ReplicationTarget target, boolean isRequested)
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
    if (bucket.hasOrigin() && bucket.versioning() != Versioning.ENABLED) {
      throw new IOException(MIGRATING);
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
   * Returns the targets at those sites to which a bucket is neither replicated nor was stopped. A
   * start saves the target before the rules, so the target of a bucket that never had rules shows
   * only that a start was interrupted.
   */
  List<ReplicationTarget> missingTargets(Bucket bucket, Collection<ReplicationTarget> sites)
      throws IOException {
    boolean hasHadRules =
        bucket.isReplicated()
            || SettingTimes.parse(
                    index.query(new Query.ReadDocument(bucket.id(), SettingTimes.DOCUMENT)))
                .byKind()
                .containsKey(DocumentName.REPLICATION.kind());
    var decided =
        targets.of(bucket.id()).stream()
            .filter(target -> hasHadRules || !target.takesAll())
            .map(ReplicationTarget::place)
            .toList();
    return sites.stream()
        .filter(site -> !decided.contains(site.place()))
        .map(site -> site.of(bucket.name().value()))
        .toList();
  }

  /** Saves the targets to which a bucket would be replicated, so that it counts as stopped. */
  private void exclude(Bucket bucket, Predicate<ReplicationTarget> isSelected) throws IOException {
    var sites = new HashMap<String, ReplicationTarget>();
    for (var other : AllBuckets.withDocument(index, DocumentName.REPLICATION)) {
      targets.of(other.id()).stream()
          .filter(isSelected.and(ReplicationTarget::takesAll))
          .forEach(target -> sites.put(target.place(), target));
    }
    for (var target : missingTargets(bucket, sites.values())) {
      targets.addUntested(bucket, target);
    }
  }

  /**
   * Disables the replication of a bucket, or the attempts to start it.
   *
   * @param endpoint of the only store that gets no more; empty for all
   */
  public void stop(Bucket bucket, String endpoint) throws IOException {
    Predicate<ReplicationTarget> isSelected =
        target -> endpoint.isEmpty() || target.place().equals(endpoint);
    if (targets.of(bucket.id()).stream().noneMatch(isSelected)) {
      exclude(bucket, isSelected);
    }
    var ended =
        targets.of(bucket.id()).stream().filter(isSelected).map(ReplicationTarget::arn).toList();
    set(bucket, rules(bucket, rule -> !endpoint.isEmpty() && !ended.contains(rule)), Set.of());
    // If other buckets still go there, the next round adds the store again.
    for (var target : targets.of(bucket.id())) {
      if (ended.contains(target.arn())) {
        identities.remove(target.endpoint());
        SettingsReplication.forget(index, bucket, target);
        // Targets stay, and the owner of a bucket can name its target in a new rule. That must not
        // send all users and buckets to this site again.
        if (target.takesAll() && !getsAll(target)) {
          targets.limitToOwnBuckets(target.place());
        }
      }
    }
  }

  /** Returns true if any bucket has a rule for a target that takes all buckets to this site. */
  boolean getsAll(ReplicationTarget site) throws IOException {
    // The bucket of the target itself usually answers this, without a list of all.
    var own = index.findBucket(site.bucket());
    if (own.isPresent() && sendsAll(own.get(), site)) {
      return true;
    }
    for (var bucket : AllBuckets.withDocument(index, DocumentName.REPLICATION)) {
      if (sendsAll(bucket, site)) {
        return true;
      }
    }
    return false;
  }

  private boolean sendsAll(Bucket bucket, ReplicationTarget site) throws IOException {
    var arns =
        targetsOf(bucket).stream()
            .filter(target -> target.takesAll() && target.place().equals(site.place()))
            .map(ReplicationTarget::arn)
            .toList();
    return !arns.isEmpty() && !rules(bucket, arns::contains).isEmpty();
  }

  /**
   * A rule as it was written.
   *
   * @param target ARN of the target that its destination means
   */
  record Rule(XmlElement element, String target) {}

  /** Returns the rules whose targets the condition selects. */
  List<Rule> rules(Bucket bucket, Predicate<String> isSelected) throws IOException {
    return index.query(new Query.ReadDocument(bucket.id(), DocumentName.REPLICATION)).stream()
        .map(StoredReplication::of)
        .flatMap(stored ->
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
            .formatted(REPLICATION_RULE, target.arn())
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
                  ? MIGRATING
                  : "its versioning is not enabled");
    }
  }
}
