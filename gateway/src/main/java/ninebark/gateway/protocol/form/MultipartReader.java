package ninebark.gateway.protocol.form;

import com.google.re2j.Pattern;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.http.message.ByteSource;
import ninebark.gateway.http.message.PercentCoding;
import ninebark.storagenode.text.Texts;

/**
 * Reads the parts of a {@code multipart/form-data} body while it arrives. Only one header line is
 * buffered; contents are returned as slices of the received pieces. Threads: one.
 *
 * <pre>
 * body = [preamble CRLF] "--" boundary CRLF part *(CRLF "--" boundary CRLF part) CRLF "--" boundary "--"
 * part = *(name ":" value CRLF) CRLF content
 * </pre>
 *
 * @see <a href="https://www.rfc-editor.org/rfc/rfc7578">RFC 7578</a>, <a
 *     href="https://www.rfc-editor.org/rfc/rfc2046#section-5.1">RFC 2046 5.1</a>
 */
public final class MultipartReader {
  private static final Pattern BOUNDARY =
      Pattern.compile("[0-9A-Za-z'()+_,./:=? -]{0,69}[0-9A-Za-z'()+_,./:=?-]");
  private static final int MAX_LINE_BYTES = 4096;
  private static final int MAX_PART_HEADERS = 16;

  /**
   * The header of a part.
   *
   * @param name the name of the form field
   * @param fileName the file name sent by the browser, which may include a path
   */
  public record PartHead(String name, Optional<String> fileName) {}

  private final ByteSource source;
  private final byte[] delimiter;
  private ByteBuffer piece = ByteBuffer.allocate(0);

  /** Number of delimiter bytes that match the end of the received bytes. */
  private int matched;

  private boolean inContent = true;
  private boolean ended;

  /**
   * Creates a reader.
   *
   * @param boundary the boundary in the request's content type
   */
  public MultipartReader(ByteSource source, String boundary) {
    this.source = source;
    this.delimiter = ("\r\n--" + boundary).getBytes(StandardCharsets.US_ASCII);
    // The first delimiter may be at the very start, without a preceding line break.
    this.matched = 2;
  }

  /** Returns the boundary in the content type of a form; empty if it is missing or invalid. */
  public static Optional<String> boundary(String contentType) {
    int semicolon = contentType.indexOf(';');
    if (semicolon < 0
        || !contentType.substring(0, semicolon).strip().equalsIgnoreCase("multipart/form-data")) {
      return Optional.empty();
    }
    return parameter(contentType, "boundary").filter(text -> BOUNDARY.matcher(text).matches());
  }

  /**
   * Skips the rest of the current part and returns the next one; empty after the last.
   *
   * @param limitBytes the maximum number of bytes to skip
   */
  public Optional<PartHead> next(long limitBytes) throws IOException {
    long skipped = 0;
    for (var content = content(); content.hasRemaining(); content = content()) {
      skipped += content.remaining();
      if (skipped > limitBytes) {
        throw S3Error.MAX_POST_PRE_DATA_LENGTH_EXCEEDED.with(
            "MaxPostPreDataLengthBytes", limitBytes);
      }
    }
    if (ended) {
      return Optional.empty();
    }
    matched = 0;
    var end = line();
    if (end.startsWith("--")) {
      ended = true;
      return Optional.empty();
    }
    if (!end.isBlank()) {
      throw malformed("A boundary must be followed by a line break.");
    }
    return Optional.of(head());
  }

  private PartHead head() throws IOException {
    Optional<String> disposition = Optional.empty();
    int count = 0;
    for (var line = line(); !line.isEmpty(); line = line()) {
      int colon = line.indexOf(':');
      if (colon <= 0 || ++count > MAX_PART_HEADERS) {
        throw malformed("A part of the form has an invalid header or too many headers.");
      }
      if (line.substring(0, colon).strip().equalsIgnoreCase("content-disposition")) {
        if (disposition.isPresent()) {
          throw malformed("A part of the form has two names.");
        }
        disposition = Optional.of(line.substring(colon + 1).strip());
      }
    }
    inContent = true;
    var text = disposition.orElseThrow(() -> malformed("A part of the form has no name."));
    if (!Texts.lowerCase(text).startsWith("form-data;")) {
      throw malformed("The Content-Disposition of a part must be form-data.");
    }
    return new PartHead(
        parameter(text, "name").orElseThrow(() -> malformed("A part of the form has no name.")),
        parameter(text, "filename"));
  }

  /**
   * Returns a parameter of a header. Browsers escape quotes as {@code %22}, other clients with a
   * backslash. A backslash before other characters belongs to a Windows path.
   */
  static Optional<String> parameter(String header, String wanted) {
    int at = header.indexOf(';');
    while (at >= 0 && at < header.length()) {
      int equals = header.indexOf('=', at);
      if (equals < 0) {
        return Optional.empty();
      }
      var name = header.substring(at + 1, equals).strip();
      var value = new StringBuilder();
      int i = equals + 1;
      while (i < header.length() && header.charAt(i) == ' ') {
        i++;
      }
      if (i < header.length() && header.charAt(i) == '"') {
        i++;
        while (i < header.length() && header.charAt(i) != '"') {
          boolean escape =
              header.charAt(i) == '\\'
                  && i + 1 < header.length()
                  && (header.charAt(i + 1) == '"' || header.charAt(i + 1) == '\\');
          value.append(header.charAt(escape ? i + 1 : i));
          i += escape ? 2 : 1;
        }
        if (i == header.length()) {
          throw malformed("A quoted parameter has no closing quote.");
        }
        at = header.indexOf(';', i);
      } else {
        at = header.indexOf(';', i);
        value.append(header.substring(i, at < 0 ? header.length() : at).strip());
      }
      if (name.equalsIgnoreCase(wanted)) {
        return Optional.of(value.toString().replace("%22", "\""));
      }
    }
    return Optional.empty();
  }

  /**
   * Returns the next piece of the part's content, which is valid until the next call; empty at the
   * end.
   */
  public ByteBuffer content() throws IOException {
    while (inContent) {
      if (!piece.hasRemaining()) {
        fetch();
      }
      int start = piece.position();
      int held = matched;
      int at = start;
      while (at < piece.limit() && matched < delimiter.length) {
        if (piece.get(at) == delimiter[matched]) {
          matched++;
          at++;
        } else if (matched == 0) {
          at++;
        } else if (held == 0) {
          // Only the first byte of the delimiter is a carriage return, so no shorter match is
          // possible.
          matched = 0;
        } else {
          // The bytes held back from previous pieces were not a delimiter.
          matched = 0;
          return ByteBuffer.wrap(delimiter, 0, held).slice();
        }
      }
      int end = held > 0 ? start : at - matched;
      if (matched == delimiter.length) {
        inContent = false;
        matched = 0;
      }
      piece.position(at);
      if (end > start) {
        return piece.slice(start, end - start);
      }
    }
    return ByteBuffer.allocate(0);
  }

  /** Sets the action of {@link ByteSource#onIdle}. */
  void onIdle(Runnable action) {
    source.onIdle(action);
  }

  /** Skips the bytes after the last boundary. */
  void finish(long limitBytes) throws IOException {
    long skipped = piece.remaining();
    piece = source.next();
    while (piece.hasRemaining()) {
      skipped += piece.remaining();
      if (skipped > limitBytes) {
        throw malformed("There are too many bytes after the form.");
      }
      piece = source.next();
    }
  }

  private void fetch() throws IOException {
    piece = source.next();
    if (!piece.hasRemaining()) {
      throw malformed("The closing boundary of the form is missing.");
    }
  }

  private String line() throws IOException {
    var line = new ByteArrayOutputStream(128);
    int before = 0;
    while (true) {
      if (!piece.hasRemaining()) {
        fetch();
      }
      int b = piece.get();
      if (b == '\n' && before == '\r') {
        break;
      }
      if (before == '\r') {
        throw malformed("A line of the form contains a carriage return.");
      }
      // The closing boundary may end the body without a line break.
      if (b == '-' && before == '-' && line.size() == 1) {
        return "--";
      }
      if (b != '\r') {
        if (line.size() == MAX_LINE_BYTES || b == 0 || b == '\n') {
          throw malformed("A header of the form is too long or contains an invalid character.");
        }
        line.write(b);
      }
      before = b;
    }
    return PercentCoding.utf8(ByteBuffer.wrap(line.toByteArray()))
        .orElseThrow(() -> malformed("A header of the form is not UTF-8."));
  }

  private static S3Exception malformed(String message) {
    return S3Error.MALFORMED_POST_REQUEST.because(message);
  }
}
