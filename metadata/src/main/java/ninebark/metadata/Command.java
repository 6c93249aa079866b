package ninebark.metadata;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import ninebark.erasure.ShardSet;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.ClusterMapDelta;
import ninebark.storagenode.Extent;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.record.Since;

/**
 * A change of the index. Raft replicates it, and the state machine applies it. The state machine
 * has no clock and no randomness, so the command contains ids and times. {@code R} is the reply: a
 * sealed type for expected results, while failures are exceptions of {@link Index}.
 */
public sealed interface Command<R extends Reply> {
  /** A property of a command on which the code that sends, routes or applies it depends. */
  enum Trait {
    /** Clients can fill the index with such commands, so they are refused while it has no room. */
    GROWS_INDEX,

    /**
     * A worker would send the command again after a recovery. So it is not worth a new snapshot of
     * the index, and does not keep a server awake.
     */
    HOUSEKEEPING,

    /**
     * The command only follows an earlier change, as backups, tiers and the partitions' copies of
     * buckets do. It is worth a new snapshot, but does not keep a server awake.
     */
    FOLLOWS_CHANGE,

    /** Each partition needs the command. */
    FOR_ALL_PARTITIONS,

    /** The command changes the range of keys of the partition that applies it. */
    CHANGES_RANGE
  }

  /**
   * Returns the traits of this command. There is no default, so that the author of a new record has
   * to consider each trait. Traits are neither stored nor sent.
   */
  Set<Trait> traits();

  default boolean has(Trait trait) {
    return traits().contains(trait);
  }

  /** Commands that change the root state, which concerns the whole cluster. */
  sealed interface Root<R extends Reply> extends Command<R> {}

  /**
   * Commands of the root partition that may change the settings of buckets or identities, on which
   * requests to all partitions depend.
   */
  sealed interface Settings<R extends Reply> extends Root<R> {}

  /** Commands that change one setting of a bucket. */
  sealed interface ChangeSetting extends Settings<Reply.ChangeBucket> {
    BucketId bucket();
  }

  /** Commands that change the keyspace; each concerns one bucket and one key. */
  sealed interface Keyspace<R extends Reply> extends Command<R> {
    BucketId bucket();

    ObjectKey key();
  }

  /**
   * A command of the keyspace, and what the index must know of its request.
   *
   * @param requester present if the bucket has a change feed
   * @param remembered present if the gateway only remembered the settings with which it authorized
   *     the request. If they have changed since, the command has no effect
   */
  record Requested(
      Optional<Requester> requester, Optional<SettingsEpochs> remembered, Keyspace<?> command)
      implements Command<Reply> {
    @Override
    public Set<Trait> traits() {
      return command.traits();
    }
  }

  /**
   * A command of the keyspace for another than the root partition. That partition has a copy of the
   * bucket, which must not be older than the settings with which the request was authorized.
   *
   * @param bucketEpoch epoch of the bucket that the sender knows
   * @param command as {@link ninebark.metadata.rows.CommandFormat} writes it
   */
  @SuppressWarnings("ArrayRecordComponent")
  record InPartition(long bucketEpoch, byte[] command) implements Command<Reply> {
    @Override
    public Set<Trait> traits() {
      // The sender has checked the free space before it encoded the inner command, and a replica
      // decodes that command to see whether it is housekeeping.
      return Set.of();
    }
  }

  /**
   * A command of the keyspace for the target of a {@link Transfer}. Its stripes belong to the
   * source, which keeps them meanwhile.
   *
   * @param requester present if the bucket has a change feed, and the command changes an object
   * @param source present if the command completes the upload, so that the object stays the same
   */
  record Transferred(
      Optional<Requester> requester, Optional<ObjectInfo> source, Keyspace<?> command)
      implements Command<Reply> {
    @Override
    public Set<Trait> traits() {
      return command.traits();
    }
  }

  /** Commands that change the metadata of an existing version. */
  sealed interface VersionChange extends Keyspace<Reply.ChangeVersion> {
    VersionSelector version();
  }

  /**
   * @param objectLockEnabled true to create the bucket with versioning and Object Lock
   * @param documents its initial configuration documents, by name
   */
  record CreateBucket(
      BucketName name,
      AccountId owner,
      String region,
      boolean objectLockEnabled,
      Map<DocumentName, String> documents)
      implements Settings<Reply.CreateBucket> {
    /** Creates a bucket without locks and documents. */
    public CreateBucket(BucketName name, AccountId owner, String region) {
      this(name, owner, region, false, Map.of());
    }

    @Override
    public Set<Trait> traits() {
      return Set.of(Trait.GROWS_INDEX);
    }
  }

  /** Refused if it would suspend versioning of a bucket with Object Lock. */
  record SetVersioning(BucketId bucket, Versioning versioning)
      implements Settings<Reply.ChangeBucket> {
    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  /** Enables or changes Object Lock; requires versioning. */
  record SetLockSettings(BucketId bucket, LockSettings settings) implements ChangeSetting {
    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  /** Sets or removes the quota. What the bucket stores already may exceed it. */
  record SetQuota(BucketId bucket, Quota quota) implements ChangeSetting {
    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  /** Sets or removes the quota for all buckets of an account together. */
  record SetAccountQuota(AccountId account, Quota quota) implements Root<Reply.Done> {
    @Override
    public Set<Trait> traits() {
      return Set.of(Trait.FOR_ALL_PARTITIONS);
    }
  }

  /** Stores a configuration document unchanged. */
  record PutDocument(BucketId bucket, DocumentName name, String text) implements ChangeSetting {
    @Override
    public Set<Trait> traits() {
      return Set.of(Trait.GROWS_INDEX);
    }
  }

  /**
   * Replaces a configuration document by one that was derived from it.
   *
   * @param expectedEpoch the bucket's epoch when the document was read
   * @param text empty to delete the document
   */
  record ReplaceDocument(
      BucketId bucket, long expectedEpoch, DocumentName name, Optional<String> text)
      implements Settings<Reply.ReplaceDocument> {
    @Override
    public Set<Trait> traits() {
      return Set.of(Trait.GROWS_INDEX);
    }
  }

  /** Succeeds also if the document does not exist. */
  record DeleteDocument(BucketId bucket, DocumentName name) implements ChangeSetting {
    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  /**
   * Stores the notification configuration, and sets the consumers of the bucket's changes. They
   * receive all changes from now on.
   *
   * @param consumers empty to delete the configuration
   */
  record SetNotifications(BucketId bucket, String configuration, Set<String> consumers)
      implements ChangeSetting {
    public SetNotifications {
      consumers = Set.copyOf(consumers);
    }

    @Override
    public Set<Trait> traits() {
      return Set.of(Trait.GROWS_INDEX);
    }
  }

  /**
   * Stores the replication configuration, and sets the consumers that copy the bucket's changes to
   * other stores. Requires versioning.
   *
   * @param consumers empty to delete the configuration
   * @param complete those consumers that first receive everything that exists
   */
  record SetReplication(
      BucketId bucket, String configuration, Set<String> consumers, Set<String> complete)
      implements Settings<Reply.ChangeBucket> {
    public SetReplication {
      consumers = Set.copyOf(consumers);
      complete = Set.copyOf(complete);
    }

    @Override
    public Set<Trait> traits() {
      return Set.of(Trait.GROWS_INDEX);
    }
  }

  /**
   * Applies a replicated change of a bucket's setting. The last writer wins: it is ignored if the
   * setting was changed later at this site. So both sites converge, in whatever order changes
   * arrive.
   *
   * @param changed time of the change at the source
   */
  record CopySetting(Instant changed, ChangeSetting change)
      implements Settings<Reply.ChangeBucket> {
    @Override
    public Set<Trait> traits() {
      return change.traits();
    }
  }

  /**
   * Keeps the changes of a bucket for {@link ChangeFeed#WATCHED_FOR}, so that clients can watch
   * them. This ends when the command was not renewed for as long.
   */
  record WatchChanges(BucketId bucket) implements Settings<Reply.ChangeBucket> {
    @Override
    public Set<Trait> traits() {
      return Set.of(Trait.HOUSEKEEPING);
    }
  }

  /**
   * Saves the last change that consumers have received. Removes the changes that all have received,
   * and adds those that are due.
   *
   * @param partition number of the partition with the feed
   * @param hasExisting true if these consumers have just received everything that exists. Nothing
   *     else ends the position {@link ChangeFeed#NOTHING}, which may be newer than this command
   */
  record SaveReceived(
      long partition, BucketId bucket, Map<String, Long> received, boolean hasExisting)
      implements Settings<Reply.Done> {
    public SaveReceived {
      received = Map.copyOf(received);
    }

    public SaveReceived(long partition, BucketId bucket, Map<String, Long> received) {
      this(partition, bucket, received, false);
    }

    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  record DeleteBucket(BucketId bucket) implements Settings<Reply.DeleteBucket> {
    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  /**
   * Deletes a bucket that is {@linkplain Bucket#isClosing closing}, after all partitions were found
   * empty. Refused if a request has cancelled the deletion since.
   *
   * @param expectedEpoch epoch of the bucket when it was closed
   */
  record DeleteClosedBucket(BucketId bucket, long expectedEpoch)
      implements Settings<Reply.DeleteBucket> {
    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  /**
   * Updates a partition's copy of a bucket, unless it is newer.
   *
   * @param copy empty if the bucket was deleted
   * @param feed the bucket's change feed in the root partition, read after {@code copy}. Its
   *     consumers also receive the changes in this partition
   */
  record CopyBucket(BucketId bucket, Optional<Bucket> copy, Optional<ChangeFeed> feed)
      implements Root<Reply.Done> {
    @Override
    public Set<Trait> traits() {
      return Set.of(Trait.FOLLOWS_CHANGE);
    }
  }

  /**
   * Finishes the migration of a bucket: it is no longer {@linkplain Bucket#isCopying copied}, and
   * has no {@linkplain Bucket#hasOrigin origin}. Then removes up to {@code limit} of the delete
   * markers that the origin needed. Repeated until there are none left.
   */
  record FinishMigration(BucketId bucket, int limit) implements Settings<Reply.FinishMigration> {
    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  /**
   * Publishes a new cluster map. Refused unless its epoch is the current one plus one, where 0
   * means that there is no map yet.
   */
  record PublishClusterMap(ClusterMap map) implements Root<Reply.PublishClusterMap> {
    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  /**
   * Publishes a new cluster map by its difference from the current one, under the same condition. A
   * large difference is sent in parts, which are only stored until the last one applies them all.
   *
   * @param id the same for all parts of a change
   * @param part counts from 0
   */
  record ChangeClusterMap(UUID id, int part, boolean isLast, ClusterMapDelta delta)
      implements Root<Reply.PublishClusterMap> {
    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  /**
   * Records in the cluster map that stripes lack shards. Uploads wait for this command, so it
   * applies to the current map, whatever has changed since its sender read the map.
   *
   * @param groups the groups of the gaps as they were at {@code knownEpoch}, which spares the state
   *     machine from reading the whole map
   */
  record ReportGaps(long knownEpoch, List<PlacementGroup> groups, Map<GroupId, Set<ShardSet>> gaps)
      implements Root<Reply.Done> {
    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  /**
   * Raises the GC watermark: later commands may not reference stripes created before it. It never
   * falls.
   */
  record RaiseGcWatermark(long createdMillis) implements Root<Reply.Done> {
    @Override
    public Set<Trait> traits() {
      return Set.of(Trait.HOUSEKEEPING, Trait.FOR_ALL_PARTITIONS);
    }
  }

  /**
   * Records in every partition that some stripes existed at this time already, although their ids
   * show a later one. The GC watermark then applies to this time, so that orphans from a clock that
   * was years ahead need not be kept for years.
   */
  record RedateStripes(List<StripeId> stripes, long createdMillis) implements Root<Reply.Done> {
    @Override
    public Set<Trait> traits() {
      return Set.of(Trait.HOUSEKEEPING, Trait.FOR_ALL_PARTITIONS);
    }
  }

  /**
   * Sets, in every partition, the placement groups in which no new stripe may be committed. A
   * command with such a stripe gets the same reply as one with a stripe below the GC watermark.
   */
  record CloseGroups(ClosedGroups closed) implements Root<Reply.Done> {
    @Override
    public Set<Trait> traits() {
      return Set.of(Trait.FOR_ALL_PARTITIONS);
    }
  }

  /**
   * Records the feature level that all replicas support. It never falls. In a new store, the
   * command also begins the {@link Ledger}.
   */
  record RaiseFeatureLevel(long level) implements Root<Reply.Done> {
    @Override
    public Set<Trait> traits() {
      return Set.of(Trait.FOR_ALL_PARTITIONS);
    }
  }

  /**
   * Gives the index its first time. If it has a time already, the command does nothing, but its log
   * entry advances that time like any other.
   */
  record RecordTime(StoreTime first) implements Root<Reply.Done> {
    @Override
    public Set<Trait> traits() {
      return Set.of(Trait.HOUSEKEEPING);
    }
  }

  /**
   * Sets the store's time to that of the wall clocks, if they still show about the date that an
   * operator has checked.
   */
  record ConfirmDate(Instant shown) implements Root<Reply.ConfirmDate> {
    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  /**
   * Acquires or renews the lease of the background leader; refused while another process holds it.
   * The lease expires by the cluster clock, so two processes may believe for a while that they hold
   * it. It only prevents duplicate work and is no basis for correctness.
   *
   * @param holder random id, new for each start of a process
   * @param durationMillis 0 releases the lease
   */
  record AcquireLease(UUID holder, long durationMillis) implements Root<Reply.AcquireLease> {
    @Override
    public Set<Trait> traits() {
      // A release wakes the cluster, so that another gateway takes the lease.
      return durationMillis > 0 ? Set.of(Trait.HOUSEKEEPING) : Set.of();
    }
  }

  /**
   * Changes identities: users, groups, roles, policies. Refused unless the identity epoch is the
   * expected one; each change increases it by one.
   *
   * @param documents the new document of each named identity; empty to delete it
   */
  record ChangeIdentities(long expectedEpoch, Map<String, Optional<String>> documents)
      implements Settings<Reply.ChangeIdentities> {
    public ChangeIdentities {
      documents = Map.copyOf(documents);
    }

    @Override
    public Set<Trait> traits() {
      return Set.of(Trait.GROWS_INDEX);
    }
  }

  /** Replaces a report unconditionally. Only older log entries have it; use {@link Reports}. */
  record SaveReport(Report report) implements Root<Reply.Done> {
    @Override
    public Set<Trait> traits() {
      return report.isHousekeeping() ? Set.of(Trait.HOUSEKEEPING) : Set.of();
    }
  }

  /**
   * Replaces several reports at once, unless a report that the sender has read has changed. {@link
   * Reports} builds this command.
   *
   * @param expected for each prefix of names, the {@link Report#digest} of all reports with it
   * @param changes an empty text deletes its report
   */
  record ChangeReports(Map<String, String> expected, List<Report> changes)
      implements Root<Reply.ChangeReports> {
    @Override
    public Set<Trait> traits() {
      if (changes.stream().allMatch(Report::isHousekeeping)) {
        return Set.of(Trait.HOUSEKEEPING);
      }
      return changes.stream().allMatch(Report::isOfArchive)
          ? Set.of(Trait.FOLLOWS_CHANGE)
          : Set.of();
    }
  }

  /** Removes garbage rows whose extents have been erased. */
  record RemoveGarbage(List<GarbageId> ids) implements Root<Reply.Done> {
    @Override
    public Set<Trait> traits() {
      return Set.of(Trait.HOUSEKEEPING);
    }
  }

  /** Saves the progress of a lifecycle pass, replacing the previous one. */
  record SaveLifecycleProgress(LifecycleProgress progress) implements Root<Reply.Done> {
    @Override
    public Set<Trait> traits() {
      return Set.of(Trait.HOUSEKEEPING);
    }
  }

  /**
   * Saves the progress of re-encoding a storage class. Ignored if that run was stopped, or a later
   * one has started.
   */
  record SaveReencoding(Reencoding reencoding) implements Root<Reply.Done> {
    @Override
    public Set<Trait> traits() {
      return Set.of(Trait.HOUSEKEEPING);
    }
  }

  /**
   * Begins the {@link Ledger} of one partition, and adds the next rows that are older than the
   * ledger. It has no effect once the ledger is complete. After an upgrade, it counts the {@link
   * Ledger.Leftovers} in the same way.
   *
   * @param rowCount the number of rows and extents to add
   */
  record BuildLedger(int rowCount) implements Root<Reply.Done> {
    @Override
    public Set<Trait> traits() {
      return Set.of(Trait.GROWS_INDEX);
    }
  }

  /** Removes entries from the re-encoding queue of one partition. */
  record RemoveQueuedVersions(List<Ledger.QueuedVersion> entries) implements Root<Reply.Done> {
    public RemoveQueuedVersions {
      entries = List.copyOf(entries);
    }

    @Override
    public Set<Trait> traits() {
      return Set.of(Trait.HOUSEKEEPING);
    }
  }

  /**
   * Replaces extents by others with the same data; the old ones become garbage. One command must
   * reference all blobs of a new pack: a pack is erased when its last reference is gone.
   *
   * @param partition number of the partition with the references
   */
  record MoveStripes(long partition, List<ExtentMove> moves) implements Root<Reply.MoveStripes> {
    public MoveStripes {
      moves = List.copyOf(moves);
    }

    /** Moves one extent. */
    public MoveStripes(long partition, ExtentReference reference, Extent from, Extent to) {
      this(partition, List.of(new ExtentMove(reference, List.of(from), List.of(to))));
    }

    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  /**
   * Replaces bodies in the index by the blobs of one new pack. No client sees a change.
   *
   * @param partition as {@link Query.ReadBodies} has returned it
   */
  @Since(Content.Inline.PACKING_LEVEL)
  record MoveBodies(long partition, BucketId bucket, List<BodyMove> moves)
      implements Root<Reply.MoveStripes> {
    public MoveBodies {
      moves = List.copyOf(moves);
    }

    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  /** Replaces the body of a version, if that is still the content with this number. */
  record BodyMove(Query.VersionName version, long content, Extent to) {}

  /** Replaces consecutive extents of a row. */
  record ExtentMove(ExtentReference reference, List<Extent> from, List<Extent> to) {
    public ExtentMove {
      from = List.copyOf(from);
      to = List.copyOf(to);
    }
  }

  /** Removes one partition's saved replies of uploads completed at or before this moment. */
  record ForgetCompletedUploads(long beforeMillis, int limit)
      implements Root<Reply.ForgetCompletedUploads> {
    @Override
    public Set<Trait> traits() {
      return Set.of(Trait.HOUSEKEEPING);
    }
  }

  /**
   * Removes some of one partition's tombstones from at or before this moment.
   *
   * @param after empty at first, then as in the last reply
   */
  record ForgetTombstones(long beforeMillis, Optional<Tombstone.Position> after)
      implements Root<Reply.ForgetTombstones> {
    @Override
    public Set<Trait> traits() {
      return Set.of(Trait.HOUSEKEEPING);
    }
  }

  /**
   * Splits this partition. From this log entry on, a new one has the keys from this position on,
   * and its replicas create theirs from the rows that they have.
   *
   * @param group id of the new Raft group; with the same id, the command is idempotent
   * @param replicas the voters of this partition's group: any majority of them may be the only ones
   *     that apply this entry. Refused if the partition should have others by now
   * @param number {@link Partition#number} of the new partition, which only the root partition can
   *     assign: see {@link AssignPartitionNumber}. 0 until then
   */
  record SplitPartition(KeyPosition from, UUID group, List<Partition.Replica> replicas, long number)
      implements Root<Reply.SplitPartition> {
    public SplitPartition {
      replicas = List.copyOf(replicas);
    }

    public SplitPartition(KeyPosition from, UUID group, List<Partition.Replica> replicas) {
      this(from, group, replicas, 0);
    }

    @Override
    public Set<Trait> traits() {
      return Set.of(Trait.GROWS_INDEX, Trait.CHANGES_RANGE);
    }
  }

  /**
   * Says which servers should have a replica of a partition. Its leader then changes the voters of
   * its group. Without effect if the partition has other replicas by now, is gone, or would have
   * none.
   *
   * @param partition as it was read
   * @param replicas may differ from the voters of its group by one that joins and one that leaves,
   *     so that a split always finds a majority with the rows
   */
  record PlacePartition(Partition partition, List<Partition.Replica> replicas)
      implements Root<Reply.Done> {
    public PlacePartition {
      replicas = List.copyOf(replicas);
    }

    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  /**
   * Lowers this partition's share of a quota, so that another partition can get more. Refused if
   * the partition knows another quota, or a later round.
   *
   * @param round number of the round in which a gateway collects shares from all partitions; 0 to
   *     begin one in the root partition
   * @param leavesHalf true to leave half of what the partition does not use
   */
  record CollectShare(Quota.Holder holder, Quota quota, long round, boolean leavesHalf)
      implements Root<Reply.CollectShare> {
    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  /**
   * Sets this partition's share of a quota. Ignored if the quota has changed, or another round has
   * begun.
   */
  record GrantShare(Quota.Holder holder, Quota quota, long round, Query.Count limit)
      implements Root<Reply.Done> {
    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  /** Returns a number that no partition has, in the root partition. */
  record AssignPartitionNumber() implements Root<Reply.PartitionNumber> {
    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  /**
   * Removes rows of keys that belong to another partition since a split.
   *
   * @param limit the most rows to remove; repeated until none is left
   */
  record TrimPartition(int limit) implements Root<Reply.TrimPartition> {
    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  /**
   * Merges this partition away, so that its predecessor can {@linkplain TakePartition absorb} it.
   * From this log entry on, it only refers requests. Refused unless it is small and idle.
   *
   * @param group its Raft group; the command is idempotent
   */
  record EndPartition(UUID group) implements Root<Reply.EndPartition> {
    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  /**
   * Absorbs the next partition, which was merged away. It is idempotent, also if several gateways
   * send it.
   *
   * @param group the Raft group of the next partition
   * @param rows its rows, see {@link Query.ReadEndedPartition}
   */
  @SuppressWarnings("ArrayRecordComponent")
  record TakePartition(UUID group, byte[] rows) implements Root<Reply.TakePartition> {
    @Override
    public Set<Trait> traits() {
      return Set.of(Trait.CHANGES_RANGE);
    }
  }

  record PutObject(BucketId bucket, ObjectKey key, NewObject object, Precondition precondition)
      implements Keyspace<Reply.PutObject> {
    @Override
    public Set<Trait> traits() {
      return Set.of(Trait.GROWS_INDEX);
    }
  }

  /**
   * Deletes an object. Without a version id, it deletes the current object, or adds a delete marker
   * if the bucket is versioned. With an id, it deletes that version permanently.
   *
   * @param bypassGovernance true to override governance retention; the gateway has checked the
   *     permission
   */
  record DeleteObject(
      BucketId bucket,
      ObjectKey key,
      VersionSelector version,
      Precondition precondition,
      boolean bypassGovernance)
      implements Keyspace<Reply.DeleteObject> {
    public DeleteObject(BucketId bucket, ObjectKey key, Precondition precondition) {
      this(bucket, key, VersionSelector.CURRENT, precondition, false);
    }

    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  /** Adds a delete marker of another store as the newest version, in a versioned bucket. */
  record ImportDeleteMarker(BucketId bucket, ObjectKey key, ImportedVersion version)
      implements Keyspace<Reply.ImportDeleteMarker> {
    @Override
    public Set<Trait> traits() {
      return Set.of(Trait.GROWS_INDEX);
    }
  }

  /**
   * Copies an object without copying its bytes: the new object references the same stripes.
   *
   * @param attributes new metadata; length, ETag, checksums and parts come from the source
   * @param copyAnnotations true to copy the source's annotations too
   */
  record CopyObject(
      BucketId bucket,
      ObjectKey key,
      CopySource source,
      CopyAttributes attributes,
      boolean copyAnnotations,
      Precondition precondition)
      implements Keyspace<Reply.CopyObject> {
    @Override
    public Set<Trait> traits() {
      return Set.of(Trait.GROWS_INDEX);
    }
  }

  /**
   * The object to copy.
   *
   * @param expectedEtag ETag that the gateway read; the copy is refused if the object has changed
   * @param storageClass storage class that the gateway read; empty if it does not matter
   */
  record CopySource(
      BucketId bucket,
      ObjectKey key,
      VersionId version,
      ETag expectedEtag,
      Optional<String> storageClass) {
    /** A source whose storage class does not matter. */
    public CopySource(BucketId bucket, ObjectKey key, VersionId version, ETag expected) {
      this(bucket, key, version, expected, Optional.empty());
    }
  }

  /** The metadata of a copy that does not come from its source. */
  record CopyAttributes(
      String storageClass,
      AccountId owner,
      List<Header> headers,
      List<Checksum> checksums,
      List<Tag> tags,
      List<Grant> grants,
      ObjectLock lock) {
    public CopyAttributes {
      headers = List.copyOf(headers);
      checksums = List.copyOf(checksums);
      tags = List.copyOf(tags);
      grants = List.copyOf(grants);
    }
  }

  /**
   * Renames the current object of {@code source} to {@code key}, atomically. In a versioned bucket
   * the target gets a new version, and the source a delete marker.
   *
   * @param precondition on the object at {@code key}
   * @param sourcePrecondition on the object at {@code source}
   */
  record RenameObject(
      BucketId bucket,
      ObjectKey key,
      ObjectKey source,
      Precondition precondition,
      Precondition sourcePrecondition)
      implements Keyspace<Reply.RenameObject> {
    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  /**
   * Begins to rename an object to a key of another partition. Until {@link EndTransfer}, no other
   * command changes the object, and its stripes are kept.
   *
   * @param key the source
   * @param expected the source as the gateway read it
   * @param upload the open upload in the other partition that receives the object
   */
  record BeginTransfer(
      BucketId bucket,
      ObjectKey key,
      ObjectInfo expected,
      Precondition precondition,
      ObjectKey target,
      UploadId upload)
      implements Keyspace<Reply.BeginTransfer> {
    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  /**
   * Ends a rename to another partition. Ignored if it has ended.
   *
   * @param isCompleted true if the target exists, so that the source is removed
   */
  record EndTransfer(BucketId bucket, ObjectKey key, UploadId upload, boolean isCompleted)
      implements Keyspace<Reply.Done> {
    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  /**
   * Replaces the tags of a version.
   *
   * @param expected if the version has other attributes, the command fails as by a precondition
   */
  record SetTags(
      BucketId bucket,
      ObjectKey key,
      VersionSelector version,
      List<Tag> tags,
      @Since(AccessAttributes.LEVEL) Optional<AccessAttributes> expected)
      implements VersionChange {
    public SetTags {
      tags = List.copyOf(tags);
    }

    public SetTags(BucketId bucket, ObjectKey key, VersionSelector version, List<Tag> tags) {
      this(bucket, key, version, tags, Optional.empty());
    }

    @Override
    public Set<Trait> traits() {
      return Set.of(Trait.GROWS_INDEX);
    }
  }

  /**
   * Replaces the access control list; an empty one gives access to the owner only.
   *
   * @param precondition on the version
   * @param expected as for {@link SetTags}
   */
  record SetGrants(
      BucketId bucket,
      ObjectKey key,
      VersionSelector version,
      List<Grant> grants,
      Precondition precondition,
      @Since(AccessAttributes.LEVEL) Optional<AccessAttributes> expected)
      implements VersionChange {
    public SetGrants {
      grants = List.copyOf(grants);
    }

    public SetGrants(
        BucketId bucket,
        ObjectKey key,
        VersionSelector version,
        List<Grant> grants,
        Precondition precondition) {
      this(bucket, key, version, grants, precondition, Optional.empty());
    }

    @Override
    public Set<Trait> traits() {
      return Set.of(Trait.GROWS_INDEX);
    }
  }

  /** An empty retention removes the current one, if that is allowed. */
  record SetRetention(
      BucketId bucket,
      ObjectKey key,
      VersionSelector version,
      Optional<Retention> retention,
      boolean bypassGovernance)
      implements VersionChange {
    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  record SetLegalHold(BucketId bucket, ObjectKey key, VersionSelector version, boolean on)
      implements VersionChange {
    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  /**
   * Stores the status of a version's replication to one target, and forgets those of former
   * targets.
   *
   * @param event adds a change that notifies the bucket's owner of a failure
   */
  record ReportReplication(
      BucketId bucket,
      ObjectKey key,
      VersionSelector version,
      ReplicationMark mark,
      Optional<Change.Detail.NotReplicated> event)
      implements VersionChange {
    @Override
    public Set<Trait> traits() {
      return Set.of(Trait.GROWS_INDEX);
    }
  }

  /**
   * Adds an annotation, or replaces the one with the same name.
   *
   * @param precondition on the version
   */
  record PutAnnotation(
      BucketId bucket,
      ObjectKey key,
      VersionSelector version,
      String name,
      ETag etag,
      long length,
      List<Checksum> checksums,
      Content content,
      Precondition precondition)
      implements VersionChange {
    public PutAnnotation {
      checksums = List.copyOf(checksums);
    }

    @Override
    public Set<Trait> traits() {
      return Set.of(Trait.GROWS_INDEX);
    }
  }

  /**
   * @param bypassGovernance true to override governance retention; the gateway has checked the
   *     permission
   * @param precondition on the version
   */
  record DeleteAnnotation(
      BucketId bucket,
      ObjectKey key,
      VersionSelector version,
      String name,
      boolean bypassGovernance,
      Precondition precondition)
      implements VersionChange {
    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  /**
   * @param contentId {@link ninebark.storagenode.StripeOwner#content} of the stripes of its parts;
   *     the completed object keeps it
   * @param requested headers of the request that policies also test for the upload's parts
   */
  record CreateUpload(
      BucketId bucket,
      ObjectKey key,
      UploadId upload,
      long contentId,
      String storageClass,
      AccountId owner,
      List<Header> headers,
      Optional<Upload.ChecksumChoice> checksum,
      List<Tag> tags,
      List<Grant> grants,
      ObjectLock lock,
      List<Header> requested)
      implements Keyspace<Reply.CreateUpload> {
    /** An upload whose parts have no headers for policies. */
    public CreateUpload(
        BucketId bucket,
        ObjectKey key,
        UploadId upload,
        long contentId,
        String storageClass,
        AccountId owner,
        List<Header> headers,
        Optional<Upload.ChecksumChoice> checksum,
        List<Tag> tags,
        List<Grant> grants,
        ObjectLock lock) {
      this(
          bucket,
          key,
          upload,
          contentId,
          storageClass,
          owner,
          headers,
          checksum,
          tags,
          grants,
          lock,
          List.of());
    }

    /** An upload without tags, grants and locks. */
    public CreateUpload(
        BucketId bucket,
        ObjectKey key,
        UploadId upload,
        long contentId,
        String storageClass,
        AccountId owner,
        List<Header> headers,
        Optional<Upload.ChecksumChoice> checksum) {
      this(
          bucket,
          key,
          upload,
          contentId,
          storageClass,
          owner,
          headers,
          checksum,
          List.of(),
          List.of(),
          ObjectLock.NONE);
    }

    @Override
    public Set<Trait> traits() {
      return Set.of(Trait.GROWS_INDEX);
    }
  }

  /** Adds a durably stored part, or replaces the one with the same number. */
  record PutPart(
      BucketId bucket,
      ObjectKey key,
      UploadId upload,
      int number,
      ETag etag,
      long length,
      List<Checksum> checksums,
      Content content)
      implements Keyspace<Reply.PutPart> {
    @Override
    public Set<Trait> traits() {
      return Set.of(Trait.GROWS_INDEX);
    }
  }

  /**
   * Creates an object from parts of an upload, in this order. The gateway has computed {@code etag}
   * and {@code checksums} from the parts that it read. The state machine refuses the command if
   * these parts have changed.
   *
   * @param imported id and time of a version from another store; empty for a new one
   */
  record CompleteUpload(
      BucketId bucket,
      ObjectKey key,
      UploadId upload,
      List<CompletedPart> parts,
      ETag etag,
      List<Checksum> checksums,
      Precondition precondition,
      Optional<ImportedVersion> imported)
      implements Keyspace<Reply.CompleteUpload> {
    /** Creates a new object. */
    public CompleteUpload(
        BucketId bucket,
        ObjectKey key,
        UploadId upload,
        List<CompletedPart> parts,
        ETag etag,
        List<Checksum> checksums,
        Precondition precondition) {
      this(bucket, key, upload, parts, etag, checksums, precondition, Optional.empty());
    }

    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  record AbortUpload(BucketId bucket, ObjectKey key, UploadId upload)
      implements Keyspace<Reply.AbortUpload> {
    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  /**
   * Executes an expiration that a lifecycle rule requires, if the bucket's settings and the target
   * have not changed.
   *
   * @param bucketEpoch epoch of the bucket when the rule was evaluated
   */
  record Expire(BucketId bucket, ObjectKey key, long bucketEpoch, LifecycleTarget target)
      implements Keyspace<Reply.Expire> {
    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  /**
   * Makes a version of an archive class readable for some days, or changes the duration of a
   * restore.
   *
   * @param storageClass the archive class that the gateway read
   * @param delay time until the version is readable
   * @param days number of days for which it stays readable, up to the beginning of the next day
   * @param dayLength length of a day
   */
  record RestoreObject(
      BucketId bucket,
      ObjectKey key,
      VersionSelector version,
      String storageClass,
      Duration delay,
      int days,
      Duration dayLength)
      implements Keyspace<Reply.RestoreObject> {
    @Override
    public Set<Trait> traits() {
      return Set.of(Trait.GROWS_INDEX);
    }
  }

  /**
   * Records an access to a version of INTELLIGENT_TIERING. Ignored for other classes and missing
   * versions.
   *
   * @param halfLife time after which accesses count half
   */
  record RecordAccess(BucketId bucket, ObjectKey key, VersionId version, Duration halfLife)
      implements Keyspace<Reply.Done> {
    @Override
    public Set<Trait> traits() {
      return Set.of();
    }
  }

  /**
   * Moves a version to another storage class, as a lifecycle rule requires, if the bucket's
   * settings, the version and its bytes have not changed. Only the class changes; the previous
   * stripes become garbage.
   *
   * @param bucketEpoch epoch of the bucket when the rule was evaluated
   * @param target the version when the rule was evaluated
   * @param fromClass its storage class at that time
   * @param tierChange for a move between tiers of INTELLIGENT_TIERING, where both classes are equal
   */
  record Transition(
      BucketId bucket,
      ObjectKey key,
      long bucketEpoch,
      LifecycleTarget.VersionTarget target,
      String fromClass,
      String toClass,
      NewLocation newLocation,
      Optional<TierChange> tierChange)
      implements Keyspace<Reply.Transition> {
    /** A transition to another storage class. */
    public Transition(
        BucketId bucket,
        ObjectKey key,
        long epoch,
        LifecycleTarget.VersionTarget seen,
        String from,
        String to,
        NewLocation moved) {
      this(bucket, key, epoch, seen, from, to, moved, Optional.empty());
    }

    @Override
    public Set<Trait> traits() {
      return Set.of(Trait.GROWS_INDEX);
    }
  }

  /**
   * A change of the tier, refused if the version was accessed after the decision.
   *
   * @param lastAccess last access at the time of the decision
   */
  record TierChange(AccessTier to, Instant lastAccess) {}

  /**
   * Location of a version's bytes after a transition. Its stripes are durable and not referenced
   * yet.
   */
  sealed interface NewLocation {
    /** The bytes are in the index and stay there. */
    record Inline() implements NewLocation {}

    /** The stripes already have the encoding of the new class. */
    record Unchanged() implements NewLocation {}

    /**
     * @param oldFirstStripe the first of the stripes that were read
     * @param unshares true if copies keep the old stripes, although the class stays the same
     */
    record Stripes(StripeId oldFirstStripe, List<Extent> extents, boolean unshares)
        implements NewLocation {
      public Stripes(StripeId oldFirstStripe, List<Extent> extents) {
        this(oldFirstStripe, extents, false);
      }

      public Stripes {
        extents = List.copyOf(extents);
      }
    }

    /**
     * @param oldContentId content id of the parts that were read
     * @param newContentId content id of the rewritten parts
     * @param parts the rewritten parts; parts in the index are copied as they are
     */
    record Parts(long oldContentId, long newContentId, List<RewrittenPart> parts)
        implements NewLocation {
      public Parts {
        parts = List.copyOf(parts);
      }
    }
  }

  record RewrittenPart(int number, List<Extent> extents) {
    public RewrittenPart {
      extents = List.copyOf(extents);
    }
  }

  /**
   * A version or upload to which a lifecycle rule applies, as it was when the rule was evaluated.
   */
  sealed interface LifecycleTarget {
    sealed interface VersionTarget extends LifecycleTarget {
      VersionId version();
    }

    /**
     * The current object. Expiration adds a delete marker in a versioned bucket, otherwise it
     * deletes the object.
     */
    record Current(VersionId version, Instant created, ETag etag, List<Tag> tags)
        implements VersionTarget {
      public Current {
        tags = List.copyOf(tags);
      }
    }

    /**
     * A noncurrent version or delete marker, which expiration deletes permanently.
     *
     * @param noncurrentSince creation time of the next newer version
     * @param tags of an object
     * @param keepNewest number of newer noncurrent objects that must exist
     * @param markerRunEnds as in {@link LifecycleCandidate.Status.Noncurrent}
     */
    record Noncurrent(
        VersionId version,
        Instant noncurrentSince,
        List<Tag> tags,
        int keepNewest,
        @Since(4) List<Long> markerRunEnds)
        implements VersionTarget {
      public Noncurrent {
        tags = List.copyOf(tags);
        markerRunEnds = List.copyOf(markerRunEnds);
      }

      /** A version above which there are few delete markers. */
      public Noncurrent(
          VersionId version, Instant noncurrentSince, List<Tag> tags, int keepNewest) {
        this(version, noncurrentSince, tags, keepNewest, List.of());
      }
    }

    /** A delete marker that is the only version of its key. */
    record ExpiredDeleteMarker(VersionId version) implements LifecycleTarget {}

    record OpenUpload(UploadId upload) implements LifecycleTarget {}
  }

  /** A part in the list of CompleteMultipartUpload. */
  record CompletedPart(int number, ETag etag) {}
}
