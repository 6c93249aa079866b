package ninebark.deploy.fuzz;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URLEncoder;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A request in the notation of {@code fuzz/requests.txt}, and the places of its values.
 *
 * @param text the request line, a line for each header, and one for the body
 */
record RequestText(String text) {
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
  static List<RequestText> load(String file) {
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
  List<String> head() {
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
}
