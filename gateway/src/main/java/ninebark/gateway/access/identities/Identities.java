package ninebark.gateway.access.identities;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import ninebark.gateway.access.Account;
import ninebark.gateway.access.AccountSettings;
import ninebark.gateway.access.Accounts;
import ninebark.gateway.access.PrincipalNames;
import ninebark.gateway.access.Rate;
import ninebark.gateway.access.StoredDestinations;
import ninebark.gateway.access.identities.IamResource.Kind;
import ninebark.gateway.access.identities.IamResource.Role;
import ninebark.gateway.access.identities.IamResource.User;
import ninebark.gateway.access.principal.KeyHolder;
import ninebark.gateway.access.principal.Principal;
import ninebark.gateway.access.sigv4.AccessKeys;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.protocol.document.PublicAccessBlock;
import ninebark.metadata.AccountId;
import ninebark.metadata.Command;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.Quota;
import ninebark.metadata.Reply;
import ninebark.metadata.StoreClock;
import ninebark.storagenode.ClientId;
import ninebark.storagenode.FairSemaphore;
import ninebark.storagenode.Interruptibly;
import ninebark.storagenode.background.Activity;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * All principals of signed requests: the root users of all accounts, and the users and sessions
 * that IAM and STS manage. The encryption keys of the key management service are kept with them.
 *
 * <p>The gateway's copy of all identities is brought up to date when the index reports a newer
 * epoch. The request pipeline reads that epoch for each request, so a request that begins after a
 * change is evaluated with the change, on every gateway.
 *
 * <p>That copy is an immutable {@link IdentitySnapshot}, which only {@link #refresh} replaces. A
 * {@linkplain #change change} is optimistic: it is drafted on the newest snapshot, and the index
 * commits it only if the epoch is still the same. Otherwise the snapshot is refreshed, and the
 * change is drafted again. So even this gateway's own changes reach its copy only through the
 * index.
 *
 * <p>Threads: safe.
 */
public final class Identities
    implements AccessKeys, AccountSettings, PrincipalNames, StoredDestinations {
  /** Condition key with the name of a user of the LDAP directory. */
  public static final String DIRECTORY_USER = "ldap:username";

  private static final Logger LOG = LoggerFactory.getLogger(Identities.class);
  private static final int PAGE = 1_000;

  /** Tokens have some hundred characters, or some thousand with session policies. */
  private static final long SESSION_CACHE_CHARACTERS = 4L << 20;

  /** Each retry means that another change succeeded. */
  private static final int MAX_ATTEMPTS = 100;

  private final Accounts configured;
  private final Index index;

  /** Changes conflict with each other, so accounts take turns instead of racing. */
  private final FairSemaphore writer = new FairSemaphore(1);

  private final SecretBox secrets;
  private final Copies copies;
  private final StoreClock clock;

  private final MfaCheck mfa;
  private final FailedLogins failedLogins = new FailedLogins();
  private final KeyUses keyUses = new KeyUses();

  private volatile Current current;

  /**
   * A snapshot and what was derived from it.
   *
   * @param keys the access keys that were used, with their decrypted secrets
   * @param blocks the public access blocks of the accounts that were looked up
   * @param sessions the recently used session tokens
   */
  private record Current(
      IdentitySnapshot snapshot,
      Map<String, Optional<PermanentKey>> keys,
      Map<AccountId, Optional<PublicAccessBlock>> blocks,
      Cache<String, OpenedSession> sessions) {
    Current(IdentitySnapshot snapshot) {
      this(
          snapshot,
          new ConcurrentHashMap<>(),
          new ConcurrentHashMap<>(),
          Caffeine.newBuilder()
              .maximumWeight(SESSION_CACHE_CHARACTERS)
              .<String, OpenedSession>weigher((token, session) -> token.length())
              .executor(Runnable::run)
              .build());
    }
  }

  /** An access key that is stored, and when it stops working. */
  private record PermanentKey(AccessKey key, Instant expires) {}

  /** A verified session token, with the permissions of its holder, and when it stops working. */
  private record OpenedSession(Session session, AccessKey key, Instant expires) {}

  /** Stores copies of committed changes outside of the index. */
  public interface Copies {
    /**
     * @param epoch the identity epoch after the change
     * @param documents the changed ones by row name; empty for deleted ones
     */
    void store(long epoch, Map<String, Optional<String>> documents) throws IOException;
  }

  private Identities(
      Accounts configured, Index index, SecretBox secrets, Copies copies, StoreClock clock) {
    this.configured = configured;
    this.current = new Current(IdentitySnapshot.empty(configured.owner()));
    this.index = index;
    this.secrets = secrets;
    this.mfa = new MfaCheck(secrets);
    this.copies = copies;
    this.clock = clock;
  }

  /**
   * Reads all identities, and makes new versions of the root key known to all processes.
   *
   * @param configured the account that owns the store, and accounts to create if they are missing
   * @throws IOException also if the secrets in the index are encrypted under another root key
   */
  public static Identities open(
      Accounts configured, Index index, SecretBox secrets, Copies copies, StoreClock clock)
      throws IOException {
    var identities = new Identities(configured, index, secrets, copies, clock);
    var _ = identities.refresh();
    identities.rootKeyRotation().publish();
    identities.createConfiguredAccounts();
    return identities;
  }

  /** Returns the clock by which identities are dated, and keys are destroyed. */
  public StoreClock clock() {
    return clock;
  }

  private void createConfiguredAccounts() throws IOException {
    var missing =
        configured.all().stream()
            .filter(account -> accounts().named(account.id().value()).isEmpty())
            .toList();
    if (!missing.isEmpty()) {
      var created =
          change(
              configured.owner().id(),
              draft -> {
                missing.forEach(
                    account -> Organization.add(draft, account, secrets, clock.instant()));
                return missing.size();
              });
      LOG.info("created {} accounts of the configuration", created);
    }
  }

  /** Returns the limits of requests per second. */
  public Map<Rate.Target, Rate> rates() {
    return Collections.unmodifiableMap(current.snapshot.rates());
  }

  /** Replaces the limits of a target, or removes them. */
  public void setRate(Rate.Target target, Optional<Rate> rate) throws IOException {
    var account =
        accounts()
            .named(target.account())
            .orElseThrow(() -> new IllegalArgumentException("unknown account"));
    var _ =
        change(
            account.id(),
            draft -> {
              var name = IamResource.RateSetting.nameOf(target);
              if (rate.isPresent()) {
                var setting = new IamResource.RateSetting();
                setting.name = name;
                setting.scope = target.scope();
                setting.target = target.name();
                setting.rate = rate.get();
                draft.add(setting);
              } else if (draft.has(IamResource.Kind.RATE, name)) {
                draft.delete(IamResource.Kind.RATE, name);
              }
              return name;
            });
  }

  /** Sets or removes the quota of all buckets of an account together, also at other sites. */
  public void setQuota(AccountId account, Quota quota) throws IOException {
    var _ =
        change(
            account,
            draft -> {
              var setting = new IamResource.AccountQuota();
              setting.account = account.value();
              setting.quota = quota;
              draft.add(setting);
              return setting;
            });
  }

  /** Lets the index enforce the quotas of accounts among some rows. It is idempotent. */
  void enforceQuotas(Collection<String> rows) throws IOException {
    for (var row : rows) {
      if (current.snapshot.find(row).orElse(null) instanceof IamResource.AccountQuota set) {
        var _ = index.submit(new Command.SetAccountQuota(new AccountId(set.account), set.quota));
      }
    }
  }

  Index index() {
    return index;
  }

  /** Returns the limit of wrong passwords, which all entrances of this gateway share. */
  public FailedLogins failedLogins() {
    return failedLogins;
  }

  public MfaCheck mfa() {
    return mfa;
  }

  /**
   * Accepts a code of an MFA device of the principal, which is then used up.
   *
   * @param device its serial number, a space and the code, as in the header {@code x-amz-mfa}
   * @throws ninebark.gateway.http.error.S3Exception {@code AccessDenied}
   */
  public void confirm(Principal principal, String device, Instant now) throws IOException {
    int space = device.indexOf(' ');
    if (!(principal instanceof Principal.Authenticated user) || space < 0) {
      throw S3Error.ACCESS_DENIED.because(
          "x-amz-mfa must contain the serial number of an MFA device, a space and its code.");
    }
    try {
      var _ =
          change(
              user.account(),
              draft -> {
                mfa.accept(
                    draft,
                    user.holder().userName().map(_ -> user.holder().id()).orElse(""),
                    device.substring(0, space),
                    device.substring(space + 1).strip(),
                    now);
                return device;
              });
    } catch (IamException refused) {
      throw S3Error.ACCESS_DENIED.because(refused.getMessage());
    }
  }

  @Override
  public Accounts accounts() {
    return current.snapshot.accounts();
  }

  /** Returns true for the account that owns the store. */
  public boolean ownsStore(AccountId account) {
    return accounts().owner().id().equals(account);
  }

  /** Returns the ARN of a role of the account that owns the store. An ARN is returned as it is. */
  public String roleArn(String name) {
    var account = accounts().owner().id().number();
    return current
        .snapshot
        .find(IamResourceFormat.rowName(account, IamResource.Kind.ROLE, name))
        .map(role -> role.arn(account))
        .orElse(name);
  }

  public Optional<Role> role(String arn) {
    return current.snapshot.findByArn(arn).filter(Role.class::isInstance).map(Role.class::cast);
  }

  /** Returns an access to the identity with an ARN, which need not exist. */
  public IdentityAccess access(String action, String arn) {
    return IdentityAccess.of(action, arn, current.snapshot.findByArn(arn));
  }

  /** Returns the provider that issues tokens with this issuer. */
  Optional<IamResource.Provider> provider(String account, String issuer) {
    return current
        .snapshot
        .find(
            IamResourceFormat.rowName(
                account, IamResource.Kind.PROVIDER, IamResource.Provider.nameOf(issuer)))
        .map(IamResource.Provider.class::cast)
        .filter(provider -> provider.url.equals(issuer));
  }

  /** Returns the rotation of the root key that encrypts the secrets here. */
  public RootKeyRotation rootKeyRotation() {
    return new RootKeyRotation(this, secrets, clock);
  }

  /** Returns the exchange of identities with other stores. */
  public ReplicatedIdentities shared() {
    return new ReplicatedIdentities(this, secrets);
  }

  /** Refuses a request while the root key must not be used. */
  public void requireRootKey() {
    if (secrets.rootKeys().outage().isPresent()) {
      throw S3Error.SERVICE_UNAVAILABLE.because(
          "The key service of this store does not decrypt the root key.");
    }
  }

  IdentitySnapshot snapshot() {
    return current.snapshot;
  }

  /** Returns the epoch up to which changes are known here. */
  public long epoch() {
    return current.snapshot.epoch();
  }

  /** Reads all changes that were completed before this call. Returns true if there were any. */
  public boolean refresh() throws IOException {
    return refresh(index.query(new Query.ReadAccessState(Optional.empty())).identityEpoch());
  }

  /** Reads the changes up to at least this epoch. Returns true if there were any. */
  public boolean refresh(long epoch) throws IOException {
    if (epoch <= epoch()) {
      return false;
    }
    synchronized (this) {
      var snapshot = current.snapshot;
      if (epoch <= snapshot.epoch()) {
        return true;
      }
      var next = snapshot.with(changesAfter(snapshot.epoch()));
      next.rootKeys().addTo(secrets);
      current = new Current(next);
      return true;
    }
  }

  /** Returns the rows that changed after an epoch, in the order of their last changes. */
  List<Query.IdentityChange> changesAfter(long epoch) throws IOException {
    var changes = new ArrayList<Query.IdentityChange>();
    Query.IdentityChanges page;
    do {
      long after = changes.isEmpty() ? epoch : changes.getLast().epoch();
      page = index.query(new Query.ListIdentityChanges(after, PAGE));
      changes.addAll(page.changes());
    } while (page.hasMore());
    return changes;
  }

  /**
   * Runs an action on the identities of an account and commits its changes. The action is retried
   * if another change was committed meanwhile. That change may be a revocation, so an action for a
   * client must itself authenticate and authorize that client.
   */
  public <T> T change(AccountId account, Function<IdentityDraft, T> action) throws IOException {
    return commit(
        new ClientId(account.value(), ""),
        base -> {
          var draft = new IdentityDraft(base, account.number());
          var result = action.apply(draft);
          return new Change<>(result, draft.documents());
        });
  }

  /**
   * A result and the changed documents by row name.
   *
   * @param documents empty if there is nothing to commit
   */
  record Change<T>(T result, Map<String, Optional<String>> documents) {}

  /**
   * Commits a change of the newest identities. The action is retried if another change was
   * committed meanwhile.
   */
  <T> T commit(Function<IdentitySnapshot, Change<T>> action) throws IOException {
    return commit(ClientId.current(), action);
  }

  private <T> T commit(ClientId client, Function<IdentitySnapshot, Change<T>> action)
      throws IOException {
    var _ = refresh();
    var base = current.snapshot;
    var change = action.apply(base);
    if (change.documents.isEmpty()) {
      return change.result;
    }
    Interruptibly.await(
        () -> writer.acquire(client, 1), "interrupted before the identities were changed");
    try {
      for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
        if (base.epoch() != epoch()) {
          base = current.snapshot;
          change = action.apply(base);
        }
        if (change.documents.isEmpty() || trySubmit(base, change.documents)) {
          return change.result;
        }
        var _ = refresh();
      }
    } finally {
      writer.release(1);
    }
    throw S3Error.SLOW_DOWN.exception();
  }

  /** Returns false if another gateway has changed the identities since the snapshot. */
  private boolean trySubmit(IdentitySnapshot base, Map<String, Optional<String>> changed)
      throws IOException {
    var documents = new HashMap<>(changed);
    documents.putAll(ReplicatedIdentity.times(base, changed, secrets, clock.instant()));
    var rootKeys = base.rootKeys().with(secrets, clock.instant());
    if (!rootKeys.equals(base.rootKeys())) {
      documents.putIfAbsent(RootKeyHistory.ROW, Optional.of(IamResourceFormat.encode(rootKeys)));
    }
    requireLoadable(base, documents);
    if (!(index.submit(new Command.ChangeIdentities(base.epoch(), documents))
        instanceof Reply.ChangeIdentities.Changed(long epoch))) {
      return false;
    }
    if (base.epoch() > 0) { // The first change only has the root key's fingerprint.
      copy(epoch, documents);
    }
    var _ = refresh(epoch);
    enforceQuotas(documents.keySet());
    return true;
  }

  /**
   * Refuses a change from which no snapshot can be built, such as an imported account with an id
   * that is taken. Once committed, it would stop every gateway, also after a restart.
   */
  private static void requireLoadable(
      IdentitySnapshot base, Map<String, Optional<String>> documents) {
    try {
      var _ =
          base.with(
              documents.entrySet().stream()
                  .map(row -> new Query.IdentityChange(row.getKey(), base.epoch(), row.getValue()))
                  .toList());
    } catch (RuntimeException invalid) {
      // The cause may quote a secret.
      throw IamException.invalid(
          "An identity is not valid, or has the id of another account, so nothing was changed.");
    }
  }

  /**
   * Copies a change to the disks, so that the loss of the index does not destroy what a new
   * encryption key protects. Without the copy, the next snapshot of the index does the same.
   */
  private void copy(long epoch, Map<String, Optional<String>> documents) {
    try {
      copies.store(epoch, documents);
    } catch (IOException noCopy) {
      LOG.warn("identities of epoch {}: cannot be copied to the disks", epoch, noCopy);
    }
  }

  /**
   * Adds identities of another store to the account that owns this store, as one change.
   *
   * @return the identities that cannot be added
   */
  public IdentityImport.Result add(IdentityImport all, boolean isDryRun) throws IOException {
    return change(
        accounts().owner().id(),
        draft -> {
          Predicate<String> isTaken = id -> isKeyTaken(draft, id);
          var result = new ImportedIdentities(draft, isTaken, secrets, clock.instant()).add(all);
          if (isDryRun) {
            draft.discard();
          }
          return result;
        });
  }

  /**
   * Returns true if there is an access key with this id, or an identity provider, which takes the
   * place of a key in sessions.
   */
  public boolean isKeyTaken(IdentityDraft draft, String accessKeyId) {
    return accounts().find(accessKeyId).isPresent()
        || draft.base().ownerOfAccessKey(accessKeyId).isPresent()
        || draft.base().hasProvider(accessKeyId);
  }

  /**
   * Returns an encryption key, which must not be changed.
   *
   * @param account number of its account
   * @param idOrAlias its id, or an alias with its prefix
   */
  public Optional<IamResource.KmsKey> key(String account, String idOrAlias) {
    return current.snapshot.key(account, idOrAlias);
  }

  /** Returns the encryption keys of all accounts, which must not be changed. */
  public List<IamResource.KmsKey> keys() {
    return current.snapshot.rows().values().stream()
        .filter(IamResource.KmsKey.class::isInstance)
        .map(IamResource.KmsKey.class::cast)
        .toList();
  }

  @Override
  public Map<String, String> destinations() throws IOException {
    var _ = refresh();
    var all = new TreeMap<String, String>();
    var stored = current.snapshot.list(configured.owner().id().number(), Kind.DESTINATION);
    for (var each : stored) {
      var sealed = ((IamResource.EventDestination) each).sealedConfig;
      all.put(
          each.name,
          secrets
              .open(SecretBox.Purpose.DESTINATION, sealed)
              .orElseThrow(() -> new IOException("destination " + each.name + ": is damaged")));
    }
    return all;
  }

  @Override
  public void setDestination(String name, Optional<String> declaration) throws IOException {
    var _ =
        change(
            configured.owner().id(),
            draft -> {
              if (declaration.isPresent()) {
                var stored = new IamResource.EventDestination();
                stored.name = name;
                stored.sealedConfig =
                    secrets.seal(SecretBox.Purpose.DESTINATION, declaration.get());
                draft.add(stored);
              } else if (draft.has(Kind.DESTINATION, name)) {
                draft.delete(Kind.DESTINATION, name);
              }
              return name;
            });
  }

  @Override
  public Optional<PublicAccessBlock> publicAccessBlock(AccountId account) {
    var now = current;
    return now.blocks.computeIfAbsent(
        account,
        id ->
            now.snapshot
                .find(
                    IamResourceFormat.rowName(
                        id.number(), IamResource.Kind.ACCOUNT, IamResource.AccountBlock.NAME))
                .map(found -> ((IamResource.AccountBlock) found).restrictions));
  }

  @Override
  public void setPublicAccessBlock(AccountId account, Optional<PublicAccessBlock> block)
      throws IOException {
    var _ =
        change(
            account,
            draft -> {
              if (block.isPresent()) {
                var changed = new IamResource.AccountBlock();
                changed.restrictions = block.get();
                draft.add(changed);
              } else if (draft.has(IamResource.Kind.ACCOUNT, IamResource.AccountBlock.NAME)) {
                draft.delete(IamResource.Kind.ACCOUNT, IamResource.AccountBlock.NAME);
              }
              return block;
            });
  }

  @Override
  public Optional<AccessKey> find(String accessKeyId, Optional<String> sessionToken) {
    return find(accessKeyId, sessionToken, clock.machine().instant());
  }

  /** Returns the current access keys and sessions, including those that expired after this time. */
  public AccessKeys keysValidAt(Instant time) {
    return (accessKeyId, sessionToken) -> find(accessKeyId, sessionToken, time);
  }

  private Optional<AccessKey> find(
      String accessKeyId, Optional<String> sessionToken, Instant time) {
    if (sessionToken.isPresent()) {
      return Optional.of(temporaryKey(accessKeyId, sessionToken.get(), time));
    }
    var now = current;
    // Unknown ids are not kept, because strangers can send any number of them.
    return now.snapshot
        .accounts()
        .find(accessKeyId)
        .or(() ->
            now.snapshot
                .ownerOfAccessKey(accessKeyId)
                .flatMap(row ->
                    now.keys.computeIfAbsent(
                        accessKeyId, id -> permanentKey(id, row, now.snapshot)))
                .filter(key -> time.isBefore(key.expires()))
                .map(PermanentKey::key));
  }

  @Override
  public void noteUse(String accessKeyId, String service, String region) {
    if (current.snapshot.ownerOfAccessKey(accessKeyId).isPresent()) {
      keyUses.note(accessKeyId, service, region, clock.instant());
    }
  }

  /** Stores when the access keys of users were used, where that has changed by an hour. */
  public void storeKeyUses() throws IOException {
    while (commit(keyUses::addTo)) {}
  }

  /** Returns the activity of this process, which each change of identities wakes. */
  public Activity activity() {
    return index.activity();
  }

  @Override
  public String stored(String name) {
    return current.snapshot.storedName(arn(name));
  }

  /** Returns the ARN for the name of a user, with which MinIO's bucket policies refer to it. */
  private String arn(String name) {
    return name.indexOf(':') >= 0
        ? name
        : current
            .snapshot
            .find(
                IamResourceFormat.rowName(
                    configured.owner().id().number(), IamResource.Kind.USER, name))
            .map(user -> user.arn(configured.owner().id().number()))
            .orElse(name);
  }

  @Override
  public String shown(String name) {
    return current.snapshot.shownName(name);
  }

  @Override
  public boolean exists(String principal) {
    if (principal.startsWith("arn:aws:sts:")) {
      // arn:aws:sts::ACCOUNT:assumed-role/ROLE/SESSION, or arn:aws:sts::ACCOUNT:federated-user/NAME
      // with ldap/ before the names of the LDAP directory
      var fields = principal.replace('/', ':').split(":", -1);
      if (fields.length >= 7 && fields[5].equals("federated-user")) {
        return accounts().named(fields[4]).isPresent();
      }
      return fields.length == 8
          && current
              .snapshot
              .find(IamResourceFormat.rowName(fields[4], IamResource.Kind.ROLE, fields[6]))
              .isPresent();
    }
    return accounts().named(principal).isPresent()
        || current.snapshot.findByArn(arn(principal)).isPresent()
        || !current.snapshot.shownName(principal).equals(principal);
  }

  /** Returns the ARNs of all root users, users and roles. */
  public List<String> principals() {
    return Stream.concat(
            accounts().all().stream().map(account -> account.rootUser().caller().arn()),
            current.snapshot.callers().stream())
        .toList();
  }

  /** Returns the root user or the user with an ARN, or a session of the role with that ARN. */
  public Optional<Principal.Authenticated> principal(String arn) {
    var snapshot = current.snapshot;
    var fields = arn.split(":", -1);
    return (fields.length == 6 ? accounts().named(fields[4]) : Optional.<Account>empty())
        .flatMap(account -> {
          var root = account.rootUser();
          var holder =
              arn.equals(root.caller().arn())
                  ? Optional.of(root)
                  : snapshot.findByArn(arn).flatMap(found -> holderOf(account, found, snapshot));
          return holder.map(
              each -> new Principal.Authenticated(account.id(), account.displayName(), "", each));
        });
  }

  private static Optional<KeyHolder> holderOf(
      Account account, IamResource resource, IdentitySnapshot snapshot) {
    if (!(resource instanceof IamResource.IamIdentity identity)) {
      return Optional.empty();
    }
    return switch (identity) {
      case User user -> Optional.of(KeyHolders.ofUser(account, user, snapshot));
      case Role role -> Optional.of(KeyHolders.ofRole(account, role, snapshot));
      case IamResource.Group _ -> Optional.empty();
    };
  }

  /** Returns the holder of a permanent access key, which may be inactive. */
  public Optional<Principal.Authenticated> holderOfKey(String accessKeyId) {
    var snapshot = current.snapshot;
    return snapshot
        .accounts()
        .find(accessKeyId)
        .map(AccessKey::principal)
        .or(() ->
            snapshot
                .ownerOfAccessKey(accessKeyId)
                .flatMap(row -> holderOfKey(accessKeyId, row, snapshot)));
  }

  private static Optional<Principal.Authenticated> holderOfKey(
      String accessKeyId, String row, IdentitySnapshot snapshot) {
    return snapshot
        .accounts()
        .named(IamResourceFormat.accountOf(row))
        .map(account ->
            new Principal.Authenticated(
                account.id(),
                account.displayName(),
                accessKeyId,
                snapshot.find(row).orElseThrow() instanceof User user
                    ? KeyHolders.ofUser(
                        account,
                        user,
                        KeyHolders.permissionsOf(account, user, accessKeyId, snapshot))
                    : account.rootUser()));
  }

  /**
   * Returns true if the access key of a principal has expired or is inactive. Without a certain
   * key, returns true for a user who has keys, but none that works.
   */
  public boolean isDisabled(Principal.Authenticated principal) {
    var snapshot = current.snapshot;
    var keys =
        principal.accessKeyId().isEmpty()
            ? snapshot.findByArn(principal.caller().arn()).stream()
                .flatMap(holder -> holder.accessKeys().stream())
                .map(IamResource.UserKey::id)
                .toList()
            : List.of(principal.accessKeyId());
    var now = clock.instant();
    return !keys.isEmpty()
        && keys.stream().noneMatch(key -> endOf(key, snapshot).filter(now::isBefore).isPresent());
  }

  private Optional<PermanentKey> permanentKey(
      String accessKeyId, String row, IdentitySnapshot snapshot) {
    var key = snapshot.find(row).orElseThrow().accessKey(accessKeyId);
    var holder = holderOfKey(accessKeyId, row, snapshot);
    return key.filter(IamResource.UserKey::active).isEmpty() || holder.isEmpty()
        ? Optional.empty()
        : secrets
            .open(SecretBox.Purpose.ACCESS_KEY, key.get().sealedSecret())
            .map(secret ->
                new PermanentKey(
                    new AccessKey(secret, holder.get()),
                    key.get().limits().expires().orElse(Instant.MAX)));
  }

  private static AccessKey accessKey(
      Account account, String accessKeyId, String secret, KeyHolder holder) {
    return new AccessKey(
        secret,
        new Principal.Authenticated(account.id(), account.displayName(), accessKeyId, holder));
  }

  private AccessKey temporaryKey(String accessKeyId, String token, Instant time) {
    var now = current;
    // Invalid tokens are not kept.
    var opened = now.sessions.get(token, text -> open(text, now.snapshot));
    // Some commands are reserved for the id of the local key, which a forged session could name.
    if (!opened.session.accessKeyId().equals(accessKeyId)
        || configured.find(accessKeyId).isPresent()) {
      throw S3Error.INVALID_TOKEN.exception();
    }
    if (!time.isBefore(opened.expires)) {
      throw S3Error.EXPIRED_TOKEN.exception();
    }
    return opened.key;
  }

  /** Returns the session of a token; empty if the token is forged. */
  Optional<Session> session(String token) {
    return session(token, current.snapshot);
  }

  /** Shortens the session to the time of its root key, so that the cache cannot prolong it. */
  private Optional<Session> session(String token, IdentitySnapshot snapshot) {
    return openRecent(SecretBox.Purpose.SESSION_TOKEN, token, snapshot)
        .map(opened -> {
          var session = IamResourceFormat.decode(Session.class, opened.text());
          var end = snapshot.rootKeys().endOfSessions(opened.version());
          return end.isBefore(session.expires()) ? session.until(end) : session;
        });
  }

  /** Returns a text, unless the sessions under the root key that has sealed it have ended. */
  Optional<String> openRecent(SecretBox.Purpose purpose, String sealedText) {
    return openRecent(purpose, sealedText, current.snapshot).map(SecretBox.Opened::text);
  }

  private Optional<SecretBox.Opened> openRecent(
      SecretBox.Purpose purpose, String sealedText, IdentitySnapshot snapshot) {
    var now = clock.instant();
    return secrets
        .openWithVersion(purpose, sealedText)
        .filter(opened -> now.isBefore(snapshot.rootKeys().endOfSessions(opened.version())));
  }

  private OpenedSession open(String token, IdentitySnapshot snapshot) {
    var session = session(token, snapshot).orElseThrow(S3Error.INVALID_TOKEN::exception);
    var end =
        endOf(session.permanentKey(), snapshot)
            .filter(_ -> hasItsKey(session, snapshot))
            .orElseThrow(S3Error.INVALID_TOKEN::exception);
    var account =
        snapshot.accounts().named(session.account()).orElseThrow(S3Error.INVALID_TOKEN::exception);
    var holder = KeyHolders.ofSession(account, session, snapshot);
    return new OpenedSession(
        session,
        accessKey(account, session.accessKeyId(), session.secret(), holder),
        end.isBefore(session.expires()) ? end : session.expires());
  }

  /**
   * Returns false if the key that began a session has become another one, or if its account is
   * closed. The policies of a closed account refuse only the sessions in that account.
   */
  private boolean hasItsKey(Session session, IdentitySnapshot snapshot) {
    var id = session.permanentKey();
    boolean isSuspended =
        snapshot
            .ownerOfAccessKey(id)
            .map(IamResourceFormat::accountOf)
            .filter(account -> !account.equals(session.account()) && snapshot.isClosed(account))
            .isPresent();
    return !isSuspended
        && (session.proof().isEmpty() || session.proof().equals(snapshot.proofOf(id, secrets)));
  }

  /** Returns when a permanent key stops working; empty if it does not exist or is not active. */
  private Optional<Instant> endOf(String permanentKey, IdentitySnapshot snapshot) {
    if (snapshot.accounts().find(permanentKey).isPresent()
        || permanentKey.equals(Session.DIRECTORY)
        || snapshot.hasProvider(permanentKey)) {
      return Optional.of(Instant.MAX);
    }
    return snapshot
        .ownerOfAccessKey(permanentKey)
        .flatMap(snapshot::find)
        .flatMap(holder -> holder.accessKey(permanentKey))
        .filter(IamResource.UserKey::active)
        .map(key -> key.limits().expires().orElse(Instant.MAX));
  }

  /**
   * Returns the names of the policies of a group in the account that owns the store; empty if there
   * is no such group.
   */
  public Optional<List<String>> policiesOfGroup(String name) {
    var snapshot = current.snapshot;
    return snapshot
        .group(snapshot.accounts().owner().id().number(), name)
        .map(group ->
            Stream.concat(group.policies.keySet().stream(), group.attachedPolicies.stream())
                .toList());
  }

  /**
   * Returns a user of the LDAP directory, who belongs to the account that owns the store.
   *
   * @param groups names in lower case; those that exist here give the user their policies
   */
  Principal.Authenticated directoryUser(String name, Set<String> groups, Instant now) {
    var snapshot = current.snapshot;
    var account = accounts().owner();
    var known =
        groups.stream()
            .filter(group -> snapshot.group(account.id().number(), group).isPresent())
            .sorted()
            .toList();
    if (known.isEmpty()) {
      throw new IamException(
          403, "AccessDenied", "None of the groups of " + name + " has a group in this store.");
    }
    var token =
        new KeyHolder.Token(
            now,
            Session.DIRECTORY,
            Map.of(DIRECTORY_USER, List.of(name), KeyHolders.DIRECTORY_GROUPS, known));
    return new Principal.Authenticated(
        account.id(),
        account.displayName(),
        Session.DIRECTORY,
        KeyHolders.ofDirectoryUser(
            account, name, token, snapshot.permissionsOfGroups(account.id().number(), known)));
  }
}
