package ninebark.deploy.admin.maintenance;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Callable;
import ninebark.bench.units.TimeSpanConverter;
import ninebark.deploy.admin.client.AdminOptions;
import ninebark.deploy.status.StopCheck;
import ninebark.gateway.services.admin.AdminJson;
import ninebark.storagenode.Deadline;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code ninebark node ok-to-stop}: says whether machines may be stopped now. */
@Command(
    name = "ok-to-stop",
    description = {
      "Say whether machines, a rack or an AZ may be stopped now.",
      "",
      "They may if all objects stay readable, uploads work, the index keeps its majority, and a gateway is left. Other machines that are offline or in maintenance count as absent."
    },
    footer = {"", "Exit codes: 0 yes, 1 no answer was received, 2 invalid command line, 3 no."})
public final class OkToStopCommand implements Callable<Integer> {
  static final int NO = 3;

  private static final Duration RETRY_INTERVAL = Duration.ofSeconds(3);

  @Mixin private MachineChoice machines = new MachineChoice();

  @Option(
      names = "--wait",
      paramLabel = "DURATION",
      converter = TimeSpanConverter.class,
      description = "Ask again until the answer is yes, for at most this time, such as 30m.")
  private Duration patience = Duration.ZERO;

  @Mixin private AdminOptions server = new AdminOptions();

  @Override
  public Integer call() throws IOException, InterruptedException {
    var deadline = Deadline.after(patience);
    while (true) {
      var response =
          server.queryOnAnyMember(MaintenanceEndpoints.OK_TO_STOP, machines.parameters());
      var verdict = AdminJson.read(response, StopCheck.Verdict.class);
      if (verdict.mayStop() || deadline.left().isZero()) {
        server.print(server.json() ? response : verdict.text());
        return verdict.mayStop() ? CommandLine.ExitCode.OK : NO;
      }
      Thread.sleep(RETRY_INTERVAL);
    }
  }
}
