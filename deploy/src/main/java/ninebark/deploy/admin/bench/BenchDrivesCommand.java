package ninebark.deploy.admin.bench;

import java.io.IOException;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import ninebark.bench.client.Endpoint;
import ninebark.bench.client.RequestSigner;
import ninebark.bench.drives.BenchDrives;
import ninebark.bench.drives.DriveServer;
import ninebark.bench.drives.Turnover;
import ninebark.bench.drives.Turnover.Figure;
import ninebark.deploy.admin.client.AdminClient;
import ninebark.deploy.admin.client.CommandRefusedException;
import ninebark.deploy.admin.client.LocalServer;
import ninebark.deploy.admin.cluster.FreePorts;
import ninebark.deploy.admin.cluster.LocalCluster;
import ninebark.deploy.admin.disk.DisksView;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.deploy.sizing.Installation;
import ninebark.deploy.sizing.Plan;
import ninebark.gateway.services.admin.AdminJson;
import ninebark.metadata.Reencoding;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.failure.ConfigException;
import ninebark.storagenode.file.DeviceClass;
import ninebark.storagenode.file.Drive;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code ninebark bench drives}, able to start and to administer servers. */
@Command(name = "drives")
public final class BenchDrivesCommand extends BenchDrives {
  /** Leaves room for the uploads of a day, which are an eighth of the store here. */
  private static final double TURNOVER_FILL = 0.6;

  @Option(
      names = "--port",
      paramLabel = "PORT",
      description = "The server uses this port and the next one (default: free ones).")
  private Optional<Integer> port = Optional.empty();

  // The parts of the admin endpoints that the benchmark reads.
  record DiskList(List<Disk> disks) {}

  record Disk(
      Drive drive, DiskState state, Optional<DisksView.FaultKind> faultKind, long heldBytes) {

    boolean isClosing() {
      return faultKind.equals(Optional.of(DisksView.FaultKind.CLOSING));
    }
  }

  record Reencodings(List<Progress> reencodings) {}

  record Progress(Reencoding.Stage stage) {}

  record Status(long usedBytes) {}

  /** Plans drives that the objects fill to {@link #TURNOVER_FILL}. */
  @Override
  protected Turnover.Forecast forecast(int objectCount) throws IOException {
    var plan = plan(objectCount, objectCount * Turnover.OBJECT_BYTES / 2);
    // The deleted share depends on the fill, so the size is found in a few steps.
    for (int step = 0; step < 6; step++) {
      double factor = plan.space().fill() / TURNOVER_FILL;
      plan = plan(objectCount, (long) ((double) plan.installation().driveBytes() * factor));
    }
    var reencoding = plan.reencoding().load();
    var compaction = plan.packCompaction().load();
    var loads =
        Map.of(
            Figure.UPLOADS, plan.clientLoad(),
            Figure.REENCODING, reencoding,
            Figure.DAY, plan.clientLoad().plus(reencoding).plus(compaction),
            Figure.SCRUB, plan.scrub().load().plus(plan.consistencyCheck().load()),
            Figure.REBUILD, plan.rebuild());
    var figures = new EnumMap<Figure, Double>(Figure.class);
    loads.forEach((figure, load) -> figures.put(figure, load.driveSeconds(DeviceClass.HDD)));
    figures.put(Figure.DELETED_PERCENT, 100 * plan.space().deletedShare());
    var scheme = plan.costs().longTerm();
    return new Turnover.Forecast(
        plan.installation().driveBytes(), (double) scheme.n() / scheme.k(), figures);
  }

  private static Plan plan(int objectCount, long driveBytes) throws IOException {
    long bytes = objectCount * Turnover.OBJECT_BYTES;
    long daily = bytes / Turnover.DAYS;
    var store =
        new Installation(
            1,
            1,
            Turnover.DRIVES,
            driveBytes,
            DeviceClass.HDD,
            10e9,
            objectCount,
            OptionalLong.of(bytes),
            daily,
            0,
            daily);
    try {
      return new Plan(store, NinebarkConfig.DEFAULT);
    } catch (ConfigException impossible) {
      throw new IOException(impossible);
    }
  }

  @Override
  protected DriveServer.Starter starter(Optional<Path> jar) {
    return (folder, settings) -> {
      var ports = port.isPresent() ? List.of(port.get(), port.get() + 1) : FreePorts.find(2);
      LocalCluster.configureServer(folder, settings, ports);
      if (!turnsOver()) {
        // These servers stop before that compiler has paid for itself.
        LocalCluster.disableOptimizingCompiler(folder);
      }
      var opened = LocalCluster.open(folder);
      return start(jar.map(opened::withBuild).orElse(opened));
    };
  }

  /** Starts a store of one process. */
  static DriveServer start(LocalCluster store) throws IOException, InterruptedException {
    store.startAll();
    var local =
        LocalServer.read(store.members().getFirst().config().data().resolve(LocalServer.FILE));
    return new Started(store, local, new AdminClient(local.admin(), Optional.empty(), local::key));
  }

  private record Started(LocalCluster store, LocalServer local, AdminClient admin)
      implements DriveServer {
    @Override
    public Endpoint endpoint() {
      return Endpoint.parse(store.endpoint());
    }

    @Override
    public RequestSigner signer() {
      return RequestSigner.of(local.key().accessKeyId(), local.key().secret(), "us-east-1");
    }

    @Override
    public Map<Path, Long> heldBytes() throws IOException, InterruptedException {
      return disks()
          .collect(
              Collectors.toMap(disk -> Path.of(disk.drive().folder()), Disk::heldBytes, Long::sum));
    }

    @Override
    public long usedBytes() throws IOException, InterruptedException {
      return AdminJson.read(admin.query("/status", Map.of()), Status.class).usedBytes();
    }

    @Override
    public void startReencoding() throws IOException, InterruptedException {
      var _ = admin.command("/reencoding/start", Map.of("class", "STANDARD"));
    }

    @Override
    public boolean isReencoding() throws IOException, InterruptedException {
      return AdminJson.read(admin.query("/reencoding", Map.of()), Reencodings.class)
          .reencodings()
          .stream()
          .anyMatch(run -> run.stage() == Reencoding.Stage.RUNNING);
    }

    @Override
    public boolean release(Path folder) throws IOException, InterruptedException {
      var disk =
          disks()
              .filter(one -> folder.equals(Path.of(one.drive().folder())))
              .findFirst()
              .orElseThrow();
      if (disk.state() != DiskState.OFFLINE) {
        try {
          var _ = admin.command("/disks/replace", Map.of("disk", folder.toString()));
        } catch (CommandRefusedException _) {
          // The disk is needed until a repair has ended.
        }
        return false;
      }
      return !disk.isClosing();
    }

    @Override
    public void fail(Path folder) throws IOException, InterruptedException {
      var _ = admin.command("/disks/fail", Map.of("disk", folder.toString()));
    }

    @Override
    public void stop() throws IOException, InterruptedException {
      store.stopAll();
    }

    private Stream<Disk> disks() throws IOException, InterruptedException {
      return AdminJson.read(admin.query("/disks", Map.of()), DiskList.class).disks().stream();
    }
  }
}
