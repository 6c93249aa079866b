package ninebark.storagenode.shard;

import static ninebark.storagenode.file.DiskFile.PAGE_BYTES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import ninebark.storagenode.DiskFault;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.DriveErrors;
import ninebark.storagenode.ShardDamagedException;
import ninebark.storagenode.ShardMissingException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests one disk whose drive has sectors that fail until they are written again. */
class BadSectorTest {
  private static final String FIRST = ContainerFormat.fileName(1);
  private static final int SHARD_COUNT = 24;

  /** What meets the bad sectors first. */
  enum Phase {
    READ,
    SCRUB,
    HOLE_PUNCHING,
    COMPACTION,
    START_AFTER_CRASH,
    REBUILD_OF_SHARD_INDEX
  }

  /** Short shards share their pages with headers and tombstones, and long ones fill some alone. */
  private static int length(int number) {
    return number % 4 == 0 ? 13_000 : 300 + 211 * number;
  }

  @ParameterizedTest
  @EnumSource
  void bad_sectors_in_any_place_cost_only_the_shards_that_they_touch(Phase phase)
      throws IOException {
    int caseCount = 0;
    var sample = filledDisk(phase, new TreeSet<>());
    for (int container : sample.store.containers()) {
      long end = sample.index.container(container).orElseThrow().endOffset();
      for (int offset = 0; offset < end; offset += PAGE_BYTES * SimulatedDisk.STRIDE) {
        run(phase, container, offset, 1);
        run(phase, container, offset, 3);
        caseCount++;
      }
    }
    sample.store.close();
    assertThat(caseCount * SimulatedDisk.STRIDE).isGreaterThan(25);
  }

  private static SimulatedDisk filledDisk(Phase phase, Set<Integer> live) throws IOException {
    var disk = new SimulatedDisk(1);
    disk.files.setPunchesHoles(phase != Phase.COMPACTION);
    for (int number = 1; number <= SHARD_COUNT; number++) {
      disk.put(number, length(number));
      live.add(number);
      if (number % 5 == 0) {
        erase(disk, live, number - 2);
      }
    }
    if (phase != Phase.COMPACTION) {
      disk.reclaim();
    }
    return disk;
  }

  private static void erase(SimulatedDisk disk, Set<Integer> live, int number) throws IOException {
    disk.store.erase(List.of(SimulatedDisk.key(number)));
    live.remove(number);
  }

  private static void run(Phase phase, int container, int offset, int pageCount)
      throws IOException {
    var live = new TreeSet<Integer>();
    var disk = filledDisk(phase, live);
    var name = "%d pages from %d of container %d".formatted(pageCount, offset, container);
    if (phase == Phase.HOLE_PUNCHING || phase == Phase.COMPACTION) {
      for (int number : List.copyOf(live)) {
        if (number % 3 != 1) {
          erase(disk, live, number);
        }
      }
    }
    var touched = new TreeSet<Integer>();
    for (int number : live) {
      var place = disk.index.find(SimulatedDisk.key(number)).orElseThrow();
      long from = place.position().offset();
      if (place.position().container() == container
          && from < offset + (long) pageCount * PAGE_BYTES
          && offset < from + place.recordBytes()) {
        touched.add(number);
      }
    }
    for (int page = 0; page < pageCount; page++) {
      disk.files.breakSector(ContainerFormat.fileName(container), offset + page * PAGE_BYTES);
    }
    var incarnation = disk.store.incarnation();

    switch (phase) {
      case READ -> {}
      case SCRUB -> inspectAll(disk);
      case HOLE_PUNCHING, COMPACTION -> disk.reclaim();
      case START_AFTER_CRASH -> disk.crashAndOpen(false);
      case REBUILD_OF_SHARD_INDEX -> disk.loseIndexAndOpen();
    }

    var lost = new ArrayList<Integer>();
    for (int number : live) {
      try {
        assertIntact(disk, number);
      } catch (ShardDamagedException _) {
        lost.add(number);
      } catch (ShardMissingException _) {
        assertThat(disk.store.incarnation())
            .as("%s: the disk must admit that it has forgotten shard %d", name, number)
            .isNotEqualTo(incarnation);
        assertThat(DiskLocation.lineageOf(disk.store.incarnation()))
            .isEqualTo(DiskLocation.lineageOf(incarnation));
        lost.add(number);
      }
    }
    assertThat(lost).as(name).containsExactlyElementsOf(touched);

    // Repair writes the lost shards again, and the scrub follows.
    for (int number : lost) {
      put(disk, number);
    }
    inspectAll(disk);
    disk.reclaim();
    assertThat(inspectAll(disk)).as("%s: damage after the repair", name).isZero();
    assertThat(disk.store.state().isSound()).as(name).isTrue();
    disk.loseIndexAndOpen();
    for (int number : live) {
      assertIntact(disk, number);
    }
    disk.store.close();
  }

  /** An append to a bad sector fails and seals its container, and a probe then opens the next. */
  private static void put(SimulatedDisk disk, int number) throws IOException {
    try {
      disk.put(number, length(number));
    } catch (IOException _) {
      disk.reclaim();
      disk.put(number, length(number));
    }
  }

  private static void assertIntact(SimulatedDisk disk, int number) throws IOException {
    assertThat(disk.get(number, 0, length(number)))
        .isEqualTo(SimulatedDisk.content(number, length(number)));
  }

  private static int inspectAll(SimulatedDisk disk) throws IOException {
    int damageCount = 0;
    for (int container : disk.store.containers()) {
      damageCount += disk.store.inspectContainer(container).damageCount();
    }
    return damageCount;
  }

  @Test
  void a_bad_sector_counts_once_however_often_it_is_read() throws IOException {
    var disk = new SimulatedDisk(2);
    disk.put(1, 20_000);
    disk.files.breakSector(FIRST, 10_000);

    for (int read = 0; read < 30; read++) {
      assertThatThrownBy(() -> disk.get(1, 0, 20_000)).isInstanceOf(ShardDamagedException.class);
    }

    assertThat(disk.errors.summary())
        .isEqualTo(new DriveErrors(1, 0, 0, 0, DriveErrors.Trend.QUIET));
    disk.store.close();
  }

  @Test
  void a_dead_drive_damages_no_shard_and_is_probed_although_it_may_sleep() throws IOException {
    var disk =
        new SimulatedDisk(
            3, new ShardStoreConfig(0, Optional.empty(), true, SimulatedDisk.CONFIG.internal()));
    disk.put(1, 1000);
    disk.files.setFailing(true);

    assertThatThrownBy(() -> disk.get(1, 0, 1000)).isExactlyInstanceOf(IOException.class);
    assertThatThrownBy(() -> disk.store.inspectContainer(1)).isInstanceOf(IOException.class);
    assertThatThrownBy(disk.store::probeIfIdle).isInstanceOf(IOException.class);

    assertThat(disk.store.status().fault()).contains(DiskFault.IO_ERROR);
    disk.files.setFailing(false);
    disk.reclaim();
    assertThat(disk.get(1, 0, 1000)).isEqualTo(SimulatedDisk.content(1, 1000));
    assertThat(disk.store.status().damageCount()).isZero();
    disk.store.close();
  }

  @Test
  void a_page_of_a_live_shard_is_never_overwritten() throws IOException {
    var disk = new SimulatedDisk(4);
    disk.put(1, 1000);
    disk.files.breakSector(FIRST, 0);
    var before = disk.files.content(FIRST);

    assertThat(inspectAll(disk)).isPositive();

    assertThat(disk.files.content(FIRST)).isEqualTo(before);
    disk.store.close();
  }

  @Test
  void a_page_that_gets_a_shard_during_the_inspection_is_not_overwritten() throws IOException {
    var disk = new SimulatedDisk(6);
    disk.put(1, 1000);
    disk.store.erase(List.of(SimulatedDisk.key(1)));
    disk.files.breakSector(FIRST, 0);
    disk.index.afterListing =
        () -> {
          disk.files.recoverSectors();
          assertThatCode(() -> disk.put(2, length(2))).doesNotThrowAnyException();
        };

    assertThat(inspectAll(disk)).isPositive();

    assertIntact(disk, 2);
    disk.store.close();
  }

  @Test
  void a_bad_sector_counts_once_however_many_shards_it_holds() throws IOException {
    var disk = new SimulatedDisk(7);
    for (int number = 1; number <= 8; number++) {
      disk.put(number, 100);
    }
    disk.files.breakSector(FIRST, 0);

    for (int number = 1; number <= 8; number++) {
      int damaged = number;
      assertThatThrownBy(() -> disk.get(damaged, 0, 100)).isInstanceOf(ShardDamagedException.class);
    }
    assertThat(inspectAll(disk)).isPositive();

    assertThat(disk.errors.summary().readCount()).isEqualTo(1);
    disk.store.close();
  }

  @Test
  void a_suspect_index_is_verified_only_when_it_can_be_rebuilt() throws IOException {
    var disk = new SimulatedDisk(8);
    disk.files.makeReadOnly(true);
    disk.reclaim();
    disk.index.isDamaged = true;

    disk.store.verifyIndexIfSuspect();
    assertThat(disk.store.status().damageCount()).isZero();

    disk.files.makeReadOnly(false);
    disk.reclaim();
    disk.store.verifyIndexIfSuspect();
    assertThat(disk.store.needsReopening()).isTrue();
    disk.store.close();
  }

  @Test
  void either_copy_of_the_identity_restores_the_other() throws IOException {
    var disk = new SimulatedDisk(5);
    disk.put(1, 1000);
    for (var name : List.of(IdentityFormat.FILE, IdentityFormat.COPY, IdentityFormat.FILE)) {
      disk.files.breakSector(name, 0);
      disk.crashAndOpen(false);
      assertThat(disk.store.identity()).isEqualTo(SimulatedDisk.IDENTITY);
      assertThat(disk.files.badSectorCount()).isZero();

      disk.files.breakSector(name, 0);
      assertThat(disk.store.inspectIndex().repairedCount()).isEqualTo(1);
      assertThat(disk.files.badSectorCount()).isZero();
      assertThat(disk.store.absence()).isEmpty();
    }
    disk.store.close();
  }
}
