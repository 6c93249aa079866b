package ninebark.gateway.access.policy;

import com.google.re2j.Pattern;
import java.nio.CharBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.error.S3Exception;
import ninebark.storagenode.text.Texts;

/**
 * A text of a policy that is compared with a text of the request. It may contain wildcards and
 * policy variables, whose values are always literal. Immutable.
 *
 * @see <a
 *     href="https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_policies_variables.html">
 *     Variables and tags</a>
 */
final class PolicyText {
  private static final String START = "${";

  private static final long STEPS_PER_PART = 16;

  /** For each character of a resolved text. This also limits that text to a few megabytes. */
  private static final long STEPS_PER_COPY = 8;

  /** A key, and optionally a default value in single quotes. */
  private static final Pattern VARIABLE =
      Pattern.compile("\\$\\{([^{}$*?,'\\s:]+:[^{}$*?,']*[^{}$*?,'\\s])(?:,\\s*'([^']*)')?\\s*}");

  private sealed interface Part {
    record Text(String text, boolean isPattern) implements Part {}

    record Variable(String key, Optional<String> fallback) implements Part {}
  }

  enum Comparison {
    EQUAL,
    EQUAL_IGNORING_CASE,
    /** Compares with wildcards. */
    LIKE,
    LIKE_IGNORING_CASE;

    private boolean hasWildcards() {
      return this == LIKE || this == LIKE_IGNORING_CASE;
    }

    private boolean ignoresCase() {
      return this == EQUAL_IGNORING_CASE || this == LIKE_IGNORING_CASE;
    }
  }

  private final String source;
  private final Comparison comparison;
  private final List<Part> parts;

  /** The compiled text, if it has no variables. */
  private final Optional<Wildcard> constant;

  private PolicyText(String source, Comparison comparison, List<Part> parts) {
    this.source = source;
    this.comparison = comparison;
    this.parts = List.copyOf(parts);
    this.constant =
        parts.stream().anyMatch(Part.Variable.class::isInstance)
            ? Optional.empty()
            : resolve(ConditionValues.NONE);
  }

  /**
   * Parses a text.
   *
   * @param variables true if the policy's version has variables
   * @throws S3Exception {@code MalformedPolicy} if a variable is malformed
   */
  static PolicyText parse(String source, Comparison comparison, boolean variables) {
    var parts = new ArrayList<Part>();
    int at = 0;
    while (at < source.length()) {
      int start = variables ? source.indexOf(START, at) : -1;
      int end = start < 0 ? source.length() : start;
      if (end > at) {
        parts.add(new Part.Text(source.substring(at, end), comparison.hasWildcards()));
      }
      at = end;
      if (start >= 0) {
        at = addVariable(source, start, parts);
      }
    }
    return new PolicyText(source, comparison, parts);
  }

  /** Adds the variable at {@code start} and returns the index after it. */
  private static int addVariable(String source, int start, List<Part> parts) {
    // ${*}, ${?} and ${$} stand for the characters themselves.
    if (source.startsWith("}", start + 3) && "*?$".indexOf(source.charAt(start + 2)) >= 0) {
      parts.add(new Part.Text(source.substring(start + 2, start + 3), false));
      return start + 4;
    }
    var variable = VARIABLE.matcher(CharBuffer.wrap(source, start, source.length()));
    if (!variable.lookingAt()) {
      throw S3Error.MALFORMED_POLICY
          .because("Policy has an invalid policy variable")
          .with("Detail", source);
    }
    var key = Texts.lowerCase(variable.group(1));
    ConditionKeyNames.require(variable.group(1));
    if (ConditionKeyNames.hasSeveralValues(key)) {
      throw S3Error.MALFORMED_POLICY
          .because("A condition key with several values cannot be a policy variable")
          .with("Detail", source);
    }
    parts.add(new Part.Variable(key, Optional.ofNullable(variable.group(2))));
    return start + variable.end();
  }

  /** Returns the text with the values of its variables; empty if one has no value. */
  private Optional<Wildcard> resolve(ConditionValues request) {
    var resolved = new Wildcard.Builder();
    for (var part : parts) {
      switch (part) {
        case Part.Text(var text, var isPattern) -> {
          request.spend(STEPS_PER_PART + STEPS_PER_COPY * text.length());
          if (isPattern) {
            resolved.pattern(text);
          } else {
            resolved.literal(text);
          }
        }
        case Part.Variable(var key, var fallback) -> {
          request.spend(STEPS_PER_PART);
          var values = request.of(key);
          if (values.size() > 1 || (values.isEmpty() && fallback.isEmpty())) {
            return Optional.empty();
          }
          var value = values.isEmpty() ? fallback.get() : values.getFirst();
          request.spend(STEPS_PER_COPY * value.length());
          resolved.literal(value);
        }
      }
    }
    return Optional.of(resolved.build(comparison.ignoresCase()));
  }

  /** Returns true if the subject matches. A text whose variable has no value matches nothing. */
  boolean matches(String subject, ConditionValues request) {
    if (constant.isPresent()) {
      return constant.get().matches(subject, request::spend);
    }
    var resolved = resolve(request);
    return resolved.isPresent() && resolved.get().matches(subject, request::spend);
  }

  /** Returns a pattern that matches at least the subjects that this text can match. */
  Wildcard widest() {
    if (constant.isPresent()) {
      return constant.get();
    }
    var widest = new Wildcard.Builder();
    for (var part : parts) {
      switch (part) {
        case Part.Text(var text, var isPattern) when isPattern -> widest.pattern(text);
        case Part.Text(var text, var _) -> widest.literal(text);
        case Part.Variable _ -> widest.anything();
      }
    }
    return widest.build(comparison.ignoresCase());
  }

  /** Returns true if the text matches one subject only, whatever the request. */
  boolean isFixed() {
    return constant.isPresent() && !constant.get().hasWildcards();
  }

  String source() {
    return source;
  }
}
