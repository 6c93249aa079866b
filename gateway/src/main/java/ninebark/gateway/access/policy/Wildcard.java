package ninebark.gateway.access.policy;

import java.util.Arrays;
import java.util.function.LongConsumer;

/**
 * A pattern in which {@code *} matches any characters and {@code ?} matches one. The time to match
 * is at most proportional to the product of both lengths. Immutable.
 */
final class Wildcard {
  /** The codes of wildcards in a pattern. All other codes are characters. */
  private static final int ANY = -1;

  private static final int ONE = -2;

  private static final int STEPS_PER_PORTION = 4096;

  private final int[] pattern;
  private final boolean anyCase;

  /** The characters before the first wildcard. Most subjects already differ there. */
  private final String prefix;

  private Wildcard(int[] pattern, boolean anyCase) {
    this.pattern = pattern;
    this.anyCase = anyCase;
    var literal = new StringBuilder();
    for (int i = 0; i < pattern.length && pattern[i] >= 0; i++) {
      literal.append((char) pattern[i]);
    }
    this.prefix = literal.toString();
  }

  /**
   * Parses a pattern.
   *
   * @param anyCase true to ignore case
   */
  static Wildcard of(String text, boolean anyCase) {
    return new Builder().pattern(text).build(anyCase);
  }

  /** Builder of a pattern from literal text and wildcards. Threads: one. */
  static final class Builder {
    private int[] codes = new int[32];
    private int length;

    private Builder add(int code) {
      if (length == codes.length) {
        codes = Arrays.copyOf(codes, 2 * length);
      }
      codes[length++] = code;
      return this;
    }

    /** Adds text in which {@code *} and {@code ?} are ordinary characters. */
    Builder literal(String text) {
      for (int i = 0; i < text.length(); i++) {
        add(text.charAt(i));
      }
      return this;
    }

    /** Adds text in which {@code *} and {@code ?} are wildcards. */
    Builder pattern(String text) {
      for (int i = 0; i < text.length(); i++) {
        char c = text.charAt(i);
        add(c == '*' ? ANY : c == '?' ? ONE : c);
      }
      return this;
    }

    Builder anything() {
      return add(ANY);
    }

    Wildcard build(boolean anyCase) {
      var pattern = Arrays.copyOf(codes, length);
      if (anyCase) {
        for (int i = 0; i < length; i++) {
          pattern[i] = pattern[i] < 0 ? pattern[i] : fold((char) pattern[i]);
        }
      }
      return new Wildcard(pattern, anyCase);
    }
  }

  /** Matches a short text of the store's own, such as the name of an action. */
  boolean matches(String subject) {
    return matches(subject, _ -> {});
  }

  /**
   * Matches a text from outside.
   *
   * @param budget gets the number of steps in portions, and may end the work with an exception
   */
  boolean matches(String subject, LongConsumer budget) {
    int last = prefix.length() - 1;
    // Patterns of one policy often begin alike, so the last character differs most often.
    boolean differs =
        last >= 0 && (subject.length() <= last || code(subject, last) != pattern[last]);
    budget.accept(differs ? 1 : 1 + prefix.length());
    if (differs || !subject.regionMatches(anyCase, 0, prefix, 0, last + 1)) {
      return false;
    }
    int at = prefix.length();
    int in = at;
    int star = -1;
    int resume = 0;
    int steps = 0;
    while (at < subject.length()) {
      if (++steps == STEPS_PER_PORTION) {
        budget.accept(steps);
        steps = 0;
      }
      if (in < pattern.length && pattern[in] == ANY) {
        star = in++;
        resume = in == pattern.length ? subject.length() : at;
        at = resume;
      } else if (in < pattern.length && (pattern[in] == ONE || pattern[in] == code(subject, at))) {
        at++;
        in++;
      } else if (star >= 0) {
        // Backtracks to the last star, which matches one more character. Earlier stars need no
        // backtracking.
        in = star + 1;
        at = ++resume;
      } else {
        break;
      }
    }
    for (; in < pattern.length && pattern[in] == ANY; steps++) {
      in++;
    }
    budget.accept(steps);
    return at == subject.length() && in == pattern.length;
  }

  private int code(String subject, int index) {
    char c = subject.charAt(index);
    return anyCase ? fold(c) : c;
  }

  /** Folds case as {@link String#equalsIgnoreCase} does. */
  private static char fold(char c) {
    if (c < 128) {
      return c >= 'A' && c <= 'Z' ? (char) (c + 32) : c;
    }
    return Character.toLowerCase(Character.toUpperCase(c));
  }

  /** Returns true if a text that starts with {@code prefix} can match. */
  boolean mayStartWith(String prefix) {
    for (int i = 0; i < prefix.length(); i++) {
      if (i == pattern.length) {
        return false;
      }
      if (pattern[i] < 0) {
        return true;
      }
      if (pattern[i] != code(prefix, i)) {
        return false;
      }
    }
    return true;
  }

  /** Returns true if the pattern contains wildcards. */
  boolean hasWildcards() {
    for (int code : pattern) {
      if (code < 0) {
        return true;
      }
    }
    return false;
  }
}
