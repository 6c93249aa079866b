package ninebark.storagenode.shard;

import static ninebark.storagenode.fixture.Waiting.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import ninebark.storagenode.BlockChecksums;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.DiskFault;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.DiskStatus;
import ninebark.storagenode.ShardDamagedException;
import ninebark.storagenode.StoredShard;
import ninebark.storagenode.background.Activity;
import ninebark.storagenode.file.Drive;
import ninebark.storagenode.file.DriveUse;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.file.StalledDevices;
import ninebark.storagenode.fixture.UnlistableFolder;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;

@Tag("gate")
class LocalDisksTest {
  private static final UUID CLUSTER = new UUID(1, 2);

  @TempDir Path folder;
  private final RocksMemory memory = new RocksMemory(8 << 20, 4 << 20);
  private List<DiskLocation> locations;
  private LocalDisks disks;

  @BeforeEach
  void createDisks() throws IOException {
    var layout = List.of(new LocalDisks.Layout("az-1", "node-1", 3));
    locations =
        LocalDisks.create(folder, CLUSTER, layout, ShardStoreConfig.DEFAULT, UUID::randomUUID);
    disks = open();
  }

  @AfterEach
  void close() {
    disks.close();
    memory.close();
  }

  private LocalDisks open() throws IOException {
    return LocalDisks.open(
        folder, CLUSTER, locations, ShardStoreConfig.DEFAULT, memory, new SimpleMeterRegistry());
  }

  private LocalDisks open(ShardStoreConfig config, ReplayProgress progress) throws IOException {
    return LocalDisks.open(
        folder, CLUSTER, locations, config, memory, new SimpleMeterRegistry(), progress);
  }

  private Path folderOf(int disk) {
    return folder.resolve("disks/az-1/disk-" + disk);
  }

  private DiskId id(int disk) {
    return locations.get(disk).disk();
  }

  private void put(int disk, int number) throws Exception {
    var bytes = SimulatedDisk.nativeCopy(SimulatedDisk.content(number, 500));
    var deadline = Deadline.after(SimulatedDisk.minute());
    disks
        .disk(id(disk))
        .orElseThrow()
        .append(SimulatedDisk.label(number, 500), bytes, deadline)
        .awaitDurable(deadline);
  }

  private boolean holds(int disk, int number) throws IOException {
    var bytes = SimulatedDisk.nativeCopy(SimulatedDisk.content(number, 500));
    return disks
        .disk(id(disk))
        .orElseThrow()
        .checksums(SimulatedDisk.key(number))
        .equals(BlockChecksums.of(bytes));
  }

  @Test
  void a_disk_is_offline_while_its_folder_is_missing_and_online_when_it_returns() throws Exception {
    put(1, 7);
    Files.move(folderOf(1), folder.resolve("elsewhere"));
    await(() -> disks.status(id(1)).state() == DiskState.OFFLINE);
    assertThat(disks.status(id(1)).fault()).contains(DiskFault.MISSING);
    assertThat(disks.disk(id(1))).isEmpty();
    assertThat(disks.offline()).extracting(DiskLocation::disk).containsExactly(id(1));
    put(0, 8);
    Files.move(folder.resolve("elsewhere"), folderOf(1));
    await(() -> disks.disk(id(1)).isPresent());
    assertThat(disks.status(id(1)).fault()).isEmpty();
    assertThat(holds(1, 7)).isTrue();
    put(1, 9);
  }

  @Test
  void a_disk_whose_index_takes_long_to_rebuild_is_offline_meanwhile_and_returns_with_its_data()
      throws Exception {
    disks.close();
    var oneShardPerContainer = ShardStoreConfig.DEFAULT.withContainerBytes(1024);
    disks = open(oneShardPerContainer, ReplayProgress.UNTIL_DONE);
    for (int number = 0; number < 10; number++) {
      put(1, number);
    }
    disks.close();
    RocksShardIndex.erase(folderOf(1).resolve("index"));

    disks = open(oneShardPerContainer, percent -> percent < 30);

    assertThat(disks.status(id(1)).faultDescription())
        .contains("its shard index is being rebuilt (30 % done)");
    assertThat(disks.offline()).extracting(DiskLocation::disk).containsExactly(id(1));
    await(() -> disks.disk(id(1)).isPresent());
    assertThat(disks.status(id(1)).fault()).isEmpty();
    for (int number = 0; number < 10; number++) {
      assertThat(holds(1, number)).isTrue();
    }
  }

  @Test
  void a_disk_whose_rows_of_containers_are_unreadable_rebuilds_its_index() throws Exception {
    put(1, 7);
    disks.close();
    try (var options = new Options();
        var index = RocksDB.open(options, folderOf(1).resolve("index").toString())) {
      index.put(new byte[] {(byte) 0xFF, 'c', 0, 0, 0, 1}, new byte[3]);
    }

    disks = open();

    assertThat(holds(1, 7)).isTrue();
    assertThat(RocksShardIndex.isMarkedDamaged(folderOf(1).resolve("index"))).isFalse();
  }

  @Test
  void a_shard_index_is_rebuilt_although_a_nas_has_put_its_own_folder_into_it() throws Exception {
    put(1, 7);
    disks.close();
    var index = folderOf(1).resolve("index");
    Files.createFile(Files.createDirectory(index.resolve("@eaDir")).resolve("SYNOINDEX"));
    Files.writeString(index.resolve("CURRENT"), "damaged");

    disks = open();

    assertThat(holds(1, 7)).isTrue();
  }

  /** A rebuilding disk is never given up, so each new attempt would postpone its repair. */
  @Test
  void a_rebuild_that_has_failed_counts_as_running_only_when_it_gets_further() throws Exception {
    var disk = new AtomicReference<LocalDisk>();
    var faults = new CopyOnWriteArrayList<DiskFault>();
    var unreadableContainer =
        new LocalDisk.Opener() {
          @Override
          public Optional<ShardStore> open(ReplayProgress progress) throws IOException {
            for (int percent : faults.isEmpty() ? List.of(40) : List.of(40, 41)) {
              assertThat(progress.mayContinue(percent)).isTrue();
              faults.add(disk.get().status().fault().orElseThrow());
            }
            throw new IOException("Input/output error");
          }

          @Override
          public Optional<ShardStore> openNew(Drive before) {
            return Optional.empty();
          }
        };
    try (var failing =
        new LocalDisk(
            locations.getFirst(),
            Optional.empty(),
            DiskStatus.rebuilding(0),
            unreadableContainer,
            List::of,
            Duration.ofSeconds(1),
            new SimpleMeterRegistry(),
            new ErrorCounter())) {
      disk.set(failing);
      failing.start(Activity.constant());
      await(() -> faults.size() >= 3);
    }
    assertThat(faults).startsWith(DiskFault.REBUILDING, DiskFault.IO_ERROR, DiskFault.REBUILDING);
  }

  @Test
  void a_disk_stays_online_although_the_link_to_its_folder_is_lost() throws Exception {
    disks.close();
    Files.move(folderOf(1), folder.resolve("drive"));
    Files.createSymbolicLink(folderOf(1), folder.resolve("drive"));
    disks = open();
    put(1, 7);
    Files.delete(folderOf(1));
    // Until another disk has gone and returned, the folders of all were examined.
    Files.move(folderOf(0), folder.resolve("elsewhere"));
    await(() -> disks.status(id(0)).state() == DiskState.OFFLINE);
    Files.move(folder.resolve("elsewhere"), folderOf(0));
    await(() -> disks.disk(id(0)).isPresent());
    assertThat(disks.status(id(1)).fault()).isEmpty();
    assertThat(holds(1, 7)).isTrue();
  }

  @Test
  void a_released_drive_can_be_emptied_while_another_disk_is_being_searched_for() throws Exception {
    Files.move(folderOf(0), folder.resolve("elsewhere"));
    disks.replace(id(1));
    await(() -> disks.status(id(0)).state() == DiskState.OFFLINE);
    await(() -> disks.status(id(1)).fault().equals(Optional.of(DiskFault.REPLACED)));

    // The identity goes last, so that a whole search falls into the emptying.
    var identity = folderOf(1).resolve(IdentityFormat.FILE);
    try (var entries = Files.list(folderOf(1))) {
      for (var entry : entries.filter(one -> !one.equals(identity)).toList()) {
        Folders.delete(entry);
      }
    }
    Files.move(folder.resolve("elsewhere"), folderOf(0));
    await(() -> disks.disk(id(0)).isPresent());

    assertThat(folderOf(1)).isDirectoryNotContaining(entry -> !entry.equals(identity));
    Files.delete(identity);
    await(() -> disks.disk(id(1)).isPresent());
  }

  @Test
  void a_drive_is_released_only_when_its_last_writer_has_ended_and_then_admits_none()
      throws Exception {
    var drive = folderOf(1).toRealPath();
    try (var _ = DriveUse.begin(drive)) {
      disks.replace(id(1));
      await(() -> !admitsWriters(drive));
      assertThat(disks.status(id(1)).fault()).contains(DiskFault.CLOSING);
    }
    await(() -> disks.status(id(1)).fault().equals(Optional.of(DiskFault.REPLACED)));

    Files.deleteIfExists(drive.resolve(StalledDevices.PROBE_FILE));
    var _ = disks.add(locations, "az-1", UUID::randomUUID);
    assertThat(drive.resolve(StalledDevices.PROBE_FILE)).doesNotExist();

    disks.cancelReplacement(id(1));
    await(() -> disks.disk(id(1)).isPresent());
    assertThat(admitsWriters(drive)).isTrue();
  }

  private static boolean admitsWriters(Path drive) {
    try (var _ = DriveUse.begin(drive)) {
      return true;
    } catch (IOException _) {
      return false;
    }
  }

  @Test
  void a_release_lasts_across_restarts_until_it_is_cancelled_or_the_drive_is_new()
      throws Exception {
    put(0, 7);
    disks.replace(id(0));
    disks.replace(id(1));
    disks.close();
    disks = open();
    assertThat(disks.offline()).as("the disks that a recovery lacks").isEmpty();
    disks.close();
    Folders.delete(folderOf(1));
    Files.createDirectory(folderOf(1));

    disks = open(ShardStoreConfig.DEFAULT, ReplayProgress.UNTIL_DONE);

    await(() -> disks.disk(id(1)).isPresent());
    await(() -> disks.status(id(0)).fault().equals(Optional.of(DiskFault.REPLACED)));
    disks.cancelReplacement(id(0));
    disks.close();
    disks = open(ShardStoreConfig.DEFAULT, ReplayProgress.UNTIL_DONE);
    assertThat(disks.offline()).isEmpty();
    assertThat(holds(0, 7)).isTrue();
  }

  @Test
  void a_disk_returns_although_a_drive_of_another_store_was_mounted_beside_it() throws Exception {
    Files.move(folderOf(0), folder.resolve("elsewhere"));
    await(() -> disks.status(id(0)).state() == DiskState.OFFLINE);
    var layout = new LocalDisks.Layout("az-1", "node-1", 1);
    var _ =
        LocalDisks.make(
            folderOf(3), new UUID(3, 4), layout, ShardStoreConfig.DEFAULT, 1, UUID::randomUUID);

    Files.move(folder.resolve("elsewhere"), folderOf(0));

    await(() -> disks.disk(id(0)).isPresent());
    assertThat(folderOf(3).resolve(StalledDevices.PROBE_FILE)).doesNotExist();
  }

  @Test
  void an_inspection_repairs_a_damaged_identity_before_the_next_start_needs_it() throws Exception {
    put(1, 7);
    Files.writeString(folderOf(1).resolve(IdentityFormat.FILE), "damaged");
    assertThat(disks.inspector(id(1)).orElseThrow().inspectIndex().repairedCount()).isOne();
    disks.close();
    disks = open();
    assertThat(holds(1, 7)).isTrue();
  }

  @Test
  void a_folder_that_returns_with_older_data_is_not_used() throws Exception {
    put(1, 7);
    Files.move(folderOf(1), folder.resolve("elsewhere"));
    await(() -> disks.status(id(1)).state() == DiskState.OFFLINE);
    Files.createDirectories(folderOf(1).resolve(ContainerFormat.FOLDER));
    Files.copy(
        folder.resolve("elsewhere").resolve(IdentityFormat.FILE),
        folderOf(1).resolve(IdentityFormat.FILE));
    await(() -> disks.status(id(1)).fault().equals(java.util.Optional.of(DiskFault.CHANGED)));
    assertThat(disks.disk(id(1))).isEmpty();
  }

  @Test
  void a_copy_of_a_running_disk_gets_no_table_of_the_original() throws Exception {
    var copy = folder.resolve("copy");
    try (var all = Files.walk(folderOf(1))) {
      for (var file : all.toList()) {
        Files.copy(file, copy.resolve(folderOf(1).relativize(file)), LinkOption.NOFOLLOW_LINKS);
      }
    }
    put(1, 7);
    var tables = copy.resolve("index").toFile().list();
    Files.move(folderOf(1), folder.resolve("original"));
    Files.move(copy, folderOf(1));

    disks.close();

    assertThat(folderOf(1).resolve("index").toFile().list()).containsExactlyInAnyOrder(tables);
  }

  @Test
  void disks_that_cannot_be_opened_do_not_affect_the_others() throws Exception {
    disks.close();
    // A folder in the place of a file causes an I/O error, for root too.
    Files.delete(folderOf(0).resolve(IdentityFormat.FILE));
    Files.createDirectory(folderOf(0).resolve(IdentityFormat.FILE));
    Files.move(folderOf(1).resolve("lock"), folder.resolve("lock"));
    Files.createDirectory(folderOf(1).resolve("lock"));
    disks = open();
    assertThat(disks.status(id(0)).fault()).contains(DiskFault.IO_ERROR);
    assertThat(disks.status(id(1)).fault()).contains(DiskFault.IO_ERROR);
    put(2, 7);
    Files.delete(folderOf(1).resolve("lock"));
    await(() -> disks.disk(id(1)).isPresent());
  }

  @Test
  void an_index_of_a_newer_release_is_refused_and_not_erased() throws Exception {
    disks.close();
    var index = folderOf(1).resolve("index");
    try (var options = new Options();
        var rows = RocksDB.open(options, index.toString())) {
      rows.put(new byte[] {(byte) 0xFF, 'v'}, new byte[] {0, 0, 0, RocksShardIndex.VERSION + 1});
    }

    assertThatThrownBy(this::open).isInstanceOf(FormatVersionException.class);
    assertThatThrownBy(() -> ReadOnlyShardIndex.open(index, memory, 1 << 20))
        .isInstanceOf(FormatVersionException.class);
  }

  @Test
  void a_drive_that_returns_from_a_newer_release_is_neither_used_nor_reported_as_missing()
      throws Exception {
    var elsewhere = Files.move(folderOf(1), folder.resolve("elsewhere"));
    await(() -> disks.status(id(1)).state() == DiskState.OFFLINE);
    var file = elsewhere.resolve(IdentityFormat.FILE);
    var identity = ByteBuffer.wrap(Files.readAllBytes(file));
    int crcAt = identity.limit() - Integer.BYTES;
    identity.put(4, (byte) (IdentityFormat.VERSION + 1));
    identity.putInt(crcAt, BlockChecksums.crc(identity.slice(0, crcAt)));
    Files.write(file, identity.array());
    Files.move(elsewhere, folderOf(1));

    await(() -> !disks.status(id(1)).fault().equals(Optional.of(DiskFault.MISSING)));

    assertThat(disks.disk(id(1))).isEmpty();
    disks.close();
    assertThatThrownBy(this::open).isInstanceOf(FormatVersionException.class);
  }

  @Test
  void the_cluster_is_told_by_the_disks_whose_identity_can_be_read() throws Exception {
    disks.close();
    Files.delete(folderOf(0).resolve(IdentityFormat.FILE));
    Files.createDirectory(folderOf(0).resolve(IdentityFormat.FILE));

    assertThat(LocalDisks.clusters(folder)).containsExactly(CLUSTER);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", ContainerFormat.FOLDER})
  @EnabledOnOs(OS.LINUX)
  void a_drive_that_fails_while_a_folder_is_listed_does_not_prevent_the_start(String name)
      throws Exception {
    put(0, 7);
    disks.close();
    Files.move(folderOf(1).resolve(name), folder.resolve("elsewhere"));
    try (var unlistable = new UnlistableFolder()) {
      Files.createSymbolicLink(folderOf(1).resolve(name), unlistable.path());

      disks = open();

      assertThat(disks.offline()).extracting(DiskLocation::disk).containsExactly(id(1));
      assertThat(holds(0, 7)).isTrue();
      Files.delete(folderOf(1).resolve(name));
    }
  }

  @Test
  void a_container_that_was_deleted_by_hand_is_reported_as_damage() throws Exception {
    disks.close();
    var oneShardPerContainer = ShardStoreConfig.DEFAULT.withContainerBytes(1024);
    disks = open(oneShardPerContainer, ReplayProgress.UNTIL_DONE);
    put(1, 7);
    put(1, 8);
    disks.close();
    disks = open(oneShardPerContainer, ReplayProgress.UNTIL_DONE);

    Files.delete(folderOf(1).resolve(ContainerFormat.fileName(1)));

    assertThat(disks.inspector(id(1)).orElseThrow().inspectContainer(1).damageCount()).isOne();
    assertThatThrownBy(() -> holds(1, 7)).isInstanceOf(ShardDamagedException.class);
    assertThat(holds(1, 8)).isTrue();
  }

  @Test
  void a_disk_that_opens_without_a_container_claims_none_of_its_shards_until_it_is_back()
      throws Exception {
    disks.close();
    var oneShardPerContainer = ShardStoreConfig.DEFAULT.withContainerBytes(1024);
    disks = open(oneShardPerContainer, ReplayProgress.UNTIL_DONE);
    for (int number = 1; number <= 4; number++) {
      put(1, number);
    }
    var all = listed(1, 4);
    var others = all.stream().filter(one -> !one.key().equals(SimulatedDisk.key(1))).toList();
    disks.close();
    var container = folderOf(1).resolve(ContainerFormat.fileName(1));
    Files.move(container, folder.resolve("lost"));

    disks = open(oneShardPerContainer, ReplayProgress.UNTIL_DONE);

    assertThat(hasFirstIncarnation(0)).isTrue();
    assertThat(hasFirstIncarnation(1)).describedAs("counts without a verification").isFalse();
    // A shorter page would mean the end of the list.
    assertThat(listed(1, 2)).isEqualTo(others.subList(0, 2));
    assertThat(listed(1, 4)).hasSize(3).isEqualTo(others);
    disks.close();
    Files.move(folder.resolve("lost"), container);
    disks = open(oneShardPerContainer, ReplayProgress.UNTIL_DONE);
    assertThat(listed(1, 4)).isEqualTo(all);
    assertThat(holds(1, 1)).isTrue();
  }

  private List<StoredShard> listed(int disk, int limit) throws IOException {
    return disks.disk(id(disk)).orElseThrow().list(Optional.empty(), limit);
  }

  private boolean hasFirstIncarnation(int disk) {
    var now = disks.disk(id(disk)).orElseThrow().incarnation();
    return now.equals(locations.get(disk).incarnation());
  }

  @Test
  void a_rebuild_that_a_shutdown_stops_is_no_failure_of_the_drive() throws Exception {
    var hasBegun = new AtomicBoolean();
    var endless =
        new LocalDisk.Opener() {
          @Override
          public Optional<ShardStore> open(ReplayProgress progress) throws IOException {
            hasBegun.set(true);
            await(() -> !progress.mayContinue(40));
            throw new ReplayProgress.Stopped(40);
          }

          @Override
          public Optional<ShardStore> openNew(Drive before) {
            return Optional.empty();
          }
        };
    var disk =
        new LocalDisk(
            locations.getFirst(),
            Optional.empty(),
            DiskStatus.rebuilding(0),
            endless,
            List::of,
            Duration.ofSeconds(1),
            new SimpleMeterRegistry(),
            new ErrorCounter());
    try (disk) {
      disk.start(Activity.constant());
      await(hasBegun::get);
    }

    assertThat(disk.status().fault()).contains(DiskFault.REBUILDING);
  }

  @Test
  void a_disk_opens_although_the_note_about_its_mount_cannot_be_written() {
    var note = new MountNote(folder.resolve("no/such/folder/note"));

    assertThatCode(() -> note.remember(folder.getRoot())).doesNotThrowAnyException();
    assertThatCode(() -> note.remember(folder.resolve("gone"))).doesNotThrowAnyException();
  }
}
