package ninebark.metadata.rows;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.stream.Stream;
import ninebark.metadata.AccountId;
import ninebark.metadata.BucketId;
import ninebark.metadata.BucketName;
import ninebark.metadata.ChangedBuckets;
import ninebark.metadata.DocumentName;
import ninebark.metadata.GarbageId;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Quota;
import ninebark.metadata.UploadId;
import ninebark.metadata.VersionId;
import ninebark.storagenode.StripeId;

/**
 * Keys of the rows. Numbers are big-endian, so that they sort. Object keys are escaped so that any
 * byte may occur, their order is kept, and no escaped key is a prefix of another.
 *
 * <pre>
 * family     key
 * SYSTEM     "applied"                                      written by the row store, not by commands
 *            "history"                                      outline of the log, written by voters of a group
 *            "store-time"                                   the time of the store
 *            "state" | "map" | "lease" | "level"
 *            "map-epochs"                                   epochs of the current cluster map and of "map"
 *            "map-change" epoch(8)                          the change that led to this epoch
 *            "map-part" change(16) number(4)                a part of a change that is not complete
 *            "closed-groups"                                placement groups that take no new stripes
 *            "failed"                                       commands that failed with an exception
 *            "partition"                                    range of this partition
 *            "split" | "split-position"                     range of the one last split from it, and when
 *            "R" submitter(16) sequence(8)                  replies of one batch
 *            "S" submitter(16)                              state of a submitter
 *            "D" bucket(8)                                  a deleted bucket with open uploads
 *            "L" bucket(8)                                  progress of its lifecycle pass
 *            "T" bucket(8)                                  it has versions of INTELLIGENT_TIERING
 *            "P" group(16)                                  a partition that was absorbed
 *            "C" created-millis(8) serial(8)                the corrected creation time of a stripe
 *            "G" key-of-VERSION_IDS                         the end of the gap that moves to a late version
 *            "E" class                                      progress of its re-encoding
 *            "M" bucket(8) escaped-key                      a rename to another partition
 *            "J" subject                                    number of changes in a journal of buckets
 *            "J" subject slot(8)                            one of its last changes
 *            "trimmed"                                      no rows of other partitions are left
 *            "X" family "/" first-key                       how far this range of rows is trimmed
 * BUCKETS    "n" name                                       root: the bucket
 *            "o" owner 00 name                              root: buckets of an owner
 *            "i" bucket(8)                                  keyspace: its copy of the bucket
 *            "d" bucket(8) kind "/" id                      a configuration document
 *            "a" name                                       an identity
 *            "c" epoch(8) name                              the identity's last change
 *            "e"                                            epoch of the last change of any identity
 * OBJECTS    bucket(8) escaped-key
 * VERSIONS   bucket(8) escaped-key inverted-number(8)       newest first
 * VERSION_IDS bucket(8) escaped-key                         number of the null version
 *            bucket(8) escaped-key id                       number of a version with an id of another store
 * TOMBSTONES as in VERSION_IDS                             a removed version
 * ANNOTATIONS set(8) name
 * CONTENTS   number(8)
 *            number(8) "u"                                  number of further objects that reference it
 * UPLOADS    bucket(8) escaped-key upload(16)
 * PARTS      content(8) 00                                  head: references, number and size of parts
 *            content(8) 01 number(4)                        a part
 *            content(8) 02 offset(8)                        number of the part at an offset, once complete
 *            content(8) 03 number(4)                        offset of a part, once complete
 * COMPLETED  "k" bucket(8) escaped-key upload(16)           the reply
 *            "t" completed-millis(8) then as above          the same, by time
 * GARBAGE    since-millis(8) serial(8)
 * CHANGES    "c" bucket(8) sequence(8)                      a change of an object
 *            "f" bucket(8)                                  newest change, newest removed one
 *            "n" bucket(8)                                  consumers of the bucket's changes
 *            "r" bucket(8) due-millis(8) key 00 version     a change that happens at that time
 * STRIPES    created-millis(8) serial(8)
 * COUNTERS   "b" bucket(8) | "o" owner | "g"
 *            "a" owner                                      what its buckets store, and its quota
 *            "d" bucket(8)                                  correction of "b", for the sum of partitions
 *            "p" created-millis(8) serial(8)                a pack that STRIPES counts
 *            "qb" bucket | "qa" owner                       this partition's share of the quota
 *                                                           further rows: see {@link LedgerRows}
 *
 * escaped-key: 00 becomes 00 FF, other bytes are unchanged, and 00 01 ends it
 * </pre>
 */
public final class RowKeys {
  private static final byte[] KEY_END = {0, 1};

  public static final byte[] APPLIED = ascii("applied");
  public static final byte[] HISTORY = ascii("history");
  public static final byte[] DIGEST = ascii("digest");
  public static final byte[] STATE = ascii("state");
  public static final byte[] TIME = ascii("store-time");
  public static final byte[] FAILED = ascii("failed");
  public static final byte[] LEASE = ascii("lease");
  public static final byte[] LEVEL = ascii("level");
  public static final byte[] MAP = ascii("map");
  public static final byte[] MAP_EPOCHS = ascii("map-epochs");
  public static final byte[] MAP_CHANGES = ascii("map-change");
  public static final byte[] MAP_PARTS = ascii("map-part");
  public static final byte[] CLOSED_GROUPS = ascii("closed-groups");
  public static final byte[] PARTITION = ascii("partition");
  public static final byte[] TRIMMED = ascii("trimmed");
  public static final byte[] SPLIT = ascii("split");
  public static final byte[] SPLIT_POSITION = ascii("split-position");
  public static final byte[] IDENTITY_EPOCH = ascii("e");
  public static final byte[] GARBAGE_COUNTER = ascii("g");
  private static final byte[] SUBMITTER_TAG = {'S'};

  private RowKeys() {}

  private static byte[] ascii(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }

  private static byte[] utf8(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  /** Returns the first key after all keys that begin with {@code prefix}. */
  public static byte[] after(byte[] prefix) {
    int last = prefix.length - 1;
    while (last >= 0 && prefix[last] == (byte) 0xff) {
      last--;
    }
    if (last < 0) {
      // Longer than any key, so that it sorts after all of them.
      var end = new byte[ObjectKey.MAX_BYTES * 4];
      Arrays.fill(end, (byte) 0xff);
      return end;
    }
    var end = Arrays.copyOf(prefix, last + 1);
    end[last]++;
    return end;
  }

  /** Returns the first key after the given key. */
  public static byte[] justAfter(byte[] key) {
    return Arrays.copyOf(key, key.length + 1);
  }

  /** Returns the highest key that a row before this key can have. The key must not be empty. */
  public static byte[] justBefore(byte[] key) {
    int last = key.length - 1;
    if (key[last] == 0) {
      return Arrays.copyOf(key, last);
    }
    var before = after(new byte[0]);
    System.arraycopy(key, 0, before, 0, key.length);
    before[last]--;
    return before;
  }

  // SYSTEM

  public static byte[] replies(UUID submitter, long sequence) {
    return ByteBuffer.allocate(25)
        .put((byte) 'R')
        .putLong(submitter.getMostSignificantBits())
        .putLong(submitter.getLeastSignificantBits())
        .putLong(sequence)
        .array();
  }

  public static byte[] repliesOf(UUID submitter) {
    return Arrays.copyOf(replies(submitter, 0), 17);
  }

  public static byte[] submitter(UUID submitter) {
    return ByteBuffer.allocate(17)
        .put((byte) 'S')
        .putLong(submitter.getMostSignificantBits())
        .putLong(submitter.getLeastSignificantBits())
        .array();
  }

  public static byte[] submitters() {
    return SUBMITTER_TAG.clone();
  }

  public static UUID submitterOf(byte[] key) {
    var buffer = ByteBuffer.wrap(key, 1, 16);
    return new UUID(buffer.getLong(), buffer.getLong());
  }

  public static byte[] redatedStripe(StripeId stripe) {
    return ByteBuffer.allocate(1 + StripeId.BYTES).put((byte) 'C').put(stripe(stripe)).array();
  }

  public static byte[] deletedBuckets() {
    return ascii("D");
  }

  public static byte[] deletedBucket(BucketId bucket) {
    return tagged('D', bucket.value());
  }

  public static BucketId deletedBucketOf(byte[] key) {
    return new BucketId(ByteBuffer.wrap(key, 1, 8).getLong());
  }

  public static byte[] lifecycleProgress(BucketId bucket) {
    return tagged('L', bucket.value());
  }

  public static byte[] reencodings() {
    return ascii("E");
  }

  public static byte[] reencoding(String storageClass) {
    return utf8("E" + storageClass);
  }

  /** Returns the key of a report, or the beginning of the keys of several. */
  public static byte[] report(String name) {
    return utf8("Q" + name);
  }

  /** Returns the prefix of the marks for buckets with versions of INTELLIGENT_TIERING. */
  public static byte[] tieredBuckets() {
    return ascii("T");
  }

  public static byte[] tieredBucket(BucketId bucket) {
    return tagged('T', bucket.value());
  }

  public static BucketId tieredBucketOf(byte[] key) {
    return new BucketId(ByteBuffer.wrap(key, 1, 8).getLong());
  }

  /** Returns the prefix of the partitions that this partition, or a predecessor, has absorbed. */
  public static byte[] takenPartitions() {
    return ascii("P");
  }

  public static byte[] takenPartition(UUID group) {
    return ByteBuffer.allocate(17)
        .put(takenPartitions())
        .putLong(group.getMostSignificantBits())
        .putLong(group.getLeastSignificantBits())
        .array();
  }

  public static byte[] trimPositions() {
    return ascii("X");
  }

  /**
   * @param from the first key of a range of rows that belong to another partition
   */
  public static byte[] trimPosition(Family family, byte[] from) {
    var prefix = ascii("X" + family.columnFamily() + "/");
    return ByteBuffer.allocate(prefix.length + from.length).put(prefix).put(from).array();
  }

  public static byte[] mapChange(long epoch) {
    return ByteBuffer.allocate(MAP_CHANGES.length + 8).put(MAP_CHANGES).putLong(epoch).array();
  }

  /** Returns the prefix of the parts of one change of the cluster map. */
  public static byte[] mapParts(UUID change) {
    return ByteBuffer.allocate(MAP_PARTS.length + 16)
        .put(MAP_PARTS)
        .putLong(change.getMostSignificantBits())
        .putLong(change.getLeastSignificantBits())
        .array();
  }

  public static byte[] mapPart(UUID change, int part) {
    var prefix = mapParts(change);
    return ByteBuffer.allocate(prefix.length + 4).put(prefix).putInt(part).array();
  }

  // BUCKETS

  /** Returns the prefix of the keyspace's copies of all buckets. */
  public static byte[] bucketIds() {
    return ascii("i");
  }

  public static byte[] bucketName(BucketName name) {
    return ascii("n" + name.value());
  }

  public static byte[] bucketId(BucketId bucket) {
    return tagged('i', bucket.value());
  }

  public static byte[] bucketsOf(AccountId owner) {
    return utf8("o" + owner.value() + "\0");
  }

  public static byte[] bucketOf(AccountId owner, String name) {
    return utf8("o" + owner.value() + "\0" + name);
  }

  public static byte[] document(BucketId bucket, DocumentName name) {
    var text = utf8(name.kind() + "/" + name.id());
    return ByteBuffer.allocate(9 + text.length)
        .put((byte) 'd')
        .putLong(bucket.value())
        .put(text)
        .array();
  }

  public static byte[] identity(String name) {
    return utf8("a" + name);
  }

  public static byte[] identityChange(long epoch, String name) {
    var text = utf8(name);
    return ByteBuffer.allocate(9 + text.length).put((byte) 'c').putLong(epoch).put(text).array();
  }

  public static String changedIdentityOf(byte[] key) {
    return new String(key, 9, key.length - 9, StandardCharsets.UTF_8);
  }

  // OBJECTS, VERSIONS, VERSION_IDS

  public static byte[] bucketPrefix(BucketId bucket) {
    return number(bucket.value());
  }

  public static byte[] object(BucketId bucket, ObjectKey key) {
    return object(bucket, key.utf8());
  }

  /** Returns the row key of the object with this key in UTF-8. */
  public static byte[] object(BucketId bucket, byte[] key) {
    return withKey(0, bucket, key, KEY_END, KEY_END.length);
  }

  public static byte[] objectPrefix(BucketId bucket, byte[] prefix) {
    return withKey(0, bucket, prefix, KEY_END, 0);
  }

  /** Unescapes the key of an object or upload row into {@code to}; returns its length. */
  public static int keyInto(byte[] row, int rowLength, byte[] to) {
    return unescape(row, 8, rowLength, to);
  }

  /** Returns the key of an object or version row. */
  public static ObjectKey keyOf(byte[] row) {
    var key = new byte[row.length];
    int length = keyInto(row, row.length, key);
    return new ObjectKey(new String(key, 0, length, StandardCharsets.UTF_8));
  }

  private static int unescape(byte[] row, int from, int rowLength, byte[] to) {
    int length = 0;
    for (int at = from; at < rowLength; at++) {
      if (row[at] == 0) {
        at++;
        if (at < rowLength && row[at] == 1) {
          return length;
        }
        if (at == rowLength || row[at] != (byte) 0xff) {
          break;
        }
        to[length++] = 0;
      } else {
        to[length++] = row[at];
      }
    }
    throw DamagedRowException.of("object", row, rowLength, "its key has no end");
  }

  /**
   * Returns the row key of one version.
   *
   * @param object the object's row key in OBJECTS
   */
  public static byte[] version(byte[] object, long number) {
    return ByteBuffer.allocate(object.length + 8)
        .put(object)
        .putLong(Long.MAX_VALUE - number)
        .array();
  }

  /** Returns the object's row key in OBJECTS, with which the row key of each version begins. */
  public static byte[] objectOf(byte[] version, int length) {
    return Arrays.copyOf(version, length - 8);
  }

  /**
   * Returns the row key for the number of a version whose id does not contain it.
   *
   * @param object the object's row key in OBJECTS
   */
  public static byte[] versionId(byte[] object, VersionId id) {
    if (id.equals(VersionId.NULL)) {
      return object;
    }
    var text = ascii(id.text());
    return ByteBuffer.allocate(object.length + text.length).put(object).put(text).array();
  }

  public static long versionNumberOf(byte[] row, int rowLength) {
    return Long.MAX_VALUE - ByteBuffer.wrap(row, rowLength - 8, 8).getLong();
  }

  public static byte[] annotations(long set) {
    return number(set);
  }

  public static byte[] annotation(long set, String name) {
    var text = utf8(name);
    return ByteBuffer.allocate(8 + text.length).putLong(set).put(text).array();
  }

  public static String annotationNameOf(byte[] row) {
    return new String(row, 8, row.length - 8, StandardCharsets.UTF_8);
  }

  // CONTENTS, PARTS

  /** Returns the row key for the number of further objects that reference a content. */
  public static byte[] contentShares(long number) {
    return ByteBuffer.allocate(9).putLong(number).put((byte) 'u').array();
  }

  public static byte[] content(long number) {
    return number(number);
  }

  public static byte[] partsHead(long content) {
    return ByteBuffer.allocate(9).putLong(content).put((byte) 0).array();
  }

  public static byte[] part(long content, int number) {
    return ByteBuffer.allocate(13).putLong(content).put((byte) 1).putInt(number).array();
  }

  public static byte[] parts(long content) {
    return ByteBuffer.allocate(9).putLong(content).put((byte) 1).array();
  }

  public static int partNumberOf(byte[] key) {
    return ByteBuffer.wrap(key, 9, 4).getInt();
  }

  public static byte[] partOffset(long content, long offset) {
    return ByteBuffer.allocate(17).putLong(content).put((byte) 2).putLong(offset).array();
  }

  public static byte[] partOffsets(long content) {
    return ByteBuffer.allocate(9).putLong(content).put((byte) 2).array();
  }

  public static byte[] partStart(long content, int number) {
    return ByteBuffer.allocate(13).putLong(content).put((byte) 3).putInt(number).array();
  }

  /** Returns the key of a large part's copy without its extents, which an open upload has. */
  public static byte[] partSummary(long content, int number) {
    return ByteBuffer.allocate(13).putLong(content).put((byte) 4).putInt(number).array();
  }

  /** Returns the prefix of all rows under this content id. */
  public static byte[] partsAll(long content) {
    return number(content);
  }

  public static long partOffsetOf(byte[] key) {
    return ByteBuffer.wrap(key, 9, 8).getLong();
  }

  /** Returns the content number of a row, or nothing if the row is a reference count. */
  public static OptionalLong contentOf(byte[] key, int keyLength) {
    return keyLength == 8 ? OptionalLong.of(ByteBuffer.wrap(key).getLong()) : OptionalLong.empty();
  }

  /** Returns the first field of any key in PARTS (a content id) or ANNOTATIONS (a set id). */
  public static long idOf(byte[] key) {
    return ByteBuffer.wrap(key).getLong();
  }

  public static PartsRowKind partsRowKindOf(byte[] key) {
    return switch (key[8]) {
      case 0 -> PartsRowKind.HEAD;
      case 1 -> PartsRowKind.PART;
      default -> PartsRowKind.OFFSET;
    };
  }

  public enum PartsRowKind {
    HEAD,
    PART,
    /** An offset or a summary of a part. These rows come last, and have no extents. */
    OFFSET
  }

  // UPLOADS, COMPLETED

  public static byte[] upload(BucketId bucket, ObjectKey key, UploadId upload) {
    return withUpload(0, bucket, key, upload);
  }

  public static UploadId uploadOf(byte[] row, int rowLength) {
    return new UploadId(HexFormat.of().formatHex(row, rowLength - 16, rowLength));
  }

  public static byte[] completed(BucketId bucket, ObjectKey key, UploadId upload) {
    var row = withUpload(1, bucket, key, upload);
    row[0] = 'k';
    return row;
  }

  public static byte[] completedAt(long millis, BucketId bucket, ObjectKey key, UploadId upload) {
    var row = withUpload(9, bucket, key, upload);
    ByteBuffer.wrap(row).put((byte) 't').putLong(millis);
    return row;
  }

  public static byte[] completedSince(long millis) {
    return tagged('t', millis);
  }

  /** Returns the key of the reply row from the key of the row by time. */
  public static byte[] completedOf(byte[] byTime) {
    var row = Arrays.copyOfRange(byTime, 8, byTime.length);
    row[0] = 'k';
    return row;
  }

  // CHANGES

  public static byte[] change(BucketId bucket, long sequence) {
    return ByteBuffer.allocate(17)
        .put((byte) 'c')
        .putLong(bucket.value())
        .putLong(sequence)
        .array();
  }

  public static byte[] journalCount(ChangedBuckets.Subject subject) {
    return ascii("J" + subject.name());
  }

  public static byte[] journalSlot(ChangedBuckets.Subject subject, long slot) {
    var prefix = journalCount(subject);
    return ByteBuffer.allocate(prefix.length + 8).put(prefix).putLong(slot).array();
  }

  /** Returns true for a key of BUCKETS that {@link #bucketId} has made. */
  public static boolean isBucketId(byte[] key) {
    return key[0] == 'i';
  }

  /** Returns the bucket of such a key, or of any key of CHANGES. */
  public static BucketId taggedBucketOf(byte[] key) {
    return new BucketId(ByteBuffer.wrap(key, 1, 8).getLong());
  }

  public static byte[] feed(BucketId bucket) {
    return tagged('f', bucket.value());
  }

  public static byte[] consumers(BucketId bucket) {
    return tagged('n', bucket.value());
  }

  /** Returns the key of the first change that is due at this time. */
  public static byte[] dueChanges(BucketId bucket, long millis) {
    return ByteBuffer.allocate(17).put((byte) 'r').putLong(bucket.value()).putLong(millis).array();
  }

  public static byte[] dueChange(BucketId bucket, long millis, ObjectKey key, VersionId version) {
    var name = key.utf8();
    var id = ascii(version.text());
    return ByteBuffer.allocate(18 + name.length + id.length)
        .put(dueChanges(bucket, millis))
        .put(name)
        .put((byte) 0)
        .put(id)
        .array();
  }

  public static long dueMillisOf(byte[] key) {
    return ByteBuffer.wrap(key, 9, 8).getLong();
  }

  /** Returns the prefixes of all rows of a bucket's change feed, that of its consumers first. */
  public static List<byte[]> allOfFeed(BucketId bucket) {
    return Stream.of('n', 'f', 'c', 'r').map(tag -> tagged(tag, bucket.value())).toList();
  }

  /** Returns the prefix of the rows with the consumers of all buckets. */
  public static byte[] feeds() {
    return ascii("n");
  }

  // GARBAGE, STRIPES, COUNTERS

  public static byte[] garbage(GarbageId id) {
    return pair(id.sinceMillis(), id.serial());
  }

  public static byte[] garbageSince(long millis) {
    return number(millis);
  }

  public static GarbageId garbageOf(byte[] key) {
    var buffer = ByteBuffer.wrap(key);
    return new GarbageId(buffer.getLong(), buffer.getLong());
  }

  public static byte[] stripe(StripeId stripe) {
    return pair(stripe.createdMillis(), stripe.serial());
  }

  public static byte[] packs() {
    return ascii("p");
  }

  public static byte[] pack(StripeId pack) {
    return ByteBuffer.allocate(1 + StripeId.BYTES).put(packs()).put(stripe(pack)).array();
  }

  public static byte[] bucketCounter(BucketId bucket) {
    return tagged('b', bucket.value());
  }

  /** Correction of the counter of a bucket, with which the sum of all partitions is exact. */
  public static byte[] bucketDifference(BucketId bucket) {
    return tagged('d', bucket.value());
  }

  /** Returns the bucket of {@link #bucketCounter}. */
  public static BucketId countedBucketOf(byte[] key) {
    return new BucketId(ByteBuffer.wrap(key).getLong(1));
  }

  public static byte[] bucketCounters() {
    return ascii("b");
  }

  public static byte[] accountUses() {
    return ascii("a");
  }

  /** Prefix of the transfers of objects with these rows; of all if it is empty. */
  public static byte[] transfers(byte[] objects) {
    var key = new byte[1 + objects.length];
    key[0] = 'M';
    System.arraycopy(objects, 0, key, 1, objects.length);
    return key;
  }

  public static byte[] transfer(BucketId bucket, ObjectKey key) {
    return transfers(object(bucket, key));
  }

  public static byte[] versionGap(byte[] object, VersionId arriving) {
    var version = versionId(object, arriving);
    return ByteBuffer.allocate(1 + version.length).put((byte) 'G').put(version).array();
  }

  public static byte[] quotaShares() {
    return ascii("q");
  }

  public static byte[] quotaShare(Quota.Holder holder) {
    return switch (holder) {
      case Quota.Holder.OfBucket(var id) -> utf8("qb" + id.value());
      case Quota.Holder.OfAccount(var id) -> utf8("qa" + id.value());
    };
  }

  public static byte[] ownerCounter(AccountId owner) {
    return utf8("o" + owner.value());
  }

  /** Returns the account of {@link #accountUse}. */
  public static AccountId accountOf(byte[] key) {
    return new AccountId(new String(key, 1, key.length - 1, StandardCharsets.UTF_8));
  }

  public static byte[] accountUse(AccountId owner) {
    return utf8("a" + owner.value());
  }

  private static byte[] number(long value) {
    return ByteBuffer.allocate(8).putLong(value).array();
  }

  private static byte[] pair(long first, long second) {
    return ByteBuffer.allocate(16).putLong(first).putLong(second).array();
  }

  private static byte[] tagged(char tag, long value) {
    return ByteBuffer.allocate(9).put((byte) tag).putLong(value).array();
  }

  private static byte[] withUpload(int offset, BucketId bucket, ObjectKey key, UploadId upload) {
    var suffix = Arrays.copyOf(KEY_END, KEY_END.length + 16);
    System.arraycopy(HexFormat.of().parseHex(upload.value()), 0, suffix, KEY_END.length, 16);
    return withKey(offset, bucket, key.utf8(), suffix, suffix.length);
  }

  private static byte[] withKey(
      int offset, BucketId bucket, byte[] key, byte[] suffix, int tailLength) {
    int zeros = 0;
    for (byte b : key) {
      if (b == 0) {
        zeros++;
      }
    }
    var row = new byte[offset + 8 + key.length + zeros + tailLength];
    ByteBuffer.wrap(row, offset, 8).putLong(bucket.value());
    int at = offset + 8;
    for (byte b : key) {
      row[at++] = b;
      if (b == 0) {
        row[at++] = (byte) 0xff;
      }
    }
    System.arraycopy(suffix, 0, row, at, tailLength);
    return row;
  }
}
