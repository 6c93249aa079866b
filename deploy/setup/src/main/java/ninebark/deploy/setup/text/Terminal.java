package ninebark.deploy.setup.text;

import com.google.re2j.Pattern;
import java.io.PrintWriter;
import java.io.Writer;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.IntStream;
import ninebark.gateway.record.LogText;
import ninebark.storagenode.text.Texts;

/** The terminal at which a person runs a command. */
public final class Terminal {
  private static final int COLUMNS = 100;

  /** A quoted command counts as one word, so that it can be copied. */
  private static final Pattern WORD = Pattern.compile("'[^']*'\\S*|\\S+");

  private Terminal() {}

  /**
   * Returns a label and a text in lines that fit a terminal, indented by the width of the label.
   */
  public static String wrap(String label, String text) {
    var lines = new StringBuilder();
    var line = label;
    for (var word : Texts.matches(WORD, text).map(found -> found.group()).toList()) {
      if (line.length() > label.length() && line.length() + word.length() > COLUMNS) {
        lines.append(line.stripTrailing()).append('\n');
        line = " ".repeat(label.length());
      }
      line += printable(word) + " ";
    }
    return lines + line.stripTrailing() + "\n";
  }

  /**
   * Returns a text that a client may have chosen, such as the key of an object, for one line of a
   * terminal. Control characters and those that change the direction of text become escapes.
   */
  public static String printable(String text) {
    return escape(text, "");
  }

  /**
   * Returns a writer that escapes the same characters, except for tabs and line feeds. It protects
   * the terminal from a name that a command has not passed through {@link #printable}. JSON keeps
   * its meaning, because it has such characters only in strings, where it knows these escapes.
   */
  public static PrintWriter guarded(PrintWriter terminal) {
    return new PrintWriter(
        new Writer() {
          @Override
          public void write(char[] text, int offset, int length) {
            terminal.write(escape(new String(text, offset, length), "\t\n"));
          }

          @Override
          public void flush() {
            terminal.flush();
          }

          @Override
          public void close() {
            terminal.close();
          }
        },
        true);
  }

  private static String escape(String text, String kept) {
    var escaped = new StringBuilder(text.length());
    for (int at = 0; at < text.length(); at++) {
      char next = text.charAt(at);
      if (LogText.isDeceptive(next) && kept.indexOf(next) < 0) {
        escaped.append("\\u").append(HexFormat.of().toHexDigits(next));
      } else {
        escaped.append(next);
      }
    }
    return escaped.toString();
  }

  /** Returns false in scripts and services. */
  @SuppressWarnings("SystemConsoleNull") // Since JDK 25, there is no console without a terminal.
  public static boolean isPresent() {
    var console = System.console();
    return console != null && console.isTerminal();
  }

  /**
   * Asks for one of several choices, by its number. The default is none, which is also the answer
   * without a terminal.
   */
  public static <T> Optional<T> chooses(String question, List<T> choices) {
    if (!isPresent() || choices.isEmpty()) {
      return Optional.empty();
    }
    for (int at = 0; at < choices.size(); at++) {
      System.console().printf("  %d: %s%n", at + 1, choices.get(at));
    }
    var answer = System.console().readLine("%s [number, or Enter for none] ", question);
    return IntStream.range(0, choices.size())
        .filter(at -> answer != null && answer.strip().equals(Integer.toString(at + 1)))
        .mapToObj(choices::get)
        .findFirst();
  }

  /** Asks a question. The default is no, which is also the answer without a terminal. */
  public static boolean confirms(String question) {
    if (!isPresent()) {
      return false;
    }
    var answer = System.console().readLine("%s [y/N] ", question);
    return answer != null && answer.strip().toLowerCase(Locale.ROOT).startsWith("y");
  }
}
