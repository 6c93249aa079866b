package ninebark.metadata.state;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import ninebark.metadata.Bucket;
import ninebark.metadata.ObjectLock;
import ninebark.metadata.Retention;
import ninebark.metadata.Retention.Mode;
import ninebark.metadata.rows.ObjectRow;

/** Evaluates retention and legal holds by the store's time. */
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
            .map(retention ->
                new Retention(
                    retention.mode(), now.plus(Duration.ofDays(retention.period().days()))));
    return new ObjectLock(byDefault, requested.legalHold());
  }

  /** Returns true if the version may not be removed now. */
  static boolean forbidsRemoval(ObjectRow version, Batch batch, boolean bypass) {
    var lock = version.lock();
    if (lock.legalHold()) {
      return true;
    }
    return active(version, batch)
        .map(retention -> retention.mode() == Mode.COMPLIANCE || !bypass)
        .orElse(false);
  }

  /** Returns true if the current retention may not be replaced by the requested retention now. */
  static boolean forbidsChange(
      ObjectRow version, Optional<Retention> changed, Batch batch, boolean bypass) {
    var active = active(version, batch);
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

  private static Optional<Retention> active(ObjectRow version, Batch batch) {
    var dated = Instant.ofEpochMilli(version.modifiedMillis());
    return version
        .lock()
        .retention()
        .filter(each -> each.until().isAfter(batch.time().earliestFor(dated)));
  }
}
