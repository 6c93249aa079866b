package ninebark.gateway.http;

import io.netty.util.NetUtil;
import java.util.List;
import ninebark.storagenode.text.Texts;

/**
 * The host names under which a client on this machine is believed to have meant this server.
 *
 * <p>A web page can let its own name point to 127.0.0.1 (DNS rebinding). The browser then lets the
 * page use a listener that only this machine should reach, and only the header {@code Host} shows
 * it. Addresses, and names that the public DNS cannot have, are safe from that.
 *
 * @param names further names that the owner has configured
 */
public record KnownHosts(List<String> names) {
  public static final KnownHosts BUILT_IN = new KnownHosts(List.of());

  private static final List<String> PRIVATE_SUFFIXES =
      List.of(".localhost", ".local", ".internal", ".home.arpa");

  /** Returns true if the host that a request names is known. */
  public boolean include(Exchange exchange) {
    var authority = Texts.lowerCase(exchange.headers().first("host").orElse(""));
    int colon = authority.lastIndexOf(':');
    var host = colon > authority.lastIndexOf(']') ? authority.substring(0, colon) : authority;
    return host.indexOf('.') < 0
        || NetUtil.isValidIpV4Address(host)
        || NetUtil.isValidIpV6Address(host)
        || PRIVATE_SUFFIXES.stream().anyMatch(host::endsWith)
        || names.stream().anyMatch(host::equalsIgnoreCase);
  }
}
