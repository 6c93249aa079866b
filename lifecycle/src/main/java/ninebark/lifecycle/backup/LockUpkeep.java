package ninebark.lifecycle.backup;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import ninebark.lifecycle.archive.Archive;
import ninebark.lifecycle.archive.PackSizes;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.provider.Provider;

/**
 * Extends the locks of a backup during one check, and limits the time of that check's reads, so
 * that no slow or failing read lets a lock end. Threads: one, but any thread may use the archive.
 */
final class LockUpkeep {
  /** A check gives way so long after the last extension of locks, which is within their margin. */
  private static final Duration EXTENSION_DEADLINE = Duration.ofDays(8);

  /** The least time that a check has for reading, even if the locks are about to end. */
  private static final Duration MIN_READING_TIME = Duration.ofMinutes(10);

  /** The time that a check has for reading while the locks last long enough. */
  private static final Duration READING_TIME = Duration.ofDays(1);

  private final Archive archive;
  private final BackupState state;
  private final BackupPlan plan;
  private final Transcript transcript;
  private final Instant now;
  private final InstantSource clock;
  private final CheckHistory history;

  /** See {@link TimeLimitedProvider}. */
  private volatile Instant deadline = Instant.MAX;

  private boolean hasTriedLocks;

  LockUpkeep(
      Provider provider,
      BackupState state,
      BackupPlan plan,
      Transcript transcript,
      Instant now,
      InstantSource clock,
      CheckHistory history) {
    this.state = state;
    this.plan = plan;
    this.transcript = transcript;
    this.now = now;
    this.clock = clock;
    this.history = history;
    archive =
        new Archive(
            new TimeLimitedProvider(provider, () -> clock.instant().isBefore(deadline)),
            state.cipher(),
            state.tier());
  }

  /** Returns the archive, whose reads fail once the locks must be extended. */
  Archive archive() {
    return archive;
  }

  void begin() throws IOException {
    markIfLocksHaveEnded(now);
    setDeadlineBeforeExtension();
  }

  /** Lets the check read until these locks must be extended again. */
  void allowReading(BackupState.Locks locks) {
    setDeadline(locks, READING_TIME);
  }

  /** Extends the locks if the check has failed before it could try that. */
  void afterFailure() {
    if (!hasTriedLocks && !Thread.currentThread().isInterrupted()) {
      var _ = extendLocksOfAllListed();
    }
  }

  private void markIfLocksHaveEnded(Instant time) throws IOException {
    if (state.haveLocksEnded(plan, time)) {
      state.setUnprotected(plan, true);
    }
  }

  /** Lets the check read until the next extension of locks is overdue, and at least for a time. */
  private void setDeadline(BackupState.Locks locks, Duration minimum) {
    if (plan.hasObjectLock()) {
      var time = clock.instant();
      var extended = Collections.min(List.of(locks.extended(), time));
      deadline = Collections.max(List.of(extended.plus(EXTENSION_DEADLINE), time.plus(minimum)));
    }
  }

  /** Leaves most of the time that the locks still last to their extension. */
  private void setDeadlineBeforeExtension() throws IOException {
    var left =
        state
            .firstLockEnd(plan)
            .map(end -> Duration.between(clock.instant(), end).dividedBy(4))
            .filter(time -> time.compareTo(READING_TIME) < 0)
            .orElse(READING_TIME);
    setDeadline(history.locksBefore(), Collections.max(List.of(left, MIN_READING_TIME)));
  }

  /**
   * Extends the locks without reading anything, because the store's newest manifest is not
   * available.
   */
  BackupState.Locks extendLocksOfAllListed() {
    try {
      var head = state.written(plan).head();
      if (head.isEmpty() || !plan.hasObjectLock()) {
        return BackupState.Locks.NONE;
      }
      try (var packs = archive.packLengths((_, _) -> {})) {
        return extendLocks(packs, head.get(), Optional.empty());
      }
    } catch (IOException unlisted) {
      return reportUnextended(unlisted);
    }
  }

  BackupState.Locks extendLocks(PackSizes packs, Instant head, Optional<KeptManifests> kept) {
    hasTriedLocks = true;
    try {
      setDeadlineBeforeExtension();
      var locks =
          new LockExtension(archive, state, plan, packs)
              .run(history.locksBefore(), head, kept, now);
      if (locks.end().isPresent()) {
        // Planted versions can delay an extension until the old locks have ended.
        markIfLocksHaveEnded(clock.instant());
        state.setLocksEnd(plan, new BackupState.LocksEnd(locks.end().get(), locks.head()));
      }
      if (history.last().isPresent() && !history.last().get().locks().equals(locks)) {
        state.saveLocks(plan, locks);
      }
      return locks;
    } catch (IOException refused) {
      return reportUnextended(refused);
    }
  }

  private BackupState.Locks reportUnextended(IOException reason) {
    transcript.problem("locks were not extended: " + Failures.describe(reason));
    return history.locksBefore();
  }
}
