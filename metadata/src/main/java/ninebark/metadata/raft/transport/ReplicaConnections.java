package ninebark.metadata.raft.transport;

import java.util.concurrent.CompletableFuture;
import ninebark.metadata.raft.transport.ReplicaService.Kind;

/** The connections of this process to index replicas. Threads: safe. */
public interface ReplicaConnections extends AutoCloseable {
  /**
   * Sends a request to a replica. Its future fails when the replica is silent for a second or two,
   * and with a {@link NotLeaderException} if the leader is another replica. What follows the future
   * must not block.
   *
   * @param address host and port of the replica
   */
  CompletableFuture<byte[]> request(String address, Kind kind, byte[] message);

  @Override
  void close();
}
