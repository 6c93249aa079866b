package ninebark.bench.ceiling;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import ninebark.bench.report.BenchResult.Ceiling;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.file.PageCache;

/**
 * Limits of the device that holds a folder. Files are written before they are measured, so that an
 * fsync writes data but no file system metadata, as in a preallocated log. The test of new blocks
 * is the exception. Reads bypass the page cache if the file system supports it.
 */
final class DiskCeiling {
  private static final int SMALL_BYTES = 4096;
  private static final int LARGE_BYTES = 4 << 20;
  private static final int LOG_BYTES = 16 << 20;

  private final Path folder;
  private final long fileBytes;
  private final Trials trials;
  private final ByteBuffer large = random(LARGE_BYTES);

  DiskCeiling(Path folder, long fileBytes, Trials trials) {
    this.folder = folder;
    this.fileBytes = Math.max(LARGE_BYTES, fileBytes / LARGE_BYTES * LARGE_BYTES);
    this.trials = trials;
  }

  List<Ceiling> measure() throws IOException, InterruptedException {
    Files.createDirectories(folder);
    var work = Files.createTempDirectory(folder, "bench-disk-");
    try {
      var ceilings = new ArrayList<Ceiling>();
      for (int writers : new int[] {1, 4, 16}) {
        ceilings.add(fsyncs(work, writers));
      }
      var file = work.resolve("large");
      ceilings.add(sequentialWrite(file, false));
      ceilings.add(sequentialWrite(file, true));
      ceilings.add(newBlocks(work));
      ceilings.addAll(reads(file));
      return ceilings;
    } finally {
      Folders.delete(work);
    }
  }

  private Ceiling fsyncs(Path work, int writers) throws IOException, InterruptedException {
    var logs = new ArrayList<FileChannel>();
    try {
      for (int i = 0; i < writers; i++) {
        logs.add(preallocated(work.resolve("log-" + i)));
      }
      return trials.rate(
          "fdatasync of 4 KiB, " + writers + (writers == 1 ? " writer" : " writers"),
          "sync/s",
          writers,
          Thread.ofPlatform(),
          writer -> new Append(logs.get(writer)));
    } finally {
      for (var log : logs) {
        log.close();
      }
    }
  }

  private static FileChannel preallocated(Path file) throws IOException {
    var channel = FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    var zeros = ByteBuffer.allocateDirect(1 << 20);
    for (long at = 0; at < LOG_BYTES; at += zeros.capacity()) {
      writeFully(channel, zeros.clear(), at);
    }
    channel.force(true);
    return channel;
  }

  /** Appends an fsynced record; begins again when the log is full. */
  private static final class Append implements Trials.Operation {
    private final FileChannel log;
    private final ByteBuffer record = random(SMALL_BYTES);
    private long position;

    Append(FileChannel log) {
      this.log = log;
    }

    @Override
    public void run() throws IOException {
      writeFully(log, record.clear(), position);
      log.force(false);
      position = (position + SMALL_BYTES) % LOG_BYTES;
    }
  }

  private Ceiling sequentialWrite(Path file, boolean fsyncEach)
      throws IOException, InterruptedException {
    return trials.rate(
        fsyncEach
            ? "sequential write, 4 MiB at a time, each with an fsync"
            : "sequential write of " + (fileBytes >> 20) + " MiB, one fsync",
        1e6,
        "MB/s",
        until -> write(file, fsyncEach, until));
  }

  /**
   * Measures writes to newly allocated blocks, as a growing store needs them. On a virtual disk
   * that allocates its own blocks on demand, this is much slower than overwriting.
   */
  private Ceiling newBlocks(Path work) throws IOException, InterruptedException {
    return trials.rate(
        "sequential write of new blocks, 4 MiB at a time, each with an fsync",
        1e6,
        "MB/s",
        until -> {
          var file = work.resolve("new");
          try {
            return write(file, true, until);
          } finally {
            Files.delete(file);
          }
        });
  }

  private long write(Path file, boolean fsyncEach, long untilNanos) throws IOException {
    try (var channel =
        FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
      long at = 0;
      // With a single fsync the whole file is written, so that the fsync has as much to do as the
      // label says.
      while (at < fileBytes && (!fsyncEach || System.nanoTime() - untilNanos < 0)) {
        writeFully(channel, large.clear(), at);
        at += LARGE_BYTES;
        if (fsyncEach) {
          channel.force(false);
        }
      }
      channel.force(false);
      return at;
    }
  }

  private List<Ceiling> reads(Path file) throws IOException, InterruptedException {
    var direct = PageCache.bypass();
    if (direct.isEmpty()) {
      return List.of();
    }
    try (var channel = FileChannel.open(file, StandardOpenOption.READ, direct.get())) {
      int align = Math.toIntExact(Files.getFileStore(file).getBlockSize());
      var ceilings = new ArrayList<Ceiling>();
      var block = ByteBuffer.allocateDirect(LARGE_BYTES + align).alignedSlice(align);
      ceilings.add(
          trials.rate(
              "sequential read, page cache bypassed",
              1e6,
              "MB/s",
              until -> {
                long at = 0;
                while (System.nanoTime() - until < 0) {
                  at += readFully(channel, block.clear().limit(LARGE_BYTES), at % fileBytes);
                }
                return at;
              }));
      for (int readers : new int[] {1, 16}) {
        ceilings.add(
            trials.rate(
                "random read of 4 KiB, page cache bypassed, %s%s"
                    .formatted(readers, readers == 1 ? " reader" : " readers"),
                "read/s",
                readers,
                Thread.ofPlatform(),
                _ -> randomReads(channel, align)));
      }
      return List.copyOf(ceilings);
    } catch (UnsupportedOperationException | IOException noDirectReads) {
      return List.of();
    }
  }

  private Trials.Operation randomReads(FileChannel channel, int align) {
    int bytes = Math.max(SMALL_BYTES, align);
    var block = ByteBuffer.allocateDirect(bytes + align).alignedSlice(align);
    var random = new SplittableRandom();
    return () ->
        readFully(channel, block.clear().limit(bytes), random.nextLong(fileBytes / bytes) * bytes);
  }

  private static ByteBuffer random(int bytes) {
    var content = new byte[bytes];
    new SplittableRandom(bytes).nextBytes(content);
    return ByteBuffer.allocateDirect(bytes).put(content);
  }

  private static void writeFully(FileChannel channel, ByteBuffer bytes, long at)
      throws IOException {
    long position = at;
    while (bytes.hasRemaining()) {
      position += channel.write(bytes, position);
    }
  }

  private static int readFully(FileChannel channel, ByteBuffer into, long at) throws IOException {
    int done = 0;
    while (into.hasRemaining()) {
      int count = channel.read(into, at + done);
      if (count < 0) {
        break;
      }
      done += count;
    }
    return done;
  }
}
