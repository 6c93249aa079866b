/**
 * Protects a Raft group from replicas that have forgotten entries, because their machine was
 * reverted to a snapshot or cloned, or because their files were lost. Raft assumes that this never
 * happens, and the vote of such a replica could elect a leader that lacks acknowledged writes.
 *
 * <p>Start at {@link ninebark.metadata.raft.revert.RevertGuard}. A replica whose files were all
 * reverted looks consistent to itself, so the evidence must come from outside: from the other
 * voters, with which it compares its log, and from the {@code DrivePositions} on its machine's data
 * drives. Until it has caught up, it gets no votes and votes only for a candidate whose log has
 * reached the {@code VoteFloor}. {@code ReplicaResync} restricts the votes of a replica with lost
 * files in a similar way while it fills that replica again.
 *
 * <p>If a majority has continued without committed entries nevertheless, the replica that still has
 * them is not overwritten. Its files become one of the {@code KeptReplicas}, and the store is put
 * on hold for its operator.
 */
package ninebark.metadata.raft.revert;
