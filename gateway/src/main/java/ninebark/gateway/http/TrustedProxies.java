package ninebark.gateway.http;

import com.google.re2j.Pattern;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.IpRange;
import ninebark.storagenode.text.Texts;

/**
 * The proxies that may state for which client they send a request, in {@code X-Forwarded-For},
 * {@code X-Forwarded-Proto}, {@code Forwarded} or by the PROXY protocol. The same statements of
 * other senders are ignored. Immutable.
 *
 * @see <a href="https://www.rfc-editor.org/rfc/rfc7239">RFC 7239: Forwarded</a>
 */
final class TrustedProxies {
  private static final Pattern NODE =
      Pattern.compile("\\[([^\\]]+)\\](?::[0-9]+)?|([0-9.]+)(?::[0-9]+)?|([0-9a-fA-F:.]+)");

  private final List<IpRange> ranges;

  TrustedProxies(List<String> ranges) {
    this.ranges =
        ranges.stream()
            .map(text ->
                IpRange.parse(text)
                    .orElseThrow(() ->
                        new IllegalArgumentException(
                            "trusted-proxies: found '"
                                + text
                                + "', expected an address or a range such as 10.0.0.0/8")))
            .toList();
  }

  /**
   * The client that a request comes from.
   *
   * @param isEncrypted true if the client used TLS
   */
  record Origin(SocketAddress client, boolean isEncrypted) {}

  boolean contains(SocketAddress sender) {
    return sender instanceof InetSocketAddress internet && contains(internet.getAddress());
  }

  private boolean contains(InetAddress address) {
    return ranges.stream().anyMatch(range -> range.contains(address.getAddress()));
  }

  /**
   * Returns the client behind the sender of a request.
   *
   * @param isEncrypted true if the connection uses TLS
   * @throws MalformedRequestException if a trusted proxy sends headers that cannot be understood or
   *     contradict each other. A client may have sent one that the proxy does not replace
   */
  Origin origin(SocketAddress sender, boolean isEncrypted, Headers headers)
      throws MalformedRequestException {
    if (!contains(sender)) {
      return new Origin(sender, isEncrypted);
    }
    var standard = elements(headers, "forwarded");
    requireWholeQuotes(standard);
    var client = client(elements(headers, "x-forwarded-for"));
    var standardClient =
        client(standard.stream().map(each -> parameter(each, "for").orElse("unknown")).toList());
    if (client.isPresent() && standardClient.isPresent() && !client.equals(standardClient)) {
      throw new MalformedRequestException(
          "X-Forwarded-For and Forwarded name different clients of a proxy.");
    }
    var protocols = new ArrayList<String>();
    lastOf(elements(headers, "x-forwarded-proto")).ifPresent(protocols::add);
    lastOf(standard).flatMap(each -> parameter(each, "proto")).ifPresent(protocols::add);
    return new Origin(
        client
            .or(() -> standardClient)
            .<SocketAddress>map(address -> new InetSocketAddress(address, 0))
            .orElse(sender),
        protocols.isEmpty()
            ? isEncrypted
            : protocols.stream().allMatch(protocol -> protocol.equalsIgnoreCase("https")));
  }

  private static Optional<String> lastOf(List<String> elements) {
    return elements.isEmpty() ? Optional.empty() : Optional.of(elements.getLast());
  }

  /** Returns the elements of a list that may be spread over several headers. */
  private static List<String> elements(Headers headers, String name) {
    return headers.all(name).stream()
        .flatMap(value -> List.of(value.split(",", -1)).stream())
        .map(String::strip)
        .filter(element -> !element.isEmpty())
        .toList();
  }

  /**
   * Refuses a quoted value that contains a separator. A proxy quotes the host that its client has
   * sent, in which that client could otherwise write an address of its choice.
   */
  private static void requireWholeQuotes(List<String> elements) throws MalformedRequestException {
    for (var element : elements) {
      for (var pair : element.split(";", -1)) {
        if (pair.indexOf('\\') >= 0 || pair.chars().filter(c -> c == '"').count() % 2 != 0) {
          throw new MalformedRequestException("A value in Forwarded contains a separator.");
        }
      }
    }
  }

  /** Returns a parameter of an element such as {@code for="[2001:db8::1]:4711";proto=https}. */
  private static Optional<String> parameter(String element, String name) {
    for (var pair : element.split(";", -1)) {
      int equals = pair.indexOf('=');
      if (equals > 0 && Texts.lowerCase(pair.substring(0, equals).strip()).equals(name)) {
        var value = pair.substring(equals + 1).strip();
        return Optional.of(
            value.length() > 1 && value.startsWith("\"") && value.endsWith("\"")
                ? value.substring(1, value.length() - 1)
                : value);
      }
    }
    return Optional.empty();
  }

  /**
   * Returns the last address that is not itself a trusted proxy: each proxy appends the address
   * that it saw, and the client can only have written what stands before.
   */
  private Optional<InetAddress> client(List<String> addresses) throws MalformedRequestException {
    Optional<InetAddress> found = Optional.empty();
    for (var text : addresses.reversed()) {
      found = Optional.of(address(text));
      if (!contains(found.get())) {
        return found;
      }
    }
    return found;
  }

  private static InetAddress address(String text) throws MalformedRequestException {
    var node = NODE.matcher(text);
    if (node.matches()) {
      for (int group = 1; group <= node.groupCount(); group++) {
        var literal = Optional.ofNullable(node.group(group)).flatMap(IpRange::address);
        if (literal.isPresent()) {
          try {
            return InetAddress.getByAddress(literal.get());
          } catch (UnknownHostException impossible) {
            throw new IllegalStateException("an address of a wrong length", impossible);
          }
        }
      }
    }
    throw new MalformedRequestException("A proxy sent no valid address of its client.");
  }
}
