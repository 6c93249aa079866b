package ninebark.deploy.broker;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;

/** Forwards the connections to one port of the loopback address to another. Threads: safe. */
final class ForwardedPort implements AutoCloseable {
  private final ServerSocket listener;

  ForwardedPort(int port, int targetPort) throws IOException {
    listener = new ServerSocket(port, 0, InetAddress.getLoopbackAddress());
    Thread.startVirtualThread(() -> accept(targetPort));
  }

  private void accept(int targetPort) {
    try {
      while (true) {
        var client = listener.accept();
        Thread.startVirtualThread(() -> forward(client, targetPort));
      }
    } catch (IOException _) {
      // The port was closed.
    }
  }

  private static void forward(Socket client, int targetPort) {
    try (client) {
      var server = new Socket(InetAddress.getLoopbackAddress(), targetPort);
      Thread.startVirtualThread(() -> copy(client, server));
      copy(server, client);
    } catch (IOException _) {
      // The target has ended, so the client sees a closed connection.
    }
  }

  private static void copy(Socket from, Socket to) {
    try (from;
        to) {
      to.setTcpNoDelay(true);
      var _ = from.getInputStream().transferTo(to.getOutputStream());
    } catch (IOException _) {
      // The other side sees a closed connection.
    }
  }

  @Override
  public void close() {
    try {
      listener.close();
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }
}
