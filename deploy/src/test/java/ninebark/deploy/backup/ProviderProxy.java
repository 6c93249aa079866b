package ninebark.deploy.backup;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;
import ninebark.deploy.fixture.MinioServer;

/**
 * An HTTPS proxy in front of a MinIO with HTTPS. It records requests, and lets a test act before a
 * response arrives. Threads: safe.
 */
final class ProviderProxy implements AutoCloseable {
  private static final Pattern REQUEST = Pattern.compile("[A-Z]{3,6} /\\S*(?= HTTP/1)");

  /** Method and target of each request that the provider has responded to. */
  final Queue<String> requests = new ConcurrentLinkedQueue<>();

  /** Gets a request after its effect, and before the store has the response. */
  volatile Consumer<String> beforeResponse = _ -> {};

  private final SSLContext tls;
  private final URI provider;
  private final ServerSocket listener;

  ProviderProxy(MinioServer minio) throws IOException, GeneralSecurityException {
    tls = minio.tls();
    provider = minio.endpoint();
    listener =
        tls.getServerSocketFactory().createServerSocket(0, 0, InetAddress.getLoopbackAddress());
    Thread.startVirtualThread(this::accept);
  }

  URI endpoint() {
    return URI.create("https://127.0.0.1:" + listener.getLocalPort());
  }

  private void accept() {
    try {
      while (true) {
        var front = listener.accept();
        var back = tls.getSocketFactory().createSocket(provider.getHost(), provider.getPort());
        var waiting = new ConcurrentLinkedQueue<String>();
        Thread.startVirtualThread(() ->
            forward(
                front,
                back,
                text -> {
                  var line = REQUEST.matcher(text);
                  if (line.lookingAt()) {
                    waiting.add(line.group());
                  }
                }));
        Thread.startVirtualThread(() ->
            forward(
                back,
                front,
                _ ->
                    Optional.ofNullable(waiting.poll())
                        .ifPresent(request -> {
                          requests.add(request);
                          beforeResponse.accept(request);
                        })));
      }
    } catch (IOException _) {
      // The proxy or the provider was closed.
    }
  }

  private static void forward(Socket from, Socket to, Consumer<String> observer) {
    try (from;
        to) {
      to.setTcpNoDelay(true);
      var in = from.getInputStream();
      var bytes = new byte[1 << 16];
      for (int count = in.read(bytes); count >= 0; count = in.read(bytes)) {
        observer.accept(new String(bytes, 0, count, StandardCharsets.ISO_8859_1));
        to.getOutputStream().write(bytes, 0, count);
      }
    } catch (IOException _) {
      // The other side sees a closed connection.
    }
  }

  @Override
  public void close() throws IOException {
    listener.close();
  }
}
