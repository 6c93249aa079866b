package ninebark.storagenode;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import ninebark.erasure.checksum.Crc;
import ninebark.storagenode.stripe.StripeDecoder;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests that data is returned as it was encrypted, or refused. */
class DataCipherTest {
  private static final StripeId ID = new StripeId(1_700_000_000_000L, 42);
  private static final int BLOCK = EncryptedLength.BLOCK_BYTES;

  private final Arena arena = Arena.ofConfined();
  private final DataCipher cipher = new DataCipher(new byte[32]);

  @AfterEach
  void free() {
    arena.close();
  }

  private static byte[] random(int length) {
    var bytes = new byte[length];
    new Random(length).nextBytes(bytes);
    return bytes;
  }

  /** Returns memory with this data, and room for its tags. */
  private MemorySegment stripe(byte[] data) {
    var stripe = arena.allocate(EncryptedLength.of(data.length));
    MemorySegment.copy(data, 0, stripe, ValueLayout.JAVA_BYTE, 0, data.length);
    return stripe;
  }

  private void decrypt(MemorySegment stripe, int length, int first, StripeId id)
      throws IOException {
    decrypt(cipher, stripe, length, first, id);
  }

  private static void decrypt(
      DataCipher cipher, MemorySegment stripe, int length, int first, StripeId id)
      throws IOException {
    var tags = stripe.asSlice(length).toArray(ValueLayout.JAVA_BYTE);
    long from = (long) first * BLOCK;
    cipher.decrypt(stripe.asSlice(from, length - from), first, tags, cipher.key(id));
  }

  @Test
  void a_stripe_is_decrypted_from_any_block() throws IOException {
    for (int length : new int[] {1, 15, 4096, BLOCK - 1, BLOCK, BLOCK + 1, 5 * BLOCK + 77}) {
      var data = random(length);
      for (int first = 0; first * BLOCK < length; first++) {
        var stripe = stripe(data);
        var id = new StripeId(length, first);
        var checksums = cipher.encrypt(stripe, length, id);
        assertThat(checksums.plain()).isEqualTo(Crc.CRC64NVME.of(data));
        assertThat(checksums.encrypted()).isEqualTo(Crc.CRC32C.of(stripe));
        decrypt(stripe, length, first, id);
        long from = (long) first * BLOCK;
        assertThat(
                stripe
                    .asSlice(from, length - from)
                    .mismatch(MemorySegment.ofArray(data).asSlice(from)))
            .isEqualTo(-1);
      }
    }
  }

  @Test
  void changed_and_swapped_blocks_and_those_of_other_stripes_are_refused() {
    int length = 3 * BLOCK;
    for (int change = 0; change < 4; change++) {
      var stripe = stripe(random(length));
      var _ = cipher.encrypt(stripe, length, ID);
      switch (change) {
        case 0 ->
            stripe.set(ValueLayout.JAVA_BYTE, 100, (byte) ~stripe.get(ValueLayout.JAVA_BYTE, 100));
        case 1 -> {
          var first = stripe.asSlice(0, BLOCK).toArray(ValueLayout.JAVA_BYTE);
          MemorySegment.copy(stripe, BLOCK, stripe, 0, BLOCK);
          MemorySegment.copy(first, 0, stripe, ValueLayout.JAVA_BYTE, BLOCK, BLOCK);
        }
        case 2 ->
            stripe.set(
                ValueLayout.JAVA_BYTE, length, (byte) ~stripe.get(ValueLayout.JAVA_BYTE, length));
        default -> {}
      }
      var id = change < 3 ? ID : new StripeId(ID.createdMillis(), ID.serial() + 1);
      assertThatThrownBy(() -> decrypt(stripe, length, 0, id))
          .isInstanceOf(IOException.class)
          .hasMessageContaining("block 0 was changed");
    }
  }

  @Test
  void short_bodies_are_encrypted_differently_each_time() throws IOException {
    var body = "a short body".getBytes(StandardCharsets.UTF_8);
    var first = cipher.encrypt(body);
    assertThat(cipher.decrypt(first)).isEqualTo(body);
    assertThat(DataCipher.bodyLength(first)).isEqualTo(body.length);
    assertThat(first).isNotEqualTo(cipher.encrypt(body));
    assertThat(cipher.decrypt(cipher.encrypt(new byte[0]))).isEmpty();
    first[20]++;
    assertThatThrownBy(() -> cipher.decrypt(first)).hasMessageContaining("changed");
    assertThatThrownBy(() -> new DataCipher(random(32)).decrypt(cipher.encrypt(body)))
        .hasMessageContaining("another key");
  }

  @Test
  void old_versions_of_the_root_key_decrypt_and_only_the_newest_one_encrypts() throws IOException {
    var keys = RootKeys.of(random(32));
    var rotated = new DataCipher(keys);
    var data = random(2 * BLOCK);
    var body = random(100);
    var old = stripe(data);
    var _ = rotated.encrypt(old, data.length, ID);
    var oldBody = rotated.encrypt(body);
    var stored = old.toArray(ValueLayout.JAVA_BYTE);

    keys.add(RootKeys.Version.random());
    keys.add(RootKeys.Version.random());
    var fresh = stripe(data);
    var _ = rotated.encrypt(fresh, data.length, new StripeId(ID.createdMillis() + 1, 1));
    var freshBody = rotated.encrypt(body);
    assertThat(new DataCipher(keys.newest().key()).decrypt(freshBody)).isEqualTo(body);

    for (int round = 0; round < 2; round++) {
      MemorySegment.copy(stored, 0, old, ValueLayout.JAVA_BYTE, 0, stored.length);
      decrypt(rotated, old, data.length, 0, ID);
      assertThat(old.asSlice(0, data.length).toArray(ValueLayout.JAVA_BYTE)).isEqualTo(data);
      assertThat(rotated.decrypt(oldBody)).isEqualTo(body);
    }
    decrypt(rotated, fresh, data.length, 0, new StripeId(ID.createdMillis() + 1, 1));
    assertThat(fresh.asSlice(0, data.length).toArray(ValueLayout.JAVA_BYTE)).isEqualTo(data);
  }

  /** The expected values were computed with Python's {@code cryptography}. */
  @Test
  void the_formats_are_the_documented_ones() throws IOException {
    var stripe = stripe("ninebark".getBytes(StandardCharsets.US_ASCII));
    var _ = cipher.encrypt(stripe, 8, ID);
    assertThat(HexFormat.of().formatHex(stripe.toArray(ValueLayout.JAVA_BYTE)))
        .isEqualTo("b1b80fa9131801cb0ee92693f8d6a2263c72cb49671df91b");
    assertThat(
            cipher.decrypt(
                HexFormat.of()
                    .parseHex(
                        "000102030405060708090a0b0c0d0e0f87bf6c35653e7b9ca33700fe4d51b72340430fb881e2ad5f")))
        .isEqualTo("ninebark".getBytes(StandardCharsets.US_ASCII));
  }

  @Test
  void lengths_are_computed_in_both_directions() {
    for (int plain = 1; plain < 4 * BLOCK; plain += 13) {
      assertThat(EncryptedLength.plain(EncryptedLength.of(plain))).isEqualTo(plain);
    }
    assertThat(EncryptedLength.of(4 << 20)).isEqualTo((4 << 20) + 64 * 16);
    assertThat(EncryptedLength.plain(EncryptedLength.of(BLOCK))).isEqualTo(BLOCK);
    assertThat(EncryptedLength.plain(EncryptedLength.of(BLOCK + 1))).isEqualTo(BLOCK + 1);
  }

  @Test
  void a_short_body_is_read_as_a_stripe_also_after_the_root_key_was_rotated() throws Exception {
    var keys = RootKeys.of(new byte[RootKeys.KEY_BYTES]);
    var ofClient = new DataCipher(keys).with(new byte[] {1});
    var plain = new byte[ShortBody.MAX_BYTES];
    Arrays.fill(plain, (byte) 7);
    // One random id in 8,000 looks like a date.
    var old =
        Stream.generate(() -> new ShortBody(ofClient.encrypt(plain)))
            .filter(body -> body.encrypted()[1] != 0)
            .findFirst()
            .orElseThrow();
    keys.add(RootKeys.Version.random());

    for (var body : List.of(old, new ShortBody(ofClient.encrypt(plain)))) {
      assertThat(StripeDecoder.decode(ofClient, body.form(), body.storedBytes())).isEqualTo(plain);
    }

    assertThat(keys.versions().getFirst().probablyEncrypted(System.currentTimeMillis()))
        .as("a random id makes no new stripe try the old key first")
        .isFalse();
  }
}
