package ninebark.metadata.state;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import ninebark.metadata.Bucket;
import ninebark.metadata.ObjectLock;
import ninebark.metadata.Retention;
import ninebark.metadata.Retention.Mode;

/** Evaluates retention and legal holds at a moment of the cluster clock. */
final class Locks {
  private Locks() {}

  static boolean isRequested(ObjectLock lock) {
    return !lock.equals(ObjectLock.NONE);
  }

  /** Returns the lock of a new version: the requested one, or the bucket's default retention. */
  static ObjectLock forNewVersion(ObjectLock requested, Bucket bucket, Instant now) {
    if (requested.retention().isPresent() || bucket.lock().isEmpty()) {
      return requested;
    }
    Optional<Retention> byDefault =
        bucket
            .lock()
            .get()
            .defaultRetention()
            .map(
                retention ->
                    new Retention(
                        retention.mode(), now.plus(Duration.ofDays(retention.period().days()))));
    return new ObjectLock(byDefault, requested.legalHold());
  }

  /** Returns true if the version may not be removed now. */
  static boolean forbidsRemoval(ObjectLock lock, Instant now, boolean bypass) {
    if (lock.legalHold()) {
      return true;
    }
    return active(lock.retention(), now)
        .map(retention -> retention.mode() == Mode.COMPLIANCE || !bypass)
        .orElse(false);
  }

  /** Returns true if the current retention may not be replaced by the requested retention now. */
  static boolean forbidsChange(
      ObjectLock lock, Optional<Retention> changed, Instant now, boolean bypass) {
    var active = active(lock.retention(), now);
    if (active.isEmpty()) {
      return false;
    }
    // Another mode is no extension: a change to COMPLIANCE cannot be undone.
    boolean lengthens =
        changed.isPresent()
            && !changed.get().until().isBefore(active.get().until())
            && changed.get().mode() == active.get().mode();
    if (lengthens) {
      return false;
    }
    return active.get().mode() == Mode.COMPLIANCE || !bypass;
  }

  private static Optional<Retention> active(Optional<Retention> retention, Instant now) {
    return retention.filter(each -> each.until().isAfter(now));
  }
}
