/**
 * Protection against index replicas that have forgotten entries, because their machine was reverted
 * to a snapshot or cloned, or because their files were lost. Raft assumes that this never happens.
 * Start at {@link ninebark.metadata.raft.revert.RevertGuard}, which detects such a replica and
 * keeps it out of elections.
 *
 * <p>{@code CommitFile} and {@code DrivePositions} store the evidence, {@code ReplicaResync} fills
 * a replica again from the others, and {@code KeptReplicas} preserves writes that the rest of the
 * index has lost. {@code VoteFloor} sets the log that a candidate needs for the vote of such a
 * replica.
 */
package ninebark.metadata.raft.revert;
