package ninebark.storagenode.wire;

import com.google.re2j.Pattern;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.DiskOfflineException;
import ninebark.storagenode.Disks;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.background.Activity;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.task.DiskTask;
import ninebark.storagenode.task.TaskRunner;
import ninebark.storagenode.trace.Tracer;
import ninebark.storagenode.trust.ClusterSecurity;
import ninebark.storagenode.trust.ProcessRole;
import ninebark.storagenode.trust.UnprovedConnections;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves a node's disks to the other processes of its cluster, and runs their {@link DiskTask}s. It
 * connects to other storage nodes only when a task needs them.
 *
 * <p>Threads: safe. Must be closed before the disks; closing waits for the requests that use them.
 */
public final class WireServer implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(WireServer.class);
  private static final int MAX_LOGGED_REFUSALS = 100;

  /**
   * The most connections; further ones are closed. Each gateway and index replica has two, and each
   * other storage node has one while its tasks need this node. Strangers can take only a small part
   * of them; see {@link UnprovedConnections}.
   */
  private static final int MAX_CONNECTIONS = 2048;

  /** The most connections of one storage node, which needs only one. */
  private static final int CONNECTIONS_PER_PEER = 2;

  /** {@link ServerConnection} limits what other storage nodes may request. */
  private static final Set<ProcessRole> CLIENT_ROLES = EnumSet.allOf(ProcessRole.class);

  private final Node node;
  private final Disks disks;
  private final ClusterSecurity security;
  private final Tracer tracer;
  private final EventLoopGroup acceptor;
  private final EventLoopGroup loops;
  private final Set<ServerConnection> connections = ConcurrentHashMap.newKeySet();

  /** The connections of each storage node, the oldest first. Guarded by itself. */
  private final Map<String, Deque<ServerConnection>> byPeer = new HashMap<>();

  private final UnprovedConnections<Channel> unproved = new UnprovedConnections<>();
  private final Channel listener;
  private final TaskRunner tasks;
  private final PeerConnections peers;
  private final Counter requests;
  private final Counter bytesIn;
  private final Counter bytesOut;
  private final Counter refused;
  private final Set<String> loggedRefusals = new HashSet<>();
  private Deadline refusalsExpiry = Deadline.after(Duration.ZERO);
  private volatile boolean closing;
  private volatile Runnable onUse = () -> {};

  /**
   * The identity and the disks of this node, offline ones too. Its name is that in its certificate.
   */
  public record Node(UUID cluster, String name, List<DiskLocation> locations) {
    public Node {
      locations = List.copyOf(locations);
    }
  }

  private WireServer(
      Node node,
      Disks disks,
      InetSocketAddress listen,
      ClusterSecurity security,
      Tracer tracer,
      MeterRegistry registry)
      throws IOException {
    this.node = node;
    this.tracer = tracer;
    this.disks = disks;
    this.security = security;
    // Unusable certificates fail here, not at the first connection.
    security.server(listen, CLIENT_ROLES);
    requests =
        counter(registry, "ninebark.node.requests", "Requests of other processes for the disks");
    bytesIn = counter(registry, "ninebark.node.received.bytes", "Bytes received for the disks");
    bytesOut = counter(registry, "ninebark.node.sent.bytes", "Bytes sent from the disks");
    refused =
        counter(
            registry,
            "ninebark.node.refused",
            "Connections refused, such as those without a valid certificate");
    Gauge.builder("ninebark.node.connections", connections, Set::size)
        .description("Connections of other processes to this node")
        .register(registry);
    var factory = NioIoHandler.newFactory();
    acceptor =
        new MultiThreadIoEventLoopGroup(1, new DefaultThreadFactory("wire-accept", true), factory);
    loops =
        new MultiThreadIoEventLoopGroup(
            Runtime.getRuntime().availableProcessors(),
            new DefaultThreadFactory("wire-serve", true),
            factory);
    tasks = new TaskRunner(disks::disk);
    peers = new PeerConnections(node, security, loops, registry);
    var bootstrap =
        new ServerBootstrap()
            .group(acceptor, loops)
            .channel(NioServerSocketChannel.class)
            .option(ChannelOption.SO_REUSEADDR, true)
            .childOption(ChannelOption.TCP_NODELAY, true)
            .childHandler(
                new ChannelInitializer<Channel>() {
                  @Override
                  protected void initChannel(Channel channel) {
                    accept(channel);
                  }
                });
    var bound = bootstrap.bind(listen.getHostString(), listen.getPort()).awaitUninterruptibly();
    if (!bound.isSuccess()) {
      stopThreads();
      throw new IOException(
          "cannot listen on " + AddressText.of(listen) + ": " + Failures.describe(bound.cause()),
          bound.cause());
    }
    listener = bound.channel();
  }

  /**
   * Binds the address and starts serving. Port 0 selects any free port.
   *
   * @param tracer gets the work for requests whose traces other processes export
   */
  public static WireServer start(
      Node node,
      Disks disks,
      InetSocketAddress listen,
      ClusterSecurity security,
      Tracer tracer,
      MeterRegistry registry)
      throws IOException {
    return new WireServer(node, disks, listen, security, tracer, registry);
  }

  private static Counter counter(MeterRegistry registry, String name, String description) {
    return Counter.builder(name).description(description).register(registry);
  }

  // Accepts or closes a new connection.
  @SuppressWarnings("FutureReturnValueIgnored")
  private void accept(Channel channel) {
    if (connections.size() >= MAX_CONNECTIONS || closing) {
      refused.increment();
      channel.close();
      return;
    }
    try {
      var tls = security.server((InetSocketAddress) channel.localAddress(), CLIENT_ROLES);
      var connection = new ServerConnection(this);
      connections.add(connection);
      FrameChannel.install(channel, security, tls, connection);
      if (tls.isPresent()) {
        var from = ((InetSocketAddress) channel.remoteAddress()).getAddress();
        unproved.add(channel, from).ifPresent(Channel::close);
        // A handshake also ends, with a failure, when its connection is closed.
        tls.get().handshakeFuture().addListener(_ -> unproved.remove(channel));
      }
    } catch (IOException unusable) {
      LOG.error("cannot serve a connection", unusable);
      refused.increment();
      channel.close();
    }
  }

  public InetSocketAddress address() {
    return (InetSocketAddress) listener.localAddress();
  }

  Node node() {
    return node;
  }

  Tracer tracer() {
    return tracer;
  }

  Disks disks() {
    return disks;
  }

  DiskTask.Result run(Message.RunTask request, MemorySegment output, Deadline deadline)
      throws IOException {
    requireServing();
    try (var ofTask = peers.forTask(request.peers())) {
      return tasks.serve(request.disk(), request.task(), ofTask, output, deadline);
    }
  }

  void introduce(List<Message.PeerAddress> addresses) {
    peers.introduce(addresses);
  }

  boolean takeExpected(DiskId disk, ShardKey key) {
    return tasks.takeExpected(disk, key);
  }

  /**
   * Closes the oldest connection of a storage node that has too many, because each may hold memory.
   * Refusing the new connection would lock out a node whose old ones broke unnoticed.
   */
  void limitConnectionsOf(String peer, ServerConnection added) {
    synchronized (byPeer) {
      var open = byPeer.computeIfAbsent(peer, _ -> new ArrayDeque<>());
      open.retainAll(connections);
      open.addLast(added);
      if (open.size() > CONNECTIONS_PER_PEER) {
        open.removeFirst().close();
      }
    }
  }

  /** Lets each request for the disks, except that for their status, keep a process awake. */
  public void reportTo(Activity process) {
    onUse = process::noteDemand;
  }

  void countRequest(Message.Request request, int bytes) {
    if (!(request instanceof Message.ReadStatus
        || request instanceof Message.ReadFullStatus
        || request instanceof Message.ReadRebuilds)) {
      onUse.run();
    }
    requests.increment();
    bytesIn.increment(bytes);
  }

  void countResponse(int bytes) {
    bytesOut.increment(bytes);
  }

  void reportRefused(String peer, IOException reason) {
    refused.increment();
    var text = Failures.describe(reason);
    // Each connection comes from another port.
    if (isNewRefusal(Pattern.compile(":[0-9]+$").matcher(peer).replaceFirst("") + text)) {
      LOG.warn("refused {}: {}", peer, text);
    }
  }

  /** A refused peer reconnects several times a second, so each reason is logged once a minute. */
  private synchronized boolean isNewRefusal(String text) {
    if (refusalsExpiry.left().isZero()) {
      loggedRefusals.clear();
      refusalsExpiry = Deadline.after(Duration.ofMinutes(1));
    }
    return loggedRefusals.size() < MAX_LOGGED_REFUSALS && loggedRefusals.add(text);
  }

  void remove(ServerConnection connection) {
    connections.remove(connection);
  }

  /** Refuses further use of the disks, and waits until running requests have sent their replies. */
  public void drain(Deadline deadline) throws InterruptedException {
    closing = true;
    for (var connection : connections) {
      connection.awaitIdle(deadline);
    }
  }

  void requireServing() throws DiskOfflineException {
    if (closing) {
      throw new DiskOfflineException("it is stopping");
    }
  }

  @Override
  public void close() {
    closing = true;
    listener.close().awaitUninterruptibly();
    var open = List.copyOf(connections);
    open.forEach(ServerConnection::close);
    open.forEach(ServerConnection::awaitIdle);
    peers.close();
    stopThreads();
  }

  private void stopThreads() {
    // A loop that shuts down closes its channels first, which would lose the replies in its queue.
    for (var loop : loops) {
      try {
        var _ = loop.submit(() -> {}).awaitUninterruptibly();
      } catch (RejectedExecutionException _) {
        // The server was closed before.
      }
    }
    var accepting = acceptor.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    var looping = loops.shutdownGracefully(0, 2, TimeUnit.SECONDS);
    accepting.awaitUninterruptibly();
    looping.awaitUninterruptibly();
  }
}
