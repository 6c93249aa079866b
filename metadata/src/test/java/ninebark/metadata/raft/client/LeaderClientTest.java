package ninebark.metadata.raft.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import ninebark.metadata.ForwardingIndex;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.metadata.raft.IndexGroup;
import ninebark.metadata.raft.IndexPeer;
import ninebark.metadata.raft.replica.TestGroup;
import ninebark.metadata.raft.transport.ReplicaConnections;
import ninebark.metadata.raft.transport.ReplicaService.Kind;
import ninebark.storagenode.fixture.Waiting;
import org.junit.jupiter.api.Test;

class LeaderClientTest {
  private static final IndexGroup GROUP =
      new IndexGroup(new UUID(1, 2), List.of(new IndexPeer("r1", "localhost", 1, "az")));

  /** Responds to everything with bytes that no format has. */
  private static final class Nonsense implements ReplicaConnections {
    @Override
    public CompletableFuture<byte[]> request(String address, Kind kind, byte[] message) {
      return CompletableFuture.completedFuture(new byte[] {-1, -1, -1});
    }

    @Override
    public void close() {}
  }

  private static LeaderClient connect() {
    return new LeaderClient(
        GROUP, TestGroup.PLAINTEXT, SimulatedIndexClient.UNUSED, new Nonsense());
  }

  @Test
  void a_malformed_response_fails_its_request_like_a_lost_one() {
    var client = connect();

    for (var request :
        List.of(client.propose(new byte[1]), client.queryAll(List.of(new byte[1])))) {
      assertThat(request)
          .failsWithin(Waiting.TIMEOUT)
          .withThrowableThat()
          .withCauseInstanceOf(IOException.class);
    }
  }

  @Test
  void an_offline_index_is_no_failure_of_the_exchange_of_demand() {
    var offline =
        new ForwardingIndex() {
          @Override
          public Index index() {
            return new MemoryIndex();
          }

          @Override
          public <R> R query(Query<R> query) throws IOException {
            throw new IOException("the index is offline");
          }
        };
    try (var exchange = new DemandExchange(offline, connect(), GROUP::peers, "r1", () -> {})) {
      var worker = exchange.workers().getFirst();

      exchange.start();

      Waiting.await(() -> worker.status().roundCount() > 0);
      assertThat(worker.status().failedCount()).isZero();
    }
  }
}
