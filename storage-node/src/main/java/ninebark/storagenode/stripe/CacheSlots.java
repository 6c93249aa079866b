package ninebark.storagenode.stripe;

import java.lang.foreign.MemorySegment;
import java.util.List;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.IntPredicate;
import java.util.stream.Stream;
import ninebark.storagenode.EncryptedLength;
import ninebark.storagenode.file.DiskFile;

/**
 * A set-associative table of encrypted blocks with their tags. Each set replaces its least recently
 * used slot. It needs 9 bytes of heap for each block, where a map with one entry for each would
 * need 15 times as much. Threads: safe.
 */
final class CacheSlots {
  /** A tag and a block, in whole pages. */
  static final int SLOT_BYTES = EncryptedLength.BLOCK_BYTES + DiskFile.PAGE_BYTES;

  static final int HEAP_BYTES_PER_SLOT = 9;

  private static final int MAX_WAYS = 32;
  private static final int LOCK_COUNT = 64;
  private static final long EMPTY = 0;

  /** Memory or a file. Both methods return false if they fail. */
  interface Medium {
    boolean read(long position, MemorySegment tag, MemorySegment block);

    boolean write(long position, MemorySegment tag, MemorySegment block);
  }

  private final Medium medium;

  /** The slots of one set. */
  private final int ways;

  private final long[] keys;

  /** The number of uses of a slot's set since the last use of the slot. */
  private final byte[] ages;

  private final List<ReentrantLock> locks =
      Stream.generate(ReentrantLock::new).limit(LOCK_COUNT).toList();

  CacheSlots(Medium medium, long bytes) {
    this.medium = medium;
    ways = (int) Math.min(MAX_WAYS, bytes / SLOT_BYTES);
    keys = new long[Math.toIntExact(bytes / SLOT_BYTES / ways * ways)];
    ages = new byte[keys.length];
  }

  /** Returns false if the block is not here. */
  boolean read(long key, MemorySegment tag, MemorySegment block) {
    return withSlot(key, slot -> keys[slot] == key && medium.read(use(slot), tag, block));
  }

  void write(long key, MemorySegment tag, MemorySegment block) {
    boolean _ =
        withSlot(
            key,
            slot -> {
              keys[slot] = medium.write(use(slot), tag, block) ? key : EMPTY;
              return true;
            });
  }

  /** Locks the set of a key, and works on the key's slot, or else on the slot to replace. */
  private boolean withSlot(long key, IntPredicate work) {
    int set = Math.floorMod(key, keys.length / ways);
    var lock = locks.get(set % LOCK_COUNT);
    lock.lock();
    try {
      int chosen = set * ways;
      for (int slot = chosen; slot < (set + 1) * ways && keys[chosen] != key; slot++) {
        if (keys[slot] == key || ages[slot] > ages[chosen]) {
          chosen = slot;
        }
      }
      return work.test(chosen);
    } finally {
      lock.unlock();
    }
  }

  /** Returns the position of a slot, which becomes the most recently used. */
  private long use(int slot) {
    int first = slot / ways * ways;
    for (int other = first; other < first + ways; other++) {
      ages[other] = (byte) Math.min(Byte.MAX_VALUE, ages[other] + 1);
    }
    ages[slot] = 0;
    return (long) slot * SLOT_BYTES;
  }
}
