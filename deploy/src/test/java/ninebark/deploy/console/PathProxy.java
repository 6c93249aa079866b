package ninebark.deploy.console;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;

/** A proxy that offers the console below {@code /admin}, and S3 under the same origin. */
final class PathProxy implements AutoCloseable {
  private final ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());

  PathProxy(int s3Port, int adminPort) throws IOException {
    inBackground(() -> {
      while (true) {
        var client = listener.accept();
        inBackground(() -> forward(client, s3Port, adminPort));
      }
    });
  }

  String origin() {
    return "http://127.0.0.1:" + listener.getLocalPort();
  }

  /** Forwards one request, because the next one may be for the other port. */
  private static void forward(Socket client, int s3Port, int adminPort) throws IOException {
    try (client) {
      var line = new StringBuilder();
      for (int next = 0; next != '\n'; line.append((char) next)) {
        next = client.getInputStream().read();
        if (next < 0) {
          return;
        }
      }
      int port = line.indexOf(" /admin") > 0 ? adminPort : s3Port;
      try (var server = new Socket(InetAddress.getLoopbackAddress(), port)) {
        server.getOutputStream().write((line + "connection: close\r\n").getBytes(ISO_8859_1));
        inBackground(() -> client.getInputStream().transferTo(server.getOutputStream()));
        server.getInputStream().transferTo(client.getOutputStream());
      }
    }
  }

  private interface Work {
    void run() throws IOException;
  }

  private static void inBackground(Work work) {
    Thread.startVirtualThread(() -> {
      try {
        work.run();
      } catch (IOException closed) {
        // One side has closed its socket, which the other side notices by itself.
      }
    });
  }

  @Override
  public void close() throws IOException {
    listener.close();
  }
}
