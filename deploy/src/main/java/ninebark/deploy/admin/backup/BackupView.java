package ninebark.deploy.admin.backup;

import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import ninebark.lifecycle.archive.RestorePointId;
import ninebark.lifecycle.backup.BackupStatus;
import ninebark.storagenode.units.Amounts;

/** The state of the backup, as {@code GET /backup} returns it. */
public record BackupView(Optional<BackupStatus> backup) {
  /**
   * The response to {@code POST /backup/start}.
   *
   * @param isLockedAtMinio true if the bucket has Object Lock, and the provider is a MinIO
   */
  public record Started(Optional<BackupStatus> backup, boolean isLockedAtMinio) {
    public String text() {
      return plan(backup.orElseThrow())
          + (isLockedAtMinio
              ? "The provider is a MinIO, whose locks stop a stolen key only together with the documented policy and proxy. See \"Object Lock at MinIO\" in deploy/docs/reference/SECURITY.md.\n"
              : "");
    }
  }

  /** The response to {@code POST /backup/stop}. */
  public record Stopped(Optional<RestorePointId> lastRestorePoint) {
    public String text() {
      return "The backup is stopped. What the provider has stays, but its locks are not extended.\n"
          + lastRestorePoint
              .map(id ->
                  "Its last restore point is %s. Keep this id with your root key, because once you have replaced that key, only the id distinguishes this restore point from a forgery.\n"
                      .formatted(id))
              .orElse("");
    }
  }

  public boolean isOk() {
    return backup.filter(status -> status.problems().isEmpty()).isPresent();
  }

  public String text() {
    if (backup.isEmpty()) {
      return "This store has no backup. To make one: ninebark backup start --to URL\n";
    }
    var status = backup.get();
    var checked = status.checked().isPresent() ? " and checked" : "; its first check follows";
    var text = new StringBuilder(isOk() ? "OK: the backup is current" + checked + ".\n" : "");
    status
        .problems()
        .forEach(problem ->
            text.append(
                "WARNING: the backup %s\n  -> %s\n".formatted(problem.what(), problem.remedy())));
    text.append(plan(status));
    status
        .completeUntil()
        .ifPresent(time ->
            text.append(
                "It has all changes until %s.\n".formatted(time.truncatedTo(ChronoUnit.SECONDS))));
    status
        .restorePoint()
        .ifPresent(id -> text.append("Its newest restore point is %s.\n".formatted(id)));
    status
        .checked()
        .ifPresent(time ->
            text.append(
                "Last check without a problem: %s. %s, %s at the provider.\n"
                    .formatted(
                        time.truncatedTo(ChronoUnit.SECONDS),
                        Amounts.count(status.versionCount(), "version"),
                        Amounts.bytes(status.storedBytes()))));
    return text.toString();
  }

  private static String plan(BackupStatus status) {
    return "The backup goes to %s, encrypted, and keeps each restore point for %s.\n%s\n"
        .formatted(
            status.url(),
            Amounts.span(Duration.ofSeconds(status.keepSeconds())),
            status.hasObjectLock()
                ? "Object Lock protects it for that time, also against stolen keys, if it was always locked and the provider enforces the locks."
                : "The root access key cannot destroy it, but the provider's key or an intruder on this machine can. A bucket with Object Lock prevents that.");
  }
}
