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
import ninebark.storagenode.fixture.Pace;

/** Passes connections on to a server until it is cut. Threads: safe. */
final class NetworkLink implements AutoCloseable {
  private final ServerSocket listener;
  private volatile URI server;
  private final Set<Socket> open = ConcurrentHashMap.newKeySet();
  private final AtomicLong bytesUntilCut = new AtomicLong(Long.MAX_VALUE);
  private volatile boolean isCut;
  private volatile Duration delay = Duration.ZERO;

  NetworkLink(URI server) throws IOException {
    this.server = server;
    listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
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
        Thread.ofVirtual().start(() -> passLate(client, target));
        Thread.ofVirtual().start(() -> pass(target, client));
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

  private void passLate(Socket from, Socket to) {
    Pace.pause(delay);
    pass(from, to);
  }

  private void pass(Socket from, Socket to) {
    try (from;
        to) {
      from.setTcpNoDelay(true);
      var bytes = new byte[16 << 10];
      var in = from.getInputStream();
      for (int count = in.read(bytes); count >= 0; count = in.read(bytes)) {
        to.getOutputStream().write(bytes, 0, count);
        if (bytesUntilCut.addAndGet(-count) < 0) {
          cut();
        }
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

  /** Cuts the link when it has passed so many more bytes. */
  void cutAfter(long bytes) {
    bytesUntilCut.set(bytes);
  }

  boolean isCut() {
    return isCut;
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
    bytesUntilCut.set(Long.MAX_VALUE);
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
