package ninebark.gateway.s3.targets;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import ninebark.erasure.checksum.Sha256;
import ninebark.metadata.Grant;
import ninebark.metadata.Header;
import ninebark.metadata.ObjectInfo;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Query.VersionName;
import ninebark.metadata.Retention;
import ninebark.metadata.Tag;
import ninebark.metadata.Tombstone;
import ninebark.metadata.VersionState;
import ninebark.storagenode.record.RecordCodec;

/**
 * The messages by which a source compares a bucket with its target. The source first asks for
 * digests of key ranges, and then about the versions of ranges that differ. Pure.
 *
 * <pre>
 * "NBC" 1   magic and version
 * ...       a {@link Request} or a {@link Response}, by {@link RecordCodec}
 * 8 bytes   the beginning of the SHA-256 of all bytes before
 * </pre>
 */
public final class ComparisonFormat {
  /** The query of the request {@code POST /bucket?replication-compare}. */
  public static final String QUERY = "?replication-compare=";

  /** Most ranges, and most versions, in one request. */
  public static final int MAX_ENTRIES = 250;

  private static final byte[] MAGIC = "NBC\1".getBytes(StandardCharsets.US_ASCII);
  private static final RecordCodec<Request> REQUEST = RecordCodec.of(Request.class);
  private static final RecordCodec<Response> RESPONSE = RecordCodec.of(Response.class);
  private static final RecordCodec<Content> CONTENT = RecordCodec.of(Content.class);
  private static final RecordCodec<Attributes> ATTRIBUTES = RecordCodec.of(Attributes.class);

  private ComparisonFormat() {}

  /**
   * The terms on which both sites compute digests.
   *
   * @param cutoff later versions are left out, because they may still be on their way
   * @param began the start of the comparison. A retention that has ended by then is left out
   * @param hasAcls true if access control lists count
   */
  public record Terms(Instant cutoff, Instant began, boolean hasAcls) {
    /** A date that is so far ahead comes from a wrong clock, and not from a concurrent upload. */
    private static final Duration FAR_AHEAD = Duration.ofDays(7);

    public boolean include(VersionState version) {
      return !version.lastModified().isAfter(cutoff) || isFarAhead(version);
    }

    /** Returns true if the date of a version cannot show whether it is still on its way. */
    public boolean isFarAhead(VersionState version) {
      return version.lastModified().isAfter(began.plus(FAR_AHEAD));
    }

    /**
     * Returns the summary of a version. Hashes differ in each comparison, so no collision lasts.
     */
    public Summary summarize(VersionState version) {
      var object = version.object();
      var content =
          new Content(
              began,
              version.name(),
              version.lastModified(),
              object.map(info -> info.etag().value() + " " + info.length()));
      long hash = hash(CONTENT.encode(content));
      return new Summary(
          version.name(),
          version.lastModified(),
          hash,
          object.map(info -> hash(ATTRIBUTES.encode(attributes(hash, info)))).orElse(hash),
          object.map(info -> Header.changeTime(info.headers())).orElse(0L));
    }

    private Attributes attributes(long content, ObjectInfo info) {
      return new Attributes(
          content,
          Set.copyOf(info.tags()),
          hasAcls ? Set.copyOf(info.grants()) : Set.of(),
          info.lock().retention().filter(retention -> retention.until().isAfter(began)),
          info.lock().legalHold(),
          info.annotationCount());
    }
  }

  private record Content(
      Instant salt, VersionName name, Instant lastModified, Optional<String> bytes) {}

  private record Attributes(
      long content,
      Set<Tag> tags,
      Set<Grant> grants,
      Optional<Retention> retention,
      boolean legalHold,
      int annotationCount) {}

  /**
   * A version in few bytes.
   *
   * @param content hash of what never changes
   * @param all hash of that, with tags, ACL and lock. The digest of a range is the sum of these
   * @param changedMillis the last change of tags or ACL at this site; 0 if there was none
   */
  public record Summary(
      VersionName name, Instant lastModified, long content, long all, long changedMillis) {
    public static Summary of(Tombstone removed) {
      return new Summary(removed.name(), removed.lastModified(), 0, 0, 0);
    }
  }

  /**
   * @param after the first range begins behind this key; empty at the beginning of the bucket
   * @param ends the last key of each range, ascending; empty for the end of the bucket
   * @param versions those about which the target is asked, by key
   */
  public record Request(
      Terms terms,
      Optional<ObjectKey> after,
      List<Optional<ObjectKey>> ends,
      List<Summary> versions) {}

  /** The target's state of a version that the source has named. */
  public enum Answer {
    EQUAL,
    /** Tags, ACL, lock or the number of annotations differ. */
    OTHER_ATTRIBUTES,
    /** The same, but the tags and the ACL of the target are not older. */
    NEWER_ATTRIBUTES,
    /** It has the same id and time, but other bytes. */
    OTHER_CONTENT,
    /** It has the same id, but another time, so it is another object. */
    OTHER_TIME,
    MISSING,
    /** A lifecycle rule of the target has removed it. */
    EXPIRED,
    /** It was deleted at the target, which replicates its deletions. */
    DELETED,
    /** It differs, but the target has changed it, and that change may be on its way. */
    CHANGING
  }

  /**
   * @param started start of the target's process, by its clock
   * @param digests of the ranges; fewer if they have too many versions
   * @param answers one for each version
   */
  public record Response(Instant started, Instant now, List<Long> digests, List<Answer> answers) {}

  public static byte[] encode(Request request) {
    return seal(REQUEST.encode(request));
  }

  public static byte[] encode(Response response) {
    return seal(RESPONSE.encode(response));
  }

  public static Request decodeRequest(byte[] bytes) throws IOException {
    return REQUEST.decode(open(bytes));
  }

  public static Response decodeResponse(byte[] bytes) throws IOException {
    return RESPONSE.decode(open(bytes));
  }

  /** Returns true if a key is behind the end of a range. */
  public static boolean isBehind(ObjectKey key, Optional<ObjectKey> end) {
    return end.filter(last -> Arrays.compareUnsigned(key.utf8(), last.utf8()) > 0).isPresent();
  }

  private static byte[] seal(byte[] message) {
    var sealed = ByteBuffer.allocate(MAGIC.length + message.length + Long.BYTES);
    sealed.put(MAGIC).put(message);
    return sealed.putLong(hash(Arrays.copyOf(sealed.array(), sealed.position()))).array();
  }

  private static byte[] open(byte[] sealed) throws IOException {
    int end = sealed.length - Long.BYTES;
    if (end < MAGIC.length
        || !Arrays.equals(sealed, 0, MAGIC.length, MAGIC, 0, MAGIC.length)
        || hash(Arrays.copyOf(sealed, end)) != ByteBuffer.wrap(sealed).getLong(end)) {
      throw new IOException("comparison of sites: found a damaged message, expected version 1");
    }
    return Arrays.copyOfRange(sealed, MAGIC.length, end);
  }

  private static long hash(byte[] bytes) {
    return ByteBuffer.wrap(Sha256.start().digest(bytes)).getLong();
  }
}
