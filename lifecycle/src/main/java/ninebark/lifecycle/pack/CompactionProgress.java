package ninebark.lifecycle.pack;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicReference;
import ninebark.storagenode.Deadline;

/**
 * Says whether the {@link PackCompactor} may soon free space, so that an upload to full disks knows
 * whether to wait.
 *
 * <p>The compactor finds deleted blobs only by a search. So waiting is worthwhile while a search is
 * due, and while the packs that the last search has found are being rewritten. Both end after
 * {@link #STALL_TIME} without progress, so that no upload waits for a compactor that is stuck.
 *
 * <p>Threads: safe.
 */
public final class CompactionProgress {
  private static final Duration STALL_TIME = Duration.ofMinutes(1);

  /** Expires when the requested search has ended, or has stalled. */
  private final AtomicReference<Deadline> searchDue =
      new AtomicReference<>(Deadline.after(STALL_TIME));

  private volatile boolean hasPacksToFree;
  private volatile Deadline stalled = Deadline.after(STALL_TIME);

  /** A search that has begun, with the request that it answers. */
  record Search(Deadline request) {}

  /** Ends the pause between two searches of nearly full disks, because blobs were deleted. */
  public void requestSearch() {
    searchDue.set(Deadline.after(STALL_TIME));
  }

  /** Returns true from the start or a request until a search that began later has ended. */
  public boolean isSearchDue() {
    return !searchDue.get().left().isZero();
  }

  /** Returns true if the last search has found packs whose deleted bytes are about to be freed. */
  public boolean isFreeingSpace() {
    return hasPacksToFree && !stalled.left().isZero();
  }

  Search beginSearch() {
    return new Search(searchDue.get());
  }

  void endSearch(Search search, boolean hasFoundPacks) {
    hasPacksToFree = hasFoundPacks;
    // A request that arrived during this search stays due.
    searchDue.compareAndSet(search.request(), Deadline.after(Duration.ZERO));
  }

  void noteProgress() {
    stalled = Deadline.after(STALL_TIME);
  }

  void noteIdle() {
    hasPacksToFree = false;
  }
}
