package ninebark.storagenode.shard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;
import ninebark.storagenode.BlockChecksums;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.DiskFault;
import ninebark.storagenode.DiskFullException;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.DiskSuspectException;
import ninebark.storagenode.DiskTimeoutException;
import ninebark.storagenode.ShardAppend;
import ninebark.storagenode.ShardDamagedException;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.ShardMissingException;
import ninebark.storagenode.StoredShard;
import ninebark.storagenode.fixture.Seeds;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ShardStoreTest {
  private static final int BLOCK = BlockChecksums.BLOCK_BYTES;

  @Test
  void any_range_of_a_shard_equals_the_slice() throws IOException {
    long seed = Seeds.choose();
    System.out.println("any_range_of_a_shard_equals_the_slice seed " + seed);
    var disk = new SimulatedDisk(seed, SimulatedDisk.CONFIG.withContainerBytes(4 << 20));
    int bytes = 3 * BLOCK + 1234;
    disk.put(1, bytes);
    var content = SimulatedDisk.content(1, bytes);
    for (int round = 0; round < 200; round++) {
      int from = disk.random.nextInt(bytes + 1);
      int length = disk.random.nextInt(bytes - from + 1);
      assertThat(disk.get(1, from, length))
          .isEqualTo(Arrays.copyOfRange(content, from, from + length));
    }
    assertThat(disk.get(1, BLOCK, 2 * BLOCK))
        .isEqualTo(Arrays.copyOfRange(content, BLOCK, 3 * BLOCK));
    assertThatThrownBy(() -> disk.get(1, 10, bytes)).isInstanceOf(IllegalArgumentException.class);
    disk.store.close();
  }

  @Test
  void a_start_opens_only_the_last_container() throws IOException {
    var disk = new SimulatedDisk(1);
    for (int number = 0; number < 40; number++) {
      disk.put(number, 10_000);
    }
    disk.store.close();
    int before = disk.files.openCount();
    disk.open();
    assertThat(disk.store.containers()).hasSizeGreaterThan(5);
    // The identity is read, and then compared with its copy.
    int ofIdentity = 3;
    assertThat(disk.files.openCount() - before).isEqualTo(ofIdentity + 1);
    for (int number = 0; number < 40; number++) {
      assertThat(disk.get(number, 0, 10_000)).isEqualTo(SimulatedDisk.content(number, 10_000));
    }
    disk.store.close();
  }

  @Test
  void the_rebuild_of_an_index_continues_where_it_was_stopped_also_after_a_crash()
      throws IOException {
    var disk = new SimulatedDisk(40);
    for (int number = 0; number < 120; number++) {
      disk.put(number, 10_000);
      if (number % 3 == 2) {
        disk.store.erase(List.of(SimulatedDisk.key(number / 2)));
      }
    }
    var shards = disk.store.list(Optional.empty(), 1000);
    var before = disk.store.status();
    disk.store.close();
    disk.index = new SimulatedIndex();
    List<Integer> percents = new ArrayList<>();
    ReplayProgress stopsOften = percent -> percents.add(percent) && percents.size() % 3 != 0;
    int stopCount = 0;
    while (true) {
      try {
        disk.store =
            ShardStore.open(
                disk.files,
                SimulatedDisk.IDENTITY,
                disk.config,
                () -> disk.index,
                disk.registry,
                stopsOften,
                disk.errors);
        break;
      } catch (ReplayProgress.Stopped _) {
        assertThat(++stopCount).isLessThan(before.containerCount());
        disk.files = disk.files.crash();
        disk.index = disk.index.crash(disk.random);
      }
    }
    assertThat(stopCount).isGreaterThan(5);
    assertThat(percents).isSorted();
    assertThat(disk.store.list(Optional.empty(), 1000)).isEqualTo(shards);
    assertThat(disk.store.status().liveBytes()).isEqualTo(before.liveBytes());
    assertThat(disk.store.status().reclaimableBytes()).isEqualTo(before.reclaimableBytes());
    disk.store.close();
  }

  @Test
  void a_shards_label_can_be_read() throws IOException {
    var disk = new SimulatedDisk(1);
    disk.put(3, 500);
    assertThat(disk.store.label(SimulatedDisk.key(3))).isEqualTo(SimulatedDisk.label(3, 500));
    assertThatThrownBy(() -> disk.store.label(SimulatedDisk.key(4)))
        .isInstanceOf(ShardMissingException.class);
    disk.store.close();
  }

  @Test
  void a_record_with_any_flipped_bit_is_reported_as_damaged() throws IOException {
    var disk = new SimulatedDisk(2);
    disk.put(1, 1000);
    disk.put(2, 1000);
    disk.put(3, 1000);
    var content = SimulatedDisk.content(2, 1000);
    var name = ContainerFormat.fileName(1);
    var location = disk.index.find(SimulatedDisk.key(2)).orElseThrow();
    int from = (int) location.position().offset();
    for (int at = from; at < from + location.headerBytes() + 1000; at++) {
      disk.files.flip(name, at, 1 << (at % 8));
      assertThatThrownBy(() -> disk.get(2, 0, 1000)).isInstanceOf(ShardDamagedException.class);
      disk.files.flip(name, at, 1 << (at % 8));
    }
    assertThat(disk.get(2, 0, 1000)).isEqualTo(content);
    assertThat(disk.count("ninebark.disk.damaged")).isEqualTo(location.headerBytes() + 1000.0);
    disk.store.close();
  }

  @Test
  void a_misplaced_record_is_not_mistaken_for_the_shard() throws IOException {
    var disk = new SimulatedDisk(3);
    disk.put(1, 1000);
    disk.put(2, 1000);
    var name = ContainerFormat.fileName(1);
    var content = disk.files.content(name);
    var one = disk.index.find(SimulatedDisk.key(1)).orElseThrow();
    var two = disk.index.find(SimulatedDisk.key(2)).orElseThrow();
    for (int at = 0; at < one.recordBytes(); at++) {
      int to = (int) two.position().offset() + at;
      disk.files.flip(name, to, content[to] ^ content[(int) one.position().offset() + at]);
    }
    assertThatThrownBy(() -> disk.get(2, 0, 1000)).isInstanceOf(ShardDamagedException.class);
    disk.store.close();
  }

  @Test
  void many_shards_share_one_fsync() throws IOException, InterruptedException {
    var disk = new SimulatedDisk(4, SimulatedDisk.CONFIG.withContainerBytes(16 << 20));
    disk.put(1, 100);
    int before = disk.files.fsyncs();
    List<ShardAppend> appends = new ArrayList<>();
    // While the writer is blocked, all of these requests wait; then they are committed together.
    var files = disk.files;
    synchronized (files) {
      for (int number = 2; number < 202; number++) {
        appends.add(disk.append(number, 100));
      }
    }
    for (var append : appends) {
      append.awaitDurable(Deadline.after(SimulatedDisk.minute()));
    }
    assertThat(disk.files.fsyncs() - before).isLessThanOrEqualTo(3);
    disk.store.close();
  }

  @Test
  void a_failed_fsync_seals_the_container_and_makes_the_disk_suspect_until_a_probe_succeeds()
      throws IOException {
    var disk = new SimulatedDisk(5);
    disk.put(1, 1000);
    disk.files.failFsyncs(1);
    assertThatThrownBy(() -> disk.put(2, 1000)).isInstanceOf(IOException.class);
    assertThat(disk.store.state()).isEqualTo(DiskState.SUSPECT);
    assertThatThrownBy(() -> disk.put(3, 1000)).isInstanceOf(DiskSuspectException.class);
    assertThat(disk.get(1, 0, 1000)).isEqualTo(SimulatedDisk.content(1, 1000));
    int sealedLength = disk.files.length(ContainerFormat.fileName(1));
    disk.files.failFsyncs(1);
    assertThatThrownBy(() -> disk.store.maintain()).isInstanceOf(IOException.class);
    assertThat(disk.store.state()).isEqualTo(DiskState.SUSPECT);
    disk.store.maintain();
    assertThat(disk.store.state()).isEqualTo(DiskState.UP);
    disk.put(4, 1000);
    assertThat(disk.files.length(ContainerFormat.fileName(1))).isEqualTo(sealedLength);
    disk.crashAndOpen(false);
    assertThat(disk.get(1, 0, 1000)).isEqualTo(SimulatedDisk.content(1, 1000));
    assertThat(disk.get(4, 0, 1000)).isEqualTo(SimulatedDisk.content(4, 1000));
    assertThatThrownBy(() -> disk.get(2, 0, 1000)).isInstanceOf(ShardMissingException.class);
    disk.store.close();
  }

  @Test
  void a_read_only_file_system_is_detected_without_writes() throws IOException {
    var disk = new SimulatedDisk(20);
    disk.put(1, 1000);
    disk.files.makeReadOnly(true);
    disk.store.maintain();
    assertThat(disk.store.state()).isEqualTo(DiskState.SUSPECT);
    assertThat(disk.store.status().fault()).contains(DiskFault.READ_ONLY);
    assertThat(disk.get(1, 0, 1000)).isEqualTo(SimulatedDisk.content(1, 1000));
    disk.files.makeReadOnly(false);
    disk.store.maintain();
    assertThat(disk.store.state()).isEqualTo(DiskState.UP);
    assertThat(disk.store.status().fault()).isEmpty();
    disk.store.close();
  }

  @Test
  void a_read_only_disk_lists_and_reads_the_records_that_its_stored_index_lacks()
      throws IOException {
    var disk = new SimulatedDisk(22);
    for (int number = 0; number < 9; number++) {
      disk.put(number, 12_000);
    }
    disk.index.flush();
    var stored = disk.index.crash(disk.random);
    disk.store.erase(List.of(SimulatedDisk.key(0), SimulatedDisk.key(3), SimulatedDisk.key(4)));
    disk.put(9, 12_000);
    disk.put(10, 12_000);
    var expected = disk.store.list(Optional.empty(), 100);
    disk.store.close();

    disk.files.makeReadOnly(true);
    int operations = disk.files.operations();
    var index = new ReadOnlyShardIndex(Path.of("index"), stored);
    disk.store =
        ShardStore.open(
            disk.files, SimulatedDisk.IDENTITY, disk.config, () -> index, disk.registry);
    disk.store.maintain();
    assertThat(disk.store.status().fault()).contains(DiskFault.READ_ONLY);
    assertThat(disk.store.list(Optional.empty(), 2)).isEqualTo(expected.subList(0, 2));
    assertThat(disk.store.list(Optional.of(expected.get(1).key()), 100))
        .isEqualTo(expected.subList(2, 8));
    assertThat(disk.get(10, 0, 12_000)).isEqualTo(SimulatedDisk.content(10, 12_000));
    assertThatThrownBy(() -> disk.get(3, 0, 12_000)).isInstanceOf(ShardMissingException.class);
    assertThatThrownBy(() -> disk.put(11, 100)).isInstanceOf(IOException.class);
    assertThat(disk.files.operations()).isEqualTo(operations);
    assertThat(disk.store.durableEnd()).isEqualTo(stored.indexedUpTo());

    disk.files.makeReadOnly(false);
    disk.store.maintain();
    assertThat(disk.store.needsReopening()).isTrue();
    disk.store.close();
  }

  @Test
  void a_failed_fsync_is_reported_as_an_io_error_until_a_probe_succeeds() throws IOException {
    var disk = new SimulatedDisk(21);
    disk.files.failFsyncs(1);
    assertThatThrownBy(() -> disk.put(2, 1000)).isInstanceOf(IOException.class);
    assertThat(disk.store.status().fault()).contains(DiskFault.IO_ERROR);
    disk.store.maintain();
    assertThat(disk.store.status().fault()).isEmpty();
    disk.store.close();
  }

  @Test
  void a_failed_write_is_treated_like_a_failed_fsync() throws IOException {
    var disk = new SimulatedDisk(6);
    disk.files.failWrites(1);
    assertThatThrownBy(() -> disk.put(1, 1000)).isInstanceOf(IOException.class);
    assertThat(disk.store.state()).isEqualTo(DiskState.SUSPECT);
    disk.store.close();
  }

  @Test
  void a_full_disk_refuses_writes_until_shards_are_erased() throws IOException {
    var disk = new SimulatedDisk(7, SimulatedDisk.CONFIG.withSpace(64 << 10, 512 << 10));
    int stored = 0;
    try {
      while (stored < 1000) {
        disk.put(stored + 1, 5000);
        stored++;
      }
      throw new AssertionError("the reserve was used");
    } catch (DiskFullException expected) {
      assertThat(disk.store.state()).isEqualTo(DiskState.FULL);
    }
    assertThat(stored).isGreaterThan(40);
    assertThat(disk.store.status().usedBytes()).isLessThanOrEqualTo(512 << 10);
    assertThat(disk.get(1, 0, 5000)).isEqualTo(SimulatedDisk.content(1, 5000));
    for (int number = 1; number <= stored; number++) {
      disk.store.erase(List.of(SimulatedDisk.key(number)));
    }
    disk.reclaim();
    assertThat(disk.store.state())
        .describedAs("the state after the round that freed the space")
        .isEqualTo(DiskState.UP);
    disk.put(5000, 5000);
    disk.store.close();
  }

  @Test
  void a_full_file_system_fails_only_the_current_write() throws IOException {
    var disk = new SimulatedDisk(8);
    disk.put(1, 1000);
    disk.files.setSpace(disk.files.length(ContainerFormat.fileName(1)) + 1000);
    assertThatThrownBy(() -> disk.put(2, 40_000)).isInstanceOf(DiskFullException.class);
    assertThat(disk.get(1, 0, 1000)).isEqualTo(SimulatedDisk.content(1, 1000));
    disk.files.setSpace(1 << 20);
    disk.store.maintain();
    disk.put(3, 40_000);
    disk.crashAndOpen(true);
    assertThat(disk.get(3, 0, 40_000)).isEqualTo(SimulatedDisk.content(3, 40_000));
    disk.store.close();
  }

  @Test
  void after_erasing_all_shards_only_an_empty_container_remains() throws IOException {
    var disk = new SimulatedDisk(9);
    for (int number = 1; number <= 200; number++) {
      disk.put(number, 3000);
    }
    assertThat(disk.store.status().containerCount()).isGreaterThan(5);
    for (int number = 1; number <= 200; number++) {
      disk.store.erase(List.of(SimulatedDisk.key(number)));
    }
    disk.reclaim();
    assertThat(disk.store.status().containerCount()).isLessThanOrEqualTo(1);
    assertThat(disk.store.status().usedBytes()).isLessThan(1000);
    assertThat(disk.store.status().reclaimableBytes()).isZero();
    disk.put(500, 100);
    disk.loseIndexAndOpen();
    assertThat(disk.store.list(Optional.empty(), 1000)).hasSize(1);
    disk.store.close();
  }

  @Test
  void compaction_frees_garbage_and_keeps_live_shards_readable() throws IOException {
    var disk = new SimulatedDisk(10);
    disk.files.setPunchesHoles(false);
    for (int number = 1; number <= 200; number++) {
      disk.put(number, 3000);
    }
    for (int number = 1; number <= 200; number++) {
      if (number % 5 != 0) {
        disk.store.erase(List.of(SimulatedDisk.key(number)));
      }
    }
    disk.reclaim();
    assertThat(disk.store.status().usedBytes()).isLessThan(2 * 40 * 3100 + (64 << 10));
    for (int number = 5; number <= 200; number += 5) {
      assertThat(disk.get(number, 0, 3000)).isEqualTo(SimulatedDisk.content(number, 3000));
    }
    disk.loseIndexAndOpen();
    assertThat(disk.store.list(Optional.empty(), 1000)).hasSize(40);
    disk.store.close();
  }

  @Test
  void the_open_container_is_compacted_although_it_holds_a_live_shard() throws IOException {
    var disk = new SimulatedDisk(12, SimulatedDisk.CONFIG.withContainerBytes(1 << 20));
    disk.files.setPunchesHoles(false);
    for (int number = 1; number <= 200; number++) {
      disk.put(number, 3000);
    }
    assertThat(disk.store.status().containerCount()).isEqualTo(1);
    for (int number = 2; number <= 200; number++) {
      disk.store.erase(List.of(SimulatedDisk.key(number)));
    }
    disk.reclaim();
    assertThat(disk.store.status().usedBytes()).isLessThanOrEqualTo(16 << 10);
    disk.loseIndexAndOpen();
    assertThat(disk.store.list(Optional.empty(), 1000)).hasSize(1);
    assertThat(disk.get(1, 0, 3000)).isEqualTo(SimulatedDisk.content(1, 3000));
    disk.store.close();
  }

  @Test
  void damage_is_reported_and_kept_but_a_torn_tail_is_removed() throws IOException {
    var disk = new SimulatedDisk(11);
    for (int number = 1; number <= 5; number++) {
      disk.put(number, 1000);
    }
    var third = disk.index.find(SimulatedDisk.key(3)).orElseThrow();
    var last = disk.index.find(SimulatedDisk.key(5)).orElseThrow();
    disk.store.close();
    var name = ContainerFormat.fileName(1);
    disk.files.flip(name, (int) third.position().offset() + 20, 4);
    disk.files.flip(name, (int) (last.position().offset() + last.headerBytes() + 7), 1);
    int length = disk.files.length(name);
    disk.index = new SimulatedIndex();
    disk.open();
    assertThat(disk.count("ninebark.disk.damaged")).isEqualTo(1);
    assertThat(disk.count("ninebark.disk.torn.bytes")).isPositive();
    assertThat(disk.files.length(name)).as("the damaged container is kept").isEqualTo(length);
    for (int number : new int[] {1, 2, 4}) {
      assertThat(disk.get(number, 0, 1000)).isEqualTo(SimulatedDisk.content(number, 1000));
    }
    for (int number : new int[] {3, 5}) {
      assertThatThrownBy(() -> disk.get(number, 0, 1000)).isInstanceOf(ShardMissingException.class);
    }
    disk.put(6, 1000);
    assertThat(disk.get(6, 0, 1000)).isEqualTo(SimulatedDisk.content(6, 1000));
    disk.store.close();
  }

  @Test
  void a_truncated_container_is_reported_as_damaged_and_accepts_no_writes() throws IOException {
    var disk = new SimulatedDisk(12);
    for (int number = 1; number <= 5; number++) {
      disk.put(number, 1000);
    }
    disk.store.close();
    disk.files.truncate(ContainerFormat.fileName(1), 2500);
    disk.open();
    assertThat(disk.count("ninebark.disk.damaged")).isEqualTo(1);
    assertThat(disk.get(1, 0, 1000)).isEqualTo(SimulatedDisk.content(1, 1000));
    assertThatThrownBy(() -> disk.get(5, 0, 1000)).isInstanceOf(ShardDamagedException.class);
    disk.put(5, 1000);
    assertThat(disk.get(5, 0, 1000)).isEqualTo(SimulatedDisk.content(5, 1000));
    disk.store.close();
  }

  @Test
  void a_disk_lists_no_shard_that_was_cut_off_a_full_container() throws IOException {
    var disk = new SimulatedDisk(12);
    for (int number = 0; number < 9; number++) {
      disk.put(number, 20_000);
    }
    var all = disk.store.list(Optional.empty(), 10);
    var second = disk.index.find(SimulatedDisk.key(1)).orElseThrow();
    disk.store.close();
    int length = (int) second.bodyOffset() + second.shardBytes();
    disk.files.truncate(ContainerFormat.fileName(1), length);
    disk.open();
    assertThat(listedKeys(disk)).hasSize(8).doesNotContain(SimulatedDisk.key(2));
    disk.store.close();

    disk.files.truncate(ContainerFormat.fileName(1), length - 1);
    disk.open();

    assertThat(listedKeys(disk)).hasSize(7).contains(SimulatedDisk.key(0));
    assertThat(disk.count("ninebark.disk.damaged")).as("once for each opening").isEqualTo(2);
    disk.put(1, 20_000);
    disk.put(2, 20_000);
    assertThat(disk.store.list(Optional.empty(), 10)).as("after their repair").isEqualTo(all);
    disk.store.close();
  }

  private static List<ShardKey> listedKeys(SimulatedDisk disk) throws IOException {
    return disk.store.list(Optional.empty(), 10).stream().map(StoredShard::key).toList();
  }

  @Test
  void shards_are_listed_in_pages_in_the_order_of_their_keys() throws IOException {
    var disk = new SimulatedDisk(13);
    for (int number = 1; number <= 25; number++) {
      disk.put(number, 10);
    }
    List<ShardKey> seen = new ArrayList<>();
    var page = disk.store.list(Optional.empty(), 10);
    while (!page.isEmpty()) {
      page.forEach(shard -> seen.add(shard.key()));
      page = disk.store.list(Optional.of(page.getLast().key()), 10);
    }
    assertThat(seen).hasSize(25).isSorted();
    disk.store.close();
  }

  @Test
  void a_disk_of_another_cluster_is_refused() throws IOException {
    var disk = new SimulatedDisk(14);
    disk.store.close();
    var foreign =
        new DiskIdentity(
            new UUID(9, 9), SimulatedDisk.IDENTITY.disk(), "node-1", "az-1", new UUID(3, 3));
    assertThatThrownBy(() ->
            ShardStore.open(disk.files, foreign, disk.config, SimulatedIndex::new, disk.registry))
        .hasMessageContaining("belongs to cluster");
  }

  @Test
  void a_second_opening_is_refused() throws IOException {
    var disk = new SimulatedDisk(15);
    assertThatThrownBy(disk::open).hasMessageContaining("in use");
    disk.store.close();
    disk.open();
    disk.store.close();
  }

  @Test
  void compaction_fsyncs_many_copies_together() throws IOException {
    var disk = new SimulatedDisk(30);
    disk.files.setPunchesHoles(false);
    for (int number = 0; number < 200; number++) {
      disk.put(number, 100);
    }
    disk.store.erase(IntStream.range(60, 200).mapToObj(SimulatedDisk::key).toList());
    long before = disk.files.fsyncs();
    disk.reclaim();
    assertThat(disk.store.containers()).doesNotContain(1);
    assertThat(disk.files.fsyncs() - before).isLessThan(10);
    disk.crashAndOpen(true);
    assertThat(disk.store.list(Optional.empty(), 200)).hasSize(60);
    disk.store.close();
  }

  @Test
  void a_write_that_a_stalled_disk_has_not_synced_in_time_is_not_acknowledged() throws Exception {
    var disk = new SimulatedDisk(31);
    var files = disk.files;
    ShardAppend append;
    synchronized (files) {
      append = disk.append(1, 100);
      assertThatThrownBy(() -> append.awaitDurable(Deadline.after(Duration.ZERO)))
          .isInstanceOf(DiskTimeoutException.class);
    }

    append.awaitDurable(Deadline.after(SimulatedDisk.minute()));
    assertThat(disk.get(1, 0, 100)).isEqualTo(SimulatedDisk.content(1, 100));
    disk.store.close();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_copy_whose_fsync_has_failed_does_not_replace_its_shard_after_a_restart(boolean staysInFile)
      throws IOException {
    var disk = new SimulatedDisk(32);
    disk.files.setPunchesHoles(false);
    for (int number = 0; number < 4; number++) {
      disk.put(number, 20_000);
    }
    disk.store.erase(List.of(SimulatedDisk.key(0), SimulatedDisk.key(1)));
    disk.files.failFsyncOf(ContainerFormat.fileName(2));
    disk.files.setRefusesTruncation(staysInFile);
    assertThatThrownBy(disk::reclaim).hasMessageContaining("fsync failed");

    // Without a reboot, the page cache still has what the drive has refused.
    disk.store.close();
    disk.files.setRefusesTruncation(false);
    disk.open();
    disk.reclaim();
    disk.crashAndOpen(false);

    assertThat(disk.store.containers()).doesNotContain(1);
    assertThat(disk.get(2, 0, 20_000)).isEqualTo(SimulatedDisk.content(2, 20_000));
    disk.store.close();
  }
}
