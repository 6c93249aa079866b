package ninebark.deploy.admin.backup;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import ninebark.deploy.admin.client.CommandGroup;
import ninebark.deploy.setup.text.Terminal;
import ninebark.gateway.client.S3Provider;
import ninebark.lifecycle.archive.AmbiguousRestorePointException;
import ninebark.lifecycle.archive.AmbiguousRestorePointException.Candidate;
import ninebark.lifecycle.archive.Archive;
import ninebark.lifecycle.archive.RestorePointSearch;
import ninebark.lifecycle.backup.ArchiveFiles;
import ninebark.lifecycle.backup.RestoreScope;
import ninebark.storagenode.DataCipher;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code ninebark backup offline}: reads a backup without a server. */
@Command(
    name = "offline",
    description = "Read a backup without a server, with the saved root key.",
    synopsisSubcommandLabel = "COMMAND")
public final class OfflineCommand extends CommandGroup {
  private long problemCount;
  private long objectCount;
  private long extractedCount;
  private final Map<String, String> environment;

  public OfflineCommand() {
    this(System.getenv());
  }

  /**
   * @param environment the variables that may contain an access key of the provider
   */
  public OfflineCommand(Map<String, String> environment) {
    this.environment = environment;
  }

  @Command(name = "list", description = "List the objects that were current at a restore point.")
  int list(@Mixin ArchiveChoice choice) throws IOException {
    read(
        choice,
        (_, object) ->
            print(
                "%s %12d %s\n"
                    .formatted(
                        object.info().lastModified().truncatedTo(ChronoUnit.SECONDS),
                        object.info().length(),
                        Terminal.printable(object.name()))));
    return JobOutput.end(problemCount, this::report);
  }

  @Command(
      name = "extract",
      description = "Write the current objects of a restore point as files. No file is replaced.")
  int extract(
      @Option(
              names = "--to",
              required = true,
              paramLabel = "DIR",
              description = "Gets a folder for each bucket.")
          Path folder,
      @Mixin ArchiveChoice choice)
      throws IOException {
    read(
        choice,
        (files, object) -> {
          objectCount++;
          extractedCount += files.extract(object, folder) ? 1 : 0;
        });
    print("%d of %d objects are in %s.\n".formatted(extractedCount, objectCount, folder));
    return JobOutput.end(problemCount, this::report);
  }

  @Command(
      name = "restore-points",
      description = {
        "List each restore point that the root key can read, with the id that --restore-point needs.",
        "",
        "The list also has forged restore points, and those of copies of the server. It takes one request for each copy of a manifest, so name a short period.",
        ""
      })
  int restorePoints(
      @Option(
              names = "--since",
              paramLabel = "TIME",
              defaultValue = "",
              description = "The start of the period, such as '2 d ago' (default: the oldest).")
          String since,
      @Option(
              names = "--until",
              paramLabel = "TIME",
              defaultValue = "",
              description = "The end of the period (default: the newest).")
          String until,
      @Mixin ArchiveOptions source)
      throws IOException {
    var from = ArchiveOptions.moment("--since", since).orElse(Instant.MIN);
    var to = ArchiveOptions.moment("--until", until).orElse(Instant.MAX);
    var count = new AtomicLong();
    try (var provider = new S3Provider(source.access(environment))) {
      RestorePointSearch.list(
          new Archive(provider, new DataCipher(source.rootKey()), source.tier()),
          from,
          to,
          candidate -> {
            count.incrementAndGet();
            print(candidate.line().strip() + "\n");
          },
          this::problem);
    }
    if (count.get() == 0) {
      problem("found no restore point of this period that the root key can read");
    }
    return JobOutput.end(problemCount, this::report);
  }

  private void read(
      ArchiveChoice choice, BiConsumer<ArchiveFiles, ArchiveFiles.CurrentObject> visitor)
      throws IOException {
    try (var provider = new S3Provider(choice.archive().access(environment))) {
      var archive =
          new Archive(
              provider, new DataCipher(choice.archive().rootKey()), choice.archive().tier());
      var scope = choice.scope();
      var files = open(archive, scope);
      report("Reading the state of " + files.time() + ".");
      files.forEach(object -> visitor.accept(files, object));
    }
  }

  private ArchiveFiles open(Archive archive, RestoreScope scope) throws IOException {
    try {
      return new ArchiveFiles(
          archive, scope, GatewayIdentities::kmsSecretsIn, this::report, this::problem);
    } catch (AmbiguousRestorePointException ambiguous) {
      ambiguous.candidates().forEach(candidate -> report(candidate.line()));
      if (!Terminal.isPresent()) {
        throw ambiguous;
      }
      report(ambiguous.getMessage() + ", or here.");
      var chosen =
          ArchiveOptions.choose(ambiguous.candidates().stream().map(Candidate::id).toList());
      return open(archive, scope.withRestorePoint(chosen.orElseThrow(() -> ambiguous)));
    }
  }

  private void problem(String text) {
    problemCount++;
    report("problem: " + Terminal.printable(text));
  }
}
