package ninebark.lifecycle.backup;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.Iterator;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import ninebark.lifecycle.archive.Archive;
import ninebark.lifecycle.archive.ArchiveFormat;
import ninebark.lifecycle.archive.PackSizes;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.provider.Provider;
import ninebark.storagenode.units.Amounts;

/**
 * Extends locks at the provider. Invariant: each kept moment and its packs are locked for the
 * current retention.
 *
 * <p>All versions of a needed name are locked. Locking only an authentic version would not do: it
 * could be a copy that an intruder has made, and can make unreadable. A planted version gains
 * nothing from the lock, because the intruder could lock it too.
 */
record LockExtension(Archive archive, BackupState state, BackupPlan plan, PackSizes packs) {
  /** The cursor moves after so many locks. */
  static final int LOCKS_PER_CURSOR = 1_000;

  /** Leaves a third of the margin for checks that fail. */
  private static final Duration INTERVAL = BackupPlan.LOCK_MARGIN.multipliedBy(2).dividedBy(3);

  /**
   * Extends the locks that are due, and returns the new state.
   *
   * @param head the time of the newest manifest
   * @param kept empty if not even that manifest could be read. Unless all manifests were read,
   *     everything that the provider lists counts as needed
   */
  BackupState.Locks run(
      BackupState.Locks last, Instant head, Optional<KeptManifests> kept, Instant now)
      throws IOException {
    if (!plan.hasObjectLock()) {
      return BackupState.Locks.NONE;
    }
    if (!isDue(last, kept, now)) {
      return last;
    }
    var intact = kept.filter(KeptManifests::isIntact);
    var moments = shortMoments(last, kept);
    var interrupted = interrupted(now);
    // After the margin, a manifest may have needed packs whose locks end within its retention.
    boolean isLate = last.extended().plus(BackupPlan.LOCK_MARGIN).isBefore(now);
    boolean needsAll = !moments.isEmpty() || isShort(last.keep()) || isLate;
    var cursor =
        interrupted.filter(found ->
            found.keep().equals(plan.keep())
                && !found.began().isAfter(now)
                && (found.isOfAllMoments() || !needsAll));
    var start =
        cursor
            .map(found ->
                new BackupState.Locking(
                    found.url(), found.began(), found.keep(), needsAll, found.after()))
            .orElse(
                new BackupState.Locking(
                    plan.access().url(), now, plan.keep(), needsAll, new StripeId(0, 0)));
    var failure = new AtomicReference<Optional<IOException>>(Optional.empty());
    lockHead(head, now, failure);
    int unlistedCount = lockPacks(intact, start, now, failure);
    if (packs.count() == 0) {
      keepFirst(unlisted(ArchiveFormat.PACKS), failure);
    }
    if (!moments.isEmpty() || intact.isEmpty()) {
      lockManifests(
          time -> intact.isEmpty() ? !time.isAfter(head) : moments.contains(time), now, failure);
    }
    if (failure.get().isPresent()) {
      throw failure.get().get();
    }
    if (unlistedCount > 0) {
      throw new IOException("the provider no longer lists " + Amounts.count(unlistedCount, "pack"));
    }
    state.endLocking(plan);
    return new BackupState.Locks(start.began(), head, plan.keep());
  }

  /** Locks the needed packs behind a cursor, and returns how many the provider no longer lists. */
  private int lockPacks(
      Optional<KeptManifests> intact,
      BackupState.Locking start,
      Instant now,
      AtomicReference<Optional<IOException>> failure)
      throws IOException {
    try (var pending = pending(intact, start);
        var requests = new ParallelRequests(ParallelRequests.SMALL)) {
      var progress = new Progress(state, start, pending);
      archive.forEachPending(
          pending,
          (pack, object) -> {
            requests.start(() -> lock(object, plan.lockedUntil(now).orElseThrow(), failure));
            if (progress.countLock()) {
              requests.await();
              if (failure.get().isEmpty()) {
                progress.saveBefore(pack);
              }
            }
          });
      requests.await();
      return pending.count();
    }
  }

  private void lockManifests(
      Predicate<Instant> isNeeded, Instant now, AtomicReference<Optional<IOException>> failure)
      throws IOException {
    var isListed = new AtomicBoolean();
    archive
        .manifests()
        .forEach(
            Optional.empty(),
            (time, object) -> {
              isListed.set(true);
              if (isNeeded.test(time)
                  && time.plus(plan.keep()).isAfter(now)
                  && archive.manifests().isAuthentic(time, object.name())) {
                var from = time.isAfter(now) ? now : time;
                lock(object, plan.lockedUntil(from).orElseThrow(), failure);
              }
            });
    if (!isListed.get()) {
      keepFirst(unlisted(ArchiveFormat.MANIFESTS), failure);
    }
  }

  /** Returns true if {@link #run} would extend locks. */
  boolean isDue(BackupState.Locks last, Optional<KeptManifests> kept, Instant now)
      throws IOException {
    return !shortMoments(last, kept).isEmpty()
        || interrupted(now).isPresent()
        || !last.keep().equals(plan.keep())
        || Duration.between(last.extended(), now).abs().compareTo(INTERVAL) >= 0;
  }

  /** Returns the manifests whose locks may be too short for the current retention. */
  private Set<Instant> shortMoments(BackupState.Locks last, Optional<KeptManifests> kept) {
    var retentions = kept.map(KeptManifests::retentions).orElse(Collections.emptyNavigableMap());
    // The retention in a manifest does not show that it has a lock at all: it may have been copied
    // here, or written before the bucket had Object Lock.
    return isShort(last.keep())
        ? retentions.keySet()
        : retentions.tailMap(last.head(), false).entrySet().stream()
            .filter(moment -> isShort(moment.getValue()))
            .map(Map.Entry::getKey)
            .collect(Collectors.toSet());
  }

  private Optional<BackupState.Locking> interrupted(Instant now) throws IOException {
    // Behind an older cursor, which a lasting failure leaves, the locks need another extension.
    return state.locking(plan).filter(found -> found.began().plus(INTERVAL).isAfter(now));
  }

  /** The newest manifest must outlast any time in which the store cannot write a successor. */
  private void lockHead(Instant head, Instant now, AtomicReference<Optional<IOException>> failure)
      throws IOException {
    var isListed = new AtomicBoolean();
    try {
      archive
          .provider()
          .forEach(
              ArchiveFormat.name(head),
              "",
              object -> {
                if (archive.manifests().isAuthentic(head, object.name())) {
                  isListed.set(true);
                  lock(object, plan.lockedUntil(now).orElseThrow(), failure);
                }
              });
      if (!isListed.get()) {
        throw unlisted(ArchiveFormat.name(head));
      }
    } catch (IOException unlisted) {
      keepFirst(unlisted, failure);
    }
  }

  /**
   * Returns the failure for an empty listing. An intruder can hide a folder just while it is
   * listed, and the next check must then repeat the extension.
   */
  private static IOException unlisted(String prefix) {
    return new IOException("the provider does not list " + prefix);
  }

  /** Moves the cursor over the packs that are locked, in whatever order the provider lists them. */
  private static final class Progress {
    private final BackupState state;
    private final BackupState.Locking start;
    private final PackSizes pending;
    private final Iterator<StripeId> packs;
    private Optional<StripeId> next;
    private long lockCount;

    Progress(BackupState state, BackupState.Locking start, PackSizes pending) {
      this.state = state;
      this.start = start;
      this.pending = pending;
      packs = pending.iterator();
      advance();
    }

    private void advance() {
      next = packs.hasNext() ? Optional.of(packs.next()) : Optional.empty();
    }

    /** Returns true if the cursor should be saved. */
    boolean countLock() {
      return ++lockCount % LOCKS_PER_CURSOR == 0;
    }

    /**
     * @param current the listing may have further versions of this pack
     */
    void saveBefore(StripeId current) throws IOException {
      Optional<StripeId> last = Optional.empty();
      while (next.filter(
              pack -> !pack.equals(current) && pending.find(pack).orElseThrow() == Archive.VISITED)
          .isPresent()) {
        last = next;
        advance();
      }
      if (last.isPresent()) {
        state.save(
            new BackupState.Locking(
                start.url(), start.began(), start.keep(), start.isOfAllMoments(), last.get()));
      }
    }
  }

  private void lock(
      Provider.Listed object, Instant until, AtomicReference<Optional<IOException>> first)
      throws IOException {
    try {
      archive.provider().lock(object, until);
    } catch (IOException failure) {
      keepFirst(failure, first);
    }
  }

  /** Keeps the first failure and goes on, so that a planted version cannot end the extension. */
  private static void keepFirst(IOException failure, AtomicReference<Optional<IOException>> first)
      throws IOException {
    if (Thread.currentThread().isInterrupted()) {
      throw failure;
    }
    first.updateAndGet(earlier -> earlier.or(() -> Optional.of(failure)));
  }

  /** Returns the listed packs behind a cursor that need a longer lock. */
  private PackSizes pending(Optional<KeptManifests> intact, BackupState.Locking cursor)
      throws IOException {
    // After a loss of metadata, any pack may be needed.
    if (intact.isEmpty() || cursor.isOfAllMoments()) {
      return listedOf(intact.map(KeptManifests::packs).orElse(packs), cursor.after());
    }
    try (var needed = archive.packsOf(intact.get().head())) {
      return listedOf(needed, cursor.after());
    } catch (IOException unreadable) {
      if (Thread.currentThread().isInterrupted()) {
        throw unreadable;
      }
      return listedOf(packs, cursor.after());
    }
  }

  private PackSizes listedOf(PackSizes needed, StripeId after) {
    var listed = new PackSizes();
    needed.stream()
        .filter(pack -> pack.compareTo(after) > 0 && packs.contains(pack))
        .forEach(pack -> listed.put(pack, 0));
    return listed;
  }

  private boolean isShort(Duration keep) {
    return keep.compareTo(plan.keep()) < 0;
  }
}
