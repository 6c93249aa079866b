package ninebark.deploy.process;

import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import ninebark.deploy.admin.backup.GatewayIdentities;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.deploy.setup.minio.BucketFolders;
import ninebark.deploy.setup.plan.MinioVolume;
import ninebark.gateway.Gateway;
import ninebark.gateway.access.identities.IdentityTransfer;
import ninebark.gateway.access.identities.SecretBox;
import ninebark.gateway.access.sigv4.Signer;
import ninebark.gateway.client.LocalClient;
import ninebark.gateway.client.S3Provider;
import ninebark.gateway.http.ServerCertificates;
import ninebark.gateway.record.audit.AuditCopy;
import ninebark.gateway.record.audit.AuditDestination;
import ninebark.gateway.record.audit.AuditWriter;
import ninebark.gateway.remote.replication.IdentityReplication;
import ninebark.gateway.remote.replication.SiteUpkeep;
import ninebark.gateway.s3.backend.StorageClasses;
import ninebark.gateway.services.declare.DeclaredBuckets;
import ninebark.gateway.services.declare.DeclaredIdentities;
import ninebark.lifecycle.archive.ArchiveSource;
import ninebark.lifecycle.backup.Backup;
import ninebark.lifecycle.backup.Job;
import ninebark.lifecycle.backup.Rehearsals;
import ninebark.lifecycle.backup.RestoreTarget;
import ninebark.lifecycle.backup.Restores;
import ninebark.lifecycle.tier.TierCommands;
import ninebark.lifecycle.tier.TierWorker;
import ninebark.metadata.StoreClock;
import ninebark.metadata.pack.TierRecall;

/** The third part of a {@link Store}: the S3 endpoint, its audit log, replication and backup. */
final class StoreGateway {
  private static final Duration MIN_TIER_INTERVAL = Duration.ofSeconds(1);

  private final NinebarkConfig config;
  private final StoreClock clock;
  private final PrometheusMeterRegistry meters;
  private final OpenResources resources;
  private final StoreData data;
  private final S3Service service;

  final Optional<ServerCertificates> certificates;
  final AuditWriter audit;
  final List<AuditCopy> auditCopies;
  final Gateway gateway;
  final IdentityReplication identityReplication;
  final SiteUpkeep siteUpkeep;
  final Backup backup;
  final Restores restores;
  final Rehearsals rehearsals;
  final TierCommands tierCommands;
  final TierWorker tiers;

  /**
   * @param drainTimeout returns the time for running requests when the store is closed
   */
  StoreGateway(
      Store.Inputs inputs, StoreData data, StoreWorkers workers, Supplier<Duration> drainTimeout)
      throws IOException {
    config = inputs.config();
    clock = inputs.clock();
    meters = inputs.meters();
    resources = inputs.resources();
    this.data = data;
    certificates = ListenerCertificates.open(config.tls(), meters);
    audit =
        resources.add(AuditWriter.start(data.folder.audit(), config.audit().keepBytes(), meters));
    service = new S3Service(inputs, workers, certificates, audit, drainTimeout);
    gateway = service.gateway;
    identityReplication = service.identityReplication;
    siteUpkeep = service.siteUpkeep;
    var identities =
        new GatewayIdentities(
            new IdentityTransfer(gateway.identities(), new SecretBox(data.rootKeys)));
    var source = new ArchiveSource(data.folder.cluster(), data.index, workers.stripes, identities);
    backup =
        resources.add(
            new Backup(
                source,
                data.cipher,
                S3Provider::new,
                data::isRootKeySaved,
                workers.isBackgroundLeader,
                clock,
                meters));
    // The gateway has read the newest versions of the root key, which the tiers may need.
    data.tiers.refresh();
    tierCommands = new TierCommands(data.tiers, data.folder.cluster(), data.localKey.accessKeyId());
    LongSupplier contentIds = () -> inputs.random().nextLong() & Long.MAX_VALUE;
    tiers =
        resources.add(
            new TierWorker(
                data.tiers,
                new TierWorker.Setup(
                    source,
                    Collections.max(List.of(MIN_TIER_INTERVAL, config.lifecycle().interval())),
                    config.garbageCollection().orphanAge(),
                    workers.transitions::throttle,
                    new TierRecall(data.index, workers.stripes, data.classes::findKind, contentIds),
                    workers.isBackgroundLeader,
                    data::isRootKeySaved),
                meters));
    restores =
        resources.add(
            new Restores(
                new RestoreTarget(
                    data.index,
                    workers.stripes,
                    data.cipher,
                    data.classes::findKind,
                    identities,
                    contentIds,
                    !data.rootKey.isInEnvironment(),
                    tierCommands),
                S3Provider::new));
    RehearsalStore.removeLeftover(data.folder.root());
    rehearsals =
        resources.add(
            new Rehearsals(
                restores.target(),
                S3Provider::new,
                (parent, bytes) -> new RehearsalStore(inputs, data, parent, bytes),
                new Job()));
    auditCopies = auditCopies(inputs.name());
    // The gateway has verified the root key. A damaged one must not replace the shares.
    data.protectSecrets();
  }

  void applyDeclarations() throws IOException {
    var identities = gateway.identities();
    new DeclaredIdentities(identities, new SecretBox(data.rootKeys), clock.instant())
        .apply(config.declare());
    declaredBuckets().apply(config.declare());
  }

  /** Turns the empty folders beside the data folder into buckets, now and when they appear. */
  void watchBucketFolders() throws IOException {
    var volume = MinioVolume.around(data.folder.root());
    if (volume.isPresent()) {
      resources.add(BucketFolders.start(volume.get(), declaredBuckets(), resources.activity()));
    }
  }

  private DeclaredBuckets declaredBuckets() {
    return new DeclaredBuckets(
        data.index,
        gateway.identities().accounts().owner().id(),
        config.gateway().limits().region(),
        config.gateway().legacyBucketDefaults(),
        config.gateway().minioCompatibility().bucketDefaults(),
        name ->
            data.classes.including(name).get(name)
                instanceof StorageClasses.StorageClass.Available);
  }

  void start(BooleanSupplier isBackgroundLeader) {
    service.start(isBackgroundLeader);
    backup.start();
    tiers.start();
  }

  LocalClient localClient() {
    return new LocalClient(
        gateway.address(),
        certificates,
        new Signer(
            data.credentials.accessKey(),
            data.credentials.secretKey(),
            config.gateway().limits().region()),
        clock.machine());
  }

  private List<AuditCopy> auditCopies(String process) throws IOException {
    var destinations = new ArrayList<AuditDestination>();
    config
        .audit()
        .bucket()
        .map(bucket -> new AuditDestination.Bucket(localClient(), bucket, process))
        .ifPresent(destinations::add);
    config
        .audit()
        .webhook()
        .map(address ->
            new AuditDestination.Webhook(
                URI.create(address), config.audit().webhookAuthorization()))
        .ifPresent(destinations::add);
    var copies = new ArrayList<AuditCopy>();
    for (var destination : destinations) {
      copies.add(resources.add(AuditCopy.start(data.folder.audit(), audit, destination)));
    }
    return copies;
  }

  /** Returns the URL of a listener for clients on this machine. */
  String url(InetSocketAddress listener) {
    return StartupText.url(certificates, listener);
  }
}
