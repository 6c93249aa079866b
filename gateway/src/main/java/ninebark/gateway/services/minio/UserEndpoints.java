package ninebark.gateway.services.minio;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import ninebark.gateway.access.identities.IamException;
import ninebark.gateway.access.identities.IamResource.Group;
import ninebark.gateway.access.identities.IamResource.KeyLimits;
import ninebark.gateway.access.identities.IamResource.Kind;
import ninebark.gateway.access.identities.IamResource.User;
import ninebark.gateway.access.identities.IamResource.UserKey;
import ninebark.gateway.access.identities.SecretBox;
import ninebark.gateway.s3.S3Response;
import ninebark.gateway.services.minio.MinioCall.Endpoint;
import ninebark.storagenode.text.Texts;
import tools.jackson.databind.node.ObjectNode;

/** The calls behind {@code mc admin user} and {@code mc admin group}. Threads: safe. */
final class UserEndpoints {
  private static final String ENABLED = "enabled";
  private static final String DISABLED = "disabled";

  private final SecretBox secrets;

  UserEndpoints(SecretBox secrets) {
    this.secrets = secrets;
  }

  /** Adds the endpoints by method and name. */
  void addTo(Map<String, Endpoint> endpoints) {
    endpoints.put("GET list-users", UserEndpoints::listUsers);
    endpoints.put(
        "GET user-info",
        call ->
            MinioCall.response(
                call.change(minioUsers ->
                    describe(
                        minioUsers, minioUsers.user(call.required("accessKey"), "iam:GetUser")))));
    endpoints.put("PUT add-user", this::putUser);
    endpoints.put("PUT set-user-status", UserEndpoints::setUserStatus);
    endpoints.put("DELETE remove-user", UserEndpoints::removeUser);
    endpoints.put("GET groups", UserEndpoints::listGroups);
    endpoints.put("GET group", UserEndpoints::describeGroup);
    endpoints.put("PUT update-group-members", UserEndpoints::updateMembers);
    endpoints.put("PUT set-group-status", UserEndpoints::setGroupStatus);
  }

  static String status(boolean isEnabled) {
    return isEnabled ? ENABLED : DISABLED;
  }

  static boolean isEnabled(String status) {
    return switch (status) {
      case ENABLED -> true;
      case DISABLED -> false;
      default ->
          throw MinioCall.invalid("status: found " + status + ", expected enabled or disabled");
    };
  }

  private static S3Response listUsers(MinioCall call) throws IOException {
    return call.secretResponse(
        call.change(minioUsers -> {
          call.authorize("iam:ListUsers", "*");
          var all = MinioCall.object();
          minioUsers.users().forEach(user -> all.set(user.name, describe(minioUsers, user)));
          return all;
        }));
  }

  private static ObjectNode describe(MinioUsers minioUsers, User user) {
    var described = MinioCall.object();
    described.put("policyName", String.join(",", MinioUsers.policyNames(user)));
    described.put("status", status(user.keys.stream().anyMatch(UserKey::active)));
    described.put("updatedAt", user.created.toString());
    minioUsers.groupsOf(user).forEach(described.withArray("memberOf")::add);
    return described;
  }

  /** Adds a user, or changes the secret key and the state of an existing one. */
  private S3Response putUser(MinioCall call) throws IOException {
    var name = call.required("accessKey");
    call.refuseWithoutAny("iam:CreateUser");
    var given = call.secretJson();
    var secret = given.path("secretKey").asString("");
    boolean isActive = isEnabled(given.path("status").asString(ENABLED));
    return call.change(minioUsers -> {
      var existing = minioUsers.find(name);
      minioUsers.authorize(name, "iam:CreateUser", "admin:CreateUser");
      minioUsers.authorize(name, "iam:CreateAccessKey", "admin:CreateUser");
      if (existing.isEmpty()) {
        minioUsers.draft().add(new User(), name, call.now());
      }
      var user = minioUsers.edit(existing.orElseGet(() -> minioUsers.find(name).orElseThrow()));
      if (user.name.equals(MinioUsers.ROOT_KEYS)
          || (user.accessKey(name).isEmpty()
              && call.identities().isKeyTaken(minioUsers.draft(), name))) {
        throw new IamException(
            409, "XMinioAdminInvalidAccessKey", "The access key " + name + " is in use.");
      }
      user.keys.removeIf(key -> key.id().equals(name));
      user.keys.addFirst(UserKey.of(name, secret, isActive, call.now(), KeyLimits.NONE, secrets));
      return S3Response.ok();
    });
  }

  /** Changes the state of all keys of a user. */
  private static S3Response setUserStatus(MinioCall call) throws IOException {
    boolean isActive = isEnabled(call.required("status"));
    return call.change(minioUsers -> {
      var user =
          minioUsers.edit(
              minioUsers.user(
                  call.required("accessKey"),
                  "iam:UpdateAccessKey",
                  isActive ? "admin:EnableUser" : "admin:DisableUser"));
      user.keys.replaceAll(key -> key.withActive(isActive));
      return S3Response.ok();
    });
  }

  private static S3Response removeUser(MinioCall call) throws IOException {
    return call.change(minioUsers -> {
      var user = minioUsers.user(call.required("accessKey"), "iam:DeleteUser", "admin:DeleteUser");
      minioUsers.draft().delete(Kind.USER, user.name);
      return S3Response.ok();
    });
  }

  private static S3Response listGroups(MinioCall call) throws IOException {
    return MinioCall.response(
        call.change(minioUsers -> {
          call.authorize("iam:ListGroups", "*");
          return minioUsers.draft().list(Kind.GROUP).stream().map(group -> group.name).toList();
        }));
  }

  private static S3Response describeGroup(MinioCall call) throws IOException {
    return MinioCall.response(
        call.change(minioUsers -> {
          var group = minioUsers.group(call.required("group"), "iam:GetGroup");
          var described = MinioCall.object();
          described.put("name", group.name).put("status", ENABLED);
          minioUsers.members(group).forEach(described.putArray("members")::add);
          described.put("policy", String.join(",", MinioUsers.policyNames(group)));
          return described.put("updatedAt", group.created.toString());
        }));
  }

  /** Adds users to a group, which is created if necessary, or removes them or the empty group. */
  private static S3Response updateMembers(MinioCall call) throws IOException {
    call.refuseWithoutAny("iam:AddUserToGroup", "iam:RemoveUserFromGroup");
    var given = call.json();
    var name = given.path("group").asString("");
    var members = given.path("members").valueStream().map(each -> each.asString("")).toList();
    boolean isRemoval = given.path("isRemove").asBoolean(false);
    return call.change(minioUsers -> {
      if (isRemoval) {
        remove(call, minioUsers, name, members);
        return S3Response.ok();
      }
      if (!minioUsers.draft().has(Kind.GROUP, name)) {
        call.authorize("iam:CreateGroup", minioUsers.arn(Kind.GROUP, name));
        minioUsers.draft().add(new Group(), name, call.now());
      }
      minioUsers.group(name, "iam:AddUserToGroup");
      for (var member : members) {
        var user = minioUsers.find(member).orElseThrow(() -> MinioUsers.noSuchUser(member));
        minioUsers.edit(user).groups.add(Texts.lowerCase(name));
      }
      return S3Response.ok();
    });
  }

  private static void remove(
      MinioCall call, MinioUsers minioUsers, String name, List<String> members) {
    var group = minioUsers.group(name, "iam:RemoveUserFromGroup");
    for (var member : members) {
      var user = minioUsers.find(member).orElseThrow(() -> MinioUsers.noSuchUser(member));
      minioUsers.edit(user).groups.remove(Texts.lowerCase(name));
    }
    if (members.isEmpty()) {
      call.authorize("iam:DeleteGroup", minioUsers.arn(group));
      if (!minioUsers.members(group).isEmpty()) {
        throw new IamException(
            400,
            "XMinioAdminGroupNotEmpty",
            "The specified group is not empty - cannot remove it.");
      }
      minioUsers.draft().delete(Kind.GROUP, name);
    }
  }

  private static S3Response setGroupStatus(MinioCall call) throws IOException {
    boolean isEnabled = isEnabled(call.required("status"));
    return call.change(minioUsers -> {
      var group = minioUsers.group(call.required("group"), "iam:GetGroup");
      if (!isEnabled) {
        throw new IamException(
            501,
            "NotImplemented",
            "Groups cannot be disabled. To take their rights away, detach their policies:"
                + " mc admin policy detach ALIAS POLICY --group "
                + group.name);
      }
      return S3Response.ok();
    });
  }
}
