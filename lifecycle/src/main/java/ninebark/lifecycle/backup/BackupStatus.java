package ninebark.lifecycle.backup;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import ninebark.lifecycle.archive.RestorePointId;
import ninebark.metadata.RestoreHold;
import ninebark.storagenode.text.Phrase;
import ninebark.storagenode.units.Amounts;

/**
 * The state of the backup, for operators.
 *
 * @param completeUntil the backup has all changes before this time
 * @param restorePoint the newest one, unless release 0.1.0 has written it
 * @param checked the last check without a problem
 * @param versionCount at the last check, like the next number
 * @param problems empty only if the backup is current, has no known damage and no second writer, is
 *     not overdue for a check, and is readable with the saved root key
 */
public record BackupStatus(
    String url,
    long keepSeconds,
    boolean hasObjectLock,
    Instant requested,
    Optional<Instant> completeUntil,
    long delaySeconds,
    Optional<RestorePointId> restorePoint,
    Optional<Instant> checked,
    long versionCount,
    long storedBytes,
    int unreadableCount,
    Optional<String> failure,
    List<Problem> problems) {
  private static final Duration LATE = Duration.ofMinutes(1);
  private static final Duration MAX_CLOCK_SKEW = Duration.ofMinutes(15);
  private static final Duration CHECK_OVERDUE = Duration.ofDays(2);

  /** A problem, and the action that helps. */
  public record Problem(String what, String remedy, String key, String publicText) {
    Problem(String key, String publicText, String remedy) {
      this(Phrase.of(key, publicText), remedy);
    }

    Problem(Phrase phrase, String remedy) {
      this(phrase.text(), remedy, phrase.key(), phrase.publicText());
    }

    public Phrase phrase() {
      return new Phrase(key, what, publicText);
    }
  }

  static BackupStatus of(BackupPlan plan, BackupState state, boolean isRootKeySaved, Instant now)
      throws IOException {
    var written = state.written(plan);
    var checked = state.checked(plan);
    // A time in the future is from a clock that was ahead, and proves nothing about recent changes.
    var completeUntil = state.completeUntil(written, now).filter(now.plus(LATE)::isAfter);
    var delay = Duration.between(completeUntil.orElse(plan.requested()), now);
    var problems = new ArrayList<>(writerProblems(plan, state, written));
    problems.addAll(archiveProblems(plan, state, now));
    boolean isOnHold = new RestoreHold(state.index()).state().covers(RestoreHold.Scope.BUCKETS);
    if (isOnHold) {
      problems.add(
          new Problem(
              "hold",
              "receives no changes of the restored buckets, because they are on hold",
              "ninebark recover resume"));
    }
    if (completeUntil.isEmpty() || delay.compareTo(LATE) > 0) {
      problems.add(
          new Problem(
              completeUntil.isEmpty() ? "incomplete" : "late",
              completeUntil.isEmpty()
                  ? "is not complete yet"
                  : "is " + Amounts.span(delay) + " behind",
              isOnHold
                  ? "ninebark recover resume"
                  : "wait: the provider is still receiving changes, or a large object"));
    }
    written
        .head()
        .filter(now.plus(MAX_CLOCK_SKEW)::isBefore)
        .ifPresent(time ->
            problems.add(
                new Problem(
                    "future",
                    "gives new restore points the future date "
                        + time
                        + ", because a clock was ahead",
                    "correct the clock, then start a backup in another folder")));
    problems.addAll(checkProblems(plan, written, checked, now));
    if (!isRootKeySaved) {
      problems.add(
          new Problem(
              "root-key",
              "needs a newer root key than the saved one",
              "ninebark keys root backup FILE"));
    }
    return new BackupStatus(
        plan.access().url(),
        plan.keep().toSeconds(),
        plan.hasObjectLock(),
        plan.requested(),
        completeUntil,
        Math.max(0, delay.toSeconds()),
        state.head(plan).flatMap(RestorePointId::of),
        checked.flatMap(BackupState.Checked::passed),
        checked.map(BackupState.Checked::versionCount).orElse(0L),
        checked.map(BackupState.Checked::storedBytes).orElse(0L),
        written.unreadableCount(),
        written.failure(),
        problems);
  }

  private static List<Problem> writerProblems(
      BackupPlan plan, BackupState state, BackupState.Written written) throws IOException {
    var sent = state.sent(plan);
    var problems = new ArrayList<Problem>();
    var takeOver = "'ninebark backup start --to " + plan.access().url() + " --take-over'";
    if (sent.role() != BackupState.Role.WRITER) {
      problems.add(
          new Problem(
              Phrase.of("stopped", "has stopped")
                  .withDetail(": " + new SecondWriterException().getMessage()),
              "on a copy, run 'ninebark backup stop'. On the real store, restore what it lacks, then run "
                  + takeOver));
    } else {
      sent.rival()
          .ifPresent(time ->
              problems.add(
                  new Problem(
                      "rival",
                      "has a restore point that this store did not write (" + time + ")",
                      "stop the copy of this server, or replace the provider's access key if there is no copy; then run "
                          + takeOver)));
      written
          .failure()
          .ifPresent(reason ->
              problems.add(
                  new Problem(
                      Phrase.of("failure", "fails").withDetail(": " + reason),
                      "repair the connection, or give 'ninebark backup start' a new access key")));
    }
    return problems;
  }

  /** Returns the reasons why the data at the provider may be incomplete or unprotected. */
  private static List<Problem> archiveProblems(BackupPlan plan, BackupState state, Instant now)
      throws IOException {
    var problems = new ArrayList<Problem>();
    state
        .damage(plan)
        .ifPresent(damage ->
            problems.add(
                new Problem(
                    Phrase.of("damage", "has lost data at the provider")
                        .withDetail(": " + damage.first()),
                    "'ninebark backup check' finds all that is lost, which is then uploaded again")));
    if (state.adopted(plan).isPresent()) {
      problems.add(
          new Problem(
              "adopted",
              "continues restore points that may have been copied here, and has not yet read their data",
              "wait for the check that reads them, or run 'ninebark backup check'"));
    }
    if (plan.hasObjectLock() && (state.isUnprotected(plan) || state.haveLocksEnded(plan, now))) {
      problems.add(
          new Problem(
              "unlocked",
              "has data that may not always have been locked, so Object Lock cannot protect it against a stolen key",
              "run 'ninebark backup stop', and start a backup in another folder"));
    }
    if (plan.hasObjectLock() && state.areLocksUnreadable(plan)) {
      problems.add(
          new Problem(
              "locks-unreadable",
              "cannot verify its locks, because the provider refuses to show them",
              "give the provider's access key the right s3:GetObjectRetention, and run 'ninebark backup check'"));
    }
    if (state
        .keyVersion(plan)
        .filter(version -> version < state.cipher().newestVersion())
        .isPresent()) {
      problems.add(
          new Problem(
              "key-version",
              "has no restore point under the newest root key yet, so a restore could not distinguish its restore points from forgeries under the replaced key",
              "wait for the next restore point, and do not stop the backup before that"));
    }
    return problems;
  }

  private static List<Problem> checkProblems(
      BackupPlan plan,
      BackupState.Written written,
      Optional<BackupState.Checked> checked,
      Instant now) {
    var problems = new ArrayList<Problem>();
    if (written.unreadableCount() > 0) {
      problems.add(
          new Problem(
              "unreadable",
              "lacks "
                  + Amounts.count(written.unreadableCount(), "object")
                  + " that this store cannot read",
              "'ninebark backup check' names them"));
    }
    if (checked.filter(last -> last.problemCount() > 0).isPresent()) {
      problems.add(
          new Problem(
              "check-failed",
              "had "
                  + Amounts.count(checked.get().problemCount(), "problem")
                  + " at its last check",
              "ninebark backup check"));
    } else if (written.completeUntil().isPresent()
        && checked
            .map(BackupState.Checked::time)
            .orElse(plan.requested())
            .plus(CHECK_OVERDUE)
            .isBefore(now)) {
      problems.add(new Problem("check-overdue", "has no recent check", "ninebark backup check"));
    }
    return problems;
  }
}
