package ninebark.bench.drives;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.io.File;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.invoke.MethodHandle;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.stream.Stream;
import ninebark.storagenode.file.LinuxCall;

/**
 * Drives with XFS that behave like spinning ones. The model is the resource {@code
 * spinning-disk.c}.
 */
final class ModelledDrives implements AutoCloseable {
  private static final String SOURCE = "spinning-disk.c";

  private static final int READ_ONLY = 0;
  private static final int DO_NOT_NEED = 4;
  private static final Optional<MethodHandle> OPEN =
      LinuxCall.find("open", FunctionDescriptor.of(JAVA_INT, ADDRESS, JAVA_INT));
  private static final Optional<MethodHandle> ADVISE =
      LinuxCall.find(
          "posix_fadvise",
          FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_LONG, JAVA_LONG, JAVA_INT));
  private static final Optional<MethodHandle> CLOSE =
      LinuxCall.find("close", FunctionDescriptor.of(JAVA_INT, JAVA_INT));

  private final Path folder;
  private final int slowdown;
  private final List<Path> plainDevices = new ArrayList<>();
  private final List<Path> models = new ArrayList<>();
  private final List<Path> mountPoints = new ArrayList<>();

  /** The commands that undo the set-up, in the order in which they must run. */
  private final Deque<List<Object>> undo = new ConcurrentLinkedDeque<>();

  ModelledDrives(Path folder) {
    this(folder, 1);
  }

  /**
   * @param slowdown the factor by which the drives and their clock are slower than real time. With
   *     0, the drives are plain loop devices, which have no delays and take little CPU time
   */
  ModelledDrives(Path folder, int slowdown) {
    this.folder = folder;
    this.slowdown = slowdown;
  }

  void mount(int count, long bytesEach) throws IOException {
    var source = folder.resolve(SOURCE);
    var program = folder.resolve("spinning-disk");
    try (var resource = ModelledDrives.class.getResourceAsStream(SOURCE)) {
      Files.copy(resource, source);
    }
    run(
        "sh",
        "-c",
        "gcc -std=gnu23 -O2 -o \"$0\" \"$1\" $(pkg-config --cflags --libs fuse3)",
        program,
        source);
    for (int number = 1; number <= count; number++) {
      var image = folder.resolve(number + ".img");
      var model = Files.createDirectory(folder.resolve("model-" + number));
      var mountPoint = Files.createDirectory(folder.resolve("d" + number));
      run("truncate", "-s", bytesEach, image);
      run("mkfs.xfs", "-q", image);
      if (slowdown > 0) {
        run("nice", "-n", "-15", program, image, model);
        undo.push(List.of("umount", "--lazy", model));
        models.add(model);
      }
      var device =
          slowdown > 0
              ? run("losetup", "--find", "--show", model.resolve("disk"))
              : run("losetup", "--find", "--show", "--direct-io=on", "--sector-size=512", image);
      undo.push(List.of("losetup", "--detach", device));
      var attributes = Path.of("/sys/block").resolve(Path.of(device).getFileName());
      Files.writeString(attributes.resolve("queue/rotational"), "1");
      if (slowdown == 0) {
        plainDevices.add(attributes);
      }
      run("mount", "-o", "noatime,discard", device, mountPoint);
      undo.push(List.of("umount", "--lazy", mountPoint));
      mountPoints.add(mountPoint);
    }
  }

  List<Path> mountPoints() {
    return List.copyOf(mountPoints);
  }

  /** Returns the time on the clock of the drives. */
  double seconds() {
    return System.nanoTime() / 1e9 / Math.max(1, slowdown);
  }

  DriveWork work() throws IOException {
    var counters = new ArrayList<DriveWork.Counters>();
    for (var model : models) {
      try (var lines = Files.newBufferedReader(model.resolve("counters"))) {
        counters.add(DriveWork.Counters.parse(lines.readLine()));
      }
    }
    for (var device : plainDevices) {
      counters.add(DriveWork.Counters.ofLinux(Files.readString(device.resolve("stat"))));
    }
    return new DriveWork(seconds(), counters);
  }

  /** Sets whether the drives take their time. Without delays, a measurement is prepared sooner. */
  void setDelays(boolean on) throws IOException {
    for (var model : models) {
      Files.writeString(
          model.resolve("counters"), String.valueOf(on ? slowdown : 0), StandardOpenOption.WRITE);
    }
  }

  /** Evicts all containers from the page cache, as if the data were larger than the memory. */
  void evict() throws IOException {
    for (var mountPoint : mountPoints) {
      var containers = mountPoint.resolve("containers").toFile().listFiles();
      if (containers != null) {
        for (var container : containers) {
          evict(container.toString());
        }
      }
    }
  }

  /** Evicts all files from the page cache, for a store of any kind. */
  void evictAll() throws IOException {
    for (var mountPoint : mountPoints) {
      evictBelow(mountPoint.toFile());
    }
  }

  private static void evictBelow(File file) throws IOException {
    var children = file.listFiles();
    if (children == null) {
      evict(file.toString());
      return;
    }
    for (var child : children) {
      evictBelow(child);
    }
  }

  /**
   * Calls Linux itself, because a process for each of a thousand files would cost more than the
   * run.
   */
  private static void evict(String file) throws IOException {
    try (var arena = Arena.ofConfined()) {
      int descriptor = (int) OPEN.orElseThrow().invokeExact(arena.allocateFrom(file), READ_ONLY);
      // The file is gone if compaction has just deleted it.
      if (descriptor >= 0) {
        int _ = (int) ADVISE.orElseThrow().invokeExact(descriptor, 0L, 0L, DO_NOT_NEED);
        int _ = (int) CLOSE.orElseThrow().invokeExact(descriptor);
      }
    } catch (Throwable failure) {
      throw new IOException(file + ": cannot be evicted from the page cache", failure);
    }
  }

  /** Deletes all files of a drive. */
  void erase(Path mountPoint) throws IOException {
    run("find", mountPoint, "-mindepth", "1", "-delete");
    run("sync", "-f", mountPoint);
  }

  @Override
  public synchronized void close() throws IOException {
    while (!undo.isEmpty()) {
      run(undo.pop().toArray());
    }
  }

  private static String run(Object... words) throws IOException {
    var command = Stream.of(words).map(Object::toString).toList();
    var process = new ProcessBuilder(command).redirectErrorStream(true).start();
    var output =
        new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
    if (process.onExit().join().exitValue() != 0) {
      throw new IOException(
          "%s: %s; the model needs root, gcc, pkg-config, libfuse3-dev and xfsprogs"
              .formatted(String.join(" ", command), output));
    }
    return output;
  }
}
