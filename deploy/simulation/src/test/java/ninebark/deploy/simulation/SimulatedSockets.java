package ninebark.deploy.simulation;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.NoRouteToHostException;
import java.net.ProtocolFamily;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketAddress;
import java.net.SocketOption;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.channels.AlreadyBoundException;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.DatagramChannel;
import java.nio.channels.Pipe;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.channels.spi.AbstractSelectableChannel;
import java.nio.channels.spi.AbstractSelectionKey;
import java.nio.channels.spi.AbstractSelector;
import java.nio.channels.spi.SelectorProvider;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;

/**
 * Sockets between simulated hosts, behind the JDK's own interfaces: Netty runs on them unchanged.
 * They have small buffers, so that senders often wait, and deliver bytes in pieces of random
 * length. An interrupted network delays bytes; a killed process resets its connections.
 */
public final class SimulatedSockets extends SelectorProvider {
  private static final int BUFFER_BYTES = 64 * 1024;

  /** Time until lost bytes are sent again. */
  private static final Duration RETRANSMISSION = Duration.ofMillis(300);

  private static Network network;

  static Network network() {
    return network;
  }

  /** Replaces the JDK's sockets by those of a network. */
  static void use(Network simulated) {
    network = simulated;
  }

  /** A channel that a selector can observe. */
  private interface Observed {
    int readyOperations();

    Observer observer();
  }

  /** The selector of a channel, if it has one. */
  private static final class Observer {
    private Optional<Keys> selector = Optional.empty();

    void changed() {
      selector.ifPresent(Keys::changed);
    }
  }

  private static final class Key extends AbstractSelectionKey {
    private final AbstractSelectableChannel channel;
    private final Keys selector;
    private final int number;
    private int interest;
    private int ready;

    Key(AbstractSelectableChannel channel, Keys selector, int interest) {
      this.channel = channel;
      this.selector = selector;
      this.interest = interest;
      number = selector.keyCount++;
      ((Observed) channel).observer().selector = Optional.of(selector);
    }

    private int readyNow() {
      return ((Observed) channel).readyOperations() & interest;
    }

    @Override
    public AbstractSelectableChannel channel() {
      return channel;
    }

    @Override
    public Selector selector() {
      return selector;
    }

    @Override
    public int interestOps() {
      return interest;
    }

    @Override
    public SelectionKey interestOps(int operations) {
      interest = operations;
      return this;
    }

    @Override
    public int readyOps() {
      return ready;
    }

    /** Keys have identities of their own: those of the JDK are all equal in a simulation. */
    @Override
    public int hashCode() {
      return number;
    }

    @Override
    public boolean equals(Object other) {
      return this == other;
    }
  }

  private static final class Keys extends AbstractSelector {
    private final Set<SelectionKey> keys = new LinkedHashSet<>();
    private final Set<SelectionKey> selected = new LinkedHashSet<>();
    private Optional<Thread> waiting = Optional.empty();
    private boolean isWoken;
    private int keyCount;
    private long polledNanos = -1;

    Keys(SelectorProvider provider) {
      super(provider);
    }

    @Override
    protected void implCloseSelector() {
      for (var key : List.copyOf(keys)) {
        deregister((Key) key);
      }
      keys.clear();
      wakeup();
    }

    @Override
    protected SelectionKey register(
        AbstractSelectableChannel channel, int operations, Object with) {
      var key = new Key(channel, this, operations);
      key.attach(with);
      keys.add(key);
      return key;
    }

    @Override
    public Set<SelectionKey> keys() {
      return keys;
    }

    @Override
    public Set<SelectionKey> selectedKeys() {
      return selected;
    }

    private int collect() {
      var cancelled = cancelledKeys();
      if (!cancelled.isEmpty()) {
        for (var key : List.copyOf(keys)) {
          if (cancelled.remove(key)) {
            keys.remove(key);
            selected.remove(key);
            deregister((Key) key);
          }
        }
      }
      int count = 0;
      for (var any : keys) {
        var key = (Key) any;
        int ready = key.isValid() ? key.readyNow() : 0;
        if (ready != 0) {
          key.ready = ready;
          selected.add(key);
          count++;
        }
      }
      return count;
    }

    /**
     * Netty calls this again and again while its next timer is due within a millisecond. Time
     * passes only between the steps of threads, so such a thread must let others run.
     */
    @Override
    public int selectNow() {
      if (polledNanos == network.scheduler().nanoTime()) {
        Thread.yield();
      }
      polledNanos = network.scheduler().nanoTime();
      isWoken = false;
      return collect();
    }

    @Override
    public int select() {
      return select(0);
    }

    @Override
    public int select(long timeoutMillis) {
      var scheduler = network.scheduler();
      long end =
          timeoutMillis == 0
              ? Long.MAX_VALUE
              : scheduler.nanoTime() + Duration.ofMillis(timeoutMillis).toNanos();
      waiting = Optional.of(Thread.currentThread());
      int count = collect();
      while (count == 0
          && !isWoken
          && !Thread.currentThread().isInterrupted()
          && scheduler.nanoTime() < end) {
        LockSupport.parkNanos(this, end - scheduler.nanoTime());
        count = collect();
      }
      waiting = Optional.empty();
      isWoken = false;
      return count;
    }

    @Override
    public Selector wakeup() {
      isWoken = true;
      changed();
      return this;
    }

    void changed() {
      waiting.ifPresent(LockSupport::unpark);
    }
  }

  /** A listening port of a process. */
  static final class Listener extends ServerSocketChannel implements Observed {
    private final Network.Host host = network.current();
    private final SimulatedProcess process = host.process();
    private final Observer observer = new Observer();
    private final ArrayDeque<End> backlog = new ArrayDeque<>();
    private Optional<InetSocketAddress> address = Optional.empty();

    /** Handles each connection on a thread of its own, instead of a selector. */
    private Optional<Consumer<Stream>> handler = Optional.empty();

    Listener(SelectorProvider provider) {
      super(provider);
    }

    @Override
    public int readyOperations() {
      return backlog.isEmpty() ? 0 : SelectionKey.OP_ACCEPT;
    }

    @Override
    public Observer observer() {
      return observer;
    }

    @Override
    public ServerSocketChannel bind(SocketAddress local, int limit) {
      if (address.isPresent()) {
        throw new AlreadyBoundException();
      }
      var wanted = (InetSocketAddress) local;
      boolean isLoopback = host.isOwnLoopback(wanted);
      address =
          Optional.of(isLoopback ? wanted : new InetSocketAddress(host.address, wanted.getPort()));
      host.listeners.put(address.get().getPort(), this);
      return this;
    }

    void connect(End end) {
      if (handler.isPresent()) {
        var _ = process.start("connection", () -> handler.get().accept(new Stream(end)));
      } else {
        backlog.add(end);
        observer.changed();
      }
    }

    @Override
    public SocketChannel accept() {
      return backlog.poll();
    }

    @Override
    public SocketAddress getLocalAddress() {
      return address.orElse(null);
    }

    @Override
    public <T> ServerSocketChannel setOption(SocketOption<T> option, T value) {
      return this;
    }

    @Override
    public <T> T getOption(SocketOption<T> option) {
      throw new UnsupportedOperationException(option.name());
    }

    @Override
    public Set<SocketOption<?>> supportedOptions() {
      return Set.of();
    }

    @Override
    public ServerSocket socket() {
      try {
        return new ServerSocket() {
          @Override
          public boolean isBound() {
            return address.isPresent();
          }

          @Override
          public SocketAddress getLocalSocketAddress() {
            return getLocalAddress();
          }

          @Override
          public void setReuseAddress(boolean on) {
            // Ports of killed processes are free at once.
          }
        };
      } catch (IOException impossible) {
        throw new IllegalStateException(impossible);
      }
    }

    @Override
    protected void implCloseSelectableChannel() {
      address.ifPresent(bound -> host.listeners.remove(bound.getPort(), this));
      backlog.forEach(End::reset);
    }

    @Override
    protected void implConfigureBlocking(boolean isBlocking) {
      // Only selectors are used.
    }
  }

  /** One end of a connection. */
  static final class End extends SocketChannel implements Observed {
    private final Network.Host host;
    private final SimulatedProcess process;
    private final Observer observer = new Observer();
    private Optional<End> peer = Optional.empty();
    private Optional<InetSocketAddress> local = Optional.empty();
    private Optional<InetSocketAddress> remote = Optional.empty();
    private Optional<Thread> waiting = Optional.empty();

    /** Arrived bytes. */
    private final ArrayDeque<ByteBuffer> received = new ArrayDeque<>();

    /** Events at this end that are on their way, in their order. */
    private final ArrayDeque<Runnable> underWay = new ArrayDeque<>();

    /** Bytes sent to this end and not read by it. */
    private int unreadBytes;

    private boolean isConnectionPending;
    private Optional<IOException> failure = Optional.empty();
    private boolean isInputEnded;
    private boolean isInputShut;
    private boolean isOutputShut;

    End(SelectorProvider provider, Network.Host host) {
      super(provider);
      this.host = host;
      process = host.process();
      host.sockets.add(this);
    }

    @Override
    public int readyOperations() {
      if (isConnectionPending) {
        return peer.isPresent() || failure.isPresent() ? SelectionKey.OP_CONNECT : 0;
      }
      if (failure.isPresent()) {
        return SelectionKey.OP_READ | SelectionKey.OP_WRITE;
      }
      int ready = !received.isEmpty() || isInputEnded ? SelectionKey.OP_READ : 0;
      return room() > 0 ? ready | SelectionKey.OP_WRITE : ready;
    }

    @Override
    public Observer observer() {
      return observer;
    }

    private int room() {
      return peer.map(other -> BUFFER_BYTES - other.unreadBytes).orElse(0);
    }

    /** Lets something happen at this end after the latency of the network. */
    private void arrive(Network.Host from, Runnable event) {
      underWay.add(event);
      network.scheduler().after(network.latency(), () -> arriveNext(from));
    }

    private void arriveNext(Network.Host from) {
      if (!network.connects(from, host)) {
        network.scheduler().after(RETRANSMISSION, () -> arriveNext(from));
      } else if (process.isAlive() && !underWay.isEmpty()) {
        underWay.remove().run();
        changed();
      }
    }

    private void changed() {
      observer.changed();
      waiting.ifPresent(LockSupport::unpark);
    }

    void reset() {
      peer.ifPresent(other -> other.arrive(host, () -> other.fail("connection reset")));
    }

    private void fail(String message) {
      failure = Optional.of(new IOException(message));
      received.clear();
    }

    @Override
    public boolean connect(SocketAddress to) throws IOException {
      var target = (InetSocketAddress) to;
      var server =
          network
              .host(host.isOwnLoopback(target) ? host.address : target.getAddress())
              .orElseThrow(() -> new NoRouteToHostException(to.toString()));
      isConnectionPending = true;
      remote = Optional.of(target);
      local = Optional.of(new InetSocketAddress(host.address, network.nextPort()));
      var scheduler = network.scheduler();
      scheduler.after(network.latency(), () -> requestConnection(server, target.getPort()));
      return false;
    }

    private void requestConnection(Network.Host server, int port) {
      if (!isOpen()) {
        return;
      }
      if (!network.connects(host, server)) {
        network.scheduler().after(RETRANSMISSION, () -> requestConnection(server, port));
        return;
      }
      var listener = Optional.ofNullable(server.listeners.get(port));
      if (listener.filter(one -> one.process.isAlive()).isEmpty()) {
        arrive(server, () -> failure = Optional.of(new ConnectException("connection refused")));
        return;
      }
      var accepted = new End(provider(), server);
      accepted.peer = Optional.of(this);
      accepted.local = remote;
      accepted.remote = local;
      listener.get().connect(accepted);
      arrive(server, () -> peer = Optional.of(accepted));
    }

    @Override
    public boolean finishConnect() throws IOException {
      if (failure.isPresent()) {
        throw failure.get();
      }
      isConnectionPending = peer.isEmpty();
      return !isConnectionPending;
    }

    @Override
    public int read(ByteBuffer into) throws IOException {
      if (!isOpen()) {
        throw new ClosedChannelException();
      }
      if (failure.isPresent()) {
        throw failure.get();
      }
      if (received.isEmpty()) {
        return isInputEnded || isInputShut ? -1 : 0;
      }
      int count = 0;
      while (!received.isEmpty() && into.hasRemaining()) {
        var next = received.element();
        int length = Math.min(next.remaining(), into.remaining());
        into.put(next.slice(next.position(), length));
        next.position(next.position() + length);
        count += length;
        if (!next.hasRemaining()) {
          received.remove();
        }
      }
      unreadBytes -= count;
      peer.ifPresent(End::changed);
      return count;
    }

    @Override
    public long read(ByteBuffer[] into, int offset, int count) throws IOException {
      long total = 0;
      for (int at = offset; at < offset + count; at++) {
        int length = read(into[at]);
        if (length < 0) {
          return total == 0 ? -1 : total;
        }
        total += length;
        if (into[at].hasRemaining()) {
          break;
        }
      }
      return total;
    }

    @Override
    public int write(ByteBuffer from) throws IOException {
      if (!isOpen() || isOutputShut) {
        throw new ClosedChannelException();
      }
      if (failure.isPresent()) {
        throw failure.get();
      }
      int count = Math.min(room(), from.remaining());
      var other = peer.orElseThrow(() -> new ConnectException("not connected"));
      other.unreadBytes += count;
      for (int left = count; left > 0; ) {
        int length = Math.min(left, 1 + network.scheduler().random().nextInt(BUFFER_BYTES));
        var piece = new byte[length];
        from.get(piece);
        left -= length;
        other.arrive(host, () -> other.received.add(ByteBuffer.wrap(piece)));
      }
      return count;
    }

    @Override
    public long write(ByteBuffer[] from, int offset, int count) throws IOException {
      long total = 0;
      for (int at = offset; at < offset + count; at++) {
        total += write(from[at]);
        if (from[at].hasRemaining()) {
          break;
        }
      }
      return total;
    }

    /** Waits until one of these operations is possible. */
    private void await(int operations, long endNanos) throws IOException {
      waiting = Optional.of(Thread.currentThread());
      while ((readyOperations() & operations) == 0) {
        long left = endNanos - network.scheduler().nanoTime();
        if (left <= 0) {
          throw new SocketTimeoutException("no response from " + remote.orElseThrow());
        }
        if (Thread.currentThread().isInterrupted()) {
          throw new InterruptedIOException("interrupted while waiting for " + remote.orElseThrow());
        }
        LockSupport.parkNanos(this, left);
      }
      waiting = Optional.empty();
    }

    @Override
    public SocketChannel shutdownInput() {
      isInputShut = true;
      return this;
    }

    @Override
    public SocketChannel shutdownOutput() {
      if (!isOutputShut) {
        isOutputShut = true;
        peer.ifPresent(other -> other.arrive(host, () -> other.isInputEnded = true));
      }
      return this;
    }

    @Override
    protected void implCloseSelectableChannel() {
      host.sockets.remove(this);
      if (unreadBytes > 0) {
        reset();
      } else {
        var _ = shutdownOutput();
      }
    }

    @Override
    protected void implConfigureBlocking(boolean isBlocking) {
      // Blocking clients wait with a timeout.
    }

    @Override
    public SocketChannel bind(SocketAddress address) {
      throw new UnsupportedOperationException("sockets of clients have any port");
    }

    @Override
    public boolean isConnected() {
      return peer.isPresent() && !isConnectionPending;
    }

    @Override
    public boolean isConnectionPending() {
      return isConnectionPending;
    }

    @Override
    public SocketAddress getRemoteAddress() {
      return remote.orElse(null);
    }

    @Override
    public SocketAddress getLocalAddress() {
      return local.orElse(null);
    }

    @Override
    public <T> SocketChannel setOption(SocketOption<T> option, T value) {
      return this;
    }

    @Override
    public <T> T getOption(SocketOption<T> option) {
      throw new UnsupportedOperationException(option.name());
    }

    @Override
    public Set<SocketOption<?>> supportedOptions() {
      return Set.of();
    }

    @Override
    public Socket socket() {
      return new SocketView(this);
    }
  }

  /** Options of a socket that Netty asks for. */
  private static final class SocketView extends Socket {
    private final End end;

    SocketView(End end) {
      this.end = end;
    }

    @Override
    public void setTcpNoDelay(boolean on) {
      // Bytes are always sent at once.
    }

    @Override
    public int getSendBufferSize() {
      return BUFFER_BYTES;
    }

    @Override
    public int getSoLinger() {
      return -1;
    }

    @Override
    public boolean isInputShutdown() {
      return end.isInputShut;
    }

    @Override
    public boolean isOutputShutdown() {
      return end.isOutputShut;
    }

    @Override
    public SocketAddress getLocalSocketAddress() {
      return end.getLocalAddress();
    }

    @Override
    public SocketAddress getRemoteSocketAddress() {
      return end.getRemoteAddress();
    }
  }

  /** Listens at a port of the current host. Each connection has a thread of its own. */
  static void listen(int port, Consumer<Stream> handler) {
    var listener = new Listener(new SimulatedSockets());
    var _ = listener.bind(new InetSocketAddress(port), 0);
    listener.handler = Optional.of(handler);
  }

  /** Opens a connection and waits for it. */
  static Stream connect(InetSocketAddress to, Duration timeout) throws IOException {
    var end = new End(new SimulatedSockets(), network.current());
    var _ = end.connect(to);
    end.await(SelectionKey.OP_CONNECT, network.scheduler().nanoTime() + timeout.toNanos());
    var _ = end.finishConnect();
    return new Stream(end);
  }

  /** A connection for plain blocking code. */
  static final class Stream implements AutoCloseable {
    private final End end;

    private Stream(End end) {
      this.end = end;
    }

    /** Sends bytes. Returns false if the other side responds before it has taken all. */
    boolean write(ByteBuffer bytes, long endNanos) throws IOException {
      while (bytes.hasRemaining()) {
        end.await(SelectionKey.OP_WRITE | SelectionKey.OP_READ, endNanos);
        if (end.write(bytes) == 0) {
          return false;
        }
      }
      return true;
    }

    /** Reads some bytes; returns -1 at the end. */
    int read(ByteBuffer into, long endNanos) throws IOException {
      end.await(SelectionKey.OP_READ, endNanos);
      return end.read(into);
    }

    @Override
    public void close() throws IOException {
      end.close();
    }
  }

  @Override
  public AbstractSelector openSelector() {
    return new Keys(this);
  }

  @Override
  public ServerSocketChannel openServerSocketChannel() {
    return new Listener(this);
  }

  @Override
  public SocketChannel openSocketChannel() {
    return new End(this, network.current());
  }

  @Override
  public DatagramChannel openDatagramChannel() {
    throw new UnsupportedOperationException("datagrams are not simulated");
  }

  @Override
  public DatagramChannel openDatagramChannel(ProtocolFamily family) {
    throw new UnsupportedOperationException("datagrams are not simulated");
  }

  @Override
  public Pipe openPipe() {
    throw new UnsupportedOperationException("pipes are not simulated");
  }
}
