package ninebark.deploy.process;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import ninebark.deploy.setup.traces.TraceExport;
import ninebark.gateway.Gateway;
import ninebark.gateway.access.identities.SecretBox;
import ninebark.gateway.events.feed.ChangeSender;
import ninebark.gateway.http.ServerCertificates;
import ninebark.gateway.protocol.digest.Md5;
import ninebark.gateway.record.audit.AuditLog;
import ninebark.gateway.remote.replication.IdentityReplication;
import ninebark.gateway.remote.replication.ReplicatedBuckets;
import ninebark.gateway.remote.replication.Replication;
import ninebark.gateway.s3.targets.ReplicationProgress;
import ninebark.metadata.RestoreHold;
import ninebark.metadata.TracedIndex;
import ninebark.storagenode.background.ClientTraffic;

/**
 * The S3 endpoint with its notifications and replication: the part of a {@link StoreGateway} that
 * needs no data folder.
 */
final class S3Service {
  private final StoreCore core;
  final Gateway gateway;
  final IdentityReplication identityReplication;
  final ReplicatedBuckets replicatedBuckets;

  /**
   * @param drainTimeout returns the time for running requests when the store is closed
   */
  S3Service(
      Store.Inputs inputs,
      StoreWorkers workers,
      Optional<ServerCertificates> certificates,
      Md5.Source md5,
      AuditLog audit,
      Supplier<Duration> drainTimeout)
      throws IOException {
    core = workers.core;
    var config = inputs.config();
    var clock = inputs.clock();
    var meters = inputs.meters();
    var resources = inputs.resources();
    gateway =
        Gateway.start(
            config.listen(),
            certificates,
            config.gateway(),
            core.accounts(),
            new SecretBox(core.rootKeys()),
            core.cipher(),
            new TracedIndex(core.index()),
            workers.stripes,
            core.classes(),
            md5,
            config.lifecycle().day(),
            workers.accesses::recordRead,
            inputs.random(),
            clock,
            workers.traffic,
            resources.add(TraceExport.start(config.traces(), inputs.name(), Version.ofBuild())),
            audit,
            meters);
    workers.lifecycle.onAction(gateway.bucketLogs()::add);
    resources.addWorkers(gateway);
    resources.add(() -> gateway.close(drainTimeout.get()));
    var copies = replication(workers.traffic);
    var replication = new ChangeSender("replication", copies, core.index(), clock, meters);
    gateway.feeds().add(replication);
    gateway
        .replicationTargets()
        .setProgress(new ReplicationProgress(clock.instant(), replication::failures));
    identityReplication =
        resources.add(new IdentityReplication(gateway.identities().shared(), clock));
    replicatedBuckets =
        resources.add(
            new ReplicatedBuckets(
                core.index(),
                gateway.replicationTargets(),
                copies,
                identityReplication,
                clock,
                meters));
  }

  private Replication replication(ClientTraffic traffic) {
    var copies =
        new Replication(
            core.index(),
            gateway.replicationTargets(),
            core.cluster(),
            gateway.storedBytes(),
            traffic);
    gateway.replicationTargets().setTest(copies::test);
    return copies;
  }

  void start(BooleanSupplier isBackgroundLeader) {
    gateway.startBackgroundWork(isBackgroundLeader);
    replicatedBuckets.start(core.hold().unlessHeld(RestoreHold.Scope.STORE, isBackgroundLeader));
  }
}
