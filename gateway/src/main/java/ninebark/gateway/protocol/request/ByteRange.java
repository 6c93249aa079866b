package ninebark.gateway.protocol.request;

import java.util.Optional;
import ninebark.gateway.http.error.S3Error;
import ninebark.storagenode.text.Texts;

/**
 * A range of an object's bytes.
 *
 * @param first offset of the first byte
 * @param length at least 1
 */
public record ByteRange(long first, long length) {

  public long last() {
    return first + length - 1;
  }

  /** Returns the value of the {@code Content-Range} header. */
  public String contentRange(long size) {
    return "bytes " + first + "-" + last() + "/" + size;
  }

  /**
   * Parses a Range header. The result is empty if the header is not a single byte range, or if it
   * requests the last bytes of an empty object. The header is then ignored (RFC 9110 14.2).
   *
   * @throws ninebark.gateway.http.error.S3Exception {@code InvalidRange} if the range contains no
   *     byte
   */
  public static Optional<ByteRange> parse(String header, long size) {
    int equals = header.indexOf('=');
    int dash = header.indexOf('-', equals);
    if (equals < 0 || dash < 0 || !header.substring(0, equals).stripTrailing().equals("bytes")) {
      return Optional.empty();
    }
    var first = header.substring(equals + 1, dash).strip();
    var last = header.substring(dash + 1).strip();
    if (!Texts.isDigits(first + last, Integer.MAX_VALUE)) {
      return Optional.empty();
    }
    if (first.isEmpty()) {
      long suffix = number(last);
      if (suffix == 0) {
        throw unsatisfiable(header, size);
      }
      if (size == 0) {
        return Optional.empty();
      }
      long length = Math.min(suffix, size);
      return Optional.of(new ByteRange(size - length, length));
    }
    long from = number(first);
    long to = last.isEmpty() ? Long.MAX_VALUE : number(last);
    if (to < from) {
      return Optional.empty();
    }
    if (from >= size) {
      throw unsatisfiable(header, size);
    }
    return Optional.of(new ByteRange(from, Math.min(to, size - 1) - from + 1));
  }

  private static long number(String digits) {
    return digits.length() > 18 ? Long.MAX_VALUE : Long.parseLong(digits);
  }

  private static RuntimeException unsatisfiable(String header, long size) {
    return S3Error.INVALID_RANGE
        .with("RangeRequested", header)
        .with("ActualObjectSize", size)
        .withHeader("content-range", "bytes */" + size);
  }
}
