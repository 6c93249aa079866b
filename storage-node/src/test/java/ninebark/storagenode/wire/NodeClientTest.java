package ninebark.storagenode.wire;

import static ninebark.storagenode.fixture.Waiting.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskStatus;
import ninebark.storagenode.DiskTimeoutException;
import ninebark.storagenode.background.Activity;
import ninebark.storagenode.file.Drive;
import ninebark.storagenode.trust.ClusterSecurity;
import ninebark.storagenode.trust.MemberKeys;
import ninebark.storagenode.trust.ProcessRole;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Connects a client to a node that fails or stays silent as the test wishes. */
@Tag("gate")
class NodeClientTest {
  private static final UUID CLUSTER = new UUID(1, 2);
  private static final DiskId DISK = new DiskId(new UUID(3, 4));
  private static final ClusterSecurity PLAIN = new ClusterSecurity.PlaintextOnLoopback();
  private static final Message.Failed UNKNOWN =
      DiskErrors.of(new IOException("unknown request" + DiskErrors.UNKNOWN_REQUEST));
  private static final Message.Failed FAILED = DiskErrors.of(new IOException("internal error"));

  private final EventLoopGroup loops =
      new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
  private final List<NodeClient> clients = new ArrayList<>();
  private final List<Message> requests = new CopyOnWriteArrayList<>();

  /** The replies that differ from those of a sound node, by request. An empty one is never sent. */
  private final Map<Class<?>, Optional<Message.Reply>> replies = new ConcurrentHashMap<>();

  private final class Node implements FrameChannel.Endpoint {
    private FrameChannel frames;

    @Override
    public void attached(FrameChannel channel) {
      frames = channel;
    }

    @Override
    public void opened() {}

    @Override
    public void closed(IOException reason) {}

    @Override
    public FrameReader.Body received(WireFormat.Header header, Message request) {
      requests.add(request);
      replies
          .getOrDefault(request.getClass(), Optional.of(usualReply(request)))
          .map(reply -> WireFormat.encode(header.requestId(), 0, reply, 0, 0))
          .ifPresent(frame -> frames.send(frame, Optional.empty(), () -> {}));
      return new FrameReader.Body() {
        @Override
        public void put(ByteBuffer bytes) {}

        @Override
        public void complete() {}

        @Override
        public void abandon() {}
      };
    }
  }

  /** The node has one disk, which is offline. Only the full status tells its serial number. */
  private static Message.Reply usualReply(Message request) {
    return switch (request) {
      case Message.Hello _ -> new Message.Welcome(CLUSTER, "node-1", List.of());
      case Message.ReadFullStatus _ -> status("full");
      case Message.ReadStatus _ -> status("short");
      case Message.ReadRebuilds _ -> new Message.Rebuilds(Map.of());
      default -> new Message.Done();
    };
  }

  private static Message.NodeStatus status(String serial) {
    var drive = new Drive("", "", "", serial);
    return new Message.NodeStatus(
        List.of(new Message.ReportedDisk(DISK, CLUSTER, drive, DiskStatus.OFFLINE)));
  }

  private static String kindOfStatus(NodeClient client) {
    return client.diskStatuses(DISK).orElseThrow().drive().serial();
  }

  private NodeClient connect() {
    var listener =
        new ServerBootstrap()
            .group(loops)
            .channel(NioServerSocketChannel.class)
            .childHandler(
                new ChannelInitializer<Channel>() {
                  @Override
                  protected void initChannel(Channel channel) {
                    FrameChannel.install(channel, PLAIN, Optional.empty(), new Node());
                  }
                })
            .bind(InetAddress.getLoopbackAddress(), 0)
            .syncUninterruptibly()
            .channel();
    var client = start((InetSocketAddress) listener.localAddress(), PLAIN);
    await(client::isUp);
    return client;
  }

  private NodeClient start(InetSocketAddress socket, ClusterSecurity security) {
    var address = new StorageNodes.Address("node-1", socket);
    var client =
        new NodeClient(
            address, CLUSTER, "gateway-1", security, 1, loops, () -> Duration.ofHours(1), _ -> {});
    clients.add(client);
    client.start(Activity.constant());
    return client;
  }

  @AfterEach
  void close() {
    clients.forEach(NodeClient::close);
    loops.shutdownGracefully(0, 2, TimeUnit.SECONDS).awaitUninterruptibly();
  }

  @Test
  void a_node_of_an_earlier_release_is_used_with_the_status_that_it_can_give() {
    replies.put(Message.ReadFullStatus.class, Optional.of(UNKNOWN));
    replies.put(Message.ReadRebuilds.class, Optional.of(UNKNOWN));

    var client = connect();

    assertThat(kindOfStatus(client)).isEqualTo("short");
    assertThat(client.diskStatuses(DISK).orElseThrow().status()).isEqualTo(DiskStatus.OFFLINE);
  }

  @Test
  void an_interrupted_status_request_does_not_make_a_node_count_as_an_earlier_release()
      throws IOException {
    var client = connect();

    Thread.currentThread().interrupt();
    var _ = catchThrowable(client::refreshStatus);
    assertThat(Thread.interrupted()).isTrue();
    client.refreshStatus();

    assertThat(kindOfStatus(client)).isEqualTo("full");
  }

  @Test
  void a_node_that_stays_silent_times_out() {
    var client = connect();

    replies.put(Message.ReadFullStatus.class, Optional.empty());

    assertThatThrownBy(client::refreshStatus)
        .isInstanceOf(DiskTimeoutException.class)
        .hasMessage("node-1: no reply in time");
  }

  @Test
  void the_peers_are_introduced_again_until_the_node_has_taken_their_addresses() throws Exception {
    var client = connect();
    var nodes = new StorageNodes.NodeSet(1, Map.of("node-1", client));

    Thread.currentThread().interrupt();
    assertThatThrownBy(() -> client.introduce(nodes)).isInstanceOf(InterruptedIOException.class);
    assertThat(Thread.interrupted()).isTrue();
    replies.put(Message.IntroducePeers.class, Optional.of(FAILED));
    client.introduce(nodes);
    replies.clear();
    client.introduce(nodes);
    client.introduce(nodes);

    assertThat(requests).filteredOn(Message.IntroducePeers.class::isInstance).hasSize(2);
  }

  @Test
  void a_node_whose_name_is_unknown_is_offline_for_that_reason() {
    // No name server is asked for this name.
    var client = start(InetSocketAddress.createUnresolved("[unknown]", 1), PLAIN);

    await(() -> client.lastFailure().equals("the name [unknown] cannot be resolved"));
    assertThat(client.isUp()).isFalse();
  }

  @Test
  void a_connection_that_is_not_authenticated_in_time_is_given_up() throws Exception {
    var now = Instant.now();
    var credentials =
        MemberKeys.generate(CLUSTER, now)
            .credentials("gateway-1", ProcessRole.ALL, now, (_, _) -> true);
    try (var silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      var client =
          start(
              (InetSocketAddress) silent.getLocalSocketAddress(),
              new ClusterSecurity.MutualTls(credentials));
      try (var accepted = silent.accept()) {
        var _ = accepted.getInputStream().read();
        // While the event loop is busy, the time-out of Netty's handshake cannot come first.
        loops.submit(() -> await(() -> client.lastFailure().contains("time"))).sync();

        // This returns only when the client has closed the connection.
        var _ = accepted.getInputStream().readAllBytes();
        assertThat(client.isUp()).isFalse();
      }
    }
  }
}
