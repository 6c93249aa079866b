package ninebark.gateway.remote.backup;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import ninebark.gateway.remote.archive.Archive;
import ninebark.gateway.remote.archive.Manifest;
import ninebark.gateway.remote.provider.Provider;
import ninebark.storagenode.StripeId;

/**
 * Extends locks at the provider. Invariant: each kept moment and its packs are locked for the
 * current retention.
 */
record LockExtension(
    Archive archive,
    BackupPlan plan,
    Map<Instant, Provider.Listed> manifests,
    Map<StripeId, Provider.Listed> packs) {
  /** Leaves a third of the margin for checks that fail. */
  private static final Duration INTERVAL = BackupPlan.LOCK_MARGIN.multipliedBy(2).dividedBy(3);

  /** Extends the locks that are due, and returns the new state. */
  BackupState.Locks run(BackupState.Locks last, Manifest head, KeptManifests kept, Instant now)
      throws IOException {
    if (!plan.hasObjectLock()) {
      return BackupState.Locks.NONE;
    }
    var unknown =
        kept.retentions().tailMap(isShort(last.keep()) ? Instant.MIN : last.head(), false);
    var moments = unknown.keySet().stream().filter(time -> isShort(unknown.get(time))).toList();
    if (moments.isEmpty()
        && last.keep().equals(plan.keep())
        && Duration.between(last.extended(), now).abs().compareTo(INTERVAL) < 0) {
      return last;
    }
    boolean needsAll = !moments.isEmpty() || isShort(last.keep());
    for (var pack : needsAll ? kept.packs().keySet() : archive.packsOf(head).keySet()) {
      if (packs.containsKey(pack)) {
        archive.provider().lock(packs.get(pack), plan.lockedUntil(now).orElseThrow());
      }
    }
    for (var time : moments) {
      if (time.plus(plan.keep()).isAfter(now)) {
        archive
            .provider()
            .lock(
                manifests.get(time),
                plan.lockedUntil(time.isAfter(now) ? now : time).orElseThrow());
      }
    }
    return new BackupState.Locks(now, head.time(), plan.keep());
  }

  private boolean isShort(Duration keep) {
    return keep.compareTo(plan.keep()) < 0;
  }
}
