package ninebark.lifecycle.garbage;

import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import ninebark.lifecycle.pack.CompactionProgress;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.DiskStatus;

/**
 * Decides when deleted data is freed before its grace time is over, and whether an upload to full
 * disks should wait for that space. The {@link GarbageSurvey} says which data may be freed.
 *
 * <p>Threads: one, except for {@link #isReclaiming} and {@link #noteErasure}.
 */
public final class NearlyFullDisks implements GarbageCollector.EarlyErasure {
  /** The least time between two questions to the other processes. */
  private static final Duration SURVEY_INTERVAL = Duration.ofMillis(500);

  /** The least deleted data that is worth a snapshot or a search, as a part of all space. */
  private static final int MIN_GARBAGE_DIVISOR = 100;

  private static final long MAX_MIN_GARBAGE_BYTES = 1L << 30;

  /** Covers the moments in which deleted data passes from one worker to the next. */
  private static final Duration HAND_OVER = Duration.ofSeconds(3);

  private final Supplier<Collection<DiskStatus>> disks;
  private final Index index;
  private final GarbageSurvey survey;
  private final GarbageUsers users;
  private final BooleanSupplier isBackgroundLeader;
  private final CompactionProgress compaction;
  private volatile Deadline reclaimingUntil = Deadline.after(Duration.ZERO);

  /** Garbage that was erased since a search of the packs was last requested. */
  private long erasedBytes;

  private Deadline nextSurvey = Deadline.after(Duration.ZERO);

  public NearlyFullDisks(
      Supplier<Collection<DiskStatus>> disks,
      Index index,
      GarbageSurvey survey,
      GarbageUsers users,
      BooleanSupplier isBackgroundLeader,
      CompactionProgress compaction) {
    this.compaction = compaction;
    this.disks = disks;
    this.index = index;
    this.survey = survey;
    this.users = users;
    this.isBackgroundLeader = isBackgroundLeader;
  }

  @Override
  public boolean isNeeded() {
    return disks.get().stream().anyMatch(DiskStatus::needsSpace);
  }

  @Override
  public boolean prepare() throws IOException {
    if (nextSurvey.left().isZero() && isReclaiming()) {
      survey.askAll(isWorthErasing());
      nextSurvey = Deadline.after(SURVEY_INTERVAL);
    }
    return !nextSurvey.left().isZero();
  }

  @Override
  public GarbageCollector.Unused unused(Index partition) throws IOException {
    return survey.unused(partition);
  }

  @Override
  public synchronized void noteErasure(long bytes) {
    // Uploads wait for the search, so a trickle of deletions must not keep it due.
    erasedBytes += bytes;
    if (erasedBytes >= minGarbageBytes()) {
      erasedBytes = 0;
      compaction.requestSearch();
    }
  }

  /** An emptied pack frees more than the few bytes that its garbage row counts. */
  private boolean isWorthErasing() throws IOException {
    return compaction.isFreeingSpace()
        || index.query(new Query.CountGarbage()).bytes() >= minGarbageBytes();
  }

  /** Returns true if deleted data is about to become free space. Any thread. */
  public boolean isReclaiming() {
    if (index.fullReason().isPresent()) {
      // Freeing early needs a snapshot, which a full index refuses.
      return false;
    }
    try {
      // Only the leader knows what the compaction of packs is about to free.
      if ((isBackgroundLeader.getAsBoolean()
              ? compaction.isSearchDue()
              : users.isLeaderReclaiming())
          || disks.get().stream().anyMatch(DiskStatus::isAboutToHaveSpace)
          || isWorthErasing()) {
        reclaimingUntil = Deadline.after(HAND_OVER);
      }
      return !reclaimingUntil.left().isZero();
    } catch (IOException _) {
      // Nothing is freed without the index.
      return false;
    }
  }

  private long minGarbageBytes() {
    long capacity = disks.get().stream().mapToLong(DiskStatus::capacityBytes).sum();
    return Math.min(capacity / MIN_GARBAGE_DIVISOR, MAX_MIN_GARBAGE_BYTES);
  }
}
