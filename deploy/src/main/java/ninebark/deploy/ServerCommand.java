package ninebark.deploy;

import com.sun.management.UnixOperatingSystemMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import ninebark.deploy.admin.sizing.ParityOption;
import ninebark.deploy.membership.JoinOptions;
import ninebark.deploy.process.AddressFile;
import ninebark.deploy.process.BackendProcess;
import ninebark.deploy.process.JsonLines;
import ninebark.deploy.process.LogQueue;
import ninebark.deploy.process.ServerLoop;
import ninebark.deploy.process.ServerProcess;
import ninebark.deploy.process.ServiceManager;
import ninebark.deploy.process.StartupText;
import ninebark.deploy.process.StopSignal;
import ninebark.deploy.process.Store;
import ninebark.deploy.setup.config.AvailableMemory;
import ninebark.deploy.setup.config.ConfigFile;
import ninebark.deploy.setup.config.HostPort;
import ninebark.deploy.setup.config.LogFormat;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.deploy.setup.config.Profile;
import ninebark.deploy.setup.minio.DriveArguments;
import ninebark.deploy.setup.minio.MinioCertificates;
import ninebark.deploy.setup.minio.MinioVariables;
import ninebark.deploy.setup.plan.ContainerVolumes;
import ninebark.deploy.setup.plan.DataFolderMove;
import ninebark.deploy.setup.plan.DiskFolders;
import ninebark.deploy.setup.plan.FirstFolder;
import ninebark.deploy.setup.plan.MinioVolume;
import ninebark.deploy.setup.text.Terminal;
import ninebark.erasure.Codecs;
import ninebark.gateway.http.ServerCertificates;
import ninebark.storagenode.failure.ConfigException;
import ninebark.storagenode.file.Drives;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import picocli.CommandLine;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Runs the store until a signal stops it. */
@Command(
    name = "server",
    description = {
      "Start the store: gateway, index and disks in one process, or a member of a cluster.",
      "",
      "Without options, data is stored in ./data and S3 is served on 127.0.0.1:9000."
    },
    footer = {
      "",
      "Environment:",
      "  NINEBARK_ACCESS_KEY, NINEBARK_SECRET_KEY   keys of the root account; by default generated"
          + " by",
      "                                             the first start and stored in DIR/credentials",
      "  MINIO_...                                  variables of MinIO, see deploy/docs/start/MINIO.md",
      "  NINEBARK_PROFILE                           defaults for a container, or those of MinIO:",
      "                                             container or minio. The images set it",
      "  NINEBARK_BUCKETS                           buckets to create, such as photos,logs",
      "  NINEBARK_DECLARE                           buckets, users and policies, as in the key declare",
      "  NINEBARK_ROOT_KEY                          key that encrypts all data, instead of root.key",
      "  NINEBARK_METRICS_TOKEN                     token for metrics, instead of the file"
          + " metrics.token",
      "  NINEBARK_CLUSTER_SECRET                    lets the machines of --peers form a cluster;",
      "                                             or its file in NINEBARK_CLUSTER_SECRET_FILE",
      "  NINEBARK_JOIN, NINEBARK_NAME, NINEBARK_AZ, NINEBARK_RACK, NINEBARK_ROLES, NINEBARK_PEERS, NINEBARK_CLUSTER_ADDRESS",
      "                                             instead of the options with these names",
      "  NINEBARK_JAVA_OPTS                         more flags for the JVM",
      "",
      "SIGTERM and Ctrl-C let running requests finish, then stop.",
      "",
      "Exit codes: 0 stopped by a signal, 1 failed to start or run, 2 invalid command line or",
      "configuration."
    })
final class ServerCommand implements Callable<Integer> {
  private static final Logger LOG = LoggerFactory.getLogger(ServerCommand.class);

  /** Open files of a full store with 16 disks, and some hundred connections. */
  private static final long OPEN_FILES = 4096;

  @Spec private CommandSpec spec;

  @Option(
      names = "--data",
      paramLabel = "DIR",
      description = "Folder for all data (default: ./data).")
  private Optional<Path> data = Optional.empty();

  @Parameters(
      arity = "0..*",
      paramLabel = "DIR",
      description = {
        "Folders of the drives, such as /mnt/d1 /mnt/d2 /mnt/d3, or '/mnt/d{1...3}' for short. All"
            + " data is stored there. One folder is the same as --data. If one of several folders has a"
            + " store already, that store moves onto the others."
      })
  private List<String> folders = List.of();

  @Mixin private ParityOption parity = new ParityOption();

  @Option(
      names = {"--listen", "--address"},
      paramLabel = "HOST:PORT",
      converter = AddressConverter.class,
      description =
          "Address of the S3 endpoint (default: 127.0.0.1:9000; port 0 for any free one).")
  private Optional<InetSocketAddress> listen = Optional.empty();

  @Option(
      names = {"--admin", "--console-address"},
      paramLabel = "HOST:PORT",
      converter = AddressConverter.class,
      description = "Address of metrics and admin commands (default: 127.0.0.1:9001).")
  private Optional<InetSocketAddress> admin = Optional.empty();

  @ArgGroup(exclusive = false, multiplicity = "0..*")
  private final List<Tls> tls = new ArrayList<>();

  /** A certificate for HTTPS; each option needs the other. */
  private static final class Tls {
    @Option(
        names = "--tls-certificate",
        required = true,
        paramLabel = "FILE",
        description = "Serve HTTPS with this certificate, in PEM. A renewed file needs no restart.")
    private Path certificate;

    @Option(
        names = "--tls-key",
        required = true,
        paramLabel = "FILE",
        description = "Private key of the certificate, in PEM, without a password.")
    private Path key;
  }

  @Option(
      names = {"--certs-dir", "-S"},
      paramLabel = "DIR",
      description =
          "Serve HTTPS with public.crt and private.key in this folder and its subfolders; HTTP if"
              + " there are none.")
  private Optional<Path> certificates = Optional.empty();

  @Option(names = "--json", description = "Write the log as JSON.")
  private boolean json;

  @Option(names = "--quiet", description = "Print no text after the start.")
  private boolean quiet;

  @Option(
      names = {"--anonymous", "--no-compat", "--compat"},
      hidden = true,
      description = "For scripts that start MinIO. The log never contains secrets.")
  private boolean ignored;

  @Option(
      names = {"--config-dir", "-C"},
      hidden = true,
      description = "For scripts that start MinIO. Only its folder certs is read.")
  private Optional<Path> minioConfig = Optional.empty();

  @Option(
      names = "--config",
      paramLabel = "FILE",
      description = "Configuration file; 'ninebark config' prints one. Options override it.")
  private Optional<Path> config = Optional.empty();

  @Option(
      names = "--join",
      paramLabel = "TOKEN",
      description =
          "Join a cluster, with a token of 'ninebark node invite'. The folders"
              + " must be empty. Later starts need no token, and ignore it.")
  private Optional<String> token = Optional.empty();

  @Option(
      names = "--az",
      paramLabel = "NAME",
      description =
          "Availability zone of this machine: machines with the same name may fail together"
              + " (default: each machine is a zone of its own).")
  private Optional<String> az = Optional.empty();

  @Option(
      names = "--rack",
      paramLabel = "NAME",
      description =
          "Rack of this machine within its zone, whose shards are spread over its racks. A later start may change it (default: each machine is a rack of its own).")
  private Optional<String> rack = Optional.empty();

  @Option(
      names = "--cluster-address",
      paramLabel = "HOST[:PORT]",
      description =
          "Address by which the other machines reach this machine, at this port and the next two."
              + " A member may start with a new one (default: the address that it had, or else its address towards another member, and port 9002).")
  private Optional<String> clusterAddress = Optional.empty();

  @Option(
      names = "--peers",
      paramLabel = "HOST[:PORT],...",
      description =
          "Form a cluster with these machines without tokens. All need the same list, the same"
              + " NINEBARK_CLUSTER_SECRET, and their own --cluster-address. For a member: where to find the others after their addresses have changed.")
  private Optional<String> peers = Optional.empty();

  @Option(
      names = "--roles",
      paramLabel = "ROLE,...",
      description =
          "Roles of this machine in a cluster: 'storage' serves disks, 'index' holds a replica of the index, and 'gateway' serves S3 and directs the background work (default: those that the token grants or the member has, and otherwise all).")
  private Optional<String> roles = Optional.empty();

  @Option(
      names = "--name",
      paramLabel = "NAME",
      description = "Name under which this machine joins a cluster (default: its host name).")
  private Optional<String> name = Optional.empty();

  @Option(
      names = "--rejoin",
      description =
          "With --join and a new token: a member replaces its list of members by that of the cluster. With the cluster secret, after the loss of all gateways and index replicas: the machines that only store form their cluster again around the first of --peers, which is empty. See deploy/docs/reference/INCIDENTS.md.")
  private boolean rejoins;

  /** Environment variables, with those of MinIO translated. */
  private Map<String, String> environment = Map.of();

  private JoinOptions joinOptions = JoinOptions.NONE;

  /** Uptime of the JVM when the store last started again in this process. */
  private long restartedMillis;

  @Override
  public Integer call() throws Exception {
    NinebarkConfig settings;
    try {
      var minio = MinioVariables.read(System.getenv());
      // A unit may have expanded the variable with the options already.
      var given = spec.root().commandLine().getParseResult().originalArgs();
      if (Collections.indexOfSubList(given, minio.options()) < 0) {
        return Main.run(
            Stream.concat(given.stream(), minio.options().stream()).toArray(String[]::new));
      }
      environment = minio.environment();

      joinOptions = joinOptions();
      var profile = Profile.of(environment);
      settings = AvailableMemory.fit(settings(minio, profile));
      if (!settings.cluster().internal().describeProcess()) {
        settings = inVolume(settings, minio, profile);
      }
      settings = withAdminAddress(settings, minio);
      minio.check(settings);
      minio.warnings().forEach(LOG::warn);
      warnIfUnreachable(settings, profile);
    } catch (ConfigException unusable) {
      spec.commandLine().getErr().println("ninebark: " + unusable.getMessage());
      return CommandLine.ExitCode.USAGE;
    }
    if (ignored) {
      LOG.debug("found a flag of MinIO that asks for what this server does anyway");
    }
    checkOpenFiles();
    return serve(settings);
  }

  private JoinOptions joinOptions() throws IOException, ConfigException {
    var variables = new HashMap<>(environment);
    token.ifPresent(value -> variables.put(JoinOptions.TOKEN_VARIABLE, value));
    if (az.filter(String::isBlank).isPresent()) {
      // A script whose variable is empty must not turn this machine into an AZ of its own.
      throw new ConfigException("options of the cluster", List.of("--az: found no name"));
    }
    az.ifPresent(value -> variables.put(JoinOptions.AZ_VARIABLE, value));
    rack.ifPresent(value -> variables.put(JoinOptions.RACK_VARIABLE, value));
    clusterAddress.ifPresent(value -> variables.put(JoinOptions.ADDRESS_VARIABLE, value));
    peers.ifPresent(value -> variables.put(JoinOptions.PEERS_VARIABLE, value));
    roles.ifPresent(value -> variables.put(JoinOptions.ROLES_VARIABLE, value));
    name.ifPresent(value -> variables.put(JoinOptions.NAME_VARIABLE, value));
    if (rejoins) {
      variables.put(JoinOptions.REJOIN_VARIABLE, "true");
    }
    return JoinOptions.read(variables);
  }

  private static void checkOpenFiles() {
    if (ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean system
        && system.getMaxFileDescriptorCount() < OPEN_FILES) {
      LOG.warn(
          "this process may have only {} open files and connections, a full store needs {}: raise"
              + " the limit with 'ulimit -n', or with LimitNOFILE= in systemd",
          system.getMaxFileDescriptorCount(),
          OPEN_FILES);
    }
  }

  private int serve(NinebarkConfig settings) throws Exception {
    DataFolderMove.run(settings);
    var signal = new StopSignal(StopSignal::halt);
    new ServerLoop(settings, joinOptions, environment, signal)
        .run(
            new ServerLoop.Listener() {
              @Override
              public void started(ServerProcess process) throws IOException, ConfigException {
                signal.listen();
                switch (process) {
                  case Store store -> announce(store);
                  case BackendProcess backend -> {
                    AddressFile.write(environment, backend.adminAddress(), Optional.empty());
                    spec.commandLine()
                        .getOut()
                        .append(quiet ? "" : backend.startupText(sinceStart()))
                        .flush();
                  }
                }
                ServiceManager.notifyReady(System.getenv());
              }

              @Override
              public void restarting() {
                restartedMillis = ManagementFactory.getRuntimeMXBean().getUptime();
              }
            });
    return CommandLine.ExitCode.OK;
  }

  private void announce(Store store) throws IOException, ConfigException {
    AddressFile.write(environment, store.adminAddress(), Optional.of(store.address()));
    var out = spec.commandLine().getOut();
    if (!quiet) {
      out.print(StartupText.of(store, sinceStart(), Terminal.isPresent()));
    }
    out.flush();
    if (!quiet && Profile.of(environment) == Profile.MINIO) {
      // Earlier releases of MinIO print these lines on standard output, later ones on standard
      // error.
      for (var stream : List.of(out, spec.commandLine().getErr())) {
        stream.append(StartupText.ofMinio(store)).flush();
      }
    }
    Thread.ofVirtual().start(() -> logCodec(store));
  }

  /** Logs the fastest codec, which is chosen after some encoding. */
  private static void logCodec(Store store) {
    try {
      Codecs.awaitSelection();
      LOG.info("codec: {} on one core", store.codecSpeed());
    } catch (InterruptedException stopping) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Returns the time since the start of the JVM, or since a failed index made the store start
   * again. The process may be older, because the launcher builds first and then becomes the server.
   */
  private Duration sinceStart() {
    return Duration.ofMillis(ManagementFactory.getRuntimeMXBean().getUptime() - restartedMillis);
  }

  private NinebarkConfig settings(MinioVariables minio, Profile profile)
      throws IOException, ConfigException {
    var file =
        config.isPresent() ? ConfigFile.read(config.get(), profile.defaults()) : profile.defaults();
    var settings = parity.applyTo(minio.configure(file));
    if (json || settings.logFormat() == LogFormat.JSON) {
      JsonLines.use();
    }
    if (settings.accessLog()) {
      LogQueue.enableAccessLog();
    }
    var named = DriveArguments.folders(folders.isEmpty() ? minio.folders() : folders);
    if (!folders.isEmpty()
        && !minio.folders().isEmpty()
        && !named.equals(DriveArguments.folders(minio.folders()))) {
      throw refused(
          "found the folders "
              + String.join(" ", folders)
              + ", expected those of "
              + minio.folderVariable()
              + ", which are "
              + String.join(" ", minio.folders())
              + "; remove one of them");
    }
    if (!named.isEmpty() && !settings.disks().isEmpty()) {
      throw refused("found DIR and the key 'disks' in " + config.get() + ", expected one of them");
    }
    boolean isDataGiven = data.isPresent();
    if (!isDataGiven && named.size() > 1) {
      named = withoutDataFolder(named, settings, profile);
    }
    // A member that was drained to a single drive names only that drive.
    boolean namesDataFolder =
        named.size() == 1
            && !DiskFolders.MEMBERSHIP.hasShares(
                named.stream().filter(DiskFolders::isDisk).toList());
    if (data.isPresent()
        && (namesDataFolder || (folders.isEmpty() && isDataGiven && !named.isEmpty()))) {
      throw refused(
          "found --data and "
              + named
              + ", expected one of them, or at least two drives beside --data");
    }
    var drives = namesDataFolder ? List.<Path>of() : named;
    if (!drives.isEmpty()) {
      DiskFolders.checkNamed(
          drives, profile == Profile.MINIO || minio.environment().containsKey("MINIO_CI_CD"));
    }
    var folder =
        namesDataFolder
            ? Optional.of(named.getFirst())
            : data.or(() ->
                drives.isEmpty() || config.isPresent()
                    ? Optional.empty()
                    : Optional.of(DiskFolders.dataFolderOn(drives)));
    return settings.at(folder, drives, listen, admin, certificates());
  }

  /** Takes the named folder on which a server began as its data folder, and returns the drives. */
  private List<Path> withoutDataFolder(List<Path> named, NinebarkConfig settings, Profile profile)
      throws IOException, ConfigException {
    for (var folder : named) {
      if (FirstFolder.hasStore(folder)) {
        data = Optional.of(folder);
        return named.stream().filter(other -> !other.equals(folder)).toList();
      }
    }
    if (config.isEmpty() && profile == Profile.MACHINE) {
      FirstFolder.refuseSecondStore(settings.data(), named);
    }
    return named;
  }

  /** Places the data of a single server in the folder that its volume or its profile asks for. */
  private NinebarkConfig inVolume(NinebarkConfig settings, MinioVariables minio, Profile profile)
      throws IOException {
    var folder = settings.data();
    if (profile != Profile.MACHINE) {
      var volumes = new ContainerVolumes(Drives.mounts(), Path.of("").toAbsolutePath());
      if (settings.disks().isEmpty()) {
        folder =
            volumes.choose(
                folder, data.isPresent() || !folders.isEmpty() || !minio.folders().isEmpty());
      }
      var outside =
          Stream.concat(Stream.of(folder), settings.disks().stream())
              .filter(used -> !volumes.contain(used))
              .findFirst();
      if (outside.isPresent()) {
        LOG.warn(
            "{} is not in a mounted volume; if this is a container, its data is lost when the"
                + " container is removed",
            outside.get().toAbsolutePath().normalize());
      }
    }
    folder = MinioVolume.dataFolder(folder, profile == Profile.MINIO && settings.disks().isEmpty());
    return settings.at(
        Optional.of(folder), List.of(), Optional.empty(), Optional.empty(), List.of());
  }

  /** Moves the admin address out of the way of S3, or out of the reach of other machines. */
  private NinebarkConfig withAdminAddress(NinebarkConfig settings, MinioVariables minio) {
    int port = settings.admin().getPort();
    // MinIO's console takes any free port by default, so its set-ups may serve S3 on 9001.
    boolean isTaken =
        admin.isEmpty()
            && port == NinebarkConfig.DEFAULT.admin().getPort()
            && port == settings.listen().getPort()
            && settings.listen().getHostString().equals("0.0.0.0");
    var address =
        InetSocketAddress.createUnresolved(
            minio.hidesConsole() ? "127.0.0.1" : settings.admin().getHostString(),
            isTaken ? 0 : port);
    return settings.at(
        Optional.empty(), List.of(), Optional.empty(), Optional.of(address), List.of());
  }

  private static void warnIfUnreachable(NinebarkConfig settings, Profile profile) {
    var host = settings.listen().getHostString();
    if (profile != Profile.MACHINE
        && (host.startsWith("127.") || host.equals("localhost") || host.equals("::1"))) {
      LOG.warn(
          "S3 is served on {}, which other containers and published ports do not reach; to change"
              + " that, use --address :{}",
          host,
          settings.listen().getPort());
    }
  }

  private static ConfigException refused(String problem) {
    return new ConfigException("command line", List.of(problem));
  }

  private List<ServerCertificates.PemFiles> certificates() throws IOException, ConfigException {
    var files =
        new ArrayList<>(
            tls.stream()
                .map(each -> new ServerCertificates.PemFiles(each.certificate, each.key))
                .toList());
    var folder = certificates.or(() -> minioConfig.map(parent -> parent.resolve("certs")));
    if (folder.isPresent()) {
      files.addAll(MinioCertificates.find(folder.get()));
    }
    return files;
  }

  /** Reads addresses. Without a host, they mean all networks, as for MinIO. */
  static final class AddressConverter implements CommandLine.ITypeConverter<InetSocketAddress> {
    @Override
    public InetSocketAddress convert(String text) {
      return HostPort.parse(MinioVariables.address(text))
          .orElseThrow(() ->
              new CommandLine.TypeConversionException("expected HOST:PORT, found '" + text + "'"));
    }
  }
}
