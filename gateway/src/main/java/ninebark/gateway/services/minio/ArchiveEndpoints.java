package ninebark.gateway.services.minio;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import ninebark.gateway.access.identities.IamResource.Group;
import ninebark.gateway.access.identities.IamResource.Kind;
import ninebark.gateway.access.identities.IamResource.User;
import ninebark.gateway.access.identities.IamResource.UserKey;
import ninebark.gateway.access.identities.IdentityImport;
import ninebark.gateway.access.identities.IdentityTransfer;
import ninebark.gateway.access.identities.SecretBox;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.s3.S3Response;
import ninebark.gateway.services.admin.AdminAction;
import ninebark.gateway.services.minio.MinioArchive.Mapping;
import ninebark.gateway.services.minio.MinioArchive.ServiceAccount;
import ninebark.gateway.services.minio.MinioCall.Endpoint;
import ninebark.storagenode.failure.Failures;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

/** The calls behind {@code mc admin cluster iam}. Threads: safe. */
final class ArchiveEndpoints {
  /** The call by which another Ninebark replicates changes of identities to this store. */
  static final String MERGE = "ninebark-merge-iam";

  private static final String ENABLED = "enabled";
  private static final String NEVER = "1970-01-01T00:00:00Z";

  private final SecretBox secrets;

  ArchiveEndpoints(SecretBox secrets) {
    this.secrets = secrets;
  }

  /** Adds the endpoints by method and name. */
  void addTo(Map<String, Endpoint> endpoints) {
    endpoints.put("PUT import-iam", this::add);
    endpoints.put("PUT import-iam-v2", this::add);
    endpoints.put("GET export-iam", this::export);
    endpoints.put("PUT " + MERGE, ArchiveEndpoints::merge);
  }

  /**
   * Adds what does not exist yet, and reports the rest as skipped. The archive of a Ninebark also
   * replaces what differs.
   */
  private S3Response add(MinioCall call) throws IOException {
    call.authorize(AdminAction.IMPORT_IDENTITIES);
    MinioArchive archive;
    try {
      archive = MinioArchive.read("request body", new ByteArrayInputStream(call.body()));
    } catch (IOException invalid) {
      throw MinioCall.invalid(Failures.describe(invalid));
    }
    if (!archive.complete().isEmpty()) {
      return describe(new IdentityTransfer(call.identities(), secrets).add(archive.complete()));
    }
    var all = new MinioIdentities(archive, Optional.empty(), call.now()).translate();
    var outcome = call.identities().add(all, false);
    var refused = new ArrayList<>(outcome.existing());
    refused.addAll(outcome.refused());
    var result = MinioCall.object();
    var skipped = result.putObject("skipped");
    for (var refusal : refused) {
      skipped.withArray(field(refusal.kind())).add(refusal.name());
    }
    var added = result.putObject("added");
    all.policies().forEach(each -> note(added, refused, "policy", each.name()));
    all.groups().forEach(each -> note(added, refused, "group", each.name()));
    all.users().forEach(each -> note(added, refused, "user", each.name()));
    return MinioCall.response(result);
  }

  private static S3Response merge(MinioCall call) throws IOException {
    call.authorize(AdminAction.IMPORT_IDENTITIES);
    return MinioCall.response(call.identities().shared().merge(call.secretText()));
  }

  private static S3Response describe(IdentityTransfer.Result transferred) {
    var result = MinioCall.object();
    list(result.putObject("added"), transferred.added());
    list(result.putObject("skipped"), transferred.refused());
    return MinioCall.response(result);
  }

  private static void list(ObjectNode to, List<IdentityTransfer.Named> identities) {
    for (var identity : identities) {
      to.withArray(field(identity.kind().lowerCase())).add(identity.name());
    }
  }

  private static void note(
      ObjectNode added, List<IdentityImport.Refusal> refused, String kind, String name) {
    if (refused.stream().noneMatch(each -> each.kind().equals(kind) && each.name().equals(name))) {
      added.withArray(field(kind)).add(name);
    }
  }

  private static String field(String kind) {
    return switch (kind) {
      case "policy" -> "policies";
      case "group" -> "groups";
      case "access key" -> "serviceAccounts";
      default -> "users";
    };
  }

  private S3Response export(MinioCall call) throws IOException {
    call.authorize(AdminAction.EXPORT_IDENTITIES);
    return new S3Response(
        200,
        Headers.builder().add("content-type", "application/zip").build(),
        new S3Response.Body.Buffered(
            call.change(this::archive)
                .with(new IdentityTransfer(call.identities(), secrets).export())
                .bytes()));
  }

  private MinioArchive archive(MinioUsers minioUsers) {
    var policies = new TreeMap<String, JsonNode>();
    minioUsers
        .policies()
        .forEach((name, text) -> policies.put(name, PolicyEndpoints.document(text)));
    var users = new TreeMap<String, MinioArchive.User>();
    var keys = new TreeMap<String, ServiceAccount>();
    var userPolicies = new TreeMap<String, Mapping>();
    var members = new TreeMap<String, String>();
    for (var user : minioUsers.allUsers()) {
      var main = mainKey(user);
      boolean isRoot = user.name.equals(MinioUsers.ROOT_KEYS);
      var parent = isRoot ? minioUsers.shownName(user) : main.map(UserKey::id).orElse("");
      if (main.isPresent() && !isRoot) {
        users.put(parent, new MinioArchive.User(secret(main.get()), status(main.get().active())));
        members.put(user.name, parent);
        userPolicies.put(parent, new Mapping(String.join(",", MinioUsers.policyNames(user))));
      }
      for (var key : user.keys) {
        if (!key.id().equals(parent)) {
          keys.put(key.id(), serviceAccount(parent, key));
        }
      }
    }
    var groups = new TreeMap<String, MinioArchive.Group>();
    var groupPolicies = new TreeMap<String, Mapping>();
    for (var each : minioUsers.draft().list(Kind.GROUP)) {
      var group = (Group) each;
      groups.put(
          group.name,
          new MinioArchive.Group(
              ENABLED,
              minioUsers.members(group).stream()
                  .filter(members::containsKey)
                  .map(members::get)
                  .toList()));
      groupPolicies.put(group.name, new Mapping(String.join(",", MinioUsers.policyNames(group))));
    }
    return new MinioArchive(
        policies, users, groups, keys, userPolicies, groupPolicies, Map.of(), Map.of());
  }

  /** Returns the key with the name of the user, else the first one. MinIO's users are keys. */
  private static Optional<UserKey> mainKey(User user) {
    return user.accessKey(user.name).or(() -> user.keys.stream().findFirst());
  }

  private static String status(boolean isActive) {
    return UserEndpoints.status(isActive);
  }

  private String secret(UserKey key) {
    return secrets.open(SecretBox.Purpose.ACCESS_KEY, key.sealedSecret()).orElseThrow();
  }

  private ServiceAccount serviceAccount(String parent, UserKey key) {
    var limits = key.limits();
    return new ServiceAccount(
        parent,
        key.id(),
        secret(key),
        limits.policy().isEmpty()
            ? JsonNodeFactory.instance.nullNode()
            : PolicyEndpoints.document(limits.policy()),
        key.active() ? "on" : "off",
        limits.title(),
        limits.description(),
        limits.expires().map(Object::toString).orElse(NEVER));
  }
}
