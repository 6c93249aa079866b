package ninebark.gateway.services.declare;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import ninebark.gateway.access.identities.BuiltInPolicies;
import ninebark.gateway.access.identities.IamException;
import ninebark.gateway.access.identities.IamResource.KeyLimits;
import ninebark.gateway.access.identities.IamResource.Kind;
import ninebark.gateway.access.identities.IamResource.ManagedPolicy;
import ninebark.gateway.access.identities.IamResource.User;
import ninebark.gateway.access.identities.IamResource.UserKey;
import ninebark.gateway.access.identities.Identities;
import ninebark.gateway.access.identities.IdentityDraft;
import ninebark.gateway.access.identities.SecretBox;
import ninebark.storagenode.failure.Failures;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Applies declared policies and users as one change. It is idempotent, also if gateways race. */
public record DeclaredIdentities(Identities identities, SecretBox secrets, Instant now) {
  private static final Logger LOG = LoggerFactory.getLogger(DeclaredIdentities.class);

  /** Creates or updates the identities. The files with their secrets must have been read. */
  public void apply(DeclareConfig declared) throws IOException {
    if (declared.users().isEmpty() && declared.policies().isEmpty()) {
      return;
    }
    try {
      identities
          .change(identities.accounts().owner().id(), draft -> apply(declared, draft))
          .forEach(changed -> LOG.info("{}: set as declared", changed));
    } catch (IamException refused) {
      throw new IOException(Failures.describe(refused), refused);
    }
  }

  private List<String> apply(DeclareConfig declared, IdentityDraft draft) {
    var changed = new ArrayList<String>();
    declared
        .policies()
        .forEach((name, document) -> {
          if (setPolicy(draft, name, document)) {
            changed.add("policy " + name);
          }
        });
    declared
        .users()
        .forEach((name, user) -> {
          if (setUser(draft, name, user)) {
            changed.add("user " + name);
          }
        });
    return changed;
  }

  private boolean setPolicy(IdentityDraft draft, String name, String document) {
    if (!draft.has(Kind.POLICY, name)) {
      draft.addWithDerivedId(new ManagedPolicy(), name, now);
    } else if (((ManagedPolicy) draft.get(Kind.POLICY, name)).document().equals(document)) {
      return false;
    }
    ((ManagedPolicy) draft.edit(Kind.POLICY, name)).replaceDocument(document, "", now);
    return true;
  }

  private boolean setUser(IdentityDraft draft, String name, DeclareConfig.UserConfig declared) {
    if (!draft.has(Kind.USER, name)) {
      draft.addWithDerivedId(new User(), name, now);
    }
    var found = (User) draft.get(Kind.USER, name);
    var key = key(draft, found, name, declared.secretKey().orElseThrow());
    var policies = new TreeSet<String>();
    declared.policies().forEach(policy -> policies.add(arn(draft, name, policy)));
    if (key.map(found.keys::contains).orElse(true) && found.attachedPolicies.equals(policies)) {
      return false;
    }
    var user = (User) draft.edit(Kind.USER, name);
    user.attachedPolicies = policies;
    user.keys.removeIf(old -> old.id().equals(name));
    key.ifPresent(user.keys::addFirst);
    return true;
  }

  /**
   * Returns the access key with the declared secret. A disabled user stays disabled.
   *
   * @return empty if another user has its id. Any account can add a key with an id of its choice,
   *     and must not be able to prevent the next start.
   */
  private Optional<UserKey> key(IdentityDraft draft, User user, String id, String secret) {
    if (user.accessKey(id).isPresent()) {
      var key = user.accessKey(id).orElseThrow();
      var purpose = SecretBox.Purpose.ACCESS_KEY;
      return Optional.of(
          secrets.open(purpose, key.sealedSecret()).equals(Optional.of(secret))
              ? key
              : key.withSecret(secrets.seal(purpose, secret)));
    }
    if (identities.accounts().find(id).isPresent()) {
      throw IamException.exists(
          "declare.users." + id + ": another user has this access key, expected another name");
    }
    if (identities.isKeyTaken(draft, id)) {
      LOG.warn("declare.users.{}: its access key is not added, because another user has it", id);
      return Optional.empty();
    }
    boolean isActive = user.keys.isEmpty() || user.keys.stream().anyMatch(UserKey::active);
    return Optional.of(UserKey.of(id, secret, isActive, now, KeyLimits.NONE, secrets));
  }

  private static String arn(IdentityDraft draft, String user, String policy) {
    return draft
        .policyArn(policy)
        .orElseThrow(() ->
            IamException.noSuchEntity(
                "declare.users.%s.policies: found '%s', expected a declared policy or one of %s"
                    .formatted(
                        user,
                        policy,
                        String.join(", ", new TreeSet<>(BuiltInPolicies.all().keySet())))));
  }
}
