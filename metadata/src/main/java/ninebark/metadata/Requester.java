package ninebark.metadata;

/**
 * The request that changes an object, as the bucket's {@linkplain Change change feed} names it.
 *
 * @param principal id of the signer; {@code Anonymous} without a signature
 * @param address IP address of the client; empty if it is unknown
 * @param creates kind of the changes that add an object
 * @param isReplication true if another store sent a change that was made there
 */
public record Requester(
    String principal,
    String address,
    String requestId,
    Change.Kind creates,
    boolean isReplication) {
  /**
   * The request that a thread works for, if it comes from another store or concerns a bucket with a
   * change feed.
   */
  public static final ScopedValue<Requester> CURRENT = ScopedValue.newInstance();
}
