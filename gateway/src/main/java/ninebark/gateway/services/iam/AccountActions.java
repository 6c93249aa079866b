package ninebark.gateway.services.iam;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import ninebark.gateway.access.identities.IamResource;
import ninebark.gateway.access.identities.IamResource.Group;
import ninebark.gateway.access.identities.IamResource.IamIdentity;
import ninebark.gateway.access.identities.IamResource.Kind;
import ninebark.gateway.access.identities.IamResource.ManagedPolicy;
import ninebark.gateway.access.identities.IamResource.Role;
import ninebark.gateway.access.identities.IamResource.User;
import ninebark.gateway.services.iam.Call.Action;
import ninebark.storagenode.text.Texts;

/** The actions of IAM that report about a whole account. */
final class AccountActions {
  private static final String LOCAL_POLICIES = "LocalManagedPolicy";
  private static final String BUILT_IN_POLICIES = "AWSManagedPolicy";

  /** The lists in the order of the response. */
  private static final List<String> DETAILS =
      List.of("UserDetailList", "GroupDetailList", "RoleDetailList", "Policies");

  private AccountActions() {}

  /** Adds the actions by their names. */
  static void addTo(Map<String, Action> actions) {
    actions.put("GetAccountSummary", AccountActions::summarize);
    actions.put("GetAccountAuthorizationDetails", AccountActions::describe);
  }

  private static void summarize(Call call) {
    var draft = call.draft();
    var summary = new LinkedHashMap<String, Integer>();
    summary.put("Users", draft.list(Kind.USER).size());
    summary.put("Groups", draft.list(Kind.GROUP).size());
    summary.put("Roles", draft.list(Kind.ROLE).size());
    summary.put("Policies", draft.list(Kind.POLICY).size());
    summary.put("Providers", draft.list(Kind.PROVIDER).size());
    summary.put("MFADevices", draft.list(Kind.MFA).size());
    summary.put(
        "MFADevicesInUse",
        (int)
            draft.list(Kind.MFA).stream()
                .filter(each -> !((IamResource.MfaDevice) each).userId.isEmpty())
                .count());
    // Root users have no devices.
    summary.put("AccountMFAEnabled", 0);
    summary.put("AccessKeysPerUserQuota", IdentityActions.MAX_KEYS);
    summary.put("AttachedPoliciesPerUserQuota", IdentityActions.MAX_ATTACHED_POLICIES);
    summary.put("AttachedPoliciesPerGroupQuota", IdentityActions.MAX_ATTACHED_POLICIES);
    summary.put("AttachedPoliciesPerRoleQuota", IdentityActions.MAX_ATTACHED_POLICIES);
    summary.put("AssumeRolePolicySizeQuota", IdentityActions.MAX_TRUST_CHARACTERS);
    for (var kind : List.of(Kind.USER, Kind.GROUP, Kind.ROLE)) {
      summary.put(kind.label + "PolicySizeQuota", IdentityActions.MAX_INLINE_CHARACTERS);
    }
    summary.put("PolicySizeQuota", PolicyActions.MAX_CHARACTERS);
    summary.put("VersionsPerPolicyQuota", PolicyActions.MAX_VERSIONS);
    var xml = call.response().open("SummaryMap");
    summary.forEach(
        (key, value) -> xml.open("entry").text("key", key).text("value", value).close("entry"));
    xml.close("SummaryMap");
  }

  /** An identity or policy and the list that contains it. */
  private record Entry(String element, String filter, IamResource resource) {
    /** Returns a text by which pages are sorted. */
    String position() {
      return DETAILS.indexOf(element) + filter + "/" + resource.name;
    }
  }

  private static void describe(Call call) {
    var filters = call.list("Filter");
    var all = new ArrayList<Entry>();
    for (var kind : List.of(Kind.USER, Kind.GROUP, Kind.ROLE)) {
      for (var each : call.draft().list(kind)) {
        all.add(new Entry(kind.label + "DetailList", kind.label, each));
      }
    }
    for (var each : call.draft().list(Kind.POLICY)) {
      all.add(new Entry("Policies", LOCAL_POLICIES, each));
    }
    for (var each : PolicyActions.builtIn()) {
      all.add(new Entry("Policies", BUILT_IN_POLICIES, each));
    }
    all.removeIf(entry -> !filters.isEmpty() && !filters.contains(entry.filter()));
    var page = call.page(all, Entry::position);
    var usage = PolicyActions.Usage.of(call);
    for (var element : DETAILS) {
      call.response().open(element);
      for (var entry : page.entries()) {
        if (entry.element().equals(element)) {
          if (entry.resource() instanceof IamIdentity identity) {
            writeIdentity(call, identity);
          } else {
            PolicyActions.writeDetails(call, (ManagedPolicy) entry.resource(), usage);
          }
        }
      }
      call.response().close(element);
    }
    call.writeNext(page);
  }

  private static void writeIdentity(Call call, IamIdentity identity) {
    var xml = call.response().open("member");
    IdentityActions.writeAttributes(call, identity);
    switch (identity) {
      case User user -> {
        xml.open("GroupList");
        call.draft().list(Kind.GROUP).stream()
            .filter(group -> user.groups.contains(Texts.lowerCase(group.name)))
            .forEach(group -> xml.text("member", group.name));
        xml.close("GroupList");
      }
      case Role _ -> xml.open("InstanceProfileList").close("InstanceProfileList");
      case Group _ -> {}
    }
    var policies = identity.kind().label + "PolicyList";
    xml.open(policies);
    identity.policies.forEach((name, text) -> {
      xml.open("member").text("PolicyName", name);
      call.writePolicy("PolicyDocument", text);
      xml.close("member");
    });
    xml.close(policies).open("AttachedManagedPolicies");
    identity.attachedPolicies.forEach(arn -> IdentityActions.writeAttachedPolicy(xml, arn));
    xml.close("AttachedManagedPolicies").close("member");
  }
}
