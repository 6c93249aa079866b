package ninebark.deploy.admin.backup;

import com.google.re2j.Pattern;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import ninebark.deploy.admin.client.AdminClient;
import ninebark.deploy.setup.credentials.RootKey;
import ninebark.deploy.setup.text.PastMoment;
import ninebark.deploy.setup.text.Terminal;
import ninebark.gateway.client.AwsKeys;
import ninebark.gateway.services.admin.AdminJson;
import ninebark.lifecycle.archive.RestorePointId;
import ninebark.lifecycle.backup.RestoreRequest;
import ninebark.lifecycle.backup.RestoreScope;
import ninebark.storagenode.RootKeys;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.provider.ProviderAccess;
import picocli.CommandLine.Option;

/** The options that name an archive and its keys. */
public final class ArchiveOptions {
  public static final Duration TIMEOUT = Duration.ofMinutes(10);
  private static final Pattern OBJECTS = Pattern.compile("s3://([^/]+)/?(.*)", Pattern.DOTALL);

  @Option(
      names = "--from",
      paramLabel = "URL",
      description = "Address of the backup or remote tier, with /BUCKET or /BUCKET/FOLDER.")
  private Optional<URI> from = Optional.empty();

  @Option(
      names = "--from-profile",
      paramLabel = "NAME",
      description =
          "Profile of the AWS CLI with an access key of the provider (default: the variables AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or the default profile).")
  private Optional<String> profile = Optional.empty();

  @Option(
      names = "--key",
      paramLabel = "FILE",
      description = "The saved root key. A restore into the store that made the backup needs none.")
  private Optional<Path> key = Optional.empty();

  @Option(
      names = "--tier",
      paramLabel = "NAME",
      description = "Read the remote tier of this name instead of a backup.")
  private Optional<String> tier = Optional.empty();

  /** Parses the value of {@code --restore-point}. */
  public static RestorePointId restorePoint(String text) throws IOException {
    try {
      return RestorePointId.parse(text);
    } catch (IllegalArgumentException malformed) {
      throw new IOException("--restore-point: " + Failures.describe(malformed), malformed);
    }
  }

  /** Asks for one of the restore points that were shown; empty without a terminal. */
  public static Optional<RestorePointId> choose(List<RestorePointId> restorePoints) {
    return Terminal.chooses("Which restore point is the right one?", restorePoints);
  }

  public Optional<String> tier() {
    return tier;
  }

  public boolean isPresent() {
    return from.isPresent();
  }

  public static ProviderAccess access(
      URI url, Map<String, String> environment, Optional<String> profile, String option)
      throws IOException {
    var found = AwsKeys.require(environment, profile, "the provider", option);
    if (found.sessionToken().isPresent()) {
      throw new IOException("found a temporary access key, expected a permanent one");
    }
    return new ProviderAccess(url.toString(), found.accessKeyId(), found.secret());
  }

  ProviderAccess access(Map<String, String> environment) throws IOException {
    return access(
        from.orElseThrow(() -> new IOException("expected --from with the address of the backup")),
        environment,
        profile,
        "--from-profile");
  }

  RootKeys rootKey() throws IOException {
    return RootKey.readCopy(
        key.orElseThrow(() -> new IOException("expected --key with the saved root key")));
  }

  /** Returns the versions of a saved root key in hexadecimal; none without a file. */
  public static List<String> savedKey(Optional<Path> file) throws IOException {
    var versions =
        file.isPresent() ? RootKey.readCopy(file.get()).versions() : List.<RootKeys.Version>of();
    return versions.stream().map(each -> HexFormat.of().formatHex(each.key())).toList();
  }

  /** Parses the value of an option that names a moment; empty for an empty text. */
  static Optional<Instant> moment(String option, String time) throws IOException {
    try {
      return time.isEmpty() ? Optional.empty() : Optional.of(PastMoment.parse(time, Instant.now()));
    } catch (IllegalArgumentException malformed) {
      throw new IOException(option + ": " + Failures.describe(malformed), malformed);
    }
  }

  /** Parses the choice of objects and moment; an empty text means all, and the newest. */
  public static RestoreScope scope(String objects, String time) throws IOException {
    var moment = moment("--at", time);
    var parsed = OBJECTS.matcher(objects);
    if (parsed.matches()) {
      return new RestoreScope(moment, Optional.of(parsed.group(1)), parsed.group(2));
    }
    if (!objects.isEmpty()) {
      throw new IOException("found '" + objects + "', expected s3://BUCKET or s3://BUCKET/PREFIX");
    }
    return new RestoreScope(moment, Optional.empty(), "");
  }

  /** Lets a server restore the archive, and returns the exit code. */
  public int restore(
      AdminClient server,
      Map<String, String> environment,
      RestoreScope scope,
      boolean overwrites,
      boolean takesOver,
      Consumer<String> out)
      throws IOException, InterruptedException {
    var wanted = scope;
    while (true) {
      var request =
          new RestoreRequest(
              access(environment), wanted, savedKey(key), overwrites, tier, takesOver);
      var _ =
          server.sendSecrets(BackupEndpoints.RESTORE, Map.of(), AdminJson.write(request), TIMEOUT);
      var end = JobOutput.awaitEnd(server, BackupEndpoints.RESTORE, out);
      var chosen = choose(end.choices());
      if (chosen.isEmpty()) {
        return JobOutput.end(end.problemCount(), out);
      }
      wanted = scope.withRestorePoint(chosen.get());
    }
  }
}
