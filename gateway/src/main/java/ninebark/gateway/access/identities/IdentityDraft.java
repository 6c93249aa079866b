package ninebark.gateway.access.identities;

import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;
import ninebark.gateway.access.identities.IamResource.IamIdentity;
import ninebark.gateway.access.identities.IamResource.Kind;
import ninebark.gateway.access.identities.IamResource.KmsKey;
import ninebark.gateway.access.identities.IamResource.User;

/**
 * The identities and encryption keys of one account with changes that are committed together, or
 * not at all. Threads: one.
 */
public final class IdentityDraft {
  private final IdentitySnapshot base;
  private final String account;

  /** The changed identities by row name; empty for deleted ones. */
  private final Map<String, Optional<IamResource>> changes;

  /**
   * @param account its number
   */
  IdentityDraft(IdentitySnapshot base, String account) {
    this(base, account, new HashMap<>());
  }

  private IdentityDraft(
      IdentitySnapshot base, String account, Map<String, Optional<IamResource>> changes) {
    this.base = base;
    this.account = account;
    this.changes = changes;
  }

  /** Returns the identities of another account, whose changes are committed with these. */
  public IdentityDraft of(String otherAccount) {
    return new IdentityDraft(base, otherAccount, changes);
  }

  /** Returns the number of the account. */
  public String account() {
    return account;
  }

  public IdentitySnapshot base() {
    return base;
  }

  public boolean has(Kind kind, String name) {
    return current(IamResourceFormat.rowName(account, kind, name)).isPresent();
  }

  /** Returns an identity that must not be changed. */
  public IamResource get(Kind kind, String name) {
    return current(IamResourceFormat.rowName(account, kind, name))
        .orElseThrow(() ->
            IamException.noSuchEntity(
                "The " + kind.lowerCase() + " with name " + name + " cannot be found."));
  }

  /** Returns the draft's own copy of an identity, whose changes become part of the draft. */
  public IamResource edit(Kind kind, String name) {
    var found = get(kind, name);
    var row = IamResourceFormat.rowName(account, kind, name);
    if (changes.containsKey(row)) {
      return found;
    }
    var copy = IamResourceFormat.decodeRow(row, IamResourceFormat.encode(found));
    changes.put(row, Optional.of(copy));
    return copy;
  }

  /**
   * Returns the user of the account with an access key, which must not be changed. Keys that the
   * draft has added are not found.
   */
  public Optional<User> ownerOfAccessKey(String id) {
    return base.ownerOfAccessKey(id)
        .filter(row -> row.startsWith(IamResourceFormat.prefix(account, Kind.USER)))
        .flatMap(this::current)
        .map(User.class::cast);
  }

  /**
   * Returns an encryption key of any account as it was before the draft's changes. It must not be
   * changed.
   *
   * @param idOrAlias its id, or an alias with its prefix
   */
  public Optional<KmsKey> key(String keyAccount, String idOrAlias) {
    return base.key(keyAccount, idOrAlias);
  }

  /** Returns the encryption keys of the account, sorted by id. None of them must be changed. */
  public List<KmsKey> keys() {
    return list(Kind.KEY).stream().map(KmsKey.class::cast).toList();
  }

  /** Returns the draft's own copy of an encryption key of the account. */
  public KmsKey editKey(String id) {
    return (KmsKey) edit(Kind.KEY, id);
  }

  public void deleteKey(String id) {
    delete(Kind.KEY, id);
  }

  public void add(IamResource created) {
    changes.put(
        IamResourceFormat.rowName(account, created.kind(), created.name), Optional.of(created));
  }

  /** Adds an identity with a unique id of its own. */
  public void add(IamResource created, String name, Instant now) {
    if (!IamResource.isName(name)) {
      throw IamException.invalid(
          "The name " + name + " must contain only letters, digits and the characters +=,.@_-");
    }
    created.name = name;
    created.id = Ids.unique(created.kind());
    created.created = now;
    add(created);
  }

  /**
   * Adds an identity whose id follows from its name. So two sites that both add it can merge it.
   */
  public void addWithDerivedId(IamResource created, String name, Instant now) {
    add(created, name, now);
    var digest = UUID.nameUUIDFromBytes((account + name).getBytes(StandardCharsets.UTF_8));
    var id = created.kind().idPrefix + "%017X".formatted(digest.getLeastSignificantBits());
    // A renamed identity keeps its id.
    if (list(created.kind()).stream().noneMatch(other -> other.id.equals(id))) {
      created.id = id;
    }
  }

  /** Returns the ARN of the account's policy with a name, else of the built-in policy. */
  public Optional<String> policyArn(String name) {
    return has(Kind.POLICY, name)
        ? Optional.of(get(Kind.POLICY, name).arn(account))
        : Optional.of(BuiltInPolicies.PREFIX + name)
            .filter(_ -> BuiltInPolicies.all().containsKey(name));
  }

  /** Returns the users, groups and roles that have a managed policy, also as their boundary. */
  public List<IamIdentity> holdersOf(String policyArn) {
    return identities().stream()
        .filter(holder ->
            holder.attachedPolicies.contains(policyArn) || holder.boundary.equals(policyArn))
        .toList();
  }

  /** Returns all groups, users and roles. */
  public List<IamIdentity> identities() {
    return Stream.of(Kind.GROUP, Kind.USER, Kind.ROLE)
        .flatMap(kind -> list(kind).stream())
        .map(IamIdentity.class::cast)
        .toList();
  }

  public void delete(Kind kind, String name) {
    changes.put(IamResourceFormat.rowName(account, kind, name), Optional.empty());
  }

  /** Returns the identities of a kind, sorted by name. None of them must be changed. */
  public List<IamResource> list(Kind kind) {
    var all = new TreeMap<String, IamResource>();
    for (var each : base.list(account, kind)) {
      all.put(IamResourceFormat.rowName(account, kind, each.name), each);
    }
    changes.forEach((row, changed) -> {
      if (row.startsWith(IamResourceFormat.prefix(account, kind))) {
        if (changed.isPresent()) {
          all.put(row, changed.get());
        } else {
          all.remove(row);
        }
      }
    });
    return new ArrayList<>(all.values());
  }

  /** Drops all changes. */
  void discard() {
    changes.clear();
  }

  /** Returns the changed documents by row name, as the index stores them. */
  Map<String, Optional<String>> documents() {
    var documents = new HashMap<String, Optional<String>>();
    changes.forEach((row, changed) -> documents.put(row, changed.map(IamResourceFormat::encode)));
    return documents;
  }

  private Optional<IamResource> current(String row) {
    return changes.containsKey(row) ? changes.get(row) : base.find(row);
  }
}
