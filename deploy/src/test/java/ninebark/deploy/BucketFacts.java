package ninebark.deploy;

import java.io.IOException;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import ninebark.gateway.client.KeyListing;
import ninebark.gateway.client.ListedVersion;
import ninebark.gateway.client.S3Client;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.PercentCoding;
import ninebark.gateway.remote.copy.SourceBucket;
import ninebark.gateway.remote.copy.VersionCopier;

/**
 * Everything that S3 shows of the versions of a bucket with {@link KindsOfVersions}.
 *
 * @param versions the facts of each version, by their names
 */
record BucketFacts(Map<Place, Map<String, String>> versions) {
  /** The fact in which a version differs that only one side has. */
  static final String EVERYTHING = "everything";

  /** Headers that describe the response or the bucket's rules, and not the version. */
  private static final Set<String> IGNORED =
      Set.of(
          "date", "x-amz-request-id", "x-amz-id-2", "x-amz-replication-status", "x-amz-expiration");

  /** Finds the name of an annotation, and what follows its time. */
  private static final Pattern ANNOTATION =
      Pattern.compile(
          "<AnnotationName>(.*?)</AnnotationName>.*?</LastModified>(.*?)</AnnotationEntry>");

  /**
   * @param age 0 for the newest version of the key
   */
  record Place(String key, int age) {}

  /**
   * @param kind a row of {@link KindsOfVersions}
   */
  record Difference(String kind, String fact, String details) {}

  /** Returns all versions, the newest of each key first. */
  static List<ListedVersion> list(S3Client store, String bucket)
      throws IOException, InterruptedException {
    var all = new ArrayList<ListedVersion>();
    var listing = new KeyListing(store, bucket, true);
    for (var key = listing.nextKey(); !key.isEmpty(); key = listing.nextKey()) {
      all.addAll(key);
    }
    return all;
  }

  static BucketFacts of(S3Client store, String bucket) throws IOException, InterruptedException {
    var versions = new HashMap<Place, Map<String, String>>();
    var counts = new HashMap<String, Integer>();
    for (var version : list(store, bucket)) {
      var facts = new TreeMap<String, String>();
      facts.put("version id", version.id());
      facts.put("time", version.lastModified().toString());
      facts.put("delete marker", Boolean.toString(version.isMarker()));
      if (!version.isMarker()) {
        addObject(store, bucket, version, facts);
      }
      versions.put(
          new Place(version.key(), counts.merge(version.key(), 1, Integer::sum) - 1), facts);
    }
    return new BucketFacts(versions);
  }

  private static void addObject(
      S3Client store, String bucket, ListedVersion version, Map<String, String> facts)
      throws IOException, InterruptedException {
    var target = S3Client.path(bucket, version.key()) + "?versionId=" + version.id();
    var key =
        KindsOfVersions.kindOf(version.key()).equals(KindsOfVersions.CUSTOMER_KEY)
                && version.bytes() > 100
            ? KindsOfVersions.WITH_CUSTOMER_KEY
            : Headers.EMPTY;
    var withChecksums = key.and(KindsOfVersions.headers("x-amz-checksum-mode", "ENABLED"));
    var head = store.send("HEAD", target, withChecksums, BodyHandlers.discarding());
    new TreeMap<>(head.headers().map())
        .forEach(
            (name, values) -> {
              if (!IGNORED.contains(name)) {
                facts.merge(factOf(name), name + values, String::concat);
              }
            });
    facts.put("bytes", Bodies.sha256(read(store, target, key)));
    facts.put("tags", VersionCopier.tags(store, new SourceBucket(bucket, true, ""), version, head));
    facts.put("ACL", text(read(store, target + "&acl=", Headers.EMPTY)));
    var parts = key.and(KindsOfVersions.headers("x-amz-object-attributes", "ObjectParts"));
    facts.put("parts", text(read(store, target + "&attributes=", parts)));
    // The list repeats the key, whose control characters the XML parser refuses.
    var annotations = text(read(store, target + "&annotation=", Headers.EMPTY));
    for (var entry : ANNOTATION.matcher(annotations).results().toList()) {
      var name = PercentCoding.encode(entry.group(1));
      var content = read(store, target + "&annotation=&annotationName=" + name, Headers.EMPTY);
      facts.merge("annotations", name + entry.group(2) + Bodies.sha256(content), String::concat);
    }
  }

  private static String factOf(String header) {
    return switch (header) {
      case "x-amz-version-id" -> "version id";
      case "last-modified" -> "time";
      case "x-amz-storage-class" -> "class";
      case "x-amz-restore" -> "restore";
      case String name when name.startsWith("x-amz-checksum-") -> "checksum";
      case String name when name.startsWith("x-amz-object-lock-") -> "lock";
      case String name when name.startsWith("x-amz-server-side-encryption") -> "encryption";
      default -> header;
    };
  }

  /** Returns the body of a response, or the code of an error for an archived object. */
  private static byte[] read(S3Client store, String target, Headers headers)
      throws IOException, InterruptedException {
    try {
      return store.send("GET", target, headers, BodyHandlers.ofByteArray()).body();
    } catch (S3Client.RequestRefusedException refused) {
      if (!refused.code().equals("InvalidObjectState")) {
        throw refused;
      }
      return refused.code().getBytes(StandardCharsets.UTF_8);
    }
  }

  private static String text(byte[] document) {
    return new String(document, StandardCharsets.UTF_8);
  }

  /** Returns only the newest version of each key. */
  BucketFacts current() {
    return new BucketFacts(
        versions.entrySet().stream()
            .filter(each -> each.getKey().age() == 0)
            .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue)));
  }

  /** Returns what a copy has changed. */
  List<Difference> differences(BucketFacts copy) {
    var found = new ArrayList<Difference>();
    for (var place : union(versions.keySet(), copy.versions.keySet())) {
      var kind = KindsOfVersions.kindOf(place.key());
      var before = versions.getOrDefault(place, Map.of());
      var after = copy.versions.getOrDefault(place, Map.of());
      if (before.isEmpty() || after.isEmpty()) {
        found.add(new Difference(kind, EVERYTHING, place.toString()));
        continue;
      }
      for (var fact : union(before.keySet(), after.keySet())) {
        var was = before.getOrDefault(fact, "");
        var is = after.getOrDefault(fact, "");
        if (!was.equals(is)) {
          found.add(new Difference(kind, fact, "%s: was %s, is %s".formatted(place, was, is)));
        }
      }
    }
    return found;
  }

  private static <T> Set<T> union(Set<T> one, Set<T> other) {
    var all = new HashSet<>(one);
    all.addAll(other);
    return all;
  }
}
