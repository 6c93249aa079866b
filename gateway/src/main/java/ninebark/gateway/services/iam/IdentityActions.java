package ninebark.gateway.services.iam;

import com.google.re2j.Pattern;
import java.util.List;
import java.util.Map;
import java.util.Set;
import ninebark.gateway.access.identities.BuiltInPolicies;
import ninebark.gateway.access.identities.IamException;
import ninebark.gateway.access.identities.IamResource;
import ninebark.gateway.access.identities.IamResource.Group;
import ninebark.gateway.access.identities.IamResource.IamIdentity;
import ninebark.gateway.access.identities.IamResource.KeyLimits;
import ninebark.gateway.access.identities.IamResource.KeyUse;
import ninebark.gateway.access.identities.IamResource.Kind;
import ninebark.gateway.access.identities.IamResource.Role;
import ninebark.gateway.access.identities.IamResource.User;
import ninebark.gateway.access.identities.IamResource.UserKey;
import ninebark.gateway.access.identities.Ids;
import ninebark.gateway.access.policy.PolicyKind;
import ninebark.gateway.access.policy.PrincipalText;
import ninebark.gateway.http.xml.XmlWriter;
import ninebark.gateway.services.iam.Call.Action;
import ninebark.storagenode.text.Texts;

/**
 * The actions of IAM on users, groups and roles. Most exist for all three kinds and differ only in
 * their names.
 *
 * @see <a
 *     href="https://docs.aws.amazon.com/IAM/latest/APIReference/API_Operations.html">Actions</a>
 */
final class IdentityActions {
  static final int MAX_KEYS = 2;
  static final int MAX_ATTACHED_POLICIES = 10;
  static final int MAX_INLINE_CHARACTERS = 10_240;
  static final int MAX_TRUST_CHARACTERS = 4_096;
  private static final int MIN_SESSION_SECONDS = 3_600;
  static final int MAX_SESSION_SECONDS = 43_200;

  /** Stands for the service and the region of a key that was never used. */
  private static final String UNUSED = "N/A";

  private IdentityActions() {}

  /** Adds the actions by their names. */
  static void addTo(Map<String, Action> actions) {
    for (var kind : List.of(Kind.USER, Kind.GROUP, Kind.ROLE)) {
      addTo(actions, kind, kind.label);
    }
    actions.put("CreateUser", call -> create(call, new User()));
    actions.put("CreateGroup", call -> create(call, new Group()));
    actions.put("CreateRole", IdentityActions::createRole);
    actions.put("UpdateUser", call -> rename(call, Kind.USER));
    actions.put("UpdateGroup", call -> rename(call, Kind.GROUP));
    actions.put("UpdateRole", IdentityActions::updateRole);
    actions.put("UpdateRoleDescription", IdentityActions::updateRole);
    actions.put(
        "UpdateAssumeRolePolicy",
        call ->
            ((Role) call.draft().edit(Kind.ROLE, call.name(Kind.ROLE))).trustPolicy =
                trustPolicy(call, "PolicyDocument"));
    actions.put("GetGroup", IdentityActions::getGroup);
    actions.put("AddUserToGroup", call -> groupsOfUser(call).add(existingGroup(call)));
    actions.put(
        "RemoveUserFromGroup",
        call -> {
          if (!groupsOfUser(call).remove(existingGroup(call))) {
            throw IamException.noSuchEntity("The user is not in the group.");
          }
        });
    actions.put(
        "ListGroupsForUser",
        call -> {
          var groups = user(call).groups;
          writeAll(
              call,
              "Groups",
              call.draft().list(Kind.GROUP).stream()
                  .filter(group -> groups.contains(lower(group.name)))
                  .toList());
        });
    actions.put("CreateAccessKey", IdentityActions::createKey);
    actions.put("ListAccessKeys", IdentityActions::listKeys);
    actions.put(
        "UpdateAccessKey",
        call -> {
          var status = call.required("Status");
          if (!status.equals("Active") && !status.equals("Inactive")) {
            throw IamException.invalid("Status must be Active or Inactive.");
          }
          var keys = editedKeys(call);
          int at = indexOfKey(call, keys);
          keys.set(at, keys.get(at).withActive(status.equals("Active")));
        });
    actions.put(
        "DeleteAccessKey",
        call -> {
          var keys = editedKeys(call);
          keys.remove(indexOfKey(call, keys));
        });
    actions.put("GetAccessKeyLastUsed", IdentityActions::getKeyLastUsed);
    actions.put("GetUser", IdentityActions::getUser);
    // Tools ask for these before they delete a user or role. The store has none.
    addEmptyList(actions, "ListInstanceProfilesForRole", "InstanceProfiles");
    addEmptyList(actions, "ListSSHPublicKeys", "SSHPublicKeys");
    addEmptyList(actions, "ListSigningCertificates", "Certificates");
    addEmptyList(actions, "ListServiceSpecificCredentials", "ServiceSpecificCredentials");
    addEmptyList(actions, "ListAccountAliases", "AccountAliases");
    for (var name : List.of("GetLoginProfile", "DeleteLoginProfile")) {
      actions.put(
          name,
          call -> {
            throw IamException.noSuchEntity(
                "Login Profile for User " + user(call).name + " cannot be found.");
          });
    }
  }

  private static void addTo(Map<String, Action> actions, Kind kind, String label) {
    actions.put("Get" + label, call -> write(call, label, holder(call, kind)));
    actions.put(
        "List" + label + "s",
        call -> {
          var prefix = call.optional("PathPrefix").orElse("/");
          writeAll(
              call,
              label + "s",
              call.draft().list(kind).stream()
                  .filter(each -> each.path.startsWith(prefix))
                  .toList());
        });
    actions.put("Delete" + label, call -> delete(call, kind));
    actions.put(
        "Put" + label + "Policy",
        call ->
            edited(call, kind)
                .policies
                .put(
                    policyName(call),
                    call.policy("PolicyDocument", PolicyKind.IDENTITY, MAX_INLINE_CHARACTERS)));
    actions.put("Get" + label + "Policy", call -> getInlinePolicy(call, kind));
    actions.put(
        "Delete" + label + "Policy",
        call -> {
          if (edited(call, kind).policies.remove(policyName(call)) == null) {
            throw noSuchPolicy(policyName(call));
          }
        });
    actions.put(
        "List" + label + "Policies",
        call ->
            call.writePage(
                "PolicyNames",
                List.copyOf(holder(call, kind).policies.keySet()),
                name -> name,
                (xml, name) -> xml.text("member", name)));
    actions.put("Attach" + label + "Policy", call -> attach(call, kind));
    actions.put(
        "Detach" + label + "Policy",
        call -> {
          var arn = call.required("PolicyArn");
          if (!edited(call, kind).attachedPolicies.remove(arn)) {
            throw noSuchPolicy(arn);
          }
        });
    actions.put(
        "ListAttached" + label + "Policies",
        call ->
            call.writePage(
                "AttachedPolicies",
                List.copyOf(holder(call, kind).attachedPolicies),
                IdentityActions::lastName,
                IdentityActions::writeAttachedPolicy));
    if (kind != Kind.GROUP) {
      actions.put(
          "Put" + label + "PermissionsBoundary",
          call -> edited(call, kind).boundary = existingPolicy(call, "PermissionsBoundary"));
      actions.put(
          "Delete" + label + "PermissionsBoundary", call -> edited(call, kind).boundary = "");
      actions.put("Tag" + label, call -> call.addTags(edited(call, kind).tags));
      actions.put(
          "Untag" + label, call -> call.list("TagKeys").forEach(edited(call, kind).tags::remove));
      actions.put(
          "List" + label + "Tags",
          call -> {
            call.writeTags(holder(call, kind).tags);
            call.response().text("IsTruncated", false);
          });
    }
  }

  static void writeAttachedPolicy(XmlWriter xml, String arn) {
    xml.open("member").text("PolicyName", lastName(arn)).text("PolicyArn", arn).close("member");
  }

  private static void addEmptyList(Map<String, Action> actions, String name, String element) {
    actions.put(
        name, call -> call.response().open(element).close(element).text("IsTruncated", false));
  }

  private static String lower(String text) {
    return Texts.lowerCase(text);
  }

  private static String lastName(String arn) {
    return arn.substring(arn.lastIndexOf('/') + 1);
  }

  private static IamIdentity holder(Call call, Kind kind) {
    return (IamIdentity) call.draft().get(kind, call.name(kind));
  }

  private static IamIdentity edited(Call call, Kind kind) {
    return (IamIdentity) call.draft().edit(kind, call.name(kind));
  }

  private static User user(Call call) {
    return (User) holder(call, Kind.USER);
  }

  private static User editedUser(Call call) {
    return (User) edited(call, Kind.USER);
  }

  /** Returns a user; without a name, the caller. The root user has no name. */
  private static void getUser(Call call) {
    var caller = call.caller().caller();
    if (call.optional("UserName").isEmpty() && caller.isRootUser()) {
      call.response()
          .open("User")
          .text("UserId", call.draft().account())
          .text("Arn", caller.arn())
          .close("User");
    } else {
      write(call, Kind.USER.label, user(call));
    }
  }

  private static void create(Call call, IamIdentity created) {
    var kind = created.kind();
    created.name = call.name(kind);
    if (call.draft().has(kind, created.name)) {
      throw IamException.exists(kind.label + " with name " + created.name + " already exists.");
    }
    created.path = call.path("Path");
    created.id = Ids.unique(kind);
    created.created = call.now();
    if (kind != Kind.GROUP) {
      call.addTags(created.tags);
      if (call.optional("PermissionsBoundary").isPresent()) {
        created.boundary = existingPolicy(call, "PermissionsBoundary");
      }
    }
    call.draft().add(created);
    write(call, kind.label, created);
  }

  private static void createRole(Call call) {
    var role = new Role();
    role.trustPolicy = trustPolicy(call, "AssumeRolePolicyDocument");
    setRoleAttributes(call, role);
    create(call, role);
  }

  /** Returns a trust policy as it is stored: with unique ids instead of ARNs. */
  private static String trustPolicy(Call call, String parameter) {
    var identities = call.draft().base();
    return PrincipalText.replace(
        call.policy(parameter, PolicyKind.TRUST, MAX_TRUST_CHARACTERS),
        name -> {
          var stored = identities.storedName(name);
          if (stored.equals(name) && Pattern.matches("arn:aws:iam::[0-9]+:(user|role)/.*", name)) {
            throw new IamException(
                400,
                "MalformedPolicyDocument",
                "Invalid principal in policy: \"AWS\":\"" + name + "\"");
          }
          return stored;
        });
  }

  private static void updateRole(Call call) {
    var role = (Role) edited(call, Kind.ROLE);
    setRoleAttributes(call, role);
    write(call, "Role", role);
  }

  private static void setRoleAttributes(Call call, Role role) {
    role.description = call.parameters().first("Description").orElse(role.description);
    role.maxSessionSeconds =
        call.number(
            "MaxSessionDuration", role.maxSessionSeconds, MIN_SESSION_SECONDS, MAX_SESSION_SECONDS);
  }

  private static void rename(Call call, Kind kind) {
    var before = holder(call, kind);
    var renamed = edited(call, kind);
    renamed.path = call.optional("NewPath").isPresent() ? call.path("NewPath") : renamed.path;
    var parameter = "New" + kind.label + "Name";
    var name = call.validName(parameter, call.optional(parameter).orElse(before.name));
    if (name.equals(before.name)) {
      return;
    }
    if (!lower(name).equals(lower(before.name))) {
      if (call.draft().has(kind, name)) {
        throw IamException.exists(kind.label + " with name " + name + " already exists.");
      }
      call.draft().delete(kind, before.name);
      if (kind == Kind.GROUP) {
        for (var member : members(call, before.name)) {
          var groups = ((User) call.draft().edit(Kind.USER, member.name)).groups;
          groups.remove(lower(before.name));
          groups.add(lower(name));
        }
      }
    }
    renamed.name = name;
    call.draft().add(renamed);
  }

  private static void delete(Call call, Kind kind) {
    var holder = holder(call, kind);
    boolean used =
        switch (holder) {
          case User user ->
              !user.keys.isEmpty()
                  || !user.groups.isEmpty()
                  || !MfaActions.ofUser(call.draft(), user).isEmpty();
          case Group group -> !members(call, group.name).isEmpty();
          case Role _ -> false;
        };
    if (used || !holder.policies.isEmpty() || !holder.attachedPolicies.isEmpty()) {
      throw IamException.deleteConflict(
          "Cannot delete entity, must delete or detach its policies, access keys, MFA devices and"
              + " members first.");
    }
    call.draft().delete(kind, holder.name);
  }

  private static List<IamResource> members(Call call, String group) {
    return call.draft().list(Kind.USER).stream()
        .filter(each -> ((User) each).groups.contains(lower(group)))
        .toList();
  }

  private static void getGroup(Call call) {
    var group = holder(call, Kind.GROUP);
    write(call, "Group", group);
    writeAll(call, "Users", members(call, group.name));
  }

  private static Set<String> groupsOfUser(Call call) {
    return editedUser(call).groups;
  }

  private static String existingGroup(Call call) {
    return lower(holder(call, Kind.GROUP).name);
  }

  // Policies.

  private static String policyName(Call call) {
    return call.validName("PolicyName", call.required("PolicyName"));
  }

  private static IamException noSuchPolicy(String name) {
    return IamException.noSuchEntity("The policy " + name + " cannot be found.");
  }

  private static void getInlinePolicy(Call call, Kind kind) {
    var holder = holder(call, kind);
    var name = policyName(call);
    var text = holder.policies.get(name);
    if (text == null) {
      throw noSuchPolicy(name);
    }
    call.response().text(kind.label + "Name", holder.name).text("PolicyName", name);
    call.writePolicy("PolicyDocument", text);
  }

  private static void attach(Call call, Kind kind) {
    var attached = edited(call, kind).attachedPolicies;
    attached.add(existingPolicy(call, "PolicyArn"));
    if (attached.size() > MAX_ATTACHED_POLICIES) {
      throw IamException.limitExceeded(
          "Cannot exceed quota for attached policies: " + MAX_ATTACHED_POLICIES);
    }
  }

  /** Returns the ARN of a managed policy of this account or of AWS. */
  private static String existingPolicy(Call call, String parameter) {
    var arn = call.required(parameter);
    boolean own = arn.startsWith("arn:aws:iam::" + call.draft().account() + ":policy/");
    if (BuiltInPolicies.document(arn).isEmpty()
        && !(own && call.draft().base().managedPolicy(arn).isPresent())) {
      throw IamException.noSuchEntity("Policy " + arn + " does not exist or is not attachable.");
    }
    return arn;
  }

  // Access keys.

  /** Returns true if a call concerns the caller, and the caller is the root user of an account. */
  private static boolean isForRoot(Call call) {
    var account = call.draft().account();
    return call.optional("UserName").isEmpty()
        && call.caller().holder().permissions().isEmpty()
        && call.draft().has(Kind.MEMBER, account);
  }

  /** Returns the user whose keys a call concerns, or the account of the root user. */
  private static IamResource keyHolder(Call call) {
    return isForRoot(call) ? call.draft().get(Kind.MEMBER, call.draft().account()) : user(call);
  }

  private static List<UserKey> editedKeys(Call call) {
    return isForRoot(call)
        ? call.draft().edit(Kind.MEMBER, call.draft().account()).accessKeys()
        : editedUser(call).keys;
  }

  private static String userName(IamResource keyHolder) {
    return keyHolder instanceof User user ? user.name : "root";
  }

  private static void createKey(Call call) {
    var keys = editedKeys(call);
    if (keys.size() >= MAX_KEYS) {
      throw IamException.limitExceeded("Cannot exceed quota for AccessKeysPerUser: " + MAX_KEYS);
    }
    var secret = Ids.secret();
    var key = UserKey.of(Ids.accessKey(), secret, true, call.now(), KeyLimits.NONE, call.secrets());
    keys.add(key);
    call.response()
        .open("AccessKey")
        .text("UserName", userName(keyHolder(call)))
        .text("AccessKeyId", key.id())
        .text("Status", "Active")
        .text("SecretAccessKey", secret);
    call.writeTime("CreateDate", key.created());
    call.response().close("AccessKey");
  }

  private static void listKeys(Call call) {
    var holder = keyHolder(call);
    call.writePage(
        "AccessKeyMetadata",
        holder.accessKeys(),
        UserKey::id,
        (xml, key) -> {
          xml.open("member")
              .text("UserName", userName(holder))
              .text("AccessKeyId", key.id())
              .text("Status", key.active() ? "Active" : "Inactive");
          call.writeTime("CreateDate", key.created());
          // Only MinIO's clients set an end. Clients of IAM ignore the element.
          key.limits().expires().ifPresent(end -> call.writeTime("Expiration", end));
          xml.close("member");
        });
  }

  private static int indexOfKey(Call call, List<UserKey> keys) {
    var id = call.required("AccessKeyId");
    for (int at = 0; at < keys.size(); at++) {
      if (keys.get(at).id().equals(id)) {
        return at;
      }
    }
    throw noSuchKey(id);
  }

  private static IamException noSuchKey(String id) {
    return IamException.noSuchEntity("The Access Key with id " + id + " cannot be found.");
  }

  private static void getKeyLastUsed(Call call) {
    var id = call.required("AccessKeyId");
    var user = call.draft().ownerOfAccessKey(id).orElseThrow(() -> noSuchKey(id));
    var use = user.accessKey(id).flatMap(UserKey::lastUse);
    var xml = call.response().text("UserName", user.name).open("AccessKeyLastUsed");
    use.ifPresent(last -> call.writeTime("LastUsedDate", last.time()));
    xml.text("ServiceName", use.map(KeyUse::service).orElse(UNUSED))
        .text("Region", use.map(KeyUse::region).filter(name -> !name.isEmpty()).orElse(UNUSED))
        .close("AccessKeyLastUsed");
  }

  // Responses.

  private static void writeAll(Call call, String element, List<? extends IamResource> all) {
    call.writePage(
        element, all, each -> each.name, (_, each) -> write(call, "member", (IamIdentity) each));
  }

  static void write(Call call, String element, IamIdentity holder) {
    call.response().open(element);
    writeAttributes(call, holder);
    call.response().close(element);
  }

  static void writeAttributes(Call call, IamIdentity holder) {
    var label = holder.kind().label;
    var xml = call.response();
    xml.text("Path", holder.path)
        .text(label + "Name", holder.name)
        .text(label + "Id", holder.id)
        .text("Arn", holder.arn(call.draft().account()));
    call.writeTime("CreateDate", holder.created);
    if (holder instanceof Role role) {
      call.writePolicy(
          "AssumeRolePolicyDocument",
          PrincipalText.replace(role.trustPolicy, call.draft().base()::shownName));
      xml.text("Description", role.description).text("MaxSessionDuration", role.maxSessionSeconds);
    }
    if (!holder.boundary.isEmpty()) {
      xml.open("PermissionsBoundary")
          .text("PermissionsBoundaryType", "Policy")
          .text("PermissionsBoundaryArn", holder.boundary)
          .close("PermissionsBoundary");
    }
    if (!holder.tags.isEmpty()) {
      call.writeTags(holder.tags);
    }
  }
}
