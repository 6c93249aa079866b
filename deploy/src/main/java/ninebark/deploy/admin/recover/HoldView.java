package ninebark.deploy.admin.recover;

import java.util.List;
import java.util.Optional;
import ninebark.deploy.setup.text.Terminal;
import ninebark.metadata.RestoreHold;
import ninebark.storagenode.units.Amounts;

/**
 * The hold after a restore and the work that waits for its release, as {@code GET
 * /recovery/preview} returns them.
 *
 * @param scope empty if nothing is held
 * @param unfinished true if the last restore is running, was interrupted, or had problems
 */
record HoldView(
    Optional<RestoreHold.Scope> scope,
    boolean unfinished,
    List<String> buckets,
    List<Effect> effects) {
  /**
   * One thing that background work will do.
   *
   * @param subject a bucket, a tier, the backup or the disks
   */
  record Effect(String subject, String text) {}

  String text() {
    if (scope.isEmpty()) {
      return "Nothing is on hold.";
    }
    var count = Amounts.count(buckets.size(), "bucket");
    var text =
        new StringBuilder(
            scope.get() == RestoreHold.Scope.BUCKETS
                ? "Background work is on hold in %s: %s."
                    .formatted(count, String.join(", ", buckets))
                : "Background work is on hold in this store, with %s.".formatted(count));
    if (unfinished) {
      text.append(
          "\nWARNING: the last restore is running, was interrupted, or had problems, so versions may be missing.");
    }
    text.append(
        effects.isEmpty()
            ? "\nNothing would be deleted or sent when it resumes."
            : "\nThis happens when it resumes:");
    // The names of rules are from clients, and must not control the terminal.
    effects.forEach(
        effect -> text.append("\n  " + effect.subject + ": " + Terminal.printable(effect.text)));
    return text.toString();
  }
}
