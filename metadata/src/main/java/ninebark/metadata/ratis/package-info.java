/**
 * The corrections of Apache Ratis 3.3.0, which metadata/CONSENSUS.md lists. This package knows
 * nothing of commands, rows or partitions. Start with {@link
 * ninebark.metadata.ratis.CorrectedReplica}.
 *
 * <p>{@code ElectionTimeouts} decides how the timeouts grow while there is no leader, and {@code
 * Votes} who gets a vote. The usual timeouts are in {@code RaftReplica} in {@code
 * metadata.raft.replica}.
 */
package ninebark.metadata.ratis;
