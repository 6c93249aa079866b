package ninebark.deploy.admin.replicate;

import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import ninebark.deploy.admin.buckets.BucketPatterns;
import ninebark.deploy.admin.client.AdminOptions;
import ninebark.deploy.admin.client.CommandGroup;
import ninebark.deploy.admin.client.CommandRefusedException;
import ninebark.deploy.setup.text.Terminal;
import ninebark.gateway.client.AwsKeys;
import ninebark.gateway.client.StoreAddress;
import ninebark.gateway.remote.copy.VersioningNotice;
import ninebark.gateway.remote.replication.MissingVersions;
import ninebark.gateway.remote.replication.TargetStore;
import ninebark.gateway.s3.targets.Bandwidth;
import ninebark.gateway.services.admin.AdminJson;
import ninebark.metadata.ChangeFeed;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.units.Amounts;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code ninebark replicate}: replicates buckets to another store. */
@Command(
    name = "replicate",
    description = "Replicate buckets to another Ninebark, for example at a second site.",
    synopsisSubcommandLabel = "COMMAND")
public final class ReplicateCommand extends CommandGroup {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  private final Map<String, String> environment;

  public ReplicateCommand() {
    this(System.getenv());
  }

  /**
   * @param environment the variables that may contain an access key of the target
   */
  public ReplicateCommand(Map<String, String> environment) {
    this.environment = environment;
  }

  @Command(
      name = "start",
      description = {
        "Replicate buckets to another store, and from then on each change. Without --buckets, new"
            + " buckets, users and their rights are replicated too.",
        "",
        "Creates missing buckets there with their settings, and turns on versioning at both sites."
            + " Versions keep their ids, times, metadata, tags and locks. Run the same command at"
            + " the other store to replicate in both directions; then applications may write to both.",
        "",
        "Example:",
        "  ninebark replicate start --to https://second.example.org:9000 --to-profile second",
        ""
      })
  int start(
      @Option(
              names = "--to",
              required = true,
              paramLabel = "URL",
              description = "Address of the target's S3 endpoint.")
          URI to,
      @Option(
              names = "--to-profile",
              paramLabel = "NAME",
              description =
                  "Profile of the AWS CLI with an access key of the target (default: the"
                      + " variables AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or the default"
                      + " profile).")
          Optional<String> profile,
      @Option(
              names = "--limit",
              paramLabel = "SIZE[@HOURS]",
              description =
                  "The most bytes to send per second, such as 50MB, or 50MB@8-18 between 8 and 18"
                      + " o'clock (default: no limit).")
          Optional<String> limit,
      @Option(
              names = "--yes",
              description =
                  "Turn on versioning without a question. Without a terminal, there is none.")
          boolean isConfirmed,
      @Mixin BucketPatterns buckets,
      @Mixin AdminOptions server)
      throws IOException, InterruptedException {
    var address = StoreAddress.parse("--to", to);
    if (address.hasBucket()) {
      throw invalid(
          "--to: found a bucket, expected only the address of a site; for a backup, see 'ninebark backup start'");
    }
    var key = AwsKeys.require(environment, profile, "the other store", "--to-profile");
    if (key.sessionToken().isPresent()) {
      throw new IOException("found a temporary access key, expected a permanent one");
    }
    var store =
        AdminJson.write(
            new TargetStore(
                address,
                key.accessKeyId(),
                key.secret(),
                limit.isPresent() ? bandwidth(limit.get()) : Bandwidth.UNLIMITED,
                buckets.areAll()));
    var sources =
        server.fetch(admin -> admin.query(ReplicateEndpoints.SETUP, Map.of()), SetupView.class);
    var selected = select(buckets, sources.buckets().stream().map(SetupView.Source::name).toList());
    var unversioned =
        buckets.select(
            sources.buckets().stream()
                .filter(source -> !source.hasVersioning())
                .map(SetupView.Source::name)
                .toList());
    versioningNotice(unversioned, buckets).forEach(this::report);
    if (!unversioned.isEmpty()
        && !isConfirmed
        && Terminal.isPresent()
        && !Terminal.confirms("Turn on versioning, and start?")) {
      report("ninebark: nothing was changed");
      return ExitCode.SOFTWARE;
    }

    boolean isComplete = true;
    for (var bucket : selected) {
      try {
        var started =
            server.fetch(
                client ->
                    client.sendSecrets(
                        ReplicateEndpoints.START,
                        Map.of(ReplicateEndpoints.BUCKET, bucket),
                        store,
                        TIMEOUT),
                ReplicationView.class);
        report("bucket " + bucket + ": is being replicated");
        started.omitted().forEach(setting -> report("  not replicated: " + setting));

      } catch (CommandRefusedException refused) {
        // The others can still be replicated.
        report("not replicated: " + refused.getMessage());
        isComplete = false;
      }
    }

    if (!isComplete) {
      return ExitCode.SOFTWARE;
    }
    print("'ninebark replicate status' shows what still has to be replicated.\n");
    return ExitCode.OK;
  }

  /** Returns the lines about all buckets that get versioning: here, there and later. */
  private static List<String> versioningNotice(List<String> unversioned, BucketPatterns buckets) {
    var lines = new ArrayList<>(VersioningNotice.of(unversioned));
    lines.add("The replicated buckets get versioning at the target too.");
    if (buckets.areAll()) {
      lines.add("Buckets that are created later get versioning when their replication starts.");
    }
    if (unversioned.isEmpty()) {
      lines.add(VersioningNotice.SPACE);
    }
    return lines;
  }

  private Bandwidth bandwidth(String text) {
    try {
      return Bandwidth.parse(text);
    } catch (IllegalArgumentException malformed) {
      throw invalid("--limit: " + Failures.describe(malformed));
    }
  }

  private static ReplicationView state(AdminOptions server)
      throws IOException, InterruptedException {
    return server.fetch(to -> to.query(ReplicateEndpoints.STATE, Map.of()), ReplicationView.class);
  }

  private static List<String> select(BucketPatterns patterns, List<String> all) throws IOException {
    var selected = patterns.select(all);
    if (selected.isEmpty()) {
      throw new IOException("found no bucket that matches " + patterns);
    }
    return selected;
  }

  @Command(name = "stop", description = "Replicate no more changes. What the target has stays.")
  int stop(
      @Option(
              names = "--to",
              paramLabel = "URL",
              description = "Only end the replication to this address (default: to all).")
          Optional<URI> to,
      @Mixin BucketPatterns buckets,
      @Mixin AdminOptions server)
      throws IOException, InterruptedException {
    var endpoint = to.isPresent() ? StoreAddress.parse("--to", to.get()).endpoint() + "" : "";
    var state = state(server);
    var copied = state.replicated();
    if (copied.buckets().isEmpty()) {
      print(copied.text());
      return ExitCode.OK;
    }
    var rows = to.isPresent() ? rowsAt(endpoint, copied, server) : copied.buckets();
    var names =
        Stream.concat(state.refused().stream(), rows.stream())
            .map(ReplicationView.Row::bucket)
            .distinct()
            .toList();
    for (var bucket : select(buckets, names)) {
      var _ =
          server.send(admin ->
              admin.command(
                  ReplicateEndpoints.STOP,
                  Map.of(
                      ReplicateEndpoints.BUCKET, bucket, ReplicateEndpoints.ENDPOINT, endpoint)));
      report("bucket " + bucket + ": is no longer replicated");
    }
    return ExitCode.OK;
  }

  /** Returns the rows of the buckets that are replicated to an address, and fails without any. */
  private static List<ReplicationView.Row> rowsAt(
      String endpoint, ReplicationView copied, AdminOptions server)
      throws IOException, InterruptedException {
    var arns =
        server
            .fetch(admin -> admin.query(ReplicateEndpoints.SETUP, Map.of()), SetupView.class)
            .buckets()
            .stream()
            .flatMap(source -> source.targets().stream())
            .filter(target -> target.place().equals(endpoint))
            .map(SetupView.Target::arn)
            .collect(Collectors.toSet());
    var rows =
        copied.buckets().stream().filter(row -> arns.contains(row.target().orElseThrow())).toList();
    if (rows.isEmpty()) {
      throw new IOException(
          "found no bucket that is replicated to %s; 'ninebark replicate status' shows the targets"
              .formatted(endpoint));
    }
    return rows;
  }

  @Command(
      name = "missing",
      description = {
        "List the versions that could not be replicated, with the reason. Exits with 1 if there are"
            + " any.",
        "",
        "At a target, this lists the first hundred that each source has reported. Changes that only"
            + " wait are counted by 'ninebark replicate status'."
      })
  int missing(@Mixin AdminOptions server) throws IOException, InterruptedException {
    var state = state(server);
    long counted =
        state.buckets().stream().mapToLong(ReplicationView.Row::refused).sum()
            + state.arrivals().stream().mapToLong(ReplicationView.Arrival::missing).sum();
    long listed = printMissing(server, Map.of());
    var buckets = state.buckets().stream().filter(row -> row.refused() > 0);
    for (var bucket : buckets.map(ReplicationView.Row::bucket).distinct().toList()) {
      listed += printMissing(server, Map.of(ReplicateEndpoints.BUCKET, bucket));
    }
    if (counted > listed) {
      report(
          Amounts.count(counted - listed, "more version is", "more versions are")
              + " counted, but not named here.");
    } else if (listed == 0) {
      report("No version has failed.");
    }
    return counted + listed == 0 ? ExitCode.OK : ExitCode.SOFTWARE;
  }

  /** Prints all pages, and returns the number of their versions. */
  private long printMissing(AdminOptions server, Map<String, String> selection)
      throws IOException, InterruptedException {
    long count = 0;
    var parameters = new HashMap<>(selection);
    MissingVersions page;
    do {
      page =
          server.fetch(
              to -> to.query(ReplicateEndpoints.MISSING, parameters), MissingVersions.class);
      for (var each : page.versions()) {
        var line =
            "%s/%s  version %s  to %s: %s"
                .formatted(
                    each.bucket(),
                    each.key(),
                    each.versionId(),
                    each.target().replace(ChangeFeed.REPLICATION + ":", ""),
                    each.reason());
        report(Terminal.printable(line));
      }
      count += page.versions().size();
      page.next().ifPresent(key -> parameters.put(ReplicateEndpoints.AFTER, key));
    } while (page.next().isPresent());
    return count;
  }

  @Command(
      name = "forget",
      description =
          "At a target: stop warning about sources that are gone for good. No object is changed. A"
              + " source that still replicates reports again within a minute.")
  int forget(@Mixin AdminOptions server) throws IOException, InterruptedException {
    var before =
        server.fetch(to -> to.command(ReplicateEndpoints.FORGET, Map.of()), ReplicationView.class);
    before.arrivals().forEach(source -> report("source " + source.address() + ": is forgotten"));
    if (before.arrivals().isEmpty()) {
      report("No other site has reported that it replicates to this store.");
    }
    return ExitCode.OK;
  }

  @Command(
      name = "status",
      description = "Show how far the targets are behind, and when they were last verified.")
  int status(@Mixin AdminOptions server) throws IOException, InterruptedException {
    return server.print(
        to -> to.query(ReplicateEndpoints.STATE, Map.of()),
        ReplicationView.class,
        ReplicationView::text);
  }
}
