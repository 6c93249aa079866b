package ninebark.deploy.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * An S3 server in memory whose contents a test may change at will. It is as generous to an attacker
 * as the most generous real provider: any name is allowed, and a writer may date a version, as
 * MinIO's {@code x-minio-source-mtime} allows. It checks no signatures. Listings have short pages,
 * so that the versions of a name often span two of them. Threads: safe.
 */
final class HostileProvider implements AutoCloseable {
  private static final int PAGE_COUNT = 37;
  private static final Pattern RANGE = Pattern.compile("bytes=(\\d+)-(\\d*)");
  private static final Pattern RETAIN_UNTIL = Pattern.compile("<RetainUntilDate>([^<]*)<");

  static {
    // Otherwise each response waits 40 ms for a delayed acknowledgement.
    System.setProperty("sun.net.httpserver.nodelay", "true");
  }

  /**
   * A version of an object.
   *
   * @param bytes empty for a delete marker
   * @param isPlanted false if a store has uploaded it
   */
  record Version(
      String name,
      String id,
      Instant date,
      Optional<byte[]> bytes,
      Instant lockedUntil,
      boolean isPlanted) {
    Version withBytes(byte[] other) {
      return new Version(name, id, date, Optional.of(other), lockedUntil, isPlanted);
    }

    Version withLock(Instant until) {
      return new Version(name, id, date, bytes, until, isPlanted);
    }
  }

  /** The order of a listing: by name, and then the newest date first. */
  private static final Comparator<Version> ORDER =
      Comparator.comparing(Version::name)
          .thenComparing(Comparator.comparing(Version::date).thenComparing(Version::id).reversed());

  private record Response(int status, Map<String, String> headers, Optional<byte[]> body) {
    static Response xml(int status, String document) {
      return new Response(status, Map.of(), Optional.of(document.getBytes(UTF_8)));
    }

    static Response error(int status, String code) {
      return xml(status, "<Error><Code>" + code + "</Code></Error>");
    }
  }

  private final HttpServer server;
  private final InstantSource clock;
  private final Set<String> lockedBuckets;

  /** The versions of all buckets; their names begin with the bucket. */
  private final NavigableSet<Version> versions = new TreeSet<>(ORDER);

  /** Also the deleted versions, because a listing may continue behind one. */
  private final Map<String, Version> byId = new HashMap<>();

  private final List<String> uploads = new ArrayList<>();

  private boolean isReadOnly;

  /**
   * @param lockedBuckets the buckets with versioning and Object Lock; all others exist without
   */
  HostileProvider(InstantSource clock, Set<String> lockedBuckets) throws IOException {
    this.clock = clock;
    this.lockedBuckets = lockedBuckets;
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext("/", this::handle);
    server.start();
  }

  String url(String bucket) {
    return "http://127.0.0.1:" + server.getAddress().getPort() + "/" + bucket;
  }

  /** Returns the names that stores have uploaded, in that order. */
  synchronized List<String> uploads() {
    return List.copyOf(uploads);
  }

  synchronized void setReadOnly(boolean refusesChanges) {
    isReadOnly = refusesChanges;
  }

  synchronized List<Version> versions(String prefix) {
    return versions.stream().filter(version -> version.name.startsWith(prefix)).toList();
  }

  /** Adds a version, as a holder of the provider's access key can. */
  synchronized void plant(String name, Instant date, Optional<byte[]> bytes, Instant lockedUntil) {
    var _ = add(name, date, bytes, lockedUntil, true);
  }

  /** Removes a version despite its lock. */
  synchronized void remove(Version version) {
    versions.remove(version);
  }

  /** Adds a version again, or changes it despite its lock. */
  synchronized void replace(Version version) {
    versions.remove(version);
    versions.add(version);
  }

  private Version add(
      String name, Instant date, Optional<byte[]> bytes, Instant lockedUntil, boolean isPlanted) {
    var version =
        new Version(name, "v%08d".formatted(byId.size()), date, bytes, lockedUntil, isPlanted);
    if (!isLocked(name)) {
      versions.removeIf(old -> old.name.equals(name));
    }
    versions.add(version);
    byId.put(version.id, version);
    return version;
  }

  private boolean isLocked(String path) {
    return lockedBuckets.contains(path.split("/", -1)[0]);
  }

  private void handle(HttpExchange exchange) throws IOException {
    try (exchange) {
      var response = respond(exchange, exchange.getRequestBody().readAllBytes());
      response.headers.forEach(exchange.getResponseHeaders()::add);
      var body =
          response.body.filter(
              bytes -> bytes.length > 0 && !exchange.getRequestMethod().equals("HEAD"));
      exchange.sendResponseHeaders(response.status, body.map(bytes -> bytes.length).orElse(-1));
      if (body.isPresent()) {
        exchange.getResponseBody().write(body.get());
      }
    }
  }

  private synchronized Response respond(HttpExchange exchange, byte[] body) {
    var query = new HashMap<String, String>();
    for (var pair :
        Objects.requireNonNullElse(exchange.getRequestURI().getRawQuery(), "").split("&", -1)) {
      var parts = pair.split("=", 2);
      query.put(parts[0], parts.length == 2 ? URLDecoder.decode(parts[1], UTF_8) : "");
    }
    var method = exchange.getRequestMethod();
    var name = exchange.getRequestURI().getPath().substring(1);
    if (isReadOnly && !method.equals("GET") && !method.equals("HEAD")) {
      return Response.error(403, "AccessDenied");
    }
    if (!name.contains("/")) {
      return respondForBucket(name, query);
    }
    Function<String, Optional<String>> header =
        key -> Optional.ofNullable(exchange.getRequestHeaders().getFirst(key));
    var id = Optional.ofNullable(query.get("versionId"));
    var found =
        versions.stream()
            .filter(
                version -> version.name.equals(name) && id.stream().allMatch(version.id::equals))
            .findFirst();
    if (method.equals("DELETE")) {
      return delete(name, id.isPresent(), found);
    }
    var object = found.filter(version -> version.bytes.isPresent());
    if (method.equals("PUT") && !query.containsKey("retention")) {
      if (object.isPresent() && header.apply("if-none-match").isPresent()) {
        return Response.error(412, "PreconditionFailed");
      }
      var until =
          header
              .apply("x-amz-object-lock-retain-until-date")
              .map(Instant::parse)
              .orElse(Instant.EPOCH);
      uploads.add(name);
      return new Response(
          200,
          headers(add(name, clock.instant(), Optional.of(body), until, false)),
          Optional.empty());
    }
    if (object.isEmpty()) {
      return found.isPresent() && id.isPresent()
          ? Response.error(405, "MethodNotAllowed")
          : Response.error(404, "NoSuchKey");
    }
    return query.containsKey("retention")
        ? retention(object.get(), body)
        : read(object.get(), header.apply("range"));
  }

  private Map<String, String> headers(Version version) {
    return isLocked(version.name) ? Map.of("x-amz-version-id", version.id) : Map.of();
  }

  private Response delete(String name, boolean hasId, Optional<Version> found) {
    if (isLocked(name) && !hasId) {
      var _ = add(name, clock.instant(), Optional.empty(), Instant.EPOCH, false);
    } else if (found.filter(version -> version.lockedUntil.isAfter(clock.instant())).isPresent()) {
      return Response.error(403, "AccessDenied");
    } else {
      found.ifPresent(versions::remove);
    }
    return Response.xml(204, "");
  }

  private Response retention(Version object, byte[] body) {
    var wanted = RETAIN_UNTIL.matcher(new String(body, UTF_8));
    if (!wanted.find()) {
      return Response.xml(
          200,
          "<Retention><Mode>COMPLIANCE</Mode><RetainUntilDate>"
              + object.lockedUntil
              + "</RetainUntilDate></Retention>");
    }
    var until = Instant.parse(wanted.group(1));
    if (until.isBefore(object.lockedUntil)) {
      return Response.error(403, "AccessDenied");
    }
    replace(object.withLock(until));
    return Response.xml(200, "");
  }

  private Response read(Version object, Optional<String> range) {
    var bytes = object.bytes.orElseThrow();
    var parsed = range.map(RANGE::matcher).filter(Matcher::matches);
    if (parsed.isEmpty()) {
      return new Response(200, headers(object), object.bytes);
    }
    long from = Long.parseLong(parsed.get().group(1));
    if (from >= bytes.length) {
      return Response.error(416, "InvalidRange");
    }
    var last = parsed.get().group(2);
    long end = last.isEmpty() ? bytes.length : Math.min(bytes.length, Long.parseLong(last) + 1);
    return new Response(
        206, headers(object), Optional.of(Arrays.copyOfRange(bytes, (int) from, (int) end)));
  }

  private Response respondForBucket(String bucket, Map<String, String> query) {
    if (query.containsKey("versioning")) {
      return Response.xml(
          200,
          "<VersioningConfiguration>%s</VersioningConfiguration>"
              .formatted(isLocked(bucket) ? "<Status>Enabled</Status>" : ""));
    }
    if (query.containsKey("object-lock")) {
      return isLocked(bucket)
          ? Response.xml(
              200,
              "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled></ObjectLockConfiguration>")
          : Response.error(404, "ObjectLockConfigurationNotFoundError");
    }
    return Response.xml(200, list(bucket + "/", query));
  }

  private String list(String folder, Map<String, String> query) {
    boolean hasVersions = query.containsKey("versions");
    boolean isEncoded = query.containsKey("encoding-type");
    var afterId =
        query.getOrDefault("version-id-marker", query.getOrDefault("continuation-token", ""));
    var afterKey = folder + query.getOrDefault("key-marker", query.getOrDefault("start-after", ""));
    var latest = new HashMap<String, Version>();
    versions.forEach(version -> latest.putIfAbsent(version.name, version));
    var rest =
        versions(folder + query.getOrDefault("prefix", "")).stream()
            .filter(each ->
                afterId.isEmpty()
                    ? each.name.compareTo(afterKey) > 0
                    : ORDER.compare(each, byId.get(afterId)) > 0)
            .filter(each ->
                hasVersions || (each.equals(latest.get(each.name)) && each.bytes.isPresent()))
            .toList();
    var page = rest.stream().limit(PAGE_COUNT).toList();
    Function<Version, String> key =
        version -> escape(version.name.substring(folder.length()), isEncoded);
    var xml = new StringBuilder("<IsTruncated>" + (rest.size() > page.size()) + "</IsTruncated>");
    xml.append(isEncoded ? "<EncodingType>url</EncodingType>" : "");
    if (rest.size() > page.size()) {
      xml.append(
          hasVersions
              ? "<NextKeyMarker>%s</NextKeyMarker><NextVersionIdMarker>%s</NextVersionIdMarker>"
                  .formatted(key.apply(page.getLast()), page.getLast().id)
              : "<NextContinuationToken>%s</NextContinuationToken>".formatted(page.getLast().id));
    }
    for (var each : page) {
      xml.append(
          "<%1$s><Key>%2$s</Key><LastModified>%3$s</LastModified>%4$s%5$s</%1$s>"
              .formatted(
                  hasVersions ? (each.bytes.isPresent() ? "Version" : "DeleteMarker") : "Contents",
                  key.apply(each),
                  each.date,
                  each.bytes.map(bytes -> "<Size>" + bytes.length + "</Size>").orElse(""),
                  hasVersions
                      ? "<VersionId>%s</VersionId><IsLatest>%s</IsLatest>"
                          .formatted(each.id, each.equals(latest.get(each.name)))
                      : ""));
    }
    return "<%1$s>%2$s</%1$s>"
        .formatted(hasVersions ? "ListVersionsResult" : "ListBucketResult", xml);
  }

  /** Like S3, this writes control characters as references, which XML 1.0 does not allow. */
  private static String escape(String key, boolean isEncoded) {
    return isEncoded
        ? URLEncoder.encode(key, UTF_8).replace("%2F", "/")
        : key.codePoints()
            .mapToObj(point ->
                point < ' ' || point == '<' || point == '&'
                    ? "&#" + point + ";"
                    : Character.toString(point))
            .collect(Collectors.joining());
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
