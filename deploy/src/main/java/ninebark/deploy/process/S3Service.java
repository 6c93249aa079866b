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
import ninebark.gateway.record.audit.AuditLog;
import ninebark.gateway.remote.replication.IdentityReplication;
import ninebark.gateway.remote.replication.Replication;
import ninebark.gateway.remote.replication.SiteUpkeep;
import ninebark.metadata.RestoreHold;
import ninebark.metadata.TracedIndex;

/**
 * The S3 endpoint with its notifications and replication: the part of a {@link StoreGateway} that
 * needs no data folder.
 */
final class S3Service {
  private final StoreCore core;
  final Gateway gateway;
  final IdentityReplication identityReplication;
  final SiteUpkeep siteUpkeep;

  /**
   * @param drainTimeout returns the time for running requests when the store is closed
   */
  S3Service(
      Store.Inputs inputs,
      StoreWorkers workers,
      Optional<ServerCertificates> certificates,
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
            new Gateway.Store(
                core.accounts(),
                new SecretBox(core.rootKeys()),
                core.cipher(),
                new TracedIndex(core.index()),
                workers.stripes,
                core.classes(),
                config.lifecycle().day(),
                Replication::test,
                config.declare().buckets()::containsKey,
                inputs.random(),
                clock),
            new Gateway.Observers(
                workers.accesses::recordRead,
                workers.traffic,
                resources.add(TraceExport.start(config.traces(), inputs.name(), Version.ofBuild())),
                audit,
                meters));
    workers.lifecycle.onAction(gateway.bucketLogs()::add);
    resources.addWorkers(gateway);
    resources.add(() -> gateway.close(drainTimeout.get()));
    var copies =
        new Replication(
            core.index(),
            gateway.replicationTargets(),
            core.cluster(),
            gateway.storedBytes(),
            workers.traffic);
    gateway.feeds().add(new ChangeSender(Replication.WORK, copies, core.index(), clock, meters));
    identityReplication =
        resources.add(new IdentityReplication(gateway.identities().shared(), clock));
    siteUpkeep =
        resources.add(
            new SiteUpkeep(
                core.index(),
                gateway.replicationTargets(),
                copies,
                identityReplication,
                clock,
                meters));
  }

  void start(BooleanSupplier isBackgroundLeader) {
    gateway.startBackgroundWork(isBackgroundLeader);
    siteUpkeep.start(core.hold().unlessHeld(RestoreHold.Scope.STORE, isBackgroundLeader));
  }
}
