package ninebark.deploy.releases;

import static ninebark.deploy.fixture.TestStore.BOTH_KEYS;

import com.github.luben.zstd.ZstdInputStream;
import com.github.luben.zstd.ZstdOutputStream;
import java.io.IOException;
import java.net.BindException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import ninebark.deploy.TopCommands;
import ninebark.deploy.fixture.CommandOutput;
import ninebark.deploy.fixture.NetworkLink;
import ninebark.deploy.fixture.Program;
import ninebark.deploy.fixture.StoreProcess;
import ninebark.deploy.fixture.TestCluster;
import ninebark.deploy.fixture.TestMachines;
import ninebark.deploy.fixture.TestStore;
import ninebark.storagenode.fixture.Waiting;

/**
 * The folders that a release has written, and a running provider with their archives.
 *
 * <pre>
 * server/, cluster/, cluster-cluster/   data folders of one server, and of a cluster with a split index
 * provider/                             the server's backup and remote tier, a file for each object
 * settings.yaml, saved.key              their configuration, and the server's root key
 * server.json, cluster.json             their {@code SampleContents}
 * held/                                 a server that is on hold after a restore
 * machines/a/, machines/b/              a server that has grown to two equal machines
 * </pre>
 *
 * <p>Beside its own sample, release 0.3.0 has left stores that it has upgraded: the server of
 * 0.1.0, and the server and the cluster of 0.2.0. Their shards, rows and log entries have the
 * earlier formats, and {@code earlier-provider/} has their archives as they were before the
 * upgrade.
 */
public final class ReleaseSample implements AutoCloseable {
  /** The source of arguments for a test of each release. */
  public static final String ALL = "ninebark.deploy.releases.ReleaseSample#releases";

  public static final Path RELEASES = Path.of("src/test/resources/releases");

  /** The window of Zstandard spans a whole sample, so that the copies of a shard take no space. */
  private static final int WINDOW_BITS = 25;

  private static final int COMPRESSION_LEVEL = 19;
  private static final String BUCKET = "provider";

  // The folders store these ports. Neither other tests nor the system choose them.
  private static final int PROVIDER_PORT = 19_410;
  private static final int FIRST_CLUSTER_PORT = 19_420;
  private static final int FIRST_MACHINE_PORT = 19_414;

  private static final Duration TURN_TIMEOUT = Duration.ofMinutes(15);

  private final Path folder;

  /** Objects with SSE-C need HTTPS. The certificate is new each time, because it expires. */
  private final String https;

  private final TestStore provider;
  private final NetworkLink link;

  /** Begins an empty sample below a temporary folder. */
  public ReleaseSample(Path temporary) throws Exception {
    folder = Files.createDirectory(temporary.resolve("sample"));
    https = TestStore.https(temporary);
    provider =
        TestStore.start(
            temporary.resolve("provider"), "declare: {buckets: {%s: {}}}".formatted(BUCKET));
    link = Waiting.awaitValue(TURN_TIMEOUT, () -> "the free port " + PROVIDER_PORT, this::tryLink);
  }

  /** Returns nothing while a test in another process uses a sample, which has the same ports. */
  private Optional<NetworkLink> tryLink() throws IOException {
    try {
      return Optional.of(new NetworkLink(provider.endpoint(), PROVIDER_PORT));
    } catch (BindException _) {
      return Optional.empty();
    }
  }

  static List<String> releases() throws IOException {
    try (var all = Files.list(RELEASES)) {
      return all.filter(Files::isDirectory)
          .map(each -> each.getFileName().toString())
          .sorted()
          .toList();
    }
  }

  public static Path archiveOf(String release) {
    return RELEASES.resolve(release).resolve("stores.tar.zst");
  }

  public Path file(String name) {
    return folder.resolve(name);
  }

  public URI provider() {
    return link.address();
  }

  /** Returns the address of a folder at the provider. */
  String url(String archive) {
    return "%s/%s/%s".formatted(provider(), BUCKET, archive);
  }

  public String settings() throws IOException {
    return https + Files.readString(file("settings.yaml"));
  }

  TestStore startServer() throws Exception {
    return TestStore.start(file("server"), settings());
  }

  TestCluster startCluster() throws Exception {
    return new TestCluster(
        file("cluster"),
        settings(),
        TestStore.KEYS,
        machinesIn(folder, FIRST_CLUSTER_PORT),
        InstantSource.system());
  }

  private static TestMachines machinesIn(Path folder, int firstPort) {
    var port = new AtomicInteger(firstPort);
    return new TestMachines(folder, () -> port.getAndAdd(TestMachines.PORT_COUNT));
  }

  TestStore startHeldServer() throws Exception {
    return TestStore.start(
        file("held"), TestStore.FEW_DISKS + Files.readString(file("settings.yaml")));
  }

  /** Returns the equal machines, none of which is started yet. */
  TestMachines machines() throws IOException {
    return machinesIn(Files.createDirectories(file("machines")), FIRST_MACHINE_PORT);
  }

  /** Starts a new store beside the sample, and restores the tier and the backup as after a loss. */
  TestStore restore() throws Exception {
    var data = folder.resolveSibling("restored");
    var store = TestStore.start(data, settings());
    try {

      restoreBackup(data);
      return store;
    } catch (AssertionError failed) {
      store.close();
      throw failed;
    }
  }

  /** Restores the backup and the tier into the running store with this data folder. */
  void restoreBackup(Path data) {
    CommandOutput.succeed(
        TopCommands.recover(BOTH_KEYS),
        "store",
        "--from=" + url("backup"),
        "--tier=GLACIER_IR=" + url("tier"),
        "--key=" + file("saved.key"),
        "--data=" + data);
  }

  /** Returns all files and folders with this name. */
  public List<Path> find(String name) throws IOException {
    try (var all = Files.walk(folder)) {
      return all.filter(each -> each.endsWith(name)).sorted().toList();
    }
  }

  /** Returns the stores that release 0.3.0 has upgraded from an earlier release. */
  static Path upgradedFrom(String release) {
    return RELEASES.resolve("0.3.0/upgraded-from-" + release + ".tar.zst");
  }

  static void extract(Path archive, Path folder) throws Exception {
    var plain = folder.resolveSibling("stores.tar");
    try (var bytes = new ZstdInputStream(Files.newInputStream(archive))) {
      Files.copy(bytes, plain);
    }
    tar("-xf", plain.toString(), "--no-same-owner", "-C", folder.toString());
  }

  public void unpack(Path archive) throws Exception {
    unpack(archive, BUCKET);
  }

  /** Unpacks a sample, and gives one of its folders to the provider. */
  void unpack(Path archive, String objects) throws Exception {
    extract(archive, folder);
    try (var s3 = provider.client();
        var all = Files.walk(file(objects))) {
      for (var object : all.filter(Files::isRegularFile).toList()) {
        s3.putObject(
            r -> r.bucket(BUCKET).key(file(objects).relativize(object).toString()), object);
      }
    }
  }

  /** Copies the objects of the provider into the sample. */
  void download() throws IOException {
    try (var s3 = provider.client()) {
      for (var object : s3.listObjectsV2Paginator(r -> r.bucket(BUCKET)).contents()) {
        var copy = file(BUCKET).resolve(object.key());
        Files.createDirectories(copy.getParent());
        s3.getObject(r -> r.bucket(BUCKET).key(object.key()), copy);
      }
    }
  }

  /**
   * Packs everything but RocksDB's messages and the configuration files, which name this machine's
   * folders.
   */
  void pack(Path archive) throws Exception {
    Files.createDirectories(archive.getParent());
    var plain = folder.resolveSibling("stores.tar");
    tar(
        "-cf",
        plain.toString(),
        "--exclude=LOG*",
        "--exclude=server.yaml",
        "--exclude=held.yaml",
        "--exclude=cluster.yaml",
        "--exclude=?.yaml",
        "--exclude=*-?.yaml",
        "-C",
        folder.toString(),
        ".");
    try (var bytes = new ZstdOutputStream(Files.newOutputStream(archive), COMPRESSION_LEVEL)) {
      Files.copy(plain, bytes.setLong(WINDOW_BITS));
    }
  }

  private static void tar(String... arguments) throws Exception {
    var command = Stream.concat(Stream.of("tar"), Stream.of(arguments)).toList();
    var _ = Program.run(new ProcessBuilder(command), StoreProcess.TIMEOUT);
  }

  @Override
  public void close() throws IOException {
    try (provider) {
      link.close();
    }
  }
}
