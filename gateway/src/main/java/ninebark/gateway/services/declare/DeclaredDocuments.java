package ninebark.gateway.services.declare;

import com.google.re2j.Pattern;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.http.xml.XmlWriter;
import ninebark.gateway.protocol.document.CorsDocument;
import ninebark.gateway.protocol.document.LifecycleDocument;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Converts declared settings of a bucket to the documents that S3's requests would store. A
 * declaration has the JSON that the AWS CLI takes and prints. It differs from S3's XML only in that
 * a list such as {@code Rules} stands for repeated elements {@code Rule}.
 *
 * <p>The result is empty for a declaration without rules. An invalid one causes an {@link
 * IllegalArgumentException} with a message for the operator.
 */
final class DeclaredDocuments {
  private DeclaredDocuments() {}

  /** Returns the stored form of lifecycle rules. Rules without an ID get the same at each start. */
  static Optional<String> lifecycle(String json) {
    return convert(
        "lifecycle",
        json,
        "LifecycleConfiguration",
        "Rules",
        xml -> {
          var document = LifecycleDocument.of(Optional.empty(), xml);
          var _ = document.rules();
          var number = new AtomicInteger();
          return document.withIds(() -> "declared-" + number.incrementAndGet()).text();
        });
  }

  static Optional<String> cors(String json) {
    return convert(
        "cors",
        json,
        CorsDocument.ROOT,
        "CORSRules",
        xml -> {
          var _ = CorsDocument.KIND.parser().apply(xml);
          return xml;
        });
  }

  private static Optional<String> convert(
      String key, String json, String root, String list, UnaryOperator<String> checked) {
    try {
      var rules = JsonMapper.shared().readTree(json).path(list);
      if (!rules.isArray()) {
        throw new IllegalArgumentException(
            "%s: expected JSON such as {\"%s\": [...]}, as the AWS CLI takes it"
                .formatted(key, list));
      }
      if (rules.isEmpty()) {
        return Optional.empty();
      }
      var xml = XmlWriter.document(root, 2 * json.length());
      write(xml, list, rules);
      return Optional.of(checked.apply(xml.close(root).string()));
    } catch (JacksonException malformed) {
      throw new IllegalArgumentException(
          key + ": found no valid JSON: " + malformed.getOriginalMessage(), malformed);
    } catch (S3Exception invalid) {
      throw new IllegalArgumentException(key + ": " + invalid.message(), invalid);
    }
  }

  private static void write(XmlWriter xml, String name, JsonNode value) {
    if (!Pattern.matches("[A-Za-z]+", name)) {
      throw new IllegalArgumentException("found '" + name + "', expected a name of S3's rules");
    }
    if (value.isArray()) {
      value.forEach(
          element -> write(xml, Pattern.compile("s$").matcher(name).replaceFirst(""), element));
    } else if (value.isObject()) {
      xml.open(name);
      value.properties().forEach(child -> write(xml, child.getKey(), child.getValue()));
      xml.close(name);
    } else {
      xml.text(name, value.asString());
    }
  }
}
