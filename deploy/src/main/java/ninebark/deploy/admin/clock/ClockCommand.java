package ninebark.deploy.admin.clock;

import java.io.IOException;
import java.util.Map;
import ninebark.deploy.admin.client.AdminOptions;
import ninebark.deploy.admin.client.CommandGroup;
import ninebark.deploy.setup.text.Terminal;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code ninebark node clock}: shows the store's time, and confirms the date after a long gap. */
@Command(
    name = "clock",
    description = {
      "Compare the store's time with the clocks, or confirm the date.",
      "",
      "Locks end and data expires by the store's own time, which never jumps ahead. After a"
          + " downtime or a jump of the clocks, it catches up slowly, unless you confirm the date.",
      ""
    })
public final class ClockCommand extends CommandGroup {
  private static final AdminOptions.Request STATUS =
      to -> to.query(ClockEndpoints.STATUS, Map.of());

  @Command(
      name = "status",
      description = "Show the store's time, and the machines whose clocks are wrong.")
  int status(@Mixin AdminOptions server) throws IOException, InterruptedException {
    return server.print(STATUS, ClockView.class, ClockView::text);
  }

  @Command(
      name = "confirm",
      description =
          "Confirm that the clock shows the right date, and set the store's time to it. Run this on a machine of the store.")
  int confirm(
      @Option(names = "--yes", description = "Confirm without a question.") boolean isConfirmed,
      @Mixin AdminOptions server)
      throws IOException, InterruptedException {
    var shown = server.fetch(STATUS, ClockView.class);
    if (!isConfirmed && !shown.agrees()) {
      server.print(shown.text() + shown.consequence());
      if (!Terminal.confirms("Is it really " + shown.clock() + " (UTC) now?")) {
        server.print("Nothing was changed. To confirm without a question, add --yes.\n");
        return 1;
      }
    }
    return server.print(
        to ->
            to.command(
                ClockEndpoints.CONFIRM, Map.of(ClockEndpoints.DATE, shown.clock().toString())),
        ClockView.class,
        ClockView::text);
  }
}
