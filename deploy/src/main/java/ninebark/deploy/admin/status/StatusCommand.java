package ninebark.deploy.admin.status;

import java.io.IOException;
import java.util.Map;
import java.util.concurrent.Callable;
import ninebark.deploy.admin.client.AdminOptions;
import ninebark.deploy.status.StatusEndpoints;
import ninebark.deploy.status.StatusReport;
import ninebark.deploy.status.StatusView;
import ninebark.gateway.services.admin.AdminJson;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code ninebark status}: prints the state of the store. */
@Command(
    name = "status",
    description = {
      "Show what is wrong with the store, and what to do about it.",
      "",
      "Below that: the drives, how many of them may fail now, the space, and any background work in progress.",
      "",
      "Works on every member of a cluster. One without the role gateway asks a gateway."
    },
    footer = {
      "",
      "Exit codes: 0 OK, 1 no status was received, 2 invalid command line, 3 WARNING, 4 CRITICAL."
    })
public final class StatusCommand implements Callable<Integer> {
  private static final int WARNING = 3;
  private static final int CRITICAL = 4;

  @Mixin private AdminOptions server = new AdminOptions();

  @Option(
      names = "--details",
      description =
          "Also show the storage classes, the index, the machines, what takes the space, and idle background work.")
  private boolean details;

  @Override
  public Integer call() throws IOException, InterruptedException {
    var response = server.queryOnAnyMember(StatusEndpoints.STATUS, Map.of());
    var status = AdminJson.read(response, StatusView.class);
    server.print(server.json() ? response : StatusReport.of(status, details));
    return switch (status.health()) {
      case OK -> CommandLine.ExitCode.OK;
      case WARNING -> WARNING;
      case CRITICAL -> CRITICAL;
    };
  }
}
