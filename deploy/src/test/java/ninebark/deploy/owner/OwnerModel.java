package ninebark.deploy.owner;

import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.stream.Stream;
import ninebark.storagenode.file.Folders;

/**
 * Runs histories in a process with mounts of its own. Several run at once, because they mostly
 * wait.
 */
public final class OwnerModel {

  private static final int MEBIBYTES = 16_000;

  private OwnerModel() {}

  /**
   * The arguments are an empty folder, a folder for logs, the number of threads, and {@link
   * Script}s.
   */
  public static void main(String[] arguments) throws Exception {
    Journal.install();
    var root = Path.of(arguments[0]);
    new Volume(root, MEBIBYTES).mountEmpty();
    var logs = Files.createDirectories(Path.of(arguments[1]));
    var histories =
        Stream.of(arguments)
            .skip(3)
            .map(Script::parse)
            .<Callable<Boolean>>map(script -> () -> passes(script, root, logs))
            .toList();
    try (var threads = Executors.newFixedThreadPool(Integer.parseInt(arguments[2]))) {
      int passedCount = 0;
      for (var result : threads.invokeAll(histories)) {
        passedCount += result.get() ? 1 : 0;
      }
      System.out.printf(
          "%d of %d histories passed, in %d s of CPU time%n",
          passedCount,
          histories.size(),
          ProcessHandle.current().info().totalCpuDuration().orElseThrow().toSeconds());
      System.exit(passedCount == histories.size() ? 0 : 1);
    }
  }

  private static boolean passes(Script script, Path root, Path logs) throws Exception {
    var folder = Files.createDirectory(root.resolve("h" + script.seed()));
    var file = logs.resolve(script.seed() + ".log");
    var rack = new Rack(folder);
    try (var log = new PrintStream(Files.newOutputStream(file), true, StandardCharsets.UTF_8)) {
      Journal.begin(log);
      try {
        int count = new History(script, rack).run();
        rack.clear();
        System.out.printf("passed %s with %d promises%n", script, count);
        return true;
      } catch (Exception | AssertionError failure) {
        failure.printStackTrace(log);
        System.out.printf(
            "FAILED %s: %s%nThe log is %s. Replay: ./ninebark test 'OwnerModelTest#chosen*' -Dninebark.history=%1$s%n",
            script, failure, file);
        return false;
      } finally {
        discard(rack, folder, log);
      }
    }
  }

  /** The servers of a failed history may hang, which must not end the other histories. */
  private static void discard(Rack rack, Path folder, PrintStream log) {
    try {
      rack.clear();
      Folders.delete(folder);
    } catch (Exception | AssertionError failure) {
      failure.printStackTrace(log);
    }
  }
}
