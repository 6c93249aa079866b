package ninebark.gateway.services.minio;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import ninebark.gateway.access.identities.BuiltInPolicies;
import ninebark.gateway.access.identities.IamException;
import ninebark.gateway.access.identities.IamResource;
import ninebark.gateway.access.identities.IamResource.Group;
import ninebark.gateway.access.identities.IamResource.IamIdentity;
import ninebark.gateway.access.identities.IamResource.Kind;
import ninebark.gateway.access.identities.IamResource.ManagedPolicy;
import ninebark.gateway.access.identities.IamResource.User;
import ninebark.gateway.access.identities.IdentityDraft;
import ninebark.storagenode.text.Texts;
import tools.jackson.databind.node.ObjectNode;

/**
 * The users, groups and policies of an account, by the names that MinIO's clients use.
 *
 * <p>The name of a MinIO user is also the id of its access key. Here the user has that name and
 * that key. Further keys of a user are its service accounts. Those of the root user, which IAM does
 * not store, belong to an administrator named {@link #ROOT_KEYS}. Threads: one.
 */
final class MinioUsers {
  /** The user whose access keys the root user created. */
  static final String ROOT_KEYS = "root-access-keys";

  private final IdentityDraft draft;
  private final MinioCall call;

  MinioUsers(IdentityDraft draft, MinioCall call) {
    this.draft = draft;
    this.call = call;
  }

  IdentityDraft draft() {
    return draft;
  }

  // Users.

  static IamException noSuchUser(String name) {
    return new IamException(
        404, "XMinioAdminNoSuchUser", "The specified user does not exist: " + name);
  }

  /** Returns the user with a name, else the user with that access key. */
  Optional<User> find(String name) {
    if (name.equals(ROOT_KEYS) || isRoot(name)) {
      return rootKeys();
    }
    return draft.has(Kind.USER, name)
        ? Optional.of((User) draft.get(Kind.USER, name))
        : draft.ownerOfAccessKey(name);
  }

  /** Returns a user after checking that the caller has a right on it. */
  User user(String name, String action) {
    var user = find(name);
    call.authorize(action, user.map(this::arn).orElseGet(() -> arn(Kind.USER, name)));
    return user.orElseThrow(() -> noSuchUser(name));
  }

  /** Works like {@link #user(String, String)} for a call that an action of MinIO allows too. */
  User user(String name, String action, String minioAction) {
    authorize(name, action, minioAction);
    return find(name).orElseThrow(() -> noSuchUser(name));
  }

  /**
   * Requires a right on a user who need not exist. In MinIO, the actions on users apply neither to
   * the root user nor to the id of a further access key, so here they do not either.
   */
  void authorize(String name, String action, String minioAction) {
    var user = find(name);
    boolean isUserOfMinio =
        !name.equalsIgnoreCase(ROOT_KEYS)
            && !isRoot(name)
            && user.map(found -> found.name.equalsIgnoreCase(name)).orElse(true);
    (isUserOfMinio ? call.as(minioAction) : call)
        .authorize(action, user.map(this::arn).orElseGet(() -> arn(Kind.USER, name)));
  }

  /** Returns the draft's own copy of a user, whose changes are committed. */
  User edit(User user) {
    return (User) draft.edit(Kind.USER, user.name);
  }

  /** Returns the name that MinIO's clients know. */
  String shownName(User user) {
    return user.name.equals(ROOT_KEYS) && call.caller().holder().permissions().isEmpty()
        ? call.caller().accessKeyId()
        : user.name;
  }

  /** Returns all users, also the one with the keys that the root user created. */
  List<User> allUsers() {
    return draft.list(Kind.USER).stream().map(User.class::cast).toList();
  }

  List<User> users() {
    return allUsers().stream().filter(user -> !user.name.equals(ROOT_KEYS)).toList();
  }

  /** Returns true for an access key of the account's root user. */
  private boolean isRoot(String accessKeyId) {
    return call.identities()
        .find(accessKeyId, Optional.empty())
        .map(key -> key.principal())
        .filter(found -> found.account().equals(call.caller().account()))
        .filter(found -> found.holder().permissions().isEmpty())
        .isPresent();
  }

  /**
   * Returns the administrator with the root user's further keys. Only the root user creates it:
   * others could make themselves administrators with the right to create keys.
   */
  private Optional<User> rootKeys() {
    if (draft.has(Kind.USER, ROOT_KEYS)) {
      return Optional.of((User) draft.get(Kind.USER, ROOT_KEYS));
    }
    if (call.caller().holder().permissions().isPresent()) {
      return Optional.empty();
    }
    var user = new User();
    user.attachedPolicies.add(BuiltInPolicies.ADMINISTRATOR);
    user.name = ROOT_KEYS;
    return Optional.of(user);
  }

  /** Returns the draft's own copy of a user, which is created if it is the root user's. */
  User editOrCreate(User user) {
    if (!draft.has(Kind.USER, user.name)) {
      // The id is the same at two sites, which then share the keys. Policies name users by their
      // ids, so only the store's own account keeps the one that release 0.4.0 gave to all accounts.
      draft.addWithDerivedId(user, user.name, call.now());
      if (call.identities().ownsStore(call.caller().account())
          && allUsers().stream().noneMatch(other -> other.id.equals(ROOT_KEYS))) {
        user.id = ROOT_KEYS;
      }
    }
    return edit(user);
  }

  // Groups.

  /** Returns a group after checking that the caller has a right on it. */
  Group group(String name, String action) {
    call.authorize(action, arn(Kind.GROUP, name));
    return existingGroup(name);
  }

  Group existingGroup(String name) {
    if (!draft.has(Kind.GROUP, name)) {
      throw new IamException(
          404, "XMinioAdminNoSuchGroup", "The specified group does not exist: " + name);
    }
    return (Group) draft.get(Kind.GROUP, name);
  }

  List<String> members(Group group) {
    var name = Texts.lowerCase(group.name);
    return users().stream()
        .filter(user -> user.groups.contains(name))
        .map(user -> user.name)
        .toList();
  }

  List<String> groupsOf(User user) {
    return draft.list(Kind.GROUP).stream()
        .filter(group -> user.groups.contains(Texts.lowerCase(group.name)))
        .map(group -> group.name)
        .toList();
  }

  // Policies.

  static IamException noSuchPolicy(String name) {
    return new IamException(
        404, "XMinioAdminNoSuchPolicy", "The canned policy does not exist: " + name);
  }

  /** Returns the ARN of the account's policy with a name, else of the one that every store has. */
  String policyArn(String name) {
    return draft.policyArn(name).orElseThrow(() -> noSuchPolicy(name));
  }

  /** Returns the documents of all policies by name. */
  Map<String, String> policies() {
    var all = new TreeMap<>(BuiltInPolicies.all());
    draft
        .list(Kind.POLICY)
        .forEach(policy -> all.put(policy.name, ((ManagedPolicy) policy).source()));
    return all;
  }

  /** Returns one policy with the statements of all that a user has, also by its groups. */
  ObjectNode combinedPolicies(User user) {
    var texts = new ArrayList<>(user.policies.values());
    var arns = new TreeSet<>(user.attachedPolicies);
    for (var name : groupsOf(user)) {
      var group = (Group) draft.get(Kind.GROUP, name);
      texts.addAll(group.policies.values());
      arns.addAll(group.attachedPolicies);
    }
    var all = policies();
    names(arns).forEach(name -> texts.add(all.get(name)));
    var combined = MinioCall.object().put("Version", "2012-10-17");
    var statements = combined.putArray("Statement");
    for (var text : texts) {
      var found = PolicyEndpoints.document(text).path("Statement");
      (found.isArray() ? found : List.of(found)).forEach(statements::add);
    }
    return combined;
  }

  /** Returns the names of the policies that are attached to a user or group. */
  static List<String> policyNames(IamIdentity holder) {
    return names(holder.attachedPolicies);
  }

  static List<String> names(Collection<String> arns) {
    var names = new ArrayList<String>();
    arns.forEach(arn -> names.add(arn.substring(arn.lastIndexOf('/') + 1)));
    return names;
  }

  // Names.

  String arn(IamResource stored) {
    return stored.arn(draft.account());
  }

  /** Returns the ARN of an identity that may not exist. */
  String arn(Kind kind, String name) {
    return draft.has(kind, name)
        ? arn(draft.get(kind, name))
        : IamResource.arn(draft.account(), kind, "/", name);
  }
}
