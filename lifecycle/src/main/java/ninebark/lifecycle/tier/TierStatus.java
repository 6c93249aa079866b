package ninebark.lifecycle.tier;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import ninebark.lifecycle.backup.PartialBackup;
import ninebark.metadata.Query;
import ninebark.metadata.Report;
import ninebark.metadata.Reports;
import ninebark.metadata.RestoreHold;
import ninebark.metadata.StoreTime;
import ninebark.storagenode.text.Phrase;
import ninebark.storagenode.units.Amounts;

/**
 * The state of a tier, for operators.
 *
 * @param checked the time of the last check, at which the provider had {@code storedBytes}
 * @param problems each continues a sentence that begins with the tier's name
 * @param phrases the same problems for findings
 */
public record TierStatus(
    String name,
    String url,
    Tier.Stage stage,
    boolean takesLocked,
    Optional<Instant> checked,
    long storedBytes,
    List<String> problems,
    List<Phrase> phrases) {
  private static final Duration LATE = Duration.ofDays(1);
  private static final Duration CHECK_OVERDUE = Duration.ofDays(2);

  static PartialBackup.Progress progress(Tiers tiers, Tier tier) throws IOException {
    return PartialBackup.progress(tiers.index, tiers.cipher, tier.name(), tier.access());
  }

  private static String failureRow(Tier tier) {
    return PartialBackup.rows(tier.name()) + "failure";
  }

  private static Optional<String> failure(Tiers tiers, Tier tier) throws IOException {
    return tiers.index.query(new Query.ListReports(failureRow(tier))).stream()
        .findFirst()
        .map(Report::text);
  }

  /** Stores the result of the last round, for all gateways. */
  static void saveFailure(Tiers tiers, Tier tier, Optional<String> reason) throws IOException {
    if (!failure(tiers, tier).equals(reason)) {
      Reports.save(tiers.index, failureRow(tier), reason.orElse(""));
    }
  }

  static TierStatus of(Tiers tiers, Tier tier, boolean isRootKeySaved) throws IOException {
    var progress = progress(tiers, tier);
    var now = tiers.clock.instant();
    var problems = new ArrayList<Phrase>();
    failure(tiers, tier)
        .ifPresent(reason -> problems.add(Phrase.of("failure", "fails").withDetail(": " + reason)));
    var hold = new RestoreHold(tiers.index).state();
    if (hold.restoredTiers().contains(tier.name())
        || (hold.covers(RestoreHold.Scope.STORE) && !tier.isPaused())) {
      problems.add(
          Phrase.of(
              "hold",
              "is paused until the recovery of this store is finished; see 'ninebark recover preview'"));
    } else if (tier.stage() == Tier.Stage.ACTIVE && tier.isPaused()) {
      problems.add(
          Phrase.of("paused", "is paused, because it may have versions that this store lacks")
              .withDetail(
                  ". To add them, run 'ninebark recover store --tier %2$s=%1$s', and then 'ninebark recover resume'. To discard them, for example after a recovery with --at, run 'ninebark lifecycle tier resume %2$s'"
                      .formatted(tier.access(), tier.name())));
    }
    if (!isRootKeySaved) {
      problems.add(
          Phrase.of(
              "root-key",
              "needs the newest root key, which is not saved; nothing is pruned until you run 'ninebark keys root backup FILE'"));
    }
    var changed = StoreTime.forScheduling(tier.changed(), now);
    var complete = progress.completeUntil().filter(changed::isBefore).orElse(tier.changed());
    var delay = tiers.index.activity().withoutIdlePeriod(Duration.between(complete, now));
    if (tier.isWritable() && delay.compareTo(LATE) > 0) {
      problems.add(
          Phrase.of(
              "late",
              "is " + Amounts.span(complete, now) + " behind; the data waits on the disks"));
    }
    var check = ": run 'ninebark lifecycle tier check " + tier.name() + "'";
    progress
        .damage()
        .ifPresent(first ->
            problems.add(
                Phrase.of("damage", "has lost data at the provider")
                    .withDetail(" (" + first + ")" + check)));
    var remedy =
        tier.isPaused() || hold.covers(RestoreHold.Scope.STORE)
            ? "If a copy of this server wrote it, stop that copy before you resume, because it could delete data that this store needs"
            : "Stop the copy of this server, or replace the provider's access key if there is no copy; then run 'ninebark lifecycle tier resume %s'"
                .formatted(tier.name());
    progress
        .rival()
        .ifPresent(time ->
            problems.add(
                Phrase.of(
                    "rival",
                    "has a manifest that this store did not write (%s). %s"
                        .formatted(time, remedy))));
    problems.addAll(checkProblems(tier, progress, check, now));
    return new TierStatus(
        tier.name(),
        tier.settings().url(),
        tier.stage(),
        tier.takesLocked(),
        progress.checked(),
        progress.storedBytes(),
        problems.stream().map(Phrase::text).toList(),
        problems);
  }

  /**
   * @param check the advice to run a check, which ends each problem
   */
  private static List<Phrase> checkProblems(
      Tier tier, PartialBackup.Progress progress, String check, Instant now) {
    var problems = new ArrayList<Phrase>();
    if (progress.unreadableCount() > 0) {
      problems.add(
          Phrase.of(
                  "unreadable",
                  "has "
                      + Amounts.count(progress.unreadableCount(), "object")
                      + " that cannot be read")
              .withDetail(check));
    }
    if (progress.problemCount() > 0) {
      problems.add(
          Phrase.of(
                  "check-failed",
                  "had " + Amounts.count(progress.problemCount(), "problem") + " at its last check")
              .withDetail(check));
    } else if (tier.stage() != Tier.Stage.REMOVING
        && progress.checked().orElse(tier.changed()).plus(CHECK_OVERDUE).isBefore(now)) {
      problems.add(Phrase.of("check-overdue", "has no recent check").withDetail(check));
    }
    return problems;
  }
}
