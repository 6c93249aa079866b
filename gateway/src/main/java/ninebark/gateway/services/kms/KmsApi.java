package ninebark.gateway.services.kms;

import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import ninebark.gateway.access.identities.Identities;
import ninebark.gateway.access.principal.Principal;
import ninebark.gateway.access.sigv4.SignatureVerifier;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.s3.S3Response;
import ninebark.gateway.s3.condition.ConditionSource;
import ninebark.gateway.s3.condition.RequestConditionValues;
import ninebark.gateway.services.iam.IamApi;
import ninebark.gateway.services.kms.KmsCall.Action;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/**
 * Serves the key management service in AWS's protocol "JSON 1.1": the header {@code X-Amz-Target}
 * names the action, and bodies are JSON. Threads: safe.
 *
 * @see <a
 *     href="https://docs.aws.amazon.com/kms/latest/APIReference/API_Operations.html">Actions</a>
 */
public final class KmsApi {
  /** Name of the service in credential scopes. */
  public static final String SERVICE = "kms";

  private static final String TARGET_PREFIX = "TrentService.";
  private static final JsonMapper JSON = new JsonMapper();
  private static final Map<String, Action> ACTIONS = actions();

  private final Identities identities;
  private final KmsKeys keys;
  private final SignatureVerifier verifier;

  public KmsApi(Identities identities, KmsKeys keys) {
    this.identities = identities;
    this.keys = keys;
    this.verifier = new SignatureVerifier(identities, Optional.empty());
  }

  private static Map<String, Action> actions() {
    var actions = new HashMap<String, Action>();
    KeyActions.addTo(actions);
    DataActions.addTo(actions);
    return Map.copyOf(actions);
  }

  /** Handles a request. */
  public S3Response handle(IamApi.Request request) throws IOException {
    try {
      // Before the signature is verified, so that a new access key works at once on every gateway.
      var _ = identities.refresh();
      return response(200, run(request, request.sender(identities, verifier, SERVICE)));
    } catch (KmsException refused) {
      return error(request, refused);
    } catch (S3Exception refused) {
      return error(request, translated(refused));
    }
  }

  private ObjectNode run(IamApi.Request request, Supplier<Principal.Authenticated> sender)
      throws IOException {
    var target = request.headers().first("x-amz-target").orElse("");
    var name = target.startsWith(TARGET_PREFIX) ? target.substring(TARGET_PREFIX.length()) : target;
    var action = ACTIONS.get(name);
    if (action == null) {
      throw KmsException.unsupported("The action '" + name + "' is not supported.");
    }
    var parameters = parse(request.body());
    return identities.change(
        sender.get().account(),
        draft -> {
          var caller = sender.get();
          var global =
              new RequestConditionValues(
                  ConditionSource.withoutBucket(
                      caller, request.headers(), request.origin(), request.now()));
          var response = JSON.createObjectNode();
          action.run(
              new KmsCall(
                  name,
                  parameters,
                  response,
                  draft,
                  caller,
                  global,
                  keys,
                  identities.clock().instant()));
          return response;
        });
  }

  private static JsonNode parse(byte[] body) {
    try {
      var parameters = JSON.readTree(body);
      if (parameters.isObject()) {
        return parameters;
      }
    } catch (JacksonException notJson) {
      // Reported below.
    }
    throw new KmsException("SerializationException", "The request body is not a JSON object.");
  }

  /** Returns the error of this service for a refused signature. */
  private static KmsException translated(S3Exception refused) {
    var type =
        switch (refused.error()) {
          case INVALID_ACCESS_KEY_ID, INVALID_TOKEN -> "UnrecognizedClientException";
          case EXPIRED_TOKEN -> "ExpiredTokenException";
          case SIGNATURE_DOES_NOT_MATCH, REQUEST_TIME_TOO_SKEWED -> "InvalidSignatureException";
          case ACCESS_DENIED -> "AccessDeniedException";
          case SLOW_DOWN -> "ThrottlingException";
          default -> "ValidationException";
        };
    return new KmsException(type, refused.message());
  }

  private static S3Response error(IamApi.Request request, KmsException error) {
    request.call().setError(error.type());
    return response(
        error.status(),
        JSON.createObjectNode().put("__type", error.type()).put("message", error.getMessage()));
  }

  private static S3Response response(int status, ObjectNode document) {
    return new S3Response(
        status,
        Headers.builder().add("content-type", "application/x-amz-json-1.1").build(),
        new S3Response.Body.Buffered(JSON.writeValueAsBytes(document)));
  }
}
