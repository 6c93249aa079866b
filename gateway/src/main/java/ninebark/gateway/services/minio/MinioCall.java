package ninebark.gateway.services.minio;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import ninebark.gateway.access.Authorizer;
import ninebark.gateway.access.identities.IamException;
import ninebark.gateway.access.identities.Identities;
import ninebark.gateway.access.identities.IdentityAccess;
import ninebark.gateway.access.identities.IdentityDraft;
import ninebark.gateway.access.policy.ConditionValues;
import ninebark.gateway.access.policy.MinioPolicy;
import ninebark.gateway.access.principal.Principal;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.QueryParameters;
import ninebark.gateway.s3.S3Response;
import ninebark.gateway.services.admin.AdminAction;
import ninebark.gateway.services.admin.AdminSender;
import ninebark.metadata.Bucket;
import ninebark.metadata.Index;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

/**
 * One call of MinIO's admin API. Threads: one.
 *
 * @param host the address to which the client sent the request
 * @param authentication returns the caller according to the newest identities, or refuses it
 * @param secretKey of the caller, under which some bodies are encrypted
 * @param conditions the values that policies can test
 * @param isAuthorized set once a right was required; without it, the call changes nothing and gets
 *     no response
 */
@SuppressWarnings("ArrayRecordComponent")
record MinioCall(
    String host,
    QueryParameters parameters,
    byte[] body,
    Supplier<Principal.Authenticated> authentication,
    String secretKey,
    ConditionValues conditions,
    Identities identities,
    AdminSender sender,
    Instant now,
    AtomicBoolean isAuthorized) {
  private static final JsonMapper JSON = new JsonMapper();

  /** Serves a call. */
  interface Endpoint {
    S3Response serve(MinioCall call) throws IOException;
  }

  /** Omits the secret key. */
  @Override
  public String toString() {
    return "MinioCall[" + host + "]";
  }

  Principal.Authenticated caller() {
    return authentication.get();
  }

  static ObjectNode object() {
    return JsonNodeFactory.instance.objectNode();
  }

  Optional<String> optional(String name) {
    return parameters.first(name).filter(value -> !value.isEmpty());
  }

  String required(String name) {
    return optional(name).orElseThrow(() -> invalid("The parameter " + name + " is missing."));
  }

  /** Returns the bucket that the call concerns. */
  Bucket bucket(Index index) throws IOException {
    return index.findBucket(required("bucket")).orElseThrow(S3Error.NO_SUCH_BUCKET::exception);
  }

  /** Returns all values of a parameter. */
  List<String> all(String name) {
    var values = new ArrayList<String>();
    for (var parameter : parameters.all()) {
      if (parameter.name().equals(name) && !parameter.value().isEmpty()) {
        values.add(parameter.value());
      }
    }
    return values;
  }

  static IamException invalid(String message) {
    return new IamException(400, "XMinioAdminInvalidArgument", message);
  }

  JsonNode json() {
    return parse(body);
  }

  /** Returns the document of an encrypted body. */
  JsonNode secretJson() {
    return parse(decrypted());
  }

  /** Returns the text of an encrypted body. */
  String secretText() {
    return new String(decrypted(), StandardCharsets.UTF_8);
  }

  private byte[] decrypted() {
    return EncryptedBody.decrypt(secretKey, body)
        .orElseThrow(
            () -> invalid("The request body is not encrypted under the caller's secret key."));
  }

  static JsonNode parse(byte[] text) {
    try {
      var found = JSON.readTree(text);
      if (found.isObject()) {
        return found;
      }
    } catch (JacksonException notJson) {
      // Reported below. The message of the cause may quote a secret.
    }
    throw invalid("The request body is not a JSON object.");
  }

  /**
   * Returns this call as one that an action of MinIO allows. The translation of that action holds
   * only under this condition, so it gives no right on other calls or in IAM's own protocol.
   */
  MinioCall as(String minioAction) {
    return new MinioCall(
        host,
        parameters,
        body,
        authentication,
        secretKey,
        key -> key.equals(MinioPolicy.ACTION_KEY) ? List.of(minioAction) : conditions.of(key),
        identities,
        sender,
        now,
        isAuthorized);
  }

  /** Requires a right of IAM or of the store. The root user has all of them. */
  void authorize(String action, String resource) {
    authorize(identities.access(action, resource));
  }

  /** Requires a right of IAM, as the same access by IAM's own protocol does. */
  void authorize(IdentityAccess access) {
    isAuthorized.set(true);
    var denial = denial(access);
    if (denial.isPresent()) {
      throw new IamException(
          403,
          "AccessDenied",
          "User: %s is not authorized to perform: %s on resource: %s %s"
              .formatted(
                  caller().caller().arn(), access.action(), access.resource(), denial.get()));
    }
  }

  /** Requires a right on the store, which only users of the account that owns it can have. */
  void authorize(AdminAction action) {
    if (!identities.ownsStore(caller().account())) {
      throw new IamException(403, "AccessDenied", "The store belongs to another account.");
    }
    authorize(action.iamName(), "*");
  }

  /**
   * Refuses a caller who has none of these rights on any resource. It comes before a document that
   * names the resource is decrypted and parsed, and does not replace {@link #authorize}.
   */
  void refuseWithoutAny(String... actions) {
    var permissions = caller().holder().permissions();
    if (permissions.isPresent() && Stream.of(actions).noneMatch(permissions.get()::mayAllow)) {
      throw new IamException(
          403,
          "AccessDenied",
          "User: %s is not authorized to perform: %s because no identity-based policy allows it"
              .formatted(caller().caller().arn(), String.join(" or ", actions)));
    }
  }

  /** Returns why the caller lacks a right; empty if the caller has it. */
  Optional<String> denial(IdentityAccess access) {
    var decision =
        Authorizer.decide(
            new Authorizer.AccessRequest(
                caller(), access.action(), access.resource(), access.conditions(conditions)));
    return decision instanceof Authorizer.Decision.Deny(_, var reason)
        ? Optional.of(reason)
        : Optional.empty();
  }

  /** Reads or changes the identities of the caller's account, as one change. */
  <T> T change(Function<MinioUsers, T> action) throws IOException {
    return identities.change(
        caller().account(),
        draft -> {
          var result = action.apply(minioUsers(draft));
          requireAuthorized();
          return result;
        });
  }

  /** Detects an endpoint that requires no right of its caller. */
  void requireAuthorized() {
    if (!isAuthorized.get()) {
      throw new IllegalStateException("an endpoint of MinIO's admin API requires no right");
    }
  }

  private MinioUsers minioUsers(IdentityDraft draft) {
    return new MinioUsers(draft, this);
  }

  static S3Response response(Object document) {
    return response("application/json", JSON.writeValueAsBytes(document));
  }

  /** Returns a response that is encrypted under the caller's secret key. */
  S3Response secretResponse(Object document) {
    return response(
        "application/octet-stream",
        EncryptedBody.encrypt(secretKey, JSON.writeValueAsBytes(document)));
  }

  private static S3Response response(String type, byte[] bytes) {
    return new S3Response(
        200,
        Headers.builder().add("content-type", type).build(),
        new S3Response.Body.Buffered(bytes));
  }
}
