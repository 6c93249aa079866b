package ninebark.deploy;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;
import javax.net.ssl.TrustManager;
import ninebark.gateway.client.AdminConnection;
import ninebark.storagenode.fixture.JvmOptions;
import ninebark.storagenode.fixture.Soak;
import ninebark.storagenode.fixture.Waiting;
import ninebark.storagenode.trust.AuthorityTrust;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;
import software.amazon.awssdk.services.s3.S3Configuration;
import software.amazon.awssdk.services.s3.presigner.S3Presigner;
import tools.jackson.databind.JsonNode;

/** The packaged store in its own process, started like the launcher does. */
public final class StoreProcess implements AutoCloseable {
  static final Duration TIMEOUT = Duration.ofMinutes(2);
  public static final String ACCESS_KEY = "TESTACCESSKEY";
  public static final String SECRET_KEY = "test-secret-key-1234567890";

  private static final StaticCredentialsProvider KEYS =
      StaticCredentialsProvider.create(AwsBasicCredentials.create(ACCESS_KEY, SECRET_KEY));

  private static final Duration START_DEADLINE = Duration.ofSeconds(90);
  private static final Pattern ENDPOINT = Pattern.compile("\\s*endpoint\\s+(https?://\\S+)");
  private static final Pattern METRICS = Pattern.compile("\\s*metrics\\s+https?://(\\S+)/metrics");

  private final Process process;
  private final List<String> output = new CopyOnWriteArrayList<>();
  private final CompletableFuture<URI> endpoint = new CompletableFuture<>();
  private final CompletableFuture<URI> admin = new CompletableFuture<>();
  private final Path log;

  private StoreProcess(Process process, Path log) {
    this.process = process;
    this.log = log;
    // A platform thread, because reading a pipe would block a carrier thread of virtual threads.
    Thread.ofPlatform().daemon().start(this::readOutput);
  }

  /** The options of a start; everything else has its default. */
  record Options(List<String> prefix, List<String> jvmFlags, List<String> arguments) {
    /** The launcher's options, for tests that measure time or transfer much data. */
    static final Options LAUNCHED =
        new Options(
            List.of(), List.of("-Xms64m", "-Xmx256m", "-XX:MaxDirectMemorySize=256m"), List.of());

    /** Without C2 and G1, which would use most of the CPU time of a short-lived store. */
    static final Options PLAIN =
        LAUNCHED.withMoreJvm("-XX:TieredStopAtLevel=1", JvmOptions.ECONOMICAL);

    /** For tests that measure time only at night, and check the same behaviour in the gate. */
    static final Options MEASURED = Soak.choose(PLAIN, LAUNCHED);

    Options with(String... more) {
      var all = new ArrayList<>(arguments);
      all.addAll(List.of(more));
      return new Options(prefix, jvmFlags, all);
    }

    Options withMoreJvm(String... flags) {
      var all = new ArrayList<>(jvmFlags);
      all.addAll(List.of(flags));
      return new Options(prefix, all, arguments);
    }

    Options withJvm(String... flags) {
      return new Options(prefix, List.of(flags), arguments);
    }

    /**
     * Starts the store through another command, which gets the store's command line as arguments.
     */
    Options within(List<String> command) {
      return new Options(command, jvmFlags, arguments);
    }
  }

  static StoreProcess start(Path data, Options options) throws IOException {
    return started(launch(data, options));
  }

  /** Starts the store without the cache of classes, whose training pays off only in many tests. */
  static StoreProcess startUntrained(Path data) throws IOException {
    return started(launch(data, Options.PLAIN, new String[0]));
  }

  private static StoreProcess started(StoreProcess process) throws IOException {
    try {
      process.await();
    } catch (IOException | RuntimeException notReady) {
      process.close();
      throw notReady;
    }
    return process;
  }

  /**
   * The ahead-of-time cache that the launcher makes, too: one start records the loaded classes, and
   * later starts use them. The first test that starts a store creates it.
   */
  private static final class AotCache {
    private static boolean isTrained;

    /** Returns the JVM's flag for the cache. */
    static synchronized String flag() throws IOException {
      var cache = jar().resolveSibling("ninebark.aot");
      if (!isTrained) {
        try (var lock =
                FileChannel.open(
                    jar().resolveSibling(".ninebark-aot-lock"),
                    StandardOpenOption.CREATE,
                    StandardOpenOption.WRITE);
            var _ = lock.lock()) {
          if (!Files.exists(cache)
              || Files.getLastModifiedTime(cache).compareTo(Files.getLastModifiedTime(jar())) < 0) {
            train(cache);
          }
        }
        isTrained = true;
      }
      return "-XX:AOTCache=" + cache;
    }

    private static void train(Path cache) throws IOException {
      var data = Files.createDirectories(jar().resolveSibling("trainee")).resolve("data");
      try (var trainee =
              started(
                  launch(
                      data,
                      Options.LAUNCHED,
                      "-XX:AOTCacheOutput=" + cache,
                      "-XX:+UnlockDiagnosticVMOptions",
                      "-XX:-AOTRecordTraining"));
          var s3 = trainee.client()) {
        s3.createBucket(r -> r.bucket("first"));
        // Inline bodies, stripes, packs and the admin listener each need classes of their own.
        for (int size : List.of(5, 1 << 20, 5 << 20)) {
          s3.putObject(r -> r.bucket("first").key("key"), RequestBody.fromBytes(new byte[size]));
          s3.getObjectAsBytes(r -> r.bucket("first").key("key"));
        }
        s3.listObjectsV2(r -> r.bucket("first"));
        s3.deleteObject(r -> r.bucket("first").key("key"));
        List.of("/metrics", "/status", "/disks").forEach(trainee::page);
        // The JVM writes the cache as it ends, which takes minutes on a busy machine.
        trainee.process.destroy();
        trainee.awaitExit(Duration.ofMinutes(10));
        // The launcher uses only a cache with the time of its jar.
        Files.setLastModifiedTime(cache, Files.getLastModifiedTime(jar()));
      } catch (InterruptedException interrupted) {
        Thread.currentThread().interrupt();
        throw new IllegalStateException(interrupted);
      }
    }
  }

  /** Starts the store without waiting until it is ready, for tests of a refused start. */
  static StoreProcess launch(Path data, Options options) throws IOException {
    return launch(data, options, AotCache.flag());
  }

  /** Starts the store without waiting until it is ready, and without the cache of classes. */
  static StoreProcess launchUntrained(Path data, Options options) throws IOException {
    return launch(data, options, new String[0]);
  }

  /**
   * Starts the store with the launcher of the packages.
   *
   * @param launcher the command that becomes the launcher
   */
  static StoreProcess startPackaged(
      List<String> launcher, Path data, Map<String, String> environment, String... arguments)
      throws IOException {
    var command = new ArrayList<>(launcher);
    command.addAll(
        List.of("server", "--data=" + data, "--listen=127.0.0.1:0", "--admin=127.0.0.1:0"));
    command.addAll(List.of(arguments));
    return started(launch(data, command, environment));
  }

  /** Returns the variables with which the launcher uses this build. */
  static Map<String, String> thisBuild() {
    return Map.of("NINEBARK_JAVA", flags().getFirst(), "NINEBARK_JAR", jar().toString());
  }

  private static StoreProcess launch(Path data, Options options, String... cacheFlags)
      throws IOException {
    var command = new ArrayList<>(options.prefix());
    command.addAll(flags());
    command.addAll(options.jvmFlags());
    command.addAll(List.of(cacheFlags));
    command.addAll(List.of("-jar", jar().toString(), "server", "--data", data.toString()));
    if (!options.arguments().contains("--listen")) {
      command.addAll(List.of("--listen", "127.0.0.1:0"));
    }
    if (!options.arguments().contains("--admin")) {
      command.addAll(List.of("--admin", "127.0.0.1:0"));
    }
    command.addAll(options.arguments());
    return launch(data, command, Map.of());
  }

  private static StoreProcess launch(
      Path data, List<String> command, Map<String, String> environment) throws IOException {
    var log = data.resolveSibling(data.getFileName() + ".log");
    var builder =
        new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.appendTo(log.toFile()));
    builder.environment().put("NINEBARK_ACCESS_KEY", ACCESS_KEY);
    builder.environment().put("NINEBARK_SECRET_KEY", SECRET_KEY);
    builder.environment().put("MALLOC_ARENA_MAX", "1");
    builder.environment().put("ROCKSDB_MUSL_LIBC", "false");
    builder.environment().putAll(environment);
    return new StoreProcess(builder.start(), log);
  }

  /** Returns the JVM and the flags that the launcher uses for all commands. */
  static List<String> flags() {
    return List.of(
        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
        "--enable-native-access=ALL-UNNAMED",
        "--sun-misc-unsafe-memory-access=allow",
        "-XX:+UseCompactObjectHeaders",
        "-XX:+ExitOnOutOfMemoryError",
        "-XX:TrimNativeHeapInterval=10000",
        "-Djava.library.path=" + jar().resolveSibling("native"));
  }

  /** Returns the command line of the packaged store for a short command, without that command. */
  static List<String> commandLine() {
    var command = java();
    command.addAll(1, List.of("-XX:TieredStopAtLevel=1", JvmOptions.ECONOMICAL));
    return command;
  }

  /** Returns the same without the cache of classes. */
  static List<String> untrainedCommandLine() {
    var command = new ArrayList<>(flags());
    command.addAll(List.of("-XX:TieredStopAtLevel=1", "-jar", jar().toString()));
    return command;
  }

  /** Returns the command line of the packaged store, without a subcommand. */
  static List<String> java() {
    var command = new ArrayList<>(flags());
    try {
      command.add(AotCache.flag());
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
    command.addAll(List.of("-jar", jar().toString()));
    return command;
  }

  private static Path jar() {
    var jar = Path.of("target", "ninebark.jar").toAbsolutePath();
    if (!Files.isRegularFile(jar)) {
      throw new IllegalStateException(
          jar + " is missing: these tests run after packaging, with ./ninebark test");
    }
    return jar;
  }

  private void readOutput() {
    try (var reader =
        new BufferedReader(
            new InputStreamReader(process.getInputStream(), StandardCharsets.UTF_8))) {
      for (var line = reader.readLine(); line != null; line = reader.readLine()) {
        output.add(line);
        var found = ENDPOINT.matcher(line);
        if (found.lookingAt()) {
          endpoint.complete(URI.create(found.group(1)));
        }
        var metrics = METRICS.matcher(line);
        if (metrics.lookingAt()) {
          admin.complete(URI.create("http://" + metrics.group(1)));
        }
      }
    } catch (IOException closed) {
      // The process has ended; waiting callers get the exception below.
    }
    var gone = new IllegalStateException("the store stopped; see " + log);
    endpoint.completeExceptionally(gone);
    admin.completeExceptionally(gone);
  }

  private void await() throws IOException {
    // This connection follows the redirect of a store with HTTPS.
    try (var connection = AdminConnection.open(admin(), Optional.empty())) {
      if (!Waiting.holdsWithin(START_DEADLINE, () -> isReady(connection))) {
        throw new IOException(
            "the store was not ready within " + START_DEADLINE + ":\n" + output() + "\n" + log());
      }
    }
  }

  private static boolean isReady(AdminConnection connection) {
    try {
      var response =
          connection.send(
              at -> HttpRequest.newBuilder(at.resolve("/health/ready")),
              START_DEADLINE,
              HttpResponse.BodyHandlers.discarding());
      return response.statusCode() == 200;
    } catch (IOException notListeningYet) {
      return false;
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  URI endpoint() {
    return get(endpoint);
  }

  URI admin() {
    return get(admin);
  }

  private URI get(CompletableFuture<URI> future) {
    try {
      return future.get(START_DEADLINE.toSeconds(), TimeUnit.SECONDS);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(interrupted);
    } catch (ExecutionException | TimeoutException late) {
      throw new IllegalStateException("no endpoint was printed:\n" + output() + "\n" + log(), late);
    }
  }

  String output() {
    return String.join("\n", output);
  }

  String log() {
    try {
      return Files.readString(log);
    } catch (IOException unreadable) {
      return unreadable.toString();
    }
  }

  /** Returns the sum of all samples of a metric; 0 if it does not exist yet. */
  double metric(String name) {
    return query(pages -> pages.metric(name));
  }

  String metrics() {
    return page("/metrics").body();
  }

  /** Returns the response of the admin listener to a GET. */
  HttpResponse<String> page(String path) {
    return query(pages -> pages.page(path));
  }

  /** Returns a JSON response of the admin listener. */
  JsonNode json(String path) {
    return query(pages -> pages.json(path));
  }

  AdminPages pages() {
    return AdminPages.at(admin().getAuthority()).withFilesOf(pid());
  }

  private interface Query<T> {
    T query(AdminPages pages) throws IOException;
  }

  private <T> T query(Query<T> query) {
    try {
      return query.query(pages());
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  long pid() {
    return process.pid();
  }

  /** Collects the garbage, and returns the size of all objects that remain on the heap. */
  long liveHeapBytes() throws IOException, InterruptedException {
    var jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
    var histogram =
        Program.run(new ProcessBuilder(jcmd, Long.toString(pid()), "GC.class_histogram"), TIMEOUT);
    var total =
        histogram.lines().filter(line -> line.startsWith("Total")).findFirst().orElseThrow();
    return Long.parseLong(total.substring(total.lastIndexOf(' ') + 1));
  }

  boolean isAlive() {
    return process.isAlive();
  }

  /** Returns an SDK client with default settings except endpoint, keys and path style. */
  S3Client client() {
    return client(endpoint());
  }

  /** Returns the same client for another endpoint. */
  static S3Client client(URI endpoint) {
    return builder(endpoint, TIMEOUT).build();
  }

  /** Returns the same client for HTTPS; it trusts this authority only. */
  static S3Client client(URI endpoint, Path authority) throws IOException {
    var trust = AuthorityTrust.read(authority);
    return builder(endpoint, TIMEOUT)
        .httpClient(
            UrlConnectionHttpClient.builder()
                .socketTimeout(TIMEOUT)
                .tlsTrustManagersProvider(() -> new TrustManager[] {trust})
                .build())
        .build();
  }

  static S3Client client(URI endpoint, AwsCredentials credentials) {
    return builder(endpoint, TIMEOUT)
        .credentialsProvider(StaticCredentialsProvider.create(credentials))
        .build();
  }

  /** Returns a signer for URLs that contain their own authorization. */
  S3Presigner presigner() {
    return S3Presigner.builder()
        .endpointOverride(endpoint())
        .region(Region.US_EAST_1)
        .credentialsProvider(KEYS)
        .serviceConfiguration(S3Configuration.builder().pathStyleAccessEnabled(true).build())
        .build();
  }

  /** Returns a client that retries requests for minutes, for tests that overload the store. */
  S3Client patientClient() {
    var retries =
        AwsRetryStrategy.standardRetryStrategy().toBuilder()
            .maxAttempts(20)
            .circuitBreakerEnabled(false)
            .build();
    return builder(endpoint(), TIMEOUT)
        .overrideConfiguration(o -> o.retryStrategy(retries))
        .build();
  }

  /** Returns a client without retries, for tests that kill the store. */
  S3Client clientWithoutRetries() {
    return clientWithoutRetries(endpoint());
  }

  static S3Client clientWithoutRetries(URI endpoint) {
    return clientWithoutRetries(endpoint, TIMEOUT);
  }

  /**
   * @param timeout timeout of a request, after which its outcome is unknown
   */
  static S3Client clientWithoutRetries(URI endpoint, Duration timeout) {
    return builder(endpoint, timeout)
        .overrideConfiguration(o -> o.retryStrategy(AwsRetryStrategy.doNotRetry()))
        .build();
  }

  static S3ClientBuilder builder(URI endpoint, Duration timeout) {
    return S3Client.builder()
        .endpointOverride(endpoint)
        .region(Region.US_EAST_1)
        .credentialsProvider(KEYS)
        .httpClient(UrlConnectionHttpClient.builder().socketTimeout(timeout).build())
        .forcePathStyle(true);
  }

  /** Ends the process with SIGKILL. */
  void kill() throws InterruptedException {
    process.destroyForcibly().waitFor();
  }

  /** Ends the process with SIGTERM and returns its exit code. */
  int stop() throws InterruptedException {
    process.destroy();
    if (!process.waitFor(60, TimeUnit.SECONDS)) {
      process.destroyForcibly();
      throw new IllegalStateException("the store did not stop within 60 s of SIGTERM:\n" + log());
    }
    return process.exitValue();
  }

  /** Waits until the process ends by itself. */
  int awaitExit(Duration timeout) throws InterruptedException {
    if (!process.waitFor(timeout.toMillis(), TimeUnit.MILLISECONDS)) {
      throw new IllegalStateException("the store still runs:\n" + output());
    }
    return process.exitValue();
  }

  @Override
  public void close() {
    process.destroyForcibly();
  }
}
