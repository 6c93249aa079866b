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
    Form form,
    boolean takesAll) {
  /** The form of the copies. */
  public sealed interface Form {
    /** Versions with the same ids and times, which only another Ninebark can keep. */
    record Replica() implements Form {}

    /**
     * A backup: ordinary objects, which any store can keep.
     *
     * @param folder beginning of the keys of all buckets of this store; empty or with a slash at
     *     the end
     * @param prefix beginning of the keys of this bucket; begins with the folder
     * @param isEncrypted true if only the root key of this store can decrypt the objects
     */
    record Backup(String folder, String prefix, boolean isEncrypted) implements Form {}
  }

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

  /** Returns the target with another form. */
  public ReplicationTarget as(Form other) {
    return new ReplicationTarget(endpoint, bucket, accessKeyId, secret, bandwidth, other, takesAll);
  }

  /**
   * Returns the place of all buckets that are replicated together: the address of a second site, or
   * the folder of a backup.
   */
  public String place() {
    return switch (form) {
      case Form.Replica() -> endpoint.toString();
      case Form.Backup(var folder, _, _) -> endpoint + "/" + bucket + "/" + folder;
    };
  }

  /** Returns the target of another bucket in the same place. */
  public ReplicationTarget of(String otherBucket) {
    return switch (form) {
      case Form.Replica() ->
          new ReplicationTarget(
              endpoint, otherBucket, accessKeyId, secret, bandwidth, form, takesAll);
      case Form.Backup(var folder, _, var isEncrypted) ->
          as(new Form.Backup(folder, folder + otherBucket + "/", isEncrypted));
    };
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
