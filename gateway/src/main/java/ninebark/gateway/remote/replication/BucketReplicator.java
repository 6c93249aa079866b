package ninebark.gateway.remote.replication;

import java.io.IOException;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import ninebark.gateway.client.ListedVersion;
import ninebark.gateway.client.S3Client;
import ninebark.gateway.events.feed.ChangeRefusedException;
import ninebark.gateway.events.feed.Consumer;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.xml.XmlWriter;
import ninebark.gateway.protocol.document.AccessControlList;
import ninebark.gateway.protocol.document.ReplicationDocument;
import ninebark.gateway.protocol.document.ReplicationDocument.Rule;
import ninebark.gateway.protocol.document.TagSet;
import ninebark.gateway.protocol.replication.ReplicationFormat;
import ninebark.gateway.protocol.request.ReplicationHeader;
import ninebark.gateway.remote.copy.SourceBucket;
import ninebark.gateway.s3.backend.Limits;
import ninebark.gateway.s3.backend.StoredBytes;
import ninebark.gateway.s3.parameter.ReplicationStatus;
import ninebark.gateway.s3.targets.ReplicationProgress;
import ninebark.gateway.s3.targets.ReplicationTarget;
import ninebark.gateway.s3.targets.VersionStatuses;
import ninebark.metadata.AccountId;
import ninebark.metadata.Bucket;
import ninebark.metadata.Change;
import ninebark.metadata.DocumentName;
import ninebark.metadata.Index;
import ninebark.metadata.ObjectInfo;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Query;
import ninebark.metadata.Query.VersionName;
import ninebark.metadata.Requester;
import ninebark.metadata.Retention;
import ninebark.metadata.VersionId;
import ninebark.metadata.VersionSelector;
import ninebark.metadata.VersionState;
import ninebark.storagenode.ClientId;
import ninebark.storagenode.FairSemaphore;
import ninebark.storagenode.background.BandwidthLimit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replicates a bucket of this store, the source, to one target bucket. Its work comes from the
 * bucket's change feed ({@link Consumer}), and from comparisons that have found a difference
 * ({@link RangeRepair.Sender}). It remembers nothing between calls. For each change, it reads the
 * version as it is now and sends that, so retried and late changes are idempotent.
 *
 * <h2>States of a version</h2>
 *
 * <ul>
 *   <li><b>Pending.</b> A rule selects the version, and the target has not confirmed it. This
 *       status is not stored, because it follows from the cursor in the feed. If the target is
 *       unreachable or refuses the access key, the status stays, and the feed retries.
 *   <li><b>Completed.</b> The target has confirmed the version, which {@link VersionStatuses}
 *       stores.
 *   <li><b>Failed.</b> The fault concerns this version alone, so other keys go on. If the target
 *       has refused it or its bytes are unreadable, the feed retries it. If a KMS key is missing,
 *       if it would replace an object that was written at the target, or if a wrong clock has dated
 *       it after the current version, it leaves the feed and waits for a comparison. It becomes
 *       completed as soon as the target confirms it.
 * </ul>
 *
 * <h2>Requests to the target</h2>
 *
 * <ul>
 *   <li>A new version or delete marker travels through the {@link VersionSender}. Small ones share
 *       a request, and are sent one by one if that request is refused.
 *   <li>Changed tags, ACLs and locks are S3's own PUT requests. If the target lacks the version,
 *       the whole version is sent instead.
 *   <li>The removal of a version is a DELETE, if the rule asks for that. A DELETE also follows a
 *       slow copy whose version has disappeared meanwhile, because the copy may have arrived after
 *       the removal.
 *   <li>Nothing is sent for changes that replication itself has made, so two sites can replicate to
 *       each other. Nor is anything sent for lifecycle actions, because the target has rules of its
 *       own.
 * </ul>
 *
 * <p>Threads: safe.
 */
final class BucketReplicator implements Consumer, RangeRepair.Sender {
  private static final Logger LOG = LoggerFactory.getLogger(BucketReplicator.class);

  /** Memory for a request with several versions. */
  private static final int BATCH_KIB = 4 << 10;

  private static final int BAD_REQUEST = 400;
  private static final int FORBIDDEN = 403;
  private static final int NOT_FOUND = 404;
  private static final int METHOD_NOT_ALLOWED = 405;

  private static final Headers OVERRIDING_LOCKS =
      ReplicationHeader.VALUE.and(
          Headers.builder().add("x-amz-bypass-governance-retention", "true").build());

  /** Errors that every request gets. */
  private static final Set<String> SIGNATURE_ERRORS =
      Set.of("InvalidAccessKeyId", "SignatureDoesNotMatch", "RequestTimeTooSkewed");

  private static final String MISDATED =
      "a wrong clock has dated it after the current version of its key, which it would hide at the target";
  private static final String OTHER_OBJECT = "the target has another object with this version id";

  /** Time in which no other process takes over and replicates a deletion. */
  private static final long QUICK_NANOS = 100_000_000;

  /** Two sites that retry a change of the same version pause at random, so that one is last. */
  private static final long MAX_CONFLICT_PAUSE_MILLIS = 500;

  private final Index index;
  private final Bucket bucket;
  private final String arn;
  private final ReplicationDocument rules;
  private final S3Client targetClient;
  private final SourceBucket source;
  private final VersionSender sender;
  private final ReplicationProgress.Count count;
  private final int parallelCount;
  private final FairSemaphore memory;
  private final Resync resync;
  private final VersionStatuses statuses;

  /** Runs a step of the resync after gaps in the change feed. */
  interface Resync {
    void step(List<Gap> gaps) throws IOException, InterruptedException;
  }

  /**
   * @param kmsKeyNames returns the name of a KMS key at the target
   * @param targetClient writes to the store of the target
   * @param parallelCount the most keys whose versions are replicated at the same time
   * @param memory of all transfers to the place of the target, in KiB
   */
  BucketReplicator(
      Index index,
      Bucket bucket,
      ReplicationTarget target,
      ReplicationDocument rules,
      UnaryOperator<String> kmsKeyNames,
      S3Client targetClient,
      StoredBytes stored,
      ReplicationProgress.Count count,
      int parallelCount,
      FairSemaphore memory,
      BandwidthLimit throttle,
      Resync resync) {
    this.index = index;
    this.bucket = bucket;
    this.arn = target.arn();
    this.statuses = new VersionStatuses(index, bucket.id(), arn, rules, count.refused());
    this.rules = rules;
    this.targetClient = targetClient;
    this.count = count;
    this.parallelCount = parallelCount;
    this.memory = memory;
    this.resync = resync;
    this.source = new SourceBucket(bucket.name().value(), target.bucket(), true, "");
    this.sender =
        new VersionSender(
            index, bucket, stored, kmsKeyNames, target, targetClient, memory, throttle);
  }

  @Override
  public int batchCount(Change change) {
    if (change.version().equals(VersionId.NULL)) {
      return 1;
    }
    return switch (change.kind()) {
      case PUT, POST, COPY, ADD_DELETE_MARKER ->
          change.length() <= Limits.INLINE_BYTES ? ReplicationFormat.MAX_RECORDS : 1;
      default -> 1;
    };
  }

  @Override
  public int parallelCount() {
    return parallelCount;
  }

  /** A near store is busy with two groups, and more would take time from its clients. */
  @Override
  public int groupCount() {
    return Math.clamp(Math.ceilDiv(parallelCount, 4), 1, 8);
  }

  @Override
  public int receiveAll(List<Change> changes) throws IOException, InterruptedException {
    try {
      return copyChanges(changes);
    } catch (S3Client.RequestRefusedException refused) {
      if (!concernsObject(refused)) {
        throw refused;
      }
      var first = changes.getFirst();
      // Removals have no status, so each attempt would count them again.
      if (changes.size() == 1 && first.etag().isPresent()) {
        statuses.fail(new VersionName(first.key(), first.version()), refused.reason());
      } else if (changes.size() == 1 && count.refused().sum() == 0) {
        // So a comparison follows soon, and counts them.
        count.refused().increment();
      }
      // It is sent again, but other keys do not wait for it.
      throw new ChangeRefusedException(refused.getMessage());
    }
  }

  /** Returns true if the target works and knows the access key, but refuses one request. */
  private boolean concernsObject(S3Client.RequestRefusedException refused) {
    return refused.isOf(targetClient)
        && (refused.status() == BAD_REQUEST || refused.status() == FORBIDDEN)
        && !SIGNATURE_ERRORS.contains(refused.code());
  }

  private int copyChanges(List<Change> changes) throws IOException, InterruptedException {
    if (changes.size() == 1 && batchCount(changes.getFirst()) == 1) {
      return receive(changes.getFirst()) ? 1 : 0;
    }
    return copyOrThrow(
        changes.stream()
            .filter(change -> !isReplicated(change))
            .map(change -> new VersionName(change.key(), change.version()))
            .toList());
  }

  /**
   * Replicates versions. Small ones share one request, because requests take more time than bytes.
   *
   * @return the number of versions that the target has now
   * @throws ChangeRefusedException if a version cannot be read now. It has the status FAILED then
   */
  private int copyOrThrow(List<VersionName> versions) throws IOException, InterruptedException {
    if (versions.isEmpty()) {
      return 0;
    }
    long began = System.nanoTime();
    int copied = copyAll(versions);
    deleteLate(versions, began);
    return copied;
  }

  /**
   * Deletes replicated versions that arrived late, and whose versions no longer exist. If this
   * process stood still or was cut off, another process has taken over, and has replicated the
   * deletion already.
   */
  private void deleteLate(List<VersionName> versions, long beganNanos)
      throws IOException, InterruptedException {
    if (System.nanoTime() - beganNanos < QUICK_NANOS) {
      return;
    }
    for (var version : versions) {
      var found = find(version);
      if (found instanceof Query.Lookup.NoSuchKey<ObjectInfo>
          || found instanceof Query.Lookup.NoSuchVersion<ObjectInfo>) {
        var _ = delete(version.key(), version.id(), true);
      }
    }
  }

  private int copyAll(List<VersionName> versions) throws IOException, InterruptedException {
    var small = new ArrayList<VersionSender.Outgoing>();
    var others = new ArrayList<VersionName>();
    int copied = 0;
    memory.acquire(new ClientId(bucket.owner().value(), ""), BATCH_KIB);
    try {
      var found = index.query(new Query.ReadVersions(bucket.id(), versions));
      for (int i = 0; i < versions.size(); i++) {
        var version = versions.get(i);
        if (isDatedAfterCurrent(version, found.get(i))) {
          others.add(version);
        } else {
          small(version, found.get(i)).ifPresentOrElse(small::add, () -> others.add(version));
        }
      }
      if (sendTogether(small)) {
        copied = small.size();
        small.forEach(each -> count.add(each.length()));
        var sent = small.stream().map(each -> each.sent().name()).collect(Collectors.toSet());
        statuses.confirm(
            found.stream()
                .flatMap(each -> each.hit().stream())
                .map(Query.StoredObject::info)
                .filter(info -> sent.contains(new VersionName(info.key(), info.version())))
                .toList());
      } else {
        small.forEach(each -> others.add(each.sent().name()));
      }
    } finally {
      memory.release(BATCH_KIB);
    }
    for (var version : others) {
      copied += copyOne(version) ? 1 : 0;
    }
    return copied;
  }

  /** Returns the record of a version, if a rule selects it and it can share a request. */
  private Optional<VersionSender.Outgoing> small(
      VersionName version, Query.Lookup<Query.StoredObject> found) {
    return switch (found) {
      case Query.Lookup.Hit<Query.StoredObject>(var object) ->
          storageClass(object.info())
              .filter(_ -> VersionSender.isSmall(object) && !statuses.hasFailed(object.info()))
              .map(storageClass -> sender.small(object, storageClass));
      case Query.Lookup.DeleteMarker<Query.StoredObject>(_, var lastModified) ->
          Optional.of(sender.marker(version, lastModified))
              .filter(_ -> copiesMarker(version.key()));
      case Query.Lookup.NoSuchKey<Query.StoredObject> _,
          Query.Lookup.NoSuchVersion<Query.StoredObject> _ ->
          Optional.empty();
    };
  }

  /**
   * Returns the storage class of a version's copy at the target; empty if no rule selects the
   * version.
   */
  private Optional<String> storageClass(ObjectInfo info) {
    return rules
        .ruleFor(arn, info.key().value(), info.tags())
        .map(rule -> rule.storageClass().orElse(info.storageClass()));
  }

  private boolean copiesMarker(ObjectKey key) {
    return rules.ruleFor(arn, key.value(), List.of()).filter(Rule::copiesMarkers).isPresent();
  }

  /** Returns false if one of the versions was refused, or cannot be read. */
  private boolean sendTogether(List<VersionSender.Outgoing> small)
      throws IOException, InterruptedException {
    try {
      if (!small.isEmpty()) {
        sender.sendAll(small);
      }
      return true;
    } catch (S3Client.RequestRefusedException | ChangeRefusedException refused) {
      LOG.debug("{} versions are replicated one by one: {}", bucket.name(), refused.getMessage());
      return false;
    }
  }

  private static boolean isReplicated(Change change) {
    return change.requester().filter(Requester::isReplication).isPresent();
  }

  @Override
  public boolean receive(Change change) throws IOException, InterruptedException {
    if (isReplicated(change)) {
      return false;
    }
    return switch (change.kind()) {
      case PUT, POST, COPY, COMPLETE_UPLOAD, ADD_DELETE_MARKER ->
          !concernsOtherObject(change) && copy(new VersionName(change.key(), change.version()));
      case DELETE ->
          !concernsOtherObject(change) && delete(change.key(), change.version(), isBypass(change));
      case PUT_TAGS,
          DELETE_TAGS,
          PUT_ACL,
          PUT_RETENTION,
          PUT_LEGAL_HOLD,
          PUT_ANNOTATION,
          DELETE_ANNOTATION ->
          !concernsOtherObject(change) && update(change);
      // The other bucket has lifecycle rules and archives of its own.
      case EXPIRE,
          EXPIRE_BY_DELETE_MARKER,
          RESTORE,
          FINISH_RESTORE,
          END_RESTORE,
          TRANSITION,
          ARCHIVE,
          FAIL_REPLICATION ->
          false;
    };
  }

  @Override
  public void resync(List<Gap> gaps) throws IOException, InterruptedException {
    resync.step(gaps);
  }

  @Override
  public void send(List<VersionName> versions) throws IOException, InterruptedException {
    var _ = copyOrThrow(versions);
  }

  @Override
  public void delete(VersionName version, boolean isBypass)
      throws IOException, InterruptedException {
    var _ = delete(version.key(), version.id(), isBypass);
  }

  @Override
  public boolean wouldReplace(VersionState version) throws IOException, InterruptedException {
    var marker = listed(version.key(), version.id(), version.lastModified());
    return isOtherObject(version.object().map(ListedVersion::of).orElse(marker));
  }

  @Override
  public boolean isTargetFault(IOException failure) {
    return failure instanceof S3Client.RequestRefusedException refused && !concernsObject(refused);
  }

  /** Returns true if a change would reach another object, because neither has a version id. */
  private boolean concernsOtherObject(Change change) throws IOException, InterruptedException {
    if (!change.version().equals(VersionId.NULL)) {
      return false;
    }
    var version = new VersionName(change.key(), change.version());
    var inSource = find(version).hit().map(ListedVersion::of);
    boolean isOther =
        isOtherObject(inSource.orElse(listed(change.key(), change.version(), Instant.EPOCH)));
    if (isOther && inSource.isPresent()) {
      statuses.fail(version, OTHER_OBJECT);
    }
    return isOther;
  }

  /** Returns true if a version would replace an object that was written at the target. */
  private boolean isOtherObject(ListedVersion version) throws IOException, InterruptedException {
    try {
      var inTarget = head(version);
      return inTarget
              .header(ReplicationStatus.HEADER)
              .filter(ReplicationStatus.REPLICA::equals)
              .isEmpty()
          && !inTarget.header("etag").equals(Optional.of("\"" + version.etag() + "\""));
    } catch (S3Client.RequestRefusedException refused) {
      return switch (refused.status()) {
        // A delete marker is nothing to lose.
        case NOT_FOUND, METHOD_NOT_ALLOWED -> false;
        // It needs the key of a client, so it is no replicated version.
        case BAD_REQUEST -> true;
        default -> throw refused;
      };
    }
  }

  private S3Client.Response<?> head(ListedVersion version)
      throws IOException, InterruptedException {
    return targetClient.send(
        "HEAD", source.copyTarget(version, ""), Headers.EMPTY, BodyHandlers.discarding());
  }

  /** It is not known which site has the newer lock, so none is weakened. */
  @Override
  public void sendAttributes(ObjectInfo info, boolean isNewer)
      throws IOException, InterruptedException {
    var version = ListedVersion.of(info);
    var inTarget = head(version);
    if (isNewer && (!info.tags().isEmpty() || inTarget.header("x-amz-tagging-count").isPresent())) {
      put(info, "tagging=", TagSet.document(info.tags()));
    }
    if (isNewer && BucketVerifier.hasAcls(index, bucket) && !acl(info).equals(aclThere(version))) {
      setAcl(info);
    }
    if (info.lock().legalHold()
        && inTarget.header("x-amz-object-lock-legal-hold").filter("ON"::equals).isEmpty()) {
      setLegalHold(info);
    }
    if (isStronger(info, inTarget)) {
      setRetention(info, false);
    }
    try {
      sender.sendAnnotations(info);
    } catch (ChangeRefusedException unreadable) {
      statuses.fail(version.name(), unreadable.getMessage());
      throw unreadable;
    }
    var _ = succeed(info);
  }

  private Query.Lookup<ObjectInfo> find(VersionName version) throws IOException {
    return index.query(
        new Query.HeadObject(
            bucket.id(), version.key(), new VersionSelector.Exactly(version.id())));
  }

  private boolean copy(VersionName version) throws IOException, InterruptedException {
    long began = System.nanoTime();
    boolean isCopied = copyOne(version);
    deleteLate(List.of(version), began);
    return isCopied;
  }

  /** Replicates a version if a rule selects it and it still exists. */
  private boolean copyOne(VersionName copied) throws IOException, InterruptedException {
    var selector = new VersionSelector.Exactly(copied.id());
    var found = index.query(new Query.ReadObject(bucket.id(), copied.key(), selector));
    if (isDatedAfterCurrent(copied, found)) {
      if (found.hit().flatMap(object -> storageClass(object.info())).isPresent()) {
        statuses.fail(copied, MISDATED);
      }
      return false;
    }
    return switch (found) {
      case Query.Lookup.Hit<Query.StoredObject>(var object) -> {
        var storageClass = storageClass(object.info());
        yield storageClass.isPresent()
            && send(copied, object, storageClass.get())
            && succeed(object.info());
      }
      case Query.Lookup.DeleteMarker<Query.StoredObject>(_, var lastModified)
          when copiesMarker(copied.key()) -> {
        sender.send(sender.marker(copied, lastModified));
        count.add(0);
        yield true;
      }
      case Query.Lookup.DeleteMarker<Query.StoredObject> _,
          Query.Lookup.NoSuchKey<Query.StoredObject> _,
          Query.Lookup.NoSuchVersion<Query.StoredObject> _ ->
          false;
    };
  }

  /**
   * Returns true if the target, which orders versions by their dates, would make an old version
   * current. That needs a clock that was ahead before the bucket was replicated: since then, its
   * versions have other ids and ascending dates, and need no lookup.
   */
  private boolean isDatedAfterCurrent(VersionName name, Query.Lookup<Query.StoredObject> found)
      throws IOException {
    var version = VersionState.of(name.key(), found.map(Query.StoredObject::info));
    if (version.isEmpty() || name.id() instanceof VersionId.Imported) {
      return false;
    }
    return VersionState.of(name.key(), index.query(new Query.HeadObject(bucket.id(), name.key())))
        .filter(current -> current.lastModified().isBefore(version.get().lastModified()))
        .isPresent();
  }

  /** Stores that the target has confirmed a version. */
  private boolean succeed(ObjectInfo info) throws IOException {
    statuses.confirm(List.of(info));
    return true;
  }

  private static ListedVersion listed(ObjectKey key, VersionId marker, Instant lastModified) {
    return new ListedVersion(key.value(), marker.text(), true, "", 0, lastModified, "");
  }

  private boolean send(VersionName version, Query.StoredObject object, String storageClass)
      throws IOException, InterruptedException {
    try {
      sender.send(object, storageClass);
      count.add(object.info().length());
      return true;
    } catch (VersionSender.MissingKeyException missing) {
      // All objects may have this key, so they must not wait in the feed. A resync retries them.
      statuses.fail(version, missing.getMessage());
      return false;
    } catch (ChangeRefusedException unsent) {
      statuses.fail(version, unsent.getMessage());
      throw unsent;
    }
  }

  private static boolean isBypass(Change change) {
    return change
        .detail()
        .filter(detail -> detail instanceof Change.Detail.Retained(_, var may) && may)
        .isPresent();
  }

  /**
   * @param isBypass true if a user with the right to do so may have overridden a retention here
   */
  private boolean delete(ObjectKey key, VersionId id, boolean isBypass)
      throws IOException, InterruptedException {
    if (rules.ruleFor(arn, key.value(), List.of()).filter(Rule::copiesDeletions).isEmpty()) {
      return false;
    }
    var target = source.copyTarget(listed(key, id, Instant.EPOCH), "");
    try {
      var _ =
          targetClient.send("DELETE", target, ReplicationHeader.VALUE, BodyHandlers.discarding());
    } catch (S3Client.RequestRefusedException refused) {
      if (refused.status() != FORBIDDEN) {
        throw refused;
      }
      if (bucket.documents().contains(DocumentName.MFA_DELETE)) {
        // The other bucket has that setting too, and no store has a code.
        count.refused().increment();
        return false;
      }
      if (!isBypass) {
        throw refused;
      }
      var _ = targetClient.send("DELETE", target, OVERRIDING_LOCKS, BodyHandlers.discarding());
    }
    return true;
  }

  /**
   * Replicates the tags, the ACL, the lock or an annotation of a version. The last writer wins,
   * which here is the site whose change arrives last.
   */
  private boolean update(Change change) throws IOException, InterruptedException {
    var version = new VersionName(change.key(), change.version());
    var found = find(version).hit();
    if (found.isEmpty() && isBypass(change)) {
      // The retention was ended for the deletion that follows, which the target would refuse.
      return delete(version.key(), version.id(), true);
    }
    var rule = found.flatMap(info -> rules.ruleFor(arn, change.key().value(), info.tags()));
    if (rule.isEmpty()
        || (ReplicationStatus.isReplica(found.get()) && !rule.get().hasReplicaModifications())) {
      return false;
    }
    var info = found.get();
    try {
      update(change, info);
      // If both sites have sent a change at the same time, each has the other site's change now.
      for (var now = find(version).hit();
          now.isPresent() && !now.get().equals(info);
          now = find(version).hit()) {
        Thread.sleep(ThreadLocalRandom.current().nextLong(MAX_CONFLICT_PAUSE_MILLIS));
        info = find(version).hit().orElse(now.get());
        update(change, info);
      }
    } catch (S3Client.RequestRefusedException refused) {
      if (refused.status() != NOT_FOUND) {
        throw refused;
      }
      return copy(version);
    }
    if (statuses.hasFailed(info)) {
      // Another change of it may have been refused.
      sendAttributes(info, true);
    }
    return true;
  }

  private void update(Change change, ObjectInfo info) throws IOException, InterruptedException {
    switch (change.kind()) {
      case PUT_TAGS, DELETE_TAGS -> put(info, "tagging=", TagSet.document(info.tags()));
      case PUT_ACL -> setAcl(info);
      case PUT_ANNOTATION, DELETE_ANNOTATION ->
          sender.sendAnnotation(
              info, ((Change.Detail.Annotation) change.detail().orElseThrow()).name());
      case PUT_RETENTION -> setRetention(info, isBypass(change));
      default -> setLegalHold(info);
    }
  }

  private static AccessControlList acl(ObjectInfo info) {
    return new AccessControlList(info.owner(), info.grants());
  }

  private AccessControlList aclThere(ListedVersion version)
      throws IOException, InterruptedException {
    return AccessControlList.parse(targetClient.document(source.copyTarget(version, "acl=")));
  }

  private void setAcl(ObjectInfo info) throws IOException, InterruptedException {
    put(info, "acl=", acl(info).document(AccountId::value));
  }

  private static Instant retainedUntil(S3Client.Response<?> copy) {
    return copy.header("x-amz-object-lock-retain-until-date")
        .map(Instant::parse)
        .orElse(Instant.MIN);
  }

  private static boolean isCompliance(S3Client.Response<?> copy) {
    return copy.header("x-amz-object-lock-mode").filter("COMPLIANCE"::equals).isPresent();
  }

  /**
   * Returns true if a version is retained for longer than its copy at the target, or as long and
   * more strictly.
   */
  private static boolean isStronger(ObjectInfo info, S3Client.Response<?> copy) {
    var until = retainedUntil(copy);
    return info.lock()
        .retention()
        .filter(each ->
            each.until().isAfter(until)
                || (each.until().equals(until)
                    && each.mode() == Retention.Mode.COMPLIANCE
                    && !isCompliance(copy)))
        .isPresent();
  }

  /**
   * @param mayShorten true if a user with the right to do so has changed it
   */
  private void setRetention(ObjectInfo info, boolean mayShorten)
      throws IOException, InterruptedException {
    var xml = XmlWriter.document("Retention", 256);
    info.lock()
        .retention()
        .ifPresent(each ->
            xml.text("Mode", each.mode().name()).text("RetainUntilDate", each.until().toString()));
    var document = xml.close("Retention").bytes();
    var version = ListedVersion.of(info);
    var target = source.copyTarget(version, "retention=");
    try {
      var _ = targetClient.send("PUT", target, ReplicationHeader.VALUE, document);
    } catch (S3Client.RequestRefusedException refused) {
      if (refused.status() != FORBIDDEN) {
        throw refused;
      }
      var inTarget = head(version);
      if (!isCompliance(inTarget) && (mayShorten || isStronger(info, inTarget))) {
        var _ = targetClient.send("PUT", target, OVERRIDING_LOCKS, document);
      } else if (isStronger(info, inTarget)) {
        throw refused;
      }
    }
  }

  private void setLegalHold(ObjectInfo info) throws IOException, InterruptedException {
    put(
        info,
        "legal-hold=",
        XmlWriter.document("LegalHold", 256)
            .text("Status", info.lock().legalHold() ? "ON" : "OFF")
            .close("LegalHold"));
  }

  private void put(ObjectInfo info, String setting, XmlWriter document)
      throws IOException, InterruptedException {
    var target = source.copyTarget(ListedVersion.of(info), setting);
    var _ = targetClient.send("PUT", target, ReplicationHeader.VALUE, document.bytes());
  }
}
