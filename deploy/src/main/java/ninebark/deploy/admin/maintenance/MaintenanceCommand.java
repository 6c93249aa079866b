package ninebark.deploy.admin.maintenance;

import java.io.IOException;
import java.time.Duration;
import ninebark.bench.units.TimeSpanConverter;
import ninebark.deploy.admin.client.AdminOptions;
import ninebark.deploy.admin.client.CommandGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code ninebark node maintenance}: marks machines as away for a limited time. */
@Command(
    name = "maintenance",
    description = {
      "Mark machines, a rack or an AZ as away for a limited time.",
      "",
      "Meanwhile their data is not rebuilt elsewhere, rebalancing pauses, and their absence causes no alert, unless another fault puts data in danger. 'ninebark status' shows the maintenance.",
      ""
    },
    synopsisSubcommandLabel = "COMMAND")
public final class MaintenanceCommand extends CommandGroup {
  @Command(
      name = "start",
      description =
          "Begin a maintenance, or extend it. This stops no machine, and is refused if 'ninebark node ok-to-stop' says no.")
  int start(
      @Mixin MachineChoice machines,
      @Option(
              names = "--for",
              required = true,
              paramLabel = "DURATION",
              converter = TimeSpanConverter.class,
              description =
                  "Time after which the maintenance ends by itself, such as 2h; at most 7d.")
          Duration time,
      @Option(
              names = "--force",
              description = "Begin although requests would fail without these machines.")
          boolean isForced,
      @Mixin AdminOptions server)
      throws IOException, InterruptedException {
    var parameters = machines.parameters();
    parameters.put(MaintenanceEndpoints.SECONDS, Long.toString(time.toSeconds()));
    if (isForced) {
      parameters.put(MaintenanceEndpoints.FORCE, "yes");
    }
    return server.print(
        to -> to.command(MaintenanceEndpoints.START, parameters),
        MaintenanceView.class,
        MaintenanceView::text);
  }

  @Command(
      name = "end",
      description = "End a maintenance, so that alerts and rebuilds apply to these machines again.")
  int end(@Mixin MachineChoice machines, @Mixin AdminOptions server)
      throws IOException, InterruptedException {
    return server.print(
        to -> to.command(MaintenanceEndpoints.END, machines.parameters()),
        MaintenanceView.class,
        MaintenanceView::text);
  }
}
