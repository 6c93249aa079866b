/**
 * Sends commands and queries to one Raft group of the index. Start at {@link
 * ninebark.metadata.raft.client.RemoteIndex}, which is the index of a process without a replica. A
 * process with a replica shares most of these parts.
 *
 * <p>A command first passes two checks. {@code FreeSpaceGuard} refuses it if it would grow an index
 * whose drives are nearly full, and {@code FeatureLevelGate} refuses it if the previous release
 * could not read it and the upgrade is not finished. Background work must also wait for its {@code
 * BackgroundShare} of the queue, so that it cannot crowd out clients.
 *
 * <p>{@code CommandBatcher} then fills the next log entry while the previous one is being
 * committed, so many commands share one round of replication and one fsync. {@code QueryBatcher}
 * does the same for short queries. {@code LeaderClient} finds the leader and forwards the requests
 * to it. An entry without a response is sent again unchanged, which is safe because the state
 * machine applies it only once.
 *
 * <p>Three classes address the group as a whole: {@code IndexVoters} adds and removes voters,
 * {@code DemandExchange} lets the members wake and become idle together, and {@code ClusterUpgrade}
 * finishes an upgrade once all members run the new release.
 */
package ninebark.metadata.raft.client;
