package ninebark.gateway.remote.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.util.Arrays;
import java.util.Random;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.WrongKeyException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class BackupCipherTest {
  private static final int BLOCK = BackupCipher.BLOCK_BYTES;

  private final DataCipher rootKey = new DataCipher(new byte[32]);
  private final BackupCipher cipher = new BackupCipher(rootKey, BackupCipher.newId());

  private static byte[] random(int bytes) {
    var content = new byte[bytes];
    new Random(bytes).nextBytes(content);
    return content;
  }

  private static byte[] encrypt(BackupCipher cipher, byte[] plain, int start, int end)
      throws IOException {
    var range = new ByteArrayInputStream(plain, start, end - start);
    return cipher.encrypt(range, start, end, plain.length).readAllBytes();
  }

  private static byte[] decrypt(BackupCipher cipher, byte[] encrypted) throws IOException {
    long bytes = BackupCipher.plainLength(encrypted.length);
    return cipher.decrypt(new ByteArrayInputStream(encrypted), 0, bytes, bytes).readAllBytes();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, BLOCK - 1, BLOCK, BLOCK + 1, 3 * BLOCK})
  void decrypts_what_it_encrypted(int bytes) throws IOException {
    var plain = random(bytes);
    var encrypted = encrypt(cipher, plain, 0, bytes);
    assertThat(encrypted.length).isEqualTo((int) BackupCipher.encryptedPosition(bytes, bytes));
    assertThat(BackupCipher.plainLength(encrypted.length)).isEqualTo(bytes);
    assertThat(decrypt(cipher, encrypted)).isEqualTo(plain);
  }

  @Test
  void parts_that_begin_with_a_block_form_the_same_object() throws IOException {
    var plain = random(3 * BLOCK + 5);
    var first = encrypt(cipher, plain, 0, 2 * BLOCK);
    var rest = encrypt(cipher, plain, 2 * BLOCK, plain.length);
    assertThat(first.length)
        .isEqualTo((int) BackupCipher.encryptedPosition(2L * BLOCK, plain.length));
    var all = Arrays.copyOf(first, first.length + rest.length);
    System.arraycopy(rest, 0, all, first.length, rest.length);
    assertThat(decrypt(cipher, all)).isEqualTo(plain);
  }

  @Test
  void refuses_blocks_that_were_cut_off_moved_or_exchanged() throws IOException {
    var plain = random(3 * BLOCK);
    var encrypted = encrypt(cipher, plain, 0, plain.length);
    int block = encrypted.length / 3;
    assertThatThrownBy(() -> decrypt(cipher, Arrays.copyOf(encrypted, 2 * block)))
        .isInstanceOf(WrongKeyException.class);
    var moved = encrypted.clone();
    System.arraycopy(encrypted, 0, moved, block, block);
    assertThatThrownBy(() -> decrypt(cipher, moved)).isInstanceOf(WrongKeyException.class);
    var other = new BackupCipher(rootKey, BackupCipher.newId());
    assertThatThrownBy(() -> decrypt(other, encrypted)).isInstanceOf(WrongKeyException.class);
    var shorter = new ByteArrayInputStream(encrypted, 0, block);
    assertThatThrownBy(() -> cipher.decrypt(shorter, 0, plain.length, plain.length).readAllBytes())
        .isInstanceOf(EOFException.class);
  }
}
