package ninebark.gateway.record.audit;

import com.google.re2j.Pattern;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import ninebark.gateway.http.message.QueryParameters;
import ninebark.gateway.protocol.request.S3Operation;
import ninebark.gateway.protocol.request.S3Operation.Method;
import ninebark.gateway.protocol.request.S3Operation.Resource;
import ninebark.gateway.record.audit.AuditEvent.Decision;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.json.JsonMapper;

/** Selects the requests for the audit log, and the parameters that may be written there. */
public final class AuditRules {
  private static final JsonMapper JSON = new JsonMapper();
  private static final int MAX_PARAMETERS = 20;
  private static final int MAX_VALUE_LENGTH = 300;

  /** Actions of IAM, STS, KMS and Organizations that change nothing. */
  private static final Pattern READS =
      Pattern.compile(
          "(Get|List|Describe|Simulate|Generate|Encrypt|Decrypt|ReEncrypt|Sign|Verify|Decode)\\w*");

  /** Names of parameters without secrets. An external id is one. */
  private static final Pattern HARMLESS =
      Pattern.compile(
          "\\w*(Name|Arn|ARN|Id|Path|Status|SerialNumber)"
              + "|accessKey|user|group|name|userOrGroup|isGroup|status");

  /** Codes of other services for refused signatures and accesses, without the HTTP status 403. */
  private static final Pattern DENIALS =
      Pattern.compile(
          "(AccessDenied|UnrecognizedClient|InvalidSignature|InvalidToken|ExpiredToken)\\w*");

  private AuditRules() {}

  /** Returns true if an S3 operation changes settings, access or retention, not only data. */
  public static boolean isAdministrative(S3Operation operation) {
    return switch (operation) {
      case PUT_OBJECT_ACL, PUT_OBJECT_RETENTION, PUT_OBJECT_LEGAL_HOLD -> true;
      case DELETE_OBJECTS,
          COMPARE_VERSIONS,
          RESTORE_VERSIONS,
          STORE_VERSIONS,
          POST_OBJECT,
          WRITE_GET_OBJECT_RESPONSE,
          PREFLIGHT ->
          false;
      default ->
          operation.resource() != Resource.OBJECT
              && (operation.method() == Method.PUT
                  || operation.method() == Method.POST
                  || operation.method() == Method.DELETE);
    };
  }

  /** Returns true if an action of another service than S3 changes something or gives rights. */
  public static boolean isAdministrative(String action) {
    return !READS.matcher(action).matches();
  }

  /**
   * Returns the decision to log.
   *
   * @param isAdministrative true if the request is logged when it is allowed
   * @return empty if the request is not logged
   */
  public static Optional<Decision> decision(boolean isAdministrative, int status, String error) {
    if (status == 403 || DENIALS.matcher(error).matches()) {
      return Optional.of(Decision.DENIED);
    }
    if (!isAdministrative || (status >= 400 && status < 500)) {
      return Optional.empty();
    }
    return Optional.of(status >= 200 && status < 400 ? Decision.ALLOWED : Decision.FAILED);
  }

  /** Returns the parameters of a query or form that may be logged. */
  public static Map<String, String> parameters(Optional<QueryParameters> query) {
    var harmless = new LinkedHashMap<String, String>();
    query.ifPresent(
        all -> all.all().forEach(each -> add(harmless).accept(each.name(), each.value())));
    return harmless;
  }

  /** Returns all parameters of a request that has no secrets among them. */
  public static Map<String, String> all(Optional<QueryParameters> query) {
    var all = new LinkedHashMap<String, String>();
    query.ifPresent(found -> found.all().forEach(each -> put(all, each.name(), each.value())));
    return all;
  }

  /** Returns the fields of a JSON document that may be logged. */
  public static Map<String, String> parameters(byte[] json) {
    var harmless = new LinkedHashMap<String, String>();
    try {
      JSON.readTree(json)
          .properties()
          .forEach(field -> {
            if (field.getValue().isString()) {
              add(harmless).accept(field.getKey(), field.getValue().asString());
            }
          });
    } catch (JacksonException notJson) {
      // The request was refused for it.
    }
    return harmless;
  }

  private static BiConsumer<String, String> add(Map<String, String> harmless) {
    return (name, value) -> {
      if (!name.startsWith("ExternalId") && HARMLESS.matcher(name).matches()) {
        put(harmless, name, value);
      }
    };
  }

  private static void put(Map<String, String> parameters, String name, String value) {
    if (parameters.size() < MAX_PARAMETERS) {
      parameters.put(name, value.substring(0, Math.min(value.length(), MAX_VALUE_LENGTH)));
    }
  }
}
