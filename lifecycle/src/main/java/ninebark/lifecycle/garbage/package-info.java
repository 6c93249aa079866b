/**
 * Frees the space of deleted data. A deletion only puts the extents into the garbage queue of the
 * index, because downloads may still read them and the newest index snapshot may still reference
 * them.
 *
 * <p>Start at {@link ninebark.lifecycle.garbage.GarbageCollector}, which erases the shards after a
 * grace time and only then removes the row from the queue, so a crash merely repeats an erasure.
 * {@code SnapshotHold} keeps garbage longer while the newest snapshot needs it. When the disks are
 * nearly full, {@code NearlyFullDisks} cuts the grace time short, and lets uploads wait for the
 * space. That is safe because {@code GarbageSurvey} first asks the {@code GarbageUsers} of every
 * process whether they still use the data.
 *
 * <p>Two kinds of space are freed elsewhere. A deleted blob in a shared pack remains until {@code
 * lifecycle.pack} compacts that pack. Stripes that were never committed are in no queue, so the
 * collector only raises the GC watermark, which forbids their commit, and {@code scrubber.check}
 * erases them.
 */
package ninebark.lifecycle.garbage;
