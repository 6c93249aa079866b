package ninebark.storagenode.stripe;

import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import ninebark.storagenode.CachedShard;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.EncryptedLength;
import ninebark.storagenode.Extent;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.ShardKey;

/**
 * Reads blocks of an encrypted stripe from the system's memory. Reads and decrypts them one by one,
 * so that each stays in the processor's cache. Their tags prove that they are intact, so checksums
 * are not needed.
 *
 * <p>Threads: one after the other.
 */
final class CachedStripe {
  private final StripeStore store;
  private final DataCipher cipher;
  private final DataCipher.StripeKey key;
  private final Extent extent;
  private final Map<Integer, CachedShard> shards = new HashMap<>();
  private Optional<byte[]> tags = Optional.empty();

  /** True once some bytes were not as they were encrypted. */
  private boolean failed;

  CachedStripe(StripeStore store, DataCipher cipher, DataCipher.StripeKey key, Extent extent) {
    this.store = store;
    this.cipher = cipher;
    this.key = key;
    this.extent = extent;
  }

  /**
   * Reads and decrypts whole blocks. Returns false if that fails for any reason: then an ordinary
   * read finds damage and reconstructs it.
   *
   * @param into has room for the tags of the stripe after the blocks
   */
  boolean fetch(int start, int length, MemorySegment into) {
    if (!failed) {
      try {
        return tryFetch(start, length, into);
      } catch (IOException _) {
        failed = true;
      }
    }
    return false;
  }

  private boolean tryFetch(int start, int length, MemorySegment into) throws IOException {
    var group = store.disks.group(extent.group());
    if (tags.isEmpty()) {
      var stored = into.asSlice(length, EncryptedLength.tagBytes(extent.plainLength()));
      if (!read(group, extent.plainLength(), stored)) {
        return false;
      }
      tags = Optional.of(stored.toArray(ValueLayout.JAVA_BYTE));
    }
    for (int at = 0; at < length; at += EncryptedLength.BLOCK_BYTES) {
      int from = start + at;
      if (!cipher.decrypt(
          encrypted -> read(group, from, encrypted),
          into.asSlice(at, Math.min(EncryptedLength.BLOCK_BYTES, length - at)),
          from / EncryptedLength.BLOCK_BYTES,
          tags.get(),
          key)) {
        return false;
      }
    }
    return true;
  }

  private boolean read(PlacementGroup group, int from, MemorySegment into) {
    int done = 0;
    while (done < into.byteSize()) {
      int at = extent.offset() + from + done;
      int index = at / extent.shardBytes();
      int offset = at % extent.shardBytes();
      int bytes = (int) Math.min(extent.shardBytes() - offset, into.byteSize() - done);
      var shard = shard(group, index);
      if (shard.isEmpty() || !shard.get().read(offset, into.asSlice(done, bytes))) {
        return false;
      }
      done += bytes;
    }
    return true;
  }

  private Optional<CachedShard> shard(PlacementGroup group, int index) {
    var known = Optional.ofNullable(shards.get(index));
    if (known.isPresent()) {
      return known;
    }
    var id = group.disks().get(index);
    if (store.disks.health.isAvoided(id)) {
      return Optional.empty();
    }
    var found =
        store
            .disks
            .disk(id)
            .flatMap(disk -> disk.cached(new ShardKey(extent.group(), extent.stripe(), index)));
    found.ifPresent(shard -> shards.put(index, shard));
    return found;
  }
}
