package ninebark.gateway.services.iam;

import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import ninebark.gateway.access.federation.LdapDirectory;
import ninebark.gateway.access.federation.ProviderRoute;
import ninebark.gateway.access.identities.FederatedLogin;
import ninebark.gateway.access.identities.IamException;
import ninebark.gateway.access.identities.Identities;
import ninebark.gateway.access.identities.SecretBox;
import ninebark.gateway.access.policy.ConditionValues;
import ninebark.gateway.access.policy.Permissions;
import ninebark.gateway.access.principal.Principal;
import ninebark.gateway.access.sigv4.SignatureVerifier;
import ninebark.gateway.http.RequestBudget;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.QueryParameters;
import ninebark.gateway.http.message.Target;
import ninebark.gateway.http.xml.XmlWriter;
import ninebark.gateway.protocol.request.RequestOrigin;
import ninebark.gateway.record.audit.AuditedCall;
import ninebark.gateway.s3.S3Response;
import ninebark.gateway.s3.condition.ConditionSource;
import ninebark.gateway.s3.condition.RequestConditionValues;
import ninebark.gateway.services.iam.Call.Action;

/**
 * Serves IAM and STS in AWS's Query protocol: form-encoded requests and XML responses. Threads:
 * safe.
 *
 * @see <a href="https://docs.aws.amazon.com/IAM/latest/APIReference/CommonParameters.html">Common
 *     parameters</a>
 */
public final class IamApi {
  /** Largest request: a policy of 10,240 characters, percent-encoded, with other parameters. */
  public static final int MAX_BODY_BYTES = 64 << 10;

  private static final int MAX_PARAMETERS = 1_000;

  /** A credential scope in the Authorization header. */
  private static final Pattern SCOPE =
      Pattern.compile("/(iam|sts|kms|organizations)/aws4_request\\b");

  /** Some clients put the parameters of a login into the query. */
  private static final Pattern ACTION_PARAMETER = Pattern.compile("(^|&)Action=AssumeRoleWith");

  /**
   * @param actions by name
   */
  private record Service(String namespace, Map<String, Action> actions) {
    static Service iam() {
      var actions = new HashMap<String, Action>();
      IdentityActions.addTo(actions);
      PolicyActions.addTo(actions);
      AccountActions.addTo(actions);
      SimulationActions.addTo(actions);
      ProviderActions.addTo(actions);
      MfaActions.addTo(actions);
      return new Service("https://iam.amazonaws.com/doc/2010-05-08/", Map.copyOf(actions));
    }

    static Service sts(boolean isLenient) {
      var actions = new HashMap<String, Action>();
      SessionActions.addTo(actions, isLenient);
      return new Service("https://sts.amazonaws.com/doc/2011-06-15/", Map.copyOf(actions));
    }
  }

  private final Map<String, Service> services;
  private final Identities identities;
  private final SignatureVerifier verifier;
  private final SecretBox secrets;
  private final FederatedLogin federatedLogin;

  /**
   * @param directory users who may log in with a password
   * @param isLenient true to accept made-up roles, as MinIO does
   */
  public IamApi(
      Identities identities,
      SecretBox secrets,
      Optional<LdapDirectory> directory,
      List<ProviderRoute> routes,
      boolean isLenient) {
    this.services = Map.of("iam", Service.iam(), "sts", Service.sts(isLenient));
    this.identities = identities;
    this.verifier = new SignatureVerifier(identities, Optional.empty());
    this.secrets = secrets;
    this.federatedLogin = new FederatedLogin(identities, directory, routes);
  }

  /**
   * A request whose body was read.
   *
   * @param call notes the principal and the error for the audit log
   */
  @SuppressWarnings("ArrayRecordComponent")
  public record Request(
      String id,
      String method,
      Target target,
      Headers headers,
      byte[] body,
      RequestOrigin origin,
      Instant now,
      AuditedCall call) {
    /**
     * Verifies the signature, and returns a source of the principal that verifies it again if the
     * identities have changed since. A change waits for others and is retried after them, so a
     * client that keeps sending changes could otherwise undo the revocation of its own right.
     *
     * @param service as in the credential scope
     */
    public Supplier<Principal.Authenticated> sender(
        Identities identities, SignatureVerifier verifier, String service) {
      long epoch = identities.epoch();
      var first = principal(verifier, service);
      return () -> {
        var current = identities.epoch() == epoch ? first : principal(verifier, service);
        if (!current.account().equals(first.account())) {
          // The key was deleted, and another account has added it.
          throw S3Error.INVALID_ACCESS_KEY_ID.exception();
        }
        return current;
      };
    }

    private Principal.Authenticated principal(SignatureVerifier verifier, String service) {
      var principal =
          verifier
              .verifyWithBody(
                  service,
                  method,
                  target,
                  QueryParameters.parse(target.query(), MAX_PARAMETERS)
                      .orElseThrow(S3Error.INVALID_URI::exception),
                  headers,
                  body,
                  now)
              .principal();
      call.setPrincipal(principal);
      RequestBudget.current().chargeTo(principal.client());
      return principal;
    }
  }

  /** Returns the service that a request concerns, if it is one of those beside S3. */
  public static Optional<String> serviceOf(String method, Target target, Headers headers) {
    var authorization = headers.first("authorization");
    if (authorization.isEmpty()) {
      return isLogin(method, target, headers) ? Optional.of("sts") : Optional.empty();
    }
    // Most requests are for S3, and this spares them the pattern.
    return authorization
        .filter(text -> !text.contains("/s3/aws4_request"))
        .map(SCOPE::matcher)
        .filter(Matcher::find)
        .map(scope -> scope.group(1));
  }

  /**
   * Returns true for the unsigned requests of STS. S3 has none with these parameters: forms for
   * uploads are of type multipart/form-data.
   */
  private static boolean isLogin(String method, Target target, Headers headers) {
    return method.equals("POST")
        && target.path().equals("/")
        && (target.query().isEmpty()
            ? headers
                .first("content-type")
                .map(type -> type.startsWith("application/x-www-form-urlencoded"))
                .orElse(false)
            : ACTION_PARAMETER.matcher(target.query()).find());
  }

  /** Handles a request. */
  public S3Response handle(String serviceName, Request request) throws IOException {
    var service = services.get(serviceName);
    try {
      // Before the signature is verified, so that a new key works at once on every gateway.
      var _ = identities.refresh();
      var parameters = parameters(request);
      // A login is authenticated by its token or password, never by a signature.
      var login = federatedLogin.caller(parameters, request.origin().client(), request.now());
      login.ifPresent(request.call()::setPrincipal);
      return run(
          serviceName,
          service,
          request,
          parameters,
          login.isPresent()
              ? login::orElseThrow
              : request.sender(identities, verifier, serviceName));
    } catch (IamException refused) {
      return error(service, request, refused);
    } catch (S3Exception refused) {
      return error(service, request, translated(refused));
    }
  }

  private static QueryParameters parameters(Request request) {
    var body = new String(request.body(), StandardCharsets.ISO_8859_1);
    boolean isUnsigned = !request.headers().has("authorization");
    return QueryParameters.parse(
            isUnsigned && body.isEmpty() ? request.target().query() : body, MAX_PARAMETERS)
        .orElseThrow(() -> IamException.invalid("The request is not form-encoded."));
  }

  /**
   * @param sender returns the caller according to the newest identities
   */
  private S3Response run(
      String serviceName,
      Service service,
      Request request,
      QueryParameters parameters,
      Supplier<Principal.Authenticated> sender)
      throws IOException {
    var account = sender.get().account();
    var name = parameters.first("Action").orElse("");
    var action = service.actions().get(name);
    if (action == null) {
      throw new IamException(
          400, "InvalidAction", "Could not find operation " + name + " in this store.");
    }
    var document =
        identities.change(
            account,
            draft -> {
              var caller = sender.get();
              var conditions = conditions(request, parameters, caller);
              var xml =
                  XmlWriter.document(name + "Response", service.namespace(), 1024)
                      .open(name + "Result");
              var call =
                  new Call(
                      parameters,
                      draft,
                      xml,
                      caller,
                      conditions,
                      secrets,
                      identities.mfa(),
                      request.now());
              if (serviceName.equals("iam")) {
                authorize(call, name);
              }
              action.run(call);
              return xml.close(name + "Result");
            });
    return S3Response.xml(
        document
            .open("ResponseMetadata")
            .text("RequestId", request.id())
            .close("ResponseMetadata")
            .close(name + "Response"));
  }

  /** Returns the values of the global condition keys and of those of STS. */
  private static ConditionValues conditions(
      Request request, QueryParameters parameters, Principal.Authenticated caller) {
    var global =
        new RequestConditionValues(
            ConditionSource.withoutBucket(
                caller, request.headers(), request.origin(), request.now()));
    var own =
        Map.of(
            "sts:externalid", "ExternalId",
            "sts:rolesessionname", "RoleSessionName");
    return key ->
        own.containsKey(key)
            ? parameters.first(own.get(key)).map(List::of).orElse(List.of())
            : global.of(key);
  }

  /** Requires the permissions for an action of IAM. */
  private static void authorize(Call call, String action) {
    var caller = call.caller();
    for (var access : RequiredAccess.of(call, action)) {
      var decision =
          caller
              .holder()
              .evaluate(access.action(), access.resource(), access.conditions(call.conditions()));
      if (!(decision instanceof Permissions.Decision.Allowed)) {
        throw new IamException(
            403,
            "AccessDenied",
            "User: %s is not authorized to perform: %s on resource: %s %s"
                .formatted(
                    caller.caller().arn(),
                    access.action(),
                    access.resource(),
                    decision.reason(access.action())));
      }
    }
  }

  /** Returns the error of these services for a refused signature. */
  private static IamException translated(S3Exception refused) {
    return switch (refused.error()) {
      case INVALID_ACCESS_KEY_ID, INVALID_TOKEN ->
          new IamException(
              403,
              "InvalidClientTokenId",
              "The security token included in the request is invalid.");
      case AUTHORIZATION_HEADER_MALFORMED ->
          new IamException(400, "IncompleteSignature", refused.message());
      case REQUEST_TIME_TOO_SKEWED ->
          new IamException(403, "SignatureDoesNotMatch", refused.message());
      default ->
          new IamException(refused.error().status(), refused.error().code(), refused.message());
    };
  }

  private static S3Response error(Service service, Request request, IamException error) {
    request.call().setError(error.code());
    var document =
        XmlWriter.document("ErrorResponse", service.namespace(), 512)
            .open("Error")
            .text("Type", error.status() < 500 ? "Sender" : "Receiver")
            .text("Code", error.code())
            .text("Message", error.getMessage())
            .close("Error")
            .text("RequestId", request.id())
            .close("ErrorResponse");
    return new S3Response(
        error.status(),
        Headers.builder().add("content-type", "text/xml").build(),
        new S3Response.Body.Buffered(document.bytes()));
  }
}
