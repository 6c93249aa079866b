package ninebark.deploy.simulation;

import static ninebark.deploy.simulation.ServerOwner.note;
import static ninebark.deploy.simulation.SimulatedServer.ROOT;
import static ninebark.deploy.simulation.SimulatedServer.S3_PORT;

import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import ninebark.deploy.admin.backup.BackupEndpoints;
import ninebark.deploy.admin.backup.BackupView;
import ninebark.gateway.client.StoreAddress;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.remote.replication.TargetStore;
import ninebark.gateway.s3.targets.Bandwidth;
import ninebark.gateway.services.admin.AdminJson;
import ninebark.metadata.lifecycle.TierAdmin;
import ninebark.storagenode.provider.ProviderAccess;

/**
 * The copies that a server keeps elsewhere, and the checks of what they promise. A second server is
 * both its provider and its second site.
 */
record ServerCopies(
    Set<Kind> kinds,
    SimulatedServer server,
    SimulatedServer remote,
    Clients clients,
    ServerOwner owner) {
  enum Kind {
    BACKUP,
    TIER,
    REPLICATION
  }

  static final String TIER = "COLD";

  private String url(String bucket) {
    return remote.url(S3_PORT) + "/" + bucket;
  }

  private Clients.Place place(String bucket) {
    return new Clients.Place(List.of(remote.address()), bucket);
  }

  void start() throws IOException, InterruptedException {
    remote.start();
    var session = clients.new Session(place("tier"));
    owner.insist(
        "the provider does not start",
        () -> {
          var _ = session.send("PUT", "/tier", "", Headers.EMPTY, new byte[0]);
        });
    var id = ROOT.accessKeyId();
    if (kinds.contains(Kind.BACKUP)) {
      var access = new ProviderAccess(url("backup"), id, ROOT.secret());
      var start = new BackupEndpoints.Start(access, Duration.ofDays(30).toSeconds(), false);
      server.command(BackupEndpoints.START, Map.of(), start);
    }
    if (kinds.contains(Kind.TIER)) {
      server.command(
          "/tiers/add", Map.of(), TierAdmin.Settings.of(TIER, url("tier"), id, ROOT.secret()));
      clients.alsoUse(TIER);
    }
    if (kinds.contains(Kind.REPLICATION)) {
      var address = StoreAddress.parse("--to", URI.create(remote.url(S3_PORT)));
      server.command(
          "/replication/start",
          Map.of("bucket", VersionKeeper.BUCKET),
          new TargetStore(address, id, ROOT.secret(), Bandwidth.UNLIMITED, true));
    }
  }

  /** Waits until the second site has exactly the versions of the first, with their bodies. */
  void awaitReplica() throws InterruptedException {
    if (kinds.contains(Kind.REPLICATION)) {
      owner.await(
          "the second site does not catch up",
          () -> clients.replicaProblem(place(VersionKeeper.BUCKET)));
      owner.insist(
          "the second site cannot be read",
          () -> clients.readVersions(place(VersionKeeper.BUCKET)));
    }
  }

  /**
   * Destroys all drives as soon as the backup claims to have every change, and recovers the store
   * from the provider. The clients must be idle.
   */
  void recoverFromBackup() throws IOException, InterruptedException {
    var lastChange = owner.now();
    owner.await(
        "the backup does not become current",
        () -> {
          var view = AdminJson.read(server.query(BackupEndpoints.STATUS), BackupView.class);
          var until = view.backup().orElseThrow().completeUntil();
          return view.isOk() && until.filter(lastChange::isBefore).isPresent()
              ? Optional.empty()
              : Optional.of(view.toString());
        });
    note("all drives are destroyed");
    server.cutPower();
    for (var drive : server.machine.drives()) {
      drive.exchange();
    }
    var command =
        new ArrayList<>(List.of("store", "--key=" + owner.rootKey, "--from=" + url("backup")));
    if (kinds.contains(Kind.TIER)) {
      command.add("--tier=" + TIER + "=" + url("tier"));
    }
    server.recover(command.toArray(String[]::new));
    server.start();
    owner.readAll("the recovery from the backup lacks objects");
  }
}
