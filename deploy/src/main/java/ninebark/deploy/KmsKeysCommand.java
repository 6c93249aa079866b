package ninebark.deploy;

import java.io.IOException;
import java.util.Map;
import ninebark.deploy.admin.client.AdminOptions;
import ninebark.deploy.admin.client.CommandGroup;
import ninebark.deploy.admin.keys.KeysEndpoints;
import ninebark.deploy.admin.keys.KeysView;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code ninebark keys kms}: shows what each KMS key protects, and destroys such keys. */
@Command(
    name = "kms",
    description = "List and destroy the KMS keys that clients have created.",
    synopsisSubcommandLabel = "COMMAND")
final class KmsKeysCommand extends CommandGroup {
  @Command(
      name = "list",
      description = {
        "Show the KMS keys, and how many objects would be lost without each.",
        "",
        "All versions count. This reads the entries of all objects in the index."
      })
  int list(@Mixin AdminOptions server) throws IOException, InterruptedException {
    return server.print(
        to -> to.query(KeysEndpoints.KEYS, Map.of()), KeysView.class, KeysView::text);
  }

  @Command(
      name = "delete",
      description = {
        "Destroy a KMS key and the objects that it protects, after a waiting period.",
        "",
        "The key stops at once. Until it is destroyed, 'aws kms cancel-key-deletion' brings it"
            + " back.",
        ""
      })
  int delete(
      @Parameters(paramLabel = "KEY", description = "Id, ARN or alias of the key.") String key,
      @Option(
              names = "--days",
              paramLabel = "NUMBER",
              defaultValue = "30",
              description = "Waiting period, 7 to 30 days (default: 30).")
          int days,
      @Option(names = "--yes", description = "Do it, instead of only showing what would be lost.")
          boolean yes,
      @Mixin AdminOptions server)
      throws IOException, InterruptedException {
    var found =
        server.fetch(
            to -> to.query(KeysEndpoints.KEYS, Map.of(KeysEndpoints.KEY, key)), KeysView.class);
    if (!yes) {
      server.print(found.text());
      report("ninebark: add --yes to destroy this key and its objects after " + days + " days");
      return CommandLine.ExitCode.SOFTWARE;
    }
    var parameters =
        Map.of(
            KeysEndpoints.KEY,
            found.keys().getFirst().id(),
            KeysEndpoints.DAYS,
            Integer.toString(days));
    return server.print(
        to -> to.command(KeysEndpoints.DELETE, parameters), KeysView.class, KeysView::text);
  }
}
