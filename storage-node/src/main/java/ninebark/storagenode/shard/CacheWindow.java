package ninebark.storagenode.shard;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import ninebark.storagenode.ReadAhead;

/**
 * The ranges of a disk that background work has announced most recently, and that may therefore
 * stay in the page cache.
 *
 * <p>A rebuild reads terabytes only once. If they stayed, they would displace what clients read,
 * and each read would need fresh pages. On a virtual machine, those can cost more CPU time than all
 * other work of a rebuild together. So the disk evicts what leaves this window, and Linux uses the
 * same pages again.
 *
 * <p>Threads: safe.
 */
final class CacheWindow {
  /** Four repairs may use a disk at once, and each has announced two steps. */
  static final int KEPT_HINTS = 8;

  /** Short hints of other work must not push out ranges that have not been read yet. */
  static final long KEPT_BYTES = 32 << 20;

  /** A range of a container. */
  record Run(int container, ReadAhead range) {}

  private final Deque<List<Run>> hints = new ArrayDeque<>();
  private long heldBytes;

  /** Adds the ranges of a hint, and returns those that leave the window. */
  synchronized List<Run> advance(List<Run> hint) {
    if (!hint.isEmpty()) {
      hints.add(hint);
      heldBytes += bytes(hint);
    }
    var leaving = new ArrayList<Run>();
    while (hints.size() > KEPT_HINTS && heldBytes - bytes(hints.getFirst()) >= KEPT_BYTES) {
      heldBytes -= bytes(hints.getFirst());
      leaving.addAll(hints.removeFirst());
    }
    return leaving;
  }

  private static long bytes(List<Run> hint) {
    return hint.stream().mapToLong(run -> run.range.to() - run.range.from()).sum();
  }
}
