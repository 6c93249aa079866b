/**
 * Copies of a single server's index on its other disks. They know nothing of Raft: the replica
 * hands them its entries and rows.
 *
 * <p>Start at {@link ninebark.metadata.mirror.IndexMirrors}, which has the number of mirrors and
 * chooses their disks.
 *
 * <p>A cluster with too few replicas keeps such mirrors too, through {@code MemberMirrors}.
 */
package ninebark.metadata.mirror;
