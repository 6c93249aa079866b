package ninebark.deploy.admin.disk;

import java.io.IOException;
import java.util.Map;
import java.util.concurrent.Callable;
import ninebark.deploy.admin.client.AdminOptions;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code ninebark rebalance}: evens out the use of the disks of a running server. */
@Command(
    name = "rebalance",
    description = {
      "Move data between disks until all are equally full.",
      "",
      "Rebalancing starts automatically when disks are added, and ends when all disks are equally"
          + " full.",
      "",
      "  status   show what moves",
      "  start    start rebalancing",
      "  stop     start no further moves; moves in progress are completed"
    })
public final class RebalanceCommand implements Callable<Integer> {
  enum Action {
    STATUS,
    START,
    STOP
  }

  @Parameters(
      paramLabel = "ACTION",
      arity = "0..1",
      defaultValue = "STATUS",
      description = "status (the default), start or stop.")
  private Action action;

  @Mixin private AdminOptions server = new AdminOptions();

  @Override
  public Integer call() throws IOException, InterruptedException {
    return server.print(
        to ->
            switch (action) {
              case STATUS -> to.query(DiskEndpoints.LIST, Map.of());
              case START -> to.command(DiskEndpoints.START_REBALANCING, Map.of());
              case STOP -> to.command(DiskEndpoints.STOP_REBALANCING, Map.of());
            },
        DisksView.class,
        DisksView::progress);
  }
}
