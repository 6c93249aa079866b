package ninebark.deploy.admin.audit;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.Callable;
import ninebark.gateway.record.audit.AuditVerification;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code ninebark check audit}: checks the audit log of a server. */
@Command(
    name = "audit",
    description = {
      "Check that no line of the audit log was changed, removed or moved.",
      "",
      "Note the printed hash elsewhere, and name it with --noted the next time. Otherwise lines"
          + " that were removed at the end are not noticed.",
      ""
    })
public final class AuditCommand implements Callable<Integer> {
  @Option(
      names = "--noted",
      paramLabel = "HASH",
      description = "A hash that an earlier check printed.")
  private Optional<String> noted = Optional.empty();

  @Parameters(
      arity = "0..1",
      paramLabel = "FOLDER",
      defaultValue = "data/audit",
      description = "The folder with the log (default: ${DEFAULT-VALUE}).")
  private Path folder;

  @Spec private CommandSpec spec;

  @Override
  public Integer call() throws IOException {
    if (!Files.isDirectory(folder)) {
      throw new CommandLine.ParameterException(
          spec.commandLine(), folder + ": found no folder, expected that of an audit log");
    }
    var out = spec.commandLine().getOut();
    try {
      var log = AuditVerification.verify(folder, noted);
      out.printf(
          "unbroken: lines %d to %d%nhash of the last line: %s%n",
          log.firstLine(), log.lastLine(), log.hash());
      return CommandLine.ExitCode.OK;
    } catch (AuditVerification.BrokenException broken) {
      out.println("BROKEN: " + broken.getMessage());
      return CommandLine.ExitCode.SOFTWARE;
    }
  }
}
