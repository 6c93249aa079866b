package ninebark.deploy;

import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;
import ninebark.deploy.admin.cluster.FreePorts;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.services.s3.S3Client;

/** A real MinIO server, from which users move to this store. */
final class MinioServer implements AutoCloseable {
  static final String ACCESS_KEY = "minioadmin";
  static final String SECRET_KEY = "minioadmin-secret";

  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private final Process process;
  private final URI endpoint;

  private MinioServer(Process process, URI endpoint) {
    this.process = process;
    this.endpoint = endpoint;
  }

  /**
   * Returns true if a program of MinIO is installed.
   *
   * @param program {@code minio} or {@code mc}, which is also the name of another program
   */
  static boolean isInstalled(String program) throws IOException {
    try {
      var process =
          new ProcessBuilder(program, "--version")
              .redirectError(ProcessBuilder.Redirect.DISCARD)
              .start();
      var version = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      return version.toLowerCase(Locale.ROOT).contains("minio");
    } catch (IOException missing) {
      return false;
    }
  }

  /** Starts a server with one disk. */
  static MinioServer start(Path folder) throws Exception {
    // MinIO does not print the port that it gets for 0.
    int port = FreePorts.find(1).getFirst();
    var log = Files.createDirectories(folder).resolve("log");
    var builder =
        new ProcessBuilder(
                "minio", "server", "--address=127.0.0.1:" + port, folder.resolve("data").toString())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile());
    builder.environment().put("MINIO_ROOT_USER", ACCESS_KEY);
    builder.environment().put("MINIO_ROOT_PASSWORD", SECRET_KEY);
    builder.environment().put("MINIO_BROWSER", "off");
    var server = new MinioServer(builder.start(), URI.create("http://127.0.0.1:" + port));
    try (var s3 = server.client()) {
      Await.await(TIMEOUT, () -> s3.listBuckets().hasBuckets());
    } catch (AssertionError silent) {
      server.close();
      throw new AssertionError(Files.readString(log), silent);
    }
    return server;
  }

  URI endpoint() {
    return endpoint;
  }

  S3Client client() {
    return StoreProcess.client(endpoint, AwsBasicCredentials.create(ACCESS_KEY, SECRET_KEY));
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }
}
