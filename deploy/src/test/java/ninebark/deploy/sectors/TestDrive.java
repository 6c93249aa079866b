package ninebark.deploy.sectors;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import ninebark.deploy.fixture.ClientTools;
import ninebark.deploy.fixture.Program;
import ninebark.storagenode.file.PageCache;

/**
 * A mounted file system that can be unplugged, and whose sectors can fail unless it is in memory.
 */
final class TestDrive implements AutoCloseable {
  static final String IN_MEMORY = "tmpfs";

  private static final String TOOLS =
      "which python3 mkfs.ext4 mkfs.xfs && test -w /dev/loop-control -a -w /dev/fuse";
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  final Path folder;
  final String fileSystem;

  /** Holds the image, and the mount that remains while the drive is unplugged. */
  private final Path home;

  private Optional<Process> device = Optional.empty();

  /** Skips the test unless this machine can make such drives. */
  static void requireTools() throws Exception {
    ClientTools.require("ageing-drives", succeeds(TOOLS));
    ClientTools.require("btrfs", succeeds("which mkfs.btrfs && grep -q btrfs /proc/filesystems"));
  }

  private static boolean succeeds(String script) throws Exception {
    return new ProcessBuilder("sh", "-c", script).start().waitFor() == 0;
  }

  TestDrive(Path folder, String fileSystem) throws Exception {
    this.folder = Files.createDirectories(folder);
    this.fileSystem = fileSystem;
    home = Files.createDirectory(folder.resolveSibling(UUID.randomUUID().toString()));
    if (fileSystem.equals(IN_MEMORY)) {
      shell("mkdir files && mount -t tmpfs -o size=8g,mode=755 ageing files");
    } else {
      var lazy = fileSystem.equals("ext4") ? "-N 10000 -J size=8 -E lazy_itable_init=0" : "";
      shell(
          "truncate -s 8G image && mkfs.%s -q %s image && touch device"
              .formatted(fileSystem, lazy));
      var program = Path.of("src/test/resources/drives/ageing-drive.py").toAbsolutePath();
      device =
          Optional.of(
              new ProcessBuilder("python3", program.toString(), "image", "device")
                  .directory(home.toFile())
                  .redirectError(ProcessBuilder.Redirect.INHERIT)
                  .start());
      var _ = answer();
      shell("mkdir files && mount -t %s -o loop,noatime device files".formatted(fileSystem));
    }
    // All images share a physical drive, so each is declared to be a drive of its own.
    Files.writeString(home.resolve("files/.ninebark-drive"), "name " + home.getFileName() + "\n");
    plugIn();
  }

  boolean canAge() {
    return device.isPresent();
  }

  void plugIn() throws Exception {
    shell("mount --bind files " + folder);
  }

  void unplug() throws Exception {
    shell("umount --lazy " + folder);
  }

  /**
   * Makes a sector unreadable, while the page cache may keep its bytes. Returns false if the file
   * is gone, or has no sector there.
   */
  boolean breakSector(Path file, long offset) throws IOException {
    return ask("break " + offset + " " + file) == 1;
  }

  void die() throws IOException {
    var _ = ask("die");
  }

  int failedReadCount() throws IOException {
    return ask("failures");
  }

  /** Drops all files from the page cache, as time or a reboot does. */
  void dropCache() throws IOException {
    try (var files = Files.walk(folder)) {
      files.filter(Files::isRegularFile).forEach(PageCache::evict);
    } catch (UncheckedIOException deletedMeanwhile) {
      dropCache();
    }
  }

  private int ask(String line) throws IOException {
    device.orElseThrow().outputWriter().append(line).append('\n').flush();
    return answer();
  }

  private int answer() throws IOException {
    return Integer.parseInt(device.orElseThrow().inputReader().readLine());
  }

  private void shell(String script) throws IOException, InterruptedException {
    Program.run(new ProcessBuilder("sh", "-c", script).directory(home.toFile()), TIMEOUT);
  }

  @Override
  public void close() throws IOException {
    try {
      shell(
          "umount --lazy %s; umount $PWD/files || umount --lazy $PWD/files; umount --lazy $PWD/device; true"
              .formatted(folder));
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
    device.ifPresent(Process::destroy);
  }
}
