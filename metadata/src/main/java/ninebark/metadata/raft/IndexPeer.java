package ninebark.metadata.raft;

import com.google.re2j.Pattern;

/**
 * Id and address of one index replica. An id is used only once: a replica that lost its folder gets
 * a new id, because it no longer knows how it voted.
 *
 * @param az the availability zone of the replica
 */
public record IndexPeer(String id, String host, int port, String az) {
  private static final Pattern ID = Pattern.compile("[a-z0-9][a-z0-9-]{0,62}");

  public IndexPeer {
    if (!ID.matcher(id).matches()) {
      throw new IllegalArgumentException(
          "replica id: expected 1 to 63 of a-z, 0-9 and '-', found '" + id + "'");
    }
    if (host.isEmpty() || port < 1 || port > 65_535) {
      throw new IllegalArgumentException(
          "address of a replica: expected a host and a port, found '" + host + "' and " + port);
    }
  }

  /** Returns the replica at an address of the form {@code HOST:PORT}. */
  public static IndexPeer at(String id, String address, String az) {
    int colon = address.lastIndexOf(':');
    return new IndexPeer(
        id, address.substring(0, colon), Integer.parseInt(address.substring(colon + 1)), az);
  }

  public String address() {
    return host + ":" + port;
  }
}
