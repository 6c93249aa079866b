package ninebark.metadata.state;

import java.util.HashMap;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import ninebark.metadata.AccountId;
import ninebark.metadata.AccountUse;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketId;
import ninebark.metadata.Command;
import ninebark.metadata.KeyPosition;
import ninebark.metadata.Partition;
import ninebark.metadata.PartitionBounds;
import ninebark.metadata.Reply;
import ninebark.metadata.rows.Family;
import ninebark.metadata.rows.RecordRow;
import ninebark.metadata.rows.RowKeys;
import ninebark.metadata.rows.Rows;

/**
 * Decides which keys a partition has. The log entry that splits a partition is the one moment at
 * which the keys behind the split change their owner, so a key never has two owners.
 */
public final class PartitionState {
  /**
   * Each partition numbers contents and versions above all those of the partition that it was split
   * from, so that a merged partition has no number twice.
   */
  private static final long NUMBERS_PER_PARTITION = 1L << 40;

  private PartitionState() {}

  /** Returns the range of the partition with these rows. */
  public static PartitionBounds boundsOf(Rows rows) {
    return boundsOf(IndexState.of(rows), rows);
  }

  /**
   * Returns the number of versions in these rows; until they are trimmed, with those of the split.
   */
  public static long versionCount(Rows rows) {
    var bounds = boundsOf(rows);
    long count = 0;
    for (var counter : rows.all(Family.COUNTERS, RowKeys.bucketCounters())) {
      var bucket = RowKeys.countedBucketOf(counter.key());
      if (bounds.has(bucket)) {
        var use = BucketUse.of(rows, bucket);
        count += use.objects() + use.noncurrent();
      }
    }
    return count;
  }

  /** Returns true if the index was ever split, also if it has one partition again. */
  public static boolean wasSplit(Rows rows) {
    return IndexState.of(rows).lastPartition() != 0;
  }

  /** Returns the highest id that a bucket of the root partition ever had. */
  public static long lastBucket(Rows rows) {
    return IndexState.of(rows).lastBucket();
  }

  /** Returns the partition's copy of a bucket. */
  public static Optional<Bucket> bucket(Rows rows, BucketId id) {
    var key = RowKeys.bucketId(id);
    return rows.get(Family.BUCKETS, key).map(value -> RecordRow.BUCKET.decode(key, value));
  }

  /** Returns true unless the rows still contain keys of another partition. */
  public static boolean isTrimmed(Rows rows) {
    return PartitionTrim.isDone(rows);
  }

  /** Returns why the predecessor cannot absorb this partition now; empty if it can. */
  public static Optional<String> mergeObstacle(Rows rows) {
    return boundsOf(rows).own().isEmpty()
        ? Optional.of("it is the root partition")
        : MergedPartition.obstacle(new Batch(new Draft(rows), 0));
  }

  static PartitionBounds boundsOf(IndexState state, Rows rows) {
    return state.lastPartition() == 0
        ? PartitionBounds.ALL
        : rows.get(Family.SYSTEM, RowKeys.PARTITION)
            .map(row -> RecordRow.PARTITION.decode(RowKeys.PARTITION, row))
            .orElse(PartitionBounds.ALL);
  }

  static Reply split(Batch batch, Command.SplitPartition split) {
    var bounds = batch.bounds();
    // A retried command may find the new partition itself, which begins at the split key.
    var existing =
        Stream.of(bounds.own(), bounds.next())
            .flatMap(Optional::stream)
            .filter(each -> each.group().equals(split.group()))
            .findFirst();
    if (existing.isPresent()) {
      return new Reply.SplitPartition.Split(existing.get());
    }
    if (!bounds.contains(split.from())) {
      return new Reply.Moved(bounds.referral());
    }
    if (batch.rows().get(Family.SYSTEM, RowKeys.takenPartition(split.group())).isPresent()) {
      return new Reply.SplitPartition.Refused("the new partition was merged away already");
    }
    if (bounds.own().map(Partition::from).filter(split.from()::equals).isPresent()) {
      return new Reply.SplitPartition.Refused("a partition begins at the split key already");
    }
    if (bounds.own().isPresent() && split.number() * NUMBERS_PER_PARTITION <= batch.lastContent()) {
      return new Reply.SplitPartition.Refused(
          "the new partition needs a number from the root partition, above that of the split partition");
    }
    var named = split.replicas().stream().map(Partition.Replica::id).collect(Collectors.toSet());
    if (bounds.own().filter(own -> !own.replicaIds().equals(named)).isPresent()) {
      return new Reply.SplitPartition.Refused("a replica is being moved");
    }
    var origin = bounds.own().isEmpty() ? firstWithOrigin(batch.rows()) : Optional.<Bucket>empty();
    if (origin.isPresent()) {
      return new Reply.SplitPartition.Refused(originObstacle(origin.get()));
    }
    long number = bounds.own().isEmpty() ? batch.nextPartition() : split.number();
    var created = new Partition(number, split.group(), split.replicas(), split.from());
    batch.split(created);
    return new Reply.SplitPartition.Split(created);
  }

  /** Returns why no partition is split while this bucket has an origin. */
  public static String originObstacle(Bucket bucket) {
    return "bucket %s still reads from another store, which needs an index with one partition"
        .formatted(bucket.name().value());
  }

  private static Optional<Bucket> firstWithOrigin(Rows rows) {
    return rows.all(Family.BUCKETS, RowKeys.bucketIds()).stream()
        .map(row -> RecordRow.BUCKET.decode(row.key(), row.value()))
        .filter(Bucket::hasOrigin)
        .findFirst();
  }

  static Reply place(Batch batch, Command.PlacePartition place) {
    var bounds = batch.bounds();
    if (!bounds.contains(place.partition().from())) {
      return new Reply.Moved(bounds.referral());
    }
    if (bounds.own().equals(Optional.of(place.partition())) && !place.replicas().isEmpty()) {
      batch.place(place.partition().withReplicas(place.replicas()));
    }
    return new Reply.Done();
  }

  /**
   * Returns the response to a command if one of its keys belongs to another partition, or its
   * bucket is being deleted.
   */
  static Optional<Reply> refusal(Batch batch, Command.Keyspace<?> command) {
    if (batch.lastPartition() == 0) {
      return Optional.empty();
    }
    var bounds = batch.bounds();
    if (!bounds.contains(new KeyPosition(command.bucket(), command.key()))) {
      return Optional.of(new Reply.Moved(bounds.referral()));
    }
    if (command instanceof Command.CopyObject copy
        && !bounds.contains(new KeyPosition(copy.source().bucket(), copy.source().key()))) {
      return Optional.of(new Reply.CopyObject.SourceElsewhere());
    }
    if (command instanceof Command.RenameObject rename
        && !bounds.contains(new KeyPosition(rename.bucket(), rename.source()))) {
      return Optional.of(new Reply.RenameElsewhere());
    }
    return batch
        .bucket(command.bucket())
        .filter(Bucket::isClosing)
        .<Reply>map(closing -> new Reply.OutdatedBucket(closing.id()))
        .or(() -> Transfers.pending(batch.rows(), command).map(Reply.TransferPending::new));
  }

  /** Returns the response to a command if this partition's copy of a bucket is too old for it. */
  static Optional<Reply> outdated(Batch batch, Command.Keyspace<?> command, long bucketEpoch) {
    if (batch.bucket(command.bucket()).filter(copy -> copy.epoch() >= bucketEpoch).isEmpty()) {
      return Optional.of(new Reply.OutdatedBucket(command.bucket()));
    }
    return command instanceof Command.CopyObject copy
            && batch.bucket(copy.source().bucket()).isEmpty()
        ? Optional.of(new Reply.OutdatedBucket(copy.source().bucket()))
        : Optional.empty();
  }

  /** Lets the new partition contribute nothing to the use of buckets and accounts so far. */
  private static void beginCounters(Draft copy) {
    for (var counter : copy.all(Family.COUNTERS, RowKeys.bucketCounters())) {
      BucketUse.begin(copy, RowKeys.countedBucketOf(counter.key()));
    }
    for (var row : copy.all(Family.COUNTERS, RowKeys.accountUses())) {
      var account = RecordRow.ACCOUNT_USE.decode(row.key(), row.value());
      copy.put(
          Family.COUNTERS,
          row.key(),
          RecordRow.ACCOUNT_USE.encode(row.key(), AccountUse.NONE.withQuota(account.quota())));
    }
    endShares(copy);
  }

  /**
   * Lets accounts have what is in these rows, before those of other partitions are added. Then
   * nothing must correct the sum of partitions any more.
   */
  static void endCounters(Draft rows) {
    var uses = new HashMap<AccountId, AccountUse>();
    for (var counter : rows.all(Family.COUNTERS, RowKeys.bucketCounters())) {
      var id = RowKeys.countedBucketOf(counter.key());
      rows.delete(Family.COUNTERS, RowKeys.bucketDifference(id));
      var at = RowKeys.bucketId(id);
      var use = BucketUse.of(rows, id).total();
      rows.get(Family.BUCKETS, at)
          .map(row -> RecordRow.BUCKET.decode(at, row).owner())
          .ifPresent(owner ->
              uses.put(
                  owner,
                  uses.getOrDefault(owner, AccountUse.NONE).plus(use.objects(), use.bytes())));
    }
    for (var row : rows.all(Family.COUNTERS, RowKeys.accountUses())) {
      var quota = RecordRow.ACCOUNT_USE.decode(row.key(), row.value()).quota();
      rows.put(
          Family.COUNTERS,
          row.key(),
          RecordRow.ACCOUNT_USE.encode(row.key(), AccountUse.NONE.withQuota(quota)));
    }
    uses.forEach((account, use) -> {
      var key = RowKeys.accountUse(account);
      var quota = Batch.accountOf(rows, account).quota();
      rows.put(Family.COUNTERS, key, RecordRow.ACCOUNT_USE.encode(key, use.withQuota(quota)));
    });
    endShares(rows);
  }

  private static void endShares(Draft rows) {
    rows.all(Family.COUNTERS, RowKeys.quotaShares())
        .forEach(share -> rows.delete(Family.COUNTERS, share.key()));
  }

  /**
   * Turns a copy of the rows, taken when a partition was split, into those of the new partition. It
   * is idempotent, so it can be retried after a crash.
   */
  public static void begin(Draft copy) {
    var split = copy.get(Family.SYSTEM, RowKeys.SPLIT);
    if (split.isEmpty()) {
      return;
    }
    var bounds = RecordRow.PARTITION.decode(RowKeys.SPLIT, split.get());
    copy.put(
        Family.SYSTEM, RowKeys.PARTITION, RecordRow.PARTITION.encode(RowKeys.PARTITION, bounds));
    copy.delete(Family.SYSTEM, RowKeys.SPLIT);
    copy.delete(Family.SYSTEM, RowKeys.SPLIT_POSITION);
    copy.delete(Family.SYSTEM, RowKeys.FAILED);
    // They send their entries to the group that was split.
    for (var submitter : copy.all(Family.SYSTEM, RowKeys.submitters())) {
      copy.delete(Family.SYSTEM, submitter.key());
      copy.all(Family.SYSTEM, RowKeys.repliesOf(RowKeys.submitterOf(submitter.key())))
          .forEach(reply -> copy.delete(Family.SYSTEM, reply.key()));
    }
    beginCounters(copy);
    long first = bounds.own().orElseThrow().number() * NUMBERS_PER_PARTITION;
    IndexState.of(copy).withLastContent(first).save(copy);
  }
}
