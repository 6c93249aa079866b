package ninebark.deploy.drives;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import ninebark.deploy.fixture.Bodies;
import ninebark.deploy.fixture.ClientTools;
import ninebark.deploy.fixture.Program;
import ninebark.deploy.fixture.StoreProcess;
import ninebark.erasure.Scheme;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.ShardLabel;
import ninebark.storagenode.ShardMissingException;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.StripeOwner;
import ninebark.storagenode.file.DiskFile;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.fixture.Seeds;
import ninebark.storagenode.fixture.Soak;
import ninebark.storagenode.fixture.Waiting;
import ninebark.storagenode.shard.LocalDisks;
import ninebark.storagenode.shard.RocksMemory;
import ninebark.storagenode.shard.ShardStore;
import ninebark.storagenode.shard.ShardStoreConfig;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.NoSuchKeyException;

/**
 * Cuts the power of real file systems while random data is replaced and holes are punched. As in
 * the kernel's own tests, a cut is a shutdown that writes neither the journal nor the page cache.
 * What a drive's own cache may lose or tear is left to the simulated power cuts.
 */
class PowerCutIT {
  private static final String TOOLS =
      "which mkfs.ext4 mkfs.xfs xfs_io && test -w /dev/loop-control";
  private static final Duration TIMEOUT = Duration.ofMinutes(3);
  private static final int LIVE_COUNT = 40;
  private static final String PROBE = "drive/probe";

  @TempDir Path folder;

  private final Random random = new Random(Seeds.choose());
  private final List<Integer> live = new ArrayList<>();
  private final List<Integer> deleted = new ArrayList<>();
  private final AtomicInteger nextNumber = new AtomicInteger();

  /** The item whose write or deletion the cut has interrupted. */
  private OptionalInt uncertain = OptionalInt.empty();

  /** Numbered items on the drive. */
  private interface Store {
    byte[] content(int number);

    void put(int number) throws Exception;

    void delete(int number) throws IOException;

    Optional<byte[]> get(int number) throws IOException;

    boolean isReadyForCut();

    void checkHealth() throws Exception;

    void end() throws Exception;
  }

  private interface Opener {
    Store open(int cutCount) throws Exception;
  }

  @AfterEach
  void unmount() throws Exception {
    // Without a path, umount would go on to the mount of another test whose source has this name.
    shell("umount --lazy $PWD/drive || true");
  }

  /** A single disk has no parity that could hide a loss. */
  @ParameterizedTest
  @ValueSource(strings = {"ext4", "xfs"})
  void a_disk_keeps_its_shards_and_frees_the_erased_ones(String type) throws Exception {
    turnOver(type, Soak.choose(6, 25), Disk::new);
  }

  @ParameterizedTest
  @ValueSource(strings = {"ext4", "xfs"})
  @Tag("soak")
  void a_server_keeps_its_objects_while_it_packs_and_compacts_them(String type) throws Exception {
    turnOver(type, 3, Server::new);
  }

  private void turnOver(String type, int cutCount, Opener opener) throws Exception {
    ClientTools.require("xfs", new ProcessBuilder("sh", "-c", TOOLS).start().waitFor() == 0);
    shell("truncate -s 4G image && mkfs.%s -q image && mkdir drive".formatted(type));
    boolean hasLostWrite = false;
    for (int cut = 0; cut <= cutCount; cut++) {
      mount(type);
      hasLostWrite |=
          cut > 0 && folder.resolve("drive/unsynced-" + (cut - 1)).toFile().length() == 0;
      var store = opener.open(cut);
      try {
        check(store);
        if (cut < cutCount) {
          cutDuringTurnover(store, cut);
        }
      } finally {
        store.end();
      }
      shell("umount drive");
    }
    assertThat(hasLostWrite).as("the cuts lose writes that were not synced").isTrue();
    System.out.printf("%s: %d cuts, %d deletions%n", type, cutCount, deleted.size());
  }

  /** Takes a new loop device, because another test's mount namespace may keep the dead mount. */
  private void mount(String type) throws Exception {
    shell(
        "loop=$(losetup -f --show image) && mount -o %s $loop drive; losetup -d $loop && mountpoint drive"
            .formatted(type.equals("xfs") ? "nouuid" : "rw"));
  }

  private void cutDuringTurnover(Store store, int cut) throws Exception {
    int enough = Math.max(LIVE_COUNT, nextNumber.get()) + 10 + random.nextInt(20);
    Files.writeString(folder.resolve(PROBE), "on");
    var client = new FutureTask<>(() -> replaceUntilFailure(store));
    Thread.ofPlatform().daemon().start(client);
    Waiting.await(
        TIMEOUT, () -> client.isDone() || (nextNumber.get() >= enough && store.isReadyForCut()));
    if (client.isDone()) {
      throw new AssertionError("a request failed before the cut", client.get());
    }
    shell("xfs_io -x -f -c 'pwrite 0 1' -c shutdown drive/unsynced-" + cut);
    var _ = client.get();
  }

  private Exception replaceUntilFailure(Store store) throws Exception {
    try {
      while (true) {
        boolean deletes = live.size() >= LIVE_COUNT;
        int number =
            deletes ? live.remove(random.nextInt(live.size())) : nextNumber.getAndIncrement();
        uncertain = OptionalInt.of(number);
        if (deletes) {
          store.delete(number);
        } else {
          store.put(number);
        }
        requirePower();
        (deletes ? deleted : live).add(number);
      }
    } catch (IOException | SdkException failure) {
      return failure;
    }
  }

  /**
   * Throws once the file system is shut down. A machine without power acknowledges nothing, but
   * ext4 may report success for an fsync that the shutdown has interrupted.
   */
  private void requirePower() throws IOException {
    var _ = Files.readString(folder.resolve(PROBE));
  }

  private void check(Store store) throws Exception {
    if (uncertain.isPresent()) {
      (store.get(uncertain.getAsInt()).isPresent() ? live : deleted).add(uncertain.getAsInt());
    }
    for (int number : live) {
      assertThat(store.get(number).map(found -> Arrays.equals(found, store.content(number))))
          .as("item %d is intact", number)
          .contains(true);
    }
    for (int number : deleted) {
      assertThat(store.get(number).isEmpty()).as("item %d stays deleted", number).isTrue();
    }
    store.checkHealth();
  }

  private void shell(String script) throws Exception {
    Program.run(new ProcessBuilder("sh", "-c", script).directory(folder.toFile()), TIMEOUT);
  }

  /** A shard store that frees space after each erasure, and loses its index in every third cut. */
  private final class Disk implements Store {
    private static final UUID CLUSTER = new UUID(1, 1);
    private static final String FOLDER = "drive/disks/az/disk-0/";

    private final RocksMemory memory = new RocksMemory(8 << 20);
    private final LocalDisks disks;
    private final ShardStore store;

    Disk(int cutCount) throws IOException {
      var drive = folder.resolve("drive");
      var layout = List.of(new LocalDisks.Layout("az", "node", 1));
      var config = ShardStoreConfig.DEFAULT;
      var locations = LocalDisks.create(drive, CLUSTER, layout, config, UUID::randomUUID);
      if (cutCount % 3 == 2) {
        Folders.delete(folder.resolve(FOLDER + "index"));
      }
      disks = LocalDisks.open(drive, CLUSTER, locations, config, memory, new SimpleMeterRegistry());
      store = disks.all().getFirst();
    }

    private static ShardKey key(int number) {
      return new ShardKey(new GroupId(1), new StripeId(1000, number), 0);
    }

    /** The long shards bypass the page cache. */
    private static int length(int number) {
      return number % 4 == 0 ? 1 << 20 : 1000 + number * 7919 % 200_000;
    }

    @Override
    public byte[] content(int number) {
      return Bodies.of(number, length(number));
    }

    @Override
    public void put(int number) throws Exception {
      var owner = new StripeOwner(1, "key", number, 0);
      var scheme = new Scheme(Scheme.Generator.CAUCHY, 6, 2);
      var label = new ShardLabel(key(number), scheme, length(number), length(number), owner);
      var bytes = Arena.ofAuto().allocate(length(number), DiskFile.PAGE_BYTES);
      bytes.copyFrom(MemorySegment.ofArray(content(number)));
      var append = store.append(label, bytes, Deadline.after(TIMEOUT));
      store.maintain();
      append.awaitDurable(Deadline.after(TIMEOUT));
    }

    @Override
    public void delete(int number) throws IOException {
      store.erase(List.of(key(number)));
    }

    @Override
    public Optional<byte[]> get(int number) throws IOException {
      try {
        var bytes = Arena.ofAuto().allocate(store.label(key(number)).shardBytes());
        store.read(key(number), 0, bytes);
        return Optional.of(bytes.toArray(ValueLayout.JAVA_BYTE));
      } catch (ShardMissingException _) {
        return Optional.empty();
      }
    }

    @Override
    public boolean isReadyForCut() {
      return true;
    }

    @Override
    public void checkHealth() throws Exception {
      Waiting.await(TIMEOUT, () -> !store.maintain());
      for (int container : store.containers()) {
        var _ = store.inspectContainer(container);
      }
      assertThat(store.status().damageCount()).isZero();
      // Each live shard may keep a few pages beside it.
      long mostBytes = store.status().liveBytes() + 3L * LIVE_COUNT * DiskFile.PAGE_BYTES;
      shell("set -x; test $(du -sB1 %scontainers | cut -f1) -le %d".formatted(FOLDER, mostBytes));
    }

    @Override
    public void end() {
      disks.close();
      memory.close();
    }
  }

  /** The packaged server with its index and its disks on the drive, and with days of a second. */
  private final class Server implements Store {
    private static final String CONFIG =
        """
        topology: {az-count: 4, disks-per-az-count: 1}
        garbage-collection: {grace: 0 s}
        lifecycle: {day-length: 1 s}
        """;

    private final StoreProcess process;
    private final S3Client s3;

    Server(int cutCount) throws IOException {
      var config = Files.writeString(folder.resolve("ninebark.yaml"), CONFIG);
      var options =
          StoreProcess.Options.PLAIN.with(
              "--config", config.toString(), "--data", folder.resolve("drive/data").toString());
      process = StoreProcess.launch(folder.resolve("data"), options);
      s3 = process.clientWithoutRetries();
      if (cutCount == 0) {
        s3.createBucket(r -> r.bucket("cuts"));
      }
    }

    @Override
    public byte[] content(int number) {
      return Bodies.of(number, number % 16 == 0 ? 5 << 20 : 1000 + number * 7919 % 400_000);
    }

    @Override
    public void put(int number) {
      s3.putObject(r -> r.bucket("cuts").key("k" + number), RequestBody.fromBytes(content(number)));
    }

    @Override
    public void delete(int number) {
      s3.deleteObject(r -> r.bucket("cuts").key("k" + number));
    }

    @Override
    public Optional<byte[]> get(int number) {
      try {
        return Optional.of(
            s3.getObjectAsBytes(r -> r.bucket("cuts").key("k" + number)).asByteArray());
      } catch (NoSuchKeyException _) {
        return Optional.empty();
      }
    }

    @Override
    public boolean isReadyForCut() {
      return process.metric("ninebark_disk_reclaimed_bytes_total") > 0
          && process.metric("ninebark_pack_compaction_bytes_total") > 0;
    }

    @Override
    public void checkHealth() {
      assertThat(process.metric("ninebark_disk_damaged_total")).as(process::log).isZero();
      assertThat(process.metric("ninebark_shards_damaged_total")).as(process::log).isZero();
    }

    @Override
    public void end() throws InterruptedException {
      s3.close();
      process.kill();
    }
  }
}
