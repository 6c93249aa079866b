package ninebark.storagenode.wire;

import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.lang.foreign.MemorySegment;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskOfflineException;
import ninebark.storagenode.DiskStatus;
import ninebark.storagenode.DiskTimeoutException;
import ninebark.storagenode.ShardAppend;
import ninebark.storagenode.Uninterruptibly;
import ninebark.storagenode.background.Activity;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.task.DiskTask;
import ninebark.storagenode.trust.ClusterSecurity;
import ninebark.storagenode.trust.HostNames;
import ninebark.storagenode.trust.PeerLimits;
import ninebark.storagenode.trust.ProcessRole;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The client of one storage node: keeps connections to it and the last known status of its disks.
 *
 * <p>In an idle process, an unused connection is polled rarely. A change in the condition of a disk
 * wakes the process, and a node that cannot be reached keeps it awake.
 *
 * <p>Threads: safe for any number; a virtual thread maintains each connection.
 */
final class NodeClient implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(NodeClient.class);

  /** For requests whose caller gives no deadline. */
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(30);

  /** For reads that no thread waits for. A stalled disk keeps their memory for so long. */
  private static final Duration STARTED_TIMEOUT = Duration.ofSeconds(3);

  /** Time between two queries of the state of a node that this process is using. */
  private static final Duration WATCH_INTERVAL = Duration.ofMillis(500);

  /** Time for the reply to a status request. */
  private static final Duration STATUS_TIMEOUT = Duration.ofMillis(1250);

  /**
   * A node that sends nothing during this many such times in succession counts as offline. After
   * one, this process may have stood still itself, with the reply unread.
   */
  private static final int MAX_SILENCES = 2;

  /** Time for the socket, the certificates and the greeting of the first connection. */
  private static final Duration FIRST_ATTEMPT_TIMEOUT = FrameChannel.OPEN_TIMEOUT.multipliedBy(3);

  private final StorageNodes.Address address;
  private final Supplier<Duration> idleInterval;
  private final LongConsumer transferred;
  private final CountDownLatch firstAttempt = new CountDownLatch(1);
  private final UUID cluster;
  private final String caller;
  private final ClusterSecurity security;
  private final int connectionCount;
  private final EventLoopGroup loops;
  private final InFlightLimit inFlightLimit;
  private final List<NodeConnection> usable = new CopyOnWriteArrayList<>();
  private final AtomicInteger nextConnection = new AtomicInteger();
  private final CountDownLatch closing = new CountDownLatch(1);
  private final List<Thread> keepers = new ArrayList<>();
  private volatile Map<DiskId, Message.ReportedDisk> diskStatuses = Map.of();
  private volatile Optional<Message.Welcome> welcome = Optional.empty();
  private volatile String lastFailure = "not reached yet";

  /** Set before the threads start. */
  private Activity activity;

  /** The IP address to which the node's name was resolved last. */
  private volatile Optional<InetSocketAddress> lastResolved = Optional.empty();

  /** The moving average of the time for a status request, or 0 before the first reply. */
  private final AtomicLong roundTripNanos = new AtomicLong();

  /** The time at which the node last went online or offline. */
  private volatile long changedNanos = System.nanoTime();

  /**
   * @param idleInterval returns the time between two status requests while no other request is sent
   * @param transferred takes the bytes of shards that this client has read or written
   */
  NodeClient(
      StorageNodes.Address address,
      UUID cluster,
      String caller,
      ClusterSecurity security,
      int connectionCount,
      EventLoopGroup loops,
      Supplier<Duration> idleInterval,
      LongConsumer transferred) {
    this.address = address;
    this.idleInterval = idleInterval;
    this.transferred = transferred;
    this.cluster = cluster;
    this.caller = caller;
    this.security = security;
    this.connectionCount = connectionCount;
    this.loops = loops;
    inFlightLimit = new InFlightLimit(InFlightLimit.BYTES_PER_NODE);
  }

  void start(Activity process) {
    activity = process;
    for (int i = 0; i < connectionCount; i++) {
      keepers.add(Thread.ofVirtual().name("keep-" + address.node()).start(this::keepConnected));
    }
  }

  String node() {
    return address.node();
  }

  StorageNodes.Address address() {
    return address;
  }

  boolean isUp() {
    return !usable.isEmpty();
  }

  StorageNodes.Contact contact() {
    return new StorageNodes.Contact(
        node(),
        isUp() ? Optional.of(Duration.ofNanos(roundTripNanos.get())) : Optional.empty(),
        Duration.ofNanos(System.nanoTime() - changedNanos));
  }

  String lastFailure() {
    return lastFailure;
  }

  /** Returns the node's description of itself; empty before the first connection. */
  Optional<Message.Welcome> welcome() {
    return welcome;
  }

  /** Returns the last known status of a disk; empty while the node is unavailable. */
  Optional<Message.ReportedDisk> diskStatuses(DiskId disk) {
    return isUp() ? Optional.ofNullable(diskStatuses.get(disk)) : Optional.empty();
  }

  Message.Reply query(Message.Request request, Optional<MemorySegment> into) throws IOException {
    return query(request, into, Deadline.after(REQUEST_TIMEOUT));
  }

  private Message.Reply query(
      Message.Request request, Optional<MemorySegment> into, Deadline deadline) throws IOException {
    var reply = connection().query(request, into, deadline);
    into.ifPresent(memory -> transferred.accept(memory.byteSize()));
    return reply;
  }

  /** Sends a request without waiting for the reply; see {@link NodeConnection#start}. */
  void start(Message.Request request, MemorySegment into, Consumer<Optional<IOException>> onEnd)
      throws IOException {
    connection().start(request, into, Deadline.after(STARTED_TIMEOUT), onEnd);
  }

  ShardAppend append(Message.Append request, MemorySegment bytes, Deadline deadline)
      throws IOException {
    var append = connection().append(request, bytes, deadline);
    transferred.accept(bytes.byteSize());
    return append;
  }

  /**
   * Gives the node the addresses of its peers, unless it has them. If that fails, the tasks that
   * need them report that a peer cannot be reached.
   */
  void introduce(StorageNodes.NodeSet nodes) throws InterruptedIOException {
    // A node that restarts forgets the addresses, and its connections are new then.
    var connection = List.copyOf(usable).stream().findFirst();
    if (connection.isEmpty() || connection.get().introducedVersion == nodes.version()) {
      return;
    }
    var addresses =
        nodes.clients().values().stream()
            .map(peer ->
                new Message.PeerAddress(
                    peer.node(),
                    peer.address.socket().getHostString(),
                    peer.address.socket().getPort()))
            .toList();
    try {
      var request = new Message.IntroducePeers(addresses);
      var _ = connection.get().query(request, Optional.empty(), Deadline.after(REQUEST_TIMEOUT));
      connection.get().introducedVersion = nodes.version();
    } catch (InterruptedIOException stopped) {
      throw stopped;
    } catch (IOException failure) {
      LOG.debug("{} has not taken the addresses of its peers", address, failure);
    }
  }

  /** Runs a task on the node. */
  <R extends DiskTask.Result> R run(
      DiskId disk,
      DiskTask<R> task,
      List<Message.Peer> peers,
      Optional<MemorySegment> output,
      Deadline deadline)
      throws IOException {
    if (query(new Message.RunTask(disk, task, peers), output, deadline)
            instanceof Message.TaskDone(var result)
        && task.resultType().isInstance(result)) {
      return task.resultType().cast(result);
    }
    throw new IOException(node() + ": the reply does not match the request");
  }

  /** Waits until the first attempt to connect has ended, and returns true if the node is up. */
  boolean awaitFirstAttempt() throws InterruptedException {
    return firstAttempt.await(FIRST_ATTEMPT_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS) && isUp();
  }

  private NodeConnection connection() throws DiskOfflineException {
    var now = List.copyOf(usable);
    if (now.isEmpty()) {
      throw new DiskOfflineException(address.node() + " is offline: " + lastFailure);
    }
    return now.get(Math.floorMod(nextConnection.getAndIncrement(), now.size()));
  }

  /** Maintains one connection: opens it, polls the node's status, and reconnects. */
  private void keepConnected() {
    try {
      do {
        try {
          useConnection();
        } catch (IOException failure) {
          reportFailure(failure);
        } catch (RuntimeException bug) {
          LOG.error("internal error on a connection to {}", address, bug);
        }
      } while (!closing.await(WATCH_INTERVAL.toNanos(), TimeUnit.NANOSECONDS));
    } catch (InterruptedException closed) {
      Thread.currentThread().interrupt();
    }
  }

  private void reportFailure(IOException failure) {
    var reason = Failures.describe(failure);
    if (!reason.equals(lastFailure) && closing.getCount() > 0) {
      LOG.warn("{} cannot be reached: {}", address, reason);
    }
    lastFailure = reason;
    activity.noteDemand();
    firstAttempt.countDown();
  }

  private void useConnection() throws IOException, InterruptedException {
    var connection = connect();
    try {
      handshake(connection);
      readStatus(connection);
      boolean first = !isUp();
      usable.add(connection);
      firstAttempt.countDown();
      if (first) {
        changedNanos = System.nanoTime();
        LOG.info("{} is online", address);
      }
      var nextIdlePoll = Deadline.after(idleInterval.get());
      while (closing.getCount() > 0) {
        connection.stayOpen(WATCH_INTERVAL);
        connection.watch.await(activity);
        boolean isUsed = connection.takeUse();
        connection.watch.dueIn(isUsed ? Duration.ZERO : Activity.PEER_INTERVAL);
        if (isUsed || nextIdlePoll.left().isZero()) {
          nextIdlePoll = Deadline.after(idleInterval.get());
          readStatus(connection);
        }
        connection.expireStarted();
      }
    } finally {
      if (usable.remove(connection) && !isUp()) {
        changedNanos = System.nanoTime();
      }
      connection.close();
      if (!isUp() && closing.getCount() > 0) {
        LOG.warn("{} is offline", address);
      }
    }
  }

  /**
   * Keeps the last address while the name server fails, which is safe because the node must prove
   * its key wherever it responds.
   */
  private InetSocketAddress resolve() throws IOException {
    try {
      lastResolved = Optional.of(HostNames.resolve(address.socket()));
      return lastResolved.orElseThrow();
    } catch (UnknownHostException unresolved) {
      return lastResolved.orElseThrow(() -> unresolved);
    }
  }

  private NodeConnection connect() throws IOException, InterruptedException {
    var socket = resolve();
    var tls = security.client(socket, address.node(), ProcessRole.STORAGE);
    var connection = new NodeConnection(address.node(), inFlightLimit);
    var connecting =
        new Bootstrap()
            .group(loops)
            .channel(NioSocketChannel.class)
            .option(ChannelOption.TCP_NODELAY, true)
            .option(
                ChannelOption.CONNECT_TIMEOUT_MILLIS,
                Math.toIntExact(FrameChannel.OPEN_TIMEOUT.toMillis()))
            .handler(
                new ChannelInitializer<Channel>() {
                  @Override
                  protected void initChannel(Channel channel) {
                    FrameChannel.install(channel, security, tls, connection);
                  }
                })
            .connect(socket);
    connecting.await();
    if (!connecting.isSuccess()) {
      throw new IOException(Failures.describe(connecting.cause()), connecting.cause());
    }
    try {
      connection.open().get(FrameChannel.OPEN_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS);
      return connection;
    } catch (ExecutionException refused) {
      throw new IOException(Failures.describe(refused.getCause()), refused.getCause());
    } catch (TimeoutException _) {
      connection.close();
      throw new IOException(
          "the connection was not authenticated in time, as when the machine hangs or its link loses large packets");
    }
  }

  private void handshake(NodeConnection connection) throws IOException {
    var reply =
        connection.query(
            new Message.Hello(cluster, caller),
            Optional.empty(),
            Deadline.after(FrameChannel.OPEN_TIMEOUT));
    if (!(reply instanceof Message.Welcome found)) {
      throw new IOException("unexpected reply to the handshake");
    }
    if (!found.cluster().equals(cluster) || !found.node().equals(address.node())) {
      throw new IOException(
          "the address belongs to " + found.node() + " of cluster " + found.cluster());
    }
    var disks =
        PeerLimits.limitDisks(
            found.disks(),
            disk -> new Message.ServedDisk(PeerLimits.limit(disk.location()), disk.deviceClass()));
    welcome = Optional.of(new Message.Welcome(cluster, found.node(), disks));
  }

  /** Returns the progress of rebuilds, if the node has offline disks without a known reason. */
  private static Map<DiskId, Integer> rebuilds(
      NodeConnection connection, Message.NodeStatus status) {
    if (status.disks().stream().noneMatch(disk -> disk.status().equals(DiskStatus.OFFLINE))) {
      return Map.of();
    }
    try {
      var reply =
          connection.query(
              new Message.ReadRebuilds(), Optional.empty(), Deadline.after(STATUS_TIMEOUT));
      return reply instanceof Message.Rebuilds(var percents) ? percents : Map.of();
    } catch (IOException _) {
      // The next poll finds a broken connection.
      return Map.of();
    }
  }

  /** Reads the status now, so that it shows the effect of a request. */
  void refreshStatus() throws IOException {
    readStatus(connection());
  }

  private static Message.Reply queryStatus(NodeConnection connection) throws IOException {
    if (!connection.hasEarlierRelease) {
      try {
        return connection.query(
            new Message.ReadFullStatus(), Optional.empty(), Deadline.after(STATUS_TIMEOUT));
      } catch (IOException failure) {
        if (!DiskErrors.isUnknownRequest(failure)) {
          throw failure;
        }
        connection.hasEarlierRelease = true;
      }
    }
    return connection.query(
        new Message.ReadStatus(), Optional.empty(), Deadline.after(STATUS_TIMEOUT));
  }

  /** Requests the node's status. A node that sends other data meanwhile counts as responsive. */
  private void readStatus(NodeConnection connection) throws IOException {
    int silences = 0;
    long beganNanos = System.nanoTime();
    while (true) {
      try {
        var reply = queryStatus(connection);
        if (!(reply instanceof Message.NodeStatus status)) {
          throw new IOException("unexpected reply to a status request");
        }
        roundTripNanos.accumulateAndGet(
            System.nanoTime() - beganNanos,
            (mean, last) -> mean == 0 ? last : (3 * mean + last) / 4);
        var rebuilds = rebuilds(connection, status);
        var before = conditions();
        diskStatuses =
            PeerLimits.limitDisks(status.disks(), disk -> limit(disk, rebuilds)).stream()
                .collect(
                    Collectors.toMap(
                        Message.ReportedDisk::disk, disk -> disk, (first, _) -> first));
        if (!conditions().equals(before)) {
          activity.noteDemand();
        }
        return;
      } catch (DiskTimeoutException silent) {
        long nanos = System.nanoTime() - connection.lastReceivedNanos();
        silences = nanos > STATUS_TIMEOUT.toNanos() ? silences + 1 : 0;
        if (silences == MAX_SILENCES) {
          throw silent;
        }
      }
    }
  }

  /**
   * Returns the conditions of the disks to whose changes workers must react. The free space also
   * changes through other programs.
   */
  private Set<List<?>> conditions() {
    return diskStatuses.values().stream()
        .<List<?>>map(disk ->
            List.of(
                disk.incarnation(),
                disk.status().state(),
                disk.status().fault(),
                disk.status().needsSpace(),
                disk.status().errors()))
        .collect(Collectors.toSet());
  }

  private static Message.ReportedDisk limit(
      Message.ReportedDisk disk, Map<DiskId, Integer> rebuilds) {
    var status =
        Optional.ofNullable(rebuilds.get(disk.disk()))
            .map(DiskStatus::rebuilding)
            .orElse(disk.status());
    return new Message.ReportedDisk(
        disk.disk(), disk.incarnation(), PeerLimits.limit(disk.drive()), PeerLimits.limit(status));
  }

  @Override
  public void close() {
    closing.countDown();
    keepers.forEach(Thread::interrupt);
    keepers.forEach(Uninterruptibly::join);
  }
}
