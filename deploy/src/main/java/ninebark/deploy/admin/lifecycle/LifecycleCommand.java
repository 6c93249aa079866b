package ninebark.deploy.admin.lifecycle;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import ninebark.deploy.admin.client.AdminOptions;
import ninebark.deploy.admin.client.CommandGroup;
import ninebark.deploy.admin.tier.TierCommand;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code ninebark lifecycle}: shows what lifecycle rules do and will do on a running server. */
@Command(
    name = "lifecycle",
    subcommands = {ClassesCommand.class, ReencodeCommand.class, TierCommand.class},
    description = "Show what lifecycle rules do, and manage storage classes and remote tiers.",
    synopsisSubcommandLabel = "COMMAND")
public final class LifecycleCommand extends CommandGroup {
  /** Listing a bucket with many objects takes long. */
  private static final Duration TIMEOUT = Duration.ofHours(1);

  @Command(
      name = "status",
      description = "Show the progress of the rules in each bucket, and whether actions are late.")
  int status(@Mixin AdminOptions server) throws IOException, InterruptedException {
    return server.print(
        to -> to.query(LifecycleEndpoints.STATUS, Map.of()),
        LifecycleView.class,
        LifecycleView::text);
  }

  @Command(
      name = "preview",
      description = {
        "Show what the lifecycle rules of a bucket, or those of a file, will do and when.",
        "Nothing is changed."
      })
  int preview(
      @Option(names = "--bucket", required = true, description = "The bucket.") String bucket,
      @Option(
              names = "--rules",
              paramLabel = "FILE",
              description = "A lifecycle configuration in XML, instead of the bucket's own.")
          Optional<Path> rules,
      @Mixin AdminOptions server)
      throws IOException, InterruptedException {
    var parameters = Map.of(LifecycleEndpoints.BUCKET, bucket);
    var document = rules.isPresent() ? Files.readString(rules.get()) : "";
    return server.print(
        to ->
            rules.isPresent()
                ? to.send(LifecycleEndpoints.PREVIEW_RULES, parameters, document, TIMEOUT)
                : to.query(LifecycleEndpoints.PREVIEW, parameters, TIMEOUT),
        PreviewView.class,
        PreviewView::text);
  }
}
