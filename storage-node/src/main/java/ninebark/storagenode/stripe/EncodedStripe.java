package ninebark.storagenode.stripe;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import ninebark.erasure.checksum.Crc;
import ninebark.storagenode.file.DiskFile;

/**
 * The shards of a stripe in memory.
 *
 * @param memory begins with the stripe as it is stored, which the padding and the parity shards
 *     follow
 * @param release frees the memory; it must be called once, when no disk uses the shards any more
 */
record EncodedStripe(StripeShape shape, MemorySegment memory, Runnable release) {
  /**
   * Encodes the data at the beginning of a buffer that has room for all shards. The buffer remains
   * the caller's.
   */
  static EncodedStripe inPlace(StripeStore store, StripeShape shape, MemorySegment buffer) {
    return new EncodedStripe(shape, buffer, () -> {}).encode(store);
  }

  /**
   * Encodes a copy of the data, after waiting for its {@link #permits}, which the caller must
   * release.
   */
  @SuppressWarnings("MustBeClosedChecker") // The stripe owns the arena.
  static EncodedStripe ofCopy(StripeStore store, StripeShape shape, MemorySegment data)
      throws InterruptedException {
    store.encodingMemory.acquire(permits(store, shape));
    var arena = Arena.ofShared();
    try {
      var memory =
          arena
              .allocate(shape.storedBytes(), DiskFile.PAGE_BYTES)
              .copyFrom(data.asSlice(0, shape.length()));
      return new EncodedStripe(shape, memory, arena::close).encode(store);
    } catch (RuntimeException | Error failure) {
      arena.close();
      store.encodingMemory.release(permits(store, shape));
      throw failure;
    }
  }

  /** Returns the part of the store's memory for encoding that a copy takes. */
  static long permits(StripeStore store, StripeShape shape) {
    return Math.min(shape.storedBytes(), store.encodingMemoryBytes());
  }

  /** Returns a shard that is not implied. */
  MemorySegment shard(int position) {
    long index =
        position < shape.storedData()
            ? position
            : position - shape.scheme().k() + shape.storedData();
    return memory.asSlice(index * shape.shardBytes(), shape.shardBytes());
  }

  long dataCrc32c() {
    return Crc.CRC32C.of(memory.asSlice(0, shape.length()));
  }

  private EncodedStripe encode(StripeStore store) {
    memory
        .asSlice(shape.length(), (long) shape.storedData() * shape.shardBytes() - shape.length())
        .fill((byte) 0);
    // The implied shards of a shortened stripe may be longer than the store's zeros.
    int step = (int) store.zeros.byteSize();
    var slices = new MemorySegment[shape.scheme().n()];
    for (int offset = 0; offset < shape.shardBytes(); offset += step) {
      int length = Math.min(step, shape.shardBytes() - offset);
      for (int position = 0; position < slices.length; position++) {
        slices[position] =
            shape.isImplied(position)
                ? store.zeros.asSlice(0, length)
                : shard(position).asSlice(offset, length);
      }
      store.codec(shape.scheme()).encode(slices, length);
    }
    return this;
  }
}
