/**
 * Replicates the index with Raft, on top of Apache Ratis. What a command does is decided in {@code
 * metadata.state}, and the bugs of Ratis itself are corrected in {@code metadata.ratis}. This
 * package has only the values that its subpackages share, such as the members of a group ({@link
 * ninebark.metadata.raft.IndexGroup}) and the limits of queues and logs ({@link
 * ninebark.metadata.raft.IndexLimits}).
 *
 * <p>To understand the whole, start at {@code RaftIndex} in {@code replica}, and follow a command.
 * {@code routing} finds the partition that has its key. {@code client} batches it with other
 * commands into a log entry, and sends that to the leader, over {@code transport} if the leader is
 * another process. Once a majority has the entry, {@code replica} applies it to the rows in {@code
 * storage}.
 *
 * <p>Two packages handle faults that Raft does not cover: {@code health} replaces a leader that is
 * slow but still sends heartbeats, and {@code revert} protects the group from a replica that has
 * forgotten entries.
 *
 * <p>Dependencies point one way, in the order {@code replica}, {@code revert}, {@code routing},
 * {@code client}, {@code health}, and last {@code storage} and {@code transport}.
 */
package ninebark.metadata.raft;
