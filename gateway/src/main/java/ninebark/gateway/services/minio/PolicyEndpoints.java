package ninebark.gateway.services.minio;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import ninebark.gateway.access.identities.IamException;
import ninebark.gateway.access.identities.IamResource;
import ninebark.gateway.access.identities.IamResource.Group;
import ninebark.gateway.access.identities.IamResource.IamIdentity;
import ninebark.gateway.access.identities.IamResource.Kind;
import ninebark.gateway.access.identities.IamResource.ManagedPolicy;
import ninebark.gateway.access.identities.IamResource.User;
import ninebark.gateway.access.policy.MinioPolicy;
import ninebark.gateway.access.policy.Policy;
import ninebark.gateway.access.policy.PolicyKind;
import ninebark.gateway.s3.S3Response;
import ninebark.gateway.services.minio.MinioCall.Endpoint;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** The calls behind {@code mc admin policy}. */
final class PolicyEndpoints {
  private PolicyEndpoints() {}

  /** Adds the endpoints by method and name. */
  static void addTo(Map<String, Endpoint> endpoints) {
    endpoints.put("GET list-canned-policies", PolicyEndpoints::list);
    endpoints.put("GET info-canned-policy", PolicyEndpoints::describe);
    endpoints.put("PUT add-canned-policy", PolicyEndpoints::put);
    endpoints.put("DELETE remove-canned-policy", PolicyEndpoints::remove);
    endpoints.put("PUT set-user-or-group-policy", PolicyEndpoints::replaceAttached);
    endpoints.put("POST idp/builtin/policy/attach", call -> changeAttached(call, true));
    endpoints.put("POST idp/builtin/policy/detach", call -> changeAttached(call, false));
    endpoints.put("GET idp/builtin/policy-entities", PolicyEndpoints::listHolders);
  }

  static JsonNode document(String policy) {
    return MinioCall.parse(policy.getBytes(StandardCharsets.UTF_8));
  }

  private static S3Response list(MinioCall call) throws IOException {
    return MinioCall.response(
        call.change(minioUsers -> {
          call.authorize("iam:ListPolicies", "*");
          var all = MinioCall.object();
          minioUsers.policies().forEach((name, text) -> all.set(name, document(text)));
          return all;
        }));
  }

  private static S3Response describe(MinioCall call) throws IOException {
    var name = call.required("name");
    return MinioCall.response(
        call.change(minioUsers -> {
          call.authorize("iam:GetPolicy", minioUsers.arn(Kind.POLICY, name));
          var text = minioUsers.policies().get(name);
          if (text == null) {
            throw MinioUsers.noSuchPolicy(name);
          }
          if (!call.optional("v").orElse("").equals("2")) {
            return document(text);
          }
          var described = MinioCall.object().put("PolicyName", name);
          described.set("Policy", document(text));
          if (minioUsers.draft().has(Kind.POLICY, name)) {
            var policy = (ManagedPolicy) minioUsers.draft().get(Kind.POLICY, name);
            described.put("CreateDate", policy.created.toString());
            described.put("UpdateDate", policy.updated.toString());
          }
          return described;
        }));
  }

  /** Adds a policy, or replaces the document of an existing one. */
  private static S3Response put(MinioCall call) throws IOException {
    var name = call.required("name");

    return call.change(minioUsers -> {
      var arn = minioUsers.arn(Kind.POLICY, name);
      if (minioUsers.draft().has(Kind.POLICY, name)) {
        call.authorize("iam:CreatePolicyVersion", arn);
      } else {
        call.authorize("iam:CreatePolicy", arn);
        minioUsers.draft().add(new ManagedPolicy(), name, call.now());
      }
      var given = call.json();
      var document = MinioPolicy.translate(given, _ -> {}).toString();
      var _ = Policy.parse(PolicyKind.IDENTITY, document);
      var policy = (ManagedPolicy) minioUsers.draft().edit(Kind.POLICY, name);
      policy.replaceDocument(document, given.toString(), call.now());
      return S3Response.ok();
    });
  }

  private static S3Response remove(MinioCall call) throws IOException {
    var name = call.required("name");
    return call.change(minioUsers -> {
      var arn = minioUsers.policyArn(name);
      call.authorize("iam:DeletePolicy", arn);
      if (!minioUsers.draft().has(Kind.POLICY, name)) {
        throw new IamException(
            403, "AccessDenied", "The policy " + name + " exists in every store.");
      }
      if (!minioUsers.draft().holdersOf(arn).isEmpty()) {
        throw new IamException(
            400, "XMinioAdminPolicyInUse", "The policy is attached to a user or group.");
      }
      minioUsers.draft().delete(Kind.POLICY, name);
      return S3Response.ok();
    });
  }

  /** The user or group whose policies a call changes. */
  private record Target(MinioCall call, MinioUsers minioUsers, String name, boolean isGroup) {
    /**
     * Requires the right to attach or detach each of the policies.
     *
     * @param verb {@code Attach} or {@code Detach}
     */
    void authorize(String verb, Collection<String> arns) {
      var holder =
          isGroup
              ? minioUsers.arn(Kind.GROUP, name)
              : minioUsers
                  .find(name)
                  .map(minioUsers::arn)
                  .orElseGet(() -> minioUsers.arn(Kind.USER, name));
      var action = "iam:" + verb + (isGroup ? "Group" : "User") + "Policy";
      var access = call.identities().access(action, holder);
      if (arns.isEmpty()) {
        call.authorize(access);
      }
      arns.forEach(arn -> call.authorize(access.withPolicy(arn)));
    }

    /** Returns the draft's own copy. */
    IamIdentity edit() {
      return isGroup
          ? (Group) minioUsers.draft().edit(Kind.GROUP, minioUsers.existingGroup(name).name)
          : minioUsers.edit(minioUsers.find(name).orElseThrow(() -> MinioUsers.noSuchUser(name)));
    }
  }

  /** Attaches the given policies and detaches all others, as clients from before 2023 request. */
  private static S3Response replaceAttached(MinioCall call) throws IOException {
    var names = List.of(call.optional("policyName").orElse("").split(","));
    boolean isGroup = call.optional("isGroup").orElse("").equals("true");
    return call.change(minioUsers -> {
      var target = new Target(call, minioUsers, call.required("userOrGroup"), isGroup);
      var policies =
          new TreeSet<>(
              names.stream()
                  .map(String::strip)
                  .filter(each -> !each.isEmpty())
                  .map(minioUsers::policyArn)
                  .toList());
      target.authorize("Attach", policies);
      var holder = target.edit();
      var detached = new TreeSet<>(holder.attachedPolicies);
      detached.removeAll(policies);
      if (!detached.isEmpty()) {
        target.authorize("Detach", detached);
      }
      holder.attachedPolicies = policies;
      return S3Response.ok();
    });
  }

  private static S3Response changeAttached(MinioCall call, boolean isAttach) throws IOException {
    var verb = isAttach ? "Attach" : "Detach";
    call.refuseWithoutAny("iam:" + verb + "UserPolicy", "iam:" + verb + "GroupPolicy");
    var given = call.secretJson();
    var policies = given.path("policies").valueStream().map(each -> each.asString("")).toList();
    var group = given.path("group").asString("");
    return call.secretResponse(
        call.change(minioUsers -> {
          var user = given.path("user").asString("");
          var target =
              new Target(call, minioUsers, group.isEmpty() ? user : group, !group.isEmpty());
          target.authorize(verb, policies.stream().map(minioUsers::policyArn).toList());
          var holder = target.edit();
          var changed = new ArrayList<String>();
          for (var policy : policies) {
            var arn = minioUsers.policyArn(policy);
            if (isAttach ? holder.attachedPolicies.add(arn) : holder.attachedPolicies.remove(arn)) {
              changed.add(policy);
            }
          }
          if (changed.isEmpty()) {
            throw new IamException(
                400,
                "XMinioAdminPolicyChangeAlreadyApplied",
                "The specified policy change is already in effect.");
          }
          var result = MinioCall.object();
          changed.forEach(result.putArray(isAttach ? "policiesAttached" : "policiesDetached")::add);
          return result.put("updatedAt", call.now().toString());
        }));
  }

  /** Lists which users and groups have which policies: all, or those that the call names. */
  private static S3Response listHolders(MinioCall call) throws IOException {
    var users = call.all("user");
    var groups = call.all("group");
    var policies = call.all("policy");
    boolean isAll = users.isEmpty() && groups.isEmpty() && policies.isEmpty();
    return call.secretResponse(
        call.change(minioUsers -> {
          call.authorize("iam:ListEntitiesForPolicy", "*");
          var result = MinioCall.object().put("timestamp", call.now().toString());
          for (var user : minioUsers.users()) {
            if (isAll ? !user.attachedPolicies.isEmpty() : users.contains(user.name)) {
              result.withArray("userMappings").add(describe(minioUsers, user));
            }
          }
          for (var group : minioUsers.draft().list(Kind.GROUP)) {
            if (isAll ? !((Group) group).attachedPolicies.isEmpty() : groups.contains(group.name)) {
              result.withArray("groupMappings").add(describe((Group) group));
            }
          }
          for (var name : isAll ? minioUsers.policies().keySet() : policies) {
            var holders = minioUsers.draft().holdersOf(minioUsers.policyArn(name));
            if (!holders.isEmpty()) {
              result.withArray("policyMappings").add(describe(name, holders));
            }
          }
          return result;
        }));
  }

  private static ObjectNode describe(MinioUsers minioUsers, User user) {
    var described = MinioCall.object().put("user", user.name);
    addAll(described, "policies", MinioUsers.policyNames(user));
    for (var group : minioUsers.groupsOf(user)) {
      described
          .withArray("memberOfMappings")
          .add(describe((Group) minioUsers.draft().get(Kind.GROUP, group)));
    }
    return described;
  }

  private static ObjectNode describe(Group group) {
    var described = MinioCall.object().put("group", group.name);
    addAll(described, "policies", MinioUsers.policyNames(group));
    return described;
  }

  private static ObjectNode describe(String policy, List<IamIdentity> holders) {
    var described = MinioCall.object().put("policy", policy);
    addAll(described, "users", names(holders, User.class));
    addAll(described, "groups", names(holders, Group.class));
    return described;
  }

  private static List<String> names(List<IamIdentity> holders, Class<? extends IamResource> kind) {
    return holders.stream().filter(kind::isInstance).map(holder -> holder.name).toList();
  }

  private static void addAll(ObjectNode to, String name, Collection<String> values) {
    values.forEach(to.putArray(name)::add);
  }
}
