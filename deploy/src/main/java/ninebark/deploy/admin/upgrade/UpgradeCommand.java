package ninebark.deploy.admin.upgrade;

import java.io.IOException;
import java.util.Map;
import java.util.concurrent.Callable;
import ninebark.deploy.admin.client.AdminOptions;
import ninebark.gateway.services.admin.AdminJson;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code ninebark upgrade}: ends the time in which the previous release can return. */
@Command(
    name = "upgrade",
    description = {
      "Show or finish the upgrade to the release that the server runs.",
      "",
      "After an upgrade, new features stay off and the previous release can return, until the"
          + " upgrade is finished: by this command, or after seven days without a restart. In a cluster, all machines must run the new release for that.",
      "Without a subcommand, this shows the status.",
      ""
    })
public final class UpgradeCommand implements Callable<Integer> {

  @Mixin private AdminOptions defaultOptions;

  @Override
  public Integer call() throws IOException, InterruptedException {
    return status(defaultOptions);
  }

  @Command(name = "status", description = "Show whether the upgrade is finished.")
  int status(@Mixin AdminOptions server) throws IOException, InterruptedException {
    return server.print(
        to -> to.query(UpgradeEndpoints.STATUS, Map.of()), UpgradeView.class, UpgradeView::text);
  }

  @Command(
      name = "finish",
      description = "Use the new features. The previous release can then no longer return.")
  int finish(@Mixin AdminOptions server) throws IOException, InterruptedException {
    var response = server.send(to -> to.command(UpgradeEndpoints.FINISH, Map.of()));
    var upgrade = AdminJson.read(response, UpgradeView.class);
    server.print(server.json() ? response : upgrade.text());
    return upgrade.isFinished() ? CommandLine.ExitCode.OK : CommandLine.ExitCode.SOFTWARE;
  }
}
