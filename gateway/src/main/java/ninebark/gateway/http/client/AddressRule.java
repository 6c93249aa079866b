package ninebark.gateway.http.client;

import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.UnknownHostException;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import ninebark.gateway.http.message.IpRange;
import ninebark.storagenode.trust.HostNames;

/**
 * The addresses that a connection may reach, by the person who has chosen its host. Every
 * connection to a server outside the cluster passes {@link #check} or {@link #resolve}. Threads:
 * safe.
 */
public enum AddressRule {
  /** For hosts that the store's owner has named: all but the metadata services of clouds. */
  DECLARED,

  /** For hosts that other accounts have named: neither this machine nor a private network. */
  PUBLIC;

  /** These services give the credentials of this machine to every client on it. */
  private static final List<IpRange> CLOUD_METADATA =
      ranges("169.254.169.0/24", "169.254.170.0/24", "100.100.100.200", "fd00:ec2::/32");

  /** From IANA's registries of special addresses. Tunnels could lead to any IPv4 address. */
  private static final List<IpRange> SPECIAL =
      ranges(
          "0.0.0.0/8",
          "10.0.0.0/8",
          "100.64.0.0/10",
          "127.0.0.0/8",
          "169.254.0.0/16",
          "172.16.0.0/12",
          "192.0.0.0/24",
          "192.168.0.0/16",
          "198.18.0.0/15",
          "224.0.0.0/3",
          "::/3",
          "2001::/32",
          "2002::/16",
          "4000::/2",
          "8000::/1");

  /** Addresses that end with the IPv4 address to which a router translates them (RFC 6052). */
  private static final List<IpRange> TRANSLATED = ranges("64:ff9b::/96");

  private static List<IpRange> ranges(String... texts) {
    return Stream.of(texts).map(text -> IpRange.parse(text).orElseThrow()).toList();
  }

  /**
   * Checks a host that a library will resolve again, from the cache that this look-up has filled.
   *
   * @throws IOException if any of its addresses is not allowed
   */
  public void check(String host) throws IOException {
    try {
      var _ = resolve(host);
    } catch (UnknownHostException unknown) {
      // A proxy may know a declared name. Otherwise the library reports it.
      if (this == PUBLIC) {
        throw unknown;
      }
    }
  }

  /**
   * Returns the first address of a host.
   *
   * @throws IOException if any of its addresses is not allowed
   */
  public InetAddress resolve(String host) throws IOException {
    List<InetAddress> addresses;
    try {
      addresses = HostNames.addresses(host);
    } catch (UnknownHostException unknown) {
      var named = new UnknownHostException("unknown host " + host);
      named.initCause(unknown);
      throw named;
    }
    for (var address : addresses) {
      var bytes = address.getAddress();
      var reached = isIn(TRANSLATED, bytes) ? Arrays.copyOfRange(bytes, 12, 16) : bytes;
      if (isIn(CLOUD_METADATA, reached)) {
        throw new IOException(
            host + ": found the address of a cloud's metadata service, expected another server");
      }
      if (this == PUBLIC
          && (isIn(SPECIAL, reached) || NetworkInterface.getByInetAddress(address) != null)) {
        throw new IOException(host + ": found a local or private address, expected a public one");
      }
    }
    return addresses.getFirst();
  }

  private static boolean isIn(List<IpRange> ranges, byte[] address) {
    return ranges.stream().anyMatch(range -> range.contains(address));
  }
}
