package ninebark.gateway.access.policy;

import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.IntPredicate;
import ninebark.gateway.access.policy.Comparison.Addresses;
import ninebark.gateway.access.policy.Comparison.Arns;
import ninebark.gateway.access.policy.Comparison.Binaries;
import ninebark.gateway.access.policy.Comparison.Booleans;
import ninebark.gateway.access.policy.Comparison.Dates;
import ninebark.gateway.access.policy.Comparison.Numbers;
import ninebark.gateway.access.policy.Comparison.Strings;
import ninebark.gateway.access.policy.Condition.Quantifier;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.http.message.IpRange;
import ninebark.storagenode.text.Texts;

/** Compiles conditions. Unknown operators and malformed values are refused. */
record ConditionCompiler(String key, List<String> values, boolean variables) {
  private static final String FOR_ALL_VALUES = "ForAllValues:";
  private static final String FOR_ANY_VALUE = "ForAnyValue:";
  private static final String IF_EXISTS = "IfExists";

  /**
   * Compiles a condition.
   *
   * @param operator the name of the operator with its quantifier and suffix
   * @param variables true if the policy's version has variables
   * @throws S3Exception {@code MalformedPolicy}
   */
  static Condition compile(String operator, String key, List<String> values, boolean variables) {
    var compiler = new ConditionCompiler(key, values, variables);
    ConditionKeyNames.require(key);
    var name = Texts.lowerCase(key);
    if (operator.equals("Null")) {
      return new Condition.Presence(name, Set.copyOf(compiler.all(Booleans::parse)));
    }
    var quantifier =
        operator.startsWith(FOR_ALL_VALUES)
            ? Quantifier.ALL
            : operator.startsWith(FOR_ANY_VALUE) ? Quantifier.ANY : Quantifier.SINGLE;
    if (quantifier == Quantifier.SINGLE && ConditionKeyNames.hasSeveralValues(name)) {
      throw malformed("The condition key " + key + " requires ForAllValues or ForAnyValue", key);
    }
    int start =
        switch (quantifier) {
          case SINGLE -> 0;
          case ALL -> FOR_ALL_VALUES.length();
          case ANY -> FOR_ANY_VALUE.length();
        };
    boolean ifExists = operator.endsWith(IF_EXISTS);
    var bare = operator.substring(start, operator.length() - (ifExists ? IF_EXISTS.length() : 0));
    var comparison =
        compiler
            .comparison(bare)
            .orElseThrow(() -> malformed("Invalid Condition type : " + operator, operator));
    return new Condition.Test(
        operator, name, quantifier, comparison, bare.contains("Not"), ifExists, values);
  }

  /** Compiles the values; empty if the operator is unknown. */
  private Optional<Comparison> comparison(String operator) {
    return Optional.ofNullable(
        switch (operator) {
          case "StringEquals", "StringNotEquals" -> strings(PolicyText.Comparison.EQUAL);
          case "StringEqualsIgnoreCase", "StringNotEqualsIgnoreCase" ->
              strings(PolicyText.Comparison.EQUAL_IGNORING_CASE);
          case "StringLike", "StringNotLike" -> strings(PolicyText.Comparison.LIKE);
          case "ArnEquals", "ArnNotEquals", "ArnLike", "ArnNotLike" -> new Arns(all(this::arn));
          case "NumericEquals", "NumericNotEquals" -> numbers(sign -> sign == 0);
          case "NumericLessThan" -> numbers(sign -> sign < 0);
          case "NumericLessThanEquals" -> numbers(sign -> sign <= 0);
          case "NumericGreaterThan" -> numbers(sign -> sign > 0);
          case "NumericGreaterThanEquals" -> numbers(sign -> sign >= 0);
          case "DateEquals", "DateNotEquals" -> dates(sign -> sign == 0);
          case "DateLessThan" -> dates(sign -> sign < 0);
          case "DateLessThanEquals" -> dates(sign -> sign <= 0);
          case "DateGreaterThan" -> dates(sign -> sign > 0);
          case "DateGreaterThanEquals" -> dates(sign -> sign >= 0);
          case "Bool" -> new Booleans(all(Booleans::parse));
          case "BinaryEquals" -> new Binaries(all(ConditionCompiler::binary));
          case "IpAddress", "NotIpAddress" -> new Addresses(all(IpRange::parse));
          default -> null;
        });
  }

  private Comparison strings(PolicyText.Comparison comparison) {
    return new Strings(
        all(value -> {
          var text = PolicyText.parse(value, comparison, variables);
          // A text that the key never has, such as a range of addresses, would void a Deny.
          var fixed =
              comparison == PolicyText.Comparison.EQUAL_IGNORING_CASE
                  ? Texts.lowerCase(value)
                  : value;
          return Optional.of(text)
              .filter(_ -> !text.isFixed() || ConditionKeyNames.canHave(key, fixed));
        }));
  }

  private Comparison numbers(IntPredicate relation) {
    return new Numbers(all(Numbers::parse), relation);
  }

  private Comparison dates(IntPredicate relation) {
    return new Dates(all(PolicyDates::parse), relation);
  }

  private Optional<List<PolicyText>> arn(String value) {
    return Arns.splitPattern(value)
        .map(components ->
            components.stream()
                .map(each -> PolicyText.parse(each, PolicyText.Comparison.LIKE, variables))
                .toList());
  }

  private static Optional<byte[]> binary(String value) {
    try {
      return Optional.of(Base64.getDecoder().decode(value));
    } catch (IllegalArgumentException notBase64) {
      return Optional.empty();
    }
  }

  /** Parses all values; refuses the condition if one is malformed. */
  private <T> List<T> all(Function<String, Optional<T>> parser) {
    var parsed = new ArrayList<T>(values.size());
    for (var value : values) {
      parsed.add(
          parser
              .apply(value)
              .orElseThrow(() -> malformed("Invalid value of condition key " + key, value)));
    }
    return List.copyOf(parsed);
  }

  private static S3Exception malformed(String message, String detail) {
    return S3Error.MALFORMED_POLICY.because(message).with("Detail", detail);
  }
}
