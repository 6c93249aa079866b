package ninebark.gateway.protocol.form;

import com.google.re2j.Pattern;
import java.nio.ByteBuffer;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.http.message.PercentCoding;
import ninebark.storagenode.text.Texts;
import tools.jackson.core.JacksonException;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.core.json.JsonReadFeature;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * The policy of an upload form, in which the signer restricts the time, the fields and their
 * values. Each condition must hold, and each field must be allowed by a condition. Pure.
 *
 * @param expiration the time at which the policy expires
 * @see <a
 *     href="https://docs.aws.amazon.com/AmazonS3/latest/API/sigv4-HTTPPOSTConstructPolicy.html">POST
 *     policy</a>
 */
public record PostPolicy(Instant expiration, List<Condition> conditions) {
  public sealed interface Condition {
    /** Returns the condition as written in the policy, for errors. */
    String text();

    record Equal(String field, String value, String text) implements Condition {}

    record StartsWith(String field, String prefix, String text) implements Condition {}

    record LengthRange(long min, long max, String text) implements Condition {}
  }

  private static final JsonMapper JSON =
      JsonMapper.builder()
          .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
          .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
          // Policies may contain an escaped dollar sign, {@code \$}.
          .enable(JsonReadFeature.ALLOW_BACKSLASH_ESCAPING_ANY_CHARACTER)
          .build();

  private static final Set<String> PROPERTIES = Set.of("expiration", "conditions");
  private static final Pattern LENGTH = Pattern.compile("[0-9]{1,18}");

  /** Fields that need no condition. */
  private static final Set<String> UNCONDITIONAL =
      Set.of("file", "policy", "x-amz-signature", "signature", "awsaccesskeyid");

  private static final String IGNORED = "x-ignore-";

  public PostPolicy {
    conditions = List.copyOf(conditions);
  }

  /** Parses the value of the field {@code policy}. */
  public static PostPolicy parse(String base64) {
    byte[] bytes;
    try {
      bytes = Base64.getMimeDecoder().decode(base64);
    } catch (IllegalArgumentException notBase64) {
      throw invalid("Invalid JSON.");
    }
    var text =
        PercentCoding.utf8(ByteBuffer.wrap(bytes)).orElseThrow(() -> invalid("Invalid JSON."));
    try {
      return policy(JSON.readTree(text));
    } catch (JacksonException notJson) {
      throw invalid("Invalid JSON.");
    }
  }

  private static PostPolicy policy(JsonNode root) {
    if (!root.isObject()) {
      throw invalid("Invalid JSON.");
    }
    for (var name : root.propertyNames()) {
      if (!PROPERTIES.contains(name)) {
        throw invalid("Unexpected: '" + name + "'.");
      }
    }
    if (!root.has("expiration")) {
      throw invalid("Policy missing expiration.");
    }
    if (!root.has("conditions")) {
      throw invalid("Policy missing conditions.");
    }
    var list = root.get("conditions");
    if (!list.isArray()) {
      throw invalid("Invalid 'conditions' value: must be a List.");
    }
    var conditions = new ArrayList<Condition>();
    for (var node : list) {
      conditions.add(condition(node));
    }
    return new PostPolicy(expiration(root.get("expiration")), conditions);
  }

  private static Instant expiration(JsonNode node) {
    try {
      if (node.isString()) {
        return Instant.parse(node.stringValue());
      }
    } catch (DateTimeException notADate) {
      // falls through: a wrong type and an invalid date are the same error
    }
    throw invalid("Invalid 'expiration' value: '" + plain(node) + "'");
  }

  private static Condition condition(JsonNode node) {
    if (node.isObject()) {
      if (node.size() != 1) {
        throw invalid(
            "Invalid Simple-Condition: Simple-Conditions must have exactly one property"
                + " specified.");
      }
      var name = node.propertyNames().iterator().next();
      var value = node.get(name);
      if (!isScalar(value)) {
        throw invalid("Invalid Simple-Condition: value must be a string.");
      }
      return new Condition.Equal(Texts.lowerCase(name), plain(value), node.toString());
    }
    if (!node.isArray() || node.size() != 3 || !node.get(0).isString()) {
      throw invalid("Invalid Condition: must be an object or a list of three elements.");
    }
    var operator = Texts.lowerCase(node.get(0).stringValue());
    if (operator.equals("content-length-range")) {
      return new Condition.LengthRange(length(node.get(1)), length(node.get(2)), node.toString());
    }
    if (!node.get(1).isString()
        || !node.get(1).stringValue().startsWith("$")
        || !isScalar(node.get(2))) {
      throw invalid("Invalid Condition: " + operator + " needs a $field and a value.");
    }
    var field = Texts.lowerCase(node.get(1).stringValue().substring(1));
    var value = plain(node.get(2));
    return switch (operator) {
      case "eq" -> new Condition.Equal(field, value, node.toString());
      case "starts-with" -> new Condition.StartsWith(field, value, node.toString());
      default ->
          throw invalid(
              "Invalid Condition: unknown operation '" + node.get(0).stringValue() + "'.");
    };
  }

  private static long length(JsonNode node) {
    var text = isScalar(node) ? plain(node) : "";
    if (!LENGTH.matcher(text).matches()) {
      throw invalid("Invalid content-length-range: must have two non-negative integers.");
    }
    return Long.parseLong(text);
  }

  private static boolean isScalar(JsonNode node) {
    return node.isString() || node.isNumber() || node.isBoolean();
  }

  private static String plain(JsonNode node) {
    return node.isString() ? node.stringValue() : node.toString();
  }

  private static S3Exception invalid(String why) {
    return S3Error.INVALID_POLICY_DOCUMENT.because("Invalid Policy: " + why);
  }

  /**
   * Checks all conditions except the size of the file, which is not known yet.
   *
   * @param fields all fields by lower-case name
   * @param bucket the requested bucket, which conditions treat as a field
   * @throws S3Exception {@code AccessDenied}, which names the condition that failed
   */
  public void check(Map<String, String> fields, String bucket, Instant now) {
    if (!now.isBefore(expiration)) {
      throw denied("Policy expired.");
    }
    var allowed = new HashSet<String>();
    for (var condition : conditions) {
      boolean holds =
          switch (condition) {
            case Condition.Equal(var field, var value, var text) -> {
              allowed.add(field);
              yield valueOf(field, fields, bucket).map(value::equals).orElse(false);
            }
            case Condition.StartsWith(var field, var prefix, var text) -> {
              allowed.add(field);
              yield startsWith(field, valueOf(field, fields, bucket).orElse(""), prefix);
            }
            case Condition.LengthRange range -> true;
          };
      if (!holds) {
        throw denied("Policy Condition failed: " + condition.text());
      }
    }
    var extra = new ArrayList<String>();
    for (var field : fields.keySet()) {
      if (!UNCONDITIONAL.contains(field)
          && !field.startsWith(IGNORED)
          && !allowed.contains(field)) {
        extra.add(field);
      }
    }
    if (!allowed.contains("bucket")) {
      extra.add("bucket");
    }
    if (!extra.isEmpty()) {
      throw denied("Extra input fields: " + String.join(", ", extra));
    }
  }

  private static Optional<String> valueOf(String field, Map<String, String> fields, String bucket) {
    return field.equals("bucket") ? Optional.of(bucket) : Optional.ofNullable(fields.get(field));
  }

  /**
   * Returns true if the value starts with the prefix. For a content type, each element of a
   * comma-separated list must do so.
   */
  private static boolean startsWith(String field, String value, String prefix) {
    if (!field.equals("content-type")) {
      return value.startsWith(prefix);
    }
    for (var each : value.split(",", -1)) {
      if (!each.strip().startsWith(prefix)) {
        return false;
      }
    }
    return true;
  }

  /** Returns the minimum size of the file. */
  public long minLength() {
    return conditions.stream()
        .mapToLong(each -> each instanceof Condition.LengthRange range ? range.min() : 0)
        .max()
        .orElse(0);
  }

  /** Returns the maximum size of the file. */
  public long maxLength() {
    return conditions.stream()
        .mapToLong(
            each -> each instanceof Condition.LengthRange range ? range.max() : Long.MAX_VALUE)
        .min()
        .orElse(Long.MAX_VALUE);
  }

  private static S3Exception denied(String why) {
    return S3Error.ACCESS_DENIED.because("Invalid according to Policy: " + why);
  }
}
