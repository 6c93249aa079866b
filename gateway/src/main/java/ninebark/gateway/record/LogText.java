package ninebark.gateway.record;

/**
 * Escapes text from clients for log lines, so that it cannot end the line or control a terminal.
 */
public final class LogText {
  private LogText() {}

  public static String of(String text) {
    var line = new StringBuilder(text.length());
    append(line, text);
    return line.toString();
  }

  /** Appends text escaped as in a JSON string. */
  static void append(StringBuilder line, String text) {
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c == '"' || c == '\\') {
        line.append('\\').append(c);
      } else if (isDeceptive(c) || Character.isSurrogate(c)) {
        line.append(String.format("\\u%04x", (int) c));
      } else {
        line.append(c);
      }
    }
  }

  /**
   * Returns true for control characters, line separators, text direction marks and terminal
   * escapes.
   */
  public static boolean isDeceptive(char c) {
    return c < ' '
        || (c >= 0x7F && c < 0xA0)
        || c == 0x061C
        || c == 0x200E
        || c == 0x200F
        || (c >= 0x2028 && c <= 0x202E)
        || (c >= 0x2066 && c <= 0x2069)
        || c == 0xFEFF;
  }
}
