package ninebark.deploy.admin.backup;

import java.io.IOException;
import java.util.Optional;
import ninebark.lifecycle.backup.RestoreScope;
import picocli.CommandLine.Option;

/** The option with which the operator chooses one restore point of an archive. */
public final class RestorePointOption {
  @Option(
      names = "--restore-point",
      paramLabel = "ID",
      description =
          "Read exactly this restore point, given as TIME/DIGEST. Use it when the command has shown several, and asks you to choose.")
  private Optional<String> id = Optional.empty();

  /** Adds the operator's choice, if there is one. */
  public RestoreScope addTo(RestoreScope scope) throws IOException {
    if (id.isEmpty()) {
      return scope;
    }
    if (scope.moment().isPresent()) {
      throw new IOException("found --at and --restore-point, expected only one of them");
    }
    return scope.withRestorePoint(ArchiveOptions.restorePoint(id.get()));
  }
}
