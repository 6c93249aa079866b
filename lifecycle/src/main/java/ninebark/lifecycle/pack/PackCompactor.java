package ninebark.lifecycle.pack;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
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
import ninebark.lifecycle.rules.LifecycleConfig;
import ninebark.metadata.Index;
import ninebark.metadata.Ledger;
import ninebark.metadata.Ledger.QueuedPack;
import ninebark.metadata.PackUse;
import ninebark.metadata.Query;
import ninebark.metadata.pack.PackRewrite;
import ninebark.metadata.pack.Packer;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskFullException;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.DiskStatus;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.Packs;
import ninebark.storagenode.PlacementGroup;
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
 * Frees the space of deleted blobs by rewriting their packs, and merges small packs.
 *
 * <p>It rewrites the emptiest packs until the others are within the {@link GarbageBudget}. A pack
 * of which half is deleted is cheap to rewrite, so it goes even within the budget. Such a pack
 * waits for a pause of the deletions or for the next {@link #request}, because a lifecycle rule may
 * be about to empty it completely. {@link PackSearch} finds the packs, and {@link
 * CompactionProgress} shows uploads whether to wait for the space.
 *
 * <p>Threads: one of its own, started by {@link #start}.
 */
public final class PackCompactor implements Worker.Owner, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(PackCompactor.class);

  /** The least pause between two rounds, for which uploads to full disks may have to wait. */
  private static final Duration PAUSE = Duration.ofMillis(250);

  private static final Duration FAILURE_DELAY = Duration.ofSeconds(10);

  /** Scans of a split index take this part of the time, unless packs are waiting. */
  private static final int SCAN_DIVISOR = 10;

  private static final int SCANNED_PAGES_PER_ROUND = 50;

  /** Time within which an excess of deleted data should be freed. */
  private static final Duration ALLOWED_TIME = Duration.ofDays(2);

  /** The deleted share from which a rewrite frees as much as it copies. */
  private static final double CHEAP_SHARE = 0.5;

  /**
   * A round frees this part of the budget beyond the excess, up to the length of two packs. Packs
   * that were rewritten one by one would get shorter each time.
   */
  private static final int MARGIN_DIVISOR = 20;

  /** Packs below this part of a full pack are merged, if the ledger lists them as small. */
  private static final int SMALL_DIVISOR = 4;

  /** Copies take at most this part of the free space, without their parity, so uploads go on. */
  private static final int ROOM_DIVISOR = 4;

  /** The room on nearly full disks, which keep space for compaction. */
  private static final int LEAST_ROOM_PACKS = 64;

  private final Index index;
  private final Stripes stripes;
  private final Supplier<ClusterMap> map;
  private final Function<DiskId, DiskStatus> disks;
  private final Packs.Throttle throttle;
  private final CompactionProgress progress;
  private final Counter copiedBytes;
  private final BackgroundLoop loop;
  private final InstantSource clock;
  private final LifecycleConfig config;
  private final AtomicBoolean isRequested = new AtomicBoolean();
  private final AtomicLong deletedBytes = new AtomicLong();

  /** The rewritten packs that garbage collection has not erased yet. */
  private final Map<StripeId, PackUse> emptied = new HashMap<>();

  /** The deleted bytes that the ledger has at most if nothing more is deleted. */
  private long expectedDeletedBytes;

  private Instant lastDeletion = Instant.EPOCH;
  private Instant lastLook = Instant.EPOCH;

  /** The situation in which the last search has found nothing to do. */
  private Optional<Situation> settled = Optional.empty();

  /** Present between two rounds while a split index is being scanned. */
  private Optional<Run> run = Optional.empty();

  /** The least time from the beginning of the last scan to that of the next. */
  private Duration scanInterval = Duration.ZERO;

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
      InstantSource clock,
      LifecycleConfig config,
      MeterRegistry meters) {
    this.index = index;
    this.stripes = stripes;
    this.map = map;
    this.disks = disks;
    throttle = throttles.apply(this::backlog);
    this.progress = progress;
    this.clock = clock;
    this.config = config;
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
    loop.start(index.activity());
  }

  /**
   * Asks for a round that also merges small packs, and that does not wait for deletions to pause.
   */
  public void request() {
    isRequested.set(true);
    loop.wake();
  }

  private Backlog backlog() {
    var since = neededSinceNanos;
    return since.isEmpty()
        ? Backlog.NONE
        : new Backlog(
            Duration.ofNanos(System.nanoTime() - since.getAsLong()).toMillis(),
            ALLOWED_TIME.toMillis());
  }

  /** Runs one round, and returns the least pause until the next. */
  public Duration runIfDue() throws IOException {
    if (!isBackgroundLeader.getAsBoolean()) {
      run = Optional.empty();
      settled = Optional.empty();
      progress.noteIdle();
      neededSinceNanos = OptionalLong.empty();
      return PAUSE;
    }
    var current = run.isPresent() ? run : look();
    run = Optional.empty();
    if (current.isEmpty()) {
      return PAUSE;
    }
    if (!current.get().finishSearch()) {
      run = current;
      return Duration.ZERO;
    }
    try {
      current.get().compact();
    } catch (DiskFullException | UnwritableException waiting) {
      // Status names full and offline disks. The packs that were emptied so far will make room.
      LOG.debug("pack compaction waits", waiting);
    }
    return PAUSE;
  }

  /** The facts on which the choice of packs depends. A search is repeated only if they change. */
  private record Situation(
      PackSearch.Sums totals, List<Long> budgetPermilles, boolean takesCheapPacks) {}

  /** Reads the totals of the ledger if that is due, and begins a run if they call for one. */
  private Optional<Run> look() throws IOException {
    var now = clock.instant();
    boolean isUrgent = isNearlyFull();
    var interval = isUrgent || isRequested.get() ? Duration.ZERO : config.interval();
    var wait =
        Collections.max(List.of(interval, scanInterval))
            .minus(Duration.between(lastLook, now).abs());
    if (wait.isPositive() && !(isUrgent && progress.isSearchDue())) {
      var _ = loop.dueIn(wait);
      return Optional.empty();
    }
    if (index.query(new Query.CountUntrimmedPartitions()) > 0) {
      return Optional.empty();
    }
    lastLook = now;
    scanInterval = Duration.ZERO;
    var search = progress.beginSearch();
    if (emptied.keySet().retainAll(Query.FindKnownStripes.inPages(index, emptied.keySet()))) {
      progress.noteProgress();
    }
    var totals = index.query(new Query.ReadLedgerTotals()).groups();
    var sums = PackSearch.Sums.of(totals, _ -> true);
    if (sums.deletedBytes() > expectedDeletedBytes || lastDeletion.isAfter(now)) {
      lastDeletion = now;
    }
    expectedDeletedBytes = sums.deletedBytes();
    var quiet = Duration.between(lastDeletion, now);
    boolean hasPaused = quiet.compareTo(config.interval()) >= 0;
    boolean isTurningOver = quiet.compareTo(config.dayLength()) < 0;
    if (isTurningOver) {
      var _ = loop.dueIn((hasPaused ? config.dayLength() : config.interval()).minus(quiet));
    }
    var places = places(totals, isTurningOver);
    boolean mergesSmall = !isUrgent && isRequested.getAndSet(false);
    var situation =
        new Situation(
            sums,
            places.stream().map(place -> Math.round(1000 * place.budgetShare)).toList(),
            hasPaused || isUrgent || mergesSmall);
    if (!mergesSmall && settled.equals(Optional.of(situation))) {
      progress.endSearch(search, !emptied.isEmpty());
      return Optional.empty();
    }
    var packs =
        index.query(new Query.ReadLedgerStatus()).isSplit()
            ? new PackSearch.Scan(totals)
            : new PackSearch.InLedger(index.partitions().getFirst(), totals);
    return Optional.of(new Run(search, packs, places, situation, mergesSmall));
  }

  private boolean isNearlyFull() {
    return map.get().disks().stream().anyMatch(each -> disks.apply(each.disk()).needsSpace());
  }

  /** One search, and the rewrite of the packs that it finds. */
  private final class Run {
    private final CompactionProgress.Search search;
    private final PackSearch packs;
    private final List<Place> places;
    private final Situation situation;
    private final boolean mergesSmall;
    private final long beganNanos = System.nanoTime();

    /** The packs that are chosen for their deleted bytes, until their first blob has moved. */
    private final Map<StripeId, PackUse> chosen = new HashMap<>();

    /** True if packs have to wait for the next run. */
    private boolean hasMore;

    Run(
        CompactionProgress.Search search,
        PackSearch packs,
        List<Place> places,
        Situation situation,
        boolean mergesSmall) {
      this.search = search;
      this.packs = packs;
      this.places = places;
      this.situation = situation;
      this.mergesSmall = mergesSmall;
    }

    /** Returns false if the search needs another round. */
    boolean finishSearch() throws IOException {
      if (packs instanceof PackSearch.Scan scan) {
        for (int page = 1; !scan.advance(index); page++) {
          if (page == SCANNED_PAGES_PER_ROUND) {
            return false;
          }
        }
        scanInterval = Duration.ofNanos(SCAN_DIVISOR * (System.nanoTime() - beganNanos));
      }
      return true;
    }

    void compact() throws IOException {
      boolean isUrgent = isNearlyFull();
      deletedBytes.set(packs.sums(_ -> true).deletedBytes());
      var rewrite =
          new PackRewrite(
              index, stripes, isUrgent ? Packs.Throttle.NONE : throttle, this::noteMoved);
      for (var place : places) {
        chooseEmptiest(place, rewrite);
        if (mergesSmall) {
          chooseSmall(place, rewrite);
        }
      }
      int chosenCount = chosen.size();
      settled = Optional.of(situation).filter(_ -> chosenCount == 0 && !hasMore);
      progress.endSearch(search, chosenCount > 0 || !emptied.isEmpty());
      if (chosenCount > 0 && neededSinceNanos.isEmpty()) {
        progress.noteProgress();
        neededSinceNanos = OptionalLong.of(System.nanoTime());
      }
      rewrite.run(() -> isBackgroundLeader.getAsBoolean() && (isUrgent || !isNearlyFull()));
      if (!hasMore && chosen.isEmpty()) {
        neededSinceNanos = OptionalLong.empty();
      } else if (chosen.size() < chosenCount) {
        scanInterval = Duration.ZERO;
      }
    }

    private void noteMoved(Packer.Source blob) {
      progress.noteProgress();
      copiedBytes.increment(blob.extent().storedLength());
      var pack = chosen.remove(blob.extent().stripe());
      if (pack != null) {
        emptied.put(pack.id(), pack);
        expectedDeletedBytes -= pack.deletedBytes();
      }
    }

    private void chooseEmptiest(Place place, PackRewrite rewrite) throws IOException {
      var sums = packs.sums(place.groups::contains);
      long liveBytes = sums.blobBytes() - sums.deletedBytes();
      long budget = (long) ((double) liveBytes * place.budgetShare / (1 - place.budgetShare));
      long margin = Math.min(budget / MARGIN_DIVISOR, 2 * place.packBytes);
      var excess =
          new AtomicLong(sums.deletedBytes() > budget ? sums.deletedBytes() - budget + margin : 0);
      var room = new AtomicLong(place.roomBytes);
      packs.visit(
          place.groups,
          0,
          QueuedPack.rankOf(excess.get() > 0 ? 0 : CHEAP_SHARE),
          pack -> {
            boolean isCheap = pack.deletedBytes() >= CHEAP_SHARE * pack.blobBytes();
            if (excess.get() <= 0 && !(isCheap && situation.takesCheapPacks)) {
              return false;
            }
            if (room.get() > 0 && rewrite.move(pack, place.target)) {
              chosen.put(pack.id(), pack);
              room.addAndGet(-pack.referencedBytes());
              excess.addAndGet(-pack.deletedBytes());
            }
            boolean isFull = room.get() <= 0 || rewrite.isFull();
            hasMore |= isFull;
            return !isFull;
          });
      // A scan may have kept too few of the packs.
      hasMore |= excess.get() > margin && room.get() < place.roomBytes;
    }

    private void chooseSmall(Place place, PackRewrite rewrite) throws IOException {
      packs.visit(
          place.groups,
          QueuedPack.SMALL_RANK,
          QueuedPack.SMALL_RANK,
          pack -> {
            if (pack.blobBytes() < place.packBytes / SMALL_DIVISOR) {
              var _ = rewrite.merge(pack, place.target);
            }
            return !rewrite.isFull();
          });
      if (rewrite.isFull()) {
        // Transitions on storage nodes can leave more small packs than one run merges.
        request();
      }
    }
  }

  /**
   * The groups with one scheme on one device class, which share a budget.
   *
   * @param packBytes the length of a full pack
   * @param roomBytes the bytes that may still be copied before emptied packs are erased
   */
  private record Place(
      Set<GroupId> groups,
      Packs.Target target,
      long packBytes,
      double budgetShare,
      long roomBytes) {}

  /** Returns the places that can take new packs. */
  private List<Place> places(List<Ledger.GroupTotal> totals, boolean isTurningOver)
      throws IOException {
    var current = map.get();
    var liveBytes = liveBytes(current, totals);
    var places = new ArrayList<Place>();
    for (var groups : Relocation.similarGroups(current)) {
      if (groups.stream()
          .anyMatch(group ->
              new WriteSafety(current, group)
                  .takesPack(disk -> disks.apply(disk).state().isSound()))) {
        places.add(place(current, groups, liveBytes, isTurningOver));
      }
    }
    return places;
  }

  private Place place(
      ClusterMap current,
      List<PlacementGroup> groups,
      Map<DiskId, Long> liveBytes,
      boolean isTurningOver)
      throws IOException {
    long freeBytes = 0;
    double liveFill = 0;
    boolean isFull = false;
    boolean needsSpace = false;
    for (var disk : groups.stream().flatMap(group -> group.disks().stream()).distinct().toList()) {
      var status = disks.apply(disk);
      var folder = current.location(disk).filter(_ -> status.state().isSound());
      if (folder.isPresent()) {
        long free =
            status.freeBytes()
                / current.domains().drive(disk).spaceDivisor(folder.get(), status.capacityBytes());
        double live = (double) liveBytes.getOrDefault(disk, 0L);
        liveFill = Math.max(liveFill, live / (double) Math.max(1, status.usedBytes() + free));
        freeBytes += free;
        needsSpace |= status.needsSpace();
        isFull |= status.state() == DiskState.FULL && !status.isAboutToHaveSpace();
      }
    }
    var target = Packs.Target.of(groups, true);
    var ids = Set.copyOf(target.groups());
    long packBytes = stripes.packs().capacity(target);
    // Data that the ledger does not know, such as orphans, can fill a disk within any budget.
    boolean isLastResort = isFull && index.query(new Query.CountGarbage()).bytes() < packBytes;
    long copied =
        emptied.values().stream()
            .filter(pack -> ids.contains(pack.pack().group()))
            .mapToLong(PackUse::referencedBytes)
            .sum();
    return new Place(
        ids,
        target,
        packBytes,
        isLastResort ? 0 : GarbageBudget.share(liveFill, isTurningOver),
        Math.max(freeBytes / ROOM_DIVISOR, needsSpace ? LEAST_ROOM_PACKS * packBytes : 0) - copied);
  }

  /** Returns the shards of each disk, without their share of the deleted blobs. */
  private static Map<DiskId, Long> liveBytes(ClusterMap current, List<Ledger.GroupTotal> totals) {
    var bytes = new HashMap<DiskId, Long>();
    for (var total : totals) {
      for (var group : current.group(total.group()).stream().toList()) {
        total.disksIn(group).forEach(disk -> bytes.merge(disk, total.shardBytes(), Long::sum));
      }
    }
    return bytes;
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
