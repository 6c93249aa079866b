package ninebark.storagenode.wire;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;

/**
 * The text of network addresses for people, URLs and files. IPv6 addresses have their short form
 * (RFC 5952), such as {@code ::1}; beside a port, in brackets.
 */
public final class AddressText {
  private AddressText() {}

  /** Returns {@code HOST:PORT}. A host name stays, also if it was resolved. */
  public static String of(SocketAddress address) {
    if (!(address instanceof InetSocketAddress internet)) {
      return String.valueOf(address);
    }
    var host = shortForm(internet.getHostString());
    return (host.indexOf(':') >= 0 ? "[" + host + "]" : host) + ":" + internet.getPort();
  }

  /** Returns an IP address without the zone that it may have on this machine. */
  public static String of(InetAddress address) {
    return NetUtil.toAddressString(address);
  }

  private static String shortForm(String host) {
    int zone = host.indexOf('%');
    var literal = zone < 0 ? host : host.substring(0, zone);
    if (!NetUtil.isValidIpV6Address(literal)) {
      return host;
    }
    return of(NetUtil.createInetAddressFromIpAddressString(literal))
        + host.substring(literal.length());
  }
}
