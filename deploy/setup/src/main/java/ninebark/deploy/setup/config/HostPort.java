package ninebark.deploy.setup.config;

import java.net.InetSocketAddress;
import java.util.Optional;
import ninebark.storagenode.wire.AddressText;

/** Text form {@code HOST:PORT} of addresses, with IPv6 addresses in brackets. */
public final class HostPort {
  private HostPort() {}

  /** Returns the address, with an unresolved host name; empty if the text has another form. */
  public static Optional<InetSocketAddress> parse(String text) {
    int colon = text.lastIndexOf(':');
    if (colon < 1) {
      return Optional.empty();
    }
    var host = text.substring(0, colon);
    if (host.startsWith("[") && host.endsWith("]")) {
      host = host.substring(1, host.length() - 1);
    } else if (host.indexOf(':') >= 0) {
      return Optional.empty();
    }
    try {
      int port = Integer.parseInt(text.substring(colon + 1));
      return port < 0 || port > 65_535 || host.isBlank()
          ? Optional.empty()
          : Optional.of(InetSocketAddress.createUnresolved(host, port));
    } catch (NumberFormatException notAPort) {
      return Optional.empty();
    }
  }

  /** Returns the form for configuration files and URLs. */
  public static String format(InetSocketAddress address) {
    return AddressText.of(address);
  }
}
