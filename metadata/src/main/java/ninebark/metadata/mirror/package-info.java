/**
 * Keeps copies of the index on the data disks, so that a single server survives the loss of the
 * drive that has its index. A cluster does the same while it has too few replicas ({@code
 * MemberMirrors}). The package knows nothing of Raft: the replica hands it the entries and the
 * rows.
 *
 * <p>Start at {@link ninebark.metadata.mirror.IndexMirrors}. Each {@code Mirror} is a copy of the
 * rows plus a log of the later entries. An entry is applied only after every mirror on another
 * drive has made it durable with fsync, so any of them can restore the replica. A mirror that fails
 * is replaced by one on another disk.
 *
 * <p>The difficult part is to know after a restart which copies are current, because drives can
 * vanish and return with old contents. A {@code MirrorSet} names the complete mirrors, and {@code
 * SetChanges} replaces it only with a majority of the drives. At a start, {@code Witnesses} reads
 * what each drive holds, and the pure {@code StartDecision} says whether to continue, to restore
 * the replica, or to wait for missing drives. ARCHITECTURE.md gives this protocol step by step.
 */
package ninebark.metadata.mirror;
