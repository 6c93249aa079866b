package ninebark.gateway.protocol.request;

import ninebark.gateway.http.message.Headers;

/**
 * The header of requests by which a source replicates its changes to this store. These changes are
 * not replicated further, so two stores can replicate to each other. Responses to HeadBucket have
 * it too, so that the source knows that the target understands it, also behind a proxy. Pure.
 */
public final class ReplicationHeader {
  public static final String NAME = "x-amz-ninebark-replica";

  /** The header with the SHA-256 of the records in the body of StoreVersions. */
  public static final String RECORDS_DIGEST = "x-amz-ninebark-records-sha256";

  /** Marks the requests. */
  public static final Headers VALUE = Headers.builder().add(NAME, "true").build();

  private ReplicationHeader() {}

  /** Returns true for the request of a store that has the change already. */
  public static boolean isFromSite(Headers request) {
    return request.has(NAME);
  }
}
