package ninebark.deploy;

import static ninebark.deploy.TestStore.ROOT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.URI;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import ninebark.gateway.client.ClientKey;
import ninebark.gateway.client.S3Client;
import ninebark.gateway.http.message.Headers;
import tools.jackson.databind.json.JsonMapper;

/**
 * Everything that clients could read of a store when it became part of a {@link ReleaseSample}.
 *
 * @param versions the {@link BucketFacts} of the bucket with all kinds of versions
 * @param responses by their {@link TextRequests}
 * @param completion the request that completes an open multipart upload
 */
record SampleContents(
    Map<String, Map<String, String>> versions,
    Map<String, String> responses,
    String completion,
    String userAccessKey,
    String userSecretKey) {
  static final String KINDS = "kinds";
  static final String PART = "part of an open upload ".repeat(1_000);

  static SampleContents read(Path file) {
    return JsonMapper.shared().readValue(file, SampleContents.class);
  }

  void write(Path file) {
    JsonMapper.shared().writerWithDefaultPrettyPrinter().writeValue(file, this);
  }

  static Map<String, Map<String, String>> versionsAt(URI store) throws Exception {
    var versions = new TreeMap<String, Map<String, String>>();
    try (var client = new S3Client(store, ROOT, Optional.empty())) {
      BucketFacts.of(client, KINDS)
          .versions()
          .forEach((place, facts) -> versions.put(place.key() + " #" + place.age(), facts));
    }
    return versions;
  }

  /** Requires that a store shows the same. A later release may show more facts of a version. */
  void assertAt(URI store) throws Exception {
    var found = versionsAt(store);
    assertThat(found).containsOnlyKeys(versions.keySet());
    versions.forEach(
        (name, facts) -> assertThat(found.get(name)).as(name).containsAllEntriesOf(facts));
    new TextRequests(store)
        .sendAll(responses.keySet().stream())
        .forEach(
            (request, response) ->
                assertThat(response).as(request).isEqualTo(responses.get(request)));
    var key = new ClientKey(userAccessKey, userSecretKey, Optional.empty());
    try (var user = new S3Client(store, key, Optional.empty())) {
      assertThat(user.document("/plain").all("Contents")).isNotEmpty();
      assertThatThrownBy(() -> user.send("DELETE", "/plain/small", Headers.EMPTY, new byte[0]))
          .hasMessageContaining("AccessDenied");
    }
  }

  /** Completes the open upload, and reads and deletes its object. */
  void assertWritableAt(URI store) throws Exception {
    var read = "GET /plain/open";
    assertThat(new TextRequests(store).sendAll(Stream.of(completion, read, "DELETE /plain/open")))
        .containsEntry(read, PART);
  }
}
