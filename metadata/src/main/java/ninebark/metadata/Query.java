package ninebark.metadata;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Gatherers;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.ClusterMapDelta;
import ninebark.storagenode.ShortBody;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.record.Since;

/**
 * A linearizable query of the index. It reads one snapshot, which contains everything that was
 * completed before the query began.
 */
public sealed interface Query<R> {
  /** A property of a query on which the code that sends or evaluates it depends. */
  enum Trait {
    /** A lookup by key that nearly every request needs. It may share a message with others. */
    SHORT,

    /**
     * The query needs only one read or one scan. So it needs no snapshot, because rows that change
     * meanwhile cannot make its result inconsistent.
     */
    SINGLE_READ,

    /** The replica answers from the size and the load of its partition. */
    MEASURES_PARTITION,

    /** A partition that was merged away still answers the query, instead of referring it. */
    ANSWERED_AFTER_MERGE
  }

  /**
   * Returns the traits of this query. There is no default, so that the author of a new record has
   * to consider each trait. Traits are neither stored nor sent.
   */
  Set<Trait> traits();

  default boolean has(Trait trait) {
    return traits().contains(trait);
  }

  /** A query that the root partition answers, unless it is sent to a certain partition. */
  sealed interface OfRoot<R> extends Query<R> {}

  /** A query about the replica that receives it, which need not be the leader. */
  sealed interface OfReplica<R> extends Query<R> {}

  /** A query that the partition of one key answers. */
  sealed interface OfKey<R> extends Query<R> {}

  /** A listing, which the partitions of a range of keys answer in turn. */
  sealed interface OfRange<R> extends Query<R> {}

  /** A query to which each partition may contribute. */
  sealed interface OfAllPartitions<R> extends Query<R> {}

  record FindBucket(BucketName name) implements OfRoot<Optional<Bucket>> {
    @Override
    public Set<Trait> traits() {
      return Set.of(Trait.SHORT, Trait.SINGLE_READ);
    }
  }

  /**
   * Returns what every request needs to be authenticated and authorized.
   *
   * @param object the object in this bucket that the request concerns. Its partition responds, and
   *     adds the object if the request reads it, which saves a second query
   */
  record ReadAccessState(Optional<BucketName> bucket, Optional<RequestedObject> object)
      implements OfRoot<AccessState> {
    public ReadAccessState(Optional<BucketName> bucket) {
      this(bucket, Optional.empty());
    }

    public ReadAccessState withoutObject() {
      return new ReadAccessState(bucket);
    }

    /** Returns true if the request reads the object. */
    public boolean readsObject() {
      return object.filter(each -> each.part() != ObjectPart.NOTHING).isPresent();
    }

    /** Adds the requested object to the settings. */
    public <E extends Exception> AccessState withObject(AccessState settings, Lookups<E> objects)
        throws E {
      if (settings.bucket().isEmpty() || !readsObject()) {
        return settings;
      }
      var bucket = settings.bucket().get().id();
      var key = object.get().key();
      Lookup<FoundObject> found =
          object.get().part() == ObjectPart.CONTENT
              ? objects
                  .query(new ReadObject(bucket, key))
                  .map(each -> new FoundObject(each.info(), Optional.of(each.content())))
              : objects
                  .query(new HeadObject(bucket, key))
                  .map(info -> new FoundObject(info, Optional.empty()));
      return new AccessState(settings.identityEpoch(), settings.bucket(), Optional.of(found));
    }

    @Override
    public Set<Trait> traits() {
      return Set.of(Trait.SHORT);
    }
  }

  /** Executes queries on the rows of objects. */
  @FunctionalInterface
  interface Lookups<E extends Exception> {
    <R> R query(Query<R> query) throws E;
  }

  /**
   * The current version of a key.
   *
   * @param part the part of it that the request reads
   */
  record RequestedObject(ObjectKey key, ObjectPart part) {}

  enum ObjectPart {
    NOTHING,
    METADATA,
    CONTENT
  }

  /**
   * @param identityEpoch epoch of the newest change of identities; 0 if there was none
   * @param bucket the requested bucket, if it exists
   * @param object the requested object, if the bucket exists
   */
  record AccessState(
      long identityEpoch, Optional<Bucket> bucket, Optional<Lookup<FoundObject>> object) {}

  /**
   * @param content empty if it was not requested
   */
  record FoundObject(ObjectInfo info, Optional<Content> content) {}

  /** Returns the identities that changed after an epoch, each in its newest state. */
  record ListIdentityChanges(long afterEpoch, int limit) implements OfRoot<IdentityChanges> {
    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  /**
   * @param changes in the order of their epochs
   * @param hasMore true if later changes were omitted
   */
  record IdentityChanges(List<IdentityChange> changes, boolean hasMore) {
    public IdentityChanges {
      changes = List.copyOf(changes);
    }
  }

  /**
   * @param document empty if the identity was deleted
   */
  record IdentityChange(String name, long epoch, Optional<String> document) {}

  /** Returns buckets of an owner, sorted by name. */
  record ListBuckets(AccountId owner, String prefix, String after, int limit)
      implements OfRoot<List<Bucket>> {
    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  record ReadDocument(BucketId bucket, DocumentName name) implements OfRoot<Optional<String>> {
    @Override
    public Set<Trait> traits() {
      return Set.of(Trait.SHORT, Trait.SINGLE_READ);
    }
  }

  record HeadObject(BucketId bucket, ObjectKey key, VersionSelector version)
      implements OfKey<Lookup<ObjectInfo>> {
    public HeadObject(BucketId bucket, ObjectKey key) {
      this(bucket, key, VersionSelector.CURRENT);
    }

    @Override
    public Set<Trait> traits() {
      return version instanceof VersionSelector.Current
          ? Set.of(Trait.SHORT, Trait.SINGLE_READ)
          : Set.of(Trait.SHORT);
    }
  }

  record ReadObject(BucketId bucket, ObjectKey key, VersionSelector version)
      implements OfKey<Lookup<StoredObject>> {
    public ReadObject(BucketId bucket, ObjectKey key) {
      this(bucket, key, VersionSelector.CURRENT);
    }

    @Override
    public Set<Trait> traits() {
      return version instanceof VersionSelector.Current
          ? Set.of(Trait.SHORT, Trait.SINGLE_READ)
          : Set.of(Trait.SHORT);
    }
  }

  /**
   * Reads several versions, whose keys are in one partition. Those of others may be missing in the
   * result.
   *
   * @param versions at least one
   */
  record ReadVersions(BucketId bucket, List<VersionName> versions)
      implements OfKey<List<Lookup<StoredObject>>> {
    public ReadVersions {
      versions = List.copyOf(versions);
    }

    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  /**
   * Reads the rows with the extents of several versions, as far as one partition and one page have
   * them.
   *
   * @param versions at least one, in the order of their keys
   * @param firstPart number of the part at which the first version continues; 0 for its beginning
   */
  record ReadReferences(BucketId bucket, List<VersionName> versions, int firstPart)
      implements OfKey<VersionReferences> {
    public ReadReferences {
      versions = List.copyOf(versions);
    }

    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  /**
   * @param references those of the first versions that were asked for; at least one list
   * @param shared the rows that other versions reference too
   * @param nextPart present if the last of these versions has further parts
   */
  record VersionReferences(
      long partition,
      List<List<ExtentReference.ReferencedExtents>> references,
      Set<ExtentReference> shared,
      Optional<Integer> nextPart) {
    public VersionReferences {
      shared = Set.copyOf(shared);
      references = List.copyOf(references);
    }
  }

  /**
   * Reads the bodies that the index holds for several versions, as far as one partition and one
   * page have them.
   *
   * @param versions at least one, in the order of their keys
   */
  @Since(Content.Inline.PACKING_LEVEL)
  record ReadBodies(BucketId bucket, List<VersionName> versions) implements OfKey<Bodies> {
    public ReadBodies {
      versions = List.copyOf(versions);
    }

    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  /**
   * @param examinedCount so many of the first versions were examined; at least one
   */
  record Bodies(long partition, int examinedCount, List<Body> found) {
    public Bodies {
      found = List.copyOf(found);
    }
  }

  /**
   * @param content the number of its row, which a partition never uses for other bytes
   */
  record Body(VersionName version, String encodingClass, long content, ShortBody bytes) {}

  /** A version or delete marker of a bucket. */
  record VersionName(ObjectKey key, VersionId id) {}

  /** Result of looking up a version of a key. */
  sealed interface Lookup<T> {
    record Hit<T>(T found) implements Lookup<T> {}

    /** The version is a delete marker. */
    record DeleteMarker<T>(VersionId version, Instant lastModified) implements Lookup<T> {}

    record NoSuchKey<T>() implements Lookup<T> {}

    record NoSuchVersion<T>() implements Lookup<T> {}

    /** Returns the result with a converted value. */
    default <R> Lookup<R> map(Function<? super T, ? extends R> change) {
      return switch (this) {
        case Hit<T>(var found) -> new Hit<>(change.apply(found));
        case DeleteMarker<T>(var version, var lastModified) ->
            new DeleteMarker<>(version, lastModified);
        case NoSuchKey<T>() -> new NoSuchKey<>();
        case NoSuchVersion<T>() -> new NoSuchVersion<>();
      };
    }

    /** Returns the value, if the version is an object. */
    default Optional<T> hit() {
      return this instanceof Hit<T>(var found) ? Optional.of(found) : Optional.empty();
    }
  }

  /** Metadata of an object, and the location of its bytes. */
  record StoredObject(ObjectInfo info, Content content) {}

  /**
   * Lists all versions and delete markers.
   *
   * @param after the listing continues after this position
   */
  record ListVersions(
      BucketId bucket,
      String prefix,
      String delimiter,
      Optional<VersionListing.Position> after,
      int limit)
      implements OfRange<VersionListing> {
    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  /** Lists all versions and delete markers with their metadata. A page may be short. */
  record ListVersionStates(BucketId bucket, Optional<VersionListing.Position> after, int limit)
      implements OfRange<VersionState.Page> {
    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  /**
   * Lists tombstones. A page may be short. A version that was stored again still has its tombstone.
   *
   * @param after without a version, the listing begins with the first tombstone of this key
   */
  record ListTombstones(BucketId bucket, Optional<VersionListing.Position> after, int limit)
      implements OfRange<Tombstone.Page> {
    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  /**
   * Lists the keys whose object differs from that at a moment of the past.
   *
   * @param after the listing continues after this position
   * @param limit the most keys, changed or not, and versions since the moment that are read; at
   *     least 1
   */
  record ListChangedObjects(
      BucketId bucket,
      String prefix,
      Instant moment,
      Optional<VersionListing.Position> after,
      int limit)
      implements OfRange<ChangedObjects> {
    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  /**
   * Lists all versions and delete markers with the properties that lifecycle rules evaluate.
   *
   * @param after the listing continues after this position
   */
  record ListLifecycleCandidates(
      BucketId bucket, String prefix, Optional<LifecycleCandidatePage.Position> after, int limit)
      implements OfRange<LifecycleCandidatePage> {
    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  /**
   * Lists the buckets of all owners that have this document, by id.
   *
   * @param after the listing continues after this bucket
   */
  record ListBucketsWithDocument(DocumentName document, Optional<BucketId> after, int limit)
      implements OfRoot<List<Bucket>> {
    @Override
    public Set<Trait> traits() {
      return Set.of(Trait.SINGLE_READ);
    }
  }

  /**
   * Lists the buckets that have or had versions of INTELLIGENT_TIERING, by id.
   *
   * @param after the listing continues after this bucket
   */
  record ListTieredBuckets(Optional<BucketId> after, int limit)
      implements OfAllPartitions<List<Bucket>> {
    @Override
    public Set<Trait> traits() {
      return Set.of(Trait.SINGLE_READ);
    }
  }

  /**
   * Lists the buckets of all owners, by id.
   *
   * @param from the first bucket
   */
  record ListAllBuckets(BucketId from, int limit) implements OfRoot<List<Bucket>> {
    @Override
    public Set<Trait> traits() {
      return Set.of(Trait.SINGLE_READ);
    }
  }

  /**
   * Returns the highest id that a bucket has ever had, or 0. Ids increase, and are never reused.
   */
  record ReadLastBucket() implements OfRoot<Long> {
    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  /** Returns the newest re-encoding of each storage class. */
  record ListReencodings() implements OfRoot<List<Reencoding>> {
    @Override
    public Set<Trait> traits() {
      return Set.of(Trait.SINGLE_READ);
    }
  }

  /** Returns the progress of the newest lifecycle pass of a bucket; empty if there was none. */
  record FindLifecycleProgress(BucketId bucket) implements OfRoot<Optional<LifecycleProgress>> {
    @Override
    public Set<Trait> traits() {
      return Set.of(Trait.SINGLE_READ);
    }
  }

  record ReadAnnotation(BucketId bucket, ObjectKey key, VersionSelector version, String name)
      implements OfKey<Lookup<Optional<Annotation>>> {
    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  record Annotation(VersionId version, AnnotationInfo info, Content content) {}

  /** Lists annotations by name, those after {@code after}. */
  record ListAnnotations(
      BucketId bucket,
      ObjectKey key,
      VersionSelector version,
      String prefix,
      String after,
      int limit)
      implements OfKey<Lookup<AnnotationListing>> {
    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  record AnnotationListing(VersionId version, List<AnnotationInfo> annotations, boolean truncated) {
    public AnnotationListing {
      annotations = List.copyOf(annotations);
    }
  }

  /**
   * Lists the parts of {@link Content.Parts} after the number {@code after}, for a {@link
   * PartCursor}. A page may be short.
   */
  record ListStoredParts(Content.Parts content, int after, int limit)
      implements OfKey<List<PartInfo>> {
    @Override
    public Set<Trait> traits() {
      return Set.of(Trait.SINGLE_READ);
    }
  }

  /**
   * Returns the parts of {@link Content.Parts} in order, beginning with the one that contains byte
   * {@code offset}. A page may be short.
   */
  record ReadParts(Content.Parts content, long offset, int limit)
      implements OfKey<List<StoredPart>> {
    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  /**
   * Locates the beginning of a byte range in {@link Content.Parts}. The slice has extents or inline
   * bytes, and includes byte {@code offset}. It may end before the range does, and the caller then
   * asks for the rest. The result is empty if the part with that byte does not exist.
   *
   * @param limit the most extents to return; at least 1
   */
  @Since(ReadSlice.LEVEL)
  record ReadSlice(Content.Parts content, long offset, long length, int limit)
      implements OfKey<Optional<ContentSlice>> {
    public static final int LEVEL = 4;

    /** Returns the result as far as one part has it; empty if the range begins elsewhere. */
    public Optional<ContentSlice> within(StoredPart part) {
      return part.offset() <= offset && offset < part.end()
          ? Optional.of(
              new ContentSlice(part.offset(), part.content()).narrow(offset, length, limit))
          : Optional.empty();
    }

    @Override
    public Set<Trait> traits() {
      return Set.of(Trait.SHORT);
    }
  }

  /** Returns the part with this number, with all its extents. */
  record ReadPart(Content.Parts content, int number) implements OfKey<Optional<StoredPart>> {
    @Override
    public Set<Trait> traits() {
      return Set.of(Trait.SHORT);
    }
  }

  /**
   * @param delimiter empty for none
   * @param after the listing continues after this key or common prefix; empty for none
   */
  record ListObjects(BucketId bucket, String prefix, String delimiter, String after, int limit)
      implements OfRange<Listing> {
    @Override
    public Set<Trait> traits() {
      return Set.of(Trait.SINGLE_READ);
    }
  }

  /**
   * Returns those of these keys that have neither an object nor a delete marker, so that the
   * bucket's {@linkplain Bucket#hasOrigin origin} has their objects; none if it has no origin.
   */
  record FindMissingKeys(BucketId bucket, List<ObjectKey> keys) implements OfRoot<List<ObjectKey>> {
    public FindMissingKeys {
      keys = List.copyOf(keys);
    }

    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  record FindUpload(BucketId bucket, ObjectKey key, UploadId upload)
      implements OfKey<Optional<Upload>> {
    @Override
    public Set<Trait> traits() {
      return Set.of(Trait.SINGLE_READ);
    }
  }

  /** Returns the reply to a completed upload, while it is kept. */
  record FindCompletedUpload(BucketId bucket, ObjectKey key, UploadId upload)
      implements OfKey<Optional<Reply.CompleteUpload.Completed>> {
    @Override
    public Set<Trait> traits() {
      return Set.of(Trait.SINGLE_READ);
    }
  }

  /**
   * Lists open uploads by key, then by id; {@code afterUpload} only applies to {@code afterKey}.
   */
  record ListUploads(
      BucketId bucket,
      String prefix,
      String delimiter,
      String afterKey,
      Optional<UploadId> afterUpload,
      int limit)
      implements OfRange<UploadListing> {
    @Override
    public Set<Trait> traits() {
      return Set.of(Trait.SINGLE_READ);
    }
  }

  record UploadListing(
      List<Upload> uploads,
      List<String> commonPrefixes,
      boolean truncated,
      String nextKey,
      Optional<UploadId> nextUpload) {}

  /**
   * Lists the parts with a number above {@code after}, for a {@link PartCursor}. A page may be
   * short.
   */
  record ListParts(BucketId bucket, ObjectKey key, UploadId upload, int after, int limit)
      implements OfKey<List<PartInfo>> {
    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  record CountObjects(BucketId bucket) implements OfAllPartitions<Count> {
    @Override
    public Set<Trait> traits() {
      return Set.of(Trait.SINGLE_READ);
    }
  }

  /** Returns what counts for the bucket's {@link Quota}. */
  record MeasureUse(BucketId bucket) implements OfAllPartitions<Count> {
    @Override
    public Set<Trait> traits() {
      return Set.of(Trait.SINGLE_READ);
    }
  }

  /** Returns the same for all buckets of an account together, and its quota. */
  record MeasureAccount(AccountId account) implements OfAllPartitions<AccountUse> {
    @Override
    public Set<Trait> traits() {
      return Set.of(Trait.SINGLE_READ);
    }
  }

  /**
   * Returns the excess of a new object or part of this length. Empty if it replaces one, because
   * only its commit knows what that frees.
   *
   * @param part empty for an object
   */
  record CheckQuota(BucketId bucket, ObjectKey key, Optional<PartOfUpload> part, long length)
      implements OfAllPartitions<Optional<Quota.Excess>> {
    @Override
    public Set<Trait> traits() {
      return Set.of(Trait.SHORT);
    }
  }

  record PartOfUpload(UploadId upload, int number) {}

  /** Exact number of objects and bytes. */
  record Count(long objects, long bytes) {
    public Count plus(Count other) {
      return new Count(objects + other.objects, bytes + other.bytes);
    }

    public Count minus(Count other) {
      return new Count(objects - other.objects, bytes - other.bytes);
    }
  }

  /**
   * Counts the versions in a bucket by the value of a stored header.
   *
   * @param from where the previous page ended
   * @param limit the most rows to read
   */
  record MeasureHeader(BucketId bucket, String header, Optional<RowPosition> from, int limit)
      implements OfAllPartitions<HeaderUse> {
    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  /**
   * @param resumeFrom position of the next page; empty at the end
   */
  record HeaderUse(Map<String, Count> byValue, Optional<RowPosition> resumeFrom) {
    public HeaderUse {
      byValue = Map.copyOf(byValue);
    }
  }

  /**
   * Position among the versions of a bucket.
   *
   * @param isCurrent true among the newest versions, which come first
   */
  @SuppressWarnings("ArrayRecordComponent")
  record RowPosition(boolean isCurrent, byte[] row) {}

  /** Returns the reports whose names have this prefix, sorted by name. */
  record ListReports(String prefix) implements OfRoot<List<Report>> {
    @Override
    public Set<Trait> traits() {
      return Set.of(Trait.SINGLE_READ);
    }
  }

  record ReadClusterMap() implements OfRoot<Optional<ClusterMap>> {
    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  /** Returns the cluster map if its epoch is higher than {@code epoch}. */
  record ReadNewerClusterMap(long epoch) implements OfRoot<Optional<ClusterMap>> {
    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  /**
   * Returns the changes of the cluster map after an epoch, or nothing if the whole map must be read
   * instead. Processes ask all the time.
   */
  record ListClusterMapChanges(long epoch) implements OfRoot<Optional<List<ClusterMapDelta>>> {
    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  /**
   * Lists garbage older than {@code beforeMillis}, oldest first.
   *
   * @param after leaves out older garbage up to this entry, and all parts of the same content
   */
  record ListGarbage(Optional<GarbageId> after, long beforeMillis, int limit)
      implements OfAllPartitions<List<Garbage>> {
    public ListGarbage(long beforeMillis, int limit) {
      this(Optional.empty(), beforeMillis, limit);
    }

    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  /** Returns the size of the garbage queue. */
  record CountGarbage() implements OfAllPartitions<Count> {
    @Override
    public Set<Trait> traits() {
      return Set.of(Trait.SINGLE_READ);
    }
  }

  /** Returns those of these stripes that the index references, including the garbage queue. */
  record FindKnownStripes(List<StripeId> stripes) implements OfAllPartitions<List<StripeId>> {
    private static final int PAGE = 500;

    /** Runs this query for any number of stripes. */
    public static Set<StripeId> inPages(Index index, Collection<StripeId> stripes)
        throws IOException {
      var known = new HashSet<StripeId>();
      for (var page : stripes.stream().gather(Gatherers.windowFixed(PAGE)).toList()) {
        known.addAll(index.query(new FindKnownStripes(page)));
      }
      return known;
    }

    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  /** Lists the packs that the index references, in the order of their ids. */
  record ListPacks(Optional<StripeId> after, int limit) implements OfAllPartitions<List<PackUse>> {
    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  /** Returns the given packs that a partition still references or has queued as garbage. */
  record FindPacks(List<StripeId> packs) implements OfAllPartitions<List<PackUse>> {
    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  record ReadLedgerStatus() implements OfAllPartitions<Ledger.Status> {
    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  record ReadLedgerTotals() implements OfAllPartitions<Ledger.Totals> {
    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  /**
   * The result is empty until {@link Command.BuildLedger} has counted the rows of earlier releases.
   */
  @Since(Ledger.Leftovers.LEVEL)
  record ReadLeftovers() implements OfAllPartitions<Optional<Ledger.Leftovers>> {
    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  /** Lists the stripes and packs of the {@link Ledger}, by placement group and then by id. */
  record ListStripes(Optional<Ledger.Position> after, int limit)
      implements OfAllPartitions<List<Ledger.Stripe>> {
    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  /** Returns the references to some stripes or packs, from the {@link Ledger}. */
  record FindReferences(List<Ledger.Position> stripes)
      implements OfAllPartitions<List<Ledger.Reference>> {
    /** A partition reads no further rows when it has found this many. A new pack has fewer. */
    public static final int MAX_RESULTS = 10_000;

    /** A suitable number of stripes for one query, which has to visit every partition. */
    public static final int BATCH_SIZE = 16;

    /** Runs this query, and repeats it for each stripe if its result may be cut off. */
    public static List<Ledger.Reference> forAll(Index index, List<Ledger.Position> stripes)
        throws IOException {
      var found = index.query(new FindReferences(stripes));
      if (found.size() < MAX_RESULTS || stripes.size() == 1) {
        return found;
      }
      var all = new ArrayList<Ledger.Reference>();
      for (var stripe : stripes) {
        all.addAll(index.query(new FindReferences(List.of(stripe))));
      }
      return all;
    }

    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  /** Lists the packs in the compaction queue of one partition that have one of these ranks. */
  record ListQueuedPacks(int firstRank, int lastRank, Optional<Ledger.QueuedPack> after, int limit)
      implements OfAllPartitions<List<Ledger.QueuedPack>> {
    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  /** Lists the re-encoding queue of one partition up to a time, oldest first. */
  record ListDueVersions(Optional<Ledger.QueuedVersion> after, long beforeMillis, int limit)
      implements OfAllPartitions<List<Ledger.DueVersion>> {
    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  /** Returns those of these stripes that more than one row references. */
  record FindSharedStripes(List<StripeId> stripes) implements OfAllPartitions<List<StripeId>> {
    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  /**
   * Lists all references to extents from a position on, in the order of {@link ExtentReference}.
   *
   * @param limit maximum number of rows to read; rows without extents are omitted. A page of large
   *     rows is short
   */
  record ListReferences(ReferencePosition from, int limit)
      implements OfAllPartitions<ReferencePage> {
    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  /**
   * @param resumeFrom position for the next page; empty at the end
   */
  record ReferencePage(
      List<ExtentReference.ReferencedExtents> references, Optional<ReferencePosition> resumeFrom) {
    public ReferencePage {
      references = List.copyOf(references);
    }
  }

  /**
   * Lists the buckets whose settings or feeds have changed in the partition that is asked; see
   * {@link BucketView}.
   */
  @Since(ChangedBuckets.LEVEL)
  record ListChangedBuckets(ChangedBuckets.Subject subject, Optional<ChangedBuckets.Position> after)
      implements OfRoot<ChangedBuckets> {
    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  /**
   * Lists the change feeds of all buckets in one partition.
   *
   * @param after the listing continues after this bucket
   */
  record ListFeeds(Optional<BucketId> after, int limit)
      implements OfAllPartitions<List<ChangeFeed>> {
    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  /**
   * Returns the change feeds of a bucket in the order of their keys, after that of the root
   * partition. If a feed has changes that follow a split, the new partition's feed is there too.
   */
  record FindFeeds(BucketId bucket) implements OfAllPartitions<List<ChangeFeed>> {
    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  /** Returns the change feed with the changes of this key, if the bucket has one. */
  record FindFeed(BucketId bucket, ObjectKey key) implements OfKey<Optional<ChangeFeed>> {
    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  /**
   * Lists the changes of a feed in their order, those after this number. They may include some that
   * the feed no longer {@linkplain ChangeFeed#has has}.
   *
   * @param partition number of the partition with the feed
   */
  record ListChanges(long partition, BucketId bucket, long after, int limit)
      implements OfAllPartitions<List<Change>> {
    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  record ReadGcWatermark() implements OfRoot<Long> {
    @Override
    public Set<Trait> traits() {
      return Set.of(Trait.SINGLE_READ);
    }
  }

  /** Returns the GC watermark that all partitions have reached: none accepts an older stripe. */
  record ReadLowestGcWatermark() implements OfAllPartitions<Long> {
    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  /**
   * Returns those of these stripes that any partition regards as created at or after a time.
   *
   * @see Command.RedateStripes
   */
  record FindStripesCreatedSince(List<StripeId> stripes, long sinceMillis)
      implements OfAllPartitions<List<StripeId>> {
    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  /** Counts the partitions that still have rows of others after a split. */
  record CountUntrimmedPartitions() implements OfAllPartitions<Long> {
    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  /** Lists renames to other partitions that began before this moment and are not finished. */
  record ListTransfers(long beforeMillis) implements OfAllPartitions<List<Transfer>> {
    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  /** Returns the range of the queried partition. */
  record ReadPartitionBounds() implements OfRoot<PartitionBounds> {
    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  /**
   * Returns the rows of a partition that was merged away, for {@link Command.TakePartition}; empty
   * otherwise.
   */
  record ReadEndedPartition() implements OfRoot<Optional<byte[]>> {
    @Override
    public Set<Trait> traits() {
      return Set.of(Trait.ANSWERED_AFTER_MERGE);
    }
  }

  /** Returns the size and load of the queried partition. */
  record MeasurePartition() implements OfRoot<PartitionUse> {
    @Override
    public Set<Trait> traits() {
      return Set.of(Trait.MEASURES_PARTITION);
    }
  }

  /**
   * Returns the key at which a split would halve the queried partition; empty if it has only one.
   *
   * @param byLoad true to halve the requests instead of the bytes
   */
  record FindMiddle(boolean byLoad) implements OfRoot<Optional<KeyPosition>> {
    @Override
    public Set<Trait> traits() {
      return Set.of(Trait.MEASURES_PARTITION);
    }
  }

  /**
   * Executes a query on one partition. The result may show sources of unfinished renames.
   *
   * @param query as {@code QueryFormat} writes it
   */
  @SuppressWarnings("ArrayRecordComponent")
  record OfPartition(byte[] query) implements OfRoot<Share> {
    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  /**
   * The contribution of one partition to the result of a query.
   *
   * @param response as {@code QueryResponseFormat} writes it
   * @param next the partition that had the following keys at the same moment. By following it, a
   *     caller leaves out no key, also while partitions are split and merged
   */
  @SuppressWarnings("ArrayRecordComponent")
  record Share(byte[] response, Optional<Partition> next) {}

  /** Returns the clock that dates everything stored. */
  record ReadClock() implements OfRoot<ClusterClock> {
    @Override
    public Set<Trait> traits() {
      return Set.of(Trait.SINGLE_READ);
    }
  }

  /** Returns the store's time at the newest log entry; empty if the index has none yet. */
  record ReadStoreTime() implements OfRoot<Optional<StoreTime>> {
    @Override
    public Set<Trait> traits() {
      return Set.of(Trait.SINGLE_READ);
    }
  }

  /** Returns the wall clock of the queried replica's machine, in milliseconds since 1970. */
  record ReadReplicaClock() implements OfReplica<Long> {
    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  /** Returns the digest of what the queried replica has applied up to a recent entry. */
  record ReadReplicaDigest(long logIndex) implements OfReplica<Optional<Long>> {
    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  /**
   * A query that a follower would like to answer from its own rows. The result is empty if it may
   * do so, because it lacks no committed entry. Otherwise it is the leader's response, as {@code
   * QueryResponseFormat} writes it.
   *
   * @param follower the id of the replica that asks
   * @param term its current term, at a moment after the query began
   * @param appliedIndex an entry of that term which it has applied
   * @param isShort true if the query may share a message with others
   * @param query as {@code QueryFormat} writes it
   */
  @SuppressWarnings("ArrayRecordComponent")
  record OfFollower(String follower, long term, long appliedIndex, boolean isShort, byte[] query)
      implements OfReplica<Optional<byte[]>> {
    @Override
    public Set<Trait> traits() {
      return isShort ? Set.of(Trait.SHORT) : Set.of();
    }
  }

  /** Returns the commands that the state machine of one partition failed to apply. */
  record ReadFailedCommands() implements OfRoot<FailedCommands> {
    @Override
    public Set<Trait> traits() {
      return Set.of(Trait.SINGLE_READ, Trait.ANSWERED_AFTER_MERGE);
    }
  }

  /** Returns the feature level that all replicas are known to support. */
  record ReadFeatureLevel() implements OfRoot<Long> {
    @Override
    public Set<Trait> traits() {
      return Set.of(Trait.SINGLE_READ, Trait.ANSWERED_AFTER_MERGE);
    }
  }

  /** Returns the feature level of the queried replica, which need not lead. */
  record ReadReplicaFeatureLevel() implements OfReplica<Long> {
    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  /**
   * Returns the bytes that the queried replica's device can store before its minimum free space is
   * reached.
   */
  record ReadReplicaFreeSpace() implements OfReplica<Long> {
    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  /** Returns the number of further partitions for which the queried replica's server has memory. */
  record ReadReplicaRoom() implements OfReplica<Long> {
    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  /** Returns the AZ in the queried replica's own configuration. */
  record ReadReplicaAz() implements OfReplica<String> {
    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  /**
   * Tells the queried replica's process for how long the sender stays awake, and returns the same
   * of that process.
   */
  @Since(ShareDemand.LEVEL)
  record ShareDemand(long awakeMillis) implements OfReplica<Long> {
    public static final int LEVEL = 4;

    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }
}
