package ninebark.lifecycle.archive;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.Stream;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.StripeId;

/**
 * Creates and verifies the names of an archive's objects. Each has a MAC, so the provider's key can
 * neither occupy a future name nor invent one. The MAC also shows which version of the root key
 * made the name. Threads: safe.
 */
final class ArchiveNames {
  /** The copies of a manifest from feature level 2 on. Before, there is only copy 0. */
  static final int MANIFEST_COPIES = 2;

  private static final int MANIFEST_MAC_BYTES = 16;

  private final DataCipher key;

  /** The meaning of an authentic name of a manifest. */
  record ManifestName(int keyVersion, int copy) {}

  ArchiveNames(DataCipher root) {
    key = ArchiveFormat.keyOf(root, "name");
  }

  String manifest(Instant time, int keyVersion, int copy) {
    return manifests(time, copy).get(keyVersion);
  }

  /**
   * @param number differs for all packs of this millisecond
   */
  StripeId pack(long millis, int number) {
    return packs(millis, number).getLast();
  }

  /** Returns empty if the name was planted, or needs another root key. */
  Optional<ManifestName> authenticate(Instant time, String name) {
    for (int copy = 0; copy < MANIFEST_COPIES; copy++) {
      int keyVersion = manifests(time, copy).indexOf(name);
      if (keyVersion >= 0) {
        return Optional.of(new ManifestName(keyVersion, copy));
      }
    }
    return Optional.empty();
  }

  /** Returns the version of the root key that named a pack; empty if none did. */
  OptionalInt keyVersion(StripeId pack) {
    int version = packs(pack.createdMillis(), (int) (pack.serial() >>> Integer.SIZE)).indexOf(pack);
    return version < 0 ? OptionalInt.empty() : OptionalInt.of(version);
  }

  private List<String> manifests(Instant time, int copy) {
    var start = ArchiveFormat.name(time);
    return macs(copy == 0 ? start : start + " copy " + copy)
        .map(mac -> start + "-" + HexFormat.of().formatHex(mac, 0, MANIFEST_MAC_BYTES))
        .toList();
  }

  private List<StripeId> packs(long millis, int number) {
    long high = (long) number << Integer.SIZE;
    return macs(ArchiveFormat.name(new StripeId(millis, high)))
        .map(mac ->
            new StripeId(millis, high | Integer.toUnsignedLong(ByteBuffer.wrap(mac).getInt())))
        .toList();
  }

  private Stream<byte[]> macs(String text) {
    return key.macs(text.getBytes(StandardCharsets.US_ASCII)).stream();
  }
}
