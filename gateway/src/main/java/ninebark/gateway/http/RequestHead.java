package ninebark.gateway.http;

import com.google.re2j.Pattern;
import java.nio.charset.StandardCharsets;
import java.util.stream.Stream;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.Target;
import ninebark.storagenode.text.Texts;

/**
 * Head of one request, parsed strictly by RFC 9112 without its optional leniencies. Refused are
 * folded lines, bare line feeds, control characters, a space before a colon, several Host headers,
 * and several lengths of the body.
 */
record RequestHead(
    String method,
    Target target,
    Headers headers,
    Framing framing,
    boolean expectsContinue,
    boolean keepAlive) {

  /** Announced length of the body. */
  sealed interface Framing {
    record None() implements Framing {}

    record Length(long bytes) implements Framing {}

    record Chunked() implements Framing {}
  }

  private static final int MAX_HEADERS = 200;
  private static final Pattern ABSOLUTE = Pattern.compile("(?i:https?)://([^/?#]+)");
  private static final boolean[] TOKEN = new boolean[256];

  static {
    for (int c = '0'; c <= '9'; c++) {
      TOKEN[c] = true;
    }
    for (int c = 'a'; c <= 'z'; c++) {
      TOKEN[c] = true;
      TOKEN[c - 32] = true;
    }
    for (char c : "!#$%&'*+-.^_`|~".toCharArray()) {
      TOKEN[c] = true;
    }
  }

  /**
   * @param bytes the head up to and including its empty line
   */
  static RequestHead parse(byte[] bytes) throws MalformedRequestException {
    int lineEnd = lineEnd(bytes, 0);
    int methodEnd = indexOf(bytes, ' ', 0, lineEnd);
    int targetEnd = indexOf(bytes, ' ', methodEnd + 1, lineEnd);
    if (methodEnd < 1 || targetEnd <= methodEnd + 1) {
      throw new MalformedRequestException("The request line is not METHOD SP TARGET SP VERSION.");
    }
    for (int i = 0; i < methodEnd; i++) {
      if (!TOKEN[bytes[i] & 0xFF]) {
        throw new MalformedRequestException("The method is not a token.");
      }
    }
    for (int i = methodEnd + 1; i < targetEnd; i++) {
      int c = bytes[i] & 0xFF;
      if (c <= ' ' || c == 127) {
        throw new MalformedRequestException("The request target contains a control character.");
      }
    }
    var method = latin(bytes, 0, methodEnd);
    var version = latin(bytes, targetEnd + 1, lineEnd);
    if (!version.equals("HTTP/1.1") && !version.equals("HTTP/1.0")) {
      throw new MalformedRequestException("The version is neither HTTP/1.1 nor HTTP/1.0.");
    }
    var headers = headers(bytes, lineEnd + 2);
    var target =
        Target.parse(originForm(latin(bytes, methodEnd + 1, targetEnd), headers))
            .orElseThrow(
                () -> new MalformedRequestException("The request target does not begin with '/'."));
    return check(method, target, headers, version.equals("HTTP/1.1"));
  }

  /**
   * Returns the target without the host of an absolute URL (RFC 9112 3.2.2). That host must equal
   * the Host header, which signatures cover and which may name the bucket.
   */
  private static String originForm(String target, Headers headers)
      throws MalformedRequestException {
    if (target.startsWith("/")) {
      return target;
    }
    var scheme = ABSOLUTE.matcher(target);
    if (!scheme.lookingAt()) {
      return target;
    }
    var host = withoutDefaultPort(headers.first("host").orElse(""));
    if (!withoutDefaultPort(scheme.group(1)).equalsIgnoreCase(host)) {
      throw new MalformedRequestException(
          "The request target names another host than the Host header.");
    }
    var rest = target.substring(scheme.end());
    return rest.startsWith("/") ? rest : "/" + rest;
  }

  /** Returns a host without the port that HTTP or HTTPS implies, which clients may omit. */
  private static String withoutDefaultPort(String host) {
    return Stream.of(":", ":80", ":443").anyMatch(host::endsWith)
        ? host.substring(0, host.lastIndexOf(':'))
        : host;
  }

  private static Headers headers(byte[] bytes, int start) throws MalformedRequestException {
    var headers = Headers.builder();
    int at = start;
    while (true) {
      int end = lineEnd(bytes, at);
      if (end == at) {
        if (end + 2 != bytes.length) {
          throw new MalformedRequestException("The head continues after its empty line.");
        }
        return headers.build();
      }
      int colon = at;
      while (colon < end && TOKEN[bytes[colon] & 0xFF]) {
        colon++;
      }
      if (colon == at || colon == end || bytes[colon] != ':') {
        throw new MalformedRequestException(
            "A header line does not start with a name and a colon.");
      }
      int from = colon + 1;
      while (from < end && isSpace(bytes[from])) {
        from++;
      }
      int to = end;
      while (to > from && isSpace(bytes[to - 1])) {
        to--;
      }
      for (int i = from; i < to; i++) {
        int c = bytes[i] & 0xFF;
        if ((c < ' ' && c != '\t') || c == 127) {
          throw new MalformedRequestException("A header value contains a control character.");
        }
      }
      if (headers.count() == MAX_HEADERS) {
        throw new MalformedRequestException("There are more than " + MAX_HEADERS + " headers.");
      }
      headers.add(latin(bytes, at, colon), latin(bytes, from, to));
      at = end + 2;
    }
  }

  private static RequestHead check(String method, Target target, Headers headers, boolean http11)
      throws MalformedRequestException {
    int hosts = headers.all("host").size();
    if (hosts > 1 || (http11 && hosts == 0)) {
      throw new MalformedRequestException("Expected exactly one Host header, found " + hosts + ".");
    }
    var lengths = headers.all("content-length");
    var encodings = headers.all("transfer-encoding");
    if (lengths.size() > 1 || encodings.size() > 1 || lengths.size() + encodings.size() > 1) {
      throw new MalformedRequestException("The length of the body is given more than once.");
    }
    Framing framing = new Framing.None();
    if (!lengths.isEmpty()) {
      framing = new Framing.Length(length(lengths.getFirst()));
    } else if (!encodings.isEmpty()) {
      if (!http11 || !encodings.getFirst().equalsIgnoreCase("chunked")) {
        throw new MalformedRequestException(
            "The transfer encoding is not supported, expected chunked.");
      }
      framing = new Framing.Chunked();
    }
    boolean expects = false;
    for (var expect : headers.all("expect")) {
      if (expect.isEmpty()) {
        continue;
      }
      if (!expect.equalsIgnoreCase("100-continue")) {
        throw new MalformedRequestException(
            "The expectation is not supported, expected 100-continue.");
      }
      expects = http11;
    }
    boolean keepAlive = http11;
    for (var connection : headers.all("connection")) {
      for (var token : Texts.lowerCase(connection).split(",", -1)) {
        // An upgrade offer is optional for servers, and this server ignores it.
        if (token.strip().equals("close")) {
          keepAlive = false;
        }
      }
    }
    return new RequestHead(method, target, headers, framing, expects, keepAlive);
  }

  private static long length(String text) throws MalformedRequestException {
    if (text.isEmpty() || text.length() > 18 || !text.chars().allMatch(c -> c >= '0' && c <= '9')) {
      throw new MalformedRequestException("The Content-Length is not a number.");
    }
    return Long.parseLong(text);
  }

  /** Returns the position of the CRLF that ends the line starting at {@code from}. */
  private static int lineEnd(byte[] bytes, int from) throws MalformedRequestException {
    for (int i = from; i < bytes.length; i++) {
      if (bytes[i] == '\n') {
        throw new MalformedRequestException("A line ends without a carriage return.");
      }
      if (bytes[i] == '\r') {
        if (i + 1 < bytes.length && bytes[i + 1] == '\n') {
          return i;
        }
        throw new MalformedRequestException("A carriage return is not followed by a line feed.");
      }
    }
    throw new MalformedRequestException("The last line has no end.");
  }

  private static int indexOf(byte[] bytes, char c, int from, int to) {
    for (int i = from; i < to; i++) {
      if (bytes[i] == c) {
        return i;
      }
    }
    return -1;
  }

  private static boolean isSpace(byte b) {
    return b == ' ' || b == '\t';
  }

  private static String latin(byte[] bytes, int from, int to) {
    return new String(bytes, from, to - from, StandardCharsets.ISO_8859_1);
  }
}
