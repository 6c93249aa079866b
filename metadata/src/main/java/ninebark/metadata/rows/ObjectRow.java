package ninebark.metadata.rows;

import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import ninebark.metadata.AccessHistory;
import ninebark.metadata.AccessTier;
import ninebark.metadata.AccountId;
import ninebark.metadata.Checksum;
import ninebark.metadata.ETag;
import ninebark.metadata.Grant;
import ninebark.metadata.Header;
import ninebark.metadata.Listing;
import ninebark.metadata.ObjectInfo;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.ObjectLock;
import ninebark.metadata.ReplicationMark;
import ninebark.metadata.Restore;
import ninebark.metadata.Tag;
import ninebark.metadata.VersionId;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;

/**
 * Metadata of one version of an object.
 *
 * <pre>
 * kind 'O', version 1: a map, fields in this order, so that a listing can stop at "n"
 *   "e" ETag            "l" length in bytes     "t" last modified, milliseconds since 1970
 *   "s" storage class   "o" owner               "c" checksums, if any
 *   "v" [number, milliseconds] of a version, [number, id] of one with an id of another store, or the
 *       number of a null version that is not 0
 *   "n" content number if inline, [content number] if striped, [content id, count] if of parts
 *   "h" headers, if any   "w" tags, if any   "g" grants, if any   "y" lock, if any
 *   "a" [annotation set, count], if any   "r" [ready, expires] of a restore in milliseconds, if any
 *   "u" [tier, last access in milliseconds, count] of the access history, if any
 * </pre>
 */
public record ObjectRow(Summary summary, Place place, Attributes attributes) {
  private static final String WHAT = "object";
  private static final char KIND = 'O';

  /**
   * The fields that a listing of versions needs.
   *
   * @param number position among the versions of the key; the newest has the highest number
   */
  public record Summary(
      ETag etag,
      long length,
      long modifiedMillis,
      String storageClass,
      AccountId owner,
      List<Checksum> checksums,
      VersionId version,
      long number) {
    private Summary asVersion(VersionId otherVersion, long otherNumber) {
      return new Summary(
          etag, length, modifiedMillis, storageClass, owner, checksums, otherVersion, otherNumber);
    }

    private Summary modifiedAt(long otherMillis) {
      return new Summary(
          etag, length, otherMillis, storageClass, owner, checksums, version, number);
    }

    private Summary inClass(String otherClass) {
      return new Summary(
          etag, length, modifiedMillis, otherClass, owner, checksums, version, number);
    }
  }

  /** Metadata that the client sent, or that was changed later. */
  public record Attributes(
      List<Header> headers,
      List<Tag> tags,
      List<Grant> grants,
      ObjectLock lock,
      Annotations annotations,
      Optional<Restore> restore,
      Optional<AccessHistory> accessHistory) {
    public Attributes(List<Header> headers, List<Tag> tags, List<Grant> grants, ObjectLock lock) {
      this(headers, tags, grants, lock, Annotations.NONE, Optional.empty(), Optional.empty());
    }
  }

  /** Set id and number of the annotations; both are 0 without annotations. */
  public record Annotations(long set, int count) {
    public static final Annotations NONE = new Annotations(0, 0);
  }

  /** Location of the content row or part rows. */
  public sealed interface Place {
    /** The bytes are in this content row. */
    record Inline(long number) implements Place {}

    /** The extents are in this content row. */
    record Striped(long number) implements Place {}

    /** The parts are in rows under this content id. */
    record Parts(long content, int count) implements Place {}
  }

  public byte[] encode(byte[] key) {
    return RowEnvelope.sealCbor(
        KIND,
        key,
        160 + headers().size() * 64,
        to -> {
          to.writeStartObject();
          to.writeStringProperty("e", etag().value());
          to.writeNumberProperty("l", length());
          to.writeNumberProperty("t", modifiedMillis());
          to.writeStringProperty("s", storageClass());
          to.writeStringProperty("o", owner().value());
          if (!checksums().isEmpty()) {
            to.writeName("c");
            ObjectFields.checksums(to, checksums());
          }
          switch (version()) {
            case VersionId.Null() -> {
              if (number() > 0) {
                to.writeNumberProperty("v", number());
              }
            }
            case VersionId.Numbered(long millis, long own) when own == number() -> {
              to.writeName("v");
              to.writeArray(new long[] {number(), millis}, 0, 2);
            }
            case VersionId.Numbered _, VersionId.Imported _ -> {
              to.writeName("v");
              to.writeStartArray(null, 2);
              to.writeNumber(number());
              to.writeString(version().text());
              to.writeEndArray();
            }
          }
          to.writeName("n");
          switch (place) {
            case Place.Inline(long number) -> to.writeNumber(number);
            case Place.Striped(long number) -> to.writeArray(new long[] {number}, 0, 1);
            case Place.Parts(long content, int count) ->
                to.writeArray(new long[] {content, count}, 0, 2);
          }
          if (!headers().isEmpty()) {
            to.writeName("h");
            ObjectFields.headers(to, headers());
          }
          if (!tags().isEmpty()) {
            to.writeName("w");
            ObjectFields.tags(to, tags());
          }
          if (!grants().isEmpty()) {
            to.writeName("g");
            ObjectFields.grants(to, grants());
          }
          if (!lock().equals(ObjectLock.NONE)) {
            to.writeName("y");
            ObjectFields.lock(to, lock());
          }
          if (annotations().count() > 0) {
            to.writeName("a");
            to.writeArray(new long[] {annotations().set(), annotations().count()}, 0, 2);
          }
          if (restore().isPresent()) {
            to.writeName("r");
            to.writeArray(
                new long[] {
                  restore().get().ready().toEpochMilli(), restore().get().expires().toEpochMilli()
                },
                0,
                2);
          }
          if (accessHistory().isPresent()) {
            to.writeName("u");
            to.writeStartArray(null, 3);
            to.writeString(accessHistory().get().tier().name());
            to.writeNumber(accessHistory().get().lastAccess().toEpochMilli());
            to.writeNumber(accessHistory().get().accessCount());
            to.writeEndArray();
          }
          to.writeEndObject();
        });
  }

  public static ObjectRow decode(byte[] key, byte[] value) {
    try (var from = RowEnvelope.openCbor(WHAT, KIND, key, value)) {
      return new ObjectRow(readSummary(from), nextPlace(from), readAttributes(from));
    }
  }

  /** Decodes only the fields that a listing needs. */
  public static Listing.Entry.Key listingEntry(Cursor row, byte[] objectKey, int objectKeyLength) {
    try (var from =
        RowEnvelope.openCbor(
            WHAT, KIND, row.key(), row.keyLength(), row.value(), row.valueLength())) {
      var object = readSummary(from);
      return new Listing.Entry.Key(
          new String(objectKey, 0, objectKeyLength, StandardCharsets.UTF_8),
          object.etag,
          object.length,
          Instant.ofEpochMilli(object.modifiedMillis),
          object.storageClass,
          object.owner,
          object.checksums);
    }
  }

  /** Decodes the fields before {@code "n"}, and the name of that field. */
  private static Summary readSummary(JsonParser from) {
    ETag etag = null;
    long length = -1;
    long modified = 0;
    String storageClass = null;
    AccountId owner = null;
    List<Checksum> checksums = List.of();
    VersionNumber versionNumber = VersionNumber.OLDEST;
    Cbor.expectNext(from, JsonToken.START_OBJECT);
    for (var field = nextField(from); !field.equals("n"); field = nextField(from)) {
      switch (field) {
        case "e" -> etag = new ETag(Cbor.nextString(from));
        case "l" -> length = Cbor.nextLong(from);
        case "t" -> modified = Cbor.nextLong(from);
        case "s" -> storageClass = Cbor.nextString(from);
        case "o" -> owner = new AccountId(Cbor.nextString(from));
        case "c" -> checksums = ObjectFields.nextChecksums(from);
        case "v" -> versionNumber = nextVersionNumber(from);
        default -> throw Cbor.unknown("an object row", field);
      }
    }
    if (etag == null || length < 0 || storageClass == null || owner == null) {
      throw Cbor.missing("an object row");
    }
    return new Summary(
        etag,
        length,
        modified,
        storageClass,
        owner,
        checksums,
        versionNumber.version,
        versionNumber.number);
  }

  /**
   * This check is no case of the switch over field names: with a null case the switch would compare
   * the names one by one.
   */
  private static String nextField(JsonParser from) {
    var field = from.nextName();
    if (field == null) {
      throw Cbor.missing("an object row");
    }
    return field;
  }

  private static Attributes readAttributes(JsonParser from) {
    List<Header> headers = List.of();
    List<Tag> tags = List.of();
    List<Grant> grants = List.of();
    var lock = ObjectLock.NONE;
    var annotations = Annotations.NONE;
    Optional<Restore> restore = Optional.empty();
    Optional<AccessHistory> accessHistory = Optional.empty();
    for (String field; (field = from.nextName()) != null; ) {
      switch (field) {
        case "h" -> headers = ObjectFields.nextHeaders(from);
        case "w" -> tags = ObjectFields.nextTags(from);
        case "g" -> grants = ObjectFields.nextGrants(from);
        case "y" -> lock = ObjectFields.nextLock(from);
        case "a" -> annotations = nextAnnotations(from);
        case "r" -> restore = Optional.of(nextRestore(from));
        case "u" -> accessHistory = Optional.of(nextAccessHistory(from));
        default -> throw Cbor.unknown("an object row", field);
      }
    }
    return new Attributes(headers, tags, grants, lock, annotations, restore, accessHistory);
  }

  /** Id of a version, and its position among the versions of the key. */
  private record VersionNumber(VersionId version, long number) {
    static final VersionNumber OLDEST = new VersionNumber(VersionId.NULL, 0);
  }

  private static VersionNumber nextVersionNumber(JsonParser from) {
    if (from.nextToken() == JsonToken.VALUE_NUMBER_INT) {
      return new VersionNumber(VersionId.NULL, from.getLongValue());
    }
    Cbor.expect(from, JsonToken.START_ARRAY);
    long number = Cbor.nextLong(from);
    var version =
        from.nextToken() == JsonToken.VALUE_STRING
            ? VersionId.parse(from.getString()).orElseThrow(() -> Cbor.missing("a version id"))
            : new VersionId.Numbered(from.getLongValue(), number);
    Cbor.expectNext(from, JsonToken.END_ARRAY);
    return new VersionNumber(version, number);
  }

  private static Annotations nextAnnotations(JsonParser from) {
    Cbor.expectNext(from, JsonToken.START_ARRAY);
    var annotations = new Annotations(Cbor.nextLong(from), Cbor.nextInt(from));
    Cbor.expectNext(from, JsonToken.END_ARRAY);
    return annotations;
  }

  private static Restore nextRestore(JsonParser from) {
    Cbor.expectNext(from, JsonToken.START_ARRAY);
    var ready = Instant.ofEpochMilli(Cbor.nextLong(from));
    var restore = new Restore(ready, Instant.ofEpochMilli(Cbor.nextLong(from)));
    Cbor.expectNext(from, JsonToken.END_ARRAY);
    return restore;
  }

  private static AccessHistory nextAccessHistory(JsonParser from) {
    Cbor.expectNext(from, JsonToken.START_ARRAY);
    var tier = AccessTier.valueOf(Cbor.nextString(from));
    var last = Instant.ofEpochMilli(Cbor.nextLong(from));
    var accessHistory = new AccessHistory(tier, last, Cbor.nextInt(from));
    Cbor.expectNext(from, JsonToken.END_ARRAY);
    return accessHistory;
  }

  private static Place nextPlace(JsonParser from) {
    if (from.nextToken() == JsonToken.VALUE_NUMBER_INT) {
      return new Place.Inline(from.getLongValue());
    }
    Cbor.expect(from, JsonToken.START_ARRAY);
    long number = Cbor.nextLong(from);
    if (from.nextToken() == JsonToken.END_ARRAY) {
      return new Place.Striped(number);
    }
    Cbor.expect(from, JsonToken.VALUE_NUMBER_INT);
    var parts = new Place.Parts(number, from.getIntValue());
    Cbor.expectNext(from, JsonToken.END_ARRAY);
    return parts;
  }

  public ObjectInfo info(ObjectKey key) {
    int parts =
        switch (place) {
          case Place.Inline inline -> 0;
          case Place.Striped striped -> 0;
          case Place.Parts(long content, int count) -> count;
        };
    return new ObjectInfo(
        key,
        version(),
        etag(),
        length(),
        Instant.ofEpochMilli(modifiedMillis()),
        storageClass(),
        owner(),
        parts,
        headers(),
        checksums(),
        tags(),
        grants(),
        lock(),
        annotations().count(),
        restore(),
        accessHistory());
  }

  public ETag etag() {
    return summary.etag();
  }

  public long length() {
    return summary.length();
  }

  public long modifiedMillis() {
    return summary.modifiedMillis();
  }

  public String storageClass() {
    return summary.storageClass();
  }

  public AccountId owner() {
    return summary.owner();
  }

  public List<Checksum> checksums() {
    return summary.checksums();
  }

  public VersionId version() {
    return summary.version();
  }

  public long number() {
    return summary.number();
  }

  public List<Header> headers() {
    return attributes.headers();
  }

  public List<Tag> tags() {
    return attributes.tags();
  }

  public List<Grant> grants() {
    return attributes.grants();
  }

  public ObjectLock lock() {
    return attributes.lock();
  }

  public Annotations annotations() {
    return attributes.annotations();
  }

  public Optional<Restore> restore() {
    return attributes.restore();
  }

  public Optional<AccessHistory> accessHistory() {
    return attributes.accessHistory();
  }

  public ObjectRow withTags(List<Tag> changed) {
    return with(
        new Attributes(
            headers(), changed, grants(), lock(), annotations(), restore(), accessHistory()));
  }

  /** Returns the object with a new mark, and with the marks of those other targets that remain. */
  public ObjectRow withMark(ReplicationMark mark, Predicate<String> remains) {
    var changed = new ArrayList<>(headers());
    changed.removeIf(header ->
        ReplicationMark.of(header)
            .map(ReplicationMark::target)
            .filter(target -> target.equals(mark.target()) || !remains.test(target))
            .isPresent());
    changed.add(mark.header());
    return withHeaders(changed);
  }

  public ObjectRow withHeaders(List<Header> changed) {
    return with(
        new Attributes(
            changed, tags(), grants(), lock(), annotations(), restore(), accessHistory()));
  }

  public ObjectRow withGrants(List<Grant> changed) {
    return with(
        new Attributes(
            headers(), tags(), changed, lock(), annotations(), restore(), accessHistory()));
  }

  public ObjectRow withLock(ObjectLock changed) {
    return with(
        new Attributes(
            headers(), tags(), grants(), changed, annotations(), restore(), accessHistory()));
  }

  public ObjectRow withAnnotations(Annotations changed) {
    return with(
        new Attributes(headers(), tags(), grants(), lock(), changed, restore(), accessHistory()));
  }

  public ObjectRow withRestore(Restore changed) {
    return with(
        new Attributes(
            headers(),
            tags(),
            grants(),
            lock(),
            annotations(),
            Optional.of(changed),
            accessHistory()));
  }

  public ObjectRow withAccessHistory(Optional<AccessHistory> changed) {
    return with(
        new Attributes(headers(), tags(), grants(), lock(), annotations(), restore(), changed));
  }

  private ObjectRow with(Attributes changed) {
    return new ObjectRow(summary, place, changed);
  }

  /**
   * Returns the object in another storage class or tier, without a restore, and with its bytes at
   * another place.
   */
  public ObjectRow inClass(
      String otherClass, Optional<AccessHistory> otherHistory, Place otherPlace) {
    return new ObjectRow(
        summary.inClass(otherClass),
        otherPlace,
        new Attributes(
            headers(), tags(), grants(), lock(), annotations(), Optional.empty(), otherHistory));
  }

  /** Returns the object with its bytes at another place. */
  public ObjectRow withPlace(Place otherPlace) {
    return new ObjectRow(summary, otherPlace, attributes);
  }

  public ObjectRow asVersion(VersionId otherVersion, long otherNumber) {
    return new ObjectRow(summary.asVersion(otherVersion, otherNumber), place, attributes);
  }

  /** Returns the object with the time at which another store wrote it. */
  public ObjectRow modifiedAt(long millis) {
    return new ObjectRow(summary.modifiedAt(millis), place, attributes);
  }

  /** Decodes only the fields that a listing of versions needs. */
  public static Summary summary(Cursor row) {
    try (var from =
        RowEnvelope.openCbor(
            WHAT, KIND, row.key(), row.keyLength(), row.value(), row.valueLength())) {
      return readSummary(from);
    }
  }
}
