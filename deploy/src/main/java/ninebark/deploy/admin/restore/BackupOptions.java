package ninebark.deploy.admin.restore;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import ninebark.deploy.admin.client.LocalServer;
import ninebark.deploy.setup.config.ConfigException;
import ninebark.deploy.setup.config.ConfigFile;
import ninebark.deploy.setup.credentials.RootKey;
import ninebark.gateway.client.AwsKeys;
import ninebark.gateway.client.S3Client;
import ninebark.gateway.client.StoreAddress;
import ninebark.gateway.remote.backup.BackupFolder;
import ninebark.gateway.remote.backup.BackupRestore;
import ninebark.gateway.remote.copy.Omission;
import ninebark.gateway.remote.copy.VersioningNotice;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.units.Amounts;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Option;

/** The options with which {@code ninebark restore} restores a backup. */
final class BackupOptions {
  private static final long REPORT_SECONDS = 10;

  @Option(
      names = "--from",
      paramLabel = "URL",
      description =
          "Restore the backup at this address, with /BUCKET or /BUCKET/FOLDER, which 'ninebark"
              + " replicate start' made.")
  private Optional<URI> from = Optional.empty();

  @Option(
      names = "--from-profile",
      paramLabel = "NAME",
      description =
          "Profile of the AWS CLI with an access key of the store with the backup (default: the"
              + " variables AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or the default profile).")
  private Optional<String> profile = Optional.empty();

  @Option(
      names = "--key",
      paramLabel = "FILE",
      description =
          "Copy of the root key of the store that made the backup (default: the key of the server"
              + " on this machine).")
  private Optional<Path> key = Optional.empty();

  boolean isPresent() {
    return from.isPresent();
  }

  /**
   * Restores the backup.
   *
   * @param data folder of the local server whose root key is used without {@code --key}
   * @param environment the variables that may contain the access key
   * @param bucket the only one to restore; empty for all, with the users
   * @param report receives lines for people
   */
  int restore(
      S3Client to,
      Optional<Path> data,
      Map<String, String> environment,
      Optional<String> bucket,
      Consumer<String> report)
      throws IOException, InterruptedException {
    var address = StoreAddress.parse("--from", from.orElseThrow());
    if (!address.hasBucket()) {
      throw new IOException("--from: expected the address with the bucket of the backup");
    }
    var access = AwsKeys.require(environment, profile, "the backup", "--from-profile");
    try (var store = new S3Client(address.endpoint(), access, Optional.empty())) {
      var folder = new BackupFolder(store, address.bucket(), address.folder(), cipher(data));
      var backup = new BackupRestore(folder, to);
      var all = backup.buckets();
      if (all.isEmpty()) {
        throw new IOException(from.get() + ": found no backup, expected one of Ninebark");
      }
      var buckets = bucket.map(List::of).orElse(all);
      if (bucket.isEmpty()) {
        report.accept(
            backup.restoreUsers()
                ? "users, policies and encryption keys: restored"
                : "users: left as they are, because this store has some already");
      }
      return restore(backup, buckets, report);
    }
  }

  private static int restore(BackupRestore backup, List<String> buckets, Consumer<String> report)
      throws IOException, InterruptedException {
    var omissions = new ArrayList<Omission>();
    boolean isComplete = true;
    VersioningNotice.of(backup.withoutVersioning(buckets)).forEach(report);
    for (var name : buckets) {
      omissions.addAll(backup.create(name));
    }
    for (var name : buckets) {
      var result = restoreObjects(backup, name, report);
      report.accept(
          "bucket %s: %s restored (%s)"
              .formatted(
                  name,
                  Amounts.count(result.versions(), "version"),
                  Amounts.bytes(result.bytes())));
      if (result.deleted() > 0) {
        report.accept(
            "  %s marked as deleted, the last at %s. To undo deletions: ninebark restore s3://%s --at TIME"
                .formatted(
                    Amounts.count(result.deleted(), "object is", "objects are"),
                    result.lastDeletion().truncatedTo(ChronoUnit.SECONDS),
                    name));
      }
      result.failures().forEach(failure -> report.accept("  not restored: " + failure));
      isComplete &= result.failures().isEmpty();
    }
    for (var name : buckets) {
      omissions.addAll(backup.finish(name));
    }
    omissions.forEach(
        each -> report.accept("not restored: %s: %s".formatted(each.what(), each.reason())));
    return isComplete ? ExitCode.OK : ExitCode.SOFTWARE;
  }

  /** Restores the objects of a bucket, and reports the progress meanwhile. */
  private static BackupRestore.Result restoreObjects(
      BackupRestore backup, String bucket, Consumer<String> report)
      throws IOException, InterruptedException {
    var versions = new AtomicLong();
    var restoring = new FutureTask<>(() -> backup.restoreObjects(bucket, versions));
    var thread = Thread.ofVirtual().start(restoring);
    try {
      while (true) {
        try {
          return restoring.get(REPORT_SECONDS, TimeUnit.SECONDS);
        } catch (TimeoutException running) {
          report.accept(
              "bucket %s: %s so far".formatted(bucket, Amounts.count(versions.get(), "version")));
        }
      }
    } catch (ExecutionException failed) {
      throw S3Client.causeOf(failed);
    } finally {
      thread.interrupt();
    }
  }

  private Optional<DataCipher> cipher(Optional<Path> data) throws IOException {
    if (key.isPresent()) {
      return Optional.of(
          new DataCipher(new RootKey(Map.of(), key.get(), Optional.empty()).require(() -> {})));
    }
    var server = LocalServer.find(data, System.getenv());
    if (server.isEmpty()) {
      return Optional.empty();
    }
    try {
      var config = ConfigFile.ofServer(Optional.empty(), Optional.empty());
      return Optional.of(
          new DataCipher(
              RootKey.of(System.getenv(), server.get().rootKey(), config.keyService())
                  .require(() -> {})));
    } catch (ConfigException invalid) {
      throw new IOException(invalid.getMessage(), invalid);
    }
  }
}
