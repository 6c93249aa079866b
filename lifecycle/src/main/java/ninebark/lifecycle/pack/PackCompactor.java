package ninebark.lifecycle.pack;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import ninebark.metadata.Index;
import ninebark.metadata.PackUse;
import ninebark.metadata.Query;
import ninebark.metadata.pack.PackRewrite;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.DiskFullException;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskStatus;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.Packs;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.Stripes;
import ninebark.storagenode.UnwritableException;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.background.Backlog;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.background.Worker;
import ninebark.storagenode.placement.Relocation;
import ninebark.storagenode.placement.WriteSafety;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Frees the space of deleted blobs by rewriting their packs, and merges small packs. It runs after
 * each re-encoding, each minute while disks are filling up, and all the time while they are nearly
 * full. {@link PackSearch} finds the candidates, {@link CompactionPlan} chooses the packs, and
 * {@link CompactionProgress} shows uploads whether to wait for the space.
 *
 * <p>Threads: one of its own, started by {@link #start}.
 */
public final class PackCompactor implements Worker.Owner, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(PackCompactor.class);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(250);
  private static final Duration FAILURE_DELAY = Duration.ofSeconds(10);

  /** A search without result is followed by a pause of this many times its duration. */
  public static final int REST_FACTOR = 10;

  /** Time between two looks at the totals of the ledger while disks are filling up. */
  private static final Duration TOTALS_INTERVAL = Duration.ofMinutes(1);

  /** Time within which an excess of deleted data should be freed. */
  private static final Duration ALLOWED_TIME = Duration.ofDays(2);

  private final Index index;
  private final Stripes stripes;
  private final Supplier<ClusterMap> map;
  private final Function<DiskId, DiskStatus> disks;
  private final Packs.Throttle throttle;
  private final CompactionProgress progress;
  private final Counter copiedBytes;
  private final BackgroundLoop loop;
  private final CompactionCursor cursor;
  private final AtomicBoolean isRequested = new AtomicBoolean();
  private final AtomicLong deletedBytes = new AtomicLong();

  /** Packs whose blobs were moved, as they were listed then. Garbage collection changes that. */
  private final Set<PackUse> emptied = new HashSet<>();

  /** The pause after a search without result. */
  private Deadline resting = Deadline.after(Duration.ZERO);

  /** True if the last round had no room for all packs. */
  private boolean hasMore;

  private Deadline nextTotals = Deadline.after(Duration.ZERO);

  /** The {@link System#nanoTime} since which disks wait for space that packs can free. */
  private volatile OptionalLong neededSinceNanos = OptionalLong.empty();

  /** Set before the worker thread starts. */
  private BooleanSupplier isBackgroundLeader = () -> true;

  /**
   * @param throttles creates the rate limit for this worker's backlog. The limit applies unless
   *     disks are nearly full, when uploads wait for this worker
   */
  public PackCompactor(
      Index index,
      Stripes stripes,
      Supplier<ClusterMap> map,
      Function<DiskId, DiskStatus> disks,
      Function<Supplier<Backlog>, Packs.Throttle> throttles,
      CompactionProgress progress,
      MeterRegistry meters) {
    this.index = index;
    this.stripes = stripes;
    this.map = map;
    this.disks = disks;
    throttle = throttles.apply(this::backlog);
    this.progress = progress;
    cursor = new CompactionCursor(index);
    copiedBytes =
        Counter.builder("ninebark.pack.compaction.bytes")
            .description("Bytes that compaction copied into new packs")
            .register(meters);
    Gauge.builder("ninebark.pack.deleted.bytes", deletedBytes, AtomicLong::get)
        .description("Deleted bytes in packs, without parity, at the last compaction")
        .register(meters);
    loop = new BackgroundLoop("pack compaction", Cost.PER_PASS, FAILURE_DELAY, this::runIfDue);
    loop.reportBacklog(this::backlog);
  }

  public void start(BooleanSupplier isBackgroundLeader) {
    this.isBackgroundLeader = isBackgroundLeader;
    loop.start();
  }

  /** Asks for a compaction, also if the disks have space. */
  public void request() {
    isRequested.set(true);
  }

  private Backlog backlog() {
    var since = neededSinceNanos;
    return since.isEmpty()
        ? Backlog.NONE
        : new Backlog(
            Duration.ofNanos(System.nanoTime() - since.getAsLong()).toMillis(),
            ALLOWED_TIME.toMillis());
  }

  /** Runs one round, and returns the delay until the next. */
  Duration runIfDue() throws IOException {
    return runIfDue(PackRewrite.MAX_PACKS);
  }

  /**
   * @param windowPacks the batch size: how many packs one round scans if the index is partitioned
   */
  Duration runIfDue(int windowPacks) throws IOException {
    boolean isLeader = isBackgroundLeader.getAsBoolean();
    if (!isLeader) {
      cursor.forget();
    }
    if (!isLeader
        || !(isRequested.get()
            || hasMore
            || cursor.get().isPresent()
            || isNearlyFull()
            || areTotalsDue())) {
      progress.noteIdle();
      neededSinceNanos = OptionalLong.empty();
      resting = Deadline.after(Duration.ZERO);
      return POLL_INTERVAL;
    }
    if (!(resting.left().isZero() || progress.isSearchDue())
        || index.query(new Query.CountUntrimmedPartitions()) > 0) {
      return POLL_INTERVAL;
    }
    long began = System.nanoTime();
    resting = Deadline.after(Duration.ZERO);
    boolean mergesSmall =
        cursor
            .get()
            .map(CompactionCursor.Position::mergesSmall)
            .orElseGet(() -> isRequested.getAndSet(false));
    try {
      if (compact(mergesSmall, windowPacks)) {
        return Duration.ZERO;
      }
    } catch (DiskFullException | UnwritableException waiting) {
      // Status names full and offline disks. The packs that were emptied so far will make room.
      LOG.debug("pack compaction waits", waiting);
      return POLL_INTERVAL.plusNanos(System.nanoTime() - began);
    }
    resting = Deadline.after(Duration.ofNanos(REST_FACTOR * (System.nanoTime() - began)));
    return POLL_INTERVAL;
  }

  /** Without totals, a search lists all packs, so it waits for the end of a re-encoding. */
  private boolean areTotalsDue() throws IOException {
    if (!nextTotals.left().isZero()) {
      return false;
    }
    nextTotals = Deadline.after(TOTALS_INTERVAL);
    return map.get().disks().stream()
            .anyMatch(each -> fill(disks.apply(each.disk())) > CompactionPlan.FILLING)
        && !index.query(new Query.ReadLedgerStatus()).isSplit();
  }

  private static double fill(DiskStatus disk) {
    return (double) disk.usedBytes() / Math.max(1, disk.usedBytes() + disk.freeBytes());
  }

  private boolean isNearlyFull() {
    return map.get().disks().stream().anyMatch(each -> disks.apply(each.disk()).needsSpace());
  }

  /**
   * Rewrites the packs that are worth it; returns true if that was done for their deleted bytes.
   */
  private boolean compact(boolean mergesSmall, int windowPacks) throws IOException {
    var search = progress.beginSearch();
    boolean isUrgent = isNearlyFull();
    var from = cursor.get();
    var packs = PackSearch.of(index, from.map(CompactionCursor.Position::after), windowPacks);
    boolean endsPass = packs.resumeAfter().isEmpty();
    var census = packs.count(emptied);
    long deleted =
        from.map(CompactionCursor.Position::deletedBytes).orElse(0L)
            + census.byGroup().values().stream().mapToLong(PackSearch.Sums::deletedBytes).sum();
    var places = places(census, mergesSmall && !isUrgent);
    boolean wereErased =
        emptied.removeIf(
            use -> !census.stillEmptied().contains(use) || !places.containsKey(use.pack().group()));
    if ((endsPass && deletedBytes.getAndSet(deleted) != deleted) || wereErased) {
      progress.noteProgress();
    }
    // The copies of their blobs take room until these packs are erased.
    emptied.forEach(use -> places.get(use.pack().group()).room.addAndGet(-use.referencedBytes()));
    boolean isNeeded = places.values().stream().anyMatch(Place::needsSpace);
    var sparse = new HashMap<StripeId, PackUse>();
    int emptiedCount = emptied.size();
    var rewrite =
        new PackRewrite(
            index,
            stripes,
            isUrgent ? Packs.Throttle.NONE : throttle,
            blob -> {
              progress.noteProgress();
              copiedBytes.increment(blob.extent().storedLength());
              Optional.ofNullable(sparse.get(blob.extent().stripe())).ifPresent(emptied::add);
            });
    choose(packs, places, mergesSmall && !isUrgent, rewrite, sparse);
    if (mergesSmall && rewrite.isFull() && packs instanceof PackSearch.InLedger) {
      // Transitions on storage nodes can leave more small packs than one round merges.
      request();
    }
    progress.endSearch(search, !sparse.isEmpty() || !emptied.isEmpty());
    if (isNeeded && neededSinceNanos.isEmpty()) {
      neededSinceNanos = OptionalLong.of(System.nanoTime());
    }
    rewrite.run(() -> isBackgroundLeader.getAsBoolean() && (isUrgent || !isNearlyFull()));
    if (isBackgroundLeader.getAsBoolean()) {
      cursor.set(
          packs
              .resumeAfter()
              .map(last -> new CompactionCursor.Position(last, deleted, mergesSmall)));
    }
    if (!hasMore && endsPass) {
      neededSinceNanos = OptionalLong.empty();
    }
    return emptied.size() > emptiedCount;
  }

  /**
   * Adds packs to a rewrite while their places have room, and sets {@link #hasMore}.
   *
   * @param sparse receives the packs that are chosen for their deleted bytes
   */
  private void choose(
      PackSearch packs,
      Map<GroupId, Place> places,
      boolean mergesSmall,
      PackRewrite rewrite,
      Map<StripeId, PackUse> sparse)
      throws IOException {
    hasMore = false;
    var distinct = List.copyOf(new HashSet<>(places.values()));
    packs.forEach(
        // After one pack without room, only places with room are interested in further packs.
        () ->
            distinct.stream()
                .filter(place -> place.plan.deletedBytes() > 0)
                .filter(place -> !hasMore || (place.room.get() > 0 && !rewrite.isFull()))
                .mapToDouble(place -> place.plan.deletedLimit(place.needsSpace()))
                .min()
                .orElse(1),
        mergesSmall,
        use -> {
          var place = places.get(use.pack().group());
          if (place == null || emptied.contains(use) || sparse.containsKey(use.id())) {
            return;
          }
          switch (place.plan.actionFor(use, place.packBytes, place.needsSpace())) {
            case KEEP -> {}
            case MERGE -> rewrite.merge(use, place.target);
            case REWRITE -> {
              if (place.room.getAndAdd(-use.referencedBytes()) > 0
                  && rewrite.move(use, place.target)) {
                sparse.put(use.id(), use);
                place.excess.addAndGet(-use.deletedBytes());
              } else {
                hasMore = true;
              }
            }
          }
        });
  }

  /**
   * The groups with one scheme on one device class, and the length of a full pack in them.
   *
   * @param room the bytes that may still be copied before emptied packs are erased
   * @param excess the deleted bytes that are still to be freed because the disks are filling up
   */
  private record Place(
      Packs.Target target,
      long packBytes,
      CompactionPlan plan,
      boolean isNearlyFull,
      AtomicLong room,
      AtomicLong excess) {
    boolean needsSpace() {
      return isNearlyFull || excess.get() > 0;
    }
  }

  private Map<GroupId, Place> places(PackSearch.Census census, boolean mergesSmall)
      throws IOException {
    var places = new HashMap<GroupId, Place>();
    for (var groups : Relocation.similarGroups(map.get())) {
      var target = Packs.Target.of(groups, true);
      var states =
          groups.stream()
              .flatMap(group -> group.disks().stream())
              .distinct()
              .collect(Collectors.toMap(Function.identity(), disks));
      boolean isWritable =
          groups.stream()
              .anyMatch(
                  group ->
                      new WriteSafety(map.get(), group)
                          .takesPack(disk -> disks.apply(disk).state().isSound()));
      if (isWritable) {
        long packBytes = stripes.packs().capacity(target);
        long freeBytes = states.values().stream().mapToLong(DiskStatus::freeBytes).sum();
        var sums =
            groups.stream()
                .map(group -> census.byGroup().getOrDefault(group.id(), PackSearch.Sums.ZERO))
                .reduce(PackSearch.Sums.ZERO, PackSearch.Sums::plus);
        var plan = new CompactionPlan(sums.blobBytes(), sums.deletedBytes(), mergesSmall);
        double fill = states.values().stream().mapToDouble(PackCompactor::fill).max().orElse(0);
        var place =
            new Place(
                target,
                packBytes,
                plan,
                states.values().stream().anyMatch(DiskStatus::needsSpace),
                new AtomicLong(CompactionPlan.roomBytes(freeBytes, packBytes)),
                new AtomicLong(plan.excessBytes(fill)));
        groups.forEach(group -> places.put(group.id(), place));
      }
    }
    return places;
  }

  @Override
  public List<Worker> workers() {
    return List.of(loop);
  }

  @Override
  public void close() {
    loop.close();
  }
}
