package ninebark.gateway.services.iam;

import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import ninebark.gateway.access.identities.BuiltInPolicies;
import ninebark.gateway.access.identities.IamException;
import ninebark.gateway.access.identities.IamResource.Kind;
import ninebark.gateway.access.identities.IamResource.ManagedPolicy;
import ninebark.gateway.access.identities.IamResource.Version;
import ninebark.gateway.access.identities.Ids;
import ninebark.gateway.access.policy.PolicyKind;
import ninebark.gateway.services.iam.Call.Action;
import ninebark.storagenode.text.Texts;

/** The actions of IAM on managed policies. */
final class PolicyActions {
  static final int MAX_CHARACTERS = 6_144;
  static final int MAX_VERSIONS = 5;

  private PolicyActions() {}

  /** Adds the actions by their names. */
  static void addTo(Map<String, Action> actions) {
    actions.put("CreatePolicy", PolicyActions::create);
    actions.put("GetPolicy", call -> write(call, "Policy", find(call), Usage.of(call)));
    actions.put("ListPolicies", PolicyActions::list);
    actions.put("DeletePolicy", PolicyActions::delete);
    actions.put("CreatePolicyVersion", PolicyActions::createVersion);
    actions.put(
        "GetPolicyVersion",
        call -> writeVersion(call, "PolicyVersion", find(call), versionNumber(call, find(call))));
    actions.put(
        "ListPolicyVersions",
        call -> {
          var policy = find(call);
          call.writePage(
              "Versions",
              List.copyOf(policy.versions.keySet()),
              number -> String.format(Locale.ROOT, "v%05d", number),
              (_, number) -> writeVersion(call, "member", policy, number));
        });
    actions.put(
        "DeletePolicyVersion",
        call -> {
          var policy = edit(call);
          int number = versionNumber(call, policy);
          if (number == policy.defaultVersion) {
            throw IamException.deleteConflict("Cannot delete the default version of a policy.");
          }
          policy.versions.remove(number);
        });
    actions.put(
        "SetDefaultPolicyVersion",
        call -> {
          var policy = edit(call);
          policy.defaultVersion = versionNumber(call, policy);
          policy.updated = call.now();
        });
    actions.put("TagPolicy", call -> call.addTags(edit(call).tags));
    actions.put("UntagPolicy", call -> call.list("TagKeys").forEach(edit(call).tags::remove));
    actions.put(
        "ListPolicyTags",
        call -> {
          call.writeTags(find(call).tags);
          call.response().text("IsTruncated", false);
        });
    actions.put("ListEntitiesForPolicy", PolicyActions::listHolders);
  }

  private static void create(Call call) {
    var policy = new ManagedPolicy();
    policy.name = call.name(Kind.POLICY);
    if (call.draft().has(Kind.POLICY, policy.name)) {
      throw IamException.exists("A policy called " + policy.name + " already exists.");
    }
    policy.path = call.path("Path");
    policy.id = Ids.unique(Kind.POLICY);
    policy.created = call.now();
    policy.updated = call.now();
    policy.description = call.optional("Description").orElse("");
    call.addTags(policy.tags);
    policy.versions.put(1, newVersion(call));
    call.draft().add(policy);
    write(call, "Policy", policy, Usage.of(call));
  }

  private static Version newVersion(Call call) {
    return new Version(
        call.policy("PolicyDocument", PolicyKind.IDENTITY, MAX_CHARACTERS), call.now(), "");
  }

  /** Returns the policy with the ARN of the call: one of this account, or a built-in one. */
  private static ManagedPolicy find(Call call) {
    var arn = call.required("PolicyArn");
    var builtIn = BuiltInPolicies.document(arn);
    if (builtIn.isPresent()) {
      return builtIn(arn.substring(BuiltInPolicies.PREFIX.length()), builtIn.get());
    }
    var name = arn.substring(arn.lastIndexOf('/') + 1);
    if (call.draft().has(Kind.POLICY, name)
        && call.draft().get(Kind.POLICY, name).arn(call.draft().account()).equals(arn)) {
      return (ManagedPolicy) call.draft().get(Kind.POLICY, name);
    }
    throw IamException.noSuchEntity("Policy " + arn + " was not found.");
  }

  /** Returns the policies that exist in every account. */
  static List<ManagedPolicy> builtIn() {
    return BuiltInPolicies.all().entrySet().stream()
        .map(each -> builtIn(each.getKey(), each.getValue()))
        .toList();
  }

  private static ManagedPolicy builtIn(String name, String document) {
    var policy = new ManagedPolicy();
    policy.name = name;
    policy.id = "ANPA" + Texts.upperCase(name);
    policy.versions.put(1, new Version(document, Instant.EPOCH, ""));
    return policy;
  }

  private static ManagedPolicy edit(Call call) {
    var policy = find(call);
    if (BuiltInPolicies.document(call.required("PolicyArn")).isPresent()) {
      throw new IamException(403, "AccessDenied", "Policies of AWS cannot be changed.");
    }
    return (ManagedPolicy) call.draft().edit(Kind.POLICY, policy.name);
  }

  private static void delete(Call call) {
    var policy = edit(call);
    if (policy.versions.size() > 1
        || !call.draft().holdersOf(call.required("PolicyArn")).isEmpty()) {
      throw IamException.deleteConflict(
          "Cannot delete a policy that is attached or has several versions.");
    }
    call.draft().delete(Kind.POLICY, policy.name);
  }

  private static void createVersion(Call call) {
    var policy = edit(call);
    if (policy.versions.size() >= MAX_VERSIONS) {
      throw IamException.limitExceeded(
          "A managed policy can have up to "
              + MAX_VERSIONS
              + " versions. Before you create a new version, you must delete an existing version.");
    }
    int number = ++policy.lastVersion;
    policy.versions.put(number, newVersion(call));
    if (call.optional("SetAsDefault").orElse("").equals("true")) {
      policy.defaultVersion = number;
    }
    policy.updated = call.now();
    writeVersion(call, "PolicyVersion", policy, number);
  }

  private static int versionNumber(Call call, ManagedPolicy policy) {
    var id = call.required("VersionId");
    return policy.versions.keySet().stream()
        .filter(number -> id.equals("v" + number))
        .findFirst()
        .orElseThrow(() -> IamException.noSuchEntity("Policy version " + id + " does not exist."));
  }

  private static void listHolders(Call call) {
    var xml = call.response();
    var holders = call.draft().holdersOf(call.required("PolicyArn"));
    for (var kind : List.of(Kind.GROUP, Kind.USER, Kind.ROLE)) {
      xml.open("Policy" + kind.label + "s");
      for (var holder : holders) {
        if (holder.kind() == kind) {
          xml.open("member")
              .text(kind.label + "Name", holder.name)
              .text(kind.label + "Id", holder.id)
              .close("member");
        }
      }
      xml.close("Policy" + kind.label + "s");
    }
    xml.text("IsTruncated", false);
  }

  private static void list(Call call) {
    var scope = call.optional("Scope").orElse("All");
    var all = new ArrayList<ManagedPolicy>();
    if (!scope.equals("AWS")) {
      call.draft().list(Kind.POLICY).forEach(policy -> all.add((ManagedPolicy) policy));
    }
    if (!scope.equals("Local")) {
      all.addAll(builtIn());
    }
    var usage = Usage.of(call);
    var filter = call.optional("PolicyUsageFilter");
    if (filter.isPresent() || call.optional("OnlyAttached").orElse("").equals("true")) {
      var used =
          filter.equals(Optional.of("PermissionsBoundary")) ? usage.boundaries : usage.attachments;
      all.removeIf(policy -> !used.containsKey(arn(call, policy)));
    }
    all.removeIf(policy -> !policy.path.startsWith(call.optional("PathPrefix").orElse("/")));
    call.writePage(
        "Policies",
        all,
        policy -> policy.name,
        (_, policy) -> write(call, "member", policy, usage));
  }

  private static void write(Call call, String element, ManagedPolicy policy, Usage usage) {
    call.response().open(element);
    writeAttributes(call, policy, usage);
    call.response().close(element);
  }

  /** Writes a policy with the documents of all its versions. */
  static void writeDetails(Call call, ManagedPolicy policy, Usage usage) {
    var xml = call.response().open("member");
    writeAttributes(call, policy, usage);
    xml.open("PolicyVersionList");
    policy.versions.keySet().forEach(number -> writeVersion(call, "member", policy, number));
    xml.close("PolicyVersionList").close("member");
  }

  private static String arn(Call call, ManagedPolicy policy) {
    boolean builtIn = policy.created.equals(Instant.EPOCH);
    return builtIn ? BuiltInPolicies.PREFIX + policy.name : policy.arn(call.draft().account());
  }

  /** The numbers of users, groups and roles that use each policy, by its ARN. */
  record Usage(Map<String, Integer> attachments, Map<String, Integer> boundaries) {
    static Usage of(Call call) {
      var usage = new Usage(new HashMap<>(), new HashMap<>());
      for (var holder : call.draft().identities()) {
        holder.attachedPolicies.forEach(arn -> usage.attachments.merge(arn, 1, Integer::sum));
        usage.boundaries.merge(holder.boundary, 1, Integer::sum);
      }
      return usage;
    }
  }

  private static void writeAttributes(Call call, ManagedPolicy policy, Usage usage) {
    var arn = arn(call, policy);
    call.response()
        .text("PolicyName", policy.name)
        .text("PolicyId", policy.id)
        .text("Arn", arn)
        .text("Path", policy.path)
        .text("DefaultVersionId", "v" + policy.defaultVersion)
        .text("AttachmentCount", usage.attachments.getOrDefault(arn, 0))
        .text("PermissionsBoundaryUsageCount", usage.boundaries.getOrDefault(arn, 0))
        .text("IsAttachable", true)
        .text("Description", policy.description);
    call.writeTime("CreateDate", policy.created);
    call.writeTime("UpdateDate", policy.updated);
    call.writeTags(policy.tags);
  }

  private static void writeVersion(Call call, String element, ManagedPolicy policy, int number) {
    var version = policy.versions.get(number);
    call.response()
        .open(element)
        .text("VersionId", "v" + number)
        .text("IsDefaultVersion", number == policy.defaultVersion);
    call.writePolicy("Document", version.document());
    call.writeTime("CreateDate", version.created());
    call.response().close(element);
  }
}
