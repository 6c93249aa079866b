package ninebark.storagenode.shard;

import java.io.IOException;
import java.util.BitSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.file.Damage;
import ninebark.storagenode.file.IoError;
import ninebark.storagenode.shard.ContainerScan.Gap;

/**
 * The records that the shard index knows although their container is missing, too short or
 * inaccessible, as after {@code fsck} or an incomplete copy.
 *
 * <p>The opening of a disk notices only the missing containers, because it cannot wait for tens of
 * thousands of inodes. Each other container is examined when one of its shards is first listed. The
 * consistency check lists all shards after a start and after the return of a disk.
 *
 * <p>Threads: safe for any number.
 */
final class AbsentRecords {
  private final ContainerTable containers;
  private final Consumer<String> reportDamage;

  /** The regions that the files lack, by the numbers of their containers. */
  private final Map<Integer, Gap> regions = new ConcurrentHashMap<>();

  /** The containers that have been examined since the opening. Guarded by itself. */
  private final BitSet examined = new BitSet();

  /** The containers whose denied access has been reported. */
  private final Set<Integer> denied = ConcurrentHashMap.newKeySet();

  AbsentRecords(ContainerTable containers, Consumer<String> reportDamage) {
    this.containers = containers;
    this.reportDamage = reportDamage;
  }

  /** Notes that the file of a container is missing until the next opening. */
  void addMissing(int number) {
    regions.put(number, new Gap(0, containers.endOffset(number)));
  }

  /**
   * Returns true if the bytes of a shard are not in a file that this process may use.
   *
   * @throws IOException if a shortage prevents the examination of its container
   */
  boolean contains(ShardLocation shard) throws IOException {
    int number = shard.position().container();
    if (!isExamined(number) && !examine(number)) {
      return true;
    }
    var region = regions.get(number);
    return region != null
        && region.from() < shard.bodyOffset() + shard.shardBytes()
        && shard.position().offset() < region.to();
  }

  private boolean isExamined(int number) {
    synchronized (examined) {
      return examined.get(number);
    }
  }

  /** Returns false if access is denied. Each call tries again, because the owner can fix that. */
  private boolean examine(int number) throws IOException {
    // Before the length, because the open container grows.
    long end = containers.endOffset(number);
    try {
      var file = containers.file(number);
      long length = file.isPresent() ? file.get().length() : end;
      if (length < end && regions.put(number, new Gap(length, end)) == null) {
        reportDamage.accept(
            "%s ends at %s, expected %s".formatted(ContainerFormat.fileName(number), length, end));
      }
    } catch (IOException failure) {
      // Reads and the scrub find out what any other failure means for the shards.
      if (IoError.of(Damage.orRethrow(failure)) == IoError.DENIED) {
        if (denied.add(number)) {
          reportDamage.accept("a container cannot be opened: " + Failures.describe(failure));
        }
        return false;
      }
    }
    synchronized (examined) {
      examined.set(number);
    }
    return true;
  }
}
