package ninebark.gateway.access.identities;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import ninebark.gateway.access.Account;
import ninebark.gateway.access.Accounts;
import ninebark.gateway.access.Rate;
import ninebark.gateway.access.identities.IamResource.Group;
import ninebark.gateway.access.identities.IamResource.IamIdentity;
import ninebark.gateway.access.identities.IamResource.Kind;
import ninebark.gateway.access.identities.IamResource.KmsKey;
import ninebark.gateway.access.identities.IamResource.ManagedPolicy;
import ninebark.gateway.access.identities.IamResource.Role;
import ninebark.gateway.access.identities.IamResource.User;
import ninebark.gateway.access.policy.AttachedPolicy;
import ninebark.gateway.access.policy.Permissions;
import ninebark.gateway.access.policy.Permissions.Limit;
import ninebark.gateway.access.policy.Policy;
import ninebark.gateway.access.policy.PolicyKind;
import ninebark.metadata.Query;
import ninebark.storagenode.text.Texts;
import org.pcollections.HashTreePMap;
import org.pcollections.HashTreePSet;
import org.pcollections.PMap;
import org.pcollections.PSet;
import org.pcollections.TreePMap;

/** All identities and encryption keys as of one epoch. Threads: safe. */
public final class IdentitySnapshot {
  /** Compiling a policy takes a thousand times as long as evaluating it. */
  private static final long COMPILED_CHARACTERS = 4L << 20;

  private final long epoch;
  private final TreePMap<String, IamResource> rows;
  private final RootKeyHistory rootKeys;

  /** Documents of {@link ChangeTimes} by row name, also of identities that were removed. */
  private final PMap<String, String> times;

  private final Indexes indexes;

  /**
   * Indexes of the rows by other names than their own. Immutable; the next version shares what does
   * not change.
   *
   * @param rowsByKey row names of users and accounts by the ids of their access keys
   * @param arnsById ARNs of users and roles by their unique ids
   * @param keysByAlias row names of encryption keys by account and alias
   * @param providers unique ids of identity providers
   * @param members accounts by row name
   * @param controls policies that limit accounts by row name
   */
  private record Indexes(
      PMap<String, String> rowsByKey,
      PMap<String, String> arnsById,
      PMap<String, String> keysByAlias,
      PMap<Rate.Target, Rate> rates,
      PSet<String> providers,
      TreePMap<String, IamResource.Member> members,
      TreePMap<String, IamResource.Control> controls) {
    static final Indexes EMPTY =
        new Indexes(
            HashTreePMap.empty(),
            HashTreePMap.empty(),
            HashTreePMap.empty(),
            HashTreePMap.empty(),
            HashTreePSet.empty(),
            TreePMap.empty(),
            TreePMap.empty());

    /** Adds or removes what refers to a row. */
    Indexes with(String name, IamResource row, boolean isAdded) {
      var account = name.substring(0, name.indexOf('/'));
      var keys = rowsByKey;
      for (var key : row.accessKeys()) {
        keys = changed(keys, key.id(), name, isAdded);
      }
      var arns =
          row instanceof User || row instanceof Role
              ? changed(arnsById, row.id, row.arn(account), isAdded)
              : arnsById;
      var aliases = keysByAlias;
      if (row instanceof KmsKey key) {
        for (var alias : key.aliases.keySet()) {
          aliases = changed(aliases, account + "/" + alias, name, isAdded);
        }
      }
      return new Indexes(
          keys,
          arns,
          aliases,
          row instanceof IamResource.RateSetting set
              ? changed(rates, new Rate.Target(account, set.scope, set.target), set.rate, isAdded)
              : rates,
          row instanceof IamResource.Provider
              ? isAdded ? providers.plus(row.id) : providers.minus(row.id)
              : providers,
          row instanceof IamResource.Member member
              ? isAdded ? members.plus(name, member) : members.minus(name)
              : members,
          row instanceof IamResource.Control control
              ? isAdded ? controls.plus(name, control) : controls.minus(name)
              : controls);
    }

    private static <K, V> PMap<K, V> changed(PMap<K, V> map, K key, V value, boolean isAdded) {
      return isAdded ? map.plus(key, value) : map.minus(key);
    }
  }

  /** Policies by their texts, compiled when first used. Shared by all snapshots of a gateway. */
  private final Cache<String, Policy> compiled;

  private final Map<String, Permissions> permissions = new ConcurrentHashMap<>();

  private final Account owner;
  private final Accounts accounts;

  private IdentitySnapshot(
      long epoch,
      TreePMap<String, IamResource> rows,
      RootKeyHistory rootKeys,
      PMap<String, String> times,
      Indexes indexes,
      Cache<String, Policy> compiled,
      Account owner,
      Accounts accounts) {
    this.epoch = epoch;
    this.rows = rows;
    this.rootKeys = rootKeys;
    this.times = times;
    this.indexes = indexes;
    this.compiled = compiled;
    this.owner = owner;
    this.accounts = accounts;
  }

  /** Returns a snapshot without identities, which is older than all others. */
  static IdentitySnapshot empty(Account owner) {
    Cache<String, Policy> compiled =
        Caffeine.newBuilder()
            .maximumWeight(COMPILED_CHARACTERS)
            .<String, Policy>weigher((text, policy) -> text.length())
            .executor(Runnable::run)
            .build();
    return new IdentitySnapshot(
        0,
        TreePMap.empty(),
        RootKeyHistory.EMPTY,
        HashTreePMap.empty(),
        Indexes.EMPTY,
        compiled,
        owner,
        Organization.accounts(owner, List.of(), List.of()));
  }

  /** Returns the limits of requests per second. */
  Map<Rate.Target, Rate> rates() {
    return indexes.rates;
  }

  /** Returns all accounts. */
  public Accounts accounts() {
    return accounts;
  }

  /** Returns the next snapshot. Its cost depends on the number of changes, not of identities. */
  IdentitySnapshot with(List<Query.IdentityChange> changes) {
    var keys = rootKeys;
    var nextTimes = times;
    long newest = epoch;
    var changed = new HashMap<String, Optional<IamResource>>();
    for (var change : changes) {
      newest = Math.max(newest, change.epoch());
      if (change.name().equals(RootKeyHistory.ROW)) {
        keys = IamResourceFormat.decode(RootKeyHistory.class, change.document().orElseThrow());
      } else if (change.name().startsWith(ChangeTimes.ROW)) {
        nextTimes =
            nextTimes.plus(
                change.name().substring(ChangeTimes.ROW.length()), change.document().orElseThrow());
      } else {
        changed.put(
            change.name(),
            change.document().map(text -> IamResourceFormat.decodeRow(change.name(), text)));
      }
    }
    var nextRows = rows;
    var nextIndexes = indexes;
    // An access key may have moved from one user to another, so all old rows go first.
    for (var name : changed.keySet()) {
      var old = rows.get(name);
      if (old != null) {
        nextRows = nextRows.minus(name);
        nextIndexes = nextIndexes.with(name, old, false);
      }
    }
    for (var each : changed.entrySet()) {
      if (each.getValue().isPresent()) {
        nextRows = nextRows.plus(each.getKey(), each.getValue().get());
        nextIndexes = nextIndexes.with(each.getKey(), each.getValue().get(), true);
      }
    }
    boolean sameAccounts =
        nextIndexes.members.equals(indexes.members)
            && nextIndexes.controls.equals(indexes.controls);
    return new IdentitySnapshot(
        newest,
        nextRows,
        keys,
        nextTimes,
        nextIndexes,
        compiled,
        owner,
        sameAccounts
            ? accounts
            : Organization.accounts(
                owner,
                List.copyOf(nextIndexes.members.values()),
                List.copyOf(nextIndexes.controls.values())));
  }

  long epoch() {
    return epoch;
  }

  RootKeyHistory rootKeys() {
    return rootKeys;
  }

  /** Returns when the identity of a row, and those that had its name before, were changed. */
  ChangeTimes times(String rowName) {
    var text = times.get(rowName);
    return text == null ? ChangeTimes.NONE : IamResourceFormat.decode(ChangeTimes.class, text);
  }

  /** Returns all identities and encryption keys by the names of their rows. */
  NavigableMap<String, IamResource> rows() {
    return rows;
  }

  Optional<IamResource> find(String rowName) {
    return Optional.ofNullable(rows.get(rowName));
  }

  Optional<Group> group(String account, String name) {
    return find(IamResourceFormat.rowName(account, Kind.GROUP, name)).map(Group.class::cast);
  }

  /** Returns the identities of a kind, sorted by name. */
  List<IamResource> list(String account, Kind kind) {
    var prefix = IamResourceFormat.prefix(account, kind);
    return new ArrayList<>(rows.subMap(prefix, prefix + Character.MAX_VALUE).values());
  }

  /** Returns the ARNs of the users and roles of all accounts, sorted. */
  List<String> callers() {
    return indexes.arnsById.values().stream().sorted().toList();
  }

  /** Returns the row name of the user, or the account of the root user, with this access key. */
  Optional<String> ownerOfAccessKey(String accessKeyId) {
    return Optional.ofNullable(indexes.rowsByKey.get(accessKeyId));
  }

  /**
   * Returns a new session that ends when its permanent key gets another secret or another holder.
   */
  public Session bound(Session session, SecretBox secrets) {
    return proofOf(session.permanentKey(), secrets).map(session::withProof).orElse(session);
  }

  /**
   * Returns the {@linkplain Session#proofOf proof} of an access key; empty if there is no such key.
   */
  Optional<String> proofOf(String accessKeyId, SecretBox secrets) {
    var configured = accounts.find(accessKeyId);
    if (configured.isPresent()) {
      return Optional.of(Session.proofOf(owner.id().number(), "", configured.get().secret()));
    }
    return ownerOfAccessKey(accessKeyId)
        .flatMap(row -> {
          var holder = find(row).orElseThrow();
          return holder
              .accessKey(accessKeyId)
              .flatMap(key -> secrets.open(SecretBox.Purpose.ACCESS_KEY, key.sealedSecret()))
              .map(secret -> Session.proofOf(IamResourceFormat.accountOf(row), holder.id, secret));
        });
  }

  /** Returns true if the account with this number is closed. */
  boolean isClosed(String account) {
    return find(IamResourceFormat.rowName(account, Kind.MEMBER, account))
        .filter(found -> ((IamResource.Member) found).closed)
        .isPresent();
  }

  /** Returns true if there is an identity provider with this unique id. */
  boolean hasProvider(String id) {
    return indexes.providers.contains(id);
  }

  /** Returns the encryption key with this id or alias. */
  Optional<KmsKey> key(String account, String idOrAlias) {
    return Optional.ofNullable(
            idOrAlias.startsWith(KmsKey.ALIAS_PREFIX)
                ? indexes.keysByAlias.get(account + "/" + idOrAlias)
                : IamResourceFormat.rowName(account, Kind.KEY, idOrAlias))
        .flatMap(this::find)
        .map(KmsKey.class::cast);
  }

  /** Returns the identity with this ARN. */
  public Optional<IamResource> findByArn(String arn) {
    // arn:aws:iam::ACCOUNT:KIND/PATH/NAME
    var fields = arn.split(":", 6);
    if (fields.length < 6 || !fields[2].equals("iam")) {
      return Optional.empty();
    }
    int name = fields[5].lastIndexOf('/');
    return Optional.of(fields[5].indexOf('/'))
        .filter(end -> end > 0)
        .flatMap(end ->
            find(
                fields[4]
                    + "/"
                    + fields[5].substring(0, end)
                    + "/"
                    + Texts.lowerCase(fields[5].substring(name + 1))))
        .filter(found -> found.arn(fields[4]).equals(arn));
  }

  /** Returns the unique id for the ARN of a user or role, else the same name. */
  public String storedName(String name) {
    return name.startsWith("arn:")
        ? findByArn(name)
            .filter(found -> found instanceof User || found instanceof Role)
            .map(found -> found.id)
            .orElse(name)
        : name;
  }

  /** Returns the ARN for the unique id of a user or role, else the same name. */
  public String shownName(String name) {
    return indexes.arnsById.getOrDefault(name, name);
  }

  /** Returns the row name of the user or role with this unique id. */
  Optional<String> rowOf(String id) {
    return Optional.ofNullable(indexes.arnsById.get(id))
        .flatMap(arn ->
            findByArn(arn)
                .map(found ->
                    IamResourceFormat.rowName(arn.split(":", 6)[4], found.kind(), found.name)));
  }

  /** Returns the text of a managed policy. */
  public Optional<String> managedPolicy(String arn) {
    return BuiltInPolicies.document(arn)
        .or(() ->
            findByArn(arn)
                .filter(ManagedPolicy.class::isInstance)
                .map(policy -> ((ManagedPolicy) policy).document()));
  }

  /** Returns the permissions of a user or role from its policies and those of its groups. */
  public Permissions permissionsOf(String account, IamIdentity holder) {
    return permissions.computeIfAbsent(holder.arn(account), arn -> compile(account, holder));
  }

  /** Returns the permissions of a user who is stored elsewhere, from the policies of its groups. */
  Permissions permissionsOfGroups(String account, Collection<String> groups) {
    var policies = new ArrayList<AttachedPolicy>();
    addGroups(account, groups, policies);
    return new Permissions(policies, List.of());
  }

  private void addGroups(String account, Collection<String> groups, List<AttachedPolicy> policies) {
    for (var name : groups) {
      group(account, name).ifPresent(group -> addPolicies(group, policies));
    }
  }

  private Permissions compile(String account, IamIdentity holder) {
    var policies = new ArrayList<AttachedPolicy>();
    addPolicies(holder, policies);
    if (holder instanceof User user) {
      addGroups(account, user.groups, policies);
    }
    return new Permissions(
        policies,
        holder.boundary.isEmpty()
            ? List.of()
            : List.of(new Limit(Limit.Kind.BOUNDARY, holder.boundary, policyOf(holder.boundary))));
  }

  private void addPolicies(IamIdentity holder, List<AttachedPolicy> policies) {
    var label = holder.kind().lowerCase() + "/" + holder.name;
    holder.policies.forEach(
        (name, text) -> policies.add(new AttachedPolicy(name, label, compiled(text))));
    holder.attachedPolicies.forEach(
        arn -> policies.add(new AttachedPolicy(arn, label, policyOf(arn))));
  }

  /**
   * Returns a managed policy. A missing one denies everything, because it may have denied
   * something. It cannot be deleted while in use, but another site may have used it meanwhile.
   */
  private Policy policyOf(String arn) {
    return findPolicy(arn).orElse(Organization.DENY_ALL);
  }

  Optional<Policy> findPolicy(String arn) {
    return managedPolicy(arn).map(this::compiled);
  }

  private Policy compiled(String text) {
    return compiled.get(text, IdentitySnapshot::parse);
  }

  private static Policy parse(String text) {
    return Policy.parse(PolicyKind.IDENTITY, text);
  }
}
