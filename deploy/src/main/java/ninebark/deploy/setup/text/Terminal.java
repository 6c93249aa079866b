package ninebark.deploy.setup.text;

import java.util.Locale;

/** The terminal at which a person runs a command. */
public final class Terminal {
  private Terminal() {}

  /** Returns false in scripts and services. */
  @SuppressWarnings("SystemConsoleNull") // Since JDK 25, there is no console without a terminal.
  public static boolean isPresent() {
    var console = System.console();
    return console != null && console.isTerminal();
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
