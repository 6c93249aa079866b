package ninebark.deploy.admin.explain;

import java.io.IOException;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import ninebark.gateway.AccessExplainer;
import ninebark.gateway.access.identities.IamException;
import ninebark.gateway.services.admin.AdminAction;
import ninebark.gateway.services.admin.AdminEndpoint;
import ninebark.gateway.services.admin.AdminEndpoint.Request;
import ninebark.gateway.services.admin.AdminEndpoint.Response;
import ninebark.storagenode.failure.Failures;

/**
 * The admin endpoints about rights. {@code GET /explain/access?action=...&bucket=...[&key=...]}
 * explains the decision for the principal {@code as}, or lists all who have access. {@code POST
 * /explain/login?role=...} tries a login with the token in the body, {@code POST
 * /explain/login?user=...} one with a password of the LDAP directory.
 */
public final class AccessEndpoints {
  static final String ACCESS = "/explain/access";
  static final String LOGIN = "/explain/login";
  static final String ROLE = "role";
  static final String USER = "user";
  static final String AS = "as";
  static final String ACTION = "action";
  static final String BUCKET = "bucket";
  static final String KEY = "key";

  /** Begins the parameters with the values of condition keys. */
  static final String CONDITION = "condition:";

  private AccessEndpoints() {}

  public static Map<String, AdminEndpoint> of(AccessExplainer explainer) {
    return Map.of(
        ACCESS,
        AdminEndpoint.get(AdminAction.EXPLAIN_ACCESS, request -> access(explainer, request)),
        LOGIN,
        AdminEndpoint.post(AdminAction.EXPLAIN_ACCESS, request -> login(explainer, request)));
  }

  private static Response login(AccessExplainer explainer, Request request) throws IOException {
    var role = request.parameter(ROLE);
    var user = request.parameter(USER);
    if (role.isPresent() == user.isPresent()) {
      return Response.error(400, "expected the parameter " + ROLE + " or " + USER);
    }
    var secret = request.document();
    var logins = explainer.logins();
    try {
      return Response.json(
          role.isPresent()
              ? LoginView.of(role.get(), logins.explain(role.get(), secret.strip()))
              : DirectoryLoginView.of(
                  user.get(),
                  logins.explainPassword(
                      request.sender().flatMap(sender -> sender.origin().client()),
                      user.get(),
                      secret)));
    } catch (IllegalArgumentException invalid) {
      return Response.error(400, Failures.describe(invalid));
    } catch (IamException throttled) {
      return Response.error(throttled.status(), Failures.describe(throttled));
    }
  }

  private static Response access(AccessExplainer explainer, Request request) throws IOException {
    var action = request.parameter(ACTION);
    var bucket = request.parameter(BUCKET);
    if (action.isEmpty() || bucket.isEmpty()) {
      return Response.error(400, "expected the parameters " + ACTION + " and " + BUCKET);
    }
    var conditions = new HashMap<String, String>();
    for (var parameter : request.query().all()) {
      if (parameter.name().startsWith(CONDITION)) {
        conditions.put(
            parameter.name().substring(CONDITION.length()).toLowerCase(Locale.ROOT),
            parameter.value());
      }
    }
    var access =
        new AccessExplainer.Access(action.get(), bucket.get(), request.parameter(KEY), conditions);
    try {
      var as = request.parameter(AS);
      return Response.json(
          as.isPresent()
              ? AccessView.of(
                  access.action(), AccessView.resource(access), explainer.explain(as.get(), access))
              : new AccessView(
                  access.action(),
                  AccessView.resource(access),
                  Optional.empty(),
                  AccessView.permitted(explainer.permitted(access))));
    } catch (IllegalArgumentException invalid) {
      return Response.error(400, Failures.describe(invalid));
    }
  }
}
