package ninebark.deploy.admin.lifecycle;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import ninebark.deploy.setup.text.Table;
import ninebark.lifecycle.rules.LifecycleWorker;
import ninebark.metadata.LifecycleProgress.Stage;
import ninebark.metadata.ObjectKey;
import ninebark.storagenode.units.Amounts;

/**
 * The progress of lifecycle rules, as {@code GET /lifecycle} returns it, with the age of the oldest
 * action that may be due and is not done.
 */
record LifecycleView(long overdueSeconds, List<BucketRules> buckets) {
  /**
   * @param run the latest run of the rules; empty before the first
   */
  record BucketRules(String bucket, Optional<Run> run) {}

  /**
   * @param outdated true if the rules have changed since the start, so that the next run starts
   *     soon
   * @param versions examined so far
   * @param actions done so far
   * @param afterKey the last key that was examined
   */
  record Run(
      boolean outdated,
      Instant started,
      long versions,
      long actions,
      String stage,
      Optional<String> afterKey,
      Optional<Instant> finished) {}

  static LifecycleView of(LifecycleWorker.Status status) {
    return new LifecycleView(
        status.overdue().toSeconds(),
        status.buckets().stream()
            .map(one ->
                new BucketRules(
                    one.bucket().name().value(),
                    one.latestProgress()
                        .map(run ->
                            new Run(
                                run.epoch() != one.bucket().epoch(),
                                run.started(),
                                run.versionCount(),
                                run.actionCount(),
                                switch (run.stage()) {
                                  case Stage.Versions _ -> "versions";
                                  case Stage.Uploads _ -> "uploads";
                                  case Stage.Finished _ -> "finished";
                                },
                                switch (run.stage()) {
                                  case Stage.Versions(var key) -> key.map(ObjectKey::value);
                                  case Stage.Uploads(var key) -> key.map(ObjectKey::value);
                                  case Stage.Finished _ -> Optional.empty();
                                },
                                run.stage() instanceof Stage.Finished(var at)
                                    ? Optional.of(at)
                                    : Optional.empty()))))
            .toList());
  }

  String text() {
    if (buckets.isEmpty()) {
      return "No bucket has lifecycle rules.\n";
    }
    var table = new Table("bucket", "last run", "versions", "actions", "progress");
    for (var bucket : buckets) {
      bucket
          .run()
          .ifPresentOrElse(
              run ->
                  table.row(
                      bucket.bucket,
                      run.started,
                      run.versions,
                      run.actions,
                      (run.finished.isPresent()
                              ? "finished at " + run.finished.get()
                              : "examining "
                                  + run.stage
                                  + run.afterKey.map(key -> " after " + key).orElse(""))
                          + (run.outdated ? "; rules have changed, starts again" : "")),
              () -> table.row(bucket.bucket, "-", "-", "-", "waits for its first run"));
    }
    return table.text()
        + (overdueSeconds == 0
            ? "\nAll actions are on time.\n"
            : "\nThe oldest action is late by %s.%n"
                .formatted(Amounts.span(Duration.ofSeconds(overdueSeconds))));
  }
}
