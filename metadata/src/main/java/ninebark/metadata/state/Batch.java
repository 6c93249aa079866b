package ninebark.metadata.state;

import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import ninebark.metadata.AccessTier;
import ninebark.metadata.AccountId;
import ninebark.metadata.AccountUse;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketId;
import ninebark.metadata.Change;
import ninebark.metadata.ClosedGroups;
import ninebark.metadata.Command;
import ninebark.metadata.Partition;
import ninebark.metadata.PartitionBounds;
import ninebark.metadata.Query;
import ninebark.metadata.Quota;
import ninebark.metadata.Requester;
import ninebark.metadata.StoreClock;
import ninebark.metadata.StoreTime;
import ninebark.metadata.Upgrade;
import ninebark.metadata.rows.Family;
import ninebark.metadata.rows.NumbersRow;
import ninebark.metadata.rows.RecordRow;
import ninebark.metadata.rows.RowKeys;
import ninebark.metadata.rows.Rows;
import ninebark.storagenode.GroupId;

/**
 * State shared by the commands of one log entry while they are applied: the draft, the numbers of
 * the index, and the use of buckets and accounts. Threads: one.
 */
final class Batch {
  private final Draft draft;
  private final Map<BucketId, Optional<Bucket>> buckets;
  private final Map<BucketId, BucketUse> counters = new HashMap<>();
  private final Map<AccountId, AccountUse> accounts = new HashMap<>();

  /** Changes that are not in the rows of their feeds yet, in their order. */
  private final Map<BucketId, List<Change>> changes = new HashMap<>();

  private final ClosedGroupsRow closedGroups;

  private IndexState state;
  private Optional<PartitionBounds> bounds = Optional.empty();
  private OptionalLong identityEpoch = OptionalLong.empty();
  private Optional<Command.Keyspace<?>> command = Optional.empty();
  private Optional<Requester> requester = Optional.empty();
  private boolean isTransfer;

  /** The number of older rows that this batch adds to the ledger. */
  private int ledgerStep;

  /** True if this batch adds the rows of another partition, together with their queue entries. */
  private boolean isMerge;

  /**
   * @param timeMillis the date, which the cluster clock follows; 0 leaves it as it is
   */
  Batch(Draft draft, long timeMillis) {
    this.draft = draft;
    buckets = new HashMap<>();
    closedGroups = new ClosedGroupsRow(draft);
    state = IndexState.of(draft).at(timeMillis);
  }

  /** Creates the batch of a log entry, and advances the time by the entry's stamp. */
  Batch(Draft draft, StoreClock.Stamp stamp) {
    this(draft, stamp.time().isPresent() ? 0 : stamp.dateMillis());
    if (stamp.time().isPresent()) {
      var advanced = TimeRow.advance(draft, stamp.time().get(), bounds().own().isEmpty());
      long date = advanced.map(StoreTime::dateMillis).orElse(stamp.dateMillis());
      state = state.withClock(state.clock().following(date, advanced.isPresent()));
    }
  }

  /** Creates a batch on top of another, for one command of the keyspace. */
  private Batch(Batch before, BucketId bucket) {
    draft = new Draft(before.draft);
    buckets = before.buckets;
    closedGroups = before.closedGroups;
    state = before.state;
    command = before.command;
    requester = before.requester;
    isTransfer = before.isTransfer;
    counters.put(bucket, before.counter(bucket));
    var owner = before.ownerOf(bucket);
    accounts.put(owner, before.account(owner));
  }

  /**
   * Starts an attempt to apply a command of the keyspace, which changes only this bucket. The batch
   * remains unchanged until the attempt is {@linkplain #accept accepted}.
   */
  Batch attempt(BucketId bucket) {
    return new Batch(this, bucket);
  }

  /** Takes over the changes of an attempt, which must be the latest one. */
  void accept(Batch attempt) {
    draft.add(attempt.draft);
    state = attempt.state;
    counters.putAll(attempt.counters);
    accounts.putAll(attempt.accounts);
    attempt.changes.forEach((bucket, added) -> added.forEach(change -> addChange(bucket, change)));
  }

  /** Adds a change to the feed of a bucket, which gives it its number when it is saved. */
  void addChange(BucketId bucket, Change change) {
    changes.computeIfAbsent(bucket, _ -> new ArrayList<>()).add(change);
  }

  /** Writes the added changes to the draft. */
  void saveChanges() {
    changes.forEach((bucket, added) -> ChangeRows.append(draft, bucket, added));
    changes.clear();
  }

  /** Begins the ledger, or lets it take in further rows that are older than the ledger. */
  void buildLedger(int rowCount) {
    ledgerStep = Math.max(ledgerStep, rowCount);
  }

  /** Notes that this batch adds the rows of another partition. */
  void noteMerge() {
    isMerge = true;
  }

  /**
   * Writes the changes, the ledger, the clock, the sequences and the counters to the draft. It is
   * called once, and the draft must have no changes that another batch has saved.
   */
  void saveState() {
    saveChanges();
    LedgerUpdate.apply(draft, clock(), ledgerStep, isMerge);
    BucketJournal.record(draft, clock());
    state.save(draft);
    counters.forEach((bucket, use) -> use.save(bucket, draft));
    LeftoverTotals.update(draft, clock(), ledgerStep);
    accounts.forEach((account, stored) -> {
      // One of several partitions only has the changes since it exists.
      if (lastPartition() == 0 && (stored.use().objects() < 0 || stored.use().bytes() < 0)) {
        throw new IllegalStateException(
            "counters of account %s: must not be negative, found %s"
                .formatted(account, stored.use()));
      }
      var key = RowKeys.accountUse(account);
      draft.put(Family.COUNTERS, key, RecordRow.ACCOUNT_USE.encode(key, stored));
    });
  }

  /** Notes the command of the keyspace that is applied next, for the change feed. */
  void begin(Command.Keyspace<?> next, Optional<Requester> by) {
    command = Optional.of(next);
    requester = by;
  }

  /** Notes whether the next commands are for the target of a transfer. */
  void setTransfer(boolean isNext) {
    isTransfer = isNext;
  }

  /** Returns true if the stripes of the current command belong to the source of a transfer. */
  boolean isTransfer() {
    return isTransfer;
  }

  /** Notes that the next command is none of the keyspace. Only those read the change feeds. */
  void beginRoot() {
    saveChanges();
    command = Optional.empty();
    requester = Optional.empty();
  }

  /** Returns the command that is applied, if it is one of the keyspace. */
  Optional<Command.Keyspace<?>> command() {
    return command;
  }

  Optional<Requester> requester() {
    return requester;
  }

  Draft rows() {
    return draft;
  }

  long clock() {
    return state.clock().millis();
  }

  boolean hasClockJumpedRecently() {
    return state.clock().hasJumpedRecently();
  }

  /** Returns the date for new rows. Nothing may be destroyed by it; see {@link #time}. */
  Instant now() {
    return Instant.ofEpochMilli(clock());
  }

  /** Returns the store's time; until that is first recorded, it is the date. */
  StoreTime time() {
    return TimeRow.read(draft).orElseGet(() -> StoreTime.at(clock()));
  }

  /**
   * Returns the latest time at which a row with this date can have been written. In the replay of a
   * log below {@link Upgrade#OLDEST_LEVEL}, that is the date itself.
   */
  Instant corrected(Instant dated) {
    long correctedAt = state.clock().correctedAt();
    return correctedAt > 0
            && StoreTime.isInFuture(dated, now())
            && RootState.featureLevelOf(draft) >= Upgrade.OLDEST_LEVEL
        ? Instant.ofEpochMilli(correctedAt)
        : dated;
  }

  long gcWatermark() {
    return state.gcWatermark();
  }

  void raiseGcWatermark(long createdMillis) {
    state = state.withGcWatermark(Math.max(state.gcWatermark(), createdMillis));
    RedatedStripes.deleteBehind(draft, state.gcWatermark());
  }

  /** Returns true if no new stripe of this placement group may be committed. */
  boolean isClosed(GroupId group) {
    return closedGroups.contains(group);
  }

  void closeGroups(ClosedGroups requested) {
    closedGroups.close(requested);
  }

  long lastContent() {
    return state.lastContent();
  }

  /** Returns the range of this partition. A keyspace that was never split needs no row for it. */
  PartitionBounds bounds() {
    if (bounds.isEmpty()) {
      bounds = Optional.of(PartitionState.boundsOf(state, draft));
    }
    return bounds.get();
  }

  /** Returns the epoch of the identities, which each small upload compares with its own. */
  long identityEpoch() {
    if (identityEpoch.isEmpty() || draft.isChanged(Family.BUCKETS, RowKeys.IDENTITY_EPOCH)) {
      identityEpoch = OptionalLong.of(IdentityRows.epochOf(draft));
    }
    return identityEpoch.getAsLong();
  }

  /** Returns true if there are other partitions. */
  boolean isPartition() {
    return !bounds().equals(PartitionBounds.ALL);
  }

  /** Gives the end of this range to a new partition. */
  void split(Partition next) {
    var before = bounds();
    saveBounds(RowKeys.SPLIT, new PartitionBounds(Optional.of(next), before.next()));
    var after = new PartitionBounds(before.own(), Optional.of(next));
    saveBounds(RowKeys.PARTITION, after);
    PartitionTrim.restart(draft);
    bounds = Optional.of(after);
    state = state.withLastPartition(Math.max(state.lastPartition(), next.number()));
  }

  /** Stores other replicas of this partition. */
  void place(Partition own) {
    bounds = Optional.of(new PartitionBounds(Optional.of(own), bounds().next()));
    saveBounds(RowKeys.PARTITION, bounds.get());
  }

  /** Marks this partition as merged away, so that its predecessor can absorb it. */
  void end() {
    bounds = Optional.of(new PartitionBounds(bounds().own(), bounds().next(), true));
    saveBounds(RowKeys.PARTITION, bounds.get());
  }

  /**
   * Extends this range by that of the next partition, which was merged away.
   *
   * @param ended its state, after which the numbers of this partition continue
   */
  void take(PartitionBounds next, IndexState ended) {
    var taken = next.own().orElseThrow();
    var key = RowKeys.takenPartition(taken.group());
    draft.put(Family.SYSTEM, key, NumbersRow.encode(key, taken.number()));
    bounds = Optional.of(new PartitionBounds(bounds().own(), next.next()));
    saveBounds(RowKeys.PARTITION, bounds.get());
    // No version of these keys may seem older than one before it.
    state =
        state
            .at(Math.max(state.clock().millis(), ended.clock().millis()))
            .withLastContent(Math.max(state.lastContent(), ended.lastContent()));
    raiseGcWatermark(ended.gcWatermark());
  }

  /** Adds what another partition counts. */
  void takeCounters(BucketId bucket, BucketUse counted, BucketUse difference) {
    counters.put(bucket, counter(bucket).plus(counted));
    BucketUse.trimmed(draft, bucket, difference);
  }

  void takeUse(AccountId account, Query.Count use) {
    accounts.put(account, account(account).plus(use.objects(), use.bytes()));
  }

  /** Returns an unused number of a partition. Only the root partition assigns them. */
  long nextPartition() {
    state = state.withLastPartition(state.lastPartition() + 1);
    return state.lastPartition();
  }

  private void saveBounds(byte[] key, PartitionBounds value) {
    draft.put(Family.SYSTEM, key, RecordRow.PARTITION.encode(key, value));
  }

  long lastPartition() {
    return state.lastPartition();
  }

  BucketId nextBucket() {
    state = state.withLastBucket(state.lastBucket() + 1);
    return new BucketId(state.lastBucket());
  }

  long nextContent() {
    return skipContents(1);
  }

  /** Takes so many numbers of contents and versions, and returns the last. */
  long skipContents(int count) {
    state = state.withLastContent(state.lastContent() + count);
    return state.lastContent();
  }

  /** Reserves {@code count} consecutive serials and returns the first. */
  long nextGarbage(int count) {
    long first = state.lastGarbage() + 1;
    state = state.withLastGarbage(state.lastGarbage() + count);
    return first;
  }

  long deletedBucketCount() {
    return state.deletedBucketCount();
  }

  void addDeletedBuckets(int change) {
    state = state.withDeletedBucketCount(state.deletedBucketCount() + change);
  }

  /** Returns the keyspace's copy of a bucket's settings. */
  Optional<Bucket> bucket(BucketId id) {
    return buckets.computeIfAbsent(id, bucket -> PartitionState.bucket(draft, bucket));
  }

  /** Stores changed bucket settings in the keyspace's copy. */
  void saveBucket(Bucket bucket) {
    if (lastPartition() > 0
        && bucket(bucket.id()).filter(old -> old.quota().equals(bucket.quota())).isEmpty()) {
      QuotaShares.end(draft, new Quota.Holder.OfBucket(bucket.id()));
    }
    var key = RowKeys.bucketId(bucket.id());
    draft.put(Family.BUCKETS, key, RecordRow.BUCKET.encode(key, bucket));
    buckets.put(bucket.id(), Optional.of(bucket));
  }

  void removeBucket(BucketId bucket) {
    var use = use(bucket);
    countForAccount(bucket, -use.objects(), -use.bytes());
    draft.delete(Family.BUCKETS, RowKeys.bucketId(bucket));
    draft.delete(Family.COUNTERS, RowKeys.bucketCounter(bucket));
    if (lastPartition() > 0) {
      draft.delete(Family.COUNTERS, RowKeys.bucketDifference(bucket));
      QuotaShares.end(draft, new Quota.Holder.OfBucket(bucket));
      QuotaShares.lower(draft, new Quota.Holder.OfAccount(ownerOf(bucket)), use);
    }
    buckets.put(bucket, Optional.empty());
    counters.remove(bucket);
  }

  /**
   * Marks the bucket as one with versions of INTELLIGENT_TIERING, if this is that class. Lifecycle
   * passes then check its versions for tier changes.
   */
  void markTiered(BucketId bucket, String storageClass) {
    var key = RowKeys.tieredBucket(bucket);
    if (storageClass.equals(AccessTier.STORAGE_CLASS) && draft.get(Family.SYSTEM, key).isEmpty()) {
      draft.put(Family.SYSTEM, key, NumbersRow.encode(key));
    }
  }

  private BucketUse counter(BucketId bucket) {
    return counters.computeIfAbsent(bucket, id -> BucketUse.of(draft, id));
  }

  /** Returns what this partition contributes to the use of a bucket. */
  Query.Count use(BucketId bucket) {
    var counted = counter(bucket);
    return (!isPartition() ? counted : counted.plus(BucketUse.difference(draft, bucket))).total();
  }

  Query.Count use(Quota.Holder holder) {
    return switch (holder) {
      case Quota.Holder.OfBucket(var bucket) -> use(bucket);
      case Quota.Holder.OfAccount(var account) -> account(account).use();
    };
  }

  /** Subtracts what another partition counts since a split. */
  void countTrimmed(BucketId bucket, BucketUse removed) {
    counters.put(bucket, counter(bucket).plus(removed.negated()));
    BucketUse.trimmed(draft, bucket, removed);
  }

  private AccountId ownerOf(BucketId bucket) {
    return bucket(bucket).orElseThrow().owner();
  }

  /** Returns the quota of an account, and what its buckets store. */
  AccountUse account(AccountId id) {
    return accounts.computeIfAbsent(id, account -> accountOf(draft, account));
  }

  static AccountUse accountOf(Rows rows, AccountId id) {
    var key = RowKeys.accountUse(id);
    return rows.get(Family.COUNTERS, key)
        .map(value -> RecordRow.ACCOUNT_USE.decode(key, value))
        .orElse(AccountUse.NONE);
  }

  void setQuota(AccountId account, Quota quota) {
    if (lastPartition() > 0 && !account(account).quota().equals(quota)) {
      QuotaShares.end(draft, new Quota.Holder.OfAccount(account));
    }
    accounts.put(account, account(account).withQuota(quota));
  }

  private void count(BucketId bucket, BucketUse change) {
    counters.put(bucket, counter(bucket).plus(change));
    var total = change.total();
    countForAccount(bucket, total.objects(), total.bytes());
  }

  private void countForAccount(BucketId bucket, long objects, long bytes) {
    var owner = ownerOf(bucket);
    accounts.put(owner, account(owner).plus(objects, bytes));
  }

  boolean isEmpty(BucketId bucket) {
    return counter(bucket).objects() == 0 && !hasNoncurrent(bucket);
  }

  void count(BucketId bucket, int objects, long bytes) {
    count(bucket, new BucketUse(objects, bytes, 0, 0, 0));
  }

  /** Returns true if the bucket has noncurrent versions or delete markers. */
  boolean hasNoncurrent(BucketId bucket) {
    return counter(bucket).noncurrent() > 0;
  }

  /** Counts noncurrent versions and delete markers. */
  void countNoncurrent(BucketId bucket, int versions, long bytes) {
    count(bucket, new BucketUse(0, bytes, versions, 0, 0));
  }

  /** Counts open uploads and the bytes of their parts. */
  void countUploads(BucketId bucket, int uploads, long bytes) {
    count(bucket, new BucketUse(0, 0, 0, uploads, bytes));
  }
}
