package ninebark.deploy.admin.scrub;

import java.io.IOException;
import java.util.Map;
import java.util.concurrent.Callable;
import ninebark.deploy.admin.client.AdminOptions;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code ninebark scrub}: shows and controls the scrubbing of a running server. */
@Command(
    name = "scrub",
    description = {
      "Show and control scrubbing, repair and the consistency check.",
      "",
      "Scrubbing reads all data to find damage, repair reconstructs missing and damaged data, and"
          + " the consistency check compares the index with the disks.",
      "",
      "  status   show the progress and the results",
      "  start    start a scrub of all disks and a consistency check now",
      "  pause    pause scrubbing; it continues automatically after a day",
      "  resume   continue scrubbing"
    })
public final class ScrubCommand implements Callable<Integer> {
  enum Action {
    STATUS,
    START,
    PAUSE,
    RESUME
  }

  @Parameters(
      paramLabel = "ACTION",
      arity = "0..1",
      defaultValue = "STATUS",
      description = "status (the default), start, pause or resume.")
  private Action action;

  @Mixin private AdminOptions server = new AdminOptions();

  @Override
  public Integer call() throws IOException, InterruptedException {
    return server.print(
        to ->
            switch (action) {
              case STATUS -> to.query(ScrubEndpoints.STATUS, Map.of());
              case START -> to.command(ScrubEndpoints.START, Map.of());
              case PAUSE -> to.command(ScrubEndpoints.PAUSE, Map.of());
              case RESUME -> to.command(ScrubEndpoints.RESUME, Map.of());
            },
        ScrubView.class,
        ScrubReport::of);
  }
}
