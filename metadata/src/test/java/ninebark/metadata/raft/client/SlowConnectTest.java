package ninebark.metadata.raft.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import ninebark.metadata.raft.IndexGroup;
import ninebark.metadata.raft.IndexLimits;
import ninebark.metadata.raft.IndexPeer;
import ninebark.metadata.raft.replica.RaftIndexTest;
import ninebark.metadata.raft.replica.TestGroup;
import ninebark.storagenode.fixture.Pace;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** On an overloaded machine, a handshake takes longer than the timeout of a request. */
@Tag("gate")
class SlowConnectTest {
  private static final Duration HANDSHAKE = Duration.ofMillis(2500);
  private static final Duration TIMEOUT = Duration.ofMinutes(3);

  private final Queue<Socket> accepted = new ConcurrentLinkedQueue<>();
  private TestGroup replicas;
  private ServerSocket proxy;

  @BeforeEach
  void start(@TempDir Path folder) throws Exception {
    replicas = new TestGroup(folder, 1, IndexLimits.DEFAULT);
    proxy = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
    replicas.startAll();
    replicas.leader();
  }

  @AfterEach
  void stop() throws Exception {
    proxy.close();
    for (var socket : accepted) {
      socket.close();
    }
    replicas.close();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void a_gateway_reaches_the_leader(int deadCount) throws Exception {
    try (var index =
        RemoteIndex.connect(
            behindProxy(deadCount),
            TestGroup.PLAINTEXT,
            IndexLimits.DEFAULT.withSubmitTimeout(TIMEOUT),
            InstantSource.system(),
            new SimpleMeterRegistry())) {
      var bucket = RaftIndexTest.bucket(index, "bucket");

      assertThat(replicas.replica("r1").findBucket("bucket")).contains(bucket);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void an_operator_finds_the_leader(int deadCount) throws Exception {
    try (var voters = IndexVoters.connect(behindProxy(deadCount), TestGroup.PLAINTEXT)) {
      assertThat(voters.list(TIMEOUT)).singleElement().matches(IndexVoters.Voter::isLeader);
    }
  }

  @Test
  void a_replica_commits_the_entry_that_its_resync_needs() throws Exception {
    var group = behindProxy(0);
    var leader = IndexGroup.raftPeer(group.peer("r1"));
    try (var client = LeaderClient.open(group, TestGroup.PLAINTEXT)) {
      assertThat(client.commitNoOp(leader.getId(), List.of(leader))).isPositive();
    }
  }

  /**
   * Returns the group behind a proxy that delays each new connection.
   *
   * @param deadCount the first connections never get a response, so clients must replace them
   */
  private IndexGroup behindProxy(int deadCount) {
    var peer = replicas.group.peer("r1");
    runUntilClosed(() -> {
      while (true) {
        var client = proxy.accept();
        accepted.add(client);
        if (accepted.size() > deadCount) {
          runUntilClosed(() -> forward(client, peer));
        }
      }
    });
    var proxied = new IndexPeer(peer.id(), peer.host(), proxy.getLocalPort(), peer.az());
    return new IndexGroup(replicas.group.id(), List.of(proxied));
  }

  private static void forward(Socket client, IndexPeer peer) throws IOException {
    Pace.pause(HANDSHAKE);
    try (var server = new Socket(peer.host(), peer.port())) {
      runUntilClosed(() -> server.getInputStream().transferTo(client.getOutputStream()));
      client.getInputStream().transferTo(server.getOutputStream());
    }
  }

  private interface SocketWork {
    void run() throws IOException;
  }

  private static void runUntilClosed(SocketWork work) {
    Thread.startVirtualThread(() -> {
      try {
        work.run();
      } catch (IOException _) {
        // The client or the test has closed the socket.
      }
    });
  }
}
