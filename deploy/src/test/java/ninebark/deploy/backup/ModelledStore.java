package ninebark.deploy.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import ninebark.deploy.backup.RestoreModel.Body;
import ninebark.deploy.backup.RestoreModel.State;
import ninebark.deploy.backup.RestoreModel.Version;
import ninebark.deploy.fixture.CommandOutput;
import ninebark.deploy.fixture.TestStore;
import ninebark.erasure.checksum.Sha256;
import ninebark.gateway.client.S3Client;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.xml.XmlElement;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.fixture.Splitter;

/**
 * A running store as the model test sees it: through S3 and the command line only, so that the same
 * test runs against other releases. Threads: one.
 */
final class ModelledStore implements AutoCloseable {
  static final List<String> BUCKETS = List.of("plain", "versioned", "locked");

  /** The buckets' rules are checked every 0.4 s with days of this length. */
  static final Duration DAY = Duration.ofMinutes(10);

  /** Each disk adds to the time of a start. */
  private static final String FEW_DISKS = "topology: {az-count: 3, disks-per-az-count: 1}";

  private static final List<String> COMPARED_HEADERS =
      List.of(
          "x-amz-meta-step",
          "x-amz-object-lock-legal-hold",
          "x-amz-object-lock-mode",
          "x-amz-object-lock-retain-until-date");

  final Path data;
  private final TestStore store;
  private final S3Client s3;

  /** The bytes and attributes of an object that a listing does not show. */
  record Facts(Body body, String attributes) {}

  /** Finds the facts of a version. */
  interface FactSource {
    Facts of(String name, String id) throws Exception;
  }

  /**
   * @param environment variables besides the root credentials
   */
  ModelledStore(Path data, Map<String, String> environment, InstantSource clock) throws Exception {
    this.data = data;
    var variables = new HashMap<>(TestStore.KEYS);
    variables.putAll(environment);
    var tls = Files.createTempDirectory(data.getParent().getParent(), "tls");
    var yaml =
        "lifecycle: {day-length: %d s}\n%s"
            .formatted(DAY.toSeconds(), Splitter.IS_REQUESTED ? TestStore.https(tls) : FEW_DISKS);
    store = TestStore.start(data, yaml, variables, clock);
    // A listener with HTTPS redirects this client.
    s3 = new S3Client(store.endpoint(), TestStore.ROOT, Optional.empty());
  }

  /** Runs a command for this store, and returns its exit code and its output. */
  String run(Object command, String... arguments) {
    return CommandOutput.withExitCode(
        command, Stream.concat(Stream.of(arguments), Stream.of("--data", "" + data)).toList());
  }

  void succeed(Object command, String... arguments) {
    assertThat(run(command, arguments)).as(String.join(" ", arguments)).startsWith("0 ");
  }

  /**
   * Sends a request.
   *
   * @param name of a bucket, or {@code bucket/key}
   * @param headers names and values in turn
   */
  S3Client.Response<byte[]> send(
      String method, String name, String query, byte[] body, String... headers) throws Exception {
    var all = Headers.builder();
    for (int at = 0; at < headers.length; at += 2) {
      all.add(headers[at], headers[at + 1]);
    }
    var target = path(name) + (query.isEmpty() ? "" : "?" + query);
    if (body.length == 0) {
      return s3.send(method, target, all.build(), BodyHandlers.ofByteArray());
    }
    all.add(
        "content-md5",
        Base64.getEncoder().encodeToString(MessageDigest.getInstance("MD5").digest(body)));
    return s3.send(
        method,
        target,
        all.build(),
        () -> BodyPublishers.ofByteArray(body),
        BodyHandlers.ofByteArray());
  }

  XmlElement document(String method, String name, String query, String body, String... headers)
      throws Exception {
    return s3.parse(name, send(method, name, query, body.getBytes(UTF_8), headers).body());
  }

  static String path(String name) {
    var parts = name.split("/", 2);
    return parts.length == 1 ? "/" + name : S3Client.path(parts[0], parts[1]);
  }

  /** Packs all objects of the class STANDARD, and returns the number of those that have moved. */
  int reencode() throws Exception {
    return store.reencode("STANDARD").get("reencodedVersions").asInt();
  }

  String createKmsKey() {
    return store.createKmsKey();
  }

  /** Splits the index at a key, if this store is a cluster. */
  void split(String bucket, String key) throws IOException {
    if (store.cluster().isPresent()) {
      var _ = store.cluster().get().split(bucket, new ObjectKey(key));
    }
  }

  /** Lists all versions, and adds these users. */
  State state(FactSource source, Collection<String> users) throws Exception {
    var byName = new TreeMap<String, List<Version>>();
    var buckets =
        s3.document("/").child("Buckets").orElseThrow().all("Bucket").stream()
            .map(bucket -> bucket.required("Name"));
    for (var bucket : buckets.toList()) {
      var listing = document("GET", bucket, "versions=", "");
      assertThat(listing.required("IsTruncated")).isEqualTo("false");
      for (var entry : listing.children()) {
        if (entry.name().equals("Version") || entry.name().equals("DeleteMarker")) {
          var name = bucket + "/" + entry.required("Key");
          var id = entry.required("VersionId");
          var facts =
              entry.name().equals("Version")
                  ? Optional.of(source.of(name, id))
                  : Optional.<Facts>empty();
          byName
              .computeIfAbsent(name, _ -> new ArrayList<>())
              .add(
                  new Version(
                      id + " " + entry.required("LastModified"),
                      facts.map(Facts::body),
                      facts
                          .map(found -> entry.required("StorageClass") + " " + found.attributes)
                          .orElse("")));
        }
      }
    }
    users.forEach(user -> byName.put(user, List.of(new Version(user, Optional.empty(), ""))));
    return new State(byName);
  }

  /** Downloads a version. */
  Facts read(String name, String id) throws Exception {
    var object = send("GET", name, "versionId=" + id, new byte[0]);
    var tags = send("GET", name, "tagging=&versionId=" + id, new byte[0]).body();
    return new Facts(
        body(object.body()),
        COMPARED_HEADERS.stream().map(header -> object.header(header).orElse("-")).toList()
            + new String(tags, UTF_8).replaceAll("(?:\\s*<[^>]*>)+", " "));
  }

  static Body body(byte[] bytes) {
    return new Body(Sha256.hex(bytes).substring(0, 16), bytes.length);
  }

  @Override
  public void close() {
    s3.close();
    store.close();
  }
}
