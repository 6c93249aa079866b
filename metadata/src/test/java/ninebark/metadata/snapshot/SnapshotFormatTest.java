package ninebark.metadata.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import ninebark.erasure.checksum.Crc;
import ninebark.metadata.snapshot.Snapshot.StoredFile;
import ninebark.storagenode.Extent;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.StripeId;
import org.junit.jupiter.api.Test;

class SnapshotFormatTest {
  private static final Snapshot SNAPSHOT =
      new Snapshot(
          new UUID(1, 2),
          Instant.ofEpochMilli(1_767_225_600_000L),
          List.of(
              new StoredFile("CURRENT", 0, 0, List.of(), ""),
              new StoredFile(
                  "000012.sst",
                  100,
                  -3,
                  List.of(new Extent(new StripeId(5, -6), new GroupId(7), 100, 50)),
                  "")),
          Map.of());

  private static final Snapshot WITH_NODES =
      new Snapshot(
          SNAPSHOT.cluster(),
          SNAPSHOT.takenAt(),
          SNAPSHOT.files(),
          Map.of("node-5", "10.0.0.5:9100", "node-6", "storage-6:9100"));

  @Test
  void a_manifest_is_decoded_as_it_was_encoded() throws IOException {
    for (var snapshot : List.of(SNAPSHOT, WITH_NODES)) {
      assertThat(SnapshotFormat.decode(SnapshotFormat.encode(snapshot), "x")).isEqualTo(snapshot);
    }
  }

  @Test
  void every_flipped_bit_of_a_manifest_is_detected() {
    var bytes = SnapshotFormat.encode(WITH_NODES);
    for (int bit = 0; bit < bytes.length * 8; bit++) {
      var damaged = bytes.clone();
      damaged[bit / 8] ^= (byte) (1 << bit % 8);
      assertThatThrownBy(() -> SnapshotFormat.decode(damaged, "x")).isInstanceOf(IOException.class);
    }
  }

  @Test
  void a_truncated_manifest_is_refused() {
    var bytes = SnapshotFormat.encode(WITH_NODES);
    for (int length = 0; length < bytes.length; length++) {
      var cut = java.util.Arrays.copyOf(bytes, length);
      assertThatThrownBy(() -> SnapshotFormat.decode(cut, "x")).isInstanceOf(IOException.class);
    }
  }

  @Test
  void a_manifest_of_a_newer_version_is_refused() {
    var newer = SnapshotFormat.encode(WITH_NODES);
    newer[4] = 2;
    assertThatThrownBy(() -> SnapshotFormat.decode(newer, "manifests/9"))
        .hasMessageContaining("manifests/9: has version 2");
  }

  @Test
  void a_manifest_with_a_valid_checksum_but_too_few_fields_is_refused_by_its_name() {
    var head = Arrays.copyOf(SnapshotFormat.encode(SNAPSHOT), 10);
    var sealed = ByteBuffer.allocate(18).put(head).putLong(Crc.CRC64NVME.of(head)).array();

    assertThatIOException()
        .isThrownBy(() -> SnapshotFormat.decode(sealed, "manifests/9"))
        .withMessageContaining("manifests/9: cannot be decoded");
  }
}
