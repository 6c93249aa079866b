package ninebark.gateway.remote.replication;

import ninebark.gateway.client.StoreAddress;
import ninebark.gateway.s3.targets.Bandwidth;
import ninebark.gateway.s3.targets.ReplicationTarget;
import ninebark.gateway.s3.targets.ReplicationTarget.Form;

/**
 * The store that is the target of replication or of a backup.
 *
 * @param address names a bucket for a backup, and none for a second site, which has the same ones
 * @param isEncrypted true if the objects of a backup are encrypted
 * @param takesAll true if buckets that are created later are replicated too
 */
public record TargetStore(
    StoreAddress address,
    String accessKeyId,
    String secret,
    boolean isEncrypted,
    Bandwidth bandwidth,
    boolean takesAll) {
  /** Returns the target of a bucket. */
  public ReplicationTarget target(String bucket) {
    return new ReplicationTarget(
        address.endpoint(),
        address.hasBucket() ? address.bucket() : bucket,
        accessKeyId,
        secret,
        bandwidth,
        address.hasBucket()
            ? new Form.Backup(address.folder(), address.folder() + bucket + "/", isEncrypted)
            : new Form.Replica(),
        takesAll);
  }

  /** Omits the secret. */
  @Override
  public String toString() {
    return "TargetStore[" + address + "]";
  }
}
