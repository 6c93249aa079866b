package ninebark.gateway.services.minio;

import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import ninebark.gateway.access.identities.IamException;
import ninebark.gateway.access.identities.IamResource.KeyLimits;
import ninebark.gateway.access.identities.IamResource.User;
import ninebark.gateway.access.identities.IamResource.UserKey;
import ninebark.gateway.access.identities.Ids;
import ninebark.gateway.access.identities.SecretBox;
import ninebark.gateway.access.policy.MinioPolicy;
import ninebark.gateway.access.policy.Policy;
import ninebark.gateway.access.policy.PolicyKind;
import ninebark.gateway.http.message.HttpDates;
import ninebark.gateway.s3.S3Response;
import ninebark.gateway.services.minio.MinioCall.Endpoint;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

/**
 * The calls behind {@code mc admin accesskey} and {@code mc admin user svcacct}. What MinIO calls a
 * service account is a further access key of a user. Threads: safe.
 */
final class AccessKeyEndpoints {
  private static final String NEVER = "1970-01-01T00:00:00Z";

  /** Clients send the year 1970 or the year 1 for "never". */
  static final Instant EARLIEST_EXPIRATION = Instant.parse("1971-01-01T00:00:00Z");

  private static final Set<String> UNPRIVILEGED_CHANGES =
      Set.of("newStatus", "newName", "newDescription");

  private final SecretBox secrets;

  AccessKeyEndpoints(SecretBox secrets) {
    this.secrets = secrets;
  }

  /** Adds the endpoints by method and name. */
  void addTo(Map<String, Endpoint> endpoints) {
    endpoints.put("PUT add-service-account", this::add);
    endpoints.put("POST update-service-account", this::update);
    endpoints.put("GET info-service-account", AccessKeyEndpoints::describe);
    endpoints.put("GET list-service-accounts", AccessKeyEndpoints::list);
    endpoints.put("GET list-access-keys-bulk", AccessKeyEndpoints::listOfUsers);
    endpoints.put("DELETE delete-service-account", AccessKeyEndpoints::remove);
  }

  private S3Response add(MinioCall call) throws IOException {
    call.refuseWithoutAny("iam:CreateAccessKey");
    var given = call.secretJson();
    var target = given.path("targetUser").asString("");
    var id = text(given, "accessKey").orElseGet(Ids::accessKey);
    var secret = text(given, "secretKey").orElseGet(Ids::secret);
    var created =
        call.change(minioUsers -> {
          var user = target.isEmpty() ? self(call) : target;
          var owner = minioUsers.user(user, "iam:CreateAccessKey");
          if (call.identities().isKeyTaken(minioUsers.draft(), id)) {
            throw new IamException(
                409, "XMinioAdminInvalidAccessKey", "The access key " + id + " is in use.");
          }
          var limits =
              new KeyLimits(
                  policy(given.path("policy")),
                  expiration(given.path("expiration")),
                  given.path("name").asString(""),
                  text(given, "description").orElse(given.path("comment").asString("")));
          var key = UserKey.of(id, secret, true, call.now(), limits, secrets);
          minioUsers.editOrCreate(owner).keys.add(key);
          return key;
        });
    var response = MinioCall.object();
    var credentials = response.putObject("credentials");
    credentials.put("accessKey", id).put("secretKey", secret);
    created.limits().expires().ifPresent(at -> credentials.put("expiration", at.toString()));
    return call.secretResponse(response);
  }

  private static Optional<String> text(JsonNode node, String name) {
    return Optional.of(node.path(name).asString("")).filter(text -> !text.isEmpty());
  }

  /** Returns the limiting policy of a key; empty for none. */
  private static String policy(JsonNode given) {
    if (MinioPolicy.isNone(given)) {
      return "";
    }
    var document = MinioPolicy.translate(given, _ -> {}).toString();
    var _ = Policy.parse(PolicyKind.IDENTITY, document);
    return document;
  }

  private static Optional<Instant> expiration(JsonNode given) {
    var text = given.asString("");
    var time = HttpDates.parseXml(text);
    if (time.isEmpty() && !text.isEmpty()) {
      throw MinioCall.invalid("expiration: found " + text + ", expected a time");
    }
    return time.filter(EARLIEST_EXPIRATION::isBefore);
  }

  /** Returns the name of the caller, whom calls without a user concern. */
  private static String self(MinioCall call) {
    var holder = call.caller().holder();
    return holder
        .userName()
        .or(() ->
            holder.permissions().isEmpty() ? Optional.of(MinioUsers.ROOT_KEYS) : Optional.empty())
        .orElseThrow(
            () -> MinioCall.invalid("Temporary credentials have no access keys of their own."));
  }

  private static IamException noSuchKey(String id) {
    return new IamException(
        404, "XMinioInvalidIAMCredentials", "The specified service account is not found: " + id);
  }

  /** Returns a call as one that an action of MinIO allows, unless the key is a user's first one. */
  private static MinioCall onFurtherKey(
      MinioCall call, MinioUsers minioUsers, String id, String minioAction) {
    return minioUsers.draft().ownerOfAccessKey(id).filter(user -> user.name.equals(id)).isPresent()
        ? call
        : call.as(minioAction);
  }

  /** Returns the user with a key, after checking that the caller has a right on the user. */
  private static User owner(MinioCall call, MinioUsers minioUsers, String id, String action) {
    var owner = minioUsers.draft().ownerOfAccessKey(id);
    call.authorize(action, owner.map(minioUsers::arn).orElse("*"));
    return owner.orElseThrow(() -> noSuchKey(id));
  }

  private S3Response update(MinioCall call) throws IOException {
    var id = call.required("accessKey");
    call.refuseWithoutAny("iam:UpdateAccessKey", "iam:CreateAccessKey");
    var given = call.secretJson();
    // In IAM, the right to update a key only enables and disables it. A known secret or more rights
    // are those of a new key.
    boolean isNewStatus =
        given.propertyStream().allMatch(field -> UNPRIVILEGED_CHANGES.contains(field.getKey()));
    var action = isNewStatus ? "iam:UpdateAccessKey" : "iam:CreateAccessKey";
    return call.change(minioUsers -> {
      var user =
          minioUsers.edit(
              owner(
                  onFurtherKey(call, minioUsers, id, "admin:UpdateServiceAccount"),
                  minioUsers,
                  id,
                  action));
      user.keys.replaceAll(key -> key.id().equals(id) ? changed(given, key) : key);
      return S3Response.noContent();
    });
  }

  private UserKey changed(JsonNode given, UserKey key) {
    var before = key.limits();
    var limits =
        new KeyLimits(
            given.has("newPolicy") ? policy(given.get("newPolicy")) : before.policy(),
            given.has("newExpiration") ? expiration(given.get("newExpiration")) : before.expires(),
            text(given, "newName").orElse(before.title()),
            text(given, "newDescription").orElse(before.description()));
    boolean isActive =
        text(given, "newStatus").map(AccessKeyEndpoints::isActive).orElse(key.active());
    return text(given, "newSecretKey")
        .map(secret -> UserKey.of(key.id(), secret, isActive, key.created(), limits, secrets))
        .map(replaced -> key.withSecret(replaced.sealedSecret()))
        .orElse(key)
        .withActive(isActive)
        .withLimits(limits);
  }

  /** Reads a state; clients write it in two ways. */
  private static boolean isActive(String status) {
    return switch (status) {
      case "on" -> true;
      case "off" -> false;
      default -> UserEndpoints.isEnabled(status);
    };
  }

  private static S3Response remove(MinioCall call) throws IOException {
    var id = call.required("accessKey");
    return call.change(minioUsers -> {
      var user =
          minioUsers.edit(
              owner(
                  onFurtherKey(call, minioUsers, id, "admin:RemoveServiceAccount"),
                  minioUsers,
                  id,
                  "iam:DeleteAccessKey"));
      user.keys.removeIf(key -> key.id().equals(id));
      return S3Response.noContent();
    });
  }

  private static S3Response describe(MinioCall call) throws IOException {
    var id = call.required("accessKey");
    return call.secretResponse(
        call.change(minioUsers -> {
          var user = owner(call, minioUsers, id, "iam:ListAccessKeys");
          var key = user.accessKey(id).orElseThrow();
          var described = describe(minioUsers, user, key);
          // Clients parse the text as JSON.
          return described.put(
              "policy",
              key.limits().policy().isEmpty()
                  ? minioUsers.combinedPolicies(user).toString()
                  : key.limits().policy());
        }));
  }

  private static ObjectNode describe(MinioUsers minioUsers, User user, UserKey key) {
    var limits = key.limits();
    var described =
        MinioCall.object()
            .put("parentUser", minioUsers.shownName(user))
            .put("accountStatus", key.active() ? "on" : "off")
            .put("impliedPolicy", limits.policy().isEmpty())
            .put("accessKey", key.id());
    if (!limits.title().isEmpty()) {
      described.put("name", limits.title());
    }
    if (!limits.description().isEmpty()) {
      described.put("description", limits.description());
    }
    limits.expires().ifPresent(at -> described.put("expiration", at.toString()));
    return described;
  }

  /** Lists the further keys of a user: all but the one with the user's own name. */
  private static List<ObjectNode> furtherKeys(MinioUsers minioUsers, User user) {
    return user.keys.stream()
        .filter(key -> !key.id().equals(user.name))
        .map(key -> describe(minioUsers, user, key))
        .toList();
  }

  private static S3Response list(MinioCall call) throws IOException {
    return call.secretResponse(
        call.change(minioUsers -> {
          var name = call.optional("user").orElseGet(() -> self(call));
          var user = minioUsers.user(name, "iam:ListAccessKeys");
          var response = MinioCall.object();
          var accounts = response.putArray("accounts");
          for (var key : furtherKeys(minioUsers, user)) {
            // The client fails without a time.
            key.putIfAbsent("expiration", JsonNodeFactory.instance.stringNode(NEVER));
            accounts.add(key);
          }
          return response;
        }));
  }

  private static S3Response listOfUsers(MinioCall call) throws IOException {
    boolean isAll = call.optional("all").orElse("").equals("true");
    if (isAll && call.denial(call.identities().access("iam:ListUsers", "*")).isPresent()) {
      // With exactly this message, clients request the keys of the caller instead.
      throw new IamException(403, "AccessDenied", "Access Denied.");
    }
    boolean withKeys =
        switch (call.optional("listType").orElse("all")) {
          case "users-only", "sts-only" -> false;
          default -> true;
        };
    return call.secretResponse(
        call.change(minioUsers -> {
          var names = call.all("users");
          if (isAll) {
            names = minioUsers.users().stream().map(user -> user.name).toList();
          } else if (names.isEmpty()) {
            names = List.of(self(call));
          }
          var response = MinioCall.object();
          for (var name : names) {
            var user = minioUsers.user(name, "iam:ListAccessKeys");
            var keys = response.putObject(minioUsers.shownName(user));
            // Temporary keys are stored nowhere.
            keys.putArray("stsKeys");
            var further = keys.putArray("serviceAccounts");
            if (withKeys) {
              furtherKeys(minioUsers, user).forEach(further::add);
            }
          }
          return response;
        }));
  }
}
