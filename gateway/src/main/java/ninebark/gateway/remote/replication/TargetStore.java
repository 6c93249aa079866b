package ninebark.gateway.remote.replication;

import ninebark.gateway.client.StoreAddress;
import ninebark.gateway.s3.targets.Bandwidth;
import ninebark.gateway.s3.targets.ReplicationTarget;

/**
 * The store that is the target of replication.
 *
 * @param takesAll true if buckets that are created later are replicated too
 */
public record TargetStore(
    StoreAddress address,
    String accessKeyId,
    String secret,
    Bandwidth bandwidth,
    boolean takesAll) {
  /** Returns the target of a bucket. */
  public ReplicationTarget target(String bucket) {
    return new ReplicationTarget(
        address.endpoint(), bucket, accessKeyId, secret, bandwidth, takesAll);
  }

  /** Omits the secret. */
  @Override
  public String toString() {
    return "TargetStore[" + address + "]";
  }
}
