package ninebark.gateway.access.policy;

import com.google.re2j.Pattern;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.IntPredicate;
import ninebark.gateway.http.message.IpRange;

/** The compiled values of a condition, with which a value of the request is compared. */
sealed interface Comparison {
  /** Result of comparing a value of the request. */
  enum Result {
    MATCH,
    MISMATCH,
    /** The value does not have the type that the operator compares. */
    WRONG_TYPE;

    static Result of(boolean matches) {
      return matches ? MATCH : MISMATCH;
    }
  }

  /** Compares a value; it matches if one of the condition's values does. */
  Result compare(String value, ConditionValues request);

  /** Returns true if only fixed values match, so that the policy names who may use it. */
  default boolean isFixed() {
    return false;
  }

  /** Strings, with or without wildcards. */
  record Strings(List<PolicyText> texts) implements Comparison {
    @Override
    public Result compare(String value, ConditionValues request) {
      for (var text : texts) {
        if (text.matches(value, request)) {
          return Result.MATCH;
        }
      }
      return Result.MISMATCH;
    }

    @Override
    public boolean isFixed() {
      return texts.stream().allMatch(PolicyText::isFixed);
    }
  }

  /**
   * ARNs. Each of the six components is compared by itself.
   *
   * @param arns the components of each ARN
   */
  record Arns(List<List<PolicyText>> arns) implements Comparison {
    private static final int COMPONENTS = 6;

    /** Splits an ARN; the last component may contain colons. */
    static Optional<List<String>> split(String arn) {
      var components = List.of(arn.split(":", COMPONENTS));
      return components.size() == COMPONENTS && components.getFirst().equals("arn")
          ? Optional.of(components)
          : Optional.empty();
    }

    /** Splits the ARN of a condition. The colons in policy variables separate nothing. */
    static Optional<List<String>> splitPattern(String arn) {
      var components = new ArrayList<String>();
      int start = 0;
      int brace = -1;
      for (int i = 0; i < arn.length() && components.size() < COMPONENTS - 1; i++) {
        while (brace < i || (brace < arn.length() && "{}".indexOf(arn.charAt(brace)) < 0)) {
          brace++;
        }
        if (arn.charAt(i) == ':' && !arn.startsWith("}", brace)) {
          components.add(arn.substring(start, i));
          start = i + 1;
        }
      }
      components.add(arn.substring(start));
      return components.size() == COMPONENTS ? Optional.of(components) : Optional.empty();
    }

    @Override
    public Result compare(String value, ConditionValues request) {
      var components = split(value);
      return components.isEmpty()
          ? Result.WRONG_TYPE
          : Result.of(arns.stream().anyMatch(arn -> matches(arn, components.get(), request)));
    }

    private static boolean matches(
        List<PolicyText> arn, List<String> components, ConditionValues request) {
      for (int i = 0; i < COMPONENTS; i++) {
        if (!arn.get(i).matches(components.get(i), request)) {
          return false;
        }
      }
      return true;
    }

    @Override
    public boolean isFixed() {
      return arns.stream().allMatch(arn -> arn.stream().allMatch(PolicyText::isFixed));
    }
  }

  /**
   * Numbers.
   *
   * @param relation returns true for the accepted signs of {@code value - number}
   */
  record Numbers(List<BigDecimal> numbers, IntPredicate relation) implements Comparison {
    private static final Pattern NUMBER = Pattern.compile("[+-]?[0-9]{1,40}(?:\\.[0-9]{1,40})?");

    static Optional<BigDecimal> parse(String text) {
      return NUMBER.matcher(text).matches() ? Optional.of(new BigDecimal(text)) : Optional.empty();
    }

    @Override
    public Result compare(String value, ConditionValues request) {
      var found = parse(value);
      return found.isEmpty()
          ? Result.WRONG_TYPE
          : Result.of(
              numbers.stream().anyMatch(number -> relation.test(found.get().compareTo(number))));
    }
  }

  /**
   * Dates.
   *
   * @param relation returns true for the accepted signs of {@code value - date}
   */
  record Dates(List<Instant> dates, IntPredicate relation) implements Comparison {
    @Override
    public Result compare(String value, ConditionValues request) {
      var found = PolicyDates.parse(value);
      return found.isEmpty()
          ? Result.WRONG_TYPE
          : Result.of(dates.stream().anyMatch(date -> relation.test(found.get().compareTo(date))));
    }
  }

  record Booleans(List<Boolean> booleans) implements Comparison {
    static Optional<Boolean> parse(String text) {
      if (text.equalsIgnoreCase("true")) {
        return Optional.of(true);
      }
      return text.equalsIgnoreCase("false") ? Optional.of(false) : Optional.empty();
    }

    @Override
    public Result compare(String value, ConditionValues request) {
      var found = parse(value);
      return found.isEmpty() ? Result.WRONG_TYPE : Result.of(booleans.contains(found.get()));
    }
  }

  /** Bytes, which the policy states in base64. */
  record Binaries(List<byte[]> binaries) implements Comparison {
    @Override
    public Result compare(String value, ConditionValues request) {
      var bytes = value.getBytes(StandardCharsets.UTF_8);
      return Result.of(binaries.stream().anyMatch(binary -> Arrays.equals(binary, bytes)));
    }
  }

  record Addresses(List<IpRange> ranges) implements Comparison {
    @Override
    public Result compare(String value, ConditionValues request) {
      var address = IpRange.address(value);
      return address.isEmpty()
          ? Result.WRONG_TYPE
          : Result.of(ranges.stream().anyMatch(range -> range.contains(address.get())));
    }

    @Override
    public boolean isFixed() {
      return ranges.stream().noneMatch(IpRange::isPublic);
    }
  }
}
