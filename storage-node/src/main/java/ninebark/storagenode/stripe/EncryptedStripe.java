package ninebark.storagenode.stripe;

import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.List;
import java.util.Optional;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.EncryptedLength;
import ninebark.storagenode.Extent;
import ninebark.storagenode.ReadAhead;
import ninebark.storagenode.WrongKeyException;
import ninebark.storagenode.stripe.RangeFetch.Range;

/** Reads ranges of a stripe as they were before encryption; decrypts the blocks of a range. */
final class EncryptedStripe implements StripeRanges {
  private static final int BLOCK_BYTES = EncryptedLength.BLOCK_BYTES;

  private final StripeStore store;
  private final DataCipher cipher;
  private final DataCipher.StripeKey key;
  private final CachedStripe cached;
  private final Extent extent;
  private final ReadAhead ahead;

  /** The tags of all blocks, which are read together with the first range. */
  private Optional<byte[]> tags = Optional.empty();

  EncryptedStripe(StripeStore store, DataCipher cipher, Extent extent, ReadAhead ahead) {
    this.ahead = ahead;
    this.store = store;
    this.cipher = cipher;
    this.extent = extent;
    key = cipher.key(extent.encryptionId());
    cached = new CachedStripe(store, cipher, key, extent);
  }

  @Override
  public int mostBytes(int from) {
    return (int) (store.pieceBuffers.bufferBytes() / BLOCK_BYTES * BLOCK_BYTES)
        - offsetInBuffer(from);
  }

  @Override
  public int bufferBytes(int from, int length) {
    return end(from + length)
        - from
        + offsetInBuffer(from)
        + EncryptedLength.tagBytes(extent.plainLength());
  }

  @Override
  public int offsetInBuffer(int from) {
    return from % BLOCK_BYTES;
  }

  /** Returns the end of the block that ends at or after this position. */
  private int end(int position) {
    return Math.min(extent.plainLength(), Math.ceilDiv(position, BLOCK_BYTES) * BLOCK_BYTES);
  }

  @Override
  public boolean fetchCached(int from, int length, MemorySegment into) {
    int start = from - offsetInBuffer(from);
    int blockBytes = end(from + length) - start;
    var cache = store.cacheOf(extent);
    if (cache.isPresent()) {
      return cache.get().read(extent, start, into.asSlice(0, blockBytes), cipher, key);
    }
    return switch (extent.location()) {
      case Extent.OwnStripe _, Extent.InPack _ -> cached.fetch(start, blockBytes, into);
      case Extent.Remote _ -> false;
    };
  }

  @Override
  public SharedBuffer fetch(int from, int length, SharedBuffer into) throws IOException {
    int start = from - offsetInBuffer(from);
    int blockBytes = end(from + length) - start;
    if (fetchCached(from, length, into.segment())) {
      return into;
    }
    // The first range of a compressed stripe is at its end.
    var unread = tags.isEmpty() ? ahead : ahead.after(extent.offset() + start);
    var unchecked = fetch(start, blockBytes, new ReadCheck.ByCaller(unread), into);
    try {
      decrypt(unchecked, start, blockBytes);
      return unchecked;
    } catch (WrongKeyException _) {
      // The disks find out which shard is damaged, and it is reconstructed.
      tags = Optional.empty();
    } catch (RuntimeException failure) {
      unchecked.release();
      throw failure;
    }
    var checked = fetch(start, blockBytes, new ReadCheck.ByDisks(), unchecked);
    try {
      decrypt(checked, start, blockBytes);
      return checked;
    } catch (IOException | RuntimeException failure) {
      checked.release();
      throw failure;
    }
  }

  /**
   * Reads encrypted blocks, and the tags with the first ones. Releases the memory if this fails.
   */
  private SharedBuffer fetch(int start, int blockBytes, ReadCheck check, SharedBuffer into)
      throws IOException {
    int plainLength = extent.plainLength();
    int tagBytes = EncryptedLength.tagBytes(plainLength);
    var blocks = new Range(start, blockBytes);
    List<Range> ranges;
    if (tags.isPresent()) {
      ranges = List.of(blocks);
    } else if (start + blockBytes == plainLength) {
      ranges = List.of(new Range(start, blockBytes + tagBytes));
    } else {
      ranges = List.of(blocks, new Range(plainLength, tagBytes));
    }
    var result = RangeFetch.fetch(store, extent, ranges, check, into);
    if (tags.isEmpty()) {
      var read = result.segment().asSlice(blockBytes, tagBytes);
      tags = Optional.of(read.toArray(ValueLayout.JAVA_BYTE));
    }
    return result;
  }

  private void decrypt(SharedBuffer buffer, int start, int blockBytes) throws WrongKeyException {
    store
        .cacheOf(extent)
        .ifPresent(cache ->
            cache.offer(
                extent, start, buffer.segment().asSlice(0, blockBytes), tags.orElseThrow()));
    cipher.decrypt(
        buffer.segment().asSlice(0, blockBytes), start / BLOCK_BYTES, tags.orElseThrow(), key);
  }
}
