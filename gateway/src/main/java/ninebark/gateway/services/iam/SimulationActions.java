package ninebark.gateway.services.iam;

import com.google.re2j.Pattern;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import ninebark.gateway.access.Authorizer;
import ninebark.gateway.access.BucketAccess;
import ninebark.gateway.access.Explanation;
import ninebark.gateway.access.identities.BuiltInPolicies;
import ninebark.gateway.access.identities.IamException;
import ninebark.gateway.access.identities.IamResource;
import ninebark.gateway.access.identities.IamResource.IamIdentity;
import ninebark.gateway.access.identities.IamResource.Kind;
import ninebark.gateway.access.policy.AttachedPolicy;
import ninebark.gateway.access.policy.Caller;
import ninebark.gateway.access.policy.Permissions;
import ninebark.gateway.access.policy.Permissions.Limit;
import ninebark.gateway.access.policy.Policy;
import ninebark.gateway.access.policy.PolicyKind;
import ninebark.gateway.access.policy.PrincipalText;
import ninebark.gateway.access.principal.KeyHolder;
import ninebark.gateway.access.principal.Principal;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.xml.XmlWriter;
import ninebark.gateway.protocol.document.PublicAccessBlock;
import ninebark.gateway.protocol.request.RequestOrigin;
import ninebark.gateway.s3.condition.ConditionSource;
import ninebark.gateway.s3.condition.RequestConditionValues;
import ninebark.gateway.services.iam.Call.Action;
import ninebark.metadata.AccountId;
import ninebark.storagenode.text.Texts;

/**
 * The actions of IAM that decide requests without sending them. Policies of buckets count only if
 * the call contains them.
 *
 * @see <a
 *     href="https://docs.aws.amazon.com/IAM/latest/APIReference/API_SimulatePrincipalPolicy.html">
 *     SimulatePrincipalPolicy</a>
 */
final class SimulationActions {
  private static final int MAX_RESULTS = 1_000;

  private SimulationActions() {}

  /** Adds the actions by their names. */
  static void addTo(Map<String, Action> actions) {
    actions.put("SimulatePrincipalPolicy", SimulationActions::simulatePrincipal);
    actions.put(
        "SimulateCustomPolicy",
        call ->
            simulate(
                call,
                new Subject(
                    IamResource.arn(call.draft().account(), Kind.USER, "/", "simulated"),
                    "",
                    Optional.empty(),
                    Map.of(),
                    new Permissions(inputPolicies(call), List.of()))));
  }

  /** The principal whose requests are simulated. */
  private record Subject(
      String arn,
      String id,
      Optional<String> userName,
      Map<String, String> tags,
      Permissions permissions) {}

  private static void simulatePrincipal(Call call) {
    var arn = call.required("PolicySourceArn");
    var account = call.draft().account();
    var holder =
        call.draft()
            .base()
            .findByArn(arn)
            .filter(IamIdentity.class::isInstance)
            .map(IamIdentity.class::cast)
            .filter(found -> found.arn(account).equals(arn))
            .orElseThrow(() -> IamException.noSuchEntity("The principal " + arn + " is unknown."));
    var own = call.draft().base().permissionsOf(account, holder);
    var policies = new ArrayList<>(own.policies());
    policies.addAll(inputPolicies(call));
    simulate(
        call,
        new Subject(
            arn,
            holder.id,
            holder.kind() == Kind.USER ? Optional.of(holder.name) : Optional.empty(),
            holder.tags,
            new Permissions(policies, own.limits())));
  }

  private static List<AttachedPolicy> inputPolicies(Call call) {
    var policies = new ArrayList<AttachedPolicy>();
    for (var text : call.list("PolicyInputList")) {
      var name = "PolicyInputList." + (policies.size() + 1);
      policies.add(
          new AttachedPolicy(name, "", IamResource.parsePolicy(PolicyKind.IDENTITY, text)));
    }
    return policies;
  }

  private static void simulate(Call call, Subject subject) {
    var boundaries = call.list("PermissionsBoundaryPolicyInputList");
    var limits =
        boundaries.isEmpty()
            ? subject.permissions().limits()
            : boundaries.stream()
                .map(text -> IamResource.parsePolicy(PolicyKind.IDENTITY, text))
                .map(policy ->
                    new Limit(Limit.Kind.BOUNDARY, "PermissionsBoundaryPolicyInputList.1", policy))
                .toList();
    var permissions = new Permissions(subject.permissions().policies(), limits);
    var account = call.caller().account();
    var callerArn = call.optional("CallerArn").orElse(subject.arn());
    var principal =
        new Principal.Authenticated(
            account,
            call.caller().displayName(),
            "",
            new KeyHolder(
                new Caller(
                    Set.of(account.value(), account.number()),
                    callerArn,
                    call.draft().base().storedName(callerArn),
                    Optional.empty()),
                subject.id(),
                subject.userName(),
                subject.tags(),
                Optional.empty(),
                Optional.of(permissions),
                call.caller().holder().controls()));
    var actions = call.list("ActionNames");
    if (actions.isEmpty()) {
      throw IamException.invalid("The parameter ActionNames is missing.");
    }
    var resources = call.list("ResourceArns");
    if (resources.isEmpty()) {
      resources = List.of("*");
    }
    if ((long) actions.size() * resources.size() > MAX_RESULTS) {
      throw IamException.limitExceeded(
          "A simulation can have up to " + MAX_RESULTS + " pairs of actions and resources.");
    }
    var bucket = bucket(call);
    var context = context(call);
    var results = new ArrayList<Result>();
    for (var action : actions) {
      for (var resource : resources) {
        results.add(result(call, principal, action, resource, bucket, context, results.size()));
      }
    }
    call.writePage(
        "EvaluationResults",
        results,
        each -> String.format(Locale.ROOT, "%04d", each.index()),
        Result::write);
  }

  /**
   * Returns the bucket with the resource policy of the call, if it has one. Without a resource
   * owner, it belongs to the caller's account.
   */
  private static Optional<BucketAccess> bucket(Call call) {
    var account = call.caller().account();
    var owner =
        call.optional("ResourceOwner")
            .map(arn ->
                Pattern.compile("arn:aws:iam::([0-9]+):root").matcher(arn).replaceFirst("$1"))
            .filter(number -> !number.equals(account.number()))
            .map(AccountId::new)
            .orElse(account);
    return call.optional("ResourcePolicy")
        .map(text -> resourcePolicy(call, text))
        .map(policy ->
            new BucketAccess(
                owner,
                Optional.of(policy),
                Optional.empty(),
                PublicAccessBlock.NONE,
                call.draft().base().accounts().controls(owner.value())));
  }

  private static Policy resourcePolicy(Call call, String text) {
    // Principals can be replaced only in a valid policy.
    var _ = IamResource.parsePolicy(PolicyKind.BUCKET, text);
    return IamResource.parsePolicy(
        PolicyKind.BUCKET, PrincipalText.replace(text, call.draft().base()::storedName));
  }

  /** Returns the values of condition keys in the call, by their names in lower case. */
  private static Map<String, List<String>> context(Call call) {
    var context = new TreeMap<String, List<String>>();
    for (int number = 1; ; number++) {
      var entry = "ContextEntries.member." + number;
      var key = call.optional(entry + ".ContextKeyName");
      if (key.isEmpty()) {
        return context;
      }
      context.put(Texts.lowerCase(key.get()), call.list(entry + ".ContextKeyValues"));
    }
  }

  private static Result result(
      Call call,
      Principal.Authenticated principal,
      String action,
      String resource,
      Optional<BucketAccess> bucket,
      Map<String, List<String>> context,
      int index) {
    var derived =
        new RequestConditionValues(
            ConditionSource.withoutBucket(
                principal, Headers.EMPTY, RequestOrigin.NOT_SENT, call.now()));
    var missing = new TreeSet<String>();
    var explanation =
        Authorizer.explain(
            new Authorizer.AccessRequest(
                principal,
                action,
                resource,
                bucket,
                Optional.empty(),
                key -> {
                  var values = context.containsKey(key) ? context.get(key) : derived.of(key);
                  if (values.isEmpty()) {
                    missing.add(key);
                  }
                  return values;
                }));
    var permissions = principal.holder().permissions().orElseThrow();
    Optional<Boolean> withinLimits =
        permissions.limits().isEmpty()
            ? Optional.empty()
            : Optional.of(
                permissions.isWithinLimits(
                    principal.caller(),
                    action,
                    resource,
                    key -> context.getOrDefault(key, derived.of(key))));
    return new Result(index, action, resource, explanation, missing, withinLimits);
  }

  /**
   * The decision about one action on one resource.
   *
   * @param missing the condition keys that policies test and the call does not contain
   * @param isWithinLimits empty without a permissions boundary
   */
  private record Result(
      int index,
      String action,
      String resource,
      Explanation explanation,
      Set<String> missing,
      Optional<Boolean> isWithinLimits) {
    static void write(XmlWriter xml, Result result) {
      result.write(xml);
    }

    private void write(XmlWriter xml) {
      boolean denied =
          explanation.decision() instanceof Authorizer.Decision.Deny(var isExplicit, var _)
              && isExplicit;
      boolean allowed = explanation.decision() instanceof Authorizer.Decision.Allow;
      xml.open("member")
          .text("EvalActionName", action)
          .text("EvalResourceName", resource)
          .text("EvalDecision", allowed ? "allowed" : denied ? "explicitDeny" : "implicitDeny")
          .open("MatchedStatements");
      for (var policy : explanation.policies()) {
        policy.statements().stream()
            .filter(each -> each.applies() && each.isDeny() == denied)
            .forEach(each -> writeSource(xml, policy));
      }
      xml.close("MatchedStatements").open("MissingContextValues");
      missing.forEach(key -> xml.text("member", key));
      xml.close("MissingContextValues");
      isWithinLimits.ifPresent(within ->
          xml.open("PermissionsBoundaryDecisionDetail")
              .text("AllowedByPermissionsBoundary", within)
              .close("PermissionsBoundaryDecisionDetail"));
      xml.close("member");
    }

    private static void writeSource(XmlWriter xml, Explanation.Considered policy) {
      xml.open("member")
          .text("SourcePolicyId", policy.name())
          .text("SourcePolicyType", type(policy))
          .close("member");
    }

    private static String type(Explanation.Considered policy) {
      if (policy.name().startsWith(BuiltInPolicies.PREFIX)) {
        return "aws-managed";
      }
      if (policy.name().startsWith("arn:")) {
        return "user-managed";
      }
      int slash = policy.holder().indexOf('/');
      return slash < 0 ? "none" : policy.holder().substring(0, slash);
    }
  }
}
