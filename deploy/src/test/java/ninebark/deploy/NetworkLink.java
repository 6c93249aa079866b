package ninebark.deploy;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntConsumer;
import ninebark.storagenode.fixture.Pace;
import ninebark.storagenode.fixture.Waiting;

/** Passes connections on to a server until it is cut. Threads: safe. */
final class NetworkLink implements AutoCloseable {
  private final ServerSocket listener;
  private volatile URI server;
  private final Set<Socket> open = ConcurrentHashMap.newKeySet();
  private volatile long maxRequestBytes = Long.MAX_VALUE;
  private volatile boolean hasStalled;
  private volatile boolean isCut;
  private volatile Duration delay = Duration.ZERO;

  NetworkLink(URI server) throws IOException {
    this(server, 0);
  }

  NetworkLink(URI server, int port) throws IOException {
    this.server = server;
    listener = new ServerSocket(port, 50, InetAddress.getLoopbackAddress());
    Thread.ofVirtual().start(this::accept);
  }

  /** Returns the address at which the server is reached by this link. */
  URI address() {
    return URI.create("http://127.0.0.1:" + listener.getLocalPort());
  }

  private void accept() {
    while (!listener.isClosed()) {
      try {
        var client = listener.accept();
        open.add(client);
        if (isCut) {
          client.close();
          continue;
        }
        var target = connect(client);
        open.add(target);
        var requestBytes = new AtomicLong();
        Thread.ofVirtual().start(() -> passRequests(client, target, requestBytes));
        Thread.ofVirtual().start(() -> pass(target, client, _ -> requestBytes.set(0)));
      } catch (IOException closed) {
        // The link was closed, or the server does not respond.
      }
    }
  }

  private Socket connect(Socket client) throws IOException {
    try {
      return new Socket(server.getHost(), server.getPort());
    } catch (IOException refused) {
      client.close();
      throw refused;
    }
  }

  private void passRequests(Socket from, Socket to, AtomicLong requestBytes) {
    Pace.pause(delay);
    pass(
        from,
        to,
        count -> {
          if (requestBytes.addAndGet(count) > maxRequestBytes) {
            hasStalled = true;
            Waiting.await(Duration.ofHours(1), from::isClosed);
          }
        });
  }

  private static void pass(Socket from, Socket to, IntConsumer onRead) {
    try (from;
        to) {
      from.setTcpNoDelay(true);
      var bytes = new byte[16 << 10];
      var in = from.getInputStream();
      for (int count = in.read(bytes); count >= 0; count = in.read(bytes)) {
        onRead.accept(count);
        to.getOutputStream().write(bytes, 0, count);
      }
    } catch (IOException cut) {
      // Both ends are closed.
    }
  }

  void cut() {
    isCut = true;
    open.forEach(NetworkLink::close);
    open.clear();
  }

  /** Passes only so many bytes of each request, until the link is repaired. */
  void stallAfter(long bytes) {
    maxRequestBytes = bytes;
  }

  boolean hasStalled() {
    return hasStalled;
  }

  /** Passes new connections to another address, as after a restart of the server. */
  void leadTo(URI moved) {
    server = moved;
  }

  /** Makes the first request of each new connection wait. */
  void delay(Duration changed) {
    delay = changed;
  }

  void repair() {
    maxRequestBytes = Long.MAX_VALUE;
    hasStalled = false;
    isCut = false;
  }

  private static void close(Socket socket) {
    try {
      socket.close();
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  @Override
  public void close() throws IOException {
    listener.close();
    cut();
  }
}
