package ninebark.metadata.rows;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import ninebark.metadata.AccessTier;
import ninebark.metadata.BucketId;
import ninebark.metadata.ExtentReference;
import ninebark.metadata.Ledger;
import ninebark.metadata.Query;
import ninebark.metadata.VersionId;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.StripeId;

/**
 * The keys and values of the {@link Ledger}.
 *
 * <pre>
 * family    key                                          value
 * SYSTEM    "ledger"                                     {@link Progress}
 *           "leftovers"                                  {@link LeftoverCount}
 * COUNTERS  "k" tier 00 class                            versions, bytes, bytes in stripes
 *           "m" position 00 content-number(8)            none: this row references the stripe
 *           "m" position 01 content(8) part-number(4)
 *           "m" position 02 set(8) name
 *           "s" position                                 {@link Ledger.Stripe}
 *           "t" group(4) data-shards(4)                  stripes, shard bytes, blob bytes, deleted bytes
 *           "u" millis(8) bucket(8) escaped-key version  the version's id: it waits for re-encoding
 *           "v" rank(1) position                         none: compaction may rewrite the pack
 *
 * position: group(4) created-millis(8) serial(8)
 * </pre>
 */
public final class LedgerRows {
  public static final byte[] PROGRESS_KEY = utf8("ledger");
  public static final byte[] LEFTOVERS_KEY = utf8("leftovers");
  public static final byte[] CLASS_TOTALS = utf8("k");
  public static final byte[] STRIPES = utf8("s");
  public static final byte[] GROUP_TOTALS = utf8("t");
  public static final byte[] QUEUED_VERSIONS = utf8("u");

  public static final RecordRow<Progress> PROGRESS =
      RecordRow.of("progress of the ledger", 'l', Progress.class);
  public static final RecordRow<LeftoverCount> LEFTOVERS =
      RecordRow.of("leftovers", 'o', LeftoverCount.class);
  public static final RecordRow<Ledger.Stripe> STRIPE =
      RecordRow.of("stripe", 's', Ledger.Stripe.class);
  public static final RecordRow<VersionId> QUEUED_VERSION =
      RecordRow.of("queued version", 'v', VersionId.class);

  private static final int POSITION_BYTES = Integer.BYTES + StripeId.BYTES;

  private LedgerRows() {}

  /**
   * The progress of adding the rows that are older than the ledger.
   *
   * @param sinceMillis the time at which the ledger was begun
   * @param doneCount the number of {@link #SOURCES} whose rows are all added
   * @param next the first key of the next family that is not added yet
   */
  @SuppressWarnings("ArrayRecordComponent")
  public record Progress(long sinceMillis, int doneCount, byte[] next) {
    /** The families that are read, in this order. Contents are found through their versions. */
    public static final List<Family> SOURCES =
        List.of(Family.OBJECTS, Family.VERSIONS, Family.PARTS, Family.ANNOTATIONS);

    /** Returns the progress; empty if the ledger was not begun. */
    public static Optional<Progress> read(Rows rows) {
      return rows.get(Family.SYSTEM, PROGRESS_KEY).map(row -> PROGRESS.decode(PROGRESS_KEY, row));
    }

    public boolean isComplete() {
      return doneCount >= SOURCES.size();
    }

    /** Returns true if the pass has gone beyond this row. */
    public boolean covers(Family family, byte[] key) {
      int order = Integer.compare(SOURCES.indexOf(family), doneCount);
      return order < 0 || (order == 0 && Arrays.compareUnsigned(key, next) < 0);
    }
  }

  /**
   * The leftovers in the rows before a cursor.
   *
   * @param doneCount the number of families whose rows are all counted
   * @param next the first key of the next family that is not counted yet
   */
  @SuppressWarnings("ArrayRecordComponent")
  public record LeftoverCount(Ledger.Leftovers sum, int doneCount, byte[] next) {}

  private static byte[] utf8(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  private static String text(ByteBuffer rest) {
    return StandardCharsets.UTF_8.decode(rest).toString();
  }

  /** Returns a buffer that stands behind the tag of a key. */
  private static ByteBuffer fieldsOf(byte[] key) {
    return ByteBuffer.wrap(key, 1, key.length - 1);
  }

  private static ByteBuffer withPosition(byte[] prefix, Ledger.Position position, int moreBytes) {
    return ByteBuffer.allocate(prefix.length + POSITION_BYTES + moreBytes)
        .put(prefix)
        .putInt(position.group().value())
        .put(RowKeys.stripe(position.stripe()));
  }

  public static byte[] stripe(Ledger.Position position) {
    return withPosition(STRIPES, position, 0).array();
  }

  /** Returns the prefix of the references to a stripe. */
  public static byte[] references(Ledger.Position stripe) {
    return withPosition(utf8("m"), stripe, 0).array();
  }

  public static byte[] reference(Ledger.Position stripe, ExtentReference reference) {
    return switch (reference) {
      case ExtentReference.ContentReference(long number) ->
          withPosition(utf8("m"), stripe, 9).put((byte) 0).putLong(number).array();
      case ExtentReference.PartReference(long content, int number) ->
          withPosition(utf8("m"), stripe, 13).put((byte) 1).putLong(content).putInt(number).array();
      case ExtentReference.AnnotationReference(long set, var name) -> {
        var row = RowKeys.annotation(set, name);
        yield withPosition(utf8("m"), stripe, 1 + row.length).put((byte) 2).put(row).array();
      }
    };
  }

  public static ExtentReference referenceOf(byte[] key) {
    var in = ByteBuffer.wrap(key).position(1 + POSITION_BYTES);
    return switch (in.get()) {
      case 0 -> new ExtentReference.ContentReference(in.getLong());
      case 1 -> new ExtentReference.PartReference(in.getLong(), in.getInt());
      default -> new ExtentReference.AnnotationReference(in.getLong(), text(in));
    };
  }

  public static byte[] groupTotal(GroupId group, int dataShardCount) {
    return ByteBuffer.allocate(9)
        .put(GROUP_TOTALS)
        .putInt(group.value())
        .putInt(dataShardCount)
        .array();
  }

  /** Returns what a stripe adds to the numbers in the row of its group. */
  public static long[] groupNumbers(Ledger.Stripe stripe) {
    return new long[] {1, stripe.liveShardBytes(), stripe.blobBytes(), stripe.deletedBytes()};
  }

  public static Ledger.GroupTotal groupTotalOf(Row row) {
    var key = fieldsOf(row.key());
    var sums = NumbersRow.decode(row.key(), row.value(), 4);
    return new Ledger.GroupTotal(
        new GroupId(key.getInt()), key.getInt(), sums[0], sums[1], sums[2], sums[3]);
  }

  public static byte[] classTotal(String storageClass, AccessTier tier) {
    return utf8("k" + tier.name() + "\0" + storageClass);
  }

  /** Returns what a version adds to the numbers in the row of its class. */
  public static long[] classNumbers(ObjectRow version) {
    boolean isInline = version.place() instanceof ObjectRow.Place.Inline;
    return new long[] {1, version.length(), isInline ? 0 : version.length()};
  }

  public static Ledger.ClassTotal classTotalOf(Row row) {
    var names = text(fieldsOf(row.key())).split("\0", 2);
    var sums = NumbersRow.decode(row.key(), row.value(), 3);
    return new Ledger.ClassTotal(names[1], AccessTier.valueOf(names[0]), sums[0], sums[1], sums[2]);
  }

  /** Returns the first key of the versions that were queued at this time. */
  public static byte[] queuedVersions(long millis) {
    return ByteBuffer.allocate(9).put(QUEUED_VERSIONS).putLong(Math.max(0, millis)).array();
  }

  /**
   * @param object the object's row key in OBJECTS
   */
  public static byte[] queuedVersion(long millis, byte[] object, VersionId version) {
    var name = RowKeys.versionId(object, version);
    return ByteBuffer.allocate(9 + name.length).put(queuedVersions(millis)).put(name).array();
  }

  public static byte[] queuedVersion(Ledger.QueuedVersion entry) {
    return queuedVersion(
        entry.queuedMillis(),
        RowKeys.object(entry.bucket(), entry.name().key()),
        entry.name().id());
  }

  public static Ledger.QueuedVersion queuedVersionOf(Row row) {
    var object = Arrays.copyOfRange(row.key(), 9, row.key().length);
    return new Ledger.QueuedVersion(
        fieldsOf(row.key()).getLong(),
        new BucketId(RowKeys.idOf(object)),
        new Query.VersionName(
            RowKeys.keyOf(object), QUEUED_VERSION.decode(row.key(), row.value())));
  }

  /** Returns the prefix of the queued packs of a rank. */
  public static byte[] queuedPacks(int rank) {
    return new byte[] {'v', (byte) rank};
  }

  public static byte[] queuedPack(Ledger.QueuedPack entry) {
    return withPosition(queuedPacks(entry.rank()), entry.position(), 0).array();
  }

  public static Ledger.QueuedPack queuedPackOf(byte[] key) {
    var in = fieldsOf(key);
    return new Ledger.QueuedPack(
        in.get(),
        new Ledger.Position(new GroupId(in.getInt()), new StripeId(in.getLong(), in.getLong())));
  }
}
