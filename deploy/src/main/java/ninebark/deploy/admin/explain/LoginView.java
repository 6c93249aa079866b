package ninebark.deploy.admin.explain;

import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import ninebark.deploy.admin.explain.AccessView.StatementView;
import ninebark.deploy.setup.text.Table;
import ninebark.gateway.services.iam.LoginExplanation;

/**
 * Result of trying to assume a role with a token, as {@code POST /explain/login} returns it.
 *
 * @param refusal the reason why the token is refused, whatever the role trusts
 * @param isTrusted true if the role's trust policy allows the login
 * @param claims the condition keys that the trust policy can test
 * @param statements of the trust policy
 */
record LoginView(
    String role,
    Optional<String> refusal,
    boolean isTrusted,
    List<ClaimView> claims,
    List<StatementView> statements) {
  record ClaimView(String key, List<String> values) {}

  /**
   * @param name name or ARN of the role
   */
  static LoginView of(String name, LoginExplanation login) {
    var role = name.startsWith("arn:") ? name : "role/" + name;
    return new LoginView(
        role,
        login.refusal(),
        login.isTrusted(),
        new TreeMap<>(login.claims())
            .entrySet().stream()
                .map(each -> new ClaimView(each.getKey(), each.getValue()))
                .toList(),
        AccessView.statements("trust policy of " + role, login.statements()));
  }

  String text() {
    if (refusal.isPresent()) {
      return "the token is refused: %s%n".formatted(refusal.get());
    }
    var keys = new Table("condition key", "value");
    claims.forEach(claim -> keys.row(claim.key, String.join(", ", claim.values)));
    return "the owner of the token %s assume %s%n%n%s%n%s"
        .formatted(isTrusted ? "may" : "may not", role, keys.text(), AccessView.text(statements));
  }
}
