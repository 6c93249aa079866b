package ninebark.lifecycle.backup;

import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import ninebark.lifecycle.archive.AmbiguousRestorePointException;
import ninebark.lifecycle.archive.Archive;
import ninebark.lifecycle.archive.BucketProgress;
import ninebark.lifecycle.archive.Manifest;
import ninebark.lifecycle.archive.RestorePointId;
import ninebark.lifecycle.archive.RestorePointSearch;
import ninebark.lifecycle.archive.StoreSettings;
import ninebark.storagenode.units.Amounts;

/**
 * The part of an archive to read.
 *
 * @param moment empty for the newest one
 * @param bucket empty for the whole store
 * @param restorePoint the restore point that the operator has chosen; it overrides the moment
 */
public record RestoreScope(
    Optional<Instant> moment,
    Optional<String> bucket,
    String prefix,
    Optional<RestorePointId> restorePoint) {
  public RestoreScope(Optional<Instant> moment, Optional<String> bucket, String prefix) {
    this(moment, bucket, prefix, Optional.empty());
  }

  public RestoreScope withRestorePoint(RestorePointId id) {
    return new RestoreScope(moment, bucket, prefix, Optional.of(id));
  }

  /**
   * Returns the manifest to read, and reports what the search has noticed.
   *
   * @param own as for {@link RestorePointSearch}
   * @throws AmbiguousRestorePointException if the operator must choose
   */
  Manifest find(
      Archive archive,
      Optional<Manifest.Link> own,
      Consumer<String> notes,
      Consumer<String> problems)
      throws IOException {
    var found =
        restorePoint.isPresent()
            ? RestorePointSearch.readChosen(archive, restorePoint.get())
            : new RestorePointSearch(archive, moment, own).run();
    found.notes().forEach(notes);
    found.problems().forEach(problems);
    if (found.manifest().waitingCount() > 0) {
      var settings = SavedSettings.read(archive, found.manifest(), _ -> {}).settings();
      reportWaiting(found.manifest(), settings, problems);
    }
    // The store that has placed the hold has those changes itself, and a tier never received them.
    if (own.isEmpty() && !archive.isTier()) {
      reportHeld(archive, found.manifest(), problems);
    }
    return found.manifest();
  }

  private void reportHeld(Archive archive, Manifest manifest, Consumer<String> problems)
      throws IOException {
    var progress = manifest.progress();
    if (progress.values().stream().noneMatch(BucketProgress::isPaused)) {
      return;
    }
    for (var each : select(SavedSettings.read(archive, manifest, _ -> {}).settings())) {
      if (progress.get(each.bucket().id().value()).isPaused()) {
        problems.accept(
            "bucket %s: was on hold after a restore, so this restore point lacks its changes since that hold began"
                .formatted(each.bucket().name()));
      }
    }
    long leftOutCount = progress.values().stream().filter(BucketProgress.LEFT_OUT::equals).count();
    if (bucket.isEmpty() && leftOutCount > 0) {
      problems.accept(
          "this restore point lacks %s that the store had restored and still kept on hold. The restore point from which it was restored may still exist; see --at"
              .formatted(Amounts.count(leftOutCount, "bucket")));
    }
  }

  private void reportWaiting(Manifest manifest, StoreSettings settings, Consumer<String> problems)
      throws IOException {
    for (var each : select(settings)) {
      var progress = Optional.ofNullable(manifest.progress().get(each.bucket().id().value()));
      for (var key : progress.map(BucketProgress::waiting).orElse(List.of())) {
        if (key.startsWith(prefix)) {
          problems.accept(
              "%s/%s: a large version was still being uploaded at this restore point, so the key is missing or has an earlier state"
                  .formatted(each.bucket().name(), key));
        }
      }
    }
  }

  public List<StoreSettings.OfBucket> select(StoreSettings settings) throws IOException {
    var selected =
        settings.buckets().stream()
            .filter(each -> bucket.stream().allMatch(each.bucket().name().value()::equals))
            .toList();
    if (selected.isEmpty() && bucket.isPresent()) {
      throw new IOException(
          "bucket "
              + bucket.get()
              + ": is not in the backup at that time; choose an earlier one with --at");
    }
    return selected;
  }
}
