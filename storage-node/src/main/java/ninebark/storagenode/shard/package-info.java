/**
 * The storage engine of a single disk. It stores shards by their keys, and knows nothing of other
 * disks or of placement.
 *
 * <p>Start at {@link ninebark.storagenode.shard.ShardStore}. A disk is a log of large files, the
 * containers, to which one writer thread appends records. {@code ContainerLog} writes all waiting
 * records, makes them durable with one fsync (group commit), enters them in the {@code ShardIndex},
 * and only then acknowledges them. {@code DiskReader} looks a shard up in that index and verifies
 * the checksums of what it reads. The containers are authoritative: after a crash their last
 * records are replayed into the index, and a lost index is rebuilt from them.
 *
 * <p>Erasing a shard only appends a tombstone. {@code Reclaimer} later returns the space by
 * punching a hole or deleting the container, and {@code Compaction} copies the live shards instead
 * on file systems where holes free nothing.
 *
 * <p>Around the store, {@code LocalDisks} finds the disks of a process by their identity files, and
 * each {@code LocalDisk} closes its store when the drive disappears and reopens it when the drive
 * returns. The package only reports damage and faults. Avoiding a slow disk is up to {@code
 * stripe}, and repairing or replacing it is up to {@code scrubber}.
 *
 * <p>The bytes on the disk are documented in {@code RecordFormat}, {@code ContainerFormat} and
 * {@code IdentityFormat}.
 */
package ninebark.storagenode.shard;
