package ninebark.lifecycle.backup;

import ninebark.lifecycle.archive.BucketProgress;
import ninebark.lifecycle.archive.Manifest;
import ninebark.lifecycle.archive.StoreSettings;
import ninebark.metadata.BucketId;

/**
 * The restore point that supplies the users and settings of a recovery: that of the backup, or that
 * of the newest tier if there is no backup. {@link StoreRecovery} chooses it.
 */
record PrimaryArchive(Manifest manifest, StoreSettings settings, boolean isBackup) {
  /** Returns true if the restore point has the bucket, even if its settings are damaged. */
  boolean has(BucketId bucket) {
    return !manifest
        .progress()
        .getOrDefault(bucket.value(), BucketProgress.LEFT_OUT)
        .equals(BucketProgress.LEFT_OUT);
  }

  /**
   * Returns true if the bucket was deleted before this restore point, as its id shows. Only a
   * backup can show that, because two tiers may be from different stores, whose ids are unrelated.
   */
  boolean hasOutlived(BucketId bucket) {
    var ids = manifest.progress().keySet();
    return isBackup
        && !ids.contains(bucket.value())
        && (bucket.value() <= settings.lastBucket()
            || ids.stream().anyMatch(id -> id > bucket.value()));
  }
}
