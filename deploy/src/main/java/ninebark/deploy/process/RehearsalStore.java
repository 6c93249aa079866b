package ninebark.deploy.process;

import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import ninebark.deploy.setup.config.ConfigFile;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.deploy.setup.credentials.RootKey;
import ninebark.gateway.s3.backend.StorageClasses;
import ninebark.lifecycle.backup.Rehearsals;
import ninebark.metadata.Index;
import ninebark.storagenode.RootKeys;
import ninebark.storagenode.StripeKind;
import ninebark.storagenode.Stripes;
import ninebark.storagenode.background.ClientTraffic;
import ninebark.storagenode.failure.ConfigException;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.stripe.StripeStore;
import ninebark.storagenode.units.Amounts;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The temporary store of {@code ninebark backup rehearse}: the index and the disks of a single
 * server, in one folder, without listeners and workers.
 *
 * <p>Objects arrive encrypted and stay so, and the root key stays in memory. The index has the
 * names and the metadata of the objects, as the live index has, so only the server's user may read
 * the folder. The data folder notes where it is, so that the next start removes it after a crash.
 */
final class RehearsalStore implements Rehearsals.TemporaryStore {
  private static final Logger LOG = LoggerFactory.getLogger(RehearsalStore.class);
  private static final String FOLDER = "ninebark-rehearsal";
  private static final String NOTE = "rehearsal.path";

  /** The shards take one and a half times the data, and the live store may need the drive too. */
  private static final int SPACE_FACTOR = 3;

  private static final Map<String, Object> SMALL =
      Map.of(
          "topology.az-count",
          3,
          "topology.disks-per-az-count",
          1,
          "metadata-cache-bytes",
          "16 MiB");

  private final OpenResources resources = new OpenResources();
  private final Path liveFolder;
  private final Path folder;
  private final StoreData data;
  private final StripeStore stripes;

  /** See {@link Rehearsals.Places#create}. */
  RehearsalStore(Store.Inputs inputs, StoreData live, Optional<Path> parent, long dataBytes)
      throws IOException {
    liveFolder = live.folder.root();
    var base = parent.orElse(liveFolder).toAbsolutePath();
    folder = base.resolve(FOLDER);
    removeLeftover(liveFolder);
    requireRoom(base, dataBytes);
    // This fails if the folder exists, so that only a folder of this rehearsal is ever deleted.
    Files.createDirectory(folder);
    try {
      Folders.write(liveFolder.resolve(NOTE), base.toString());
      var values = new HashMap<>(SMALL);
      values.put("data", folder.toString());
      var config = ConfigFile.override(NinebarkConfig.DEFAULT, values, "rehearsal");
      var meters = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
      resources.add(meters::close);
      // Its own root key encrypts nothing, and is not written either.
      var environment =
          Map.of(RootKey.VARIABLE, HexFormat.of().formatHex(RootKeys.Version.random().key()));
      Consumer<Throwable> panic =
          failure -> LOG.error("the index of the rehearsal has failed", failure);
      data =
          new StoreData(
              new Store.Inputs(
                  FOLDER, config, environment, inputs.clock(), inputs.random(), meters, resources),
              StorePlace.open(
                  config, Store.Growing.NEVER, environment, inputs.clock(), resources, panic),
              panic);
      stripes =
          resources.add(
              new StripeStore(
                  inputs.config().stripes().withLeastMemory(),
                  live.cipher,
                  data.map,
                  data.disks::disk,
                  data.creationTimes,
                  ThreadLocalRandom::current,
                  (extent, _, _, finding) ->
                      LOG.warn("rehearsal: a shard of {} is {}", extent.stripe(), finding),
                  new ClientTraffic(),
                  StripeStore.ClientServices.NONE,
                  meters));
    } catch (IOException | ConfigException | RuntimeException failure) {
      close();
      throw new IOException(
          folder + ": cannot take a temporary store: " + Failures.describe(failure), failure);
    }
  }

  private static void requireRoom(Path base, long dataBytes) throws IOException {
    if (!Files.isDirectory(base) || !Files.isWritable(base)) {
      throw new IOException(base + ": expected a folder in which the server's user may write");
    }
    long free = Folders.fileSystem(base).getUsableSpace();
    if (dataBytes > free / SPACE_FACTOR) {
      throw new IOException(
          "%s: found %s free, expected %d times the %s to restore. Name another folder with --in, or choose a smaller --sample"
              .formatted(base, Amounts.bytes(free), SPACE_FACTOR, Amounts.bytes(dataBytes)));
    }
    if (Files.exists(base.resolve(FOLDER))) {
      throw new IOException(
          base.resolve(FOLDER) + ": exists; delete it unless another store is rehearsing there");
    }
  }

  /** Deletes the temporary store of a rehearsal that the end of the process has interrupted. */
  static void removeLeftover(Path liveFolder) {
    var note = liveFolder.resolve(NOTE);
    try {
      if (Files.exists(note)) {
        delete(Path.of(Files.readString(note)).resolve(FOLDER));
        Files.delete(note);
      }
    } catch (IOException | InvalidPathException failure) {
      LOG.warn(
          "{}: the temporary store in the folder that it names cannot be deleted", note, failure);
    }
  }

  private static void delete(Path folder) throws IOException {
    if (Files.exists(folder)) {
      Folders.delete(folder);
    }
  }

  @Override
  public Path folder() {
    return folder;
  }

  @Override
  public Index index() {
    return data.index;
  }

  @Override
  public Stripes stripes() {
    return stripes;
  }

  @Override
  public StripeKind stripeKind() {
    return data.classes.kind(StorageClasses.STANDARD);
  }

  @Override
  public void close() throws IOException {
    // A stopping server interrupts the rehearsal, which must not interrupt the clean-up.
    boolean wasInterrupted = Thread.interrupted();
    try {
      resources.close();
      delete(folder);
      Files.deleteIfExists(liveFolder.resolve(NOTE));
    } finally {
      if (wasInterrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
