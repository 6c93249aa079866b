package ninebark.gateway.access;

import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import ninebark.gateway.access.principal.AccountControls;
import ninebark.gateway.access.principal.Principal;
import ninebark.gateway.access.sigv4.AccessKeys.AccessKey;
import ninebark.metadata.AccountId;
import ninebark.storagenode.text.Texts;

/** All accounts of the store. An invalid list is refused as a whole. Immutable. */
public final class Accounts {

  /** The access keys of root users that are not stored in the index. */
  private final Map<String, AccessKey> keys;

  /** Accounts by canonical id and by number. */
  private final Map<String, Account> byName;

  private final Account owner;

  /**
   * @param accounts the first one owns the store
   */
  public Accounts(List<Account> accounts) {
    var allKeys = new HashMap<String, AccessKey>();
    var names = new HashMap<String, Account>();
    for (var account : accounts) {
      if (!Texts.isHex(account.id().value(), 64)) {
        throw new IllegalArgumentException(
            "account id: found '" + account.id() + "', expected 64 hexadecimal digits");
      }
      for (var name : account.names()) {
        if (names.put(name, account) != null) {
          throw new IllegalArgumentException("account id " + name + ": found in two accounts");
        }
      }
      var root = account.rootUser();
      account
          .keys()
          .forEach((accessKeyId, secret) -> {
            if (accessKeyId.isBlank() || secret.isBlank()) {
              throw new IllegalArgumentException(
                  "account " + account.displayName() + ": found an empty access key id or secret");
            }
            var principal =
                new Principal.Authenticated(account.id(), account.displayName(), accessKeyId, root);
            if (allKeys.put(accessKeyId, new AccessKey(secret, principal)) != null) {
              throw new IllegalArgumentException(
                  "access key " + accessKeyId + ": found in two accounts");
            }
          });
    }
    this.keys = Map.copyOf(allKeys);
    this.byName = Map.copyOf(names);
    this.owner = accounts.getFirst();
  }

  /** Returns an access key of a root user. */
  public Optional<AccessKey> find(String accessKeyId) {
    return Optional.ofNullable(keys.get(accessKeyId));
  }

  /** Returns the account that owns the store. */
  public Account owner() {
    return owner;
  }

  /** Returns the account with this canonical id or number. */
  public Optional<Account> named(String name) {
    return Optional.ofNullable(byName.get(name));
  }

  /** Returns all accounts, by number. */
  public List<Account> all() {
    return byName.values().stream()
        .distinct()
        .sorted(Comparator.comparing(account -> account.id().number()))
        .toList();
  }

  /** Returns the limits of the account with this canonical id or number; none without one. */
  public AccountControls controls(String name) {
    return named(name).map(Account::controls).orElse(AccountControls.NONE);
  }

  /** Returns the display name of an account, or its id if the account was removed. */
  public String displayName(AccountId id) {
    return named(id.value()).map(Account::displayName).orElse(id.value());
  }
}
