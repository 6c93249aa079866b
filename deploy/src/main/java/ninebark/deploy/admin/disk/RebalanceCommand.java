package ninebark.deploy.admin.disk;

import java.io.IOException;
import java.util.Map;
import java.util.concurrent.Callable;
import ninebark.deploy.admin.client.AdminOptions;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code ninebark disk rebalance}: evens out the use of the disks of a running server. */
@Command(
    name = "rebalance",
    description = {
      "Move data between disks until all are equally full.",
      "",
      "Rebalancing starts automatically when disks are added, and ends when all disks are equally"
          + " full.",
      "Without a subcommand, this shows the status.",
      ""
    })
public final class RebalanceCommand implements Callable<Integer> {

  @Mixin private AdminOptions defaultOptions;

  @Override
  public Integer call() throws IOException, InterruptedException {
    return status(defaultOptions);
  }

  @Command(name = "status", description = "Show the data that moves.")
  int status(@Mixin AdminOptions server) throws IOException, InterruptedException {
    return print(server, to -> to.query(DiskEndpoints.LIST, Map.of()));
  }

  @Command(name = "start", description = "Start rebalancing.")
  int start(@Mixin AdminOptions server) throws IOException, InterruptedException {
    return print(server, to -> to.command(DiskEndpoints.START_REBALANCING, Map.of()));
  }

  @Command(name = "stop", description = "Start no further moves. Moves in progress are completed.")
  int stop(@Mixin AdminOptions server) throws IOException, InterruptedException {
    return print(server, to -> to.command(DiskEndpoints.STOP_REBALANCING, Map.of()));
  }

  private static int print(AdminOptions server, AdminOptions.Request request)
      throws IOException, InterruptedException {
    return server.print(request, DisksView.class, DisksView::progress);
  }
}
