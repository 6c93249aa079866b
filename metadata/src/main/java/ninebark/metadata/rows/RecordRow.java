package ninebark.metadata.rows;

import ninebark.metadata.AccountUse;
import ninebark.metadata.Bucket;
import ninebark.metadata.Change;
import ninebark.metadata.ClosedGroups;
import ninebark.metadata.Content;
import ninebark.metadata.LifecycleProgress;
import ninebark.metadata.PartitionBounds;
import ninebark.metadata.Reencoding;
import ninebark.metadata.Report;
import ninebark.metadata.StoreTime;
import ninebark.metadata.Tombstone;
import ninebark.metadata.Transfer;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.ClusterMapDelta;
import ninebark.storagenode.Extent;
import ninebark.storagenode.record.RecordCodec;

/**
 * Format of the rows that hold one record: the envelope of {@link RowEnvelope} around the bytes of
 * {@link RecordCodec}.
 *
 * @param what name of such a row in messages
 */
public record RecordRow<T>(String what, char kind, RecordCodec<T> codec) {
  /** A bucket and its settings: the root's row by name, and the keyspace's copy by id. */
  public static final RecordRow<Bucket> BUCKET = of("bucket", 'B', Bucket.class);

  /** The content of an object that was stored by one PUT: its bytes, or their extents. */
  public static final RecordRow<Content> CONTENT = of("content", 'C', Content.class);

  /** A bucket's configuration document, unchanged. */
  public static final RecordRow<String> DOCUMENT = of("document", 'T', String.class);

  public static final RecordRow<ClusterMap> CLUSTER_MAP = of("cluster map", 'M', ClusterMap.class);

  public static final RecordRow<ClusterMapDelta> CLUSTER_MAP_DELTA =
      of("change of the cluster map", 'm', ClusterMapDelta.class);

  public static final RecordRow<ClosedGroups> CLOSED_GROUPS =
      of("closed placement groups", 'g', ClosedGroups.class);

  /** The use of all buckets of an account, and its quota. */
  public static final RecordRow<AccountUse> ACCOUNT_USE = of("account use", 'U', AccountUse.class);

  /** Progress of the newest lifecycle pass of a bucket. */
  public static final RecordRow<LifecycleProgress> PROGRESS =
      of("lifecycle progress", 'L', LifecycleProgress.class);

  /** Progress of re-encoding a storage class. */
  public static final RecordRow<Reencoding> REENCODING = of("re-encoding", 'E', Reencoding.class);

  /** A report of one process to all others. */
  public static final RecordRow<Report> REPORT = of("report", 'Q', Report.class);

  public static final RecordRow<StoreTime> TIME = of("store time", 'Y', StoreTime.class);

  public static final RecordRow<Tombstone> TOMBSTONE = of("tombstone", 'Z', Tombstone.class);

  /** Any blob of a pack; each describes the whole pack. */
  public static final RecordRow<Extent> PACK = of("pack", 'k', Extent.class);

  /** The range of this partition. */
  public static final RecordRow<PartitionBounds> PARTITION =
      of("partition", 'P', PartitionBounds.class);

  /** Changes in the feed of a bucket. */
  public static final RecordRow<ChangesRow> CHANGES = of("changes", 'F', ChangesRow.class);

  /** A change that is added to a feed when it is due. */
  public static final RecordRow<Change> CHANGE = of("change", 'H', Change.class);

  /** A rename to another partition that is not finished. */
  public static final RecordRow<Transfer> TRANSFER = of("transfer", 'R', Transfer.class);

  /** The consumers of a bucket's changes. */
  public static final RecordRow<ConsumersRow> CONSUMERS = of("consumers", 'K', ConsumersRow.class);

  /** The key up to which a range of rows is trimmed. */
  public static final RecordRow<byte[]> TRIM_POSITION = of("trim position", 'X', byte[].class);

  static <T> RecordRow<T> of(String what, char kind, Class<? super T> type) {
    return new RecordRow<>(what, kind, RecordCodec.of(type));
  }

  public byte[] encode(byte[] key, T value) {
    return RowEnvelope.seal(kind, key, 256, to -> codec.write(to, value));
  }

  public T decode(byte[] key, byte[] value) {
    return RowEnvelope.read(what, kind, key, value, codec::decode);
  }
}
