package ninebark.lifecycle;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import ninebark.metadata.Index;
import ninebark.metadata.PackUse;
import ninebark.metadata.Query;
import ninebark.metadata.pack.PackRewrite;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.DiskFullException;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.Packs;
import ninebark.storagenode.Stripes;
import ninebark.storagenode.UnwritableException;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.background.Worker;
import ninebark.storagenode.placement.Relocation;
import ninebark.storagenode.units.Amounts;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Frees the space of deleted members by rewriting their packs, and merges small packs. It runs
 * after each re-encoding, and all the time while disks are nearly full.
 *
 * <p>Threads: one of its own, started by {@link #start}; {@link #compact} may also be called
 * directly, by one thread at a time.
 */
public final class PackCompactor implements Worker.Owner, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(PackCompactor.class);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(250);
  private static final Duration FAILURE_DELAY = Duration.ofSeconds(10);

  /** After this time without progress, uploads no longer wait for compaction. */
  private static final Duration STALL_TIME = Duration.ofMinutes(1);

  /** A pack is rewritten when more than this part of it is deleted. */
  private static final double MAX_DELETED = 0.5;

  /** The same on nearly full disks, once the emptier packs are rewritten. */
  private static final double MAX_DELETED_NEARLY_FULL = 0.04;

  /** Packs below this part of a full pack are merged. */
  private static final int SMALL_DIVISOR = 4;

  /** A search without result is followed by a pause of this many times its duration. */
  private static final int REST_FACTOR = 10;

  private final Index index;
  private final Stripes stripes;
  private final Supplier<ClusterMap> map;
  private final BooleanSupplier isNearlyFull;
  private final Packs.Throttle throttle;
  private final Counter copiedBytes;
  private final BackgroundLoop loop;
  private final AtomicBoolean isRequested = new AtomicBoolean();
  private final AtomicLong deletedBytes = new AtomicLong();
  private volatile boolean isFreeingSpace;
  private volatile Deadline stalled = Deadline.after(STALL_TIME);

  /** Set before the worker thread starts. */
  private BooleanSupplier isBackgroundLeader = () -> true;

  /**
   * @param throttle applies unless disks are nearly full, when uploads wait for this worker
   */
  public PackCompactor(
      Index index,
      Stripes stripes,
      Supplier<ClusterMap> map,
      BooleanSupplier isNearlyFull,
      Packs.Throttle throttle,
      MeterRegistry meters) {
    this.index = index;
    this.stripes = stripes;
    this.map = map;
    this.isNearlyFull = isNearlyFull;
    this.throttle = throttle;
    copiedBytes =
        Counter.builder("ninebark.pack.compaction.bytes")
            .description("Bytes that compaction copied into new packs")
            .register(meters);
    Gauge.builder("ninebark.pack.deleted.bytes", deletedBytes, AtomicLong::get)
        .description("Deleted bytes in packs, without parity, at the last compaction")
        .register(meters);
    loop = new BackgroundLoop("pack compaction", FAILURE_DELAY, this::runIfDue);
  }

  public void start(BooleanSupplier isBackgroundLeader) {
    this.isBackgroundLeader = isBackgroundLeader;
    loop.start();
  }

  /** Asks for a compaction, also if the disks have space. */
  public void request() {
    isRequested.set(true);
  }

  /** Returns true if the last search has found packs whose deleted bytes are about to be freed. */
  public boolean isFreeingSpace() {
    return isFreeingSpace && !stalled.left().isZero();
  }

  private Duration runIfDue() throws IOException {
    if (!isBackgroundLeader.getAsBoolean() || !(isRequested.get() || isNearlyFull.getAsBoolean())) {
      isFreeingSpace = false;
      return POLL_INTERVAL;
    }
    if (index.query(new Query.CountUntrimmedPartitions()) > 0) {
      return POLL_INTERVAL;
    }
    long began = System.nanoTime();
    boolean wasRequested = isRequested.getAndSet(false);
    boolean hasMore = true;
    try {
      hasMore = compact() > 0;
      return hasMore
          ? Duration.ZERO
          : POLL_INTERVAL.plusNanos(REST_FACTOR * (System.nanoTime() - began));
    } catch (DiskFullException | UnwritableException waiting) {
      // Status names full and offline disks. The packs that were emptied so far will make room.
      LOG.debug("pack compaction waits", waiting);
      return POLL_INTERVAL;
    } finally {
      if (wasRequested && hasMore) {
        request();
      }
    }
  }

  /** Rewrites the packs that are worth it, and returns the number of copied bytes. */
  public long compact() throws IOException {
    boolean isUrgent = isNearlyFull.getAsBoolean();
    double maxDeleted = maxDeleted(isUrgent);
    var copied = new AtomicLong();
    var rewrite =
        new PackRewrite(
            index,
            stripes,
            isUrgent ? Packs.Throttle.NONE : throttle,
            member -> {
              stalled = Deadline.after(STALL_TIME);
              copied.addAndGet(member.extent().storedLength());
              copiedBytes.increment(member.extent().storedLength());
            });
    var places = places();
    var isAnySparse = new AtomicBoolean();
    PackUse.forEach(
        index,
        use -> {
          var place = places.get(use.pack().group());
          if (place == null) {
            return;
          }
          if (use.deletedBytes() > maxDeleted * use.memberBytes()) {
            isAnySparse.set(true);
            rewrite.move(use, place.target);
          } else if (!isUrgent && use.memberBytes() < place.packBytes / SMALL_DIVISOR) {
            rewrite.merge(use, place.target);
          }
        });
    isFreeingSpace = isAnySparse.get();
    rewrite.run(
        () -> isBackgroundLeader.getAsBoolean() && (isUrgent || !isNearlyFull.getAsBoolean()));
    if (copied.get() > 0) {
      LOG.info("pack compaction: copied {}", Amounts.bytes(copied.get()));
    }
    return copied.get();
  }

  /**
   * Returns the limit for this walk. On nearly full disks it follows the average, so that the
   * emptiest packs go first.
   */
  private double maxDeleted(boolean isUrgent) throws IOException {
    var all = new AtomicLong();
    var deleted = new AtomicLong();
    PackUse.forEach(
        index,
        use -> {
          all.addAndGet(use.memberBytes());
          deleted.addAndGet(use.deletedBytes());
        });
    if (deletedBytes.getAndSet(deleted.get()) != deleted.get()) {
      stalled = Deadline.after(STALL_TIME);
    }
    double average = (double) deleted.get() / Math.max(1, all.get());
    return isUrgent ? Math.clamp(average / 2, MAX_DELETED_NEARLY_FULL, MAX_DELETED) : MAX_DELETED;
  }

  /** The groups with one scheme on one device class, and the length of a full pack in them. */
  private record Place(Packs.Target target, long packBytes) {}

  private Map<GroupId, Place> places() throws IOException {
    var places = new HashMap<GroupId, Place>();
    for (var groups : Relocation.similarGroups(map.get())) {
      var target = Packs.Target.of(groups, true);
      var place = new Place(target, stripes.packs().capacity(target));
      groups.forEach(group -> places.put(group.id(), place));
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
