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
import ninebark.storagenode.fixture.Pace;

/** Passes connections on to a server until it is cut. Threads: safe. */
final class NetworkLink implements AutoCloseable {
  private final ServerSocket listener;
  private final URI server;
  private final Set<Socket> open = ConcurrentHashMap.newKeySet();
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
        var target = new Socket(server.getHost(), server.getPort());
        open.add(target);
        Thread.ofVirtual().start(() -> passLate(client, target));
        Thread.ofVirtual().start(() -> pass(target, client));
      } catch (IOException closed) {
        // The link was closed, or the server does not respond.
      }
    }
  }

  private void passLate(Socket from, Socket to) {
    Pace.pause(delay);
    pass(from, to);
  }

  private static void pass(Socket from, Socket to) {
    try (from;
        to) {
      from.getInputStream().transferTo(to.getOutputStream());
    } catch (IOException cut) {
      // Both ends are closed.
    }
  }

  void cut() {
    isCut = true;
    open.forEach(NetworkLink::close);
    open.clear();
  }

  /** Makes the first request of each new connection wait. */
  void delay(Duration changed) {
    delay = changed;
  }

  void repair() {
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
