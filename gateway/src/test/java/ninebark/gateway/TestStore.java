package ninebark.gateway;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;
import javax.net.SocketFactory;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;
import ninebark.erasure.Scheme;
import ninebark.gateway.access.Account;
import ninebark.gateway.access.Accounts;
import ninebark.gateway.access.identities.Identities;
import ninebark.gateway.access.identities.SecretBox;
import ninebark.gateway.events.destination.Destinations;
import ninebark.gateway.events.feed.ChangeSender;
import ninebark.gateway.http.HttpConfig;
import ninebark.gateway.http.HttpServer;
import ninebark.gateway.http.ServerCertificates;
import ninebark.gateway.http.TestCertificate;
import ninebark.gateway.record.audit.AuditLog;
import ninebark.gateway.s3.backend.StorageClasses;
import ninebark.gateway.s3.backend.StorageClasses.Archive;
import ninebark.gateway.s3.backend.StorageClasses.StorageClass.Available;
import ninebark.gateway.s3.backend.StorageClasses.StorageClass.Unavailable;
import ninebark.gateway.s3.origin.Origins;
import ninebark.gateway.s3.targets.ReplicationTargets;
import ninebark.gateway.services.admin.AdminAuthorizer;
import ninebark.gateway.services.admin.AdminEndpoint;
import ninebark.gateway.services.admin.AdminServer;
import ninebark.metadata.AccountId;
import ninebark.metadata.Command;
import ninebark.metadata.Index;
import ninebark.metadata.StoreClock;
import ninebark.metadata.fixture.MemoryRows;
import ninebark.metadata.fixture.SplitIndex;
import ninebark.metadata.fixture.Splitter;
import ninebark.metadata.fixture.StandaloneIndex;
import ninebark.metadata.lifecycle.DayLength;
import ninebark.metadata.raft.IndexLimits;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.RootKeys;
import ninebark.storagenode.StripeKind;
import ninebark.storagenode.background.ClientTraffic;
import ninebark.storagenode.fixture.MemoryStripes;
import ninebark.storagenode.shard.RocksMemory;
import ninebark.storagenode.text.Phrase;
import ninebark.storagenode.trace.Tracer;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.iam.IamClient;
import software.amazon.awssdk.services.s3.S3Client;

/**
 * A gateway on a free port, with the real index in a temporary folder and stripes in memory. With
 * {@code -Dninebark.store=split} it serves HTTPS, and has a {@link SplitIndex}.
 */
public final class TestStore implements AutoCloseable {
  public static final String ACCESS_KEY = "AKIAIOSFODNN7EXAMPLE";
  public static final String SECRET_KEY = "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY";
  public static final String OTHER_ACCESS_KEY = "AKIAOTHERACCOUNT0001";
  public static final String OTHER_SECRET_KEY = "another/secret+key";
  public static final AccountId ROOT = new AccountId("a".repeat(64));
  public static final AccountId OTHER = new AccountId("b".repeat(64));

  public static final boolean IS_SPLIT = Splitter.IS_REQUESTED;

  /** Empty for plain HTTP. */
  private static final Optional<ServerCertificates> CERTIFICATES =
      IS_SPLIT ? Optional.of(trustedCertificate()) : Optional.empty();

  final Path folder;
  final RocksMemory memory;
  public final Index index;
  public final MemoryStripes stripes = new MemoryStripes(1 << 20);
  final SimpleMeterRegistry registry = new SimpleMeterRegistry();
  final Gateway gateway;

  /** The names of the buckets that the gateways take as declared in their configuration. */
  public final Set<String> declaredBuckets = ConcurrentHashMap.newKeySet();

  /** The time by which the clock of the gateways is ahead. That of the index is not. */
  public volatile Duration clockOffset = Duration.ZERO;

  final InstantSource clock = () -> Instant.now().plus(clockOffset);

  private TestStore(int port, int featureLevel, UnaryOperator<GatewayConfig> change)
      throws IOException {
    this.folder = Files.createTempDirectory("ninebark-gateway");
    this.memory = new RocksMemory(32 << 20, 32 << 20);
    this.index =
        IS_SPLIT
            ? new SplitIndex(folder, memory)
            : StandaloneIndex.openWithoutUpgrade(folder, IndexLimits.DEFAULT, memory, registry);
    var _ = index.submit(new Command.RaiseFeatureLevel(featureLevel));
    this.gateway = gateway(port, change.apply(GatewayConfig.DEFAULT), index, registry);
  }

  /** Creates a certificate, which all clients of this JVM trust from now on. */
  private static ServerCertificates trustedCertificate() {
    try {
      var folder = Files.createTempDirectory(Path.of("target"), "certificate");
      var files = TestCertificate.create(folder, "localhost");
      System.setProperty("javax.net.ssl.trustStore", folder.resolve("localhost.p12").toString());
      System.setProperty("javax.net.ssl.trustStorePassword", "password");
      return ServerCertificates.open(List.of(files));
    } catch (Exception failed) {
      throw new IllegalStateException(failed);
    }
  }

  /** Gives the URLs of plain HTTP in a text the scheme of the listeners. */
  public static String withScheme(String text) {
    return text.replace("http://", IS_SPLIT ? "https://" : "http://");
  }

  /** Connects to a listener of any store, with TLS if it needs that. */
  public static Socket connect(int port) throws IOException {
    var sockets = IS_SPLIT ? SSLSocketFactory.getDefault() : SocketFactory.getDefault();
    var socket = sockets.createSocket(InetAddress.getLoopbackAddress(), port);
    if (socket instanceof SSLSocket secure) {
      // Only this version resumes a session without a key exchange. SDKs use the newest one.
      secure.setEnabledProtocols(new String[] {"TLSv1.2"});
    }
    // Otherwise the first record after a handshake waits for a delayed acknowledgement.
    socket.setTcpNoDelay(true);
    return socket;
  }

  public Identities identities() {
    return gateway.identities();
  }

  public Origins origins() {
    return gateway.origins();
  }

  public ReplicationTargets replicationTargets() {
    return gateway.replicationTargets();
  }

  public Destinations destinations() {
    return gateway.destinations();
  }

  /** Returns the value of a counter. */
  public double count(String meter) {
    return registry.get(meter).counter().count();
  }

  /** Returns the access logs and inventories that their target buckets refuse. */
  public List<String> deliveryProblems() {
    return gateway.deliveryProblems().stream().map(Phrase::text).toList();
  }

  public ChangeSender notifications() {
    return gateway.notifications();
  }

  /** Starts what the background leader does for buckets: notifications and inventories. */
  public void startBackgroundWork() {
    gateway.startBackgroundWork(() -> true);
  }

  /** Starts another gateway of the same store. */
  public Gateway secondGateway(Index connection) throws IOException {
    return secondGateway(GatewayConfig.DEFAULT, connection);
  }

  Gateway secondGateway(GatewayConfig config, Index connection) throws IOException {
    return gateway(0, config, connection, new SimpleMeterRegistry());
  }

  private Gateway gateway(
      int port, GatewayConfig config, Index connection, SimpleMeterRegistry meters)
      throws IOException {
    var rootKeys = RootKeys.of(new byte[RootKeys.KEY_BYTES]);
    return Gateway.start(
        InetSocketAddress.createUnresolved("127.0.0.1", port),
        CERTIFICATES,
        config,
        new Gateway.Store(
            accounts(),
            new SecretBox(rootKeys),
            new DataCipher(rootKeys),
            connection,
            stripes,
            classes(),
            DayLength.ONE_DAY,
            (bucket, target) -> {},
            declaredBuckets::contains,
            new SecureRandom(),
            StoreClock.of(clock)),
        new Gateway.Observers(
            (bucket, version) -> {}, new ClientTraffic(), Tracer.LOCAL, AuditLog.NONE, meters));
  }

  private static StorageClasses classes() {
    var archive = new Archive(Optional.of(Duration.ZERO), Duration.ZERO, Duration.ofHours(1));
    var deep = new Archive(Optional.empty(), Duration.ZERO, Duration.ZERO);
    return new StorageClasses(
        Map.of(
            StorageClasses.STANDARD,
            new Available(Scheme.rs(6, 2), Optional.empty()),
            "STANDARD_IA",
            new Available(Scheme.rs(6, 2), Optional.empty()),
            "REDUCED_REDUNDANCY",
            new Available(Scheme.rs(4, 1), Optional.empty()),
            "ONEZONE_IA",
            new Unavailable(StripeKind.of(Scheme.rs(12, 4)), "there are not enough disks for it"),
            "GLACIER",
            new Available(Scheme.rs(10, 4), Optional.of(archive)),
            "DEEP_ARCHIVE",
            new Available(Scheme.rs(10, 4), Optional.of(deep))));
  }

  public static Accounts accounts() {
    return new Accounts(
        List.of(
            new Account(ROOT, "root", Map.of(ACCESS_KEY, SECRET_KEY)),
            new Account(OTHER, "other", Map.of(OTHER_ACCESS_KEY, OTHER_SECRET_KEY))));
  }

  public static TestStore start() {
    return start(UnaryOperator.identity());
  }

  public static TestStore start(UnaryOperator<GatewayConfig> change) {
    try {
      return new TestStore(0, MemoryRows.NEWEST_LEVEL, change);
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }

  /** Returns an IAM client of the root user. */
  public IamClient iam() {
    return IamClient.builder()
        .endpointOverride(endpoint())
        .region(Region.AWS_GLOBAL)
        .httpClientBuilder(UrlConnectionHttpClient.builder())
        .credentialsProvider(
            StaticCredentialsProvider.create(AwsBasicCredentials.create(ACCESS_KEY, SECRET_KEY)))
        .build();
  }

  public URI endpoint() {
    return URI.create(withScheme("http://127.0.0.1:" + port()));
  }

  public int port() {
    return gateway.address().getPort();
  }

  public AccessExplainer explainer() {
    return gateway.explainer();
  }

  /** Starts an admin listener with the web console. */
  public HttpServer admin(Map<String, AdminEndpoint> pages) throws IOException {
    var localKeys = new Accounts(List.of(new Account(ROOT, "root", Map.of("LOCAL", "secret"))));
    var authorizer = new AdminAuthorizer(localKeys, identities(), ROOT, gateway.rights(), clock);
    return AdminServer.start(
        InetSocketAddress.createUnresolved("127.0.0.1", 0),
        HttpConfig.DEFAULT,
        Optional.empty(),
        new AdminServer.Monitoring(folder, List::of, () -> "", "token"),
        Optional.of(new AdminServer.ProtectedEndpoints(authorizer, pages, AuditLog.NONE)),
        service -> gateway.console(service, authorizer.processId()));
  }

  /** Returns the address of the website listener, if there is one. */
  public Optional<InetSocketAddress> websiteAddress() {
    return gateway.websiteAddress();
  }

  /** Returns an AWS SDK client with default settings for the root account. */
  public S3Client sdk() {
    return sdk(ACCESS_KEY, SECRET_KEY);
  }

  public S3Client sdk(String accessKey, String secret) {
    return sdk(endpoint(), AwsBasicCredentials.create(accessKey, secret));
  }

  public static S3Client sdk(URI endpoint, AwsCredentials credentials) {
    return S3Client.builder()
        .endpointOverride(endpoint)
        .region(Region.US_EAST_1)
        .forcePathStyle(true)
        .httpClientBuilder(UrlConnectionHttpClient.builder())
        .credentialsProvider(StaticCredentialsProvider.create(credentials))
        .build();
  }

  @Override
  public void close() {
    gateway.close(Duration.ofSeconds(5));
    try (var paths = Files.walk(folder)) {
      ((AutoCloseable) index).close();
      memory.close();
      paths.sorted(Comparator.reverseOrder()).forEach(path -> path.toFile().delete());
    } catch (Exception failed) {
      throw new IllegalStateException(failed);
    }
  }

  /** Starts a store whose upgrade from an older release is not finished. */
  public static TestStore startAtLevel(int featureLevel) throws IOException {
    return new TestStore(0, featureLevel, UnaryOperator.identity());
  }

  /** Serves until killed, for manual tests. The first argument is the port. */
  public static void main(String[] arguments) throws Exception {
    try (var store =
        new TestStore(
            Integer.parseInt(arguments[0]), MemoryRows.NEWEST_LEVEL, UnaryOperator.identity())) {
      System.out.println("listening on " + store.endpoint());
      Thread.currentThread().join();
    }
  }
}
