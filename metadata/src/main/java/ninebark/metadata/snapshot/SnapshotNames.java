package ninebark.metadata.snapshot;

import java.nio.charset.StandardCharsets;
import java.util.Locale;
import ninebark.metadata.AccountId;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketName;
import ninebark.storagenode.RecoveryRecord;
import ninebark.storagenode.StripeOwner;

/**
 * Names of snapshots. In the index they are objects of an internal bucket, so that scrubbing,
 * repair and garbage collection treat them like any others. The headers of their shards contain the
 * same names, by which a recovery finds them without an index.
 */
public final class SnapshotNames {
  /** Bucket id in the shards of snapshots; no bucket has this id. */
  public static final long OWNER_BUCKET = StripeOwner.SNAPSHOT_BUCKET;

  public static final BucketName BUCKET = new BucketName("ninebark-index-snapshots");
  static final AccountId ACCOUNT = new AccountId("ninebark");
  static final String IDENTITIES_PREFIX = "identities/";

  /** Marks the last stripe of each stored file. */
  static final RecoveryRecord RECOVERY_RECORD =
      RecoveryRecord.of("index snapshot".getBytes(StandardCharsets.US_ASCII));

  /** Beginning of the names of all partitions but the root partition. */
  static final String PARTITIONS = "partitions/";

  private SnapshotNames() {}

  /** Returns the beginning of all names of a partition; the root partition has the number 0. */
  private static String folder(long partition) {
    return partition == 0 ? "" : PARTITIONS + partition + "/";
  }

  /** Returns the partition of {@link #folder}. */
  static long partitionOf(String folder) {
    return Long.parseLong(folder.substring(PARTITIONS.length(), folder.length() - 1));
  }

  static String manifests(long partition) {
    return folder(partition) + "manifests/";
  }

  static String files(long partition) {
    return folder(partition) + "files/";
  }

  /** Returns a key that sorts by time; the writer keeps the times of a partition in sequence. */
  static String manifest(long partition, long takenMillis) {
    return manifests(partition) + String.format(Locale.ROOT, "%015d", takenMillis);
  }

  static String file(long partition, String name, long crc64) {
    return files(partition) + name + "-" + Long.toHexString(crc64);
  }

  /** Returns a key that sorts by epoch. */
  static String identities(long epoch, long storedMillis) {
    return IDENTITIES_PREFIX + String.format(Locale.ROOT, "%019d-%015d", epoch, storedMillis);
  }

  /** Returns the time when a copy of identities was stored. */
  static long storedMillis(String identities) {
    return Long.parseLong(identities.substring(identities.lastIndexOf('-') + 1));
  }

  /** Returns the time when the snapshot of a manifest was taken. */
  static long takenMillis(String manifest) {
    return Long.parseLong(manifest.substring(manifest.lastIndexOf('/') + 1));
  }

  /** Returns true for the internal bucket, but not for a client's bucket with its name. */
  public static boolean isOwn(Bucket bucket) {
    return bucket.name().equals(BUCKET) && bucket.owner().equals(ACCOUNT);
  }

  /** Returns true for the manifests of all partitions. */
  public static boolean isManifest(StripeOwner owner) {
    return owner.bucket() == OWNER_BUCKET && owner.key().contains(manifests(0));
  }

  public static boolean isManifest(StripeOwner owner, long partition) {
    return owner.bucket() == OWNER_BUCKET && owner.key().startsWith(manifests(partition));
  }
}
