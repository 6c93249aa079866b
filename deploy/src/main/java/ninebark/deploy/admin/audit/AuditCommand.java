package ninebark.deploy.admin.audit;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import ninebark.deploy.admin.client.CommandGroup;
import ninebark.gateway.record.audit.AuditVerification;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code ninebark audit}: checks the audit log of a server. */
@Command(name = "audit", description = "Check the log of administrative changes and denials.")
public final class AuditCommand extends CommandGroup {
  @Command(
      name = "verify",
      description = {
        "Check that no line of the audit log was changed, removed or moved.",
        "",
        "Note the printed hash elsewhere, and name it with --noted the next time. Otherwise lines"
            + " that were removed at the end are not noticed.",
        ""
      })
  int verify(
      @Option(
              names = "--noted",
              paramLabel = "HASH",
              description = "A hash that an earlier check printed.")
          Optional<String> noted,
      @Parameters(
              arity = "0..1",
              paramLabel = "FOLDER",
              defaultValue = "data/audit",
              description = "The folder with the log (default: ${DEFAULT-VALUE}).")
          Path folder)
      throws IOException {
    if (!Files.isDirectory(folder)) {
      throw invalid(folder + ": found no folder, expected that of an audit log");
    }
    try {
      var log = AuditVerification.verify(folder, noted);
      print(
          "unbroken: lines %d to %d%nhash of the last line: %s%n"
              .formatted(log.firstLine(), log.lastLine(), log.hash()));
      return CommandLine.ExitCode.OK;
    } catch (AuditVerification.BrokenException broken) {
      print("BROKEN: " + broken.getMessage() + "\n");
      return CommandLine.ExitCode.SOFTWARE;
    }
  }
}
