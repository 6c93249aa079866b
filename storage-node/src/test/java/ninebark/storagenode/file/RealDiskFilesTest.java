package ninebark.storagenode.file;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import ninebark.storagenode.fixture.Seeds;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class RealDiskFilesTest {
  private static final int FILE_BYTES = 8 << 20;

  @TempDir Path folder;

  /** After a failed write, the writer of a file neither finishes it nor always closes it. */
  @Test
  @EnabledOnOs(OS.LINUX)
  void no_file_stays_open_after_the_lock_although_its_writer_has_not_finished_it()
      throws IOException {
    var files = new RealDiskFiles(folder);
    try (var _ = files.lock("lock")) {
      for (var name : List.of("closed", "forgotten")) {
        var file = files.create(name);
        file.write(List.of(ByteBuffer.allocate(100)), 0);
        file.read(ByteBuffer.allocate(10), 10);
        if (name.equals("closed")) {
          file.close();
        }
      }
      assertThat(namesOfOpenFiles()).containsOnly("lock", "forgotten");
    }
    assertThat(namesOfOpenFiles()).isEmpty();
  }

  private List<String> namesOfOpenFiles() throws IOException {
    var names = new ArrayList<String>();
    for (var descriptor : Path.of("/proc/self/fd").toFile().listFiles()) {
      var file = descriptor.getCanonicalFile().toPath();
      if (file.startsWith(folder.toRealPath())) {
        names.add(file.getFileName().toString());
      }
    }
    return names;
  }

  @Test
  void direct_and_cached_writes_to_one_file_do_not_overwrite_each_other() throws IOException {
    long seed = Seeds.choose();
    System.out.println(
        "direct_and_cached_writes_to_one_file_do_not_overwrite_each_other seed " + seed);
    var random = new Random(seed);
    var expected = new byte[FILE_BYTES];
    try (var arena = Arena.ofConfined();
        var file = new RealDiskFiles(folder).create("mixed")) {
      file.preallocate(FILE_BYTES);
      for (int round = 0; round < 30; round++) {
        // As in a record: a header that ends at a page boundary, a long body, and a tail.
        int page = random.nextInt(1, 800);
        int headBytes = random.nextInt(1, DiskFile.PAGE_BYTES);
        int longBytes = DiskFile.DIRECT_WRITE_BYTES + random.nextInt(3 * DiskFile.PAGE_BYTES);
        int start = page * DiskFile.PAGE_BYTES - headBytes;
        var content = new byte[headBytes + longBytes + 100];
        random.nextBytes(content);
        System.arraycopy(content, 0, expected, start, content.length);

        var memory = HugePages.allocate(arena, longBytes);
        memory.asByteBuffer().put(content, headBytes, longBytes);
        List<ByteBuffer> buffers = new ArrayList<>();
        buffers.add(ByteBuffer.wrap(content, 0, headBytes));
        buffers.add(memory.asByteBuffer());
        buffers.add(ByteBuffer.wrap(content, headBytes + longBytes, 100));
        file.write(buffers, start);
        assertThat(buffers).noneMatch(ByteBuffer::hasRemaining);
        if (random.nextBoolean()) {
          file.force();
        }
        var read = ByteBuffer.allocate(content.length);
        assertThat(file.read(read, start)).isEqualTo(content.length);
        assertThat(Arrays.equals(read.array(), content)).isTrue();
      }
      var all = ByteBuffer.allocate(FILE_BYTES);
      file.read(all, 0);
      assertThat(Arrays.mismatch(all.array(), expected)).isEqualTo(-1);
    }
  }

  @Test
  @EnabledOnOs(value = OS.LINUX, disabledReason = "needs /proc")
  void few_of_many_complete_files_are_open_and_all_can_be_read_concurrently() throws Exception {
    long seed = Seeds.choose();
    System.out.println(
        "few_of_many_complete_files_are_open_and_all_can_be_read_concurrently seed " + seed);
    int count = 500;
    var files = new RealDiskFiles(folder);
    List<DiskFile> complete = new ArrayList<>();
    for (int number = 0; number < count; number++) {
      var file = files.create("file-" + number);
      file.write(List.of(ByteBuffer.allocate(Integer.BYTES).putInt(number).flip()), 0);
      file.force();
      file.finishWriting();
      complete.add(file);
    }
    // Up to 64 files, with a second descriptor for reads from the page cache.
    assertThat(openFiles()).isBetween(1L, 128L);

    try (var readers = Executors.newVirtualThreadPerTaskExecutor()) {
      List<Future<Boolean>> right = new ArrayList<>();
      for (int reader = 0; reader < 16; reader++) {
        var random = new Random(seed + reader);
        right.add(
            readers.submit(() -> {
              for (int round = 0; round < 1000; round++) {
                int number = random.nextInt(count);
                var read = ByteBuffer.allocate(Integer.BYTES);
                complete.get(number).read(read, 0);
                if (read.flip().getInt() != number) {
                  return false;
                }
              }
              return true;
            }));
      }
      for (var all : right) {
        assertThat(all.get()).isTrue();
      }
    }
    assertThat(openFiles()).isBetween(1L, 128L);

    for (var file : complete) {
      file.close();
    }
    assertThat(openFiles()).isZero();
    assertThatThrownBy(() -> complete.getFirst().length())
        .isInstanceOf(ClosedChannelException.class);
  }

  private long openFiles() throws IOException {
    try (var descriptors = Files.list(Path.of("/proc/self/fd"))) {
      return descriptors.filter(this::isInFolder).count();
    }
  }

  private boolean isInFolder(Path descriptor) {
    try {
      return Files.readSymbolicLink(descriptor).startsWith(folder.toRealPath());
    } catch (IOException goneMeanwhile) {
      return false;
    }
  }
}
