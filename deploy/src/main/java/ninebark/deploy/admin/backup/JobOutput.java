package ninebark.deploy.admin.backup;

import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.function.Consumer;
import ninebark.deploy.admin.client.AdminClient;
import ninebark.deploy.admin.client.AdminOptions;
import ninebark.gateway.services.admin.AdminJson;
import ninebark.lifecycle.backup.Transcript;
import ninebark.storagenode.units.Amounts;
import picocli.CommandLine.ExitCode;

/** Prints the lines of a command that runs in the server. */
public final class JobOutput {
  public static final Duration POLL_INTERVAL = Duration.ofMillis(500);
  private static final int POLLS_PER_PROGRESS = 20;

  private JobOutput() {}

  /** Waits for the end of the command with this path, and returns its exit code. */
  private static int follow(AdminClient server, String path, Consumer<String> out)
      throws IOException, InterruptedException {
    return end(awaitEnd(server, path, out).problemCount(), out);
  }

  /** Prints the lines of the command with this path, and returns its last state. */
  public static Transcript.Page awaitEnd(AdminClient server, String path, Consumer<String> out)
      throws IOException, InterruptedException {
    for (int line = 0, polls = 1; ; polls++) {
      var page =
          AdminJson.read(
              server.query(
                  path + BackupEndpoints.PROGRESS,
                  Map.of(BackupEndpoints.LINE, Integer.toString(line))),
              Transcript.Page.class);
      page.lines().forEach(out);
      line += page.lines().size();
      if (page.isFinished()) {
        return page;
      }
      if (polls % POLLS_PER_PROGRESS == 0 && !page.progress().isEmpty()) {
        out.accept(page.progress());
      }
      Thread.sleep(POLL_INTERVAL);
    }
  }

  /** Follows a command, as text or with one JSON document at its end. */
  public static int print(AdminOptions server, String path)
      throws IOException, InterruptedException {
    var admin = server.client();
    int exitCode = follow(admin, path, server.json() ? _ -> {} : line -> server.print(line + "\n"));
    if (server.json()) {
      server.print(admin.query(path + BackupEndpoints.PROGRESS, Map.of()));
    }
    return exitCode;
  }

  /** Prints the number of problems, if there are any, and returns the exit code. */
  public static int end(long problemCount, Consumer<String> out) {
    if (problemCount == 0) {
      return ExitCode.OK;
    }
    out.accept("FAILED: " + Amounts.count(problemCount, "problem") + "; see above.");
    return ExitCode.SOFTWARE;
  }
}
