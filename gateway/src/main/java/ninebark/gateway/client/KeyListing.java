package ninebark.gateway.client;

import java.io.IOException;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import ninebark.gateway.http.message.PercentCoding;
import ninebark.gateway.http.xml.XmlElement;

/**
 * Reads all versions of a bucket key by key, and requests each page before it is needed. Threads:
 * one.
 */
public final class KeyListing {
  /** The versions of one key are held together, and a store can list any number of them. */
  private static final long MAX_KEY_BYTES = Runtime.getRuntime().maxMemory() / 4;

  /** Memory of a listed version without its texts. */
  private static final int VERSION_BYTES = 200;

  private final S3Client store;
  private final String bucket;
  private final String prefix;
  private final boolean withVersions;

  private FutureTask<Page> next;
  private List<ListedVersion> page = List.of();
  private int at;

  private record Page(List<ListedVersion> versions, Optional<String> resumeAfter) {}

  /**
   * @param withVersions false for stores that only list current objects
   */
  public KeyListing(S3Client store, String bucket, boolean withVersions) {
    this(store, bucket, "", withVersions);
  }

  /**
   * @param prefix the beginning of the listed keys
   * @param withVersions false for stores that only list current objects
   */
  public KeyListing(S3Client store, String bucket, String prefix, boolean withVersions) {
    this(store, bucket, prefix, withVersions, "");
  }

  /**
   * @param prefix the beginning of the listed keys
   * @param withVersions false for stores that only list current objects
   * @param after the key behind which the listing begins; empty for all keys
   */
  public KeyListing(
      S3Client store, String bucket, String prefix, boolean withVersions, String after) {
    this.store = store;
    this.bucket = bucket;
    this.prefix = prefix.isEmpty() ? "" : "&prefix=" + PercentCoding.encode(prefix);
    this.withVersions = withVersions;
    var parameter = withVersions ? "&key-marker=" : "&start-after=";
    next = request(after.isEmpty() ? "" : parameter + PercentCoding.encode(after));
  }

  /** Returns all versions of the next key, newest first; empty at the end. */
  public List<ListedVersion> nextKey() throws IOException, InterruptedException {
    var versions = new ArrayList<ListedVersion>(1);
    long bytes = 0;
    while (hasMore()) {
      var version = page.get(at);
      if (!versions.isEmpty() && !versions.getFirst().key().equals(version.key())) {
        break;
      }
      bytes +=
          VERSION_BYTES
              + version.key().length()
              + version.id().length()
              + version.etag().length()
              + version.storageClass().length();
      if (bytes > MAX_KEY_BYTES) {
        throw new IOException(
            "%s, bucket %s: found more than %d versions of one key, which need more memory than this process has"
                .formatted(store.endpoint(), bucket, versions.size()));
      }
      versions.add(version);
      at++;
    }
    return versions;
  }

  private boolean hasMore() throws IOException, InterruptedException {
    while (at == page.size()) {
      if (next == null) {
        return false;
      }
      try {
        var read = next.get();
        page = read.versions();
        at = 0;
        next = read.resumeAfter().map(this::request).orElse(null);
      } catch (ExecutionException failed) {
        throw S3Client.causeOf(failed);
      }
    }
    return true;
  }

  private FutureTask<Page> request(String position) {
    var task = new FutureTask<>(() -> read(position));
    Thread.ofVirtual().name("list-" + bucket).start(task);
    return task;
  }

  private Page read(String position) throws IOException, InterruptedException {
    var kind = withVersions ? "versions=" : "list-type=2";
    var target = "/" + bucket + "?" + kind + "&encoding-type=url&max-keys=1000" + prefix + position;
    var document = store.document(target);
    var versions = new ArrayList<ListedVersion>(document.children().size());
    for (var element : document.children()) {
      switch (element.name()) {
        case "Version", "Contents" -> versions.add(version(element, false));
        case "DeleteMarker" -> versions.add(version(element, true));
        default -> {}
      }
    }
    if (!document.optional("IsTruncated").orElse("false").equals("true")) {
      return new Page(versions, Optional.empty());
    }
    return new Page(
        versions,
        Optional.of(
            withVersions
                ? "&key-marker="
                    + PercentCoding.encode(decode(document.required("NextKeyMarker")))
                    + document
                        .optional("NextVersionIdMarker")
                        .filter(id -> !id.isEmpty())
                        .map(id -> "&version-id-marker=" + PercentCoding.encode(id))
                        .orElse("")
                : "&continuation-token="
                    + PercentCoding.encode(document.required("NextContinuationToken"))));
  }

  private ListedVersion version(XmlElement element, boolean isMarker) throws IOException {
    var time = element.required("LastModified");
    try {
      return new ListedVersion(
          decode(element.required("Key")),
          element.optional("VersionId").filter(id -> !id.isEmpty()).orElse(ListedVersion.NO_ID),
          isMarker,
          isMarker ? "" : element.required("ETag").replace("\"", ""),
          isMarker ? 0 : Long.parseLong(element.required("Size")),
          Instant.parse(time),
          element.optional("StorageClass").orElse(""));
    } catch (DateTimeParseException | NumberFormatException invalid) {
      throw new IOException(
          "%s, bucket %s: found an invalid entry in the listing"
              .formatted(store.endpoint(), bucket),
          invalid);
    }
  }

  private static String decode(String text) throws IOException {
    return PercentCoding.decodeQuery(text)
        .orElseThrow(() -> new IOException("found an invalid key in a listing: " + text));
  }
}
