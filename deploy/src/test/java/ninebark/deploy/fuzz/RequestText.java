package ninebark.deploy.fuzz;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.URLEncoder;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import ninebark.deploy.fixture.StoreProcess;
import ninebark.erasure.checksum.Sha256;
import ninebark.gateway.access.sigv4.Signer;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.QueryParameters;
import ninebark.gateway.http.message.Target;

/**
 * A request in the notation of {@code fuzz/requests.txt}, and the places of its values.
 *
 * @param text the request line, a line for each header, and one for the body
 */
public record RequestText(String text) {
  private static final Pattern KEY = Pattern.compile("^\\w+ /[^/? ]+/([^? \\n]+)");
  private static final Pattern PARAMETER = Pattern.compile("=([^&\\n]*)");
  private static final Pattern HEADER =
      Pattern.compile("(?m)^(?!service:|authorization:)[a-z][a-z0-9-]*: (.*)$");
  private static final Pattern XML = Pattern.compile(">([^<>]+)</");
  private static final Pattern JSON =
      Pattern.compile("[:\\[,] ?(\"[^\"]*\"(?! ?:)|[0-9]+|true|false)");

  /** A number within a value, such as the end of a range or a year. */
  private static final Pattern DIGITS = Pattern.compile("(?<=[=\\- ])([0-9]+)(?=[-\" ]|$)");

  private static final Pattern MULTIPART = Pattern.compile("\\\\n\\\\n(\\w+)|name=\"([^\"]*)");

  /** The syntax around a value, which decides how it is escaped. */
  enum Syntax {
    URL,
    HEADER,
    XML,
    JSON
  }

  /** The place of a value in the text. */
  record Value(int start, int end, Syntax syntax) {}

  /** Reads the requests of a file in the resources. */
  public static List<RequestText> load(String file) {
    try (var in = RequestText.class.getResourceAsStream("/fuzz/" + file)) {
      var all = new String(in.readAllBytes(), UTF_8).replaceAll("(?m)^#.*\\n", "").strip();
      return Stream.of(all.split("\n\n+")).map(RequestText::new).toList();
    } catch (IOException unreadable) {
      throw new UncheckedIOException(unreadable);
    }
  }

  private int bodyStart() {
    int mark = text.indexOf("\n> ");
    return mark < 0 ? text.length() : mark;
  }

  /** Returns the request line and the headers. */
  public List<String> head() {
    return List.of(text.substring(0, bodyStart()).split("\n"));
  }

  String body() {
    return text.substring(Math.min(text.length(), bodyStart() + 3)).replace("\\n", "\r\n");
  }

  RequestText withHeader(String line) {
    return new RequestText(
        text.substring(0, bodyStart()) + "\n" + line + text.substring(bodyStart()));
  }

  List<Value> values() {
    var found = new ArrayList<Value>();
    int line = head().getFirst().length();
    int body = Math.min(text.length(), bodyStart() + 3);
    find(KEY, 0, line, Syntax.URL, found);
    find(PARAMETER, 0, line, Syntax.URL, found);
    find(HEADER, line, bodyStart(), Syntax.HEADER, found);
    if (text.startsWith("<", body)) {
      find(XML, body, text.length(), Syntax.XML, found);
    } else if (text.startsWith("{", body)) {
      find(JSON, body, text.length(), Syntax.JSON, found);
    } else if (text.startsWith("Action=", body)) {
      find(PARAMETER, body + "Action=".length(), text.length(), Syntax.URL, found);
    } else {
      find(MULTIPART, body, text.length(), Syntax.HEADER, found);
    }
    for (var whole : List.copyOf(found)) {
      if (!of(whole).matches("\"?\\d{4}-\\d\\d-.*")) {
        find(DIGITS, whole.start, whole.end, Syntax.HEADER, found);
      }
    }
    return found;
  }

  private void find(Pattern pattern, int from, int to, Syntax syntax, List<Value> found) {
    for (var match = pattern.matcher(text).region(from, to); match.find(); ) {
      int group = match.group(1) != null ? 1 : 2;
      found.add(new Value(match.start(group), match.end(group), syntax));
    }
  }

  String of(Value value) {
    return text.substring(value.start, value.end);
  }

  /** Replaces a value. The new one is escaped, so that it reaches the code behind the parser. */
  RequestText with(Value value, String replacement) {
    var escaped =
        switch (value.syntax) {
          case URL -> URLEncoder.encode(replacement, UTF_8).replace("+", "%20");
          case HEADER -> replacement.replaceAll("[\\r\\n]", " ");
          case XML -> escape(replacement, "&#%d;");
          case JSON ->
              !of(value).startsWith("\"") && replacement.matches("[-0-9.e]+|null|\\[]|\\{}")
                  ? replacement
                  : '"' + escape(replacement, "\\u%04x") + '"';
        };
    return new RequestText(text.substring(0, value.start) + escaped + text.substring(value.end));
  }

  private static String escape(String text, String format) {
    var escaped = new StringBuilder();
    for (char each : text.toCharArray()) {
      boolean isPlain = each >= ' ' && each <= '~' && "<>&\"\\".indexOf(each) < 0;
      escaped.append(isPlain ? String.valueOf(each) : format.formatted((int) each));
    }
    return escaped.toString();
  }

  @Override
  public String toString() {
    return text;
  }

  /** Returns the status of a response; 0 if it was cut off. */
  public static int status(String response) {
    return response.length() < 12 ? 0 : Integer.parseInt(response, 9, 12, 10);
  }

  /**
   * Signs this request with the root key of the tests, sends it, and returns the whole response.
   */
  public String send(int port, Instant now) {
    var body = body().getBytes(UTF_8);
    try (var socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      socket.setSoTimeout(60_000);
      socket.setTcpNoDelay(true);
      socket.getOutputStream().write(signed(head(), body, now).getBytes(ISO_8859_1));
      socket.getOutputStream().write(body);
      return new String(socket.getInputStream().readAllBytes(), UTF_8);
    } catch (SocketException _) {
      // The store may close a connection with a malformed head before it has read the rest.
      return "";
    } catch (IOException failed) {
      throw new UncheckedIOException(text(), failed);
    }
  }

  private static String signed(List<String> lines, byte[] body, Instant now) {
    var requestLine = lines.getFirst().split(" ", 2);
    var service = "s3";
    boolean isSigned = true;
    var given = Headers.builder().add("host", "127.0.0.1").add("content-md5", md5(body));
    for (var line : lines.subList(1, lines.size())) {
      var field = line.split(": ?", 2);
      switch (field[0]) {
        case "service" -> service = field[1];
        case "authorization" -> isSigned = false;
        default -> given.add(field[0], new String(field[1].getBytes(UTF_8), ISO_8859_1).strip());
      }
    }
    var headers = given.build();
    var target = Target.parse(requestLine[1]);
    var query = target.flatMap(parsed -> QueryParameters.parse(parsed.query(), 1000));
    if (isSigned && query.isPresent()) {
      var hash = headers.first("x-amz-content-sha256").orElse(Sha256.hex(body));
      headers =
          new Signer(StoreProcess.ACCESS_KEY, StoreProcess.SECRET_KEY, "us-east-1", service)
              .sign(requestLine[0], target.get().path(), query.get(), headers, hash, now)
              .headers();
    }
    var head = new StringBuilder(lines.getFirst() + " HTTP/1.1\r\n");
    for (int i = 0; i < headers.count(); i++) {
      head.append(headers.name(i)).append(": ").append(headers.value(i)).append("\r\n");
    }
    return head + "content-length: " + body.length + "\r\nconnection: close\r\n\r\n";
  }

  private static String md5(byte[] body) {
    try {
      return Base64.getEncoder().encodeToString(MessageDigest.getInstance("MD5").digest(body));
    } catch (NoSuchAlgorithmException missing) {
      throw new IllegalStateException("every Java has MD5", missing);
    }
  }
}
