package ninebark.deploy.owner;

import static ninebark.storagenode.file.DiskFile.PAGE_BYTES;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;

/** A drive of the model: a file system in memory with a size, which only this process sees. */
public record Volume(Path path, int mebibytes) {

  public void mountEmpty() throws IOException {
    run(mountCommand());
  }

  private String mountCommand() {
    return "mkdir -p %1$s; mount -n -t tmpfs -o size=%2$dm,mode=700 %3$s %1$s"
        .formatted(path, mebibytes, path.getFileName());
  }

  /** Pulls the drive out, and leaves its empty mount point. */
  public void destroy() throws IOException {
    run("umount -n -l " + path);
  }

  /** Marks some pages of each container as unreadable; see {@code bad-sectors.c}. */
  void breakSectors(RandomGenerator random) throws IOException {
    var page = "this page is bad".repeat(PAGE_BYTES / 16).getBytes(StandardCharsets.US_ASCII);
    try (var containers = Files.list(path.resolve("containers"))) {
      for (var container : containers.sorted().toList()) {
        try (var file = FileChannel.open(container, StandardOpenOption.WRITE)) {
          long pageCount = file.size() / PAGE_BYTES;
          for (int left = 3; left > 0 && pageCount > 0; left--) {
            file.write(ByteBuffer.wrap(page), random.nextLong(pageCount) * PAGE_BYTES);
          }
        } catch (NoSuchFileException _) {
          // The store has just deleted this container.
        }
      }
    }
  }

  /** Mounts the same file system at another place. */
  Volume moveTo(Path target) throws IOException {
    run("mkdir -p %2$s; mount -n --bind %1$s %2$s; umount -n -l %1$s".formatted(path, target));
    return new Volume(target, mebibytes);
  }

  /** Mounts a drive with the files that {@link #copyAtOneMoment} has saved. */
  void mountCopy(Path copies) throws IOException {
    run(
        "%s; cp -a --sparse=never %s/. %s"
            .formatted(mountCommand(), copies.resolve(path.getFileName()), path));
  }

  /**
   * Copies drives while all threads of this process are suspended, so that the copies hold what
   * {@code kill -9} would leave.
   */
  static synchronized void copyAtOneMoment(List<Volume> volumes, Path copies) throws IOException {
    run(
        """
        trap 'kill -CONT $PPID' EXIT
        kill -STOP $PPID
        while grep -qsv ') [TZX] ' /proc/$PPID/task/*/stat; do sleep 0.01; done
        cp -a %s %s
        """
            .formatted(
                volumes.stream().map(one -> one.path.toString()).collect(Collectors.joining(" ")),
                copies));
  }

  private static void run(String script) throws IOException {
    var shell = new ProcessBuilder("sh", "-ec", script).redirectErrorStream(true).start();
    var output = new String(shell.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    if (shell.onExit().join().exitValue() != 0) {
      throw new IOException(script + ": " + output);
    }
  }
}
