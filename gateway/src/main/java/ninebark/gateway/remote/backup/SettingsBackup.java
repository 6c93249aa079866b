package ninebark.gateway.remote.backup;

import java.io.IOException;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import ninebark.gateway.client.S3Client;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.remote.copy.BucketCopier;
import ninebark.gateway.remote.copy.BucketSetting;
import ninebark.gateway.s3.targets.ReplicationTarget.Form.Backup;
import ninebark.metadata.Bucket;

/**
 * Writes the users of this store and the settings of its buckets to backups, when they have
 * changed. Threads: safe.
 *
 * @param store id of this store
 * @param sourceClient reads it
 * @param identityEpoch increases with each change of a user
 * @param written epochs of what the backups have, by address
 */
public record SettingsBackup(
    UUID store, S3Client sourceClient, LongSupplier identityEpoch, Map<String, Long> written) {
  /** All settings, except those that name places outside the bucket or are always the same. */
  private static final EnumSet<BucketSetting> SETTINGS =
      EnumSet.complementOf(EnumSet.of(BucketSetting.VERSIONING, BucketSetting.REPLICATION));

  public SettingsBackup(UUID store, S3Client sourceClient, LongSupplier identityEpoch) {
    this(store, sourceClient, identityEpoch, new ConcurrentHashMap<>());
  }

  /**
   * Begins the backup of a bucket.
   *
   * @throws IOException if the folder has the backup of another store, or of another account's
   *     bucket
   */
  public void start(BackupFolder folder, Bucket bucket, Backup form)
      throws IOException, InterruptedException {
    folder.reserve(store);
    var name = bucket.name().value();
    // A restore would give its versions to the new owner.
    if (folder
        .describe(name)
        .filter(old -> !old.owner().equals(bucket.owner().value()))
        .isPresent()) {
      throw new IOException(
          "the backup has another account's bucket of this name: delete %s and %s there, or use another folder"
              .formatted(form.prefix(), folder.descriptionKey(name)));
    }
    folder.write(describe(bucket, form), form.isEncrypted());
    writeUsers(folder);
  }

  /** Writes what has changed. */
  public void update(BackupFolder folder, Bucket bucket, Backup form)
      throws IOException, InterruptedException {
    var address = address(folder) + bucket.id();
    if (written.getOrDefault(address, -1L) < bucket.epoch()) {
      folder.write(describe(bucket, form), form.isEncrypted());
      written.put(address, bucket.epoch());
    }
    writeUsers(folder);
  }

  private static String address(BackupFolder folder) {
    return folder.store().endpoint() + "/" + folder.bucket() + "/" + folder.folder();
  }

  private void writeUsers(BackupFolder folder) throws IOException, InterruptedException {
    long epoch = identityEpoch.getAsLong();
    if (written.getOrDefault(address(folder), -1L) < epoch) {
      folder.writeUsers(sourceClient.send("GET", BackupRestore.EXPORT, Headers.EMPTY, new byte[0]));
      written.put(address(folder), epoch);
    }
  }

  private BucketDescription describe(Bucket bucket, Backup form)
      throws IOException, InterruptedException {
    var settings = new EnumMap<BucketSetting, String>(BucketSetting.class);
    var owner = sourceClient.actingFor(bucket.owner());
    for (var setting : SETTINGS) {
      var document = BucketCopier.read(owner, bucket.name().value(), setting);
      if (!document.isBlank()) {
        settings.put(setting, document);
      }
    }
    return new BucketDescription(
        bucket.name().value(),
        bucket.owner().value(),
        form.prefix(),
        bucket.lock().isPresent(),
        settings);
  }
}
