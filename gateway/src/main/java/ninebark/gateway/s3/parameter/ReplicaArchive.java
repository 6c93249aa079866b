package ninebark.gateway.s3.parameter;

import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.protocol.archive.TarWriter;
import ninebark.gateway.protocol.digest.Checksums;
import ninebark.gateway.protocol.request.ReplicaHeader;
import ninebark.metadata.Checksum;
import ninebark.metadata.ObjectInfo;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.ObjectLock;
import ninebark.metadata.VersionId;

/**
 * Small versions and delete markers that one store sends to another in one request. It is an
 * archive that the target extracts. Threads: one.
 */
public final class ReplicaArchive {
  /** Most versions in an archive; the index commits as many together. */
  public static final int MAX_VERSIONS = 64;

  /** PAX records that begin with this are headers of the file's PUT. MinIO has defined them. */
  public static final String HEADER_RECORD = "minio.metadata.";

  /** The PAX record of a file that stands for a delete marker. */
  public static final String DELETE_MARKER = "ninebark.delete-marker";

  /** The headers of the request with this archive. */
  public static final Headers HEADERS =
      ReplicaHeader.VALUE.and(Headers.builder().add(ObjectMetadata.EXTRACT, "true").build());

  private final TarWriter tar = new TarWriter();
  private final List<Long> lengths = new ArrayList<>();

  /**
   * Adds an object with its metadata, tags, lock and checksum.
   *
   * @param more further headers of its PUT
   */
  public void add(ObjectInfo object, Headers more, byte[] content, Instant now) {
    var headers = identity(object.version(), object.lastModified());
    headers.add(ImportHeaders.ETAG, object.etag().value());
    for (var header : object.headers()) {
      if (!header.name().equals(ReplicationStatus.HEADER) && ObjectMetadata.canBeSent(header)) {
        headers.add(header.name(), Headers.text(header.value()));
      }
    }
    if (!object.tags().isEmpty()) {
      headers.add(ObjectTags.HEADER, ObjectTags.toHeader(object.tags()));
    }
    // A retention that has ended has no effect, and is refused.
    var lock = object.lock();
    var retention = lock.retention().filter(each -> each.until().isAfter(now));
    LockHeaders.addTo(headers, new ObjectLock(retention, lock.legalHold()));
    object.checksums().stream()
        .filter(each -> each.kind() == Checksum.Kind.FULL_OBJECT)
        .findFirst()
        .ifPresent(each -> headers.add(Checksums.header(each.algorithm()), each.value()));
    tar.add(object.key().value(), records(headers.build().and(more)), content);
    lengths.add(object.length());
  }

  /** Adds a delete marker. */
  public void addMarker(ObjectKey key, VersionId version, Instant lastModified) {
    var records = records(identity(version, lastModified).build());
    records.put(DELETE_MARKER, "true");
    tar.add(key.value(), records, new byte[0]);
    lengths.add(0L);
  }

  private static Headers.Builder identity(VersionId version, Instant lastModified) {
    return Headers.builder()
        .add(ImportHeaders.VERSION_ID, version.text())
        .add(ImportHeaders.LAST_MODIFIED, lastModified.toString());
  }

  private static Map<String, String> records(Headers headers) {
    var records = new LinkedHashMap<String, String>();
    for (int i = 0; i < headers.count(); i++) {
      records.put(HEADER_RECORD + headers.name(i), headers.value(i));
    }
    return records;
  }

  /** Returns the lengths of the added versions. */
  public List<Long> lengths() {
    return List.copyOf(lengths);
  }

  /** Returns the body of the request. */
  public byte[] finish() {
    return tar.finish();
  }
}
