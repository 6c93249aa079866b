package ninebark.gateway.record.audit;

import java.nio.charset.StandardCharsets;
import java.util.Optional;
import ninebark.erasure.checksum.Sha256;
import ninebark.storagenode.text.Texts;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/**
 * The lines of the audit log. Each is a JSON object with these fields; empty ones are left out.
 *
 * <pre>
 * line         number, one higher than that of the line before, also from file to file
 * time         end of the request, ISO 8601
 * requestId, principal, accessKeyId, source, action, resource, parameters, status, error:
 *              see {@link AuditEvent}
 * decision     allowed, denied or failed
 * times        number of equal requests that the line stands for, if there were several
 * previous     SHA-256 of the line before without its line break, in hexadecimal
 * </pre>
 */
final class AuditFormat {
  private static final JsonMapper JSON = new JsonMapper();
  private static final String LINE = "line";
  private static final String PREVIOUS = "previous";

  private AuditFormat() {}

  /**
   * The end of a log: the number and the hash of its last line.
   *
   * @param hash SHA-256 in hexadecimal
   */
  record Head(long line, String hash) {
    /** The head of an empty log. */
    static final Head NONE = new Head(0, "0".repeat(64));

    Head after(String line) {
      return new Head(this.line + 1, Sha256.hex(line.getBytes(StandardCharsets.UTF_8)));
    }
  }

  /**
   * Returns the next line without its line break.
   *
   * @param times number of equal requests
   */
  static String encode(Head head, AuditEvent event, long times) {
    var fields = JSON.createObjectNode();
    fields.put(LINE, head.line + 1);
    fields.put("time", event.time().toString());
    put(fields, "requestId", event.requestId());
    put(fields, "principal", event.principal());
    put(fields, "accessKeyId", event.accessKeyId());
    put(fields, "source", event.source());
    put(fields, "action", event.action());
    put(fields, "resource", event.resource());
    if (!event.parameters().isEmpty()) {
      var parameters = fields.putObject("parameters");
      event.parameters().forEach(parameters::put);
    }
    fields.put("decision", Texts.lowerCase(event.decision().name()));
    if (event.status() > 0) {
      fields.put("status", event.status());
    }
    put(fields, "error", event.error());
    if (times > 1) {
      fields.put("times", times);
    }
    fields.put(PREVIOUS, head.hash);
    return JSON.writeValueAsString(fields);
  }

  private static void put(ObjectNode fields, String name, String value) {
    if (!value.isEmpty()) {
      fields.put(name, value);
    }
  }

  /** Returns the head before a line; empty if it is no line of an audit log. */
  static Optional<Head> before(String line) {
    try {
      var fields = JSON.readTree(line);
      var number = fields.path(LINE);
      var previous = fields.path(PREVIOUS);
      return number.isIntegralNumber() && previous.isString()
          ? Optional.of(new Head(number.asLong() - 1, previous.asString()))
          : Optional.empty();
    } catch (JacksonException notJson) {
      return Optional.empty();
    }
  }
}
