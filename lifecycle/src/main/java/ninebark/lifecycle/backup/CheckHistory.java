package ninebark.lifecycle.backup;

import java.io.IOException;
import java.time.Instant;
import java.util.Optional;
import ninebark.storagenode.StripeId;

/**
 * The index's records of an archive when a check begins.
 *
 * @param last the result of the last check
 * @param reported damage that reads have found since
 * @param adopted a manifest {@linkplain BackupState#adopted from elsewhere} that this check
 *     verifies
 */
record CheckHistory(
    Optional<BackupState.Checked> last,
    Optional<BackupState.Damage> reported,
    Optional<Instant> adopted) {
  static CheckHistory read(BackupPlan plan, BackupState state) throws IOException {
    return new CheckHistory(
        state.checked(plan), state.damage(plan), continuedAdoption(plan, state));
  }

  static Optional<Instant> continuedAdoption(BackupPlan plan, BackupState state)
      throws IOException {
    var head = state.written(plan).head();
    return state.adopted(plan).filter(time -> head.filter(time::isBefore).isPresent());
  }

  /** Returns true if a result was saved after this check began. A check changes only its locks. */
  boolean isOvertakenBy(BackupState.Checked saved) {
    return last.filter(before -> before.with(saved.locks()).equals(saved)).isEmpty();
  }

  boolean isSuspected(StripeId pack) {
    return last.filter(checked -> checked.damaged().contains(pack)).isPresent()
        || reported.filter(damage -> damage.packs().contains(pack)).isPresent();
  }

  BackupState.Locks locksBefore() {
    return last.filter(_ -> adopted.isEmpty())
        .map(BackupState.Checked::locks)
        .orElse(BackupState.Locks.NONE);
  }

  /** Returns the time before which earlier checks have pruned the manifests. */
  Instant prunedBefore() {
    return last.map(BackupState.Checked::oldest).orElse(Instant.EPOCH);
  }
}
