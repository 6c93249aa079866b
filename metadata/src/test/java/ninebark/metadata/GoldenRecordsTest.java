package ninebark.metadata;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import ninebark.metadata.fixture.RecordSamples;
import ninebark.metadata.rows.AnnotationRow;
import ninebark.metadata.rows.ChangesRow;
import ninebark.metadata.rows.GarbageRow;
import ninebark.metadata.rows.MarkerRow;
import ninebark.metadata.rows.PartRow;
import ninebark.metadata.rows.UploadRow;
import ninebark.metadata.snapshot.Snapshot;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.record.RecordCodec;
import org.junit.jupiter.api.Test;

/**
 * Pins the bytes of all records that are stored, logged or sent. The names of their cases and
 * constants and the order of their fields are part of these bytes.
 *
 * <p>Each line of the golden file is a type, a case, and the bytes of one value. Lines are only
 * added.
 */
class GoldenRecordsTest {
  private static final Path FILE = Path.of("src/test/resources/golden/records.txt");
  private static final String ADD =
      "add them with ./ninebark test GoldenRecordsTest -Dninebark.golden=add";

  private static final List<Class<?>> TYPES =
      List.of(
          Command.class,
          Reply.class,
          Query.class,
          AccountUse.class,
          Bucket.class,
          Content.class,
          ClusterMap.class,
          LifecycleProgress.class,
          Reencoding.class,
          AnnotationRow.class,
          ChangesRow.class,
          GarbageRow.class,
          MarkerRow.class,
          PartRow.class,
          UploadRow.class,
          Snapshot.class);

  @SuppressWarnings("unchecked") // A codec accepts the values of its type only.
  private static RecordCodec<Object> codec(Class<?> type) {
    return RecordCodec.of((Class<Object>) type);
  }

  private static Set<String> current() {
    var lines = new LinkedHashSet<String>();
    for (var type : TYPES) {
      var codec = codec(type);
      for (var sample : RecordSamples.of(type)) {
        lines.add(
            "%s %s %s"
                .formatted(
                    type.getSimpleName(),
                    sample.getClass().getSimpleName(),
                    HexFormat.of().formatHex(codec.encode(sample))));
      }
    }
    return lines;
  }

  /** Decodes the bytes of a line and encodes the value again. */
  private static String again(String line) {
    var fields = line.split(" ", -1);
    var type = TYPES.stream().filter(each -> each.getSimpleName().equals(fields[0])).findFirst();
    try {
      var codec = codec(type.orElseThrow());
      var value = codec.decode(HexFormat.of().parseHex(fields[2]));
      return HexFormat.of().formatHex(codec.encode(value));
    } catch (IOException | RuntimeException e) {
      return e.toString();
    }
  }

  @Test
  void released_names_and_fields_keep_their_bytes() throws IOException {
    var current = current();
    if ("add".equals(System.getProperty("ninebark.golden"))) {
      var lines = new LinkedHashSet<>(Files.readAllLines(FILE));
      lines.addAll(current);
      Files.write(FILE, lines);
    }
    var golden = Files.readAllLines(FILE);
    for (var line : golden) {
      var fields = line.split(" ", -1);
      var again = again(line);
      if (!again.equals(fields[2])) {
        fail(
            "%s %s: a released name or field changed, so existing data cannot be read: %s",
            fields[0], fields[1], again);
      }
    }
    assertThat(current)
        .as("records that are missing in the golden file; %s", ADD)
        .isSubsetOf(golden);
  }
}
