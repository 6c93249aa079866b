package ninebark.deploy;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import ninebark.deploy.admin.backup.ArchiveOptions;
import ninebark.deploy.admin.backup.BackupEndpoints;
import ninebark.deploy.admin.backup.BackupView;
import ninebark.deploy.admin.backup.JobOutput;
import ninebark.deploy.admin.backup.MomentsView;
import ninebark.deploy.admin.backup.OfflineCommand;
import ninebark.deploy.admin.backup.ProviderOptions;
import ninebark.deploy.admin.client.AdminClient;
import ninebark.deploy.admin.client.AdminOptions;
import ninebark.deploy.admin.client.CommandGroup;
import ninebark.deploy.setup.credentials.RootKey;
import ninebark.deploy.setup.text.Terminal;
import ninebark.gateway.services.admin.AdminJson;
import ninebark.lifecycle.backup.Backup;
import ninebark.lifecycle.backup.Rehearsals;
import ninebark.storagenode.RootKeys;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.units.Amounts;
import ninebark.storagenode.units.ByteSize;
import ninebark.storagenode.units.TimeSpan;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code ninebark backup}: backs up the whole store to a provider. */
@Command(
    name = "backup",
    subcommands = {RestoreCommand.class, OfflineCommand.class},
    description = "Back up all objects, users and settings to any S3 store, and restore them.",
    synopsisSubcommandLabel = "COMMAND")
final class BackupCommand extends CommandGroup {

  private static final Duration MIN_KEEP = Duration.ofHours(1);
  private static final long DEFAULT_SAMPLE_BYTES = 1L << 30;
  private static final long MAX_SAMPLE_BYTES = 1L << 60;

  private final Map<String, String> environment;

  BackupCommand() {
    this(System.getenv());
  }

  /**
   * @param environment the variables that may contain an access key of the provider
   */
  BackupCommand(Map<String, String> environment) {
    this.environment = environment;
  }

  @Command(
      name = "start",
      description = {
        "Back up everything, encrypted, and from then on each change.",
        "",
        "Run it on the server's machine. Repeat it to change the access key or the retention.",
        "",
        "Example:",
        "  ninebark backup start --to https://s3.example.org/backup --to-profile backup",
        ""
      })
  int start(
      @Mixin ProviderOptions provider,
      @Option(
              names = "--keep",
              paramLabel = "TIME",
              description =
                  "How long each restore point is kept (default: as before, at first 30d).")
          Optional<String> keepText,
      @Option(names = "--wait", description = "Wait until the backup has all changes so far.")
          boolean waits,
      @Option(names = "--yes", description = "Shorten the retention without a question.")
          boolean isConfirmed,
      @Option(
              names = "--take-over",
              description =
                  "Make this store the only writer of its backup, after a copy of the server has written to it or the index was recovered. The state of this store becomes the newest restore point.")
          boolean takesOver,
      @Mixin AdminOptions server)
      throws IOException, InterruptedException {
    var chosen = keepText.map(this::parseKeep);
    var access = provider.access(environment);
    var last =
        AdminJson.read(
            server
                .client()
                .sendSecrets(
                    BackupEndpoints.KEEP,
                    Map.of(),
                    AdminJson.write(access),
                    ArchiveOptions.TIMEOUT),
            Backup.DefaultKeep.class);
    var before = Duration.ofSeconds(last.seconds());
    var keep = chosen.orElse(before);
    if (!isConfirmed && last.isInUse() && keep.compareTo(before) < 0) {
      var loss =
          "This deletes the restore points that are %s to %s old."
              .formatted(Amounts.span(keep), Amounts.span(before));
      if (!Terminal.confirms(loss + " Go on?")) {
        report(loss + " Nothing was changed: add --yes.");
        return ExitCode.SOFTWARE;
      }
    }
    var body = AdminJson.write(new BackupEndpoints.Start(access, keep.toSeconds(), takesOver));
    int _ =
        server.print(
            admin ->
                admin.sendSecrets(BackupEndpoints.START, Map.of(), body, ArchiveOptions.TIMEOUT),
            BackupView.Started.class,
            BackupView.Started::text);
    if (waits) {
      await(server.client());
    }
    report(
        waits
            ? "It has all changes so far."
            : "'ninebark backup status' shows when it is complete.");
    return ExitCode.OK;
  }

  private Duration parseKeep(String text) {
    try {
      var keep = TimeSpan.parse(text);
      if (keep.compareTo(MIN_KEEP) < 0) {
        throw invalid("--keep: found '" + text + "', expected at least 1h, such as 30d");
      }
      return keep;
    } catch (IllegalArgumentException malformed) {
      throw invalid("--keep: " + Failures.describe(malformed));
    }
  }

  private static BackupView view(AdminClient admin) throws IOException, InterruptedException {
    return AdminJson.read(admin.query(BackupEndpoints.STATUS, Map.of()), BackupView.class);
  }

  private static void await(AdminClient admin) throws IOException, InterruptedException {
    while (true) {
      var status =
          view(admin).backup().orElseThrow(() -> new IOException("the backup was stopped"));
      if (status.failure().isPresent()) {
        throw new IOException("the backup fails, and is retried: " + status.failure().get());
      }
      if (status.completeUntil().filter(status.requested()::isBefore).isPresent()) {
        if (status.unreadableCount() > 0) {
          throw new IOException(
              "the backup lacks objects that this store cannot read; see 'ninebark backup check'");
        }
        return;
      }
      Thread.sleep(JobOutput.POLL_INTERVAL);
    }
  }

  @Command(name = "stop", description = "Back up no more changes. What the provider has stays.")
  int stop(@Mixin AdminOptions server) throws IOException, InterruptedException {
    return server.print(
        to -> to.command(BackupEndpoints.STOP, Map.of()),
        BackupView.Stopped.class,
        BackupView.Stopped::text);
  }

  @Command(
      name = "status",
      description =
          "Show how current the backup is, and its last check. Exits with 1 unless it is OK.")
  int status(@Mixin AdminOptions server) throws IOException, InterruptedException {
    var view = view(server.client());
    print(server.json() ? AdminJson.write(view) : view.text());
    return view.isOk() ? ExitCode.OK : ExitCode.SOFTWARE;
  }

  @Command(name = "list", description = "Show the restore points, by day.")
  int list(@Mixin AdminOptions server) throws IOException, InterruptedException {
    return server.print(
        to -> to.query(BackupEndpoints.LIST, Map.of(), ArchiveOptions.TIMEOUT),
        MomentsView.class,
        MomentsView::text);
  }

  @Command(
      name = "check",
      description =
          "Verify the backup and prune what has expired, as the store does daily. Exits with 1 if there is a problem.")
  int check(
      @Option(names = "--all", description = "Read all bytes, instead of a thirtieth.")
          boolean readsAll,
      @Mixin AdminOptions server)
      throws IOException, InterruptedException {
    var admin = server.client();
    var _ =
        admin.command(
            BackupEndpoints.CHECK, readsAll ? Map.of(BackupEndpoints.ALL, "true") : Map.of());
    return JobOutput.print(server, BackupEndpoints.CHECK);
  }

  @Command(
      name = "rehearse",
      description = {
        "Restore a sample or everything into a temporary store, compare it with this store, and estimate how long a full restore takes.",
        "",
        "Run it on the server's machine. It only reads from the provider, changes nothing in this store, and deletes the temporary store at its end. It goes on if you disconnect; repeat it to watch again. Exits with 1 if there is a problem.",
        "",
        "Examples:",
        "  ninebark backup rehearse --key /media/usb/root.key",
        "  ninebark backup rehearse --all --in /mnt/spare",
        ""
      })
  int rehearse(
      @Option(
              names = "--sample",
              paramLabel = "SIZE",
              description = "Restore about so much, from all buckets (default: 1 GiB).")
          Optional<String> sample,
      @Option(
              names = "--all",
              description = "Restore everything. This also finds objects that the backup lacks.")
          boolean restoresAll,
      @Option(
              names = "--in",
              paramLabel = "DIR",
              description =
                  "Folder for the temporary store, with room for three times what is restored (default: the data folder).")
          Optional<Path> folder,
      @Option(
              names = "--key",
              paramLabel = "FILE",
              description =
                  "Read the backup with this saved root key, to prove that the copy works (default: the store's own key).")
          Optional<Path> key,
      @Mixin AdminOptions server)
      throws IOException, InterruptedException {
    if (restoresAll && sample.isPresent()) {
      throw invalid("found --all and --sample, expected only one of them");
    }
    var versions =
        key.isPresent() ? RootKey.readCopy(key.get()).versions() : List.<RootKeys.Version>of();
    var request =
        new Rehearsals.Request(
            restoresAll
                ? Optional.empty()
                : Optional.of(sample.map(this::parseSample).orElse(DEFAULT_SAMPLE_BYTES)),
            folder.map(path -> path.toAbsolutePath().toString()),
            versions.stream().map(each -> HexFormat.of().formatHex(each.key())).toList());
    var _ =
        server
            .client()
            .sendSecrets(
                BackupEndpoints.REHEARSE,
                Map.of(),
                AdminJson.write(request),
                ArchiveOptions.TIMEOUT);
    return JobOutput.print(server, BackupEndpoints.REHEARSE);
  }

  private long parseSample(String text) {
    try {
      long bytes = ByteSize.parse(text).bytes();
      if (bytes < 1 || bytes > MAX_SAMPLE_BYTES) {
        throw invalid("--sample: found '" + text + "', expected a size such as 10GiB");
      }
      return bytes;
    } catch (IllegalArgumentException malformed) {
      throw invalid("--sample: " + Failures.describe(malformed));
    }
  }
}
