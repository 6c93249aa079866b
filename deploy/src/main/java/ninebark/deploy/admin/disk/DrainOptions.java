package ninebark.deploy.admin.disk;

import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import ninebark.bench.units.TimeSpanConverter;
import ninebark.deploy.admin.client.AdminOptions;
import ninebark.deploy.sizing.ChangePreview;
import ninebark.gateway.services.admin.AdminJson;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** The options of drains. A drain prints its forecast, and starts only with {@code --yes}. */
public final class DrainOptions {
  @Spec(Spec.Target.MIXEE)
  private CommandSpec spec;

  @Option(names = "--yes", description = "Do it, instead of only showing what would happen.")
  private boolean yes;

  @Option(
      names = "--deadline",
      paramLabel = "TIME",
      converter = TimeSpanConverter.class,
      description = "Do not start if it takes longer than this, such as '2 h'.")
  private Optional<Duration> deadline = Optional.empty();

  @Option(
      names = "--accept-less-protection",
      description = "Drain even if the store survives fewer failures afterwards.")
  private boolean acceptsLessProtection;

  public int drain(AdminOptions server, Map<String, String> selected)
      throws IOException, InterruptedException {
    var response = server.send(to -> to.query(DiskEndpoints.FORECAST, selected));
    var forecast = AdminJson.read(response, DrainForecast.class);
    if (!server.json()) {
      server.print(forecast.text());
    } else if (!yes) {
      server.print(response);
    }
    if (deadline.filter(most -> forecast.seconds() > most.toSeconds()).isPresent()) {
      throw new IOException("the drain takes longer than the deadline; it was not started");
    }
    if (!yes) {
      boolean isWeaker = forecast.preview().flatMap(ChangePreview::lostProtection).isPresent();
      spec.commandLine()
          .getErr()
          .printf(
              "ninebark: add --yes%s to start%n",
              isWeaker && !acceptsLessProtection ? " --accept-less-protection" : "");
      return CommandLine.ExitCode.SOFTWARE;
    }
    var parameters = new HashMap<>(selected);
    if (acceptsLessProtection) {
      parameters.put(DiskEndpoints.LESS_PROTECTION, "yes");
    }
    return server.print(
        to -> to.command(DiskEndpoints.DRAIN, parameters), DisksView.class, DisksView::text);
  }
}
