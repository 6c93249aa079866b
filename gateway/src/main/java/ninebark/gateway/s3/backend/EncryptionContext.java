package ninebark.gateway.s3.backend;

import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.http.message.Headers;
import ninebark.metadata.EncryptionHeaders;
import ninebark.metadata.Header;
import ninebark.storagenode.text.Texts;
import tools.jackson.core.JacksonException;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * The pairs of names and values that a client attaches to an object with SSE-KMS. They are stored
 * with the object, and policies can test them whenever its key is used for that object. Pure.
 */
public record EncryptionContext(SortedMap<String, String> pairs) {
  /** The header with the pairs, as a JSON object in Base64. */
  public static final String HEADER = EncryptionHeaders.ALGORITHM + "-context";

  public static final EncryptionContext EMPTY = new EncryptionContext(new TreeMap<>());

  private static final int MAX_JSON_BYTES = 2048;
  private static final JsonMapper JSON =
      JsonMapper.builder()
          .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
          .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
          .build();

  public EncryptionContext {
    pairs = Collections.unmodifiableSortedMap(new TreeMap<>(pairs));
  }

  /**
   * Returns the context that a request asks for.
   *
   * @throws S3Exception {@code InvalidArgument}
   */
  public static EncryptionContext of(Headers request) {
    return request.first(HEADER).map(EncryptionContext::parse).orElse(EMPTY);
  }

  /** Returns the context among the stored headers of an object or an upload. */
  public static EncryptionContext among(List<Header> stored) {
    return stored.stream()
        .filter(header -> header.name().equals(HEADER))
        .findFirst()
        .map(header -> parse(header.value()))
        .orElse(EMPTY);
  }

  private static EncryptionContext parse(String value) {
    JsonNode root;
    try {
      root = JSON.readTree(Base64.getDecoder().decode(value));
    } catch (IllegalArgumentException | JacksonException malformed) {
      throw invalid("must be JSON in Base64", value);
    }
    // Clients in Go write a map without entries as null.
    if (root.isNull() || root.isMissingNode()) {
      return EMPTY;
    }
    if (!root.isObject() || !root.values().stream().allMatch(JsonNode::isString)) {
      throw invalid("must be a JSON object whose values are strings", value);
    }
    var pairs = new TreeMap<String, String>();
    root.properties().forEach(pair -> pairs.put(pair.getKey(), pair.getValue().stringValue()));
    // A policy that tests aws:s3:arn trusts that no client has chosen the value.
    if (pairs.keySet().stream().anyMatch(name -> Texts.lowerCase(name).startsWith("aws:"))) {
      throw invalid("must not have names that begin with aws:", value);
    }
    if (JSON.writeValueAsBytes(pairs).length > MAX_JSON_BYTES) {
      throw invalid("must have at most " + MAX_JSON_BYTES + " bytes", value);
    }
    return new EncryptionContext(pairs);
  }

  private static S3Exception invalid(String rule, String value) {
    return S3Error.invalidArgument("The encryption context " + rule + ".", HEADER, value);
  }

  public boolean isEmpty() {
    return pairs.isEmpty();
  }

  /** Returns the header to store; none for the empty context. */
  public List<Header> headers() {
    return isEmpty()
        ? List.of()
        : List.of(
            new Header(HEADER, Base64.getEncoder().encodeToString(JSON.writeValueAsBytes(pairs))));
  }
}
