package ninebark.gateway.services.iam;

import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import ninebark.gateway.access.identities.IamException;
import ninebark.gateway.access.identities.Identities;
import ninebark.gateway.access.identities.SecretBox;
import ninebark.gateway.access.policy.Permissions;
import ninebark.gateway.access.principal.Principal;
import ninebark.gateway.access.sigv4.SignatureVerifier;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.s3.S3Response;
import ninebark.gateway.s3.condition.ConditionSource;
import ninebark.gateway.s3.condition.RequestConditionValues;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/**
 * Serves the part of AWS Organizations that manages accounts and the policies that limit them, in
 * AWS's protocol "JSON 1.1". Only the account that owns the store may use it. Threads: safe.
 *
 * @see <a href="https://docs.aws.amazon.com/organizations/latest/APIReference/API_Operations.html">
 *     Actions</a>
 */
public final class OrganizationsApi {
  /** Name of the service in credential scopes. */
  public static final String SERVICE = "organizations";

  private static final String TARGET_PREFIX = "AWSOrganizationsV20161128.";
  private static final JsonMapper JSON = new JsonMapper();
  private static final Map<String, OrganizationsCall.Action> ACTIONS = actions();

  /** Actions with which the users of all accounts learn where their account belongs. */
  private static final Set<String> FOR_MEMBERS = Set.of("DescribeOrganization");

  private final Identities identities;
  private final SecretBox secrets;
  private final SignatureVerifier verifier;

  public OrganizationsApi(Identities identities, SecretBox secrets) {
    this.identities = identities;
    this.secrets = secrets;
    this.verifier = new SignatureVerifier(identities, Optional.empty());
  }

  private static Map<String, OrganizationsCall.Action> actions() {
    var actions = new HashMap<String, OrganizationsCall.Action>();
    MemberActions.addTo(actions);
    ControlActions.addTo(actions);
    return Map.copyOf(actions);
  }

  /** Handles a request. */
  public S3Response handle(IamApi.Request request) throws IOException {
    try {
      // Before the signature is verified, so that a new access key works at once on every gateway.
      var _ = identities.refresh();
      return response(200, run(request, request.sender(identities, verifier, SERVICE)));
    } catch (IamException refused) {
      return error(request, refused.status(), refused.code(), refused.getMessage());
    } catch (S3Exception refused) {
      return error(
          request,
          refused.error().status(),
          switch (refused.error()) {
            case INVALID_ACCESS_KEY_ID, INVALID_TOKEN -> "UnrecognizedClientException";
            case SIGNATURE_DOES_NOT_MATCH, REQUEST_TIME_TOO_SKEWED -> "InvalidSignatureException";
            case SLOW_DOWN -> "TooManyRequestsException";
            default -> refused.error().code() + "Exception";
          },
          refused.message());
    }
  }

  private ObjectNode run(IamApi.Request request, Supplier<Principal.Authenticated> sender)
      throws IOException {
    var target = request.headers().first("x-amz-target").orElse("");
    var name = target.startsWith(TARGET_PREFIX) ? target.substring(TARGET_PREFIX.length()) : target;
    var action = ACTIONS.get(name);
    if (action == null) {
      throw new IamException(
          400, "UnsupportedAPIEndpointException", "The action '" + name + "' is not supported.");
    }
    authorize(request, sender.get(), name);
    var parameters = parse(request.body());
    return identities.change(
        identities.accounts().owner().id(),
        draft -> {
          authorize(request, sender.get(), name);
          var response = JSON.createObjectNode();
          action.run(new OrganizationsCall(parameters, response, draft, secrets, request.now()));
          return response;
        });
  }

  private void authorize(IamApi.Request request, Principal.Authenticated caller, String name) {
    var conditions =
        new RequestConditionValues(
            ConditionSource.withoutBucket(
                caller, request.headers(), request.origin(), request.now()));
    var action = SERVICE + ":" + name;
    var decision = caller.holder().evaluate(action, "*", conditions);
    boolean ownsStore = caller.account().equals(identities.accounts().owner().id());
    if (!ownsStore && !FOR_MEMBERS.contains(name)) {
      throw denied(caller, action, "because the store belongs to another account");
    }
    if (!(decision instanceof Permissions.Decision.Allowed)) {
      throw denied(caller, action, decision.reason(action));
    }
  }

  private static IamException denied(Principal.Authenticated caller, String action, String reason) {
    return new IamException(
        400,
        "AccessDeniedException",
        "User: %s is not authorized to perform: %s %s"
            .formatted(caller.caller().arn(), action, reason));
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
    throw OrganizationsCall.invalid("The request body is not a JSON object.");
  }

  private static S3Response error(IamApi.Request request, int status, String type, String message) {
    request.call().setError(type);
    return response(
        status,
        // The SDKs read either name.
        JSON.createObjectNode()
            .put("__type", type)
            .put("message", message)
            .put("Message", message));
  }

  private static S3Response response(int status, ObjectNode document) {
    return new S3Response(
        status,
        Headers.builder().add("content-type", "application/x-amz-json-1.1").build(),
        new S3Response.Body.Buffered(JSON.writeValueAsBytes(document)));
  }
}
