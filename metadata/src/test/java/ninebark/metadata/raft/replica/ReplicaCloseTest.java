package ninebark.metadata.raft.replica;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import ninebark.metadata.fixture.StandaloneIndex;
import ninebark.metadata.raft.IndexLimits;
import ninebark.metadata.raft.PrivateFields;
import ninebark.metadata.raft.transport.ReplicaService;
import ninebark.storagenode.fixture.Pace;
import ninebark.storagenode.fixture.Waiting;
import ninebark.storagenode.shard.RocksMemory;
import org.apache.ratis.grpc.server.GrpcServices;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLogBase;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Races in gRPC and Ratis, which would keep a replica from closing. */
@Tag("gate")
class ReplicaCloseTest {
  /** The client's preface of HTTP/2, with an empty SETTINGS frame: RFC 9113, 3.4. */
  private static final byte[] PREFACE =
      "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0".getBytes(StandardCharsets.US_ASCII);

  @Test
  void the_port_closes_while_clients_connect() throws Exception {
    var host = InetAddress.getLoopbackAddress();
    // About one attempt in a hundred hits the race.
    for (int attempt = 0; attempt < 600; attempt++) {
      var service = new ReplicaService();
      var builder = NettyServerBuilder.forAddress(new InetSocketAddress(host, 0));
      var server = service.customize(builder, EnumSet.allOf(GrpcServices.Type.class)).build();
      int port = server.start().getPort();
      try (var _ = connect(host, port);
          var _ = connect(host, port);
          var _ = connect(host, port)) {
        Pace.pause(Duration.ofNanos(attempt % 30 * 10_000L));
        service.refuseConnections();

        assertThat(server.shutdownNow().awaitTermination(30, TimeUnit.SECONDS))
            .as("attempt " + attempt)
            .isTrue();
      }
    }
  }

  private static Socket connect(InetAddress host, int port) throws Exception {
    var socket = new Socket(host, port);
    socket.getOutputStream().write(PREFACE);
    return socket;
  }

  @Test
  void the_log_closes_while_it_evicts_segments_from_its_cache(@TempDir Path folder)
      throws Exception {
    var limits = IndexLimits.DEFAULT.withSnapshots(1_000, 1 << 30, 1_000, 64 << 10);
    try (var memory = new RocksMemory(8 << 20, 8 << 20)) {
      var index = StandaloneIndex.open(folder, limits, memory);
      var bucket = RaftIndexTest.bucket(index, "bucket");
      for (int i = 0; i < 100; i++) {
        index.submit(RaftIndexTest.put(bucket, "key", "x".repeat(4_000)));
      }
      var replica = PrivateFields.get(index, "replica");
      var division = (RaftServer.Division) PrivateFields.get(replica, "division");
      var log = (RaftLogBase) division.getRaftLog();
      var lock = (ReentrantReadWriteLock) field(RaftLogBase.class, log, "lock");
      var closing =
          new FutureTask<>(() -> {
            index.close();
            return true;
          });

      try (var _ = log.readLock()) {
        Thread.ofPlatform().daemon().start(closing);
        Waiting.await(lock::hasQueuedThreads);
        // A leader reads old entries like this for a follower that lags.
        for (long entry = 1; entry < 100; entry++) {
          assertThat(log.get(entry)).isNotNull();
        }
      }

      assertThat(closing).succeedsWithin(Waiting.TIMEOUT);
    }
  }

  /** A stop ends the probes first, and its later steps may hang on the drive. */
  @Test
  void a_leader_whose_stop_hangs_is_replaced(@TempDir Path folder) throws Exception {
    try (var group = new TestGroup(folder, 3, IndexLimits.DEFAULT)) {
      group.startAll();
      GroupTest.bucket(group.replica("r1"));
      group.commonHash();
      var stopping = group.leader();
      var follower = group.replica(stopping.equals("r1") ? "r2" : "r1");

      group.replica(stopping).health().close();

      Waiting.await(() -> follower.health().impaired().containsKey(stopping));
      Waiting.await(() -> !group.leader().equals(stopping));
    }
  }

  private static Object field(Class<?> type, Object owner, String name)
      throws ReflectiveOperationException {
    var field = type.getDeclaredField(name);
    field.setAccessible(true);
    return field.get(owner);
  }
}
