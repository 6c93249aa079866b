package ninebark.gateway;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import ninebark.gateway.access.Accounts;
import ninebark.gateway.access.federation.CodeLogin;
import ninebark.gateway.access.identities.Identities;
import ninebark.gateway.access.identities.SecretBox;
import ninebark.gateway.events.destination.Destinations;
import ninebark.gateway.events.feed.ChangeFeeds;
import ninebark.gateway.events.feed.ChangeSender;
import ninebark.gateway.events.notification.Notifications;
import ninebark.gateway.http.ClientMemory;
import ninebark.gateway.http.HttpServer;
import ninebark.gateway.http.HttpService;
import ninebark.gateway.http.KnownHosts;
import ninebark.gateway.http.PathPrefixes;
import ninebark.gateway.http.ServerCertificates;
import ninebark.gateway.protocol.request.Address;
import ninebark.gateway.record.BucketLogs;
import ninebark.gateway.record.BucketMeters;
import ninebark.gateway.record.RecentRequests;
import ninebark.gateway.record.RequestFailures;
import ninebark.gateway.record.RunningReads;
import ninebark.gateway.record.SlowRequests;
import ninebark.gateway.record.audit.AuditLog;
import ninebark.gateway.s3.backend.ReadListener;
import ninebark.gateway.s3.backend.StorageClasses;
import ninebark.gateway.s3.backend.StoredBytes;
import ninebark.gateway.s3.origin.Origins;
import ninebark.gateway.s3.targets.ReplicationTargets;
import ninebark.gateway.services.admin.BucketRights;
import ninebark.gateway.services.console.Console;
import ninebark.gateway.services.minio.MinioApi;
import ninebark.metadata.Index;
import ninebark.metadata.StoreClock;
import ninebark.metadata.lifecycle.DayLength;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.Stripes;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.background.ClientTraffic;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.background.Worker;
import ninebark.storagenode.text.Phrase;
import ninebark.storagenode.trace.Tracer;

/** A running S3 endpoint with its optional website endpoint. Threads: safe. */
public final class Gateway implements Worker.Owner {
  private static final Duration KEY_USES_INTERVAL = Duration.ofMinutes(1);

  private final GatewayConfig config;
  private final RequestParts requests;
  private final HttpServer server;
  private final Optional<HttpServer> website;
  private final Console.Gateway console;
  private final BackgroundLoop keyMaintenance;
  private final BackgroundLoop keyUses;
  private final LogDelivery logDelivery;
  private final ChangeSender notifications;
  private final StoredBytes storedBytes;
  private final InventoryWorker inventories;

  /**
   * The store that a gateway serves.
   *
   * @param accounts the account that owns the store, and accounts to create if they are missing
   * @param secrets encrypts the secret keys of users
   * @param cipher encrypts the bodies that the index stores
   * @param lifecycleDay length of a day in lifecycle rules
   * @param targetTest tests a bucket of another store before objects are replicated to it
   * @param isDeclared returns true for the names of buckets that the configuration declares
   */
  public record Store(
      Accounts accounts,
      SecretBox secrets,
      DataCipher cipher,
      Index index,
      Stripes stripes,
      StorageClasses classes,
      DayLength lifecycleDay,
      ReplicationTargets.Test targetTest,
      Predicate<String> isDeclared,
      RandomGenerator random,
      StoreClock clock) {}

  /**
   * The receivers of all that a gateway reports about its requests.
   *
   * @param reads is called for each object that is read
   * @param traffic counts the requests
   * @param tracer begins a trace for each request
   * @param audit gets changes of settings and identities, and denied requests
   */
  public record Observers(
      ReadListener reads,
      ClientTraffic traffic,
      Tracer tracer,
      AuditLog audit,
      MeterRegistry meters) {}

  /**
   * Creates the objects of the gateway and starts to serve.
   *
   * @param certificates for HTTPS; empty for plain HTTP
   */
  public static Gateway start(
      InetSocketAddress listen,
      Optional<ServerCertificates> certificates,
      GatewayConfig config,
      Store store,
      Observers observers)
      throws IOException {
    var gateway = new Gateway(listen, certificates, config, store, observers);
    gateway.keyMaintenance.start(store.index().activity());
    gateway.keyUses.start(store.index().activity());
    return gateway;
  }

  private Gateway(
      InetSocketAddress listen,
      Optional<ServerCertificates> certificates,
      GatewayConfig config,
      Store store,
      Observers observers)
      throws IOException {
    this.config = config;
    requests = new RequestParts(config, store, observers);
    var index = store.index();
    var clock = requests.clock;
    var memory = new ClientMemory(config.clientMemoryBytes());
    Gauge.builder("ninebark.s3.clients.bytes", memory, used -> (double) used.reservedBytes())
        .description("Memory reserved for requests and responses of clients")
        .register(observers.meters());
    server = HttpServer.start("gateway", listen, config.http(), memory, certificates, s3Service());
    console = consoleGateway(observers.audit(), store.secrets());
    keyMaintenance = requests.kmsKeys.maintenance();
    var writes = new ServiceWrites(index, requests.authorizer, requests.handlers);
    inventories = new InventoryWorker(index, writes, requests.refusals, clock);
    var logDelay = config.limits().internal().logDelay();
    logDelivery =
        new LogDelivery(
            requests.bucketLogs, requests.documents, writes, requests.refusals, clock, logDelay);
    var receivers = new Notifications(index, requests.destinations, clock);
    notifications = new ChangeSender("notifications", receivers, index, clock, observers.meters());
    requests.feeds.add(notifications);
    try {
      website = startWebsite(memory, certificates);
    } catch (IOException bindFailure) {
      logDelivery.close();
      server.close(Duration.ZERO);
      throw bindFailure;
    }
    storedBytes = new StoredBytes(store.stripes(), store.cipher(), requests.kmsKeys);
    keyUses =
        new BackgroundLoop(
            "access key usage",
            Cost.PER_CHANGE,
            KEY_USES_INTERVAL,
            () -> {
              // The keys of monitors and of other sites must not wake an idle server.
              if (index
                  .activity()
                  .withoutIdlePeriod(KEY_USES_INTERVAL.multipliedBy(2))
                  .isPositive()) {
                requests.identities.storeKeyUses();
              }
              return KEY_USES_INTERVAL;
            });
  }

  private HttpService s3Service() {
    // If the host names the bucket, the whole path is the key of an object.
    return PathPrefixes.below(
        config.pathPrefixes().s3(),
        exchange ->
            Address.bucketOfHost(exchange.headers().first("host").orElse(""), config.baseDomains())
                .isEmpty(),
        config.browsers().sandboxPages() ? new PageSandbox(requests.pipeline) : requests.pipeline);
  }

  private Console.Gateway consoleGateway(AuditLog audit, SecretBox secrets) {
    return new Console.Gateway(
        requests.pipeline,
        requests.iamApi,
        requests.directory.isPresent(),
        config.openid().map(login -> new CodeLogin(login, config.openidRoutes())),
        rights(),
        audit,
        requests.identities,
        secrets,
        config.pathPrefixes(),
        new KnownHosts(config.browsers().consoleHosts()),
        config.limits().region(),
        server.address().getPort(),
        requests.clock);
  }

  private Optional<HttpServer> startWebsite(
      ClientMemory memory, Optional<ServerCertificates> certificates) throws IOException {
    var address = config.website().listen();
    if (address.isEmpty()) {
      return Optional.empty();
    }
    var pages =
        new Website(
            config.website(),
            requests.pipeline,
            requests.authorizer,
            requests.documents,
            requests.clock);
    return Optional.of(
        HttpServer.start("website", address.get(), config.http(), memory, certificates, pages));
  }

  /** Returns the identities that sign requests. */
  public Identities identities() {
    return requests.identities;
  }

  /** Returns the other stores from which buckets read what is missing here. */
  public Origins origins() {
    return requests.origins;
  }

  /** Returns the declared destinations of notifications. */
  public Destinations destinations() {
    return requests.destinations;
  }

  /** Returns the feeds of all buckets, to which further senders can be added. */
  public ChangeFeeds feeds() {
    return requests.feeds;
  }

  /** Returns the sender of notifications. */
  public ChangeSender notifications() {
    return notifications;
  }

  /** Returns the buckets of other stores to which objects are copied. */
  public ReplicationTargets replicationTargets() {
    return requests.replicationTargets;
  }

  /** Returns the reader of objects for replication. */
  public StoredBytes storedBytes() {
    return storedBytes;
  }

  /** Returns the admin API for MinIO's clients, which needs a source of the store's state. */
  public MinioApi minio() {
    return requests.minio;
  }

  /**
   * Starts to send changes and to write inventories.
   *
   * @param isActive true while this process does the background work of the cluster
   */
  public void startBackgroundWork(BooleanSupplier isActive) {
    requests.feeds.start(isActive);
    inventories.start(isActive);
  }

  /** Returns the access logs of buckets. */
  public BucketLogs bucketLogs() {
    return requests.recorder.bucketLogs();
  }

  public RunningReads runningReads() {
    return requests.recorder.runningReads();
  }

  /** Returns the access logs and inventories that are refused by their targets or incomplete. */
  public List<Phrase> deliveryProblems() {
    return requests.refusals.recent();
  }

  /** Returns the requests of the last hour. */
  public RecentRequests recentRequests() {
    return requests.recorder.recentRequests();
  }

  /** Returns the last slow requests. */
  public SlowRequests slowRequests() {
    return requests.recorder.slowRequests();
  }

  /**
   * Returns a service with the web console, which passes all other requests on.
   *
   * @param admin serves the admin listener
   * @param processId with which the ids of admin commands begin
   */
  public HttpService console(HttpService admin, String processId) {
    var pages =
        PathPrefixes.below(
            console.prefixes().console(), _ -> true, new Console(console, admin, processId));
    return new WrongPort(pages, requests.pipeline, address().getPort());
  }

  /** Returns the explainer of access decisions. */
  public AccessExplainer explainer() {
    return requests.explainer;
  }

  /** Returns the decider of accesses that were not requested. */
  public BucketRights rights() {
    return requests.explainer::isAllowed;
  }

  public BucketMeters bucketMeters() {
    return requests.recorder.bucketMeters();
  }

  /** Returns the recent requests that failed with a server error. */
  public RequestFailures failures() {
    return requests.recorder.failures();
  }

  /** Returns the address of the S3 listener. */
  public InetSocketAddress address() {
    return server.address();
  }

  /** Returns the address of the website listener, if there is one. */
  public Optional<InetSocketAddress> websiteAddress() {
    return website.map(HttpServer::address);
  }

  @Override
  public List<Worker> workers() {
    return Worker.Owner.all(
        () -> List.of(keyMaintenance, keyUses), requests.feeds, inventories, logDelivery);
  }

  /** Stops accepting requests, waits for current ones until the grace period ends, then stops. */
  public void close(Duration grace) {
    requests.watches.close();
    requests.feeds.close();
    keyMaintenance.close();
    keyUses.close();
    inventories.close();
    website.ifPresent(listener -> listener.close(grace));
    server.close(grace);
    logDelivery.close();
    requests.fetcher.close();
  }

  /** Makes clients reconnect after their next response, so that a load balancer can move them. */
  public void endKeepAlive() {
    website.ifPresent(HttpServer::endKeepAlive);
    server.endKeepAlive();
  }
}
