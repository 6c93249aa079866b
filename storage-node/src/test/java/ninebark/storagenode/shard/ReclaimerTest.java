package ninebark.storagenode.shard;

import static ninebark.storagenode.shard.SimulatedDisk.content;
import static ninebark.storagenode.shard.SimulatedDisk.key;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchIOException;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import ninebark.storagenode.ReadAhead;
import ninebark.storagenode.ShardDamagedException;
import ninebark.storagenode.ShardMissingException;
import ninebark.storagenode.StoredShard;
import ninebark.storagenode.file.DiskFile;
import ninebark.storagenode.file.TimedFiles;
import ninebark.storagenode.fixture.Seeds;
import ninebark.storagenode.fixture.Soak;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Punches holes beside power cuts, failing calls, readers, damage and a wrong shard index. */
class ReclaimerTest {
  private static final int BYTES = 12_000;
  private static final String FIRST = ContainerFormat.fileName(1);

  private SimulatedDisk disk;

  @AfterEach
  void closeDisk() {
    disk.store.close();
  }

  /** Stores the shards from 0 on. Five of them fill a container. */
  private void store(long seed, int count, int bytes) throws IOException {
    disk = new SimulatedDisk(seed);
    for (int number = 0; number < count; number++) {
      disk.put(number, bytes);
    }
  }

  private void erase(int... numbers) throws IOException {
    disk.store.erase(IntStream.of(numbers).mapToObj(SimulatedDisk::key).toList());
  }

  private void assertHoldsOnly(int bytes, int... numbers) throws IOException {
    assertThat(disk.store.list(Optional.empty(), 1_000))
        .map(StoredShard::key)
        .hasSameElementsAs(IntStream.of(numbers).mapToObj(SimulatedDisk::key).toList());
    for (int number : numbers) {
      assertThat(disk.get(number, 0, bytes)).isEqualTo(content(number, bytes));
    }
    for (int container : disk.store.containers()) {
      assertThat(disk.store.inspectContainer(container).damageCount()).isZero();
    }
    assertThat(disk.count("ninebark.disk.damaged")).isZero();
  }

  /** The lengths of the shards move the fillers over all places in a sector. */
  @Test
  @Tag("gate")
  void a_power_cut_at_any_step_loses_no_shard_and_no_space_and_revives_nothing()
      throws IOException {
    int stride = Soak.choose(40, 8) * SimulatedDisk.STRIDE;
    for (int bytes = BYTES; bytes < BYTES + DiskFile.SECTOR_BYTES; bytes += stride) {
      boolean wasCut = true;
      for (int step = 1; wasCut; step++) {
        store(100L * bytes + step, 13, bytes);
        erase(1);
        disk.reclaim();
        erase(2, 3, 5, 6, 7, 8, 9, 11);
        disk.put(13, bytes);
        erase(13);
        if (bytes % 3 == 0) {
          // A start forgets where the erased shards are, so all headers are read.
          disk.store.close();
          disk.open();
        }
        wasCut = reclaimUntilPowerCut(step);
        disk.crashAndOpen(disk.random.nextBoolean());
        assertHoldsOnly(bytes, 0, 4, 10, 12);
        disk.reclaim();
        assertThat(disk.store.status().reclaimableBytes()).isZero();
        assertThat(disk.store.containers()).containsExactly(1, 3);
        assertThat(disk.files.allocatedBytes(FIRST)).isLessThan(3L * bytes + 2000);
        disk.loseIndexAndOpen();
        assertHoldsOnly(bytes, 0, 4, 10, 12);
        assertThat(disk.allocatedBytes()).isEqualTo(disk.store.status().usedBytes());
        disk.store.close();
      }
    }
  }

  /** Returns false if the work has ended before this step. */
  private boolean reclaimUntilPowerCut(int step) {
    disk.files.crashAfter(step);
    try {
      disk.reclaim();
    } catch (IOException _) {
      assertThat(disk.files.isDead()).isTrue();
    }
    return disk.files.isDead();
  }

  @Test
  void a_power_cut_revives_no_shard_whose_tombstone_is_in_the_same_container() throws IOException {
    for (int seed = 0; seed < 6; seed++) {
      boolean wasCut = true;
      for (int step = 1; wasCut; step++) {
        store(1_000_003L * seed + 1_009L * step, 4, 3_000);
        erase(1, 2);
        disk.put(4, 3_000);
        disk.store.close();
        disk.open();
        wasCut = reclaimUntilPowerCut(step);
        disk.crashAndOpen(true);
        assertHoldsOnly(3_000, 0, 3, 4);
        disk.store.close();
      }
    }
  }

  /**
   * A container is deleted when its row lists no needed tombstone, and that could revive shards.
   */
  @Test
  void every_erased_shard_has_a_counted_tombstone_until_it_is_gone() throws IOException {
    store(Seeds.choose(), 60, BYTES);
    var live = new ArrayList<>(IntStream.range(0, 60).boxed().toList());
    for (int number = 60; number < 260; number++) {
      disk.put(number, BYTES);
      live.add(number);
      // Many shards die young, so that tombstones lie in containers that are due themselves.
      int range = disk.random.nextBoolean() ? 8 : live.size();
      erase(live.remove(live.size() - 1 - disk.random.nextInt(range)));
      disk.reclaimSteps(disk.random.nextInt(2));

      var rows = new HashMap<Integer, ContainerStats>();
      disk.index.forEachContainer((row, container) -> rows.put(container, row));
      rows.forEach((container, row) -> {
        long bytes =
            rows.values().stream()
                .mapToLong(holder -> holder.tombstones().sum(container::equals))
                .sum();
        assertThat(bytes / RecordFormat.TOMBSTONE_BYTES)
            .as("tombstones for container %d", container)
            .isGreaterThanOrEqualTo(row.erasedBytes() / BYTES);
      });
    }
    disk.loseIndexAndOpen();
    assertHoldsOnly(BYTES, live.stream().mapToInt(number -> number).toArray());
  }

  /** On a hard disk, each header would cost a seek. */
  @Test
  void an_erasure_does_not_read_the_headers_of_the_other_shards_in_its_container()
      throws IOException {
    var maintenance = Thread.currentThread();
    var counts = new ArrayList<Integer>();
    for (int shardCount : List.of(3, 100)) {
      var count = new AtomicInteger();
      storeInLargeContainers(shardCount, 50_000);
      openOn(() -> count.addAndGet(Thread.currentThread().equals(maintenance) ? 1 : 0));
      erase(1);
      count.set(0);
      disk.reclaim();
      counts.add(count.get());
      assertThat(disk.count("ninebark.disk.reclaimed.bytes")).isBetween(40_000.0, 50_000.0);
      disk.store.close();
    }
    assertThat(counts.getLast()).isEqualTo(counts.getFirst()).isPositive();
  }

  private void storeInLargeContainers(int count, int bytes) throws IOException {
    var sizes = new ShardStoreConfig.Internal(16 << 20, 16 << 10, 256 << 10, 8 << 20, 1);
    disk = new SimulatedDisk(1, new ShardStoreConfig(0, Optional.empty(), false, sizes));
    for (int number = 0; number < count; number++) {
      disk.put(number, bytes);
    }
  }

  @Test
  void without_holes_the_open_container_is_copied_in_steps_that_let_uploads_pass()
      throws IOException {
    int bytes = 1 << 20;
    storeInLargeContainers(14, bytes);
    disk.files.setPunchesHoles(false);
    erase(IntStream.range(6, 14).toArray());

    disk.reclaimSteps(1);
    assertThat(disk.index.container(1).orElseThrow().liveBytes() / bytes).isEqualTo(2);

    disk.reclaim();
    assertThat(disk.store.containers()).containsExactly(2);
    assertHoldsOnly(bytes, 0, 1, 2, 3, 4, 5);
  }

  /** A start reads all rows. */
  @Test
  void a_row_forgets_the_tombstones_whose_shards_are_gone() throws IOException {
    store(1, 3, BYTES);
    erase(1);
    disk.reclaim();
    assertThat(disk.index.container(1).orElseThrow().tombstones().targetCount()).isZero();
  }

  @Test
  void space_that_could_not_be_freed_is_not_promised_to_uploads_but_wakes_the_maintenance()
      throws IOException {
    store(1, 6, BYTES);
    erase(1);
    disk.files.failPunches(1);

    var _ = disk.store.maintain();

    assertThat(disk.store.status().reclaimableBytes()).isZero();
    assertThat(disk.store.needsMaintenance()).isTrue();
    disk.reclaim();
    assertThat(disk.store.needsMaintenance()).isFalse();
  }

  /** A drive may tear a write between two sectors, and a hole takes whole pages. */
  @ParameterizedTest
  @ValueSource(ints = {8, 56, 64})
  void a_filler_that_begins_just_before_the_end_of_a_page_survives_a_power_cut(int distance)
      throws IOException {
    store(1, 2, 3_000);
    long offset = disk.index.find(key(1)).orElseThrow().position().offset();
    int firstBytes = (int) (3_000 + DiskFile.PAGE_BYTES - distance - offset);
    for (int seed = 0; seed < 6; seed++) {
      boolean wasCut = true;
      for (int step = 1; wasCut; step++) {
        disk.store.close();
        store(1_000_003L * seed + 1_009L * step + distance, 1, firstBytes);
        disk.put(1, BYTES);
        disk.put(2, firstBytes);
        erase(1);
        wasCut = reclaimUntilPowerCut(step);
        disk.crashAndOpen(true);
        assertHoldsOnly(firstBytes, 0, 2);
      }
      var header =
          ContainerScan.readHeader(
              new SalvagedFile(
                  disk.files.open(FIRST),
                  1,
                  new DeviceMonitor(disk.files, Duration.ZERO, System::nanoTime, disk.errors)),
              new LogPosition(1, DiskFile.PAGE_BYTES - distance));
      assertThat(header.map(RecordFormat.Header::record))
          .as("the finished filler")
          .containsInstanceOf(ContainerRecord.Filler.class);
    }
  }

  private enum Disturbance {
    ERASURE,
    REPLACEMENT,
    FAILED_WRITE,
    FAILED_FSYNC;

    boolean isRequest() {
      return this == ERASURE || this == REPLACEMENT;
    }
  }

  /**
   * A request comes between two reads of the reclaimer, and a failure hits the disk's writer. After
   * a start, the reclaimer reads all headers.
   */
  @ParameterizedTest
  @CsvSource({
    "ERASURE, true, false",
    "ERASURE, false, false",
    "REPLACEMENT, true, true",
    "FAILED_WRITE, true, true",
    "FAILED_FSYNC, true, false",
    "FAILED_FSYNC, false, true"
  })
  void a_disturbance_at_any_step_loses_no_shard_and_no_space_and_revives_nothing(
      Disturbance disturbance, boolean isAfterStart, boolean isCut) throws IOException {
    var maintenance = Thread.currentThread();
    var left = new AtomicInteger(-1);
    TimedFiles.Device device =
        () -> {
          if (Thread.currentThread().equals(maintenance) == disturbance.isRequest()
              && left.decrementAndGet() == 0) {
            assertThatCode(() -> disturb(disturbance)).doesNotThrowAnyException();
          }
        };
    for (int access = 1; ; access++) {
      store(access, 13, BYTES);
      if (!isAfterStart) {
        openOn(device);
      }
      erase(1, 2, 5, 6, 7, 8, 9, 11);
      if (isAfterStart) {
        openOn(device);
      }
      left.set(access);
      var _ = catchIOException(disk.store::maintain);
      if (left.getAndSet(-1) > 0) {
        assertThat(access).isGreaterThan(5);
        return;
      }
      disk.files.failWrites(0);
      disk.files.failFsyncs(0);
      var kept =
          disturbance == Disturbance.ERASURE ? new int[] {0, 4, 12} : new int[] {0, 3, 4, 10, 12};
      assertThat(disk.index.isMarkedDamaged).isFalse();
      if (isCut) {
        disk.crashAndOpen(true);
        assertHoldsOnly(BYTES, kept);
      }
      disk.reclaim();
      disk.reclaim();
      assertThat(disk.store.containers()).doesNotContain(2);
      assertThat(disk.store.status().reclaimableBytes()).isZero();
      assertThat(disk.files.allocatedBytes(FIRST)).isLessThan(4L * BYTES);
      disk.crashAndOpen(true);
      assertHoldsOnly(BYTES, kept);
      disk.store.close();
    }
  }

  private void disturb(Disturbance disturbance) throws IOException {
    switch (disturbance) {
      case ERASURE -> erase(3, 10);
      case REPLACEMENT -> disk.put(3, BYTES);
      case FAILED_WRITE -> disk.files.failWrites(1);
      case FAILED_FSYNC -> disk.files.failFsyncs(1);
    }
  }

  /** Each erasure leaves a tombstone, a filler and partial pages, until they are merged. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void shards_that_are_erased_one_by_one_leave_little_behind_and_the_status_is_exact(
      boolean punchesHoles) throws IOException {
    int bytes = 5_000;
    store(1, 60, bytes);
    disk.files.setPunchesHoles(punchesHoles);
    var doomed = new ArrayList<>(IntStream.range(0, 60).filter(n -> n % 12 != 0).boxed().toList());
    Collections.shuffle(doomed, disk.random);
    for (int number : doomed) {
      erase(number);
      disk.reclaim();
      assertThat(disk.store.status().usedBytes()).isEqualTo(disk.allocatedBytes());
    }
    disk.store.close();
    disk.open();

    assertThat(disk.store.maintain()).isFalse();
    assertThat(disk.allocatedBytes()).isLessThan(5L * bytes + 20L * DiskFile.PAGE_BYTES);
    disk.loseIndexAndOpen();
    assertHoldsOnly(bytes, 0, 12, 24, 36, 48);
  }

  /** The disk is in use, so a container with less garbage waits for a quiet moment. */
  @ParameterizedTest
  @CsvSource({
    "1, true, false, false",
    "2, true, false, true",
    "4, true, true, false",
    "2, false, true, false"
  })
  void without_holes_a_container_is_copied_at_once_if_it_is_half_garbage_or_space_is_short(
      int erasedCount, boolean hasSpace, boolean isCopied, boolean isPending) throws IOException {
    store(1, 51, BYTES);
    disk.files.setPunchesHoles(false);
    for (int first = 0; first < 50; first += 5) {
      erase(IntStream.range(first, first + erasedCount).toArray());
    }
    if (!hasSpace) {
      disk.files.setSpace(disk.allocatedBytes() + 12L * BYTES);
    }

    disk.reclaim();

    assertThat(disk.store.containers().contains(1)).isEqualTo(!isCopied);
    assertThat(hasSpace && disk.store.awaitsCompaction()).isEqualTo(isPending);
  }

  /** A disk is full before its free space is zero, because containers grow in steps. */
  @ParameterizedTest
  @ValueSource(ints = {0, 25, 50, 85, 95})
  void without_holes_a_full_disk_frees_even_little_garbage(int freePercentOfStep)
      throws IOException {
    var config =
        new ShardStoreConfig(10L * BYTES, Optional.empty(), false, SimulatedDisk.CONFIG.internal());
    disk = new SimulatedDisk(1, config);
    disk.files.setPunchesHoles(false);
    for (int number = 0; number < 6; number++) {
      disk.put(number, BYTES);
    }
    erase(0);
    disk.reclaim();
    assertThat(disk.store.containers()).contains(1);

    long freeBytes = config.preallocationBytes() * freePercentOfStep / 100;
    for (long space = 30L * BYTES; disk.store.status().freeBytes() > freeBytes; space -= 100) {
      disk.files.setSpace(space);
    }
    disk.reclaim();

    assertThat(disk.store.containers()).doesNotContain(1);
    assertHoldsOnly(BYTES, 1, 2, 3, 4, 5);
  }

  @ParameterizedTest
  @ValueSource(strings = {"write", "sync", "punch"})
  void a_failed_step_keeps_the_tombstone_and_is_repeated(String step) throws IOException {
    for (boolean isCut : List.of(true, false)) {
      store(1, 6, BYTES);
      erase(1, 5);
      long before = disk.files.allocatedBytes(FIRST);
      switch (step) {
        case "write" -> disk.files.failWrites(1);
        case "sync" -> disk.files.failFsyncs(1);
        default -> disk.files.failPunches(1);
      }
      disk.store.maintain();
      assertThat(disk.files.allocatedBytes(FIRST)).isEqualTo(before);
      if (isCut) {
        disk.crashAndOpen(true);
      }
      disk.reclaim();
      disk.reclaim();
      assertThat(disk.store.containers()).containsExactly(1);
      disk.crashAndOpen(true);
      assertThat(disk.files.allocatedBytes(FIRST)).isLessThan(before);
      assertHoldsOnly(BYTES, 0, 2, 3, 4);
      disk.store.close();
    }
  }

  @Test
  void the_tombstone_of_a_replacement_stays_valid_when_the_new_record_is_in_a_hole()
      throws IOException {
    store(1, 9, BYTES);
    disk.put(0, BYTES);
    disk.put(9, BYTES);
    erase(8, 0);
    disk.store.maintain();
    disk.loseIndexAndOpen();
    assertHoldsOnly(BYTES, 1, 2, 3, 4, 5, 6, 7, 9);
  }

  @Test
  void new_erasures_do_not_wait_for_the_long_pass_after_a_start() throws IOException {
    store(1, 98, BYTES);
    erase(IntStream.range(0, 19).map(container -> 5 * container).toArray());
    disk.store.close();
    disk.open();
    disk.reclaimSteps(2);
    erase(1, 2, 3, 4, 95, 96, 97);

    disk.reclaimSteps(4);

    assertThat(disk.store.containers()).doesNotContain(1);
    assertThat(disk.files.allocatedBytes(ContainerFormat.fileName(20))).isLessThan(2L * BYTES);
  }

  @Test
  void a_container_that_is_visited_early_keeps_the_tombstones_for_those_before_it()
      throws IOException {
    store(1, 28, BYTES);
    erase(0, 5, 10, 15, 20, 25, 26, 27);
    disk.reclaimSteps(2);
    assertThat(disk.files.allocatedBytes(ContainerFormat.fileName(6))).isLessThan(2L * BYTES);

    disk.loseIndexAndOpen();

    assertHoldsOnly(BYTES, IntStream.range(0, 25).filter(number -> number % 5 != 0).toArray());
  }

  @Test
  void the_tombstones_that_an_early_visit_has_kept_are_freed_by_the_pass() throws IOException {
    store(1, 450, 300);
    disk.put(450, BYTES);
    disk.put(451, 1);
    erase(IntStream.rangeClosed(0, 450).toArray());
    disk.reclaimSteps(2);

    disk.reclaim();

    assertThat(disk.store.containers()).hasSize(1);
    var row = disk.index.container(disk.store.containers().getFirst()).orElseThrow();
    assertThat(row.overheadBytes()).isLessThan(4L * DiskFile.PAGE_BYTES);
  }

  @Test
  void without_holes_the_copies_do_not_fill_the_disk_during_a_long_pass() throws IOException {
    store(1, 200, BYTES);
    disk.files.setPunchesHoles(false);
    erase(IntStream.range(0, 200).filter(number -> number % 5 < 4).toArray());
    disk.store.close();
    disk.open();
    long before = disk.allocatedBytes();

    for (int step = 0; step < 30; step++) {
      disk.reclaimSteps(1);
      assertThat(disk.allocatedBytes()).isLessThan(before + disk.config.containerBytes());
    }

    assertThat(disk.allocatedBytes()).isLessThan(before * 9 / 10);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void the_holes_of_an_earlier_release_on_btrfs_are_freed_by_copying(boolean losesIndex)
      throws IOException {
    store(1, 11, BYTES);
    erase(0, 1, 2, 3, 5, 6, 7, 8);
    disk.reclaim();
    assertThat(disk.store.containers()).contains(1, 2);
    disk.store.close();
    disk.files.behaveLikeBtrfs();
    if (losesIndex) {
      disk.index = new SimulatedIndex();
    }
    disk.open();
    assertThat(disk.store.status().reclaimableBytes()).isGreaterThan(4L * BYTES);

    disk.reclaim();
    assertThat(disk.store.containers()).doesNotContain(1, 2);
    assertHoldsOnly(BYTES, 4, 9, 10);
  }

  @Test
  void an_idle_disk_changes_no_file_even_after_a_start() throws IOException {
    store(1, 8, BYTES);
    erase(1, 6);
    disk.reclaim();
    disk.store.close();
    disk.open();
    int before = disk.files.operations();
    assertThat(disk.store.maintain()).isFalse();
    assertThat(disk.files.operations()).isEqualTo(before);
  }

  @Test
  void a_zeroed_shard_beside_a_hole_is_damage_also_for_a_rebuilt_index() throws IOException {
    store(1, 6, BYTES);
    erase(1);
    disk.reclaim();
    var lost = disk.index.find(key(2)).orElseThrow();
    var bytes = disk.files.content(FIRST);
    for (int at = (int) lost.position().offset(); at < lost.bodyOffset() + BYTES; at++) {
      disk.files.flip(FIRST, at, bytes[at]);
    }
    assertThatThrownBy(() -> disk.get(2, 0, BYTES)).isInstanceOf(ShardDamagedException.class);
    disk.loseIndexAndOpen();
    assertThat(disk.count("ninebark.disk.damaged")).isEqualTo(2);
    disk.reclaim();
    assertThat(disk.store.inspectContainer(1).damageCount()).isEqualTo(1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void a_wrong_row_of_the_index_destroys_no_live_shard(boolean isMissing) throws IOException {
    store(1, 7, BYTES);
    var wrong =
        isMissing
            ? Map.of(key(2), Optional.<ShardLocation>empty())
            : Map.of(key(5), disk.index.find(key(2)));
    disk.index.apply(new ShardIndex.Change(wrong, Map.of(), Optional.empty()));
    erase(1, 5);
    if (isMissing) {
      disk.store.close();
      disk.open();
    }
    disk.reclaim();
    assertThat(disk.index.isMarkedDamaged).isTrue();
    assertThat(disk.count("ninebark.disk.damaged")).as("although it was retried").isOne();
    disk.loseIndexAndOpen();
    assertThat(disk.get(2, 0, BYTES)).isEqualTo(content(2, BYTES));
  }

  /** Erases three shards and punches their hole just before a reader's access to the drive. */
  private void punchBeforeAccess(int access) throws IOException {
    store(1, 6, BYTES);
    var left = new AtomicInteger(access);
    TimedFiles.Device device =
        () -> {
          if (Thread.currentThread().getName().contains("-reader-")
              && left.decrementAndGet() == 0) {
            assertThatCode(() -> erase(1, 2, 3)).doesNotThrowAnyException();
            assertThatCode(disk::reclaim).doesNotThrowAnyException();
          }
        };
    openOn(device);
  }

  /** Restarts the disk on a device that sees each access. */
  private void openOn(TimedFiles.Device device) throws IOException {
    disk.store.close();
    var files = new TimedFiles(disk.files, device);
    disk.store =
        ShardStore.open(
            files, SimulatedDisk.IDENTITY, disk.config, () -> disk.index, disk.registry);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void a_read_that_meets_a_new_hole_finds_the_shard_erased(int access) throws IOException {
    punchBeforeAccess(access);
    assertThatThrownBy(() -> disk.get(2, 0, BYTES)).isInstanceOf(ShardMissingException.class);
    assertHoldsOnly(BYTES, 0, 4, 5);
  }

  @Test
  void reads_without_checksums_return_no_zeros_of_a_new_hole() throws Exception {
    punchBeforeAccess(1);
    var cached = disk.store.cached(key(2)).orElseThrow();
    var into = Arena.ofAuto().allocate(BYTES);
    var failure = new CompletableFuture<Optional<IOException>>();
    disk.store.startUncheckedRead(key(2), 0, into, new ReadAhead(0, BYTES), failure::complete);
    assertThat(failure.get()).containsInstanceOf(ShardMissingException.class);
    assertThat(cached.read(0, into)).isFalse();
  }

  @Test
  void an_inspection_that_runs_into_a_new_hole_reports_no_damage() throws IOException {
    punchBeforeAccess(4);
    assertThat(disk.store.inspectContainer(1).damageCount()).isZero();
    assertHoldsOnly(BYTES, 0, 4, 5);
  }

  @Test
  void without_holes_a_damaged_shard_keeps_its_container_only_until_it_is_repaired()
      throws IOException {
    store(1, 6, BYTES);
    disk.files.setPunchesHoles(false);
    disk.files.flip(FIRST, 1000, 1);
    erase(1, 2, 3, 4);
    disk.reclaim();
    assertThat(disk.store.containers()).contains(1);
    assertThat(disk.store.status().reclaimableBytes()).isZero();
    disk.put(0, BYTES);
    disk.reclaim();
    assertThat(disk.store.containers()).doesNotContain(1);
  }
}
