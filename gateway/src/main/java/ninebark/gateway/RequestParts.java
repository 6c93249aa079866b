package ninebark.gateway;

import io.micrometer.core.instrument.Counter;
import java.io.IOException;
import java.time.InstantSource;
import java.util.HexFormat;
import java.util.Optional;
import ninebark.gateway.access.federation.LdapDirectory;
import ninebark.gateway.access.identities.Identities;
import ninebark.gateway.events.destination.Destinations;
import ninebark.gateway.events.feed.ChangeFeeds;
import ninebark.gateway.protocol.document.BucketDocuments;
import ninebark.gateway.protocol.document.PublicAccessBlock;
import ninebark.gateway.record.BucketLogs;
import ninebark.gateway.record.DeliveryProblems;
import ninebark.gateway.record.RecentRefusals;
import ninebark.gateway.record.RequestAudit;
import ninebark.gateway.record.RequestRecorder;
import ninebark.gateway.remote.replication.Replication;
import ninebark.gateway.s3.backend.Backend;
import ninebark.gateway.s3.backend.RequestingIndex;
import ninebark.gateway.s3.backend.StorageClasses;
import ninebark.gateway.s3.operation.Operations;
import ninebark.gateway.s3.origin.ObjectFetcher;
import ninebark.gateway.s3.origin.Origins;
import ninebark.gateway.s3.origin.ReadThroughIndex;
import ninebark.gateway.s3.targets.ReplicatedSettings;
import ninebark.gateway.s3.targets.ReplicationProgress;
import ninebark.gateway.s3.targets.ReplicationTargets;
import ninebark.gateway.s3.watch.ChangeWatches;
import ninebark.gateway.services.ServiceRequests;
import ninebark.gateway.services.iam.IamApi;
import ninebark.gateway.services.iam.OrganizationsApi;
import ninebark.gateway.services.kms.KmsApi;
import ninebark.gateway.services.kms.KmsKeys;
import ninebark.gateway.services.minio.MinioApi;
import ninebark.gateway.services.minio.ReplicationOperations;
import ninebark.metadata.UploadId;
import ninebark.metadata.snapshot.IdentityCopies;
import ninebark.metadata.snapshot.IndexSnapshots;

/**
 * Builds the parts of a {@link Gateway} that handle a request, from the identities up to the
 * pipeline.
 */
final class RequestParts {
  /** Memory for parsed bucket policies and other documents, which nearly every request needs. */
  private static final long DOCUMENT_CACHE_BYTES = 16L << 20;

  private final GatewayConfig config;
  private final Gateway.Store store;
  private final Gateway.Observers observers;

  /** Clients on this machine sign with its clock, also if that clock is wrong. */
  final InstantSource clock;

  final Identities identities;
  final KmsKeys kmsKeys;
  final BucketDocuments documents;
  final Origins origins;
  final RequestAuthorizer authorizer;
  final DeliveryProblems refusals;
  final BucketLogs bucketLogs;
  final Destinations destinations;
  final ChangeWatches watches;
  final ChangeFeeds feeds;
  final ReplicationTargets replicationTargets;
  final ObjectFetcher fetcher;
  final Optional<LdapDirectory> directory;
  final AccessExplainer explainer;
  final MinioApi minio;
  final IamApi iamApi;
  final RequestRecorder recorder;
  final Handlers handlers;
  final RequestPipeline pipeline;

  RequestParts(GatewayConfig config, Gateway.Store store, Gateway.Observers observers)
      throws IOException {
    this.config = config;
    this.store = store;
    this.observers = observers;
    var index = store.index();
    var secrets = store.secrets();
    var meters = observers.meters();
    clock = store.clock().machine();
    identities = openIdentities();
    kmsKeys = new KmsKeys(identities, secrets, config.limits().region());
    documents =
        new BucketDocuments(
            index,
            account -> identities.publicAccessBlock(account).orElse(PublicAccessBlock.NONE),
            DOCUMENT_CACHE_BYTES);
    origins = new Origins(index, documents, secrets, config.limits().internal().originTimeout());
    authorizer = new RequestAuthorizer(index, origins, documents, identities, new RecentRefusals());
    refusals = new DeliveryProblems(clock);
    var lostLogs =
        Counter.builder("ninebark.s3.bucketlogs.lost")
            .description("Requests that are missing in access logs of buckets")
            .register(meters);
    bucketLogs = new BucketLogs(lostLogs::increment, refusals);
    destinations = new Destinations(config.destinations(), identities);
    watches = new ChangeWatches(index);
    feeds = new ChangeFeeds(index, store.clock(), meters);
    var progress =
        new ReplicationProgress(store.clock().instant(), () -> feeds.failures(Replication.WORK));
    replicationTargets =
        new ReplicationTargets(
            index, secrets, kmsKeys::nameElsewhere, store.targetTest(), progress);
    var backend = backend();
    fetcher = new ObjectFetcher(backend, origins);
    directory =
        config.ldap().isPresent()
            ? Optional.of(new LdapDirectory(config.ldap().get()))
            : Optional.empty();
    var settings = new ReplicatedSettings(index, destinations, store.classes()::canBeDefault);
    explainer =
        new AccessExplainer(authorizer, identities, directory, config.openidRoutes(), clock);
    minio =
        new MinioApi(
            identities, secrets, index, replicationTargets, settings, explainer::isAllowed);
    iamApi =
        new IamApi(
            identities,
            secrets,
            directory,
            config.openidRoutes(),
            config.minioCompatibility().lenientRequests());
    var audit = new RequestAudit(observers.audit());
    recorder =
        new RequestRecorder(
            audit,
            bucketLogs,
            observers.traffic(),
            identities.activity(),
            observers.tracer(),
            clock,
            meters);
    var services = services(audit);
    handlers = handlers(backend);
    pipeline =
        new RequestPipeline(
            config, identities, services, authorizer, handlers, documents, clock, recorder);
  }

  private Identities openIdentities() throws IOException {
    var storage =
        new IndexSnapshots.Storage(
            store.stripes(),
            StorageClasses.STANDARD,
            () -> store.classes().kind(StorageClasses.STANDARD),
            this::newContentId);
    var copies = new IdentityCopies(store.index(), storage, store.clock());
    return Identities.open(
        store.accounts(), store.index(), store.secrets(), copies::store, store.clock());
  }

  private Backend backend() {
    return new Backend(
        new RequestingIndex(store.index()),
        documents,
        store.cipher(),
        kmsKeys,
        store.stripes(),
        store.classes(),
        identities,
        identities,
        authorizer,
        this::newContentId,
        this::newUploadId,
        store.lifecycleDay(),
        observers.reads(),
        bucketLogs,
        destinations,
        watches,
        replicationTargets,
        Counter.builder("ninebark.s3.bodies.altered")
            .description("Bodies refused because the stored bytes differ from the received ones")
            .register(observers.meters()),
        config.limits(),
        store.isDeclared(),
        config.baseDomains(),
        config.legacyBucketDefaults(),
        config.minioCompatibility());
  }

  private ServiceRequests services(RequestAudit audit) {
    return new ServiceRequests(
        iamApi,
        new KmsApi(identities, kmsKeys),
        new OrganizationsApi(identities, store.secrets()),
        minio,
        audit,
        clock,
        config.baseDomains());
  }

  private Handlers handlers(Backend backend) {
    var extensions = new ReplicationOperations(backend).handlers();
    return new Handlers(
        backend,
        new Operations(backend, Optional.empty(), extensions),
        new Operations(
            backend.with(new ReadThroughIndex(backend.index(), origins, fetcher)),
            Optional.of(fetcher),
            extensions),
        authorizer);
  }

  private long newContentId() {
    return store.random().nextLong() & Long.MAX_VALUE;
  }

  private UploadId newUploadId() {
    var bytes = new byte[16];
    store.random().nextBytes(bytes);
    return new UploadId(HexFormat.of().formatHex(bytes));
  }
}
