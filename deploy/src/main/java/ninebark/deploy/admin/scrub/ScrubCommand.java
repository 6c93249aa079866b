package ninebark.deploy.admin.scrub;

import java.io.IOException;
import java.util.Map;
import java.util.concurrent.Callable;
import ninebark.deploy.admin.client.AdminOptions;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code ninebark disk scrub}: shows and controls the scrubbing of a running server. */
@Command(
    name = "scrub",
    description = {
      "Show and control scrubbing, repair and the consistency check.",
      "",
      "Scrubbing reads all data to find damage, repair reconstructs missing and damaged data, and"
          + " the consistency check compares the index with the disks.",
      "Without a subcommand, this shows the status.",
      ""
    })
public final class ScrubCommand implements Callable<Integer> {

  @Mixin private AdminOptions defaultOptions;

  @Override
  public Integer call() throws IOException, InterruptedException {
    return status(defaultOptions);
  }

  @Command(name = "status", description = "Show the progress and the results.")
  int status(@Mixin AdminOptions server) throws IOException, InterruptedException {
    return print(server, to -> to.query(ScrubEndpoints.STATUS, Map.of()));
  }

  @Command(name = "start", description = "Start a scrub of all disks and a consistency check now.")
  int start(@Mixin AdminOptions server) throws IOException, InterruptedException {
    return print(server, to -> to.command(ScrubEndpoints.START, Map.of()));
  }

  @Command(name = "pause", description = "Pause scrubbing. It continues automatically after a day.")
  int pause(@Mixin AdminOptions server) throws IOException, InterruptedException {
    return print(server, to -> to.command(ScrubEndpoints.PAUSE, Map.of()));
  }

  @Command(name = "resume", description = "Continue scrubbing.")
  int resume(@Mixin AdminOptions server) throws IOException, InterruptedException {
    return print(server, to -> to.command(ScrubEndpoints.RESUME, Map.of()));
  }

  private static int print(AdminOptions server, AdminOptions.Request request)
      throws IOException, InterruptedException {
    return server.print(request, ScrubView.class, ScrubReport::of);
  }
}
