package ninebark.storagenode.wire;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.netty.channel.EventLoopGroup;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.Interruptibly;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.Uninterruptibly;
import ninebark.storagenode.background.Activity;
import ninebark.storagenode.task.DiskTask;
import ninebark.storagenode.task.PeerUnreachableException;
import ninebark.storagenode.task.Peers;
import ninebark.storagenode.trust.ClusterSecurity;

/**
 * The connections of a storage node to other storage nodes. A connection is opened when a task
 * needs it and closed a minute after the last, so an idle node polls no other node. Tasks only name
 * nodes, and the addresses come from gateways, so that no node can make another connect elsewhere.
 *
 * <p>These connections carry only background work. So the {@link InFlightLimit} of each is the
 * budget of its link: that is all that can be queued there in front of the bytes of clients.
 *
 * <p>Threads: safe for any number.
 */
final class PeerConnections implements AutoCloseable {
  private static final Duration IDLE_TIME = Duration.ofMinutes(1);
  private static final int MAX_PEERS = 1024;

  private final WireServer.Node self;
  private final ClusterSecurity security;
  private final EventLoopGroup loops;
  private final Counter sameAzBytes;
  private final Counter otherAzBytes;
  private final CountDownLatch closing = new CountDownLatch(1);

  /** The addresses that gateways have given, by the name of the node. */
  private final Map<String, InetSocketAddress> addresses = new ConcurrentHashMap<>();

  /** Guarded by this object, as are the fields of the entries. */
  private final Map<StorageNodes.Address, Entry> entries = new HashMap<>();

  private static final class Entry {
    final NodeClient client;
    int taskCount;
    long lastUseNanos;

    Entry(NodeClient client) {
      this.client = client;
    }
  }

  PeerConnections(
      WireServer.Node self, ClusterSecurity security, EventLoopGroup loops, MeterRegistry meters) {
    this.self = self;
    this.security = security;
    this.loops = loops;
    sameAzBytes = counter(meters, "same");
    otherAzBytes = counter(meters, "other");
  }

  private static Counter counter(MeterRegistry meters, String az) {
    return Counter.builder("ninebark.node.peer.bytes")
        .description(
            "Bytes that the tasks of this node have read from other nodes or written there")
        .tag("peer_az", az)
        .register(meters);
  }

  void introduce(List<Message.PeerAddress> peers) {
    for (var peer : peers) {
      addresses.put(peer.node(), InetSocketAddress.createUnresolved(peer.host(), peer.port()));
    }
  }

  /** Returns the peers of one task; they stay connected until the result is closed. */
  OfTask forTask(List<Message.Peer> peers) {
    return new OfTask(peers);
  }

  private boolean isInOtherAz(Message.Peer peer) {
    return !peer.az().equals(self.locations().getFirst().az());
  }

  private synchronized Entry acquire(Message.Peer peer) throws PeerUnreachableException {
    if (!addresses.containsKey(peer.node())) {
      throw new PeerUnreachableException(
          "no gateway has given %s the address of node '%s'".formatted(self.name(), peer.node()));
    }
    var address = new StorageNodes.Address(peer.node(), addresses.get(peer.node()));
    if (!entries.containsKey(address)) {
      if (entries.size() >= MAX_PEERS || closing.getCount() == 0) {
        throw new PeerUnreachableException("no further connection can be opened, to " + address);
      }
      var bytes = isInOtherAz(peer) ? otherAzBytes : sameAzBytes;
      var client =
          new NodeClient(
              address,
              self.cluster(),
              self.name(),
              security,
              1,
              loops,
              () -> StorageNodes.idleInterval(MAX_PEERS),
              count -> bytes.increment((double) count));
      client.start(Activity.constant());
      entries.put(address, new Entry(client));
      Thread.ofVirtual().name("expire-" + peer.node()).start(() -> closeWhenIdle(client));
    }
    var entry = entries.get(address);
    entry.taskCount++;
    return entry;
  }

  private synchronized void release(Entry entry) {
    entry.taskCount--;
    entry.lastUseNanos = System.nanoTime();
  }

  private void closeWhenIdle(NodeClient client) {
    long nanos = IDLE_TIME.toNanos() / 2;
    while (!Uninterruptibly.await(() -> closing.await(nanos, TimeUnit.NANOSECONDS))) {
      if (removeIfIdle(client.address())) {
        client.close();
        return;
      }
    }
  }

  private synchronized boolean removeIfIdle(StorageNodes.Address address) {
    var entry = entries.get(address);
    return entry.taskCount == 0
        && System.nanoTime() - entry.lastUseNanos >= IDLE_TIME.toNanos()
        && entries.remove(address, entry);
  }

  @Override
  public void close() {
    List<Entry> open;
    synchronized (this) {
      closing.countDown();
      open = List.copyOf(entries.values());
    }
    open.forEach(entry -> entry.client.close());
  }

  /** The peers that a request names. */
  final class OfTask implements Peers, AutoCloseable {
    private final Map<DiskId, Message.Peer> byDisk = new HashMap<>();
    private final Queue<Entry> acquired = new ConcurrentLinkedQueue<>();

    private OfTask(List<Message.Peer> peers) {
      for (var peer : peers) {
        if (!peer.node().equals(self.name())) {
          peer.disks().forEach(disk -> byDisk.put(disk, peer));
        }
      }
    }

    @Override
    public Optional<Place> place(DiskId disk) {
      return Optional.ofNullable(byDisk.get(disk))
          .map(peer -> new Place(peer.node(), peer.az(), isInOtherAz(peer)));
    }

    @Override
    public ShardDisk disk(DiskId id) throws IOException {
      return new RemoteDisk(id, client(id));
    }

    @Override
    public <R extends DiskTask.Result> R run(
        DiskId disk, DiskTask.ForPeer<R> task, MemorySegment output, Deadline deadline)
        throws IOException {
      var needed = task.otherDisks().stream().map(byDisk::get).distinct().toList();
      return client(disk).run(disk, task, needed, Optional.of(output), deadline);
    }

    private NodeClient client(DiskId disk) throws IOException {
      var entry = acquire(byDisk.get(disk));
      acquired.add(entry);
      var client = entry.client;
      try {
        if (client.awaitFirstAttempt()) {
          return client;
        }
      } catch (InterruptedException _) {
        throw Interruptibly.failure("interrupted while connecting to " + client.address());
      }
      throw new PeerUnreachableException(
          client.address() + " cannot be reached: " + client.lastFailure());
    }

    @Override
    public void close() {
      acquired.forEach(PeerConnections.this::release);
    }
  }
}
