package ninebark.deploy.admin.migrate;

import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import ninebark.deploy.admin.client.AdminClient;
import ninebark.deploy.admin.client.ChosenServer;
import ninebark.gateway.remote.copy.SourceBucket;
import ninebark.gateway.s3.origin.Origins;
import ninebark.gateway.services.admin.AdminJson;
import picocli.CommandLine.Option;

/**
 * The options with which the new store starts reading from the old one, and finishes migrations.
 */
final class ReadThroughOptions {
  /** Removing the delete markers of a bucket can take long. */
  private static final Duration TIMEOUT = Duration.ofMinutes(10);

  @Option(
      names = "--admin",
      paramLabel = "HOST:PORT",
      description =
          "Admin address of the new store, for --read-through and 'finish' (default: the server on"
              + " this machine).")
  private Optional<String> address = Optional.empty();

  private AdminClient client(StoreOptions stores, Map<String, String> environment)
      throws IOException {
    var server = stores.server(ChosenServer.Listener.ADMIN, address, environment);
    return new AdminClient(server.address(), stores.authorities(), server::key);
  }

  /** Lets the new store read from these buckets what it does not have. */
  void start(List<SourceBucket> buckets, StoreOptions stores, Map<String, String> environment)
      throws IOException, InterruptedException {
    var versioned = buckets.stream().filter(SourceBucket::hasVersions).findFirst();
    if (versioned.isPresent()) {
      throw new IOException(
          ("bucket %s: has versioning, which --read-through does not support; copy it before"
                  + " applications move, and select the others with --buckets")
              .formatted(versioned.get().name()));
    }
    var key = stores.oldKey(environment);
    if (key.sessionToken().isPresent()) {
      throw new IOException(
          "found a temporary access key of the old store, expected a permanent one");
    }
    var authorities =
        stores.authorities().isPresent() ? Files.readString(stores.authorities().get()) : "";
    for (var bucket : buckets) {
      var origin =
          new Origins.Address(
              stores.oldEndpoint(), bucket.name(), key.accessKeyId(), key.secret(), authorities);
      var _ =
          client(stores, environment)
              .sendSecrets(
                  OriginEndpoints.SET,
                  Map.of(OriginEndpoints.BUCKET, bucket.name()),
                  AdminJson.write(origin),
                  TIMEOUT);
    }
  }

  /** Finishes the migration of a bucket. */
  void finish(String bucket, StoreOptions stores, Map<String, String> environment)
      throws IOException, InterruptedException {
    var _ =
        client(stores, environment)
            .send(OriginEndpoints.REMOVE, Map.of(OriginEndpoints.BUCKET, bucket), "", TIMEOUT);
  }
}
