package ninebark.gateway.remote.backup;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.http.HttpRequest.BodyPublisher;
import java.net.http.HttpResponse.BodyHandler;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import ninebark.gateway.client.KeyListing;
import ninebark.gateway.client.ListedVersion;
import ninebark.gateway.client.ParallelKeys;
import ninebark.gateway.client.S3Client;
import ninebark.gateway.events.feed.Consumer;
import ninebark.gateway.events.feed.ResyncSteps;
import ninebark.gateway.events.feed.ResyncSteps.Cursor;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.PercentCoding;
import ninebark.gateway.protocol.document.ReplicationDocument;
import ninebark.gateway.protocol.document.ReplicationDocument.Rule;
import ninebark.gateway.protocol.document.TagSet;
import ninebark.gateway.remote.copy.ObjectUpload;
import ninebark.gateway.remote.copy.SourceBucket;
import ninebark.gateway.remote.copy.SourceStream;
import ninebark.gateway.remote.copy.Throttle;
import ninebark.gateway.remote.copy.VersionCopier;
import ninebark.gateway.s3.targets.ReplicationProgress;
import ninebark.gateway.s3.targets.ReplicationTarget;
import ninebark.gateway.s3.targets.ReplicationTarget.Form.Backup;
import ninebark.gateway.s3.targets.VersionStatuses;
import ninebark.metadata.Bucket;
import ninebark.metadata.Change;
import ninebark.metadata.Index;
import ninebark.metadata.ObjectInfo;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Query;
import ninebark.metadata.VersionId;
import ninebark.metadata.VersionSelector;
import ninebark.metadata.VersionState;
import ninebark.storagenode.ClientId;
import ninebark.storagenode.FairSemaphore;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the backup of a bucket up to date. The newest object of each key there is always that of
 * this store. If the other bucket has versioning, it also has the older versions. Threads: safe.
 */
public final class BucketBackup implements Consumer {
  private static final Logger LOG = LoggerFactory.getLogger(BucketBackup.class);
  private static final int KEYS_IN_PARALLEL = 8;
  private static final int BAD_REQUEST = 400;
  private static final int NOT_FOUND = 404;
  private static final int PRECONDITION_FAILED = 412;

  private final Index index;
  private final Bucket bucket;
  private final String arn;
  private final ReplicationDocument rules;
  private final Function<ObjectInfo, Headers> kmsKeys;
  private final S3Client sourceClient;
  private final BackupFolder folder;
  private final Backup form;
  private final boolean hasVersions;
  private final ReplicationProgress.Count count;
  private final FairSemaphore memory;
  private final Throttle throttle;
  private final ResyncSteps steps;
  private final VersionStatuses statuses;
  private final SourceBucket source;

  /**
   * @param kmsKeys returns the headers that give a copy the KMS key of an object
   * @param sourceClient reads this store
   * @param folder the backup of this store
   * @param form how the target keeps this bucket
   * @param hasVersions true if the other bucket has versioning
   * @param count counts the copies
   * @param memory of all copies to the place of the target, in KiB
   */
  public BucketBackup(
      Index index,
      Bucket bucket,
      ReplicationTarget target,
      ReplicationDocument rules,
      Function<ObjectInfo, Headers> kmsKeys,
      S3Client sourceClient,
      BackupFolder folder,
      Backup form,
      boolean hasVersions,
      ReplicationProgress.Count count,
      FairSemaphore memory,
      Throttle throttle,
      ResyncSteps steps) {
    this.index = index;
    this.bucket = bucket;
    this.arn = target.arn();
    this.statuses = new VersionStatuses(index, bucket.id(), arn, rules, count.refused());
    this.rules = rules;
    this.kmsKeys = kmsKeys;
    this.sourceClient = sourceClient;
    this.folder = folder;
    this.form = form;
    this.hasVersions = hasVersions;
    this.count = count;
    this.memory = memory;
    this.throttle = throttle;
    this.steps = steps;
    this.source = new SourceBucket(bucket.name().value(), target.bucket(), true, "");
  }

  @Override
  public boolean receive(Change change) throws IOException, InterruptedException {
    return switch (change.kind()) {
      case PUT, POST, COPY, COMPLETE_UPLOAD -> copy(change.key(), change.version());
      case ADD_DELETE_MARKER, EXPIRE_BY_DELETE_MARKER -> update(change);
      case DELETE, EXPIRE -> {
        boolean isDeleted = delete(change.key(), change.version());
        yield update(change) || isDeleted;
      }
      case PUT_TAGS, DELETE_TAGS -> updateTags(change.key());
      // The lock is as it was when the object was written.
      case PUT_RETENTION,
          PUT_LEGAL_HOLD,
          PUT_ACL,
          PUT_ANNOTATION,
          DELETE_ANNOTATION,
          RESTORE,
          FINISH_RESTORE,
          END_RESTORE,
          TRANSITION,
          ARCHIVE,
          FAIL_REPLICATION ->
          false;
    };
  }

  /** Copies what the backup lacks, and marks as deleted what was deleted here meanwhile. */
  @Override
  public void resync(List<Gap> gaps) throws IOException, InterruptedException {
    if (steps.isFirst()) {
      LOG.info("backup of bucket {} to {}: comparing both buckets", bucket.name(), arn);
    }
    var from = steps.cursor();
    var copied = new AtomicLong(from.copiedCount());
    var refused = new AtomicLong(from.refusedCount());
    if (!from.isInTarget()) {
      var pausedAfter =
          forEachKey(
              new KeyListing(sourceClient, bucket.name().value(), "", true, from.after()),
              versions ->
                  () -> {
                    copied.addAndGet(copyAll(versions));
                    refused.addAndGet(
                        statuses.countFailed(versions.stream().map(ListedVersion::name).toList()));
                  });
      if (pausedAfter.isPresent()) {
        steps.pauseAt(new Cursor(false, pausedAfter.get(), copied.get(), refused.get()));
        return;
      }
    }
    var after = from.isInTarget() ? from.after() : "";
    var pausedAfter =
        forEachKey(
            new KeyListing(folder.store(), folder.bucket(), form.prefix(), false, after),
            copies -> () -> markIfDeleted(copies.getFirst().key()));
    if (pausedAfter.isPresent()) {
      steps.pauseAt(new Cursor(true, pausedAfter.get(), copied.get(), refused.get()));
      return;
    }
    count.refused().set(refused.get());
    LOG.info("backup of bucket {} to {}: {} existing versions copied", bucket.name(), arn, copied);
  }

  /**
   * Works on the keys of a listing until the time of the step is up.
   *
   * @return the last finished key; empty at the end of the listing
   */
  private Optional<String> forEachKey(
      KeyListing listing, Function<List<ListedVersion>, ParallelKeys.Work> work)
      throws IOException, InterruptedException {
    try (var keys = new ParallelKeys(KEYS_IN_PARALLEL)) {
      var key = listing.nextKey();
      for (; !key.isEmpty(); key = listing.nextKey()) {
        keys.start(work.apply(key));
        if (steps.isTimeUp()) {
          break;
        }
      }
      keys.finish();
      return key.stream().findFirst().map(ListedVersion::key);
    }
  }

  /** Marks an object of the backup as deleted if this store no longer has its key. */
  private void markIfDeleted(String copy) throws IOException, InterruptedException {
    var key = new ObjectKey(copy.substring(form.prefix().length()));
    if (!copy.startsWith(form.folder() + BackupFolder.OWN) && newest(key).isEmpty()) {
      var _ = update(key);
    }
  }

  /**
   * @param versions all versions of a key, newest first
   */
  private long copyAll(List<ListedVersion> versions) throws IOException, InterruptedException {
    long copied = 0;
    var key = new ObjectKey(versions.getFirst().key());
    // Behind a delete marker, single copies do not find what the backup has.
    var known = hasVersions && versions.getFirst().isMarker() ? newestCopy(key) : Instant.MIN;
    for (var version : versions.reversed()) {
      if (!version.isMarker()
          && version.lastModified().isAfter(known)
          && copy(key, VersionId.parse(version.id()).orElseThrow())) {
        copied++;
      }
    }
    boolean _ = update(key) || updateTags(key);
    return copied;
  }

  /** Returns the original time of the last copy of a key, also if it is marked as deleted. */
  private Instant newestCopy(ObjectKey key) throws IOException, InterruptedException {
    var last = copies(key).stream().findFirst();
    return last.isEmpty() ? Instant.MIN : describe(key, last.get()).original().lastModified();
  }

  /** Returns the versions of a key in the backup without delete markers, newest first. */
  private List<ListedVersion> copies(ObjectKey key) throws IOException, InterruptedException {
    var name = form.prefix() + key.value();
    try {
      return new KeyListing(folder.store(), folder.bucket(), name, true)
          .nextKey().stream().filter(copy -> !copy.isMarker() && copy.key().equals(name)).toList();
    } catch (S3Client.RequestRefusedException refused) {
      if (refused.status() == BAD_REQUEST && isImpossible(key)) {
        return List.of();
      }
      throw refused;
    }
  }

  private KeptVersion describe(ObjectKey key, ListedVersion copy)
      throws IOException, InterruptedException {
    return KeptVersion.of(
        copy,
        folder.store().send("HEAD", path(key, copy), Headers.EMPTY, BodyHandlers.discarding()));
  }

  private String path(ObjectKey key, ListedVersion copy) {
    return path(key) + "?versionId=" + PercentCoding.encode(copy.id());
  }

  private Optional<ObjectInfo> newest(ObjectKey key) throws IOException {
    return index.query(new Query.HeadObject(bucket.id(), key, VersionSelector.CURRENT)).hit();
  }

  /** Copies a version, unless the backup has it or a newer one. */
  private boolean copy(ObjectKey key, VersionId id) throws IOException, InterruptedException {
    var found =
        index
            .query(new Query.HeadObject(bucket.id(), key, new VersionSelector.Exactly(id)))
            .hit()
            .filter(info -> rules.ruleFor(arn, key.value(), info.tags()).isPresent());
    if (found.filter(KeptVersion::isIn).isPresent()) {
      statuses.fail(
          VersionState.of(found.get()),
          "its metadata says that it is a copy in the backup of another store");
      return false;
    }
    if (found.isEmpty()
        || (!hasVersions && newest(key).filter(each -> each.version().equals(id)).isEmpty())) {
      return false;
    }
    var version = ListedVersion.of(found.get());
    var inTarget = find(key);
    boolean hasNewer =
        inTarget
            .map(KeptVersion::original)
            .filter(kept -> !kept.lastModified().isBefore(version.lastModified()))
            .isPresent();
    if (inTarget.filter(kept -> kept.isOf(version)).isPresent()) {
      statuses.confirm(List.of(found.get()));
    }
    return !hasNewer && write(found.get());
  }

  /** Backups that are here are not copied on, because two stores may have those of each other. */
  private Optional<Rule> rule(ObjectKey key, ObjectInfo info) {
    return KeptVersion.isIn(info) ? Optional.empty() : rules.ruleFor(arn, key.value(), info.tags());
  }

  /** Follows a deletion, unless the key was written since: those versions follow in their order. */
  private boolean update(Change deletion) throws IOException, InterruptedException {
    return newest(deletion.key())
            .filter(each -> each.lastModified().isAfter(deletion.time()))
            .isEmpty()
        && update(deletion.key());
  }

  /** Makes the newest object of a key in the backup equal to the newest one here. */
  private boolean update(ObjectKey key) throws IOException, InterruptedException {
    var inSource = newest(key);
    var inTarget = find(key);
    if (inSource.isPresent()) {
      var version = ListedVersion.of(inSource.get());
      return rule(key, inSource.get()).isPresent()
          && inTarget.filter(kept -> kept.isOf(version)).isEmpty()
          && write(inSource.get());
    }
    if (inTarget.isEmpty()
        || rules.ruleFor(arn, key.value(), List.of()).filter(Rule::copiesMarkers).isEmpty()) {
      return false;
    }
    var _ = folder.store().send("DELETE", path(key), Headers.EMPTY, BodyHandlers.discarding());
    return true;
  }

  private boolean updateTags(ObjectKey key) throws IOException, InterruptedException {
    var inSource = newest(key).filter(info -> rule(key, info).isPresent());
    if (inSource.isEmpty()
        || find(key).filter(kept -> kept.isOf(ListedVersion.of(inSource.get()))).isEmpty()) {
      return false;
    }
    var target = path(key) + "?tagging=";
    var document = TagSet.document(inSource.get().tags()).bytes();
    var _ = folder.store().send("PUT", target, Headers.EMPTY, document);
    return true;
  }

  /** Deletes the copies of a version that was deleted here for good, if a rule wants it. */
  private boolean delete(ObjectKey key, VersionId id) throws IOException, InterruptedException {
    if (!hasVersions
        || rules.ruleFor(arn, key.value(), List.of()).filter(Rule::copiesDeletions).isEmpty()) {
      return false;
    }
    boolean isDeleted = false;
    for (var copy : copies(key)) {
      if (describe(key, copy).original().id().equals(id.text())) {
        var _ =
            folder
                .store()
                .send("DELETE", path(key, copy), Headers.EMPTY, BodyHandlers.discarding());
        isDeleted = true;
      }
    }
    return isDeleted;
  }

  private String path(ObjectKey key) {
    return S3Client.path(folder.bucket(), form.prefix() + key.value());
  }

  /** Returns the newest object of a key in the backup. */
  private Optional<KeptVersion> find(ObjectKey key) throws IOException, InterruptedException {
    try {
      var head = folder.store().send("HEAD", path(key), Headers.EMPTY, BodyHandlers.discarding());
      var copy =
          new ListedVersion(key.value(), ListedVersion.NO_ID, false, "", 0, Instant.EPOCH, "");
      return Optional.of(KeptVersion.of(copy, head));
    } catch (S3Client.RequestRefusedException missing) {
      if (missing.status() == NOT_FOUND || (missing.status() == BAD_REQUEST && isImpossible(key))) {
        return Optional.empty();
      }
      throw missing;
    }
  }

  /** Returns true if the other store takes no such key. Its response to HEAD has no reason. */
  private boolean isImpossible(ObjectKey key) throws IOException, InterruptedException {
    var firstByte = Headers.builder().add("range", "bytes=0-0").build();
    try {
      var _ = folder.store().send("GET", path(key), firstByte, BodyHandlers.discarding());
      return false;
    } catch (S3Client.RequestRefusedException refused) {
      return refused.isImpossibleObject();
    }
  }

  private boolean write(ObjectInfo info) throws IOException, InterruptedException {
    var version = ListedVersion.of(info);
    var storageClass = Headers.builder();
    rule(info.key(), info)
        .flatMap(Rule::storageClass)
        .ifPresent(name -> storageClass.add("x-amz-storage-class", name));
    var more = storageClass.build().and(kmsKeys.apply(info));
    memory.acquire(new ClientId(bucket.owner().value(), ""), VersionCopier.COPY_KIB);
    try {
      if (version.bytes() <= VersionCopier.MAX_BUFFERED_BYTES) {
        var object = read("GET", version, BodyHandlers.ofByteArray());
        throttle.await(object.body().length);
        write(version, object, more, (_, _) -> new ByteArrayInputStream(object.body()));
      } else {
        write(
            version,
            read("HEAD", version, BodyHandlers.discarding()),
            more,
            (start, end) ->
                new SourceStream(
                    sourceClient,
                    source.target(version, ""),
                    version,
                    start,
                    end,
                    throttle,
                    SourceStream.IDLE_TIMEOUT));
      }
      count.add(version.bytes());
      statuses.confirm(List.of(info));
      return true;
    } catch (S3Client.RequestRefusedException refused) {
      boolean isOther = refused.isOf(folder.store());
      if (isOther && !refused.isImpossibleObject()) {
        throw refused;
      }
      if (isOther || (refused.status() != NOT_FOUND && refused.status() != PRECONDITION_FAILED)) {
        // The other store does not take such names or so much metadata, or the object is archived,
        // or encrypted with a key that only the client has. It must not stop the others.
        LOG.warn(
            "backup of bucket {} to {}: {} cannot be copied: {}",
            bucket.name(),
            arn,
            version,
            refused.getMessage());
        statuses.fail(VersionState.of(info), refused.reason());
      }
      return false;
    } finally {
      memory.release(VersionCopier.COPY_KIB);
    }
  }

  private <T> S3Client.Response<T> read(
      String method, ListedVersion version, BodyHandler<T> handler)
      throws IOException, InterruptedException {
    var unchanged = Headers.builder().add("if-match", "\"" + version.etag() + "\"").build();
    return sourceClient.send(method, source.target(version, ""), unchanged, handler);
  }

  /** Opens a range of an object of this store. */
  private interface Range {
    InputStream open(long start, long end);
  }

  private void write(ListedVersion version, S3Client.Response<?> object, Headers more, Range range)
      throws IOException, InterruptedException {
    var encryption =
        form.isEncrypted() ? Optional.of(BackupCipher.newId()) : Optional.<String>empty();
    var attributes =
        VersionCopier.attributes(sourceClient, source, version, object).build().and(more);
    ObjectUpload.Source body = (start, end) -> plain(range, start, end);
    if (encryption.isPresent()) {
      var cipher = folder.cipher(encryption.get());
      body = (start, end) -> encrypted(cipher, range, start, end, version.bytes());
    }
    new ObjectUpload(folder.store(), Headers.EMPTY)
        .put(
            path(new ObjectKey(version.key())),
            KeptVersion.headers(version, attributes, encryption),
            Headers.EMPTY,
            version.bytes(),
            body);
  }

  private static BodyPublisher plain(Range range, long start, long end) {
    return ObjectUpload.stream(() -> range.open(start, end), end - start);
  }

  private static BodyPublisher encrypted(
      BackupCipher cipher, Range range, long start, long end, long bytes) {
    return ObjectUpload.stream(
        () -> cipher.encrypt(range.open(start, end), start, end, bytes),
        BackupCipher.encryptedLength(start, end, bytes));
  }
}
