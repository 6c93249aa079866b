package ninebark.lifecycle.archive;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import ninebark.erasure.checksum.Sha256;
import ninebark.lifecycle.archive.CatalogEntry.Item;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketId;
import ninebark.metadata.BucketView;
import ninebark.metadata.ChangeFeed;
import ninebark.metadata.Command;
import ninebark.metadata.ObjectInfo;
import ninebark.metadata.Query;
import ninebark.metadata.VersionListing;
import ninebark.metadata.VersionState;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.record.RecordCodec;

/** Finds the keys that one manifest must archive, from change feeds and scans. Threads: one. */
final class ChangedKeys {
  private static final int PAGE = 500;
  private static final Duration SCAN_INTERVAL = Duration.ofDays(1);
  private static final Duration WATCH_INTERVAL = Duration.ofHours(1);

  /** Limits of one manifest. They bound the memory, and the work that a restart repeats. */
  private static final int MAX_KEYS = 10_000;

  private static final long MAX_BYTES = 1L << 30;
  private static final Duration MAX_SCAN_TIME = Duration.ofSeconds(10);

  /**
   * With so many keys waiting for large uploads, the provider is the bottleneck. Scans then pause,
   * and a feed pauses at its next large object, so that the manifests stay small.
   */
  private static final int MAX_WAITING = 100;

  private static final RecordCodec<Item> ITEM = RecordCodec.of(Item.class);

  private final ArchiveSource source;
  private final Catalog archived;
  private final Set<StripeId> retired;
  private final Instant now;
  private final Instant scheduled;
  private final WriterLimits limits;
  private final boolean isQueueFull;

  /** The feeds of all buckets at the beginning of the round. */
  private Map<BucketId, List<ChangeFeed>> knownFeeds = Map.of();

  private long scanNanos;
  private long scanBytes;
  private boolean isBehind;

  /**
   * @param waitingCount of the last manifest
   */
  ChangedKeys(
      ArchiveSource source,
      Catalog archived,
      Set<StripeId> retired,
      Instant now,
      WriterLimits limits,
      int waitingCount) {
    this.limits = limits;
    isQueueFull = waitingCount >= MAX_WAITING;
    this.source = source;
    this.archived = archived;
    this.retired = retired;
    this.now = now;
    scheduled = source.index().activity().forSchedule(now);
  }

  /** Watches the buckets, and notes their feeds, so that an unchanged bucket needs no query. */
  void watchAll(List<Bucket> buckets, BucketView<ChangeFeed> feeds) throws IOException {
    knownFeeds = feeds.list().stream().collect(Collectors.groupingBy(feed -> feed.bucket().id()));
    var renewals =
        buckets.stream()
            .filter(bucket ->
                !bucket.isHeld() && !isWatched(knownFeeds.getOrDefault(bucket.id(), List.of())))
            .map(bucket -> new Command.WatchChanges(bucket.id()))
            .toList();
    if (!renewals.isEmpty()) {
      var _ = source.index().submitAll(renewals);
    }
  }

  private boolean isWatched(List<ChangeFeed> feeds) {
    return !feeds.isEmpty()
        && feeds.stream()
            .allMatch(feed ->
                feed.watched().filter(scheduled.minus(WATCH_INTERVAL)::isBefore).isPresent());
  }

  private boolean isUnchanged(BucketId bucket, BucketProgress before) {
    var feeds = knownFeeds.getOrDefault(bucket, List.of());
    return isWatched(feeds)
        && feeds.stream()
            .collect(Collectors.toMap(ChangeFeed::partition, ChangeFeed::last))
            .equals(before.cursors());
  }

  /** Returns true if changes were left for the next manifest. */
  boolean isBehind() {
    return isBehind;
  }

  /**
   * Adds the keys of a bucket behind the last one, and returns the progress once they are archived.
   */
  BucketProgress collect(BucketId bucket, BucketProgress before, Set<CatalogKey> keys)
      throws IOException {
    var progress = isUnchanged(bucket, before) ? before : readFeeds(bucket, before, keys);
    before.retried().forEach(key -> keys.add(new CatalogKey(bucket.value(), key)));
    if (progress.scanned().plus(SCAN_INTERVAL).isBefore(scheduled)) {
      progress = progress.scanning();
    }
    return progress.scanAfter().isEmpty() || isQueueFull
        ? progress
        : progress.scannedTo(scan(bucket, progress.scanAfter().get(), keys), now);
  }

  private BucketProgress readFeeds(BucketId bucket, BucketProgress before, Set<CatalogKey> keys)
      throws IOException {
    var cursors = new HashMap<Long, Long>();
    boolean hasGap = false;
    long cursor = ChangeFeed.NOTHING;
    for (var feed : source.index().query(new Query.FindFeeds(bucket))) {
      // A new partition continues the numbers of the partition from which it was split.
      cursor = before.cursors().getOrDefault(feed.partition(), cursor);
      var reached =
          cursor < feed.removed() || cursor > feed.last()
              ? OptionalLong.empty()
              : read(feed, cursor, keys);
      hasGap |= reached.isEmpty();
      cursors.put(feed.partition(), reached.orElse(feed.last()));
    }
    var progress = before.withCursors(cursors);
    return hasGap || !cursors.keySet().containsAll(before.cursors().keySet())
        ? progress.afterGap()
        : progress;
  }

  /** Returns the last change that was read; empty at a gap. */
  private OptionalLong read(ChangeFeed feed, long after, Set<CatalogKey> keys) throws IOException {
    var bucket = feed.bucket().id();
    long cursor = after;
    long bytes = 0;
    while (cursor < feed.last()) {
      var changes =
          source
              .index()
              .query(
                  new Query.ListChanges(
                      feed.partition(),
                      bucket,
                      cursor,
                      (int) Math.min(PAGE, feed.last() - cursor)));
      if (changes.isEmpty() || changes.getFirst().sequence() != cursor + 1) {
        return OptionalLong.empty();
      }
      for (var change : changes) {
        if (keys.size() >= MAX_KEYS
            || bytes >= MAX_BYTES
            || (isQueueFull && change.length() > limits.largeBytes())) {
          isBehind = true;
          return OptionalLong.of(cursor);
        }
        // A large object does not hold up the round, so it need not hold up the feed.
        if (keys.add(new CatalogKey(bucket.value(), change.key().value()))) {
          bytes += Math.min(change.length(), limits.largeBytes());
        }
        cursor = Math.min(change.sequence(), feed.last());
      }
    }
    return OptionalLong.of(cursor);
  }

  /** Compares index and catalog behind a key. Returns the last compared key; empty at the end. */
  private Optional<String> scan(BucketId bucket, String after, Set<CatalogKey> keys)
      throws IOException {
    archived.select(
        new CatalogKey(bucket.value(), after + "\0"), new CatalogKey(bucket.value() + 1, ""));
    var stored = new StoredVersions(bucket, after);
    var last = after;
    while (keys.size() < 2 * MAX_KEYS
        && scanBytes < MAX_BYTES
        && scanNanos < MAX_SCAN_TIME.toNanos()) {
      long began = System.nanoTime();
      var key =
          Stream.concat(stored.nextKey().stream(), archived.peek().map(CatalogEntry::key).stream())
              .min(Comparator.naturalOrder());
      if (key.isEmpty()) {
        return Optional.empty();
      }
      if (differs(key.get(), stored)) {
        keys.add(key.get());
      }
      last = key.get().key();
      scanNanos += System.nanoTime() - began;
    }
    return Optional.of(last);
  }

  /**
   * Compares sums of digests, because index and catalog list a key's versions in opposite orders.
   */
  private boolean differs(CatalogKey key, StoredVersions stored) throws IOException {
    long difference = 0;
    long bytes = 0;
    while (stored.nextKey().filter(key::equals).isPresent()) {
      var version = stored.page.removeFirst();
      if (source.includes(version)) {
        difference += digest(stored.bucket, version);
        bytes += version.object().map(ObjectInfo::length).orElse(0L);
      }
    }
    boolean isRetired = false;
    while (archived.peek().filter(entry -> entry.key().equals(key)).isPresent()) {
      var item = archived.next().orElseThrow().item();
      difference -= digest(item);
      isRetired |= item.blobs().stream().anyMatch(blob -> retired.contains(blob.range().pack()));
    }
    boolean differs = difference != 0 || isRetired;
    scanBytes += differs ? bytes : 0;
    return differs;
  }

  private long digest(BucketId bucket, VersionState version) throws IOException {
    if (version.object().isEmpty()) {
      return digest(new Item.Marker(version.id(), version.lastModified()));
    }
    var info = version.object().get();
    long sum = digest(new Item.Version(info, List.of())) + info.partCount();
    for (var annotation : source.annotations(bucket, info)) {
      sum += digest(new Item.Annotation(version.id(), annotation, List.of()));
    }
    return sum;
  }

  /**
   * Returns the digest of an item without its blobs. Parts never change, so they are only counted.
   */
  private static long digest(Item item) {
    return switch (item) {
      case Item.Version(var info, _) -> hash(new Item.Version(info, List.of()));
      case Item.Annotation(var version, var info, _) ->
          hash(new Item.Annotation(version, info, List.of()));
      case Item.Marker _, Item.Unreadable _ -> hash(item);
      case Item.Part _ -> 1;
      case Item.Removed _, Item.Piece _ -> 0;
    };
  }

  private static long hash(Item item) {
    return ByteBuffer.wrap(Sha256.start().digest(ITEM.encode(item))).getLong();
  }

  /** A cursor over the versions in the index. */
  private final class StoredVersions {
    private final BucketId bucket;
    private final Deque<VersionState> page = new ArrayDeque<>();
    private Optional<VersionListing.Position> after;
    private boolean hasMore = true;

    StoredVersions(BucketId bucket, String afterKey) {
      this.bucket = bucket;
      after =
          afterKey.isEmpty()
              ? Optional.empty()
              : Optional.of(new VersionListing.Position(afterKey, Optional.empty()));
    }

    Optional<CatalogKey> nextKey() throws IOException {
      while (page.isEmpty() && hasMore) {
        var next = source.index().query(new Query.ListVersionStates(bucket, after, PAGE));
        page.addAll(next.versions());
        after = next.resumeAfter();
        hasMore = after.isPresent();
      }
      return Optional.ofNullable(page.peekFirst())
          .map(version -> new CatalogKey(bucket.value(), version.key().value()));
    }
  }
}
