package ninebark.storagenode.text;

import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import java.util.Locale;
import java.util.function.IntPredicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Checks and changes text in linear time. Java's regular expressions backtrack, so the store uses
 * RE2/J instead. That engine takes about a tenth of a microsecond for each character, and so code
 * that runs for every request or object uses the plain loops of this class.
 */
public final class Texts {
  private Texts() {}

  /** Returns true if the text has a length within the bounds, and only allowed characters. */
  public static boolean consistsOf(
      String text, int minChars, int maxChars, IntPredicate isAllowed) {
    if (text.length() < minChars || text.length() > maxChars) {
      return false;
    }
    for (int i = 0; i < text.length(); i++) {
      if (!isAllowed.test(text.charAt(i))) {
        return false;
      }
    }
    return true;
  }

  /** Returns true for one to {@code maxDigits} decimal digits. */
  public static boolean isDigits(String text, int maxDigits) {
    return consistsOf(text, 1, maxDigits, Texts::isDigit);
  }

  /** Returns true for exactly this number of hexadecimal digits in lower case. */
  public static boolean isHex(String text, int digitCount) {
    return consistsOf(text, digitCount, digitCount, Texts::isHexDigit);
  }

  public static boolean isDigit(int c) {
    return c >= '0' && c <= '9';
  }

  /** Returns true for a hexadecimal digit in lower case. */
  public static boolean isHexDigit(int c) {
    return isDigit(c) || (c >= 'a' && c <= 'f');
  }

  /** Returns true for the letters and digits of ASCII, and for the characters in {@code others}. */
  public static boolean isAlphanumericOr(String others, int c) {
    return isDigit(c) || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || others.indexOf(c) >= 0;
  }

  public static String withoutLeading(char c, String text) {
    int start = 0;
    while (start < text.length() && text.charAt(start) == c) {
      start++;
    }
    return text.substring(start);
  }

  public static String withoutTrailing(char c, String text) {
    int end = text.length();
    while (end > 0 && text.charAt(end - 1) == c) {
      end--;
    }
    return text.substring(0, end);
  }

  public static String withoutPrefix(String prefix, String text) {
    return text.startsWith(prefix) ? text.substring(prefix.length()) : text;
  }

  /** Returns the text before the first separator, or all of it if there is none. */
  public static String before(char separator, String text) {
    int end = text.indexOf(separator);
    return end < 0 ? text : text.substring(0, end);
  }

  /**
   * Converts to lower case, in any locale. Java's own method takes quadratic time for some letters:
   * a second for 10,000 times the Greek capital sigma.
   */
  public static String lowerCase(String text) {
    if (isAscii(text)) {
      return text.toLowerCase(Locale.ROOT);
    }
    var result = new StringBuilder(text.length());
    for (int at = 0; at < text.length(); at = text.offsetByCodePoints(at, 1)) {
      int c = text.codePointAt(at);
      if (c == 'Σ') {
        boolean endsWord =
            at > 0
                && Character.isLetter(text.codePointBefore(at))
                && (at + 1 == text.length() || !Character.isLetter(text.codePointAt(at + 1)));
        result.append(endsWord ? 'ς' : 'σ');
      } else if (c == 'İ') {
        // Only this letter becomes two characters, for which String.toLowerCase is slow.
        result.append("i\u0307");
      } else {
        result.appendCodePoint(Character.toLowerCase(c));
      }
    }
    return result.toString();
  }

  /** Converts to upper case, in any locale. Java's own method takes quadratic time for ß. */
  public static String upperCase(String text) {
    return isAscii(text)
        ? text.toUpperCase(Locale.ROOT)
        : text.codePoints()
            .mapToObj(c -> Character.toString(c).toUpperCase(Locale.ROOT))
            .collect(Collectors.joining());
  }

  private static boolean isAscii(String text) {
    for (int i = 0; i < text.length(); i++) {
      if (text.charAt(i) > 127) {
        return false;
      }
    }
    return true;
  }

  /** Replaces each control character by a question mark. */
  public static String withoutControls(String text) {
    return replace(text, Character::isISOControl, '?');
  }

  /** Replaces each character outside the printable ones of ASCII by a question mark. */
  public static String printableAscii(String text) {
    return replace(text, c -> c < ' ' || c > '~', '?');
  }

  /** Replaces each code point that passes a test. */
  public static String replace(String text, IntPredicate isReplaced, char replacement) {
    var result = new StringBuilder(text.length());
    text.codePoints().forEach(c -> result.appendCodePoint(isReplaced.test(c) ? replacement : c));
    return result.toString();
  }

  /** Replaces each match by the literal text that a function returns for it. */
  public static String replace(String text, Pattern pattern, UnaryOperator<String> replacement) {
    var result = new StringBuilder(text.length());
    int copiedChars = 0;
    for (var match = pattern.matcher(text); match.find(); copiedChars = match.end()) {
      int end = match.start();
      result.append(text, copiedChars, end).append(replacement.apply(match.group()));
    }
    return result.append(text, copiedChars, text.length()).toString();
  }

  /** Returns the matches. Each element is valid only until the stream takes the next one. */
  public static Stream<Matcher> matches(Pattern pattern, String text) {
    return Stream.iterate(pattern.matcher(text), Matcher::find, UnaryOperator.identity());
  }
}
