package ninebark.deploy.admin.diagnose;

import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Callable;
import ninebark.deploy.admin.client.AdminOptions;
import ninebark.gateway.services.admin.AdminJson;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code ninebark diagnose}: writes a support bundle. */
@Command(
    name = "diagnose",
    description = {
      "Write the state of a running server to a file for support.",
      "",
      "It contains status, configuration, metrics, threads, the last lines of the log, and a"
          + " profile. Secrets are left out; names of buckets, objects and users are not.",
      ""
    })
public final class DiagnoseCommand implements Callable<Integer> {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  @Parameters(
      arity = "0..1",
      paramLabel = "FILE",
      defaultValue = "ninebark-diagnose.zip",
      description = "The new file (default: ${DEFAULT-VALUE}).")
  private Path file;

  @Option(
      names = "--seconds",
      paramLabel = "N",
      defaultValue = "10",
      description = "Length of the profile, 0 for none (default: ${DEFAULT-VALUE}).")
  private int seconds;

  @Mixin private AdminOptions server;

  @Override
  public Integer call() throws IOException, InterruptedException {
    // Before the profile, which takes time.
    if (Files.exists(file)) {
      throw new FileAlreadyExistsException(file.toString());
    }
    var parameters = Map.of(DiagnoseEndpoints.SECONDS, Integer.toString(seconds));
    var bundle =
        AdminJson.read(
            server.send(to -> to.query(DiagnoseEndpoints.PATH, parameters, TIMEOUT)), Bundle.class);
    try (var out = Files.newOutputStream(file, StandardOpenOption.CREATE_NEW)) {
      bundle.write(out);
    }
    server.print("The support bundle is in " + file + ". Look at it before you share it.\n");
    return CommandLine.ExitCode.OK;
  }
}
