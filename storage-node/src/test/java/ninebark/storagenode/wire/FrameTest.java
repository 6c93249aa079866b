package ninebark.storagenode.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.UUID;
import ninebark.erasure.Scheme;
import ninebark.storagenode.DiskFault;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskInspector;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.DiskStatus;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.ReadAhead;
import ninebark.storagenode.RecoveryRecord;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.ShardLabel;
import ninebark.storagenode.StoredShard;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.StripeOwner;
import ninebark.storagenode.WriteBatch;
import ninebark.storagenode.file.DeviceClass;
import ninebark.storagenode.file.Drive;
import ninebark.storagenode.fixture.Seeds;
import ninebark.storagenode.record.RecordCodec;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that frames are decoded as they were sent, and that damaged ones are refused. */
class FrameTest {
  private static final DiskId DISK = new DiskId(new UUID(1, 2));
  private static final ShardKey KEY = new ShardKey(new GroupId(7), new StripeId(99, -5), 3);
  private static final ShardLabel LABEL =
      new ShardLabel(KEY, Scheme.rs(6, 2), 1000, 4, new StripeOwner(5, "a/ключ", 6, 1L << 40));
  private static final ShardLabel WITH_RECOVERY_RECORD =
      new ShardLabel(
          KEY,
          Scheme.rs(6, 2),
          1000,
          4,
          new StripeOwner(5, "a", 6, 0, RecoveryRecord.of(new byte[] {9, 8, (byte) 0xff})));
  private static final ShardLabel COMPRESSED =
      new ShardLabel(
          KEY,
          Scheme.rs(6, 2),
          1000,
          4,
          new StripeOwner(5, "a", 6, 0, RecoveryRecord.of(new byte[] {9, 8, (byte) 0xff})),
          3000,
          new StripeId(98, -5));
  private static final byte[] BODY = {1, 2, 3, 4};

  private static List<Message> messages() {
    var status =
        new DiskStatus(DiskState.FULL, Optional.of(DiskFault.READ_ONLY), 1, 2, 3, 4, 5, 6, 7);
    var location = new DiskLocation(DISK, "node-1", "rack-1", "az-1", 1 << 30);
    return List.of(
        new Message.Hello(new UUID(3, 4), "gateway-1"),
        new Message.ReadStatus(),
        new Message.Append(DISK, LABEL, new WriteBatch(7, 3, 1000), Optional.empty()),
        new Message.Read(
            DISK,
            KEY,
            65_536,
            4096,
            Optional.of("00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01")),
        new Message.ReadLabel(DISK, KEY),
        new Message.Erase(DISK, List.of(KEY, KEY)),
        new Message.ListShards(DISK, Optional.empty(), 10),
        new Message.ListShards(DISK, Optional.of(KEY), 10),
        new Message.ListContainers(DISK),
        new Message.InspectContainer(DISK, 4),
        new Message.InspectIndex(DISK),
        new Message.BeginReplacement(DISK),
        new Message.CancelReplacement(DISK),
        new Message.Welcome(
            new UUID(3, 4), "node-1", List.of(new Message.ServedDisk(location, DeviceClass.HDD))),
        new Message.NodeStatus(
            List.of(
                new Message.ReportedDisk(
                    DISK,
                    new UUID(4, 5),
                    new Drive("/mnt/a", "/mnt/a", "/dev/sda1", "S1"),
                    status))),
        new Message.Done(),
        new Message.ShardBytes(),
        new Message.Label(LABEL),
        new Message.Shards(List.of(new StoredShard(KEY, 4096))),
        new Message.Containers(List.of(1, 2, 3)),
        new Message.Inspected(new DiskInspector.Inspection(9, 1, 1)),
        new Message.Failed(Message.DiskError.DAMAGED, "block 3"),
        new Message.Append(
            DISK, WITH_RECOVERY_RECORD, new WriteBatch(7, 3, 1000), Optional.empty()),
        new Message.Label(WITH_RECOVERY_RECORD),
        new Message.Append(DISK, COMPRESSED, new WriteBatch(7, 3, 1000), Optional.empty()),
        new Message.Label(COMPRESSED),
        new Message.ReadUnchecked(DISK, LABEL.key(), 8, 16, new ReadAhead(8, 4096)));
  }

  private static byte[] bodyOf(Message message) {
    return message instanceof Message.Append || message instanceof Message.ShardBytes
        ? BODY
        : new byte[0];
  }

  private static byte[] frame(Message message) {
    var body = bodyOf(message);
    int crc = WireFormat.crc(ByteBuffer.wrap(body));
    var header = WireFormat.encode(42, 10_000_000, message, body.length, crc);
    return ByteBuffer.allocate(header.remaining() + body.length).put(header).put(body).array();
  }

  /** Collects the received messages with their bodies. */
  private static final class Collector implements FrameReader.Receiver {
    final Map<Message, byte[]> complete = new LinkedHashMap<>();
    int abandoned;

    @Override
    public FrameReader.Body received(WireFormat.Header header, Message message) {
      var bytes = new ByteArrayOutputStream();
      return new FrameReader.Body() {
        @Override
        public void put(ByteBuffer part) {
          var copy = new byte[part.remaining()];
          part.get(copy);
          bytes.writeBytes(copy);
        }

        @Override
        public void complete() {
          complete.put(message, bytes.toByteArray());
        }

        @Override
        public void abandon() {
          abandoned++;
        }
      };
    }
  }

  @Test
  void frames_are_read_however_the_network_splits_them() throws Exception {
    var all = new ByteArrayOutputStream();
    messages().forEach(message -> all.writeBytes(frame(message)));
    long seed = Seeds.choose(20261121L);
    var random = new SplittableRandom(seed);
    for (int round = 0; round < 50; round++) {
      var collector = new Collector();
      var reader = new FrameReader(collector);
      var in = ByteBuffer.wrap(all.toByteArray());
      int most = 1 + random.nextInt(200);
      while (in.hasRemaining()) {
        int length = Math.min(in.remaining(), 1 + random.nextInt(most));
        reader.feed(in.slice(in.position(), length));
        in.position(in.position() + length);
      }
      assertThat(new ArrayList<>(collector.complete.keySet())).isEqualTo(messages());
      collector.complete.forEach((message, body) -> assertThat(body).isEqualTo(bodyOf(message)));
    }
  }

  @Test
  void a_frame_with_any_flipped_bit_is_not_accepted() {
    for (var message : messages()) {
      var frame = frame(message);
      for (int bit = 0; bit < frame.length * 8; bit++) {
        var damaged = frame.clone();
        damaged[bit / 8] ^= (byte) (1 << bit % 8);
        var collector = new Collector();
        var reader = new FrameReader(collector);
        try {
          reader.feed(ByteBuffer.wrap(damaged));
          reader.end();
        } catch (WireFormatException refused) {
          // Most damage is detected at once; with a wrong length the reader waits for further
          // bytes.
        }
        assertThat(collector.complete).describedAs("%s, bit %d", message, bit).isEmpty();
      }
    }
  }

  @Test
  void a_truncated_frame_is_not_accepted_and_its_body_is_abandoned() throws Exception {
    var frame =
        frame(new Message.Append(DISK, LABEL, new WriteBatch(7, 3, 1000), Optional.empty()));
    for (int length = 0; length < frame.length; length++) {
      var collector = new Collector();
      var reader = new FrameReader(collector);
      reader.feed(ByteBuffer.wrap(frame, 0, length));
      reader.end();
      assertThat(collector.complete).isEmpty();
      assertThat(collector.abandoned).isEqualTo(length >= frame.length - BODY.length ? 1 : 0);
    }
  }

  @Test
  void a_length_above_the_limit_is_refused_before_memory_is_allocated() {
    var huge = WireFormat.encode(1, 1, new Message.ReadStatus(), 0, 0);
    huge.putInt(24, Integer.MAX_VALUE);
    assertThatThrownBy(() -> new FrameReader(new Collector()).feed(huge))
        .isInstanceOf(WireFormatException.class)
        .hasMessageContaining("2147483647 bytes of fields");
  }

  @Test
  void damaged_fields_are_refused_or_decoded_as_an_unknown_request() {
    long seed = Seeds.choose(20261121L);
    var random = new SplittableRandom(seed);
    for (var message : messages()) {
      for (int round = 0; round < 300; round++) {
        var fields = MessageFormat.encode(message);
        fields[random.nextInt(fields.length)] = (byte) random.nextInt(256);
        try {
          var read = MessageFormat.decode(MessageFormat.kind(message), ByteBuffer.wrap(fields));
          assertThat(read).isInstanceOfAny(Message.Unknown.class, message.getClass());
        } catch (WireFormatException refused) {
          assertThat(refused).hasMessageContaining("cannot be decoded");
        }
      }
    }
  }

  /** Requests of a newer version, as this build may receive them. */
  private sealed interface NewerRequest {
    record Count(DiskId disk) implements NewerRequest {}
  }

  @Test
  void a_request_of_a_newer_build_is_decoded_as_unknown() throws Exception {
    var fields =
        RecordCodec.<NewerRequest>of(NewerRequest.class).encode(new NewerRequest.Count(DISK));
    assertThat(MessageFormat.decode(1, ByteBuffer.wrap(fields)))
        .isEqualTo(
            new Message.Unknown("Request: unknown 'Count'; it was written by a newer Ninebark"));
    assertThatThrownBy(() -> MessageFormat.decode(2, ByteBuffer.wrap(fields)))
        .isInstanceOf(WireFormatException.class);
  }

  @Test
  void a_frame_of_another_version_is_refused_with_both_versions() {
    var frame = frame(new Message.ReadStatus());
    frame[4] = 2;
    assertThatThrownBy(() -> new FrameReader(new Collector()).feed(ByteBuffer.wrap(frame)))
        .isInstanceOf(WireFormatException.class)
        .hasMessage("frame: found version 2, expected 1");
  }

  @ParameterizedTest
  @CsvSource({"1, cannot be decoded", "2, cannot be decoded", "3, expected kind 1 or 2"})
  void fields_that_are_no_message_are_an_error_of_the_protocol(int kind, String reason) {
    assertThatThrownBy(() -> MessageFormat.decode(kind, ByteBuffer.allocate(0)))
        .isInstanceOf(WireFormatException.class)
        .hasMessageContaining(reason);
  }
}
