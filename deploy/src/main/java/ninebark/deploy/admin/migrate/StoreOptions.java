package ninebark.deploy.admin.migrate;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import ninebark.deploy.admin.buckets.BucketPatterns;
import ninebark.deploy.admin.client.ChosenServer;
import ninebark.gateway.client.AwsKeys;
import ninebark.gateway.client.ClientKey;
import ninebark.gateway.client.S3Client;
import ninebark.gateway.client.StoreAddress;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options that name both stores and the buckets. */
final class StoreOptions {
  @Option(
      names = "--from",
      paramLabel = "URL",
      description = "Address of the old store, such as https://old.example:9000.")
  private Optional<URI> from = Optional.empty();

  @Option(
      names = "--from-profile",
      paramLabel = "NAME",
      description =
          "Profile of the AWS CLI with the access key of the old store (default: the variables"
              + " AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or the default profile).")
  private Optional<String> fromProfile = Optional.empty();

  @Option(
      names = "--endpoint",
      paramLabel = "URL",
      description = "Address of the new store's S3 endpoint (default: the server on this machine).")
  private Optional<String> endpoint = Optional.empty();

  @Option(
      names = "--data",
      paramLabel = "DIR",
      description = "Data folder of the new store's server, if several run on this machine.")
  private Optional<Path> data = Optional.empty();

  @Option(
      names = "--profile",
      paramLabel = "NAME",
      description =
          "Profile of the AWS CLI with an access key of the new store, instead of the root user's."
              + " It needs the right ninebark:ImportVersions.")
  private Optional<String> profile = Optional.empty();

  @Option(
      names = "--ca",
      paramLabel = "FILE",
      description =
          "Certificate of the authority that both stores' certificates must have, in PEM (default:"
              + " AWS_CA_BUNDLE, or the public authorities).")
  private Optional<Path> authorities = Optional.empty();

  @Mixin private BucketPatterns patterns = new BucketPatterns();

  @Option(
      names = "--parallel",
      paramLabel = "N",
      description = "Keys to work on at the same time (default: ${DEFAULT-VALUE}).")
  private int parallel = 32;

  int parallel() {
    return parallel;
  }

  /** Chooses the new store's server. The AWS CLI's variables are for the old store. */
  ChosenServer server(
      ChosenServer.Listener listener, Optional<String> address, Map<String, String> environment)
      throws IOException {
    var other = new HashMap<>(environment);
    other.remove(AwsKeys.ID);
    return new ChosenServer(listener, address, data, profile, other);
  }

  /** Returns the address of the old store. */
  URI oldEndpoint() throws IOException {
    return StoreAddress.endpoint(
        "--from", from.orElseThrow(() -> new IOException("expected --from with the old store")));
  }

  ClientKey oldKey(Map<String, String> environment) throws IOException {
    return AwsKeys.require(environment, fromProfile, "the old store", "--from-profile");
  }

  /** Returns the file with the certificates of the only accepted authorities. */
  Optional<Path> authorities() {
    return authorities;
  }

  S3Client openOld(Map<String, String> environment) throws IOException {
    return new S3Client(oldEndpoint(), oldKey(environment), authorities);
  }

  S3Client openNew(Map<String, String> environment) throws IOException {
    var server = server(ChosenServer.Listener.ENDPOINT, endpoint, environment);
    return new S3Client(
        StoreAddress.endpoint("--endpoint", server.address()), server.key(), authorities);
  }

  /** Returns true if {@code --buckets} has this name, and not only a pattern that matches it. */
  boolean isNamed(String bucket) {
    return patterns.isNamed(bucket);
  }

  /** Returns the names of the selected buckets of a store. */
  List<String> buckets(S3Client store) throws IOException, InterruptedException {
    var all =
        store.document("/").all("Buckets").stream()
            .flatMap(list -> list.all("Bucket").stream())
            .map(bucket -> bucket.required("Name"))
            .toList();
    var selected = patterns.select(all);
    if (selected.isEmpty()) {
      throw new IOException(
          "%s: found the buckets %s, expected one that matches %s"
              .formatted(store.endpoint(), all, patterns));
    }
    return selected;
  }
}
