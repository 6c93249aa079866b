package ninebark.deploy.status;

import java.util.Optional;
import ninebark.storagenode.DiskStatus;
import ninebark.storagenode.units.Amounts;

/**
 * The part of a server's heap that grows with the age of its drives. A container takes heap for as
 * long as one of its shards lives, so drives that are rewritten often have several times as many
 * containers as new drives that are just as full. Pure.
 *
 * @param containerCount the sum over the disks of this process
 * @param limitBytes the largest heap that the JVM allows
 */
public record HeapUse(long containerCount, long limitBytes) {
  /** Returns a warning if the containers leave less than half of the heap for requests and work. */
  public Optional<Finding> finding() {
    long bytes = containerCount * DiskStatus.HEAP_BYTES_PER_CONTAINER;
    return bytes > limitBytes / 2
        ? Optional.of(
            FindingText.MEMORY_SHORT.with(Amounts.bytes(bytes), Amounts.bytes(limitBytes)))
        : Optional.empty();
  }
}
