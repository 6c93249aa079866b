package ninebark.gateway.protocol.digest;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.EnumSet;
import java.util.HexFormat;
import java.util.Random;
import java.util.Set;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import ninebark.metadata.Checksum.Algorithm;
import org.junit.jupiter.api.Test;

class BodyDigestsTest {
  private static String hex(String name, byte[] bytes) {
    try {
      return HexFormat.of().formatHex(MessageDigest.getInstance(name).digest(bytes));
    } catch (NoSuchAlgorithmException missing) {
      throw new AssertionError(missing);
    }
  }

  private static byte[] random(int length, Random random) {
    var bytes = new byte[length];
    random.nextBytes(bytes);
    return bytes;
  }

  /**
   * Digests a body as a request does: in heap and direct buffers that are overwritten as soon as
   * they are free.
   */
  private static BodyDigests.Result digest(
      byte[] bytes, boolean signed, Set<Algorithm> algorithms, Random random) {
    try (var digests = new BodyDigests(bytes.length, signed, algorithms)) {
      for (int at = 0; at < bytes.length; ) {
        int length = Math.min(bytes.length - at, 1 + random.nextInt(100_000));
        var piece =
            random.nextBoolean() ? ByteBuffer.allocateDirect(length) : ByteBuffer.allocate(length);
        piece.put(bytes, at, length).flip();
        digests.updateAsync(piece);
        assertThat(piece.remaining()).isEqualTo(length);
        digests.await();
        piece.put(new byte[length]);
        at += length;
      }
      return digests.finish();
    }
  }

  @Property(tries = 60)
  void every_digest_covers_the_whole_body(
      @ForAll @IntRange(min = 0, max = 300_000) int length,
      @ForAll boolean signed,
      @ForAll long seed) {
    var random = new Random(seed);
    var bytes = random(length, random);
    var algorithms = EnumSet.noneOf(Algorithm.class);
    for (var algorithm : Algorithm.values()) {
      if (random.nextInt(4) == 0) {
        algorithms.add(algorithm);
      }
    }
    var result = digest(bytes, signed, algorithms, random);
    assertThat(result.md5Hex()).isEqualTo(hex("MD5", bytes));
    assertThat(result.sha256Hex().isPresent())
        .isEqualTo(signed || algorithms.contains(Algorithm.SHA256));
    result.sha256Hex().ifPresent(sha -> assertThat(sha).isEqualTo(hex("SHA-256", bytes)));
    for (var algorithm : algorithms) {
      var alone = ChecksumStream.start(algorithm);
      alone.update(ByteBuffer.wrap(bytes));
      assertThat(result.checksum(algorithm).orElseThrow().value()).isEqualTo(alone.finishBase64());
    }
  }

  @Test
  void a_large_signed_body_is_hashed_on_two_threads_to_the_same_digests() {
    var random = new Random(11);
    var bytes = random(3 << 20, random);
    var result = digest(bytes, true, Set.of(Algorithm.CRC64NVME), random);
    assertThat(result.md5Hex()).isEqualTo(hex("MD5", bytes));
    assertThat(result.sha256Hex()).contains(hex("SHA-256", bytes));
  }
}
