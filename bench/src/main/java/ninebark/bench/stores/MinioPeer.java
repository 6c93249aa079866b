package ninebark.bench.stores;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

/** Starts a MinIO server with its default settings. */
final class MinioPeer {
  private static final Duration START_TIMEOUT = Duration.ofMinutes(2);
  private static final String ACCESS_KEY = "bench";

  private MinioPeer() {}

  /** Returns the running server, or nothing if the program {@code minio} is not on the PATH. */
  static Optional<MeasuredStore> start(Path folder) throws IOException, InterruptedException {
    var version = Programs.firstLine("minio", "--version");
    if (version.isEmpty()) {
      return Optional.empty();
    }
    String address;
    try (var free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      address = "127.0.0.1:" + free.getLocalPort();
    }
    var log = Files.createDirectories(folder).resolve("log");
    var secretKey = UUID.randomUUID().toString();
    var command =
        new ProcessBuilder("minio", "server", "--address=" + address, folder + "/data")
            .redirectErrorStream(true)
            .redirectOutput(log.toFile());
    command.environment().put("MINIO_ROOT_USER", ACCESS_KEY);
    command.environment().put("MINIO_ROOT_PASSWORD", secretKey);
    command.environment().put("MINIO_BROWSER", "off");
    command.environment().put("MINIO_UPDATE", "off");
    var process = command.start();
    var deadline = Instant.now().plus(START_TIMEOUT);
    try (var client = HttpClient.newHttpClient()) {
      while (!isReady(client, address)) {
        if (process.waitFor(100, TimeUnit.MILLISECONDS) || Instant.now().isAfter(deadline)) {
          process.destroyForcibly();
          throw new IOException("MinIO: did not start; see " + log);
        }
      }
    }
    return Optional.of(
        new MeasuredStore(
            "MinIO",
            "`%s`, on one folder: no parity, no encryption."
                .formatted(version.get().replaceAll(" \\(.*", "")),
            "http://" + address,
            MeasuredStore.keys(ACCESS_KEY, secretKey),
            Map.of(process.pid(), "minio"),
            false,
            () -> process.destroyForcibly().waitFor()));
  }

  private static boolean isReady(HttpClient client, String address) throws InterruptedException {
    var request =
        HttpRequest.newBuilder(URI.create("http://" + address + "/minio/health/cluster"))
            .timeout(START_TIMEOUT);
    try {
      return client.send(request.build(), HttpResponse.BodyHandlers.discarding()).statusCode()
          == 200;
    } catch (IOException notListeningYet) {
      return false;
    }
  }
}
