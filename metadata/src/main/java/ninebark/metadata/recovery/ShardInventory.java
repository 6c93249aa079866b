package ninebark.metadata.recovery;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.stream.Collectors;
import ninebark.erasure.Scheme;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.recovery.FoundStripes.Stripe;
import ninebark.metadata.recovery.Scratch.Table;
import ninebark.metadata.recovery.ShardListing.Holder;
import ninebark.metadata.recovery.ShardListing.ListedStripe;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.Interruptibly;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.ShardLabel;
import ninebark.storagenode.StripeOwner;
import ninebark.storagenode.Stripes;
import ninebark.storagenode.background.ParallelKeys;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.units.Amounts;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads what a recovery must know from the disks, and adds it to the {@link FoundStripes}.
 *
 * <p>Listing a shard is cheap, but its header costs a seek. So all shards are listed, and headers
 * are read only for the stripes that may be newer than the snapshot. Both steps use all disks in
 * parallel, and continue where an interrupted recovery has stopped. The heap holds one page of
 * stripes, and a counter for each position of a placement group. Threads: one.
 */
final class ShardInventory {
  private static final Logger LOG = LoggerFactory.getLogger(ShardInventory.class);
  private static final int STRIPES_PER_COMMIT = 10_000;
  private static final int HEADERS_PER_COMMIT = 250;
  private static final int PACKS_PER_COMMIT = 16;
  private static final int READS_PER_DISK = 4;

  private static final Table<Listing> LISTING = Table.of('L', Listing.class);

  /** The stripes whose headers were read. */
  private static final Table<Done> HEADERS = Table.of('h', Done.class);

  /** The packs whose tables were read. */
  private static final Table<ReadPack> TABLES = Table.of('t', ReadPack.class);

  /** Has a row once a stripe or pack was skipped because it could not be read. */
  private static final Table<Done> SKIPPED = Table.of('X', Done.class);

  private record Done() {}

  /**
   * @param isKnown true if the snapshot references the pack, or has it as garbage
   */
  private record ReadPack(boolean isKnown) {}

  private record Position(GroupId group, Holder holder) {}

  /**
   * The progress of the listing.
   *
   * @param shardCounts the number of shards that each disk has of each position of a group
   */
  private record Listing(
      Optional<ShardKey> after,
      boolean isFinished,
      Map<Position, Long> shardCounts,
      Map<GroupId, Scheme> schemes) {}

  private final FoundStripes found;
  private final Scratch scratch;
  private final Map<DiskId, ShardDisk> disks;
  private final DataCipher cipher;
  private final ProgressReports progress;
  private final Map<Position, Long> shardCounts = new HashMap<>();
  private final Map<GroupId, Scheme> schemes = new HashMap<>();

  /** The stripes that {@link #readOlderHeaders} has not reached. */
  private final Scratch.Pages<ListedStripe> older;

  private final AtomicLong unreadableHeaderCount = new AtomicLong();
  private long headerCount;
  private volatile boolean hasSkipped;

  /**
   * @param cipher decrypts the names of objects
   */
  ShardInventory(
      FoundStripes found,
      Collection<? extends ShardDisk> disks,
      DataCipher cipher,
      ProgressReports progress) {
    this.found = found;
    scratch = found.scratch();
    this.disks = disks.stream().collect(Collectors.toMap(ShardDisk::id, Function.identity()));
    this.cipher = cipher;
    this.progress = progress;
    older = found.newestFirst();
  }

  FoundStripes found() {
    return found;
  }

  /**
   * Returns true if an earlier recovery has skipped something that it could not read. Its results
   * must not be continued, because the cause, such as an unreachable node, may be gone by now.
   */
  static boolean isIncomplete(Scratch scratch) throws IOException {
    return scratch.get(SKIPPED, Scratch.ONLY).isPresent();
  }

  private void commit() throws IOException {
    if (hasSkipped) {
      scratch.put(SKIPPED, Scratch.ONLY, new Done());
    }
    scratch.commit();
  }

  /** Lists all shards, unless an interrupted recovery has done so. */
  void list() throws IOException {
    var saved = scratch.get(LISTING, Scratch.ONLY);
    if (saved.isPresent()) {
      shardCounts.putAll(saved.get().shardCounts);
      schemes.putAll(saved.get().schemes);
      progress.report(
          "continuing an interrupted recovery, which had listed " + shardCount() + " shards");
    }
    if (saved.filter(Listing::isFinished).isEmpty()) {
      list(saved.flatMap(Listing::after));
    }
    progress.report("listed %d shards on %d disks".formatted(shardCount(), disks.size()));
  }

  private void list(Optional<ShardKey> after) throws IOException {
    long totalBytes = disks.values().stream().mapToLong(disk -> disk.status().liveBytes()).sum();
    try (var listing = new ShardListing(disks.values(), after)) {
      int count = 0;
      for (var next = listing.next(); next.isPresent(); next = listing.next()) {
        var stripe = next.get();
        found.add(stripe);
        for (var holder : stripe.holders()) {
          shardCounts.merge(new Position(stripe.group(), holder), 1L, Long::sum);
        }
        if (!schemes.containsKey(stripe.group())) {
          label(stripe).ifPresent(label -> schemes.put(stripe.group(), label.scheme()));
        }
        if (++count % STRIPES_PER_COMMIT == 0) {
          saveListing(Optional.of(stripe.end()), false);
          progress.sometimes(() ->
              "listed %d shards so far, in %d placement groups; the disks hold %s"
                  .formatted(shardCount(), schemes.size(), Amounts.bytes(totalBytes)));
        }
      }
    }
    saveListing(Optional.empty(), true);
  }

  private void saveListing(Optional<ShardKey> after, boolean isFinished) throws IOException {
    scratch.put(LISTING, Scratch.ONLY, new Listing(after, isFinished, shardCounts, schemes));
    commit();
  }

  /**
   * Reads the headers of some more stripes, from the newest to the oldest, in search of a snapshot.
   *
   * @return false if all headers are read
   */
  boolean readOlderHeaders() throws IOException {
    var page = older.next(HEADERS_PER_COMMIT);
    readHeaders(page);
    return !page.isEmpty();
  }

  /**
   * Reads the headers of all stripes that may have been committed after a snapshot.
   *
   * <p>The index commits no stripe that is older than its GC watermark. So these are the stripes
   * above the watermark that the snapshot does not know, whatever any clock has shown.
   *
   * @param recent the stripes since this time are read even if they are known, because partitions
   *     have snapshots of different times
   * @return the creation time of the newest known stripe that is not after {@code now}, or 0
   */
  long readNewHeaders(Index snapshot, Instant recent, Instant now) throws IOException {
    long oldest = oldestNewMillis(snapshot, recent);
    long newestKnown = 0;
    var pages = found.newestFirst();
    while (true) {
      var page =
          pages.next(HEADERS_PER_COMMIT).stream()
              .filter(listed -> listed.stripe().createdMillis() >= oldest)
              .toList();
      if (page.isEmpty()) {
        return newestKnown;
      }
      var known =
          Query.FindKnownStripes.inPages(
              snapshot, page.stream().map(ListedStripe::stripe).toList());
      for (var stripe : known) {
        if (!stripe.created().isAfter(now)) {
          newestKnown = Math.max(newestKnown, stripe.createdMillis());
        }
      }
      readHeaders(
          page.stream()
              .filter(listed ->
                  !known.contains(listed.stripe()) || !listed.stripe().created().isBefore(recent))
              .toList());
    }
  }

  private static long oldestNewMillis(Index snapshot, Instant recent) throws IOException {
    return Math.min(snapshot.query(new Query.ReadGcWatermark()), recent.toEpochMilli());
  }

  private void readHeaders(List<ListedStripe> page) throws IOException {
    var unread = new ArrayList<ListedStripe>();
    for (var listed : page) {
      var key = FoundStripes.key(listed.stripe(), listed.group());
      if (scratch.get(HEADERS, key).isEmpty()) {
        scratch.put(HEADERS, key, new Done());
        unread.add(listed);
      }
    }
    inParallel(unread, listed -> describe(listed).stream().toList()).forEach(found::add);
    commit();
    headerCount += unread.size();
    if (!page.isEmpty()) {
      progress.sometimes(() ->
          "read the headers of %d stripes so far, back to %s"
              .formatted(headerCount, page.getLast().stripe().created()));
    }
  }

  private <T> Collection<Stripe> inParallel(List<T> all, Function<T, List<Stripe>> read)
      throws IOException {
    var stripes = new ConcurrentLinkedQueue<Stripe>();
    try (var threads = new ParallelKeys(READS_PER_DISK * Math.max(1, disks.size()))) {
      for (var each : all) {
        threads.start(() -> stripes.addAll(read.apply(each)));
      }
      threads.finish();
    } catch (InterruptedException _) {
      throw Interruptibly.failure("interrupted while the disks were read");
    }
    return stripes;
  }

  private Optional<Stripe> describe(ListedStripe listed) {
    var label = label(listed);
    if (label.isEmpty()) {
      return Optional.empty();
    }
    try {
      Set<Integer> shards =
          listed.holders().stream().map(Holder::shard).collect(Collectors.toSet());
      return Optional.of(new Stripe(label.get().extent(), decrypt(label.get().owner()), shards));
    } catch (IOException unreadable) {
      unreadableHeaderCount.incrementAndGet();
      hasSkipped = true;
      LOG.debug("cannot decrypt the owner of stripe {}", listed.stripe(), unreadable);
      return Optional.empty();
    }
  }

  /** All shards of a stripe have the same header, so the stripes take turns among their disks. */
  private Optional<ShardLabel> label(ListedStripe listed) {
    var holders = new ArrayList<>(listed.holders());
    Collections.rotate(holders, listed.stripe().hashCode());
    for (var holder : holders) {
      try {
        return Optional.of(disks.get(holder.disk()).label(listed.key(holder)));
      } catch (IOException unreadable) {
        unreadableHeaderCount.incrementAndGet();
        LOG.debug(
            "cannot read the header of shard {} on disk {}",
            listed.key(holder),
            holder.disk(),
            unreadable);
      }
    }
    hasSkipped = true;
    return Optional.empty();
  }

  private StripeOwner decrypt(StripeOwner owner) throws IOException {
    return owner.isPack() ? owner : cipher.decrypt(owner);
  }

  /**
   * Reads the blobs of the readable packs that {@link #readNewHeaders} has found. It must run
   * before the snapshot gets references to any of them.
   */
  void readBlobs(Index snapshot, Instant recent, Stripes store) throws IOException {
    long oldest = oldestNewMillis(snapshot, recent);
    var pages = found.packs();
    long count = 0;
    for (var page = pages.next(PACKS_PER_COMMIT);
        !page.isEmpty();
        page = pages.next(PACKS_PER_COMMIT)) {
      var known =
          Query.FindKnownStripes.inPages(
              snapshot, page.stream().map(pack -> pack.extent().stripe()).toList());
      var unread = new ArrayList<Stripe>();
      for (var pack : page) {
        var key = FoundStripes.key(pack.extent());
        boolean isNew = pack.extent().stripe().createdMillis() >= oldest;
        if (isNew && pack.canBeRead() && scratch.get(TABLES, key).isEmpty()) {
          scratch.put(TABLES, key, new ReadPack(known.contains(pack.extent().stripe())));
          unread.add(pack);
        }
      }
      inParallel(unread, pack -> blobs(store, pack)).forEach(found::add);
      commit();
      long done = count += page.size();
      progress.sometimes(() -> "read the tables of " + done + " packs so far");
    }
    scratch.fsync();
  }

  private List<Stripe> blobs(Stripes store, Stripe pack) {
    var blobs = new ArrayList<Stripe>();
    try {
      for (var blob : store.packs().blobs(pack.extent(), (int) pack.owner().offset())) {
        blobs.add(new Stripe(blob.extent(), decrypt(blob.owner()), pack.shards()));
      }
    } catch (IOException unreadable) {
      unreadableHeaderCount.incrementAndGet();
      hasSkipped = true;
      LOG.warn(
          "pack {}: cannot read its table: {}",
          pack.extent().stripe(),
          Failures.describe(unreadable));
    }
    return blobs;
  }

  /** Returns true if the snapshot knew the pack of a blob. */
  boolean wasPackKnown(Stripe blob) throws IOException {
    return scratch
        .get(TABLES, FoundStripes.key(blob.extent()))
        .filter(ReadPack::isKnown)
        .isPresent();
  }

  long shardCount() {
    return shardCounts.values().stream().mapToLong(count -> count).sum();
  }

  /** Returns the number of shard headers that this run could not read. */
  long unreadableHeaderCount() {
    return unreadableHeaderCount.get();
  }

  /** Returns true if a group has a position without any shard. */
  boolean hasEmptyPositions() {
    long used =
        shardCounts.keySet().stream()
            .filter(position -> schemes.containsKey(position.group))
            .map(position -> List.of(position.group.value(), position.holder.shard()))
            .distinct()
            .count();
    return used < schemes.values().stream().mapToInt(Scheme::n).sum();
  }

  /**
   * Returns the probable cluster map: each position of a group belongs to the disk with most of its
   * shards.
   */
  ClusterMap map(UUID cluster, List<DiskLocation> locations) {
    var places = new HashMap<GroupId, Map<Integer, DiskId>>();
    shardCounts.entrySet().stream()
        .sorted(Map.Entry.comparingByValue())
        .map(Map.Entry::getKey)
        .forEachOrdered(position ->
            places
                .computeIfAbsent(position.group, _ -> new HashMap<>())
                .put(position.holder.shard(), position.holder.disk()));
    var groups = new ArrayList<PlacementGroup>();
    schemes.forEach((id, scheme) -> {
      var groupDisks = new ArrayList<DiskId>();
      for (int shard = 0; shard < scheme.n(); shard++) {
        groupDisks.add(places.get(id).getOrDefault(shard, new DiskId(new UUID(0, shard))));
      }
      groups.add(new PlacementGroup(id, scheme, groupDisks));
    });
    return new ClusterMap(cluster, 0, locations, groups);
  }
}
