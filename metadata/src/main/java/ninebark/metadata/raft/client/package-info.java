/**
 * Sends requests to one Raft group of the index: batches commands and queries, finds the leader,
 * and retries. Start at {@link ninebark.metadata.raft.client.RemoteIndex}. A process with a replica
 * of its own uses the same batchers and checks.
 *
 * <p>{@code IndexLimits} in {@code metadata.raft} has the size of the queue and the timeout of a
 * request. {@code BackgroundShare} limits the part of the queue that background work takes. {@code
 * CommandBatcher} and {@code QueryBatcher} size the batches, and {@code LeaderRetry} has the delay
 * of retries.
 *
 * <p>Two checks precede each command. {@code FreeSpaceGuard} refuses it if the drives of the index
 * are nearly full. {@code FeatureLevelGate} refuses it if it is too new during an upgrade, and
 * decides when an upgrade finishes by itself.
 *
 * <p>{@code IndexVoters} adds and removes voters. How many machines vote, and which, is decided by
 * {@code Machines} in {@code deploy.membership}.
 */
package ninebark.metadata.raft.client;
