package ninebark.deploy.admin.migrate;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Locale;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import ninebark.bench.units.ByteSizeConverter;
import ninebark.deploy.admin.imports.ImportCommand;
import ninebark.deploy.setup.text.Table;
import ninebark.deploy.setup.text.Terminal;
import ninebark.gateway.client.S3Client;
import ninebark.gateway.protocol.request.MigrationHeader;
import ninebark.gateway.remote.copy.BucketCopier;
import ninebark.gateway.remote.copy.BucketCopier.PublicPolicies;
import ninebark.gateway.remote.copy.Omission;
import ninebark.gateway.remote.copy.SourceBucket;
import ninebark.gateway.remote.migration.CopyProgress;
import ninebark.gateway.remote.migration.DifferenceReport;
import ninebark.gateway.remote.migration.DifferenceReport.Kind;
import ninebark.gateway.remote.migration.Migration;
import ninebark.gateway.remote.migration.MinioTiers;
import ninebark.gateway.remote.migration.StoreComparison;
import ninebark.storagenode.background.BandwidthLimit;
import ninebark.storagenode.units.Amounts;
import ninebark.storagenode.units.ByteSize;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code ninebark migrate}: copies buckets from another store. */
@Command(
    name = "migrate",
    subcommands = ImportCommand.class,
    description = {
      "Copy buckets from another S3 store, while applications still use it.",
      "",
      "Versions keep their ids, times, ETags, metadata, tags and locks. The command also copies"
          + " what has changed meanwhile, once. It can be stopped at any time; the next run copies"
          + " only what is missing. Applications can read the copies, and write to them after"
          + " 'migrate finish'.",
      "",
      "The exit status is 3 if all objects were copied, but not all settings of buckets.",
    })
public final class MigrateCommand implements Callable<Integer> {
  private static final Duration REPORT_INTERVAL = Duration.ofSeconds(10);
  private static final Duration COMPARISON_INTERVAL = Duration.ofSeconds(30);

  /** Exit status if only settings or whole buckets were not copied. */
  private static final int INCOMPLETE_SETTINGS = 3;

  private static final Set<String> UNFINISHED =
      Set.of(MigrationHeader.COPYING, MigrationHeader.READ_THROUGH);

  /** No listing shows whether applications use such keys, so this is printed for every MinIO. */
  private static final String SLASH_WARNING =
      "Warning: MinIO stores the key /a/b as a/b. Applications that use keys with a leading slash"
          + " find their copied objects only if the new store is the -minio image, or has the"
          + " setting gateway.minio-compatibility.drop-leading-slashes.";

  @Mixin private StoreOptions stores = new StoreOptions();

  @Option(
      names = "--limit",
      paramLabel = "SIZE",
      converter = ByteSizeConverter.class,
      description = "The most bytes to copy per second, for example 50MB (default: no limit).")
  private ByteSize limit = new ByteSize(0);

  @Option(
      names = "--delete",
      description =
          "Delete copies of what was deleted in the old store since. Shows them and asks before.")
  private boolean isDeleting;

  @Option(
      names = "--yes",
      description = "Delete, and download from remote tiers, without a question.")
  private boolean isConfirmed;

  @Option(
      names = "--follow",
      description = "Compare again every 30 seconds and copy later changes, until stopped.")
  private boolean isFollowing;

  @Option(names = "--public", description = "Make buckets public that are public in the old store.")
  private boolean allowsPublic;

  @Option(
      names = "--read-through",
      description =
          "First let the new store read from the old one what has not been copied. Applications can"
              + " then use the new store at once, and must no longer write to the old one.")
  private boolean isReadThrough;

  @Mixin private ReadThroughOptions admin = new ReadThroughOptions();

  @Spec private CommandSpec spec;

  private final Map<String, String> environment;

  public MigrateCommand() {
    this(System.getenv());
  }

  /**
   * @param environment the variables that may contain access keys
   */
  public MigrateCommand(Map<String, String> environment) {
    this.environment = environment;
  }

  private PublicPolicies publicPolicies() {
    return allowsPublic ? PublicPolicies.PUBLISH : PublicPolicies.OMIT;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (isFollowing && isDeleting && !isConfirmed) {
      throw new IOException("--follow with --delete asks no questions: expected --yes, too");
    }
    try (var from = stores.openOld(environment);
        var to = stores.openNew(environment)) {
      var migration =
          new Migration(
              from, to, new BandwidthLimit(limit.bytes()), stores.parallel(), publicPolicies());
      migration.copyBuckets(stores.buckets(from), stores::isNamed, this::report);
      if (migration.buckets().isEmpty()) {
        print(Omission.text(migration.omissions()));
        throw new IOException("there is no bucket to copy");
      }
      report(
          Amounts.count(migration.buckets().size(), "bucket")
              + " created or found in the new store");
      if (BucketCopier.hasMinioApi(from)) {
        report(SLASH_WARNING);
      }
      if (!confirmsDownload(MinioTiers.missing(from, to, migration.buckets()))) {
        report("ninebark: no object was copied");
        return ExitCode.SOFTWARE;
      }
      if (isReadThrough) {
        admin.start(migration.buckets(), stores, environment);
        migration.setReadThrough();
        report("Applications can use the new store now, and no longer write to the old one.");
      }
      return copy(migration);
    }
  }

  /**
   * Copies what is missing, then what has changed meanwhile. An old store that is in use never
   * stops changing, so there is no third time, unless the user asks for it.
   */
  private int copy(Migration migration) throws IOException, InterruptedException {
    if (isDeleting && migration.buckets().stream().anyMatch(SourceBucket::isReadThrough)) {
      throw new IOException(
          "--delete would delete what applications have written; leave it out, because"
              + " applications already use the new store");
    }
    boolean isFirst = true;
    boolean hasLimits = false;
    boolean hasDeleted = false;
    long deletions = 0;
    while (true) {
      var progress = new CopyProgress();
      try (var report = new DifferenceReport(Optional.empty())) {
        long changes = copy(migration, progress, report, isFirst, deletions);
        if (changes > 0) {
          report(changes, progress);
          if (isFirst || isFollowing || deletions > 0) {
            isFirst = false;
            deletions = 0;
            continue;
          }
        }
        isFirst = false;
        if (isDeleting
            && deletions == 0
            && (isFollowing || !hasDeleted)
            && report.count(Kind.EXTRA) > 0) {
          deletions = report.count(Kind.EXTRA);
          if (!confirmsDeletion(report, deletions)) {
            return ExitCode.SOFTWARE;
          }
          hasDeleted = true;
          continue;
        }
        deletions = 0;
        if (!hasLimits) {
          migration.copyLimits();
          hasLimits = true;
        }
        if (!isFollowing) {
          return finish(migration, report, progress.copiedVersions());
        }
      }
      Thread.sleep(COMPARISON_INTERVAL);
    }
  }

  private void report(long changes, CopyProgress progress) {
    long deleted = changes - progress.copiedVersions();
    if (progress.copiedVersions() > 0) {
      report(progress.result());
    }
    if (deleted > 0) {
      report(Amounts.count(deleted, "version") + " deleted, which the old store no longer has");
    }
  }

  /** Shows what is in remote tiers, and asks if there is a terminal. */
  private boolean confirmsDownload(Map<String, LongSummaryStatistics> tiers) {
    if (tiers.isEmpty()) {
      return true;
    }
    var table = new Table("remote tier", "versions to copy", "size");
    tiers.forEach(
        (name, sizes) -> table.row(name, sizes.getCount(), Amounts.bytes(sizes.getSum())));
    report(
        "\n"
            + table.text()
            + "\nThe old store downloads these from its providers, which may charge for that. They need space on the disks of the new store.");
    Stream.of("GLACIER", "DEEP_ARCHIVE")
        .filter(tiers::containsKey)
        .forEach(name ->
            report(
                "Objects that rules move to %1$s need RestoreObject in the new store, unless it has 'classes: {%1$s: {archive: null}}'."
                    .formatted(name)));
    return isConfirmed || !Terminal.isPresent() || Terminal.confirms("Copy them?");
  }

  /** Shows what would be deleted, and asks. Without a terminal, {@code --yes} is the answer. */
  private boolean confirmsDeletion(DifferenceReport report, long count) {
    if (isConfirmed) {
      return true;
    }
    print(text(report));
    var versions = Amounts.count(count, "version");
    boolean isConfirmedNow = Terminal.confirms("Delete " + versions + " in the new store?");
    if (!isConfirmedNow) {
      report("ninebark: nothing was deleted; add --yes to delete " + versions);
    }
    return isConfirmedNow;
  }

  /**
   * Copies what is missing, and prints the progress meanwhile.
   *
   * @param withTotal true to list the old store a second time, for an estimate of the end
   * @param deletions the most versions to delete that only the new store has
   */
  private long copy(
      Migration migration,
      CopyProgress progress,
      DifferenceReport report,
      boolean withTotal,
      long deletions)
      throws IOException, InterruptedException {
    var counting =
        Thread.ofVirtual()
            .unstarted(() -> {
              try {
                migration.count(progress);
              } catch (IOException | InterruptedException unknown) {
                // Without a total, the progress has no estimate.
                Thread.currentThread().interrupt();
              }
            });
    var copying = new FutureTask<>(() -> migration.copyMissing(progress, report, deletions));
    var thread = Thread.ofVirtual().start(copying);
    if (withTotal) {
      counting.start();
    }
    try {
      while (true) {
        try {
          return copying.get(REPORT_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
        } catch (TimeoutException running) {
          report(progress.line());
        }
      }
    } catch (ExecutionException failed) {
      throw S3Client.causeOf(failed);
    } finally {
      thread.interrupt();
      counting.interrupt();
    }
  }

  /**
   * @param changed versions that the old store received during the copy
   */
  private int finish(Migration migration, DifferenceReport report, long changed) {
    print(text(report) + Omission.text(migration.omissions()));
    boolean isComplete =
        report.count(Kind.FAILED) + report.count(Kind.REFUSED) + report.count(Kind.CHANGED) == 0;
    if (!isComplete) {
      print("The new store lacks the versions above.\n");
      return ExitCode.SOFTWARE;
    }
    if (report.count(Kind.EXTRA) > 0) {
      print("Versions that only the new store has were deleted in the old one: add --delete.\n");
    }
    if (changed > 0) {
      print(
          ("The old store received %s during the copy, which %s copied too. When applications no"
                  + " longer write there, run this again for the last ones.%n")
              .formatted(Amounts.count(changed, "version"), changed == 1 ? "was" : "were"));
      return migration.omissions().isEmpty() ? ExitCode.OK : INCOMPLETE_SETTINGS;
    }
    boolean hasAll = migration.omissions().isEmpty();
    print(
        hasAll
            ? "The new store has everything that the old one has.\n"
            : "The new store has all objects of the buckets that were copied, but not what is named"
                + " above.\n");
    print(
        migration.buckets().stream().anyMatch(SourceBucket::isReadThrough)
            ? "'ninebark migrate finish' ends reading from the old store.\n"
            : "Applications can write to the new store after 'ninebark migrate finish'.\n");
    return hasAll ? ExitCode.OK : INCOMPLETE_SETTINGS;
  }

  @Command(
      name = "verify",
      description = {
        "Compare both stores without changing them.",
        "",
        "The settings of buckets are compared, and the listings of both stores: keys, versions with"
            + " their order, ETags, sizes and times."
      })
  int verify(
      @Mixin StoreOptions options,
      @Option(
              names = "--metadata",
              description =
                  "Also compare metadata, tags and locks, with two or more requests per version.")
          boolean withMetadata,
      @Option(
              names = "--report",
              paramLabel = "FILE",
              description = "Write all differences to this file, one a line.")
          Optional<Path> file)
      throws IOException, InterruptedException {
    try (var from = options.openOld(environment);
        var to = options.openNew(environment);
        var report = new DifferenceReport(file)) {
      var verification = new StoreComparison(from, to, options.parallel(), withMetadata, report);
      var settings = new ArrayList<Omission>();
      for (var bucket : options.buckets(from)) {
        if (BucketCopier.migration(to, bucket).equals(BucketCopier.MISSING)) {
          settings.add(
              new Omission("bucket " + bucket, "the new store has none", BucketCopier.again(from)));
          continue;
        }
        settings.addAll(new BucketCopier(from, to, PublicPolicies.OMIT).compare(bucket));
        verification.compare(bucket);
      }
      print(text(report) + Omission.text(settings));
      boolean isEqual = report.isEmpty() && settings.isEmpty();
      print(
          "%s compared: %s.%n"
              .formatted(
                  CopyProgress.versions(verification.versionCount()),
                  isEqual
                      ? "both stores are equal"
                      : report.isEmpty()
                          ? "they are equal, but the buckets are not"
                          : "the stores differ"));
      return isEqual ? ExitCode.OK : report.isEmpty() ? INCOMPLETE_SETTINGS : ExitCode.SOFTWARE;
    }
  }

  @Command(
      name = "finish",
      description = {
        "End the migration, if the new store has all objects of the old one.",
        "",
        "Applications can then write to the buckets, the new store no longer needs the old one, and"
            + " 'migrate' leaves the buckets alone."
      })
  int finish(
      @Mixin StoreOptions options,
      @Mixin ReadThroughOptions server,
      @Option(
              names = "--force",
              description =
                  "Do not compare the stores, for example if the old one is gone. What is missing"
                      + " stays missing.")
          boolean isForced)
      throws IOException, InterruptedException {
    try (var to = options.openNew(environment);
        var report = new DifferenceReport(Optional.empty())) {
      var names = new ArrayList<String>();
      for (var bucket : options.buckets(to)) {
        if (UNFINISHED.contains(BucketCopier.migration(to, bucket))) {
          names.add(bucket);
        }
      }
      if (names.isEmpty()) {
        print("There is no migration to finish.\n");
        return ExitCode.OK;
      }
      var gone = new ArrayList<Omission>();
      if (!isForced) {
        try (var from = options.openOld(environment)) {
          var verification = new StoreComparison(from, to, options.parallel(), false, report);
          for (var bucket : names) {
            if (BucketCopier.migration(from, bucket).equals(BucketCopier.MISSING)) {
              gone.add(
                  new Omission(
                      "bucket " + bucket,
                      "the old store no longer has it",
                      "ninebark migrate finish --force --buckets " + bucket));
            } else {
              verification.compare(bucket);
            }
          }
        }
      }
      if (!report.isEmpty() || !gone.isEmpty()) {
        print(
            text(report)
                + Omission.text(gone)
                + "The stores differ, so nothing was finished. Run 'ninebark migrate', with"
                + " --delete for what was deleted in the old store.\n");
        return ExitCode.SOFTWARE;
      }
      for (var bucket : names) {
        server.finish(bucket, options, environment);
      }
      print(
          "The migration of %s is finished. Applications can write to the new store.%n"
              .formatted(Amounts.count(names.size(), "bucket")));
      return ExitCode.OK;
    }
  }

  private void print(String text) {
    var out = spec.commandLine().getOut();
    out.print(text);
    out.flush();
  }

  /** Prints a line of progress to standard error. */
  private void report(String line) {
    var err = spec.commandLine().getErr();
    err.println(line);
    err.flush();
  }

  /** Returns the first differences and the counts; empty without any. */
  private static String text(DifferenceReport report) {
    var first = report.first();
    var table = new Table("difference", "bucket", "key", "version", "details");
    for (var line : first) {
      table.row(
          line.kind().name().toLowerCase(Locale.ROOT),
          line.bucket(),
          line.version().key(),
          line.version().id(),
          line.details());
    }
    return (first.isEmpty() ? "" : table.text() + "\n") + report.summary();
  }
}
