package ninebark.deploy.admin.recover;

import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.function.Consumer;
import ninebark.deploy.admin.backup.ArchiveOptions;
import ninebark.deploy.admin.backup.BackupEndpoints;
import ninebark.deploy.admin.backup.JobOutput;
import ninebark.deploy.admin.client.AdminClient;
import ninebark.deploy.setup.text.Terminal;
import ninebark.gateway.services.admin.AdminJson;
import ninebark.lifecycle.backup.RecoveryRequest;
import picocli.CommandLine.ExitCode;

/**
 * The operator's side of a recovery: it shows what the held work would do, and asks before it
 * releases the hold.
 *
 * @param out receives the lines to print
 */
public record HoldDialog(AdminClient server, Consumer<String> out) {
  /** The preview reads all versions to which lifecycle rules apply. */
  private static final Duration PREVIEW_TIMEOUT = Duration.ofHours(24);

  /** Lets the server recover from its sources, shows what is held, and returns the exit code. */
  public int recover(RecoveryRequest request) throws IOException, InterruptedException {
    var _ =
        server.sendSecrets(
            RecoveryEndpoints.START, Map.of(), AdminJson.write(request), ArchiveOptions.TIMEOUT);
    var end = JobOutput.awaitEnd(server, BackupEndpoints.RESTORE, out);
    var chosen = ArchiveOptions.choose(end.choices());
    if (chosen.isPresent()) {
      return recover(request.withRestorePoint(chosen.get()));
    }
    int exitCode = JobOutput.end(end.problemCount(), out);
    if (exitCode == ExitCode.OK && isHeld()) {
      out.accept("");
      preview();
    }
    remind();
    return exitCode;
  }

  private boolean isHeld() throws IOException, InterruptedException {
    var response = server.query(RecoveryEndpoints.HOLD, Map.of());
    return AdminJson.read(response, RecoveryEndpoints.Hold.class).isHeld();
  }

  /** Names the next step after a restore. */
  public void remind() throws IOException, InterruptedException {
    if (isHeld()) {
      out.accept(
          "Nothing restored is deleted, sent or backed up until you run: ninebark recover resume");
    }
  }

  public String previewJson() throws IOException, InterruptedException {
    return server.query(RecoveryEndpoints.PREVIEW, Map.of(), PREVIEW_TIMEOUT);
  }

  public void preview() throws IOException, InterruptedException {
    out.accept(AdminJson.read(previewJson(), HoldView.class).text());
  }

  /** Shows the preview, releases the hold if the operator agrees, and returns the exit code. */
  public int resume(boolean isConfirmed) throws IOException, InterruptedException {
    preview();
    if (!isHeld()) {
      return ExitCode.OK;
    }
    if (!isConfirmed && !Terminal.confirms("Resume?")) {
      out.accept("Nothing was changed: add --yes to resume.");
      return ExitCode.SOFTWARE;
    }
    var _ = server.command(RecoveryEndpoints.RESUME, Map.of(), ArchiveOptions.TIMEOUT);
    out.accept("Background work has resumed.");
    return ExitCode.OK;
  }
}
