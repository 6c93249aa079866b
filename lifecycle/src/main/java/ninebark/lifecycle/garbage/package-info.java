/**
 * Garbage collection and full disks. {@link ninebark.lifecycle.garbage.GarbageCollector} erases the
 * stripes of deleted data after a grace time. When the disks are nearly full, {@link
 * ninebark.lifecycle.garbage.NearlyFullDisks} lets it erase them earlier, and decides whether an
 * upload should wait for that space.
 *
 * <p>{@code GarbageCollectionConfig} has the grace time, and {@code SnapshotHold} extends it for
 * the newest snapshot of the index. The space returns only after compaction: of packs in {@code
 * lifecycle.pack}, and of containers in {@code storagenode.shard}. Stripes that were never
 * committed are found by {@code scrubber.check}.
 */
package ninebark.lifecycle.garbage;
