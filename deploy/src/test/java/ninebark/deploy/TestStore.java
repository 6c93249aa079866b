package ninebark.deploy;

import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import ninebark.deploy.admin.client.AdminClient;
import ninebark.deploy.process.Store;
import ninebark.deploy.process.StoreParts;
import ninebark.deploy.setup.config.ConfigFile;
import ninebark.deploy.setup.config.HostPort;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.deploy.setup.credentials.RootCredentials;
import ninebark.gateway.client.ClientKey;
import ninebark.metadata.fixture.Splitter;
import ninebark.storagenode.fixture.Waiting;
import ninebark.storagenode.trust.ClusterAuthority;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.kms.KmsClient;
import software.amazon.awssdk.services.s3.S3Client;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * A store in the JVM of the test, for tests that need neither a process nor its command line. It
 * starts and stops several times faster than a {@link StoreProcess}. With {@code
 * -Dninebark.store=split} it is a {@link TestCluster}, whose index is split inside the buckets of
 * its {@link #client}.
 */
public final class TestStore implements AutoCloseable {
  static final Map<String, String> KEYS =
      Map.of(
          RootCredentials.ACCESS_VARIABLE, StoreProcess.ACCESS_KEY,
          RootCredentials.SECRET_VARIABLE, StoreProcess.SECRET_KEY);

  /** The environment of commands that also need the key of another store. */
  static final Map<String, String> BOTH_KEYS =
      Map.of(
          RootCredentials.ACCESS_VARIABLE,
          StoreProcess.ACCESS_KEY,
          RootCredentials.SECRET_VARIABLE,
          StoreProcess.SECRET_KEY,
          "AWS_ACCESS_KEY_ID",
          StoreProcess.ACCESS_KEY,
          "AWS_SECRET_ACCESS_KEY",
          StoreProcess.SECRET_KEY);

  static final ClientKey ROOT =
      new ClientKey(StoreProcess.ACCESS_KEY, StoreProcess.SECRET_KEY, Optional.empty());

  /** Configuration with a second account; {@link #otherClient} has the key of its root user. */
  public static final String OTHER_ACCOUNT =
      "accounts: [{id: %s, display-name: app, keys: [{access-key: APPKEY, secret-key: app-secret}]}]"
          .formatted("ab".repeat(32));

  /** Configuration for tests that start many stores: four disks start much faster than sixteen. */
  static final String FEW_DISKS = "topology: {disks-per-az-count: 1}\n";

  /**
   * Configuration under which large uploads write stripes too, as a store with little memory does.
   */
  static final String STRIPES_ONLY = "stripes: {pack-memory-bytes: 0}\n";

  private final Store store;

  /** Empty for one server. */
  private final Optional<TestCluster> cluster;

  private TestStore(Store store, Optional<TestCluster> cluster) {
    this.store = store;
    this.cluster = cluster;
  }

  /** Starts a store with the root keys of {@link StoreProcess}. */
  public static TestStore start(Path data, String yaml) throws Exception {
    return start(data, yaml, KEYS);
  }

  /**
   * Starts a store.
   *
   * @param yaml configuration besides the data folder and the addresses
   * @param environment the environment variables, which may contain the root keys
   */
  public static TestStore start(Path data, String yaml, Map<String, String> environment)
      throws Exception {
    return start(data, yaml, environment, InstantSource.system());
  }

  /** Starts a store whose gateway and index use this clock. */
  static TestStore start(
      Path data, String yaml, Map<String, String> environment, InstantSource clock)
      throws Exception {
    if (Splitter.IS_REQUESTED) {
      var cluster =
          new TestCluster(data, yaml, environment, new TestMachines(data.getParent()), clock);
      return new TestStore(cluster.gateway, Optional.of(cluster));
    }
    return start(configure(data, yaml), environment, clock);
  }

  private static TestStore start(
      NinebarkConfig config, Map<String, String> environment, InstantSource clock)
      throws Exception {
    return new TestStore(
        Store.start(config, environment, clock, TestStore::fail), Optional.empty());
  }

  /** Starts a single server, whose configuration may have other {@link InternalSettings}. */
  static TestStore start(NinebarkConfig config) throws Exception {
    return start(config, KEYS, InstantSource.system());
  }

  static NinebarkConfig configure(Path data, String yaml) throws Exception {
    var file = data.resolveSibling(data.getFileName() + ".yaml");
    var addresses = yaml.contains("\nadmin:") ? "" : "listen: 127.0.0.1:0\nadmin: 127.0.0.1:0\n";
    Files.writeString(file, "data: \"%s\"\n%s%s".formatted(data, addresses, yaml));
    return ConfigFile.read(file);
  }

  /**
   * Issues a certificate for localhost by the authority {@code ca/ca.pem}, and returns its
   * configuration.
   */
  static String https(Path folder) throws Exception {
    var now = Instant.now();
    var issued =
        ClusterAuthority.init(folder.resolve("ca"), new UUID(1, 1), now)
            .issue(folder, "store", List.of("localhost"), Duration.ofDays(99), now);

    return "tls: [{certificate: \"%s\", key: \"%s\"}]\n"
        .formatted(issued.certificate(), issued.key());
  }

  static void fail(Throwable failure) {
    throw new IllegalStateException("the store failed", failure);
  }

  /** Returns an SDK client with default settings except endpoint, keys and path style. */
  public S3Client client() {
    var splitting = cluster.map(TestCluster::splitting).stream().toList();
    return StoreProcess.builder(endpoint(), StoreProcess.TIMEOUT)
        .overrideConfiguration(more -> more.executionInterceptors(splitting))
        .build();
  }

  /** Returns an SDK client with the access key of a user. */
  public S3Client client(String accessKey, String secretKey) {
    return StoreProcess.client(endpoint(), AwsBasicCredentials.create(accessKey, secretKey));
  }

  /** Creates a KMS key of the root user, and returns its ARN. */
  String createKmsKey() {
    var root = AwsBasicCredentials.create(StoreProcess.ACCESS_KEY, StoreProcess.SECRET_KEY);
    try (var kms =
        KmsClient.builder()
            .endpointOverride(endpoint())
            .region(Region.US_EAST_1)
            .httpClientBuilder(UrlConnectionHttpClient.builder())
            .credentialsProvider(StaticCredentialsProvider.create(root))
            .build()) {
      return kms.createKey().keyMetadata().arn();
    }
  }

  S3Client otherClient() {
    return client("APPKEY", "app-secret");
  }

  S3Client clientWithoutRetries() {
    return StoreProcess.clientWithoutRetries(endpoint());
  }

  /** Returns the address of the S3 listener. */
  public URI endpoint() {
    return URI.create("http://" + HostPort.format(store.address()));
  }

  /** Returns the address of the admin listener, for the option {@code --admin}. */
  String admin() {
    return HostPort.format(store.adminAddress());
  }

  /** Moves all objects of a class into packs, and returns the progress at the end. */
  JsonNode reencode(String storageClass) throws Exception {
    Waiting.awaitNextMillisecond();
    var admin = new AdminClient(URI.create("http://" + admin()), Optional.empty(), () -> ROOT);
    CommandOutput.printed(0, "lifecycle", "reencode", storageClass, "--admin", admin());
    Callable<JsonNode> progress =
        () ->
            JsonMapper.shared()
                .readTree(admin.query("/reencoding", Map.of()))
                .required("reencodings")
                .valueStream()
                .filter(each -> each.required("storageClass").asString().equals(storageClass))
                .findFirst()
                .orElseThrow();
    Await.await(Duration.ofMinutes(3), () -> progress.call().toString().contains("finished"));
    return progress.call();
  }

  /** Returns the cluster; empty if the store is one server. */
  Optional<TestCluster> cluster() {
    return cluster;
  }

  AdminPages pages() {
    return AdminPages.at(admin());
  }

  StoreParts parts() {
    return new StoreParts(store);
  }

  @Override
  public void close() {
    cluster.ifPresentOrElse(TestCluster::close, store::close);
  }
}
