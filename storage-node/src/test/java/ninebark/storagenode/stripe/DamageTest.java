package ninebark.storagenode.stripe;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import ninebark.storagenode.Extent;
import ninebark.storagenode.fixture.Seeds;
import ninebark.storagenode.shard.ShardStoreConfig;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests reading from disks with damaged or missing files. */
@Tag("gate")
class DamageTest {
  @TempDir Path folder;
  private TestCluster cluster;
  private final List<byte[]> contents = new ArrayList<>();
  private final List<List<Extent>> stored = new ArrayList<>();

  @BeforeEach
  void start() throws IOException {
    cluster = new TestCluster(folder, TestCluster.SMALL, ShardStoreConfig.DEFAULT);
    for (int index = 0; index < 12; index++) {
      contents.add(TestCluster.random(1 + index * 60_000, index));
      stored.add(cluster.put(contents.getLast()));
      contents.add(CompressionTest.text(1 + index * 120_000, index));
      stored.add(cluster.put(contents.getLast(), CompressionTest.COMPRESSED));
    }
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  /** Returns the folders of all disks. */
  private List<Path> diskFolders() throws IOException {
    try (var paths = Files.walk(folder.resolve("disks"), 2)) {
      return paths
          .filter(path -> path.getFileName().toString().startsWith("disk-"))
          .sorted()
          .toList();
    }
  }

  private static List<Path> containers(Path disk) throws IOException {
    try (var paths = Files.list(disk.resolve("containers"))) {
      return paths.sorted().toList();
    }
  }

  private void checkAllObjects() throws IOException {
    for (int index = 0; index < stored.size(); index++) {
      assertThat(cluster.get(stored.get(index), 0, contents.get(index).length))
          .isEqualTo(contents.get(index));
    }
  }

  @Test
  void bit_flips_on_two_disks_are_never_returned_and_are_counted() throws IOException {
    long seed = Seeds.choose();
    System.out.println("bit_flips_on_two_disks_are_never_returned_and_are_counted seed " + seed);
    var random = new Random(seed);
    cluster.disks.close();
    for (var disk : diskFolders().subList(0, 2)) {
      for (var container : containers(disk)) {
        try (var file = new RandomAccessFile(container.toFile(), "rw")) {
          for (long at = 0; at < file.length(); at += 500 + random.nextInt(500)) {
            file.seek(at);
            int before = file.read();
            file.seek(at);
            file.write(before ^ 1 << random.nextInt(8));
          }
        }
      }
    }
    cluster.open();
    checkAllObjects();
    assertThat(cluster.metric("ninebark.disk.damaged")).isPositive();
    assertThat(cluster.metric("ninebark.shards.damaged")).isPositive();
    assertThat(cluster.found).isNotEmpty();
  }

  @Test
  void objects_can_be_read_with_truncated_containers_on_two_disks() throws IOException {
    cluster.disks.close();
    for (var disk : diskFolders().subList(7, 9)) {
      for (var container : containers(disk)) {
        try (var file = new RandomAccessFile(container.toFile(), "rw")) {
          file.setLength(file.length() / 2);
        }
      }
    }
    cluster.open();
    checkAllObjects();
    assertThat(cluster.metric("ninebark.disk.damaged")).isPositive();
    cluster.put(contents.get(3));
  }

  @Test
  void objects_can_be_read_with_two_disks_without_containers() throws IOException {
    cluster.disks.close();
    for (var disk : diskFolders().subList(3, 5)) {
      for (var container : containers(disk)) {
        Files.delete(container);
      }
    }
    cluster.open();
    checkAllObjects();
    assertThat(cluster.metric("ninebark.disk.damaged")).isPositive();
  }

  @Test
  void a_missing_or_damaged_index_is_rebuilt() throws IOException {
    cluster.disks.close();
    var disks = diskFolders();
    for (int disk = 0; disk < 8; disk++) {
      try (var files = Files.list(disks.get(disk).resolve("index"))) {
        for (var file : files.toList()) {
          if (disk < 4) {
            Files.delete(file);
          } else if (!file.getFileName().toString().startsWith("LOG")) {
            Files.write(file, TestCluster.random(100, disk));
          }
        }
      }
    }
    cluster.open();
    checkAllObjects();
    assertThat(cluster.metric("ninebark.stripes.reconstructed")).isZero();
  }

  @Test
  void a_missing_disk_folder_does_not_affect_the_other_disks() throws IOException {
    cluster.disks.close();
    var gone = diskFolders().get(5);
    Files.move(gone, folder.resolve("elsewhere"));
    cluster.open();
    assertThat(cluster.disks.offline()).hasSize(1);
    checkAllObjects();
    cluster.disks.close();
    Files.move(folder.resolve("elsewhere"), gone);
    cluster.open();
    assertThat(cluster.disks.offline()).isEmpty();
    checkAllObjects();
  }

  @Test
  void a_second_process_on_the_same_disks_is_refused() {
    assertThatThrownBy(cluster::open).hasMessageContaining("in use");
  }

  @Test
  void after_erasing_everything_only_empty_containers_remain() throws IOException {
    stored.forEach(extents -> {
      try {
        cluster.store.erase(extents);
      } catch (IOException failure) {
        throw new AssertionError(failure);
      }
    });
    cluster.compactAll();
    Set<Long> sizes = new HashSet<>();
    for (var disk : diskFolders()) {
      assertThat(containers(disk)).hasSizeLessThanOrEqualTo(1);
      for (var container : containers(disk)) {
        sizes.add(Files.size(container));
      }
    }
    assertThat(sizes).allMatch(size -> size <= 64);
  }
}
