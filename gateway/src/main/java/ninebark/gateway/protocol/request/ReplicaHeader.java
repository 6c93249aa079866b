package ninebark.gateway.protocol.request;

import ninebark.gateway.http.message.Headers;

/**
 * The header of requests by which another store copies its changes to this one. These changes are
 * not copied on, so two stores can copy to each other. Responses to HeadBucket have it too, so that
 * the other store knows that this one understands it, also behind a proxy. Pure.
 */
public final class ReplicaHeader {
  public static final String NAME = "x-amz-ninebark-replica";

  /** Marks the requests. */
  public static final Headers VALUE = Headers.builder().add(NAME, "true").build();

  /** Marks those of a restored backup: they keep their ids and times too, but are copied on. */
  public static final Headers RESTORED = Headers.builder().add(NAME, "restored").build();

  private ReplicaHeader() {}

  /** Returns true for the request of a store that has the change already. */
  public static boolean isFromSite(Headers request) {
    return request.has(NAME) && !request.first(NAME).equals(RESTORED.first(NAME));
  }
}
