package ninebark.gateway;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import ninebark.gateway.access.Accounts;
import ninebark.gateway.access.federation.CodeLogin;
import ninebark.gateway.access.federation.LdapDirectory;
import ninebark.gateway.access.identities.Identities;
import ninebark.gateway.access.identities.SecretBox;
import ninebark.gateway.events.destination.Destinations;
import ninebark.gateway.events.feed.ChangeFeeds;
import ninebark.gateway.events.feed.ChangeSender;
import ninebark.gateway.events.notification.Notifications;
import ninebark.gateway.http.ClientMemory;
import ninebark.gateway.http.HttpServer;
import ninebark.gateway.http.HttpService;
import ninebark.gateway.http.PathPrefixes;
import ninebark.gateway.http.ServerCertificates;
import ninebark.gateway.protocol.digest.Md5;
import ninebark.gateway.protocol.document.BucketDocuments;
import ninebark.gateway.protocol.document.PublicAccessBlock;
import ninebark.gateway.protocol.request.Address;
import ninebark.gateway.record.BucketLogs;
import ninebark.gateway.record.DeliveryProblems;
import ninebark.gateway.record.RecentRefusals;
import ninebark.gateway.record.RecentRequests;
import ninebark.gateway.record.RequestAudit;
import ninebark.gateway.record.RequestFailures;
import ninebark.gateway.record.RequestRecorder;
import ninebark.gateway.record.RunningReads;
import ninebark.gateway.record.SlowRequests;
import ninebark.gateway.record.audit.AuditLog;
import ninebark.gateway.s3.backend.Backend;
import ninebark.gateway.s3.backend.ReadListener;
import ninebark.gateway.s3.backend.RequestingIndex;
import ninebark.gateway.s3.backend.StorageClasses;
import ninebark.gateway.s3.backend.StoredBytes;
import ninebark.gateway.s3.operation.Operations;
import ninebark.gateway.s3.origin.ObjectFetcher;
import ninebark.gateway.s3.origin.Origins;
import ninebark.gateway.s3.origin.ReadThroughIndex;
import ninebark.gateway.s3.targets.ReplicatedSettings;
import ninebark.gateway.s3.targets.ReplicationTargets;
import ninebark.gateway.s3.watch.ChangeWatches;
import ninebark.gateway.services.ServiceRequests;
import ninebark.gateway.services.console.Console;
import ninebark.gateway.services.iam.IamApi;
import ninebark.gateway.services.iam.OrganizationsApi;
import ninebark.gateway.services.kms.KmsApi;
import ninebark.gateway.services.kms.KmsKeys;
import ninebark.gateway.services.minio.MinioApi;
import ninebark.metadata.Index;
import ninebark.metadata.StoreClock;
import ninebark.metadata.UploadId;
import ninebark.metadata.lifecycle.DayLength;
import ninebark.metadata.snapshot.IdentityCopies;
import ninebark.metadata.snapshot.IndexSnapshots;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.Stripes;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.background.ClientTraffic;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.background.Worker;
import ninebark.storagenode.trace.Tracer;

/** A running S3 endpoint with its optional website endpoint. Threads: safe. */
public final class Gateway implements Worker.Owner {
  /** Memory for parsed bucket policies and other documents, which nearly every request needs. */
  private static final long DOCUMENT_CACHE_BYTES = 16L << 20;

  private static final Duration KEY_USES_INTERVAL = Duration.ofMinutes(1);

  private final HttpServer server;
  private final Optional<HttpServer> website;
  private final Identities identities;
  private final MinioApi minio;
  private final RequestRecorder recorder;
  private final AccessExplainer explainer;
  private final Console.Gateway console;
  private final BackgroundLoop keyMaintenance;
  private final BackgroundLoop keyUses;
  private final Origins origins;
  private final ObjectFetcher fetcher;
  private final LogDelivery logDelivery;
  private final DeliveryProblems refusals;
  private final ChangeWatches watches;
  private final Destinations destinations;
  private final ChangeFeeds feeds;
  private final ChangeSender notifications;
  private final ReplicationTargets replicationTargets;
  private final StoredBytes storedBytes;
  private final InventoryWorker inventories;

  private Gateway(
      HttpServer server,
      Optional<HttpServer> website,
      Identities identities,
      MinioApi minio,
      RequestRecorder recorder,
      AccessExplainer explainer,
      Console.Gateway console,
      BackgroundLoop keyMaintenance,
      Origins origins,
      ObjectFetcher fetcher,
      LogDelivery logDelivery,
      DeliveryProblems refusals,
      ChangeWatches watches,
      Destinations destinations,
      ChangeFeeds feeds,
      ChangeSender notifications,
      ReplicationTargets replicationTargets,
      StoredBytes storedBytes,
      InventoryWorker inventories) {
    this.server = server;
    this.identities = identities;
    this.minio = minio;
    this.recorder = recorder;
    this.explainer = explainer;
    this.console = console;
    this.website = website;
    this.keyMaintenance = keyMaintenance;
    this.origins = origins;
    this.fetcher = fetcher;
    this.logDelivery = logDelivery;
    this.refusals = refusals;
    this.watches = watches;
    this.destinations = destinations;
    this.feeds = feeds;
    this.notifications = notifications;
    this.replicationTargets = replicationTargets;
    this.storedBytes = storedBytes;
    this.inventories = inventories;
    keyMaintenance.start();
    keyUses =
        new BackgroundLoop(
            "access key usage",
            Cost.PER_CHANGE,
            KEY_USES_INTERVAL,
            () -> {
              identities.storeKeyUses();
              return KEY_USES_INTERVAL;
            });
    keyUses.start();
  }

  /**
   * Creates the objects of the gateway and starts to serve.
   *
   * @param accounts the account that owns the store, and accounts to create if they are missing
   * @param certificates for HTTPS; empty for plain HTTP
   * @param secrets encrypts the secret keys of users
   * @param cipher encrypts the bodies that the index stores
   * @param md5 implementation of the ETags' MD5; {@link Md5#JDK} if there is nothing faster
   * @param lifecycleDay length of a day in lifecycle rules
   * @param reads is called for each object that is read
   * @param traffic counts the requests
   * @param tracer begins a trace for each request
   * @param audit gets changes of settings and identities, and denied requests
   */
  public static Gateway start(
      InetSocketAddress listen,
      Optional<ServerCertificates> certificates,
      GatewayConfig config,
      Accounts accounts,
      SecretBox secrets,
      DataCipher cipher,
      Index index,
      Stripes stripes,
      StorageClasses classes,
      Md5.Source md5,
      DayLength lifecycleDay,
      ReadListener reads,
      RandomGenerator random,
      StoreClock storeClock,
      ClientTraffic traffic,
      Tracer tracer,
      AuditLog audit,
      MeterRegistry registry)
      throws IOException {

    // Clients on this machine sign with its clock, also if that clock is wrong.
    var clock = storeClock.machine();
    LongSupplier contentIds = () -> random.nextLong() & Long.MAX_VALUE;
    var copies =
        new IdentityCopies(
            index,
            new IndexSnapshots.Storage(
                stripes,
                StorageClasses.STANDARD,
                () -> classes.kind(StorageClasses.STANDARD),
                contentIds),
            storeClock);
    var identities = Identities.open(accounts, index, secrets, copies::store, storeClock);
    var kmsKeys = new KmsKeys(identities, secrets, config.limits().region());
    var documents =
        new BucketDocuments(
            index,
            account -> identities.publicAccessBlock(account).orElse(PublicAccessBlock.NONE),
            DOCUMENT_CACHE_BYTES);
    var origins =
        new Origins(index, documents, secrets, config.limits().internal().originTimeout());
    var authorizer =
        new RequestAuthorizer(index, origins, documents, identities, new RecentRefusals());
    var refusals = new DeliveryProblems(clock);
    var bucketLogs =
        new BucketLogs(
            Counter.builder("ninebark.s3.bucketlogs.lost")
                    .description("Requests that are missing in access logs of buckets")
                    .register(registry)
                ::increment,
            refusals);
    var destinations = new Destinations(config.destinations(), identities);
    var watches = new ChangeWatches(index);
    var replicationTargets = new ReplicationTargets(index, secrets, kmsKeys::nameElsewhere);
    var backend =
        new Backend(
            new RequestingIndex(index),
            documents,
            cipher,
            kmsKeys,
            stripes,
            classes,
            identities,
            identities,
            authorizer,
            md5,
            contentIds,
            () -> uploadId(random),
            lifecycleDay,
            reads,
            bucketLogs,
            destinations,
            watches,
            replicationTargets,
            Counter.builder("ninebark.s3.bodies.altered")
                .description(
                    "Bodies refused because the stored bytes differ from the received ones")
                .register(registry),
            config.limits(),
            config.baseDomains(),
            config.legacyBucketDefaults(),
            config.minioCompatibility());
    var fetcher = new ObjectFetcher(backend, origins);
    var directory =
        config.ldap().isPresent()
            ? Optional.of(new LdapDirectory(config.ldap().get()))
            : Optional.<LdapDirectory>empty();
    var minio =
        new MinioApi(
            identities,
            secrets,
            index,
            replicationTargets,
            new ReplicatedSettings(index, destinations));
    var iamApi = new IamApi(identities, secrets, directory, config.openidRoutes());
    var requestAudit = new RequestAudit(audit);
    var recorder = new RequestRecorder(requestAudit, bucketLogs, traffic, tracer, clock, registry);
    var services =
        new ServiceRequests(
            iamApi,
            new KmsApi(identities, kmsKeys),
            new OrganizationsApi(identities, secrets),
            minio,
            requestAudit,
            clock,
            config.baseDomains());
    var handlers =
        new Handlers(
            backend,
            new Operations(backend, Optional.empty()),
            new Operations(
                backend.with(new ReadThroughIndex(backend.index(), origins, fetcher)),
                Optional.of(fetcher)),
            authorizer);
    var pipeline =
        new RequestPipeline(
            config, identities, services, authorizer, handlers, documents, clock, recorder);

    var memory = new ClientMemory(config.clientMemoryBytes());
    Gauge.builder("ninebark.s3.clients.bytes", memory, used -> (double) used.reservedBytes())
        .description("Memory reserved for requests and responses of clients")
        .register(registry);
    // If the host names the bucket, the whole path is the key of an object.
    var s3 =
        PathPrefixes.below(
            config.pathPrefixes().s3(),
            exchange ->
                Address.bucketOfHost(
                        exchange.headers().first("host").orElse(""), config.baseDomains())
                    .isEmpty(),
            pipeline);
    var server = HttpServer.start("gateway", listen, config.http(), memory, certificates, s3);
    var explainer =
        new AccessExplainer(authorizer, identities, directory, config.openidRoutes(), clock);
    var console =
        new Console.Gateway(
            pipeline,
            iamApi,
            directory.isPresent(),
            config.openid().map(login -> new CodeLogin(login, config.openidRoutes())),
            explainer::isAllowed,
            audit,
            identities,
            secrets,
            config.pathPrefixes(),
            config.limits().region(),
            server.address().getPort(),
            clock);
    var keyMaintenance = kmsKeys.maintenance();
    var writes = new ServiceWrites(index, authorizer, handlers);
    var inventories = new InventoryWorker(index, writes, refusals, clock);
    var logDelivery =
        new LogDelivery(
            bucketLogs, documents, writes, refusals, clock, config.limits().internal().logDelay());
    var notifications =
        new ChangeSender(
            "notifications", new Notifications(index, destinations, clock), index, clock, registry);
    var feeds = new ChangeFeeds(index, storeClock, registry);
    feeds.add(notifications);
    Optional<HttpServer> website = Optional.empty();
    var address = config.website().listen();
    if (address.isPresent()) {
      var pages = new Website(config.website(), pipeline, authorizer, documents, clock);
      try {
        website =
            Optional.of(
                HttpServer.start(
                    "website", address.get(), config.http(), memory, certificates, pages));
      } catch (IOException bindFailure) {
        logDelivery.close();
        server.close(Duration.ZERO);
        throw bindFailure;
      }
    }
    return new Gateway(
        server,
        website,
        identities,
        minio,
        recorder,
        explainer,
        console,
        keyMaintenance,
        origins,
        fetcher,
        logDelivery,
        refusals,
        watches,
        destinations,
        feeds,
        notifications,
        replicationTargets,
        new StoredBytes(stripes, cipher, kmsKeys),
        inventories);
  }

  private static UploadId uploadId(RandomGenerator random) {
    var bytes = new byte[16];
    random.nextBytes(bytes);
    return new UploadId(HexFormat.of().formatHex(bytes));
  }

  /** Returns the identities that sign requests. */
  public Identities identities() {
    return identities;
  }

  /** Returns the other stores from which buckets read what is missing here. */
  public Origins origins() {
    return origins;
  }

  /** Returns the declared destinations of notifications. */
  public Destinations destinations() {
    return destinations;
  }

  /** Returns the feeds of all buckets, to which further senders can be added. */
  public ChangeFeeds feeds() {
    return feeds;
  }

  /** Returns the sender of notifications. */
  public ChangeSender notifications() {
    return notifications;
  }

  /** Returns the buckets of other stores to which objects are copied. */
  public ReplicationTargets replicationTargets() {
    return replicationTargets;
  }

  /** Returns the reader of objects for replication. */
  public StoredBytes storedBytes() {
    return storedBytes;
  }

  /** Returns the admin API for MinIO's clients, which needs a source of the store's state. */
  public MinioApi minio() {
    return minio;
  }

  /**
   * Starts to send changes and to write inventories.
   *
   * @param isActive true while this process does the background work of the cluster
   */
  public void startBackgroundWork(BooleanSupplier isActive) {
    feeds.start(isActive);
    inventories.start(isActive);
  }

  /** Returns the access logs of buckets. */
  public BucketLogs bucketLogs() {
    return recorder.bucketLogs();
  }

  public RunningReads runningReads() {
    return recorder.runningReads();
  }

  /** Returns the access logs and inventories that are refused by their targets or incomplete. */
  public List<String> deliveryProblems() {
    return refusals.recent();
  }

  /** Returns the requests of the last hour. */
  public RecentRequests recentRequests() {
    return recorder.recentRequests();
  }

  /** Returns the last slow requests. */
  public SlowRequests slowRequests() {
    return recorder.slowRequests();
  }

  /**
   * Returns a service with the web console, which passes all other requests on.
   *
   * @param admin serves the admin listener
   * @param processId with which the ids of admin commands begin
   */
  public HttpService console(HttpService admin, String processId) {
    return PathPrefixes.below(
        console.prefixes().console(), _ -> true, new Console(console, admin, processId));
  }

  /** Returns the explainer of access decisions. */
  public AccessExplainer explainer() {
    return explainer;
  }

  /** Returns the recent requests that failed with a server error. */
  public RequestFailures failures() {
    return recorder.failures();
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
        () -> List.of(keyMaintenance, keyUses), feeds, inventories, logDelivery);
  }

  /** Stops accepting requests, waits for current ones until the grace period ends, then stops. */
  public void close(Duration grace) {
    watches.close();
    feeds.close();
    keyMaintenance.close();
    keyUses.close();
    inventories.close();
    website.ifPresent(listener -> listener.close(grace));
    server.close(grace);
    logDelivery.close();
    fetcher.close();
  }

  /** Makes clients reconnect after their next response, so that a load balancer can move them. */
  public void endKeepAlive() {
    website.ifPresent(HttpServer::endKeepAlive);
    server.endKeepAlive();
  }
}
