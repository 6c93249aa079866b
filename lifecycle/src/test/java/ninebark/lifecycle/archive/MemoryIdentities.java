package ninebark.lifecycle.archive;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import ninebark.metadata.AccountId;
import ninebark.storagenode.RootKeys;

/** The identities of a store with one account, one root key and no KMS keys. */
public final class MemoryIdentities implements StoreIdentities {
  private final AccountId owner;
  private final Map<String, String> documents = new ConcurrentHashMap<>();

  public MemoryIdentities(AccountId owner) {
    this.owner = owner;
  }

  @Override
  public Map<String, String> export() {
    return Map.copyOf(documents);
  }

  @Override
  public Added add(Map<String, String> added) {
    documents.putAll(added);
    return new Added(added.size(), List.of());
  }

  @Override
  public Map<String, String> withPostponedDeletions(Map<String, String> saved) {
    return saved;
  }

  @Override
  public boolean hasAccount(AccountId account) {
    return account.equals(owner);
  }

  @Override
  public boolean isAccount(String name) {
    return false;
  }

  @Override
  public List<KmsKey> kmsKeys() {
    return List.of();
  }

  @Override
  public Map<String, KmsKey> kmsKeysIn(Map<String, String> saved) {
    return Map.of();
  }

  @Override
  public boolean hasRootKey(List<RootKeys.Version> versions) {
    // The tests name only key files that the store has saved itself.
    return true;
  }

  @Override
  public void adoptRootKey(List<RootKeys.Version> versions) {
    throw new UnsupportedOperationException("the tests restore with the store's own root key");
  }
}
