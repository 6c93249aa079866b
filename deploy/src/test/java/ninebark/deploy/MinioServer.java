package ninebark.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyStore;
import java.security.spec.PKCS8EncodedKeySpec;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.UUID;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import ninebark.deploy.admin.cluster.FreePorts;
import ninebark.storagenode.trust.AuthorityTrust;
import ninebark.storagenode.trust.ClusterAuthority;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.services.s3.S3Client;

/** A real MinIO server, as the source of a migration or as a provider. */
final class MinioServer implements AutoCloseable {
  static final String ACCESS_KEY = "minioadmin";
  static final String SECRET_KEY = "minioadmin-secret";

  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private final Process process;
  private final URI endpoint;
  private final Path folder;

  private MinioServer(Process process, URI endpoint, Path folder) {
    this.folder = folder;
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
    return start(folder, "http", Map.of());
  }

  /** Starts a server with a certificate of a private authority; see {@link #trusted}. */
  static MinioServer startWithHttps(Path folder) throws Exception {
    return startWithHttps(folder, Map.of());
  }

  static MinioServer startWithHttps(Path folder, Map<String, String> variables) throws Exception {
    var certificates = Files.createDirectories(folder.resolve("certs"));
    var now = Instant.now();
    var issued =
        ClusterAuthority.init(folder.resolve("ca"), new UUID(1, 1), now)
            .issue(folder, "minio", List.of("localhost", "127.0.0.1"), Duration.ofDays(99), now);

    Files.copy(issued.certificate(), certificates.resolve("public.crt"));
    Files.copy(issued.key(), certificates.resolve("private.key"));
    return start(folder, "https", variables);
  }

  static MinioServer start(Path folder, String scheme, Map<String, String> variables)
      throws Exception {
    // MinIO does not print the port that it gets for 0.
    int port = FreePorts.find(1).getFirst();
    var log = Files.createDirectories(folder).resolve("log");
    var builder =
        new ProcessBuilder(
                "minio",
                "server",
                "--address=127.0.0.1:" + port,
                "--certs-dir=" + folder.resolve("certs"),
                folder.resolve("data").toString())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile());
    builder.environment().put("MINIO_ROOT_USER", ACCESS_KEY);
    builder.environment().put("MINIO_ROOT_PASSWORD", SECRET_KEY);
    builder.environment().put("MINIO_BROWSER", "off");
    builder.environment().putAll(variables);
    var server =
        new MinioServer(builder.start(), URI.create(scheme + "://127.0.0.1:" + port), folder);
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

  /** Returns the certificate of the authority for HTTPS. */
  Path certificate() {
    return folder.resolve("ca/ca.pem");
  }

  /** Returns options with which a store trusts the certificate. */
  StoreProcess.Options trusted(StoreProcess.Options options) {
    return options.within(List.of("env", "AWS_CA_BUNDLE=" + certificate()));
  }

  /** Returns a context that has the certificate's key, and trusts the certificate. */
  SSLContext tls() throws IOException, GeneralSecurityException {
    var password = "password".toCharArray();
    var keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
    var store = KeyStore.getInstance("PKCS12");
    store.load(null, null);
    var key =
        Base64.getMimeDecoder()
            .decode(Files.readString(folder.resolve("certs/private.key")).split("-----", -1)[2]);
    store.setKeyEntry(
        "minio",
        KeyFactory.getInstance("EC").generatePrivate(new PKCS8EncodedKeySpec(key)),
        password,
        AuthorityTrust.read(folder.resolve("certs/public.crt")).getAcceptedIssuers());
    keys.init(store, password);
    var context = SSLContext.getInstance("TLS");
    context.init(keys.getKeyManagers(), trust(), null);
    return context;
  }

  private TrustManager[] trust() {
    try {
      return new TrustManager[] {AuthorityTrust.read(certificate())};
    } catch (IOException unreadable) {
      throw new UncheckedIOException(unreadable);
    }
  }

  S3Client client() {
    var builder =
        StoreProcess.builder(endpoint, StoreProcess.TIMEOUT)
            .credentialsProvider(
                StaticCredentialsProvider.create(
                    AwsBasicCredentials.create(ACCESS_KEY, SECRET_KEY)));
    if (endpoint.getScheme().equals("https")) {
      builder.httpClient(
          UrlConnectionHttpClient.builder()
              .socketTimeout(StoreProcess.TIMEOUT)
              .tlsTrustManagersProvider(this::trust)
              .build());
    }
    return builder.build();
  }

  /** Runs {@code mc}, for which this server has the alias {@code provider}. */
  void mc(String... arguments) throws IOException, InterruptedException {
    var command =
        new ArrayList<>(List.of("mc", "--insecure", "--config-dir", "" + folder.resolve("mc")));
    command.addAll(List.of(arguments));
    var builder = new ProcessBuilder(command).redirectErrorStream(true);
    builder
        .environment()
        .put(
            "MC_HOST_provider",
            "%s://%s:%s@%s"
                .formatted(endpoint.getScheme(), ACCESS_KEY, SECRET_KEY, endpoint.getAuthority()));
    var mc = builder.start();
    var printed = new String(mc.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(mc.waitFor()).as(printed).isZero();
  }

  /** Adds an access key with the policy in the first JSON block of a page. */
  void addKey(String id, String secret, Path page) throws IOException, InterruptedException {
    var policy =
        Files.writeString(
            folder.resolve("policy.json"),
            Files.readString(page).split("```json", -1)[1].split("```", -1)[0]);
    mc(
        "admin",
        "user",
        "svcacct",
        "add",
        "provider",
        ACCESS_KEY,
        "--access-key",
        id,
        "--secret-key",
        secret,
        "--policy",
        "" + policy);
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }
}
