package ninebark.metadata.rows;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.dynatrace.hash4j.hashing.Hashing;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.BiFunction;
import java.util.stream.Collectors;
import java.util.zip.CRC32C;
import ninebark.metadata.AccessHistory;
import ninebark.metadata.AccessTier;
import ninebark.metadata.AccountId;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketId;
import ninebark.metadata.Checksum;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.ETag;
import ninebark.metadata.GarbageId;
import ninebark.metadata.Grant;
import ninebark.metadata.Header;
import ninebark.metadata.LifecycleProgress;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.ObjectLock;
import ninebark.metadata.Reencoding;
import ninebark.metadata.Reply;
import ninebark.metadata.Restore;
import ninebark.metadata.Retention;
import ninebark.metadata.Tag;
import ninebark.metadata.UploadId;
import ninebark.metadata.VersionId;
import ninebark.metadata.fixture.RecordSamples;
import ninebark.storagenode.ClusterMap;
import org.junit.jupiter.api.Test;

/** Rows, their keys and log entries are decoded as they were encoded, or refused. */
class FormatsTest {
  private static final AccountId OWNER = new AccountId("owner");
  private static final BucketId BUCKET = new BucketId(7);
  private static final ObjectKey KEY = new ObjectKey("a/\u00e9\0\ud83d\ude00");
  private static final UploadId UPLOAD = new UploadId("00112233445566778899aabbccddeeff");
  private static final ETag ETAG = new ETag("d41d8cd98f00b204e9800998ecf8427e");
  private static final UUID SUBMITTER = new UUID(1, 2);
  private static final byte[] ROW = RowKeys.object(BUCKET, KEY);

  private static ObjectRow object(ObjectRow.Place place) {
    return new ObjectRow(
        new ObjectRow.Summary(
            ETAG,
            5,
            6,
            "STANDARD",
            OWNER,
            List.of(new Checksum(Checksum.Algorithm.CRC32C, Checksum.Kind.COMPOSITE, "AAAAAA==-2")),
            VersionId.NULL,
            0),
        place,
        new ObjectRow.Attributes(
            List.of(new Header("x-amz-meta-a", "\u00ff b")),
            List.of(),
            List.of(),
            ObjectLock.NONE));
  }

  private static Map<String, ObjectRow> objects() {
    var rows = new LinkedHashMap<String, ObjectRow>();
    rows.put("inline", object(new ObjectRow.Place.Inline(11)));
    rows.put("striped", object(new ObjectRow.Place.Striped(12)));
    rows.put("parts", object(new ObjectRow.Place.Parts(-13, 2)));
    rows.put("null", object(new ObjectRow.Place.Inline(12)).asVersion(VersionId.NULL, 78));
    var until = Instant.ofEpochMilli(1_900_000_000_000L);
    rows.put(
        "version",
        object(new ObjectRow.Place.Striped(12))
            .asVersion(new VersionId.Numbered(1_767_225_600_123L, 77), 77)
            .withTags(List.of(new Tag("a", "b"), new Tag("c", "")))
            .withGrants(List.of(new Grant("owner", Grant.Permission.READ)))
            .withLock(
                new ObjectLock(Optional.of(new Retention(Retention.Mode.COMPLIANCE, until)), true))
            .withAnnotations(new ObjectRow.Annotations(5, 2))
            .withRestore(new Restore(Instant.ofEpochMilli(11), until))
            .withAccessHistory(
                Optional.of(
                    new AccessHistory(AccessTier.ARCHIVE_ACCESS, Instant.ofEpochMilli(11), 2))));
    return rows;
  }

  /** Formats that are written by hand. {@code RecordCodecTest} pins the bytes of records. */
  private static Map<String, byte[]> written() {
    var written = new LinkedHashMap<String, byte[]>();
    written.put("key.object", ROW);
    written.put("key.upload", RowKeys.upload(BUCKET, KEY, UPLOAD));
    written.put("key.completed", RowKeys.completedAt(5, BUCKET, KEY, UPLOAD));
    written.put("key.part", RowKeys.part(-9, 3));
    written.put("key.offset", RowKeys.partOffset(-9, 5));
    written.put("key.garbage", RowKeys.garbage(new GarbageId(1, 2)));
    written.put("key.replies", RowKeys.replies(SUBMITTER, 5));
    written.put("key.version", RowKeys.version(ROW, 77));
    written.put("key.annotation", RowKeys.annotation(5, "note"));
    written.put("key.uses", RowKeys.contentShares(12));
    written.put("key.progress", RowKeys.lifecycleProgress(BUCKET));
    objects().forEach((name, row) -> written.put("object." + name, row.encode(ROW)));
    written.put("numbers", NumbersRow.encode(ROW, 1, -2, Long.MAX_VALUE));
    return written;
  }

  private static Map<String, byte[]> golden() throws IOException {
    try (var in = FormatsTest.class.getResourceAsStream("/golden/rows.txt")) {
      return new String(in.readAllBytes(), StandardCharsets.US_ASCII)
          .lines()
          .map(line -> line.split(" "))
          .collect(
              Collectors.toMap(
                  line -> line[0],
                  line -> HexFormat.of().parseHex(line[1]),
                  (a, _) -> a,
                  LinkedHashMap::new));
    }
  }

  private static String lines(Map<String, byte[]> written) {
    return written.entrySet().stream()
        .map(each -> each.getKey() + " " + HexFormat.of().formatHex(each.getValue()))
        .collect(Collectors.joining("\n"));
  }

  @Test
  void rows_and_keys_keep_their_bytes() throws Exception {
    assertThat(lines(written())).isEqualTo(lines(golden()));
  }

  @Test
  void hand_written_rows_are_decoded_as_they_were_encoded() throws Exception {
    var golden = golden();
    objects()
        .forEach((name, row) ->
            assertThat(ObjectRow.decode(ROW, golden.get("object." + name)))
                .as(name)
                .isEqualTo(row));
    assertThat(NumbersRow.decode(ROW, golden.get("numbers"), 3))
        .containsExactly(1, -2, Long.MAX_VALUE);
  }

  private static <T> void comeBack(
      Class<T> type,
      BiFunction<byte[], T, byte[]> encode,
      BiFunction<byte[], byte[], Object> decode) {
    for (var sample : RecordSamples.of(type)) {
      assertThat(decode.apply(ROW, encode.apply(ROW, type.cast(sample))))
          .usingRecursiveComparison()
          .isEqualTo(sample);
    }
  }

  @Test
  void rows_with_one_record_are_decoded_as_they_were_encoded() {
    comeBack(Bucket.class, RecordRow.BUCKET::encode, RecordRow.BUCKET::decode);
    comeBack(ClusterMap.class, RecordRow.CLUSTER_MAP::encode, RecordRow.CLUSTER_MAP::decode);
    comeBack(Content.class, RecordRow.CONTENT::encode, RecordRow.CONTENT::decode);
    comeBack(Reencoding.class, RecordRow.REENCODING::encode, RecordRow.REENCODING::decode);
    comeBack(LifecycleProgress.class, RecordRow.PROGRESS::encode, RecordRow.PROGRESS::decode);
    comeBack(UploadRow.class, (key, row) -> row.encode(key), UploadRow::decode);
    comeBack(PartRow.class, (key, row) -> row.encode(key), PartRow::decode);
    comeBack(MarkerRow.class, (key, row) -> row.encode(key), MarkerRow::decode);
    comeBack(AnnotationRow.class, (key, row) -> row.encode(key), AnnotationRow::decode);
    comeBack(GarbageRow.class, (key, row) -> row.encode(key), GarbageRow::decode);
    var replies = RecordSamples.of(Reply.class).stream().map(Reply.class::cast).toList();
    assertThat(RepliesRow.decode(ROW, RepliesRow.encode(ROW, replies))).isEqualTo(replies);
    assertThat(
            RecordRow.DOCUMENT.decode(ROW, RecordRow.DOCUMENT.encode(ROW, "<Cors>\u00e4</Cors>")))
        .isEqualTo("<Cors>\u00e4</Cors>");
  }

  @Test
  void a_part_is_listed_without_its_content() {
    for (var sample : RecordSamples.of(PartRow.class)) {
      var row = (PartRow) sample;
      assertThat(PartRow.decodeInfo(ROW, row.encode(ROW), 3)).isEqualTo(row.info(3));
    }
  }

  @Test
  void rows_do_not_depend_on_the_order_of_sets() {
    var map = (ClusterMap) RecordSamples.of(ClusterMap.class).getFirst();
    var read = RecordRow.CLUSTER_MAP.decode(ROW, RecordRow.CLUSTER_MAP.encode(ROW, map));
    assertThat(RecordRow.CLUSTER_MAP.encode(ROW, read))
        .isEqualTo(RecordRow.CLUSTER_MAP.encode(ROW, map));
  }

  @Test
  void any_flipped_bit_of_a_row_is_detected() {
    var row = objects().get("version").encode(ROW);
    for (int bit = 0; bit < row.length * 8; bit++) {
      var damaged = row.clone();
      damaged[bit / 8] ^= (byte) (1 << bit % 8);
      assertThatThrownBy(() -> ObjectRow.decode(ROW, damaged))
          .isInstanceOf(DamagedRowException.class);
    }
    assertThatThrownBy(() -> ObjectRow.decode(RowKeys.content(8), row))
        .as("a valid row under a wrong key")
        .isInstanceOf(DamagedRowException.class);
  }

  private static byte[] entry() {
    return EntryFormat.encode(
        new EntryFormat.Envelope(SUBMITTER, 5, 4, 1_767_225_600_000L),
        List.of(
            CommandFormat.encode(new Command.RaiseGcWatermark(5)),
            CommandFormat.encode(new Command.AbortUpload(BUCKET, KEY, UPLOAD))));
  }

  @Test
  void an_entry_is_decoded_as_it_was_encoded() {
    var entry = EntryFormat.decode(entry());
    assertThat(entry.envelope())
        .isEqualTo(new EntryFormat.Envelope(SUBMITTER, 5, 4, 1_767_225_600_000L));
    assertThat(entry.commands())
        .containsExactly(
            new Command.RaiseGcWatermark(5), new Command.AbortUpload(BUCKET, KEY, UPLOAD));
  }

  @Test
  void any_flipped_bit_of_an_entry_is_detected() {
    var entry = entry();
    for (int bit = 0; bit < entry.length * 8; bit++) {
      var damaged = entry.clone();
      damaged[bit / 8] ^= (byte) (1 << bit % 8);
      assertThatThrownBy(() -> EntryFormat.decode(damaged)).isInstanceOf(DamagedRowException.class);
    }
    assertThatThrownBy(() -> EntryFormat.decode(Arrays.copyOf(entry, entry.length - 1)))
        .isInstanceOf(DamagedRowException.class);
  }

  @Test
  void an_entry_with_a_valid_digest_is_refused_if_a_command_or_its_time_is_malformed() {
    var envelope = new EntryFormat.Envelope(SUBMITTER, 5, 4, 0);
    var withoutCommand = EntryFormat.encode(envelope, List.of(new byte[0]));
    var withoutTime = entry();
    withoutTime[4] = 3;
    int sealed = withoutTime.length - 16;
    var digest = Hashing.xxh3_128().hashBytesTo128Bits(withoutTime, 0, sealed);
    ByteBuffer.wrap(withoutTime, sealed, 16)
        .putLong(digest.getMostSignificantBits())
        .putLong(digest.getLeastSignificantBits());

    assertThatThrownBy(() -> EntryFormat.decode(withoutCommand))
        .isInstanceOf(DamagedRowException.class)
        .hasMessageContaining("command: cannot be decoded");
    assertThatThrownBy(() -> EntryFormat.decode(withoutTime))
        .isInstanceOf(DamagedRowException.class)
        .hasMessageContaining("its time is malformed");
  }

  @Test
  void rows_and_entries_of_another_version_are_refused() {
    var row = objects().get("inline").encode(ROW);
    row[1] = 2;
    var crc = new CRC32C();
    crc.update(ROW);
    crc.update(row, 0, row.length - 4);
    ByteBuffer.wrap(row).putInt(row.length - 4, (int) crc.getValue());
    assertThatThrownBy(() -> ObjectRow.decode(ROW, row))
        .hasMessageContaining("has version 2, expected 1");
    var entry = entry();
    entry[4] = 1;
    assertThatThrownBy(() -> EntryFormat.decode(entry))
        .hasMessageContaining("has version 1, expected 2");
  }

  @Test
  void row_keys_sort_as_utf8_and_none_is_a_prefix_of_another() {
    var keys =
        List.of(
            "a",
            "a\0",
            "a\0\0",
            "a\0b",
            "a\u0001",
            "a\u0002",
            "ab",
            "b",
            "\u00ff",
            "\uffff",
            "\ud800\udc00");
    for (int i = 0; i + 1 < keys.size(); i++) {
      var row = RowKeys.object(BUCKET, new ObjectKey(keys.get(i)));
      var next = RowKeys.object(BUCKET, new ObjectKey(keys.get(i + 1)));
      assertThat(Arrays.compareUnsigned(row, next)).isNegative();
      assertThat(Arrays.mismatch(row, next)).isLessThan(Math.min(row.length, next.length));
      var back = new byte[16];
      int length = RowKeys.keyInto(row, row.length, back);
      assertThat(new String(back, 0, length, StandardCharsets.UTF_8)).isEqualTo(keys.get(i));
    }
  }

  /** Leaders of other partitions authorize requests with settings, and must miss no change. */
  @Test
  void commands_that_change_settings_are_known_by_their_bytes() {
    for (var sample : RecordSamples.of(Command.class)) {
      var command = (Command<?>) sample;
      assertThat(CommandFormat.isOfSettings(ByteBuffer.wrap(CommandFormat.encode(command))))
          .as("%s", command)
          .isEqualTo(command instanceof Command.Settings<?>);
    }
  }
}
