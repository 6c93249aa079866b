package ninebark.metadata.state;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import ninebark.metadata.AccountUse;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketId;
import ninebark.metadata.PartitionBounds;
import ninebark.metadata.Reply;
import ninebark.metadata.rows.Cursor;
import ninebark.metadata.rows.Family;
import ninebark.metadata.rows.LedgerRows;
import ninebark.metadata.rows.PackedRows;
import ninebark.metadata.rows.RecordRow;
import ninebark.metadata.rows.Row;
import ninebark.metadata.rows.RowKeys;
import ninebark.metadata.rows.Rows;

/**
 * Merges a partition away, so that its predecessor absorbs it with one command. That has all its
 * rows, so only a small partition can end.
 */
final class MergedPartition {
  /** Most bytes of the rows. A replica adds them within some 200 ms. */
  private static final int MAX_BYTES = 1 << 20;

  /** After trimming, they only have rows of the partition's own keys. */
  private static final List<Family> OWN =
      List.of(
          Family.OBJECTS,
          Family.VERSIONS,
          Family.VERSION_IDS,
          Family.TOMBSTONES,
          Family.ANNOTATIONS,
          Family.CONTENTS,
          Family.UPLOADS,
          Family.PARTS,
          Family.COMPLETED,
          Family.GARBAGE,
          Family.STRIPES);

  private static final byte[] START = {};

  private final Rows rows;
  private final List<PackedRows.OfFamily> packed = new ArrayList<>();
  private long left = MAX_BYTES;

  private MergedPartition(Rows rows) {
    this.rows = rows;
  }

  static Reply.EndPartition end(Batch batch, UUID group) {
    var bounds = batch.bounds();
    if (bounds.own().filter(own -> own.group().equals(group)).isEmpty()) {
      return new Reply.EndPartition.Refused("it is another partition");
    }
    var obstacle = bounds.hasEnded() ? Optional.<String>empty() : obstacle(batch);
    if (obstacle.isPresent()) {
      return new Reply.EndPartition.Refused(obstacle.get());
    }
    batch.end();
    return new Reply.EndPartition.Ended();
  }

  /** Returns why a partition cannot end now; empty if it can. */
  static Optional<String> obstacle(Batch batch) {
    var rows = batch.rows();
    if (!PartitionTrim.isDone(rows)) {
      return Optional.of("the last split is not finished yet");
    }
    if (!rows.first(
            1, Family.SYSTEM, RowKeys.transfers(START), RowKeys.after(RowKeys.transfers(START)))
        .isEmpty()) {
      return Optional.of("an object is being renamed");
    }
    if (batch.deletedBucketCount() > 0) {
      return Optional.of("uploads of a deleted bucket are being removed");
    }
    for (var row : rows.all(Family.CHANGES, RowKeys.feeds())) {
      var id = RowKeys.taggedBucketOf(row.key());
      var bucket = batch.bucket(id);
      if (batch.bounds().has(id) && bucket.map(Bucket::hasConsumers).orElse(true)) {
        return Optional.of(
            bucket
                .map(found -> "changes of bucket " + found.name().value() + " have receivers")
                .orElse("changes of a deleted bucket are not delivered yet"));
      }
    }
    return new MergedPartition(rows).pack(batch.bounds())
        ? Optional.empty()
        : Optional.of("it has more than " + (MAX_BYTES >> 20) + " MiB of rows");
  }

  /** Returns the rows of a partition that was merged away; empty otherwise. */
  static Optional<byte[]> read(Rows rows) {
    var bounds = PartitionState.boundsOf(rows);
    if (!bounds.hasEnded()) {
      return Optional.empty();
    }
    var ended = new MergedPartition(rows);
    // Its clock and the replies to retried entries still change, but they need no room.
    ended.left = Long.MAX_VALUE;
    ended.pack(bounds);
    return Optional.of(new PackedRows(ended.packed).encode());
  }

  /** Returns the rows of a partition from the command by which its predecessor absorbs it. */
  static Rows decode(byte[] rows) {
    var decoded = new Draft(new NoRows());
    for (var each : PackedRows.decode(rows).families()) {
      each.rows().forEach(row -> decoded.put(each.family(), row.key(), row.value()));
    }
    return decoded;
  }

  /** Returns false if there are too many. */
  private boolean pack(PartitionBounds bounds) {
    for (var family : OWN) {
      var found = new ArrayList<Row>();
      try (var walk = new OwnRows(rows, bounds).scan(family, START, RowKeys.after(START))) {
        for (; walk.isValid() && left > 0; walk.next()) {
          add(found, walk.row());
        }
      }
      packed.add(new PackedRows.OfFamily(family, found));
      if (left <= 0) {
        return false;
      }
    }
    var buckets = new HashSet<BucketId>();
    packCounters(buckets);
    packBuckets(bounds, buckets);
    packSystem();
    return left > 0;
  }

  private void add(List<Row> to, Row row) {
    to.add(row);
    left -= row.key().length + row.value().length;
  }

  private void addIfPresent(List<Row> to, Family family, byte[] key) {
    rows.get(family, key).ifPresent(value -> add(to, new Row(key, value)));
  }

  /**
   * Packs the counters and the re-encoding queue. Counters of most buckets are zero, because they
   * have no keys here.
   */
  private void packCounters(Set<BucketId> buckets) {
    var found = new ArrayList<Row>();
    for (var row : rows.all(Family.COUNTERS, RowKeys.bucketCounters())) {
      var bucket = RowKeys.countedBucketOf(row.key());
      if (!BucketUse.of(rows, bucket).equals(BucketUse.NONE)
          || !BucketUse.difference(rows, bucket).equals(BucketUse.NONE)) {
        buckets.add(bucket);
        add(found, row);
        addIfPresent(found, Family.COUNTERS, RowKeys.bucketDifference(bucket));
      }
    }
    for (var row : rows.all(Family.COUNTERS, RowKeys.accountUses())) {
      if (!RecordRow.ACCOUNT_USE
          .decode(row.key(), row.value())
          .use()
          .equals(AccountUse.NONE.use())) {
        add(found, row);
      }
    }
    var queue = LedgerRows.QUEUED_VERSIONS;
    try (var walk = rows.scan(Family.COUNTERS, queue, RowKeys.after(queue))) {
      for (; walk.isValid() && left > 0; walk.next()) {
        add(found, walk.row());
      }
    }
    packed.add(new PackedRows.OfFamily(Family.COUNTERS, found));
  }

  private void packBuckets(PartitionBounds bounds, Set<BucketId> counted) {
    var buckets = new ArrayList<Row>();
    var feeds = new ArrayList<Row>();
    for (var row : rows.all(Family.BUCKETS, RowKeys.bucketIds())) {
      var id = RecordRow.BUCKET.decode(row.key(), row.value()).id();
      if (bounds.has(id)) {
        addIfPresent(feeds, Family.CHANGES, RowKeys.consumers(id));
        addIfPresent(feeds, Family.CHANGES, RowKeys.feed(id));
      }
      if (bounds.has(id) || counted.contains(id)) {
        add(buckets, row);
      }
    }
    packed.add(new PackedRows.OfFamily(Family.BUCKETS, buckets));
    packed.add(new PackedRows.OfFamily(Family.CHANGES, feeds));
  }

  private void packSystem() {
    var found = new ArrayList<Row>();
    addIfPresent(found, Family.SYSTEM, RowKeys.STATE);
    addIfPresent(found, Family.SYSTEM, RowKeys.PARTITION);
    rows.all(Family.SYSTEM, RowKeys.tieredBuckets()).forEach(row -> add(found, row));
    rows.all(Family.SYSTEM, RowKeys.takenPartitions()).forEach(row -> add(found, row));
    packed.add(new PackedRows.OfFamily(Family.SYSTEM, found));
  }

  /** No rows at all, below those that are decoded. */
  private record NoRows() implements Rows, Cursor {
    @Override
    public Optional<byte[]> get(Family family, byte[] key) {
      return Optional.empty();
    }

    @Override
    public Optional<Row> last(Family family, byte[] atMost, byte[] atLeast) {
      return Optional.empty();
    }

    @Override
    public Cursor scan(Family family, byte[] from, byte[] until) {
      return this;
    }

    @Override
    public boolean isValid() {
      return false;
    }

    @Override
    public void next() {
      throw new NoSuchElementException("no rows");
    }

    @Override
    public void seek(byte[] key) {}

    @Override
    public byte[] key() {
      throw new NoSuchElementException("no rows");
    }

    @Override
    public int keyLength() {
      throw new NoSuchElementException("no rows");
    }

    @Override
    public byte[] value() {
      throw new NoSuchElementException("no rows");
    }

    @Override
    public int valueLength() {
      throw new NoSuchElementException("no rows");
    }

    @Override
    public void close() {}
  }
}
