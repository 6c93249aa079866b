package ninebark.lifecycle.garbage;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import ninebark.metadata.Command;
import ninebark.metadata.Garbage;
import ninebark.metadata.GarbageId;
import ninebark.metadata.Index;
import ninebark.metadata.Ledger;
import ninebark.metadata.Query;
import ninebark.metadata.StoreClock;
import ninebark.metadata.Tombstone;
import ninebark.metadata.rows.WorkBudget;
import ninebark.storagenode.Extent;
import ninebark.storagenode.Stripes;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.background.Backlog;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.background.ParallelWork;
import ninebark.storagenode.background.Worker;
import ninebark.storagenode.background.WorkerRounds;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Frees the space of deleted data.
 *
 * <p>The index keeps deleted stripes in a garbage queue. After the grace time their shards are
 * erased, and only then is the queue's row deleted. A crash between the two erases again, which is
 * harmless. While disks are nearly full, the oldest garbage is erased earlier, as soon as nothing
 * uses it.
 *
 * <p>Stripes that were never committed are orphans. Raising the GC watermark forbids the commit of
 * older stripes; the consistency check erases those that are unreferenced. So a slow commit never
 * loses its data, whatever any clock says.
 *
 * <p>Threads: one of its own, made by {@link #start}; the passes may also be called directly, by
 * one thread at a time.
 */
public final class GarbageCollector implements Worker.Owner, AutoCloseable {
  /** The most garbage rows whose stripes are deleted before one command forgets the rows. */
  private static final int BATCH_COUNT = 500;

  /** The same when garbage is erased early: few, because only as much is erased as needed. */
  private static final int EARLY_BATCH_COUNT = 20;

  /** The most partitions whose garbage is erased at the same time. */
  public static final int PARTITIONS_AT_ONCE = 16;

  /** Time between two checks of the free space. */
  private static final Duration SPACE_INTERVAL = Duration.ofSeconds(1);

  /** Time for which {@link #isErasingEarly} reports an early erasure. */
  private static final Duration EARLY_REPORT = Duration.ofMinutes(1);

  private static final Logger LOG = LoggerFactory.getLogger(GarbageCollector.class);

  private static final int COMPLETED_BATCH = 1_000;

  /**
   * The most commands in one pass that count the leftovers of an upgraded index. They read no
   * current object, and take in a million noncurrent versions in two passes, which are a minute.
   */
  private static final int COUNT_STEPS = 100;

  /** Time after which a rename between partitions has certainly lost its gateway. */
  private static final Duration TRANSFER_AGE = Duration.ofMinutes(1);

  /** Time for which a retried CompleteMultipartUpload gets its first response. */
  private static final Duration COMPLETED_UPLOAD_AGE = Duration.ofDays(1);

  /** Time within which garbage should be erased after its grace time. */
  private static final Duration ALLOWED_TIME = Duration.ofHours(6);

  /** Decides which garbage is erased before its grace time is over. */
  public interface EarlyErasure {
    /** Erases nothing early. */
    EarlyErasure NONE =
        new EarlyErasure() {
          @Override
          public boolean isNeeded() {
            return false;
          }

          @Override
          public Unused unused(Index partition) {
            return new Unused(0, _ -> true);
          }
        };

    /** Returns true while disks are nearly full, and what was erased so far does not suffice. */
    boolean isNeeded();

    /** Works towards the release of further garbage, and returns true while that work goes on. */
    default boolean prepare() throws IOException {
      return false;
    }

    /** Returns the garbage of a partition that may be erased now. */
    Unused unused(Index partition) throws IOException;

    /**
     * Notes that garbage was erased, early or after its grace time.
     *
     * @param bytes by how much the garbage queue shrank, including blobs of packs
     */
    default void noteErasure(long bytes) {}
  }

  /** Decides which garbage is kept although its grace time is over. */
  public interface Hold {
    Hold NONE = () -> Long.MAX_VALUE;

    /** Returns the time of the index's clock from which on garbage is kept. */
    long sinceMillis() throws IOException;

    /** Called in each pass that had to keep garbage. */
    default void requestEnd() throws IOException {}
  }

  /**
   * Garbage that nothing needs any more.
   *
   * @param beforeMillis a time of the index's clock: newer garbage may be needed
   * @param isRead selects older garbage that is being read
   */
  public record Unused(long beforeMillis, Predicate<Garbage> isRead) {}

  private final Index index;
  private final Stripes stripes;
  private final EarlyErasure early;
  private final Hold hold;
  private final StoreClock clock;
  private final GarbageCollectionConfig config;
  private final LongConsumer gcWatermarkRaised;
  private final Counter garbageStripes;
  private final BackgroundLoop loop;
  private final List<Pass> passes =
      List.of(
          new Pass("unfinished renames", this::finishTransfers),
          new Pass("garbage collection", this::eraseGarbage),
          new Pass("garbage collection", () -> isQuiet() ? 0 : deleteCompletedUploads()),
          new Pass("garbage collection", () -> isQuiet() ? 0 : deleteTombstones()),
          new Pass("garbage collection", this::countLeftovers),
          new Pass("GC watermark", this::raiseGcWatermarkUnlessQuiet));
  private final Pass earlyPass = new Pass("garbage collection", this::eraseEarly);

  private Instant tombstonesDeleted = Instant.EPOCH;

  /** Time at which all passes are due again. */
  private long dueNanos = System.nanoTime();

  private volatile Instant lastEarly = Instant.EPOCH;

  /** Written before the worker starts, as is the next field. */
  private BooleanSupplier isBackgroundLeader = () -> false;

  /** The time since which this process has had garbage to erase that is still there. */
  private volatile Optional<Instant> dueSince = Optional.empty();

  /** The index's clock after the last housekeeping. It advances only with commands. */
  private long quietMillis = -1;

  private Instant lastHousekeeping = Instant.EPOCH;

  /**
   * @param gcWatermarkRaised receives each new GC watermark, so that this process creates its
   *     stripes after it
   */
  public GarbageCollector(
      Index index,
      Stripes stripes,
      Hold hold,
      EarlyErasure early,
      StoreClock clock,
      GarbageCollectionConfig config,
      LongConsumer gcWatermarkRaised,
      MeterRegistry meters) {
    this.index = index;
    this.stripes = stripes;
    this.early = early;
    this.hold = hold;
    this.clock = clock;
    this.config = config;
    this.gcWatermarkRaised = gcWatermarkRaised;
    garbageStripes =
        Counter.builder("ninebark.gc.garbage.stripes")
            .description("Stripes erased after their grace time")
            .register(meters);
    loop = new BackgroundLoop("garbage collection", Cost.PER_CHANGE, interval(), this::runRound);
    earlyPass.rounds.reportBacklog(() ->
        dueSince
            .map(since -> Backlog.since(since, clock.instant(), ALLOWED_TIME))
            .orElse(Backlog.NONE));
  }

  /**
   * @param isBackgroundLeader returns true while this process collects garbage
   */
  public void start(BooleanSupplier isBackgroundLeader) {
    this.isBackgroundLeader = isBackgroundLeader;
    loop.start(index.activity());
  }

  private Duration interval() {
    return SPACE_INTERVAL.compareTo(config.interval()) < 0 ? SPACE_INTERVAL : config.interval();
  }

  private Duration runRound() throws IOException, InterruptedException {
    runPasses(isBackgroundLeader.getAsBoolean());
    return interval();
  }

  /** Runs the passes that are due, and plans the next round of an idle process. */
  void runPasses(boolean isLeader) throws IOException, InterruptedException {
    if (isLeader) {
      boolean isIdle = index.activity().isIdle();
      boolean hasFailed = false;
      if (isIdle || System.nanoTime() - dueNanos >= 0) {
        for (var pass : passes) {
          hasFailed |= !pass.attempt();
        }
        dueNanos = System.nanoTime() + config.interval().toNanos();
      }
      if (!earlyPass.attempt() || hasFailed) {
        loop.dueIn(config.interval());
      } else if (isIdle) {
        wakeAfterGraceTime();
      }
    } else {
      dueSince = Optional.empty();
      passes.forEach(pass -> pass.rounds.clearFailure());
      earlyPass.rounds.clearFailure();
    }
  }

  /** Plans a round for the time at which the oldest garbage is due. */
  private void wakeAfterGraceTime() throws IOException {
    for (var partition : index.partitions()) {
      for (var oldest : partition.query(new Query.ListGarbage(Long.MAX_VALUE, 1))) {
        long ageMillis = Math.max(0, clock.millis() - oldest.id().sinceMillis());
        loop.dueIn(
            Collections.max(List.of(config.interval(), config.grace().minusMillis(ageMillis - 1))));
      }
    }
  }

  private interface Erasure {
    /** Returns the number of erased stripes. */
    long run() throws IOException;
  }

  /** A part of the work. If it fails, because a disk or the index is offline, the others run. */
  private record Pass(WorkerRounds rounds, Erasure erasure) {
    Pass(String name, Erasure erasure) {
      this(
          new WorkerRounds(name, Cost.PER_CHANGE, () -> Thread.currentThread().isInterrupted()),
          erasure);
    }

    /** Returns false if the pass has failed. */
    boolean attempt() throws InterruptedException {
      return !Thread.currentThread().isInterrupted() && rounds.attempt(this::erase);
    }

    private void erase() throws IOException {
      long count = erasure.run();
      if (count > 0) {
        LOG.info("garbage collection: erased {} stripes", count);
      }
    }
  }

  /**
   * Erases all garbage whose grace time is over, and that is not held.
   *
   * @return the number of erased stripes
   */
  public long eraseGarbage() throws IOException {
    long due = clock.ago(config.grace()).toEpochMilli();
    long before = Math.min(due, hold.sinceMillis());
    var partitions = index.partitions();
    var counts = new LongAdder();
    // A batch waits for an fsync on each disk and for a commit, which other batches can share.
    try (var work = new ParallelWork(Math.min(partitions.size(), PARTITIONS_AT_ONCE))) {
      for (var partition : partitions) {
        work.start(() -> counts.add(eraseGarbage(partition, before)));
      }
    }
    long erased = counts.sum();
    boolean isHeld = false;
    for (var partition : partitions) {
      isHeld |= before < due && !partition.query(new Query.ListGarbage(due, 1)).isEmpty();
    }
    if (isHeld && erased == 0) {
      noteDue();
    } else {
      dueSince = Optional.empty();
    }
    if (isHeld) {
      hold.requestEnd();
    }
    return erased;
  }

  private void noteDue() {
    dueSince = dueSince.or(() -> Optional.of(clock.instant()));
  }

  private long eraseGarbage(Index partition, long before) throws IOException {
    long erased = 0;
    Optional<GarbageId> after = Optional.empty();
    while (!Thread.currentThread().isInterrupted()) {
      List<Garbage> rows = partition.query(new Query.ListGarbage(after, before, BATCH_COUNT));
      if (!rows.isEmpty()) {
        noteDue();
        erased += erase(partition, rows);
        var finished = lastFinished(rows, before);
        after = finished.isPresent() ? finished : after;
      } else if (after.isPresent()) {
        // Only a listing from the start finds rows that are dated by a clock that was ahead.
        after = Optional.empty();
      } else {
        break;
      }
    }
    return erased;
  }

  /**
   * Returns the last row of a page behind which the listing may continue. So RocksDB need not step
   * over the deleted rows. The last content of the page may have further parts.
   */
  private static Optional<GarbageId> lastFinished(List<Garbage> page, long before) {
    var unfinished = page.getLast().parts();
    return page.reversed().stream()
        .filter(row -> unfinished.isEmpty() || !row.parts().equals(unfinished))
        .map(Garbage::id)
        .filter(id -> id.sinceMillis() < before)
        .findFirst();
  }

  /**
   * Erases the oldest garbage that nothing uses, until the disks have enough space.
   *
   * @return the number of erased stripes
   */
  long eraseEarly() throws IOException {
    long erased = 0;
    if (early.isNeeded()) {
      for (var partition : index.partitions()) {
        erased += eraseEarly(partition);
      }
    }
    return erased;
  }

  private long eraseEarly(Index partition) throws IOException {
    long erased = 0;
    Optional<GarbageId> after = Optional.empty();
    while (!Thread.currentThread().isInterrupted() && early.isNeeded()) {
      if (early.prepare()) {
        loop.wake();
      }
      var unused = early.unused(partition);
      List<Garbage> rows =
          partition.query(new Query.ListGarbage(after, unused.beforeMillis, EARLY_BATCH_COUNT));
      if (rows.isEmpty()) {
        return erased;
      }
      // The rows after one that is read may refer to the same stripes, so they are listed again.
      int count = 0;
      while (count < rows.size() && !unused.isRead.test(rows.get(count))) {
        count++;
      }
      if (count < rows.size()) {
        after = Optional.of(rows.get(count).id());
      }
      if (count > 0) {
        erased += erase(partition, rows.subList(0, count));
        lastEarly = clock.instant();
      }
    }
    return erased;
  }

  /** Returns true if garbage was erased before its grace time was over in the last minute. */
  public boolean isErasingEarly() {
    return clock.instant().isBefore(lastEarly.plus(EARLY_REPORT));
  }

  private long erase(Index partition, List<Garbage> rows) throws IOException {
    List<Extent> extents = rows.stream().flatMap(row -> row.extents().stream()).toList();
    stripes.erase(extents);
    // The rows do not list the blobs of packs that stay, but the queue counts them.
    long queuedBytes = partition.query(new Query.CountGarbage()).bytes();
    partition.submit(new Command.RemoveGarbage(rows.stream().map(Garbage::id).toList()));
    early.noteErasure(Math.max(0, queuedBytes - partition.query(new Query.CountGarbage()).bytes()));
    int count =
        extents.size()
            + eraseUnknown(rows.stream().flatMap(row -> row.sharedPacks().stream()).toList());
    garbageStripes.increment(count);
    return count;
  }

  /** Erases the packs that no partition references any more, and returns their number. */
  private int eraseUnknown(List<Extent> packs) throws IOException {
    if (packs.isEmpty()) {
      return 0;
    }
    var known =
        Set.copyOf(
            index.query(new Query.FindKnownStripes(packs.stream().map(Extent::stripe).toList())));
    var unknown = packs.stream().filter(pack -> !known.contains(pack.stripe())).toList();
    stripes.erase(unknown);
    return unknown.size();
  }

  /** Finishes what gateways left that ended during a rename between partitions of the index. */
  private long finishTransfers() throws IOException {
    index.finishTransfers(clock.ago(TRANSFER_AGE).toEpochMilli());
    return 0;
  }

  /** Lets the ledger count the garbage, uploads and noncurrent versions of an earlier release. */
  long countLeftovers() throws IOException {
    int left = COUNT_STEPS;
    for (var partition : index.partitions()) {
      while (partition.query(new Query.ReadFeatureLevel()) >= Ledger.Leftovers.LEVEL
          && partition.query(new Query.ReadLeftovers()).isEmpty()
          && left-- > 0) {
        partition.submit(new Command.BuildLedger(WorkBudget.STEP_ROWS));
      }
    }
    return 0;
  }

  /** Deletes old tombstones. That reads all of them, so it is done once a day. */
  long deleteTombstones() throws IOException {
    var now = clock.earliest();
    if (Duration.between(tombstonesDeleted, now).abs().compareTo(Duration.ofDays(1)) > 0) {
      long before = now.minus(Tombstone.KEPT_FOR).toEpochMilli();
      for (var partition : index.partitions()) {
        var after = Optional.<Tombstone.Position>empty();
        do {
          after = partition.submit(new Command.ForgetTombstones(before, after)).resumeAfter();
        } while (after.isPresent() && !Thread.currentThread().isInterrupted());
      }
      tombstonesDeleted = now;
    }
    return 0;
  }

  /** Deletes the responses of uploads that were completed long ago. */
  long deleteCompletedUploads() throws IOException {
    var forget =
        new Command.ForgetCompletedUploads(
            clock.ago(COMPLETED_UPLOAD_AGE).toEpochMilli(), COMPLETED_BATCH);
    for (var partition : index.partitions()) {
      boolean isFinished = false;
      while (!isFinished && !Thread.currentThread().isInterrupted()) {
        isFinished = partition.submit(forget).isFinished();
      }
    }
    return 0;
  }

  /**
   * Returns true if the process is idle, or the index has had no command since the last
   * housekeeping, whose own commands would keep the drives of the index awake. A failed upload
   * leaves orphans without any command, so in a store that is used, housekeeping is still due once
   * in each orphan age.
   */
  private boolean isQuiet() throws IOException {
    return index.activity().isIdle()
        || (Duration.between(lastHousekeeping, clock.instant()).abs().compareTo(config.orphanAge())
                < 0
            && index.query(new Query.ReadClock()).millis() == quietMillis);
  }

  long raiseGcWatermarkUnlessQuiet() throws IOException {
    if (!isQuiet()) {
      var _ = raiseGcWatermark();
      lastHousekeeping = clock.instant();
      quietMillis = index.query(new Query.ReadClock()).millis();
    }
    return 0;
  }

  /** Forbids the commit of stripes older than the orphan age. */
  long raiseGcWatermark() throws IOException {
    index.submit(
        new Command.RaiseGcWatermark(clock.earliest().minus(config.orphanAge()).toEpochMilli()));
    // Another process may have raised it further.
    gcWatermarkRaised.accept(index.query(new Query.ReadGcWatermark()));
    return 0;
  }

  @Override
  public List<Worker> workers() {
    return Stream.concat(passes.stream(), Stream.of(earlyPass)).<Worker>map(Pass::rounds).toList();
  }

  /** Stops after the current batch. */
  @Override
  public void close() {
    loop.close();
  }
}
