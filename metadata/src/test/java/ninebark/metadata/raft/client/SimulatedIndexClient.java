package ninebark.metadata.raft.client;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.time.InstantSource;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import ninebark.metadata.Command;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.raft.Features;
import ninebark.metadata.raft.IndexGroup;
import ninebark.metadata.raft.IndexLimits;
import ninebark.metadata.raft.IndexMetrics;
import ninebark.metadata.raft.IndexPeer;
import ninebark.metadata.raft.routing.PartitionedIndex;
import ninebark.metadata.raft.transport.IndexTransport;
import ninebark.metadata.raft.transport.ReplicaConnections;
import ninebark.metadata.raft.transport.ReplicaService.Kind;
import org.apache.ratis.client.RaftClient;

/**
 * One partition as a process without a replica uses it, with the real batches and retries, over a
 * simulated connection. Threads: as {@link RemoteIndex}.
 */
public final class SimulatedIndexClient implements PartitionClient {
  /** The feature level of this build. */
  public static final int FEATURE_LEVEL = Features.LEVEL;

  /** Sends messages to the replica that leads. */
  public interface Leader {
    /** Returns the outcome of an entry; fails if it is unknown. */
    CompletableFuture<byte[]> propose(byte[] entry);

    CompletableFuture<byte[]> query(byte[] query);
  }

  /** Only changes of voters need Ratis' own client. */
  static final RaftClient UNUSED =
      (RaftClient)
          Proxy.newProxyInstance(
              RaftClient.class.getClassLoader(),
              new Class<?>[] {RaftClient.class},
              (_, method, _) -> {
                throw new UnsupportedOperationException(method.getName());
              });

  private final IndexLimits limits = IndexLimits.DEFAULT;
  private final CommandBatcher batcher;
  private final QueryBatcher queries;

  /**
   * Returns all partitions.
   *
   * @param others returns the leader of a further partition by its group
   */
  public static Index partitioned(
      Leader first, Function<UUID, Leader> others, InstantSource clock) {
    return PartitionedIndex.start(
        new SimulatedIndexClient(first, clock),
        next -> new SimulatedIndexClient(others.apply(next.group()), clock));
  }

  public SimulatedIndexClient(Leader leader, InstantSource clock) {
    var metrics = new IndexMetrics(new SimpleMeterRegistry());
    var group = new IndexGroup(new UUID(1, 2), List.of(new IndexPeer("leader", "leader", 1, "az")));
    var client =
        new LeaderClient(
            group, new IndexTransport.PlaintextOnLoopback(), UNUSED, new Connection(leader));
    batcher =
        new CommandBatcher(
            limits, clock, System::nanoTime, UUID.randomUUID(), client::propose, metrics);
    queries = new QueryBatcher(client, metrics);
  }

  private record Connection(Leader leader) implements ReplicaConnections {
    @Override
    public CompletableFuture<byte[]> request(String address, Kind kind, byte[] message) {
      return kind == Kind.ENTRY ? leader.propose(message) : leader.query(message);
    }

    @Override
    public void close() {}
  }

  @Override
  public <R extends Reply> List<R> submitHere(List<? extends Command<R>> commands)
      throws IOException {
    return batcher.submitAll(commands);
  }

  @Override
  public <R> R query(Query<R> query) throws IOException {
    return LeaderRetry.until(System.nanoTime() + limits.submitTimeout().toNanos(), query, queries);
  }

  @Override
  public void close() throws IOException {
    batcher.close();
  }
}
