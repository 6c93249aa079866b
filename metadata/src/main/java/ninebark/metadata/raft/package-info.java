/**
 * The replication of the index by Raft. Commands are packed into log entries, committed by Ratis,
 * and applied to the rows of each replica. What a command does is decided in {@link
 * ninebark.metadata.state}, and the faults of Ratis itself are corrected in {@link
 * ninebark.metadata.ratis}.
 *
 * <p>Each of these packages uses only those that follow it:
 *
 * <ul>
 *   <li>{@code replica} runs the replicas of this process, and splits and repairs them.
 *   <li>{@code revert} protects a group from replicas that have lost entries, and resyncs them.
 *   <li>{@code routing} sends each request to the partition that has its key.
 *   <li>{@code client} batches and retries the requests to one group, changes its voters, and
 *       finishes upgrades.
 *   <li>{@code health} finds slow replicas, and replaces a slow leader.
 *   <li>{@code storage} holds the rows, the checkpoints and the log of one replica.
 *   <li>{@code transport} connects replicas and their clients.
 * </ul>
 *
 * <p>This package has the values that all of them share: who is in a group ({@link
 * ninebark.metadata.raft.IndexGroup}), the sizes of queues, entries and logs and the timeouts
 * ({@link ninebark.metadata.raft.IndexLimits}), the feature level of this build ({@link
 * ninebark.metadata.raft.Features}), and the metrics of the index.
 */
package ninebark.metadata.raft;
