package ninebark.deploy;

import ninebark.deploy.admin.client.CommandGroup;
import ninebark.deploy.admin.events.EventsCommand;
import ninebark.deploy.admin.lifecycle.UploadsCommand;
import ninebark.deploy.admin.quota.QuotaCommand;
import ninebark.deploy.admin.rewind.RewindCommand;
import ninebark.deploy.admin.watch.WatchCommand;
import picocli.CommandLine.Command;

/** {@code ninebark bucket}: the operations on buckets that S3 clients lack. */
@Command(
    name = "bucket",
    description = {
      "Rewind and watch buckets, and manage their quotas, events and abandoned uploads.",
      "",
      "To create, list and delete buckets, use any S3 client.",
      ""
    },
    synopsisSubcommandLabel = "COMMAND",
    subcommands = {
      RewindCommand.class,
      WatchCommand.class,
      QuotaCommand.class,
      EventsCommand.class,
      UploadsCommand.class
    })
final class BucketCommand extends CommandGroup {}
