package ninebark.lifecycle.backup;

import java.io.IOException;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.LongSupplier;
import ninebark.lifecycle.archive.StoreIdentities;
import ninebark.lifecycle.archive.TierOptions;
import ninebark.metadata.Index;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.StripeKind;
import ninebark.storagenode.Stripes;
import ninebark.storagenode.provider.Provider;
import ninebark.storagenode.provider.ProviderAccess;

/**
 * The store into which an archive is restored.
 *
 * @param stripeKinds returns how uploads of a storage class are written; empty if the store does
 *     not offer the class
 * @param canExtendRootKey false if the root key comes from the environment
 */
public record RestoreTarget(
    Index index,
    Stripes stripes,
    DataCipher cipher,
    Function<String, Optional<StripeKind>> stripeKinds,
    StoreIdentities identities,
    LongSupplier contentIds,
    boolean canExtendRootKey,
    TakeOver tiers) {
  /** Makes the archive of a remote tier a paused tier of this store. */
  public interface TakeOver {
    void takeOver(String name, ProviderAccess access, Provider provider) throws IOException;

    /** Gives a tier that was taken over those of its saved options that are not set here. */
    default void addOptions(String name, TierOptions saved) throws IOException {}

    /** Returns true if the operator lets this tier have the only copy of locked versions. */
    default boolean takesLocked(String name) {
      return false;
    }
  }
}
