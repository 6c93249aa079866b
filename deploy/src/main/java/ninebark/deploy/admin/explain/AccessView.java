package ninebark.deploy.admin.explain;

import java.util.List;
import java.util.Optional;
import ninebark.deploy.setup.text.Table;
import ninebark.deploy.setup.text.Terminal;
import ninebark.gateway.AccessExplainer;
import ninebark.gateway.access.Authorizer;
import ninebark.gateway.access.Explanation;
import ninebark.gateway.access.policy.Policy;
import ninebark.storagenode.units.Amounts;

/**
 * A decision about an access, or all who have access, as {@code GET /explain/access} returns them.
 *
 * @param decision empty if the request named no principal
 * @param permitted the principals that may perform the action; empty if the request named one
 */
record AccessView(
    String action,
    String resource,
    Optional<DecisionView> decision,
    List<PermittedView> permitted) {
  private static final int MAX_PRINTED = 1_000;

  /**
   * @param onlyIf the conditions under which the principal is allowed; empty if there are none
   */
  record PermittedView(String principal, String onlyIf) {
    private String text() {
      return principal + (onlyIf.isEmpty() ? "" : ": only if " + onlyIf);
    }
  }

  /**
   * @param isAllowed true also if that depends on conditions
   * @param onlyIf conditions on values of the request that were not given; empty if there are none
   * @param reason of a denial; otherwise empty
   */
  record DecisionView(
      String principal,
      boolean isAllowed,
      String onlyIf,
      String reason,
      List<StatementView> statements) {}

  /**
   * A statement of a policy, or a grant of an ACL.
   *
   * @param mismatch the first element that does not match; empty if the statement applies
   * @param onlyIf conditions on values of the request that were not given; empty if there are none
   */
  record StatementView(
      String policy, String statement, String effect, Optional<String> mismatch, String onlyIf) {}

  static List<PermittedView> permitted(List<AccessExplainer.Permitted> all) {
    return all.stream()
        .map(each -> new PermittedView(each.principal(), each.requirements().text()))
        .toList();
  }

  /** Returns the view of an access that was not requested yet. */
  static AccessView of(String action, String resource, AccessExplainer.Answer answer) {
    var principal = answer.principal();
    var requirements = answer.requirements();
    return requirements.isNever() || requirements.isAlways()
        ? of(action, resource, principal, answer.explanation())
        : new AccessView(
            action,
            resource,
            Optional.of(
                new DecisionView(
                    principal, true, requirements.text(), "", statements(answer.explanation()))),
            List.of());
  }

  static AccessView of(String action, String resource, String principal, Explanation explanation) {
    var reason =
        switch (explanation.decision()) {
          case Authorizer.Decision.Allow() -> "";
          case Authorizer.Decision.Deny(var _, var text) -> text;
        };
    return new AccessView(
        action,
        resource,
        Optional.of(
            new DecisionView(
                principal,
                explanation.decision() instanceof Authorizer.Decision.Allow,
                "",
                reason,
                statements(explanation))),
        List.of());
  }

  private static List<StatementView> statements(Explanation explanation) {
    return explanation.policies().stream()
        .flatMap(policy -> statements(policy.label(), policy.statements()).stream())
        .toList();
  }

  static List<StatementView> statements(String policy, List<Policy.StatementResult> statements) {
    return statements.stream()
        .map(each ->
            new StatementView(
                policy,
                each.statement(),
                each.isDeny() ? "deny" : "allow",
                each.mismatch(),
                String.join(" and ", each.open())))
        .toList();
  }

  static String resource(AccessExplainer.Access access) {
    return "s3://" + access.bucket() + access.key().map(key -> "/" + key).orElse("");
  }

  String text() {
    return decision.map(this::text).orElseGet(this::permittedText);
  }

  private String text(DecisionView decided) {
    var text =
        new StringBuilder(
            "%s %s perform %s on %s%s%n"
                .formatted(
                    Terminal.printable(decided.principal),
                    decided.isAllowed ? "may" : "may not",
                    action,
                    Terminal.printable(resource),
                    !decided.onlyIf.isEmpty()
                        ? ", but only if " + Terminal.printable(decided.onlyIf)
                        : decided.reason.isEmpty()
                            ? ""
                            : " " + Terminal.printable(decided.reason)));
    if (!decided.onlyIf.isEmpty()) {
      text.append("To decide it, add the values of the request: --condition KEY=VALUE\n");
    }
    if (!decided.statements.isEmpty()) {
      text.append(System.lineSeparator()).append(text(decided.statements));
    }
    return text.toString();
  }

  static String text(List<StatementView> statements) {
    var table = new Table("policy", "statement", "effect", "applies");
    for (var each : statements) {
      table.row(
          each.policy,
          each.statement,
          each.effect,
          each.mismatch
              .map(element -> "no: " + element + " does not match")
              .orElse(each.onlyIf.isEmpty() ? "yes" : "if " + each.onlyIf));
    }
    return table.text();
  }

  private String permittedText() {
    if (permitted.isEmpty()) {
      return "no principal may perform %s on %s%n".formatted(action, resource);
    }
    var text =
        new StringBuilder(
            "%s may perform %s on %s:%n"
                .formatted(Amounts.count(permitted.size(), "principal"), action, resource));
    permitted.stream()
        .limit(MAX_PRINTED)
        .forEach(each -> text.append("  " + Terminal.printable(each.text()) + "\n"));
    if (permitted.size() > MAX_PRINTED) {
      text.append("  (--json shows all)\n");
    }
    return text.toString();
  }
}
