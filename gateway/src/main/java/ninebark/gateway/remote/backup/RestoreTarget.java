package ninebark.gateway.remote.backup;

import java.util.function.LongSupplier;
import ninebark.gateway.access.identities.IdentityTransfer;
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
    boolean canExtendRootKey) {}
