package ninebark.gateway.s3.targets;

import java.net.URI;
import ninebark.metadata.ChangeFeed;

/**
 * A bucket in another store, to which objects are replicated.
 *
 * @param endpoint scheme, host and port
 * @param bandwidth of all transfers together
 * @param takesAll true if all buckets of this store are replicated to its store, also new ones
 */
public record ReplicationTarget(
    URI endpoint,
    String bucket,
    String accessKeyId,
    String secret,
    Bandwidth bandwidth,
    boolean takesAll) {

  /** Returns the name by which replication rules refer to the target. */
  public String arn() {
    var port = endpoint.getPort() < 0 ? "" : "-" + endpoint.getPort();
    // A colon separates the parts of an ARN.
    return ChangeFeed.REPLICATION
        + ":"
        + endpoint.getHost().replace(':', '-')
        + port
        + ":"
        + bucket;
  }

  /** Returns the place of all buckets that are replicated together: the address of their site. */
  public String place() {
    return endpoint.toString();
  }

  /** Returns the target of another bucket in the same place. */
  public ReplicationTarget of(String otherBucket) {
    return new ReplicationTarget(endpoint, otherBucket, accessKeyId, secret, bandwidth, takesAll);
  }

  /** Returns the same target, which does not take all buckets. */
  ReplicationTarget forOwnBucket() {
    return new ReplicationTarget(endpoint, bucket, accessKeyId, secret, bandwidth, false);
  }

  /** Returns the host, port and bucket that an ARN names. */
  public static String address(String arn) {
    return arn.substring(ChangeFeed.REPLICATION.length() + 1).replace(':', '/');
  }

  /** Omits the secret. */
  @Override
  public String toString() {
    return "ReplicationTarget[" + endpoint + "/" + bucket + "]";
  }
}
