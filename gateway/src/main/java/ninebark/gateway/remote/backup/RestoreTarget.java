package ninebark.gateway.remote.backup;

import java.io.IOException;
import java.util.function.LongSupplier;
import ninebark.gateway.access.identities.IdentityTransfer;
import ninebark.gateway.remote.provider.Provider;
import ninebark.gateway.remote.provider.ProviderAccess;
import ninebark.gateway.s3.backend.StorageClasses;
import ninebark.metadata.Index;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.Stripes;

/**
 * The store into which an archive is restored.
 *
 * @param canExtendRootKey false if the root key comes from the environment
 */
public record RestoreTarget(
    Index index,
    Stripes stripes,
    DataCipher cipher,
    StorageClasses classes,
    IdentityTransfer identities,
    LongSupplier contentIds,
    boolean canExtendRootKey,
    TakeOver tiers) {
  /** Makes the archive of a remote tier a paused tier of this store. */
  public interface TakeOver {
    void takeOver(String name, ProviderAccess access, Provider provider) throws IOException;
  }
}
