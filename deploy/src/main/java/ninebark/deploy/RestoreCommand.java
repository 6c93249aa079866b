package ninebark.deploy;

import java.io.IOException;
import java.util.Map;
import java.util.concurrent.Callable;
import ninebark.deploy.admin.backup.ArchiveChoice;
import ninebark.deploy.admin.client.GatewayOptions;
import ninebark.deploy.admin.recover.HoldDialog;
import ninebark.deploy.setup.text.Terminal;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code ninebark backup restore}: restores a backup or a remote tier into a running server. */
@Command(
    name = "restore",
    description = {
      "Restore everything, a bucket or a prefix from a backup into the server on this machine.",
      "",
      "Objects that exist here are kept. If the restore is interrupted, repeat the command. Afterwards, lifecycle rules and all that sends data wait for 'ninebark recover resume'. After the loss of a store, use 'ninebark recover store'.",
      "",
      "Example:",
      "  ninebark backup restore s3://photos --from https://s3.example.org/backup --from-profile b",
      ""
    })
final class RestoreCommand implements Callable<Integer> {
  @Mixin private ArchiveChoice choice;

  @Option(
      names = "--overwrite",
      description =
          "Replace the objects, settings and users that differ here, and unreadable data. Without it, they are only named.")
  private boolean overwrite;

  @Option(
      names = "--take-over",
      description =
          "With --tier: leave the data there, and make it a tier of this store. The store that wrote it stops doing so. A new store needs 'ninebark recover store' instead.")
  private boolean takesOver;

  @Option(names = "--yes", description = "Overwrite without a question.")
  private boolean yes;

  @Mixin private GatewayOptions gateway;
  @Spec private CommandSpec spec;

  private final Map<String, String> environment;

  RestoreCommand() {
    this(System.getenv());
  }

  /**
   * @param environment the variables that may contain the access key of a backup
   */
  RestoreCommand(Map<String, String> environment) {
    this.environment = environment;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    var backup = choice.archive();
    if (!backup.isPresent()) {
      throw invalid("expected --from with the address of a backup or a remote tier");
    }
    if (takesOver && backup.tier().isEmpty()) {
      throw invalid("--take-over: expected --tier with the name of a remote tier");
    }
    var scope = choice.scope();
    var loss =
        "--overwrite destroys what differs from the backup; a restore without it names that.";
    if (overwrite && !yes && !Terminal.confirms(loss + " Start?")) {
      report(loss + " Nothing was changed: add --yes to start.");
      return CommandLine.ExitCode.SOFTWARE;
    }
    var server = gateway.localAdmin();
    var hold = new HoldDialog(server, this::report);
    int exitCode = backup.restore(server, environment, scope, overwrite, takesOver, this::report);
    hold.remind();
    return exitCode;
  }

  private CommandLine.ParameterException invalid(String problem) {
    return new CommandLine.ParameterException(spec.commandLine(), problem);
  }

  private void report(String line) {
    spec.commandLine().getOut().println(line);
  }
}
