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
import java.util.ArrayDeque;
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
import ninebark.gateway.services.minio.MinioApi;

/**
 * A request in the notation of {@code fuzz/requests.txt}, and the places of its values.
 *
 * @param text the request line, a line for each header, and one for the body
 */
public record RequestText(String text) {
  private static final Pattern KEY = Pattern.compile("^\\w+ /[^/? ]+/([^? \\n]+)");
  private static final Pattern PARAMETER = Pattern.compile("=([^&\\n]*)");
  private static final Pattern HEADER =
      Pattern.compile("(?m)^(?!service:|authorization: none|encrypted:)[a-z][a-z0-9-]*: (.*)$");
  private static final Pattern XML = Pattern.compile(">([^<>]+)</");
  private static final Pattern JSON =
      Pattern.compile("[:\\[,] ?(\"[^\"]*\"(?! ?:)|[0-9]+|true|false)");

  /** A number within a value, such as the end of a range or a year. */
  private static final Pattern DIGITS = Pattern.compile("(?<=[=\\- ])([0-9]+)(?=[-\" ]|$)");

  private static final Pattern XML_MARK = Pattern.compile("(<\\w[^>/]*>)|</\\w+>");
  private static final Pattern JSON_MARK = Pattern.compile("(\\{)|}");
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
    return withText(value, escaped(value, replacement));
  }

  /** Keeps the first characters of a value, and adds a run and a character that ends it. */
  RequestText withRun(Value value, int keptChars, String unit, int chars) {
    var quote = value.syntax == Syntax.JSON ? "\"" : "";
    var escaped = escaped(new Value(0, 0, value.syntax), "x" + unit);
    escaped = escaped.substring(quote.length() + 1, escaped.length() - quote.length());
    var kept = of(value).replaceFirst("^" + quote, "").replaceFirst(quote + "$", "");
    return withText(
        value,
        quote
            + kept.substring(0, Math.min(keptChars, kept.length()))
            + escaped.repeat(chars / escaped.length())
            + "x"
            + quote);
  }

  /** A part of the text that a client may repeat, and what separates the copies. */
  record Element(int start, int end, String separator) {}

  /** Returns the header, parameter, or elements of a document that contain a value. */
  List<Element> elementsAround(Value value) {
    var found = new ArrayList<Element>();
    switch (value.syntax) {
      case HEADER -> {
        if (value.end <= bodyStart() && value.start > head().getFirst().length()) {
          found.add(new Element(text.lastIndexOf('\n', value.start) + 1, value.end, "\n"));
        }
      }
      case URL -> {
        int start =
            Math.max(
                text.lastIndexOf('&', value.start - 1), text.lastIndexOf('?', value.start - 1));
        if (start > 0) {
          found.add(new Element(start + 1, value.end, "&"));
        }
      }
      case XML, JSON -> {
        boolean isXml = value.syntax == Syntax.XML;
        if (!isXml && text.charAt(value.start - 1) != ':') {
          found.add(new Element(value.start, value.end, ","));
        }
        var open = new ArrayDeque<Integer>();
        for (var mark =
                (isXml ? XML_MARK : JSON_MARK).matcher(text).region(bodyStart(), text.length());
            mark.find(); ) {
          if (mark.group(1) != null) {
            open.push(mark.start());
          } else if (!open.isEmpty()) {
            int start = open.pop();
            if (start < value.start
                && mark.end() > value.end
                && !open.isEmpty()
                && (isXml || text.charAt(start - 1) != ':')) {
              found.add(new Element(start, mark.end(), isXml ? "" : ","));
            }
          }
        }
      }
    }
    return found;
  }

  /** Adds copies of an element, each with its own number after the first characters of a value. */
  RequestText withCopies(Element element, Value value, int keptChars, int chars) {
    int quote = of(value).startsWith("\"") ? 1 : 0;
    int at = Math.min(value.start + quote + keptChars, value.end - quote);
    var copies = new StringBuilder();
    for (int number = 1; copies.length() < chars; number++) {
      copies
          .append(element.separator)
          .append(text, element.start, at)
          .append(number)
          .append(text, at, element.end);
    }
    return new RequestText(text.substring(0, element.end) + copies + text.substring(element.end));
  }

  /** Returns the values of the JSON documents within a form, such as those of a policy. */
  List<Value> nestedValues() {
    var found = new ArrayList<Value>();
    if (body().startsWith("Action=")) {
      find(JSON, bodyStart(), text.length(), Syntax.JSON, found);
    }
    return found;
  }

  RequestText withText(Value value, String replacement) {
    return new RequestText(
        text.substring(0, value.start) + replacement + text.substring(value.end));
  }

  private String escaped(Value value, String replacement) {
    return switch (value.syntax) {
      case URL -> URLEncoder.encode(replacement, UTF_8).replace("+", "%20");
      case HEADER -> replacement.replaceAll("[\\r\\n]", " ");
      case XML -> escape(replacement, "&#%d;");
      case JSON ->
          !of(value).startsWith("\"") && replacement.matches("[-0-9.e]+|null|\\[]|\\{}")
              ? replacement
              : '"' + escape(replacement, "\\u%04x") + '"';
    };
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
    return send(port, bytes(now));
  }

  /** Returns the signed request as it is sent. */
  byte[] bytes(Instant now) {
    var body = body().getBytes(UTF_8);
    if (head().contains("encrypted: true")) {
      body = MinioApi.encrypt(StoreProcess.SECRET_KEY, body);
    }
    return (signed(head(), body, now) + new String(body, ISO_8859_1)).getBytes(ISO_8859_1);
  }

  String send(int port, byte[] request) {
    try (var socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      socket.setSoTimeout(60_000);
      socket.setTcpNoDelay(true);
      socket.getOutputStream().write(request);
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
    var given = Headers.builder();
    if (lines.stream().noneMatch(line -> line.startsWith("host:"))) {
      given.add("host", "127.0.0.1");
    }
    if (lines.stream().noneMatch(line -> line.startsWith("content-md5:"))) {
      given.add("content-md5", md5(body));
    }
    for (var line : lines.subList(1, lines.size())) {
      var field = line.split(": ?", 2);
      switch (field[0]) {
        case "service" -> service = field[1];
        case "encrypted" -> {}
        case "authorization" -> {
          isSigned = false;
          if (!field[1].equals("none")) {
            given.add(field[0], field[1].strip());
          }
        }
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
