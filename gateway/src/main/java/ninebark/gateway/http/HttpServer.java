package ninebark.gateway.http;

import com.sun.management.UnixOperatingSystemMXBean;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.nio.NioIoHandler;
import io.netty.util.NetUtil;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Stream;
import ninebark.storagenode.background.Activity;
import ninebark.storagenode.failure.Failures;

/** An HTTP listener and its connections. Threads: safe. */
public final class HttpServer {
  /**
   * Unsent response bytes per connection above which writers wait. Zero-copy writes do not count.
   */
  private static final int HIGH_WATER_BYTES = 128 * 1024;

  /**
   * The lowest accepted transfer rate, so that slow clients do not hold connections for ever. A
   * slower upload is refused after one idle timeout; a response that is read more slowly is cut
   * off.
   */
  static final long MIN_BYTES_PER_SECOND = 1024;

  /**
   * The most connections beyond the limit that get a 503 response at one time. Others are closed
   * without one.
   */
  private static final int MAX_REJECTED = 256;

  /**
   * Fraction of all connections that is closed at once when they run out, because the search for
   * idle ones examines all of them.
   */
  private static final int CLOSED_IDLE_PART = 100;

  private static final long CHECK_MILLIS = 250;

  /** The time after which a renewed certificate is noticed while there are requests. */
  private static final Duration RELOAD_INTERVAL = Duration.ofSeconds(5);

  /** Decision about a new connection. */
  enum Admission {
    ADMITTED,
    REJECTED,
    CLOSED
  }

  private final HttpConfig config;
  private final int maxConnections;
  private final HttpService service;
  private final ClientMemory memory;
  private final CpuShares cpuShares = new CpuShares(Runtime.getRuntime().availableProcessors());
  private final TrustedProxies proxies;
  private final Optional<ServerCertificates> certificates;
  private final EventLoopGroup acceptor;
  private final EventLoopGroup loops;
  private final ScheduledThreadPoolExecutor clock;
  private final Set<Connection> connections = ConcurrentHashMap.newKeySet();
  private final Set<Connection> rejected = ConcurrentHashMap.newKeySet();
  private final Set<EventLoop> startedLoops = ConcurrentHashMap.newKeySet();
  private final AtomicInteger serving = new AtomicInteger();
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition idle = lock.newCondition();
  private final Channel listener;
  private final AtomicBoolean isCheckScheduled = new AtomicBoolean();

  /** The check at the first deadline, while no request is served. Used by the clock. */
  private Optional<Future<?>> lateCheck = Optional.empty();

  private long reloadedNanos = System.nanoTime();
  private volatile boolean draining;
  private volatile boolean keepsConnections = true;

  // The periodic check ends with the clock; its future is not needed.
  @SuppressWarnings("FutureReturnValueIgnored")
  private HttpServer(
      String name,
      InetSocketAddress listen,
      HttpConfig config,
      ClientMemory memory,
      Optional<ServerCertificates> certificates,
      HttpService service)
      throws IOException {
    this.config = config;
    this.certificates = certificates;
    this.maxConnections = maxConnections(config);
    this.memory = memory;
    this.proxies = new TrustedProxies(config.trustedProxies());
    this.service = service;
    var factory = NioIoHandler.newFactory();
    int threads = Runtime.getRuntime().availableProcessors();
    this.acceptor =
        new MultiThreadIoEventLoopGroup(
            1, new DefaultThreadFactory(name + "-accept", true), factory);
    this.loops =
        new MultiThreadIoEventLoopGroup(
            threads, new DefaultThreadFactory(name + "-loop", true), factory);
    this.clock =
        new ScheduledThreadPoolExecutor(1, new DefaultThreadFactory(name + "-clock", true));
    clock.setRemoveOnCancelPolicy(true);
    var bootstrap =
        new ServerBootstrap()
            .group(acceptor, loops)
            .channelFactory(ClientChannel.Listener::new)
            .handler(new AcceptLimit())
            .option(ChannelOption.SO_BACKLOG, 1024)
            .option(ChannelOption.SO_REUSEADDR, true)
            .childOption(ChannelOption.TCP_NODELAY, true)
            // While threads of requests still hold buffers, Netty's default allocator requests each
            // new one from the system.
            .childOption(ChannelOption.ALLOCATOR, PooledByteBufAllocator.DEFAULT)
            .childOption(ChannelOption.ALLOW_HALF_CLOSURE, true)
            .childOption(
                ChannelOption.WRITE_BUFFER_WATER_MARK,
                new WriteBufferWaterMark(HIGH_WATER_BYTES / 2, HIGH_WATER_BYTES))
            .childHandler(
                new ChannelInitializer<Channel>() {
                  @Override
                  protected void initChannel(Channel channel) {
                    prepare(channel);
                  }
                });
    var bound = bootstrap.bind(listen.getHostString(), listen.getPort()).awaitUninterruptibly();
    if (!bound.isSuccess()) {
      stopThreads();
      throw new IOException(
          "cannot listen on "
              + NetUtil.toSocketAddressString(listen)
              + ": "
              + Failures.describe(bound.cause()),
          bound.cause());
    }
    this.listener = bound.channel();
    lengthenSleep(listener.eventLoop());
    long checkSeconds = Activity.CHECK_INTERVAL.toSeconds();
    certificates.ifPresent(each ->
        clock.scheduleWithFixedDelay(each::reload, checkSeconds, checkSeconds, TimeUnit.SECONDS));
  }

  /**
   * Binds the address and starts to serve.
   *
   * @param name prefix of the thread names
   * @param listen port 0 chooses a free port
   * @param memory accounting of client memory, shared with other listeners
   * @param certificates for HTTPS; empty for plain HTTP
   */
  public static HttpServer start(
      String name,
      InetSocketAddress listen,
      HttpConfig config,
      ClientMemory memory,
      Optional<ServerCertificates> certificates,
      HttpService service)
      throws IOException {
    return new HttpServer(name, listen, config, memory, certificates, service);
  }

  /** Returns the bound address, with the actual port. */
  public InetSocketAddress address() {
    return (InetSocketAddress) listener.localAddress();
  }

  public int connectionCount() {
    return connections.size();
  }

  /** Returns the number of rejected connections that are still open. */
  int rejectedCount() {
    return rejected.size();
  }

  /**
   * Stops accepting connections and waits until current requests and their responses are complete,
   * at most for the grace period. Then closes all connections.
   */
  public void close(Duration grace) {
    endKeepAlive();
    draining = true;
    listener.close().awaitUninterruptibly();
    connections.forEach(Connection::drain);
    lock.lock();
    try {
      long remainingNanos = grace.toNanos();
      while (serving.get() > 0 && remainingNanos > 0) {
        remainingNanos = idle.awaitNanos(remainingNanos);
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    } finally {
      lock.unlock();
    }
    stopThreads();
  }

  private void stopThreads() {
    clock.shutdownNow();
    var accepting = acceptor.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    var looping = loops.shutdownGracefully(50, 2000, TimeUnit.MILLISECONDS);
    accepting.awaitUninterruptibly();
    looping.awaitUninterruptibly();
  }

  private void prepare(Channel channel) {
    lengthenSleep(channel.eventLoop());
    if (proxies.contains(channel.remoteAddress())) {
      channel.pipeline().addLast(new ProxyProtocolDecoder());
    }
    certificates.ifPresent(each -> channel.pipeline().addLast(new TlsDetector(each)));
    channel.pipeline().addLast(new Connection(this));
  }

  /** An event loop sleeps until its next scheduled task, but only for a second if it has none. */
  private void lengthenSleep(EventLoop loop) {
    if (startedLoops.add(loop)) {
      var _ = loop.scheduleWithFixedDelay(() -> {}, 1, 1, TimeUnit.DAYS);
    }
  }

  /** Has the deadlines checked soon, as a connection must ask whenever it changes its own. */
  void scheduleCheck() {
    if (!isCheckScheduled.get() && !isCheckScheduled.getAndSet(true)) {
      try {
        var _ = clock.schedule(this::check, CHECK_MILLIS, TimeUnit.MILLISECONDS);
      } catch (RejectedExecutionException _) {
        // The listener is closing all connections.
      }
    }
  }

  private void check() {
    isCheckScheduled.set(false);
    lateCheck.ifPresent(planned -> planned.cancel(false));
    long now = System.nanoTime();
    Stream.concat(connections.stream(), rejected.stream())
        .mapToLong(connection -> connection.check(now))
        .min()
        .ifPresent(nanos ->
            lateCheck =
                Optional.of(clock.schedule(this::scheduleCheck, nanos, TimeUnit.NANOSECONDS)));
    if (System.nanoTime() - reloadedNanos >= RELOAD_INTERVAL.toNanos()) {
      reloadedNanos = System.nanoTime();
      certificates.ifPresent(ServerCertificates::reload);
    }
  }

  HttpConfig config() {
    return config;
  }

  ClientMemory memory() {
    return memory;
  }

  CpuShares cpuShares() {
    return cpuShares;
  }

  TrustedProxies proxies() {
    return proxies;
  }

  HttpService service() {
    return service;
  }

  /** Returns true if the listener serves HTTPS. */
  boolean isEncrypted() {
    return certificates.isPresent();
  }

  /** Makes each further response the last of its connection, and says so to the client. */
  public void endKeepAlive() {
    keepsConnections = false;
  }

  boolean keepsConnections() {
    return keepsConnections;
  }

  boolean isDraining() {
    return draining;
  }

  /** Decides whether a new connection is served, rejected with a response, or closed at once. */
  Admission admit(Connection connection) {
    if (connections.size() >= maxConnections) {
      closeIdle();
    }
    if (connections.size() < maxConnections) {
      connections.add(connection);
      return Admission.ADMITTED;
    }
    if (rejected.size() < MAX_REJECTED) {
      rejected.add(connection);
      return Admission.REJECTED;
    }
    return Admission.CLOSED;
  }

  /**
   * Stops accepting while too many sockets are open, until event loops have closed some. New
   * connections wait in the system's backlog; without this limit the process would run out of file
   * descriptors.
   */
  private final class AcceptLimit extends ChannelInboundHandlerAdapter {
    private final int maxOpen = maxConnections + 2 * MAX_REJECTED;
    private final AtomicInteger open = new AtomicInteger();

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
      var listener = ctx.channel().config();
      if (open.incrementAndGet() >= maxOpen) {
        listener.setAutoRead(false);
      }
      ((Channel) message)
          .closeFuture()
          .addListener(closed -> {
            if (open.decrementAndGet() < maxOpen && !listener.isAutoRead()) {
              listener.setAutoRead(true);
            }
          });
      if (open.get() < maxOpen && !listener.isAutoRead()) {
        listener.setAutoRead(true);
      }
      ctx.fireChannelRead(message);
    }
  }

  /**
   * Returns the limit of connections: half of the process' file descriptors stay free for other
   * uses.
   */
  private static int maxConnections(HttpConfig config) {
    return ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
        ? (int) Math.min(config.maxConnections(), unix.getMaxFileDescriptorCount() / 2)
        : config.maxConnections();
  }

  /**
   * Closes the connections that have waited longest for a request, first those that never sent one.
   */
  private void closeIdle() {
    var idle = new ArrayList<Idle>();
    for (var connection : connections) {
      connection
          .idleSinceNanos()
          .ifPresent(since -> idle.add(new Idle(connection, connection.wasServed(), since)));
    }
    idle.sort(Comparator.comparing(Idle::wasServed).thenComparing(Idle::compareSince));
    for (var each :
        idle.subList(0, Math.min(idle.size(), 1 + connections.size() / CLOSED_IDLE_PART))) {
      connections.remove(each.connection);
      each.connection.closeIdle();
    }
  }

  private record Idle(Connection connection, boolean wasServed, long sinceNanos) {
    static int compareSince(Idle one, Idle other) {
      return Long.signum(one.sinceNanos - other.sinceNanos);
    }
  }

  /** Continues to check the deadlines of a connection that was idle, and is not any more. */
  void keep(Connection connection) {
    connections.add(connection);
    scheduleCheck();
  }

  void closed(Connection connection) {
    connections.remove(connection);
    rejected.remove(connection);
  }

  void serve(Exchange exchange) {
    serving.incrementAndGet();
    Thread.ofVirtual().start(() -> exchange.budget().run(() -> service.serve(exchange)));
  }

  void requestDone() {
    if (serving.decrementAndGet() == 0 && draining) {
      lock.lock();
      try {
        idle.signalAll();
      } finally {
        lock.unlock();
      }
    }
  }
}
