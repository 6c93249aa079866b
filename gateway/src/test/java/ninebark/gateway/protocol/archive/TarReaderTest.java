package ninebark.gateway.protocol.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.zip.CRC32;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.http.message.ByteSource;
import ninebark.storagenode.fixture.TarWriter;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Archives of GNU tar in its formats, compressed by the libraries of stock clients. */
class TarReaderTest {
  private static final long LIMIT = 1 << 20;

  private static byte[] archive(String name) throws IOException {
    try (var in = TarReaderTest.class.getResourceAsStream("/archive/" + name)) {
      return in.readAllBytes();
    }
  }

  /** Returns name, length and CRC of each file. */
  private static List<String> files(byte[] archive, long limit) throws IOException {
    var tar = new TarReader(Decompression.of(ByteSource.of(archive), limit));
    var files = new ArrayList<String>();
    for (var entry = tar.next(); entry.isPresent(); entry = tar.next()) {
      if (!entry.get().isDirectory()) {
        var crc = new CRC32();
        var content = tar.content();
        for (var piece = content.next(); piece.hasRemaining(); piece = content.next()) {
          crc.update(piece);
        }
        files.add(entry.get().name() + " " + entry.get().length() + " " + crc.getValue());
      }
    }
    return files;
  }

  @ParameterizedTest
  @ValueSource(strings = {"gnu.tar.gz", "pax.tar.gz", "ustar.tar.gz", "gnu.tar.sz", "pax.tar.s2"})
  void reads_all_formats_and_compressions(String name) throws IOException {
    assertThat(files(archive(name), LIMIT))
        .containsExactly(
            "./big 100000 " + crc("z".repeat(100_000)),
            "./dir/ä 5 " + crc("hello"),
            "./empty 0 0",
            "./" + "long/".repeat(30) + "file 4 " + crc("deep"));
  }

  private static long crc(String text) {
    var crc = new CRC32();
    crc.update(text.getBytes(java.nio.charset.StandardCharsets.UTF_8));
    return crc.getValue();
  }

  @Test
  void reads_names_and_attributes_as_the_writer_wrote_them() throws IOException {
    var writer = new TarWriter();
    for (int length = 0; length < 130; length++) {
      writer.add("/ä/" + "n".repeat(length), Map.of("a", "v\n=" + length), new byte[length * 9]);
    }
    var tar = new TarReader(Decompression.of(ByteSource.of(writer.finish()), LIMIT));
    for (int length = 0; length < 130; length++) {
      var entry = tar.next().orElseThrow();
      assertThat(entry.name()).isEqualTo("/ä/" + "n".repeat(length));
      assertThat(entry.attributes()).containsEntry("a", "v\n=" + length);
      assertThat(entry.length()).isEqualTo(length * 9);
    }
    assertThat(tar.next()).isEmpty();
  }

  @Test
  void skips_contents_that_are_not_read() throws IOException {
    var tar = new TarReader(Decompression.of(ByteSource.of(archive("pax.tar.gz")), LIMIT));
    int count = 0;
    for (var entry = tar.next(); entry.isPresent(); entry = tar.next()) {
      count++;
    }
    assertThat(count).isEqualTo(36);
  }

  @Test
  void refuses_archives_that_are_too_large_when_decompressed() {
    assertThatThrownBy(() -> files(archive("gnu.tar.gz"), 90_000))
        .isInstanceOf(S3Exception.class)
        .hasMessageContaining("larger than the largest upload");
  }

  @ParameterizedTest
  @ValueSource(strings = {"gnu.tar.gz", "gnu.tar.sz", "pax.tar.s2"})
  void damaged_archives_are_refused_or_read_but_never_crash(String name) throws IOException {
    var archive = archive(name);
    var random = new Random(7);
    for (int i = 0; i < 300; i++) {
      var damaged = Arrays.copyOf(archive, 1 + random.nextInt(archive.length));
      damaged[random.nextInt(damaged.length)] = (byte) random.nextInt();
      try {
        var _ = files(damaged, LIMIT);
      } catch (S3Exception refused) {
        assertThat(refused.error().status()).isEqualTo(400);
      }
    }
  }

  @ParameterizedTest
  @ValueSource(chars = {'1', '2', '3', 'S'})
  void refuses_what_is_not_a_file_or_directory(char type) {
    var archive = new TestTar().add("odd", type, "").bytes();
    assertThatThrownBy(() -> files(archive, LIMIT))
        .hasMessageContaining("it contains odd, which is not a file or directory");
  }
}
