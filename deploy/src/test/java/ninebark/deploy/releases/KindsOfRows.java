package ninebark.deploy.releases;

import java.io.IOException;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import ninebark.metadata.rocks.RocksRowStore;
import ninebark.metadata.rows.AnnotationRow;
import ninebark.metadata.rows.DamagedRowException;
import ninebark.metadata.rows.Family;
import ninebark.metadata.rows.GarbageRow;
import ninebark.metadata.rows.IdentityRow;
import ninebark.metadata.rows.LedgerRows;
import ninebark.metadata.rows.MarkerRow;
import ninebark.metadata.rows.NumbersRow;
import ninebark.metadata.rows.ObjectRow;
import ninebark.metadata.rows.PartRow;
import ninebark.metadata.rows.RecordRow;
import ninebark.metadata.rows.RepliesRow;
import ninebark.metadata.rows.Row;
import ninebark.metadata.rows.UploadRow;
import ninebark.storagenode.shard.RocksMemory;

/** Decodes all rows of a {@link ReleaseSample}, also those that no request reads. */
final class KindsOfRows {
  private final Map<String, BiConsumer<byte[], byte[]>> decoders = new TreeMap<>();

  KindsOfRows() throws ReflectiveOperationException {
    for (var holder : List.of(RecordRow.class, LedgerRows.class)) {
      for (var field : holder.getFields()) {
        if (field.get(null) instanceof RecordRow<?> format) {
          decoders.put(format.what(), format::decode);
        }
      }
    }
    var history =
        Class.forName("ninebark.metadata.raft.storage.LogHistory").getDeclaredField("ROW");
    history.setAccessible(true);
    decoders.put("log history", ((RecordRow<?>) history.get(null))::decode);
    decoders.put("annotation", AnnotationRow::decode);
    decoders.put("garbage", GarbageRow::decode);
    decoders.put("identity", IdentityRow::decode);
    decoders.put("delete marker", MarkerRow::decode);
    decoders.put("object", ObjectRow::decode);
    decoders.put("part", PartRow::decode);
    decoders.put("replies", RepliesRow::decode);
    decoders.put("upload", UploadRow::decode);
    decoders.put(
        "numbers", (key, value) -> NumbersRow.decode(key, value, value.length / Long.BYTES));
  }

  /** Returns the names of all formats and families of rows in this build. */
  List<String> all() {
    return Stream.concat(decoders.keySet().stream(), Stream.of(Family.values()).map(Family::name))
        .toList();
  }

  /** Returns the names of the formats and families in a sample. Fails if no format fits a row. */
  Set<String> in(ReleaseSample sample) throws IOException {
    var found = new TreeSet<String>();
    for (var folder : sample.find("rows")) {
      try (var memory = new RocksMemory(8 << 20);
          var store = RocksRowStore.open(folder, memory)) {
        for (var family : Family.values()) {
          for (var row : store.live().all(family, new byte[0])) {
            found.add(family.name());
            found.add(formatOf(family, row));
          }
        }
      }
    }
    return found;
  }

  private String formatOf(Family family, Row row) {
    var unknown =
        new AssertionError(
            "%s %s: no format fits this row"
                .formatted(family, HexFormat.of().formatHex(row.key())));
    for (var decoder : decoders.entrySet()) {
      try {
        decoder.getValue().accept(row.key(), row.value());
        return decoder.getKey();
      } catch (DamagedRowException otherFormat) {
        unknown.addSuppressed(otherFormat);
      }
    }
    throw unknown;
  }
}
