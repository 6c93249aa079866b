package ninebark.deploy.process;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import ninebark.deploy.membership.Admission;
import ninebark.deploy.membership.MemberState;
import ninebark.deploy.membership.MemberSurvey;
import ninebark.deploy.membership.VoterUpkeep;
import ninebark.deploy.setup.config.AvailableMemory;
import ninebark.deploy.setup.config.HostPort;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.deploy.setup.credentials.MetricsToken;
import ninebark.deploy.setup.credentials.RootCredentials;
import ninebark.deploy.setup.plan.DiskFolders;
import ninebark.deploy.status.MachineSpace;
import ninebark.deploy.status.SpaceMeter;
import ninebark.gateway.access.identities.RootKeyUpdates;
import ninebark.gateway.http.HttpServer;
import ninebark.gateway.services.admin.AdminServer;
import ninebark.lifecycle.garbage.GarbageUsers;
import ninebark.scrubber.scrub.IndexScrub;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.background.Activity;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.failure.ConfigException;
import ninebark.storagenode.shard.LocalDisks;
import ninebark.storagenode.shard.RocksMemory;
import ninebark.storagenode.trust.ProcessRole;

/** A member of a cluster without a gateway: it serves disks, holds an index replica, or both. */
public final class BackendProcess implements ServerProcess {
  private static final Duration KEYS_INTERVAL = Duration.ofSeconds(5);

  private final Store.Inputs inputs;
  private final NinebarkConfig config;
  private final StorePlace.InCluster place;
  private final Optional<LocalDisks> disks;

  /** Empty for a machine that only stores, which may not use the index. */
  private final Optional<MemberBackend> backend;

  private final HttpServer admin;

  BackendProcess(Store.Inputs inputs, StorePlace.InCluster place, Consumer<Throwable> panic)
      throws IOException, ConfigException {
    this.inputs = inputs;
    this.place = place;
    config = inputs.config();
    var resources = inputs.resources();
    var meters = inputs.meters();
    var memory = resources.add(new RocksMemory(AvailableMemory.metadataCacheBytes(config)));
    var keys = readKeys();
    if (keys.isPresent()) {
      place.memberServer().admitWith(new Admission(keys.get(), Optional.empty()));
      backend = Optional.of(new MemberBackend(inputs, place, memory, panic));
      disks = backend.get().ownDisks;
      backend.get().replica().orElseThrow().reserve().keep();
      resources.add(
          IndexScrub.start(
              backend.get().replica().orElseThrow(),
              config.scrub(),
              inputs.clock(),
              meters,
              resources.activity()));
      var snapshots =
          ReplicaSnapshots.start(
              inputs, backend.get(), place.folder(), new DataCipher(keys.get().versions()));
      MemberSurvey.answerWith(
          place.memberServer(), new GarbageUsers(Optional.of(snapshots), Optional.empty()));
    } else {
      backend = Optional.empty();
      disks = MemberBackend.serveDisks(inputs, place.member(), memory);
    }
    resources.add(keyUpkeep(keys)).start(resources.activity());
    DiskFolders.settle(place.folder(), config);
    var voter = backend.flatMap(MemberBackend::voter);
    resources.workers().bind(meters);
    var root = place.folder().root();
    var space = new SpaceMeter(root, disks, resources.activity()::isAsleep);
    place.memberServer().answer(MachineSpace.TOPIC, _ -> space.measure());
    var reads = backend.map(present -> new ReadProbe(present.index(), Optional::empty));
    admin =
        AdminServer.start(
            config.admin(),
            config.gateway().http(),
            ListenerCertificates.open(config.tls(), meters),
            new AdminServer.Monitoring(
                root,
                () ->
                    Stream.concat(
                            reads.flatMap(ReadProbe::problem).stream(),
                            place.member().reasonNotReady().stream())
                        .toList(),
                meters::scrape,
                MetricsToken.obtain(inputs.environment(), root)),
            Optional.empty(),
            UnaryOperator.identity());
    resources.add(() -> admin.close(Duration.ZERO));
    voter.ifPresent(VoterUpkeep::start);
    MemberState.announce(place.memberServer(), /* isChanging= */ false);
    place.member().awaitDisks();
  }

  /** A replica that founds a cluster also creates the keys of the root account for the gateways. */
  private Optional<Admission.StoreKeys> readKeys() throws IOException, ConfigException {
    var self = place.member().self();
    if (!self.holdsKeys()) {
      return Optional.empty();
    }
    var rootKey = place.folder().rootKey(config, inputs.environment());
    var file = config.cluster().credentials().orElse(place.folder().credentials());
    var credentials =
        self.isConverted()
            ? Optional.<RootCredentials>empty()
            : Optional.of(StoreData.obtainCredentials(inputs.environment(), file));
    return Optional.of(new Admission.StoreKeys(rootKey, rootKey.require(() -> {}), credentials));
  }

  /** Receives new versions of the root key, which snapshots need, and keeps the shares repaired. */
  private BackgroundLoop keyUpkeep(Optional<Admission.StoreKeys> keys) throws IOException {
    var file = place.member().file();
    var updates =
        backend.map(present -> new RootKeyUpdates(present.index(), keys.orElseThrow().versions()));
    Optional<SecretFiles> secrets =
        disks.isPresent()
            ? Optional.of(
                new SecretFiles(
                    place.folder(),
                    keys,
                    Optional.of(file),
                    disks.get(),
                    () -> file.get().disks(),
                    config.disk().sleep()))
            : Optional.empty();
    return new BackgroundLoop(
        "shares of the keys",
        Cost.CONSTANT,
        KEYS_INTERVAL,
        () -> {
          if (updates.isPresent()) {
            updates.get().read();
          }
          secrets.ifPresent(SecretFiles::repairIfDue);
          if (backend.isPresent() && secrets.isPresent()) {
            KeyUpkeep.publish(backend.get().index(), inputs.name(), secrets.get().report());
          }
          return KEYS_INTERVAL;
        });
  }

  public String startupText(Duration startTime) {
    var text = new StringBuilder(StartupText.headline(startTime));
    var self = place.member().self();
    StartupText.machine(text, self);
    StartupText.line(text, "roles", ProcessRole.describe(self.roles()));
    disks.ifPresent(own ->
        StartupText.line(
            text,
            "disks",
            "%d online, %d offline".formatted(own.all().size(), own.offline().size())));
    StartupText.line(
        text,
        "metrics",
        "%s://%s/metrics"
            .formatted(
                config.tls().isEmpty() ? "http" : "https", HostPort.format(admin.address())));
    StartupText.line(
        text,
        "next step",
        "run 'ninebark status'; most other commands need a gateway, which this machine lacks");
    return text.toString();
  }

  @Override
  public InetSocketAddress adminAddress() {
    return admin.address();
  }

  @Override
  public Activity activity() {
    return inputs.resources().activity();
  }

  @Override
  public void close() {
    MemberState.announce(place.memberServer(), /* isChanging= */ true);
    backend.ifPresent(MemberBackend::resign);
    backend.ifPresent(MemberBackend::beginClosing);
    inputs.resources().close();
    new MemberSurvey(place.member().file()).announceStop();
  }
}
