package ninebark.gateway.http.message;

import java.net.InetAddress;
import java.util.Arrays;
import java.util.Optional;
import ninebark.storagenode.text.Texts;

/** A range of IPv4 or IPv6 addresses in CIDR notation. Immutable. */
@SuppressWarnings("ArrayRecordComponent")
public record IpRange(byte[] network, int prefixBits) {

  /** The leading bits of an IPv6 address that contains an IPv4 address. */
  private static final int MAPPED_BITS = 96;

  /** Parses an address or a range; empty if it is malformed. */
  public static Optional<IpRange> parse(String text) {
    int slash = text.indexOf('/');
    var literal = slash < 0 ? text : text.substring(0, slash);
    var address = address(literal);
    if (address.isEmpty()) {
      return Optional.empty();
    }
    int bits = 8 * address.get().length;
    if (slash < 0) {
      return Optional.of(new IpRange(address.get(), bits));
    }
    var prefixText = text.substring(slash + 1);
    if (!isNumber(prefixText)) {
      return Optional.empty();
    }
    boolean mapped = bits == 32 && literal.indexOf(':') >= 0;
    int prefix = Integer.parseInt(prefixText) - (mapped ? MAPPED_BITS : 0);
    return prefix < 0 || prefix > bits
        ? Optional.empty()
        : Optional.of(new IpRange(address.get(), prefix));
  }

  /** Parses an address without asking a name server; empty if it is malformed. */
  public static Optional<byte[]> address(String literal) {
    if (!isLiteral(literal)) {
      return Optional.empty();
    }
    try {
      return Optional.of(InetAddress.ofLiteral(literal).getAddress());
    } catch (IllegalArgumentException malformed) {
      return Optional.empty();
    }
  }

  public boolean contains(byte[] address) {
    if (address.length != network.length) {
      return false;
    }
    int wholeBytes = prefixBits / 8;
    for (int i = 0; i < wholeBytes; i++) {
      if (address[i] != network[i]) {
        return false;
      }
    }
    int rest = prefixBits % 8;
    return rest == 0 || ((address[wholeBytes] ^ network[wholeBytes]) & 0xff) >> (8 - rest) == 0;
  }

  /**
   * Returns true if the range is so large that S3 considers it public: larger than /8 for IPv4 or
   * /32 for IPv6.
   */
  public boolean isPublic() {
    return prefixBits < (network.length == 4 ? 8 : 32);
  }

  /** Excludes the further forms that Java accepts, such as {@code 127.1} and zones. */
  private static boolean isLiteral(String text) {
    if (text.indexOf(':') >= 0) {
      return text.chars().allMatch(c -> Texts.isHexDigit(c) || "ABCDEF:.".indexOf(c) >= 0);
    }
    var numbers = text.split("\\.", 5);
    return numbers.length == 4 && Arrays.stream(numbers).allMatch(IpRange::isNumber);
  }

  private static boolean isNumber(String text) {
    return Texts.isDigits(text, 3) && (text.length() == 1 || text.charAt(0) != '0');
  }
}
