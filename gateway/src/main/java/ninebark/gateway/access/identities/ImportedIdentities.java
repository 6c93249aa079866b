package ninebark.gateway.access.identities;

import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import ninebark.gateway.access.identities.IamResource.Group;
import ninebark.gateway.access.identities.IamResource.Kind;
import ninebark.gateway.access.identities.IamResource.ManagedPolicy;
import ninebark.gateway.access.identities.IamResource.User;
import ninebark.gateway.access.identities.IamResource.UserKey;
import ninebark.gateway.access.identities.IdentityImport.Refusal;
import ninebark.gateway.access.policy.PolicyKind;
import ninebark.storagenode.text.Texts;

/**
 * Adds the identities of an import to a draft. An identity that refers to a refused one is refused
 * too, because without it the rights would differ. Threads: one.
 */
final class ImportedIdentities {
  private final IdentityDraft draft;
  private final Predicate<String> isTaken;
  private final SecretBox secrets;
  private final Instant now;

  /** ARNs of the policies that imported identities can refer to, by name. */
  private final Map<String, String> policies = new HashMap<>();

  private final Set<String> groups = new HashSet<>();
  private final Set<String> keyIds = new HashSet<>();
  private final List<Refusal> existing = new ArrayList<>();
  private final List<Refusal> refused = new ArrayList<>();

  /**
   * @param isTaken returns true for the ids of existing access keys, and of identity providers,
   *     which take the place of keys in sessions
   */
  ImportedIdentities(
      IdentityDraft draft, Predicate<String> isTaken, SecretBox secrets, Instant now) {
    this.draft = draft;
    this.isTaken = isTaken;
    this.secrets = secrets;
    this.now = now;
  }

  /** Adds what is possible and returns the rest. */
  IdentityImport.Result add(IdentityImport all) {
    all.policies().forEach(each -> attempt(Kind.POLICY, each.name(), () -> add(each)));
    all.groups().forEach(each -> attempt(Kind.GROUP, each.name(), () -> add(each)));
    all.users().forEach(each -> attempt(Kind.USER, each.name(), () -> add(each)));
    return new IdentityImport.Result(existing, refused);
  }

  private void attempt(Kind kind, String name, Runnable addition) {
    try {
      if (!IamResource.isName(name)) {
        throw IamException.invalid("the name is not allowed");
      }
      addition.run();
    } catch (IamException why) {
      refused.add(new Refusal(kind.lowerCase(), name, why.getMessage()));
    }
  }

  private void add(IdentityImport.Policy imported) {
    var invalid = invalidity(imported.document());
    if (draft.has(Kind.POLICY, imported.name())) {
      var found = (ManagedPolicy) draft.get(Kind.POLICY, imported.name());
      // Who has created a policy with the name of an invalid one wants to replace it.
      if (invalid.isEmpty() && !found.document().equals(imported.document())) {
        throw IamException.exists(
            "exists with another document; delete the one that is wrong, then repeat the import");
      }
      policies.put(imported.name(), found.arn(draft.account()));
      existing.add(new Refusal(Kind.POLICY.lowerCase(), imported.name(), "exists"));
      return;
    }
    if (invalid.isPresent()) {
      throw IamException.invalid(
          invalid.get()
              + "; create a policy with this name by 'aws iam create-policy', then repeat the"
              + " import");
    }
    var policy = new ManagedPolicy();
    policy.updated = now;
    policy.versions.put(1, new IamResource.Version(imported.document(), now, ""));
    draft.add(policy, imported.name(), now);
    policies.put(imported.name(), policy.arn(draft.account()));
  }

  /** Returns the reason why a policy cannot be used; empty if it can. */
  private static Optional<String> invalidity(String document) {
    try {
      var _ = IamResource.parsePolicy(PolicyKind.IDENTITY, document);
      return Optional.empty();
    } catch (IamException invalid) {
      return Optional.of(invalid.getMessage());
    }
  }

  private void add(IdentityImport.Group imported) {
    var attached = new TreeSet<>(imported.policies().stream().map(this::arnOf).toList());
    if (draft.has(Kind.GROUP, imported.name())) {
      var found = (Group) draft.get(Kind.GROUP, imported.name());
      if (!found.attachedPolicies.equals(attached) || !found.policies.isEmpty()) {
        throw IamException.exists(
            "exists with other policies; attach the same ones, then repeat the import");
      }
      existing.add(new Refusal(Kind.GROUP.lowerCase(), imported.name(), "exists"));
    } else {
      var group = new Group();
      group.attachedPolicies = attached;
      draft.add(group, imported.name(), now);
    }
    groups.add(imported.name());
  }

  private String arnOf(String policy) {
    if (BuiltInPolicies.document(policy).isPresent()) {
      return policy;
    }
    var arn = policies.get(policy);
    if (arn == null) {
      throw IamException.noSuchEntity("needs policy " + policy + ", which is not imported");
    }
    return arn;
  }

  private void add(IdentityImport.User imported) {
    if (draft.has(Kind.USER, imported.name())) {
      var found = (User) draft.get(Kind.USER, imported.name());
      var others =
          imported.keys().stream()
              .map(IdentityImport.Key::id)
              .filter(id -> found.accessKey(id).isEmpty())
              .toList();
      if (!others.isEmpty()) {
        throw IamException.exists(
            "exists without the access keys "
                + String.join(", ", others)
                + (draft.has(Kind.IMPORT, imported.name())
                    ? ", which were removed here"
                    : "; delete the user to import it again"));
      }
      existing.add(new Refusal(Kind.USER.lowerCase(), imported.name(), "exists"));
      return;
    }
    if (draft.has(Kind.IMPORT, imported.name())) {
      throw IamException.exists(
          "was removed here after an earlier import; to have it again, create it with new keys");
    }
    var user = new User();
    imported.policies().forEach(policy -> user.attachedPolicies.add(arnOf(policy)));
    for (var group : imported.groups()) {
      if (!groups.contains(group)) {
        throw IamException.noSuchEntity("needs group " + group + ", which is not imported");
      }
      user.groups.add(Texts.lowerCase(group));
    }
    for (var key : imported.keys()) {
      var problem = problem(key);
      if (problem.isPresent()) {
        refused.add(new Refusal("access key", key.id(), problem.get()));
      } else {
        user.keys.add(UserKey.of(key.id(), key.secret(), key.active(), now, key.limits(), secrets));
      }
    }
    draft.add(user, imported.name(), now);
    draft.add(new IamResource.ImportedUser(), imported.name(), now);
  }

  /** Returns the reason why a key cannot be added; empty if it can. Its user can do without. */
  private Optional<String> problem(IdentityImport.Key key) {
    if (isTaken.test(key.id()) || !keyIds.add(key.id())) {
      return Optional.of("belongs to another user; give its application a new key");
    }
    return Optional.of(key.limits().policy())
        .filter(policy -> !policy.isEmpty())
        .flatMap(ImportedIdentities::invalidity)
        .map(reason -> "its policy is invalid: " + reason + "; give its application a new key");
  }
}
