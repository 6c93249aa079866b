package ninebark.deploy.simulation;

import java.io.IOException;
import java.time.Instant;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.protocol.request.PastBucket;

/**
 * A client of a bucket with versions. Only it changes its key, so it knows which versions must be
 * there, and which may be. Threads: one.
 */
final class VersionKeeper {
  static final String BUCKET = "versions";

  /** Bucket to which all versions may be copied. */
  static final String REPLICA = "replica";

  /** Time after a request in which its version is certainly the current one. */
  private static final long MOMENT_MILLIS = 5;

  private static final int MAX_VERSIONS = 40;

  private static final Pattern VERSION =
      Pattern.compile(
          "<(Version|DeleteMarker)>.*?<VersionId>([^<]*)</VersionId>.*?</\\1>", Pattern.DOTALL);

  private static final Pattern TAG = Pattern.compile("<ETag>(?:&quot;|\")([^&\"]*)");

  /** A version that was stored with an acknowledgement. */
  private enum Fate {
    KEPT,
    PERHAPS_DELETED,
    DELETED
  }

  private record Version(long value, Fate fate) {}

  private final Clients clients;
  private final Clients.Session session;
  private final Clients.Place place;
  private final String path;
  private final Map<String, Version> versions = new LinkedHashMap<>();

  /** Versions that were current at some moments, if that is certain. */
  private final Map<Long, String> moments = new LinkedHashMap<>();

  /** The current version, and when it was stored. */
  private Optional<String> current = Optional.empty();

  private long storedMillis;

  /** Bodies of requests without a response, which may be there. */
  private final Set<Long> perhaps = new HashSet<>();

  VersionKeeper(Clients clients, Clients.Place place, String key) {
    this.clients = clients;
    this.place = place;
    this.session = clients.new Session(place);
    path = "/" + place.bucket() + "/" + key;
  }

  boolean isIn(Clients.Place other) {
    return place.equals(other);
  }

  private HttpConnection.Response send(String method, String query, byte[] body)
      throws IOException {
    return session.send(method, path, query, Headers.EMPTY, body);
  }

  /** Returns all versions that were stored with an acknowledgement. */
  Stream<String> stored() {
    return versions.keySet().stream();
  }

  private List<String> with(Fate fate) {
    return versions.entrySet().stream()
        .filter(version -> version.getValue().fate == fate)
        .map(Map.Entry::getKey)
        .toList();
  }

  /** Changes the key, or compares what is there with what must be. */
  void operate(int choice) throws IOException {
    var kept = with(Fate.KEPT);
    if (kept.size() < MAX_VERSIONS && choice % 4 < 2) {
      noteMoment();
      if (choice % 32 == 0) {
        restore(choice / 32);
      } else {
        put();
      }
    } else if (!kept.isEmpty() && choice % 4 == 2) {
      delete(kept.get(choice / 4 % kept.size()));
    } else {
      check();
    }
  }

  private void put() throws IOException {
    var body = clients.newBody();
    store(clients.lastValue(), Headers.EMPTY, body);
  }

  private void store(long value, Headers headers, byte[] body) throws IOException {
    current = Optional.empty();
    try {
      var stored = session.send("PUT", path, "", headers, body);
      var id = stored.headers().first("x-amz-version-id");
      current = id;
      storedMillis = clients.scheduler().trueMillis();
      versions.put(
          id.orElseThrow(() -> Clients.unexpected("PUT " + path, stored)),
          new Version(value, Fate.KEPT));
    } catch (IOException unknown) {
      perhaps.add(value);
      throw unknown;
    }
  }

  /** Remembers a moment at which the current version was certainly current. */
  private void noteMoment() {
    long moment = storedMillis + MOMENT_MILLIS;
    if (clients.clocksAreRight()
        && perhaps.isEmpty()
        && clients.scheduler().trueMillis() > moment + MOMENT_MILLIS) {
      current.ifPresent(id -> moments.put(moment, id));
    }
  }

  /** Reads the object as it was at a moment, and makes that its current version. */
  private void restore(int choice) throws IOException {
    var known =
        moments.entrySet().stream()
            .filter(moment -> versions.get(moment.getValue()).fate == Fate.KEPT)
            .toList();
    if (known.isEmpty()) {
      return;
    }
    var moment = known.get(choice % known.size());
    var past = new PastBucket(place.bucket(), Instant.ofEpochMilli(moment.getKey())).text();
    var source = "/" + past + path.substring(place.bucket().length() + 1);
    long value = versions.get(moment.getValue()).value;
    clients.checkBody(
        source, session.send("GET", source, "", Headers.EMPTY, new byte[0]), value, 0);
    store(value, Headers.builder().add("x-amz-copy-source", source).build(), new byte[0]);
  }

  private void delete(String id) throws IOException {
    long value = versions.get(id).value;
    versions.put(id, new Version(value, Fate.PERHAPS_DELETED));
    var deleted = send("DELETE", "versionId=" + id, new byte[0]);
    if (deleted.status() != 204) {
      throw Clients.unexpected("DELETE of a version of " + path, deleted);
    }
    versions.put(id, new Version(value, Fate.DELETED));
  }

  /** Returns the ETags of the versions in a bucket, by version. */
  static Map<String, String> list(Clients.Session session, String bucket, String prefix)
      throws IOException {
    var listing =
        session.send(
            "GET", "/" + bucket, "prefix=" + prefix + "&versions=", Headers.EMPTY, new byte[0]);
    if (listing.status() != 200 || listing.text().contains("<IsTruncated>true")) {
      throw Clients.unexpected("listing of versions", listing);
    }
    var listed = new TreeMap<String, String>();
    var entries = VERSION.matcher(listing.text());
    while (entries.find()) {
      var tag = TAG.matcher(entries.group());
      if (!tag.find()) {
        throw new Violation(bucket + ": a delete marker exists that no client has made");
      }
      listed.put(entries.group(2), tag.group(1));
    }
    return listed;
  }

  /** Lists the versions, and reads one of them. */
  void check() throws IOException {
    var listed = list(session, place.bucket(), path.substring(place.bucket().length() + 2));
    listed.forEach((id, tag) -> checkListed(id, clients.value(tag)));
    for (var id : with(Fate.KEPT)) {
      if (!listed.containsKey(id)) {
        throw new Violation(path + ": version " + id + " is missing");
      }
    }
    var kept = with(Fate.KEPT);
    if (!kept.isEmpty()) {
      var id = kept.getLast();
      clients.checkBody(
          path, send("GET", "versionId=" + id, new byte[0]), versions.get(id).value, 0);
    }
  }

  /** Reads all versions that must exist, through a session with any site. */
  void readAll(Clients.Session site) throws IOException {
    for (var id : with(Fate.KEPT)) {
      var response = site.send("GET", path, "versionId=" + id, Headers.EMPTY, new byte[0]);
      clients.checkBody(path, response, versions.get(id).value, 0);
    }
  }

  private void checkListed(String id, long value) {
    var version = versions.get(id);
    if (version == null ? !perhaps.contains(value) : version.value != value) {
      throw new Violation(path + ": version " + id + " has a body that was not its own");
    }
    if (version != null && version.fate == Fate.DELETED) {
      throw new Violation(path + ": the deleted version " + id + " is back");
    }
  }
}
