package ninebark.deploy.admin.backup;

import java.io.IOException;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import ninebark.gateway.access.identities.IamResource;
import ninebark.gateway.access.identities.IdentityTransfer;
import ninebark.lifecycle.archive.StoreIdentities;
import ninebark.metadata.AccountId;
import ninebark.storagenode.RootKeys;

/**
 * Gives backups access to the identities of the gateway. It lies in this module because {@code
 * gateway} and {@code lifecycle} do not depend on each other. Threads: safe.
 */
public record GatewayIdentities(IdentityTransfer transfer) implements StoreIdentities {
  /** Returns the secrets that encrypt objects, by the ARNs of the KMS keys among the documents. */
  static Map<String, byte[]> kmsSecretsIn(Map<String, String> documents) {
    var secrets = new HashMap<String, byte[]>();
    for (var key : IdentityTransfer.keys(documents).values()) {
      // Exported documents contain their secrets unsealed.
      secrets.put(key.arn, Base64.getDecoder().decode(key.sealedObjectSecret));
    }
    return secrets;
  }

  @Override
  public Map<String, String> export() throws IOException {
    return transfer.export();
  }

  @Override
  public Added add(Map<String, String> documents) throws IOException {
    var result = transfer.add(documents);
    var refused = result.refused().stream().map(IdentityTransfer.Named::toString).toList();
    return new Added(result.added().size(), refused);
  }

  @Override
  public Map<String, String> withPostponedDeletions(Map<String, String> documents)
      throws IOException {
    return transfer.withPostponedDeletions(documents);
  }

  @Override
  public boolean hasAccount(AccountId account) {
    return transfer.identities().accounts().named(account.value()).isPresent();
  }

  @Override
  public boolean isAccount(String name) {
    return IdentityTransfer.kindOf(name) == IamResource.Kind.MEMBER;
  }

  @Override
  public List<KmsKey> kmsKeys() {
    return transfer.identities().keys().stream().map(GatewayIdentities::describe).toList();
  }

  @Override
  public Map<String, KmsKey> kmsKeysIn(Map<String, String> documents) {
    var keys = new HashMap<String, KmsKey>();
    IdentityTransfer.keys(documents).forEach((name, key) -> keys.put(name, describe(key)));
    return keys;
  }

  private static KmsKey describe(IamResource.KmsKey key) {
    return new KmsKey(key.name, key.arn, key.deletion);
  }

  @Override
  public boolean hasRootKey(List<RootKeys.Version> versions) {
    return transfer.identities().rootKeyRotation().missing(versions).isEmpty();
  }

  @Override
  public void adoptRootKey(List<RootKeys.Version> versions) throws IOException {
    transfer.identities().rootKeyRotation().adopt(versions);
  }
}
