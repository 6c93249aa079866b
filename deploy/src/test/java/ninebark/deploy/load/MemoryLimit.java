package ninebark.deploy.load;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import ninebark.deploy.fixture.Mounts;

/**
 * A limit for the memory of a store under test, as a container has. With root rights it is a
 * control group, above whose limit the system ends the store. Otherwise the store only reads the
 * limit.
 */
final class MemoryLimit implements AutoCloseable {
  private static final Path GROUPS = Path.of("/sys/fs/cgroup");

  private final long bytes;
  private final Path group;
  private final boolean isEnforced;

  MemoryLimit(long bytes) {
    this.bytes = bytes;
    boolean isFirstVersion = Files.isDirectory(GROUPS.resolve("memory"));
    group =
        (isFirstVersion ? GROUPS.resolve("memory") : GROUPS)
            .resolve("ninebark-test-" + ProcessHandle.current().pid());
    isEnforced = create(isFirstVersion);
  }

  private boolean create(boolean isFirstVersion) {
    try {
      if (!isFirstVersion) {
        Files.writeString(GROUPS.resolve("cgroup.subtree_control"), "+memory");
      }
      Files.createDirectory(group);
      Files.writeString(
          group.resolve(isFirstVersion ? "memory.limit_in_bytes" : "memory.max"), "" + bytes);
      return true;
    } catch (IOException notPermitted) {
      return false;
    }
  }

  /** Returns the command that becomes another command within the limit. */
  List<String> running(String command) {
    if (isEnforced) {
      return List.of(
          "sh", "-c", "echo $$ >" + group + "/cgroup.procs && exec \"$@\"", "sh", command);
    }
    var shown =
        new ArrayList<>(
            Mounts.running(
                "mount -t tmpfs tmpfs /sys/fs/cgroup && mkdir /sys/fs/cgroup/memory"
                    + " && echo %d | tee /sys/fs/cgroup/memory.max".formatted(bytes)
                    + " >/sys/fs/cgroup/memory/memory.limit_in_bytes"));
    shown.add(command);
    return shown;
  }

  @Override
  public void close() throws IOException {
    if (isEnforced) {
      Files.delete(group);
    }
  }
}
