package ninebark.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * Mounts file systems that are visible only to the store under test, and disappear when it ends.
 * Needs root, or a kernel that allows user namespaces.
 */
public final class Mounts {
  private Mounts() {}

  /**
   * Returns a command prefix that runs a shell script with private mounts before the command
   * itself.
   */
  public static List<String> running(String script) {
    var command = new ArrayList<>(List.of("unshare", "--mount"));
    if (!isRoot()) {
      command.add("--map-root-user");
    }
    command.addAll(List.of("sh", "-c", script + " && exec \"$@\"", "sh"));
    return command;
  }

  /** Returns a command prefix that enters the mount namespace of a process. */
  static List<String> entering(long pid) {
    var command = new ArrayList<>(List.of("nsenter", "--target", Long.toString(pid), "--mount"));
    if (!isRoot()) {
      command.addAll(List.of("--user", "--preserve-credentials"));
    }
    return command;
  }

  /** Runs a shell script in the mount namespace of a process. */
  static void in(long pid, String script) throws IOException, InterruptedException {
    var command = new ArrayList<>(entering(pid));
    command.addAll(List.of("sh", "-c", script));
    var process = new ProcessBuilder(command).redirectErrorStream(true).start();
    var output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).describedAs(script + ": " + output).isZero();
  }

  private static boolean isRoot() {
    return System.getProperty("user.name").equals("root");
  }
}
