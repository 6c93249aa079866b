package ninebark.gateway.remote.backup;

import java.util.Map;
import ninebark.gateway.remote.copy.BucketSetting;

/**
 * A bucket as a backup describes it.
 *
 * @param owner canonical id of its account
 * @param prefix beginning of the keys of its objects in the backup
 * @param hasLock true if it has Object Lock
 * @param settings documents as S3 transports them
 */
record BucketDescription(
    String name,
    String owner,
    String prefix,
    boolean hasLock,
    Map<BucketSetting, String> settings) {
  BucketDescription {
    settings = Map.copyOf(settings);
  }
}
