/**
 * Garbage collection and full disks. {@link ninebark.lifecycle.garbage.GarbageCollector} erases the
 * stripes of deleted data after a grace time. When the disks are nearly full, {@link
 * ninebark.lifecycle.garbage.NearlyFullDisks} lets it erase them earlier, and decides whether an
 * upload should wait for that space. {@code GarbageSurvey} asks all processes whether they still
 * use the data.
 *
 * <p>{@code GarbageCollectionConfig} has the grace time, and {@code SnapshotHold} extends it for
 * the newest snapshot of the index. The space of a blob in a shared pack returns only when {@code
 * lifecycle.pack} compacts that pack. Stripes that were never committed are found by {@code
 * scrubber.check}.
 */
package ninebark.lifecycle.garbage;
