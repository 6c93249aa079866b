package ninebark.gateway.remote.replication;

import ninebark.gateway.client.StoreAddress;
import ninebark.gateway.s3.targets.Bandwidth;
import ninebark.gateway.s3.targets.ReplicationTarget;
import ninebark.gateway.s3.targets.ReplicationTarget.Form;

/**
 * The store that gets the copies.
 *
 * @param address names a bucket for a backup, and none for a second site, which has the same ones
 * @param isEncrypted true if the objects of a backup are encrypted
 * @param takesAll true if buckets that are created later are copied too
 */
public record OtherStore(
    StoreAddress address,
    String accessKeyId,
    String secret,
    boolean isEncrypted,
    Bandwidth bandwidth,
    boolean takesAll) {
  /** Returns the place of a bucket's copies. */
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
    return "OtherStore[" + address + "]";
  }
}
