package ninebark.lifecycle.tier;

import com.google.re2j.Pattern;
import java.io.IOException;
import java.util.BitSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.UUID;
import ninebark.lifecycle.archive.ArchiveFormat;
import ninebark.lifecycle.archive.AuthenticVersions;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.provider.DamagedObjectException;
import ninebark.storagenode.provider.Provider;
import ninebark.storagenode.record.RecordCodec;

/**
 * The ownership record of a tier's folder. Its epoch is a fencing token. It is stored as {@code
 * claims/EPOCH}, and the highest epoch counts.
 */
record FolderClaim(UUID store, String tier, int epoch) {
  private static final String PREFIX = "claims/";
  private static final Pattern NAME = Pattern.compile(PREFIX + "[0-9]{6}");
  private static final ArchiveFormat<FolderClaim> FORMAT =
      new ArchiveFormat<>("claim", RecordCodec.of(FolderClaim.class));
  private static final int MAX_BYTES = 4096;

  static boolean isName(String name) {
    return NAME.matcher(name).matches();
  }

  static String name(int epoch) {
    return PREFIX + String.format(Locale.ROOT, "%06d", epoch);
  }

  /**
   * Returns the highest epoch, or 0. A store cannot decrypt the claim of its successor, so names
   * count.
   */
  static int newestEpoch(Provider provider) throws IOException {
    var epochs = new BitSet();
    provider.forEach(
        PREFIX + ArchiveFormat.FIRST_DIGIT,
        "",
        object -> {
          if (isName(object.name())) {
            epochs.set(Integer.parseInt(object.name().substring(PREFIX.length())));
          }
        });
    return epochs.nextClearBit(1) - 1;
  }

  /** Returns a claim; empty if it is missing, or this root key cannot read it. */
  static Optional<FolderClaim> read(Provider provider, DataCipher cipher, int epoch)
      throws IOException {
    try {
      var name = name(epoch);
      return Optional.of(
          new AuthenticVersions(provider)
              .read(
                  name,
                  MAX_BYTES,
                  (version, _) -> {
                    var sealed = provider.read(name, version, 0, MAX_BYTES);
                    var claim = FORMAT.openUntrusted(cipher, name, sealed, MAX_BYTES);
                    if (claim.epoch != epoch) {
                      throw new DamagedObjectException(name, "is a copy of another claim");
                    }
                    return claim;
                  }));
    } catch (DamagedObjectException _) {
      return Optional.empty();
    }
  }

  void write(Provider provider, DataCipher cipher) throws IOException {
    provider.create(name(epoch), List.of(FORMAT.seal(cipher, this)), Optional.empty());
  }

  /** Fails if another store has taken the folder over. */
  static void requireNewest(Provider provider, Tier tier) throws IOException {
    try {
      // A delete marker must not hide the claim of the successor.
      var next = name(tier.epoch() + 1);
      var _ =
          new AuthenticVersions(provider)
              .read(next, 1, (version, _) -> provider.read(next, version, 0, 1));
    } catch (DamagedObjectException _) {
      return;
    }
    throw new IOException(
        "another store has taken over %s, and may delete there. To keep the data here: ninebark lifecycle tier drain %s"
            .formatted(tier.access(), tier.name()));
  }
}
