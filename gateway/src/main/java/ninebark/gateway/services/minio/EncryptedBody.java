package ninebark.gateway.services.minio;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.security.spec.AlgorithmParameterSpec;
import java.util.Arrays;
import java.util.Optional;
import javax.crypto.Cipher;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.IvParameterSpec;
import javax.crypto.spec.PBEKeySpec;
import javax.crypto.spec.SecretKeySpec;
import ninebark.gateway.http.RequestBudget;
import ninebark.storagenode.FairSemaphore;
import org.bouncycastle.crypto.generators.Argon2BytesGenerator;
import org.bouncycastle.crypto.params.Argon2Parameters;

/**
 * The format of bodies that MinIO's clients encrypt under the secret key of the request's
 * principal.
 *
 * <pre>
 *   32 bytes  salt, from which the key is derived together with the secret key
 *    1 byte   algorithm: 0 Argon2id and AES-256-GCM, 1 Argon2id and ChaCha20-Poly1305,
 *             2 PBKDF2 and AES-256-GCM
 *    8 bytes  beginning of the nonces
 *             fragments: up to 16 KiB of the text, encrypted, and a tag of 16 bytes
 * </pre>
 *
 * <p>The nonce of a fragment ends with its number, little-endian, from 1. The associated data are a
 * byte, 0x80 for the last fragment and 0 for others, and the tag of an empty text with the number
 * 0. Threads: safe.
 */
public final class EncryptedBody {
  private static final int SALT_BYTES = 32;
  private static final int NONCE_BYTES = 8;
  private static final int HEAD_BYTES = SALT_BYTES + 1 + NONCE_BYTES;
  private static final int FRAGMENT_BYTES = 16 << 10;
  private static final int TAG_BYTES = 16;
  private static final int KEY_BYTES = 32;

  static final byte ARGON2_AES = 0;
  static final byte ARGON2_CHACHA = 1;
  static final byte PBKDF2_AES = 2;

  private static final int ARGON2_KIB = 64 << 10;
  private static final int ARGON2_LANES = 4;
  private static final int PBKDF2_ITERATIONS = 8_192;

  private static final long ARGON2_STEPS = 40_000_000;
  private static final long PBKDF2_STEPS = 2_000_000;

  private static final SecureRandom RANDOM = new SecureRandom();

  /** Argon2id takes 64 MiB of memory, so it runs for one request at a time. */
  private static final FairSemaphore ARGON2 = new FairSemaphore(1);

  private EncryptedBody() {}

  /** Encrypts a response with the algorithm that all clients can read. */
  public static byte[] encrypt(String secretKey, byte[] text) {
    return encrypt(secretKey, text, ARGON2_AES);
  }

  static byte[] encrypt(String secretKey, byte[] text, byte algorithm) {
    var head = new byte[HEAD_BYTES];
    RANDOM.nextBytes(head);
    head[SALT_BYTES] = algorithm;
    try {
      var fragments = new Fragments(head, secretKey);
      var out = new ByteArrayOutputStream();
      out.writeBytes(head);
      int at = 0;
      do {
        int end = Math.min(text.length, at + FRAGMENT_BYTES);
        out.writeBytes(fragments.next(Cipher.ENCRYPT_MODE, text, at, end - at, end == text.length));
        at = end;
      } while (at < text.length);
      return out.toByteArray();
    } catch (GeneralSecurityException missing) {
      throw new IllegalStateException("every Java has these algorithms", missing);
    }
  }

  /**
   * Decrypts the body of a request.
   *
   * @return empty if it was not encrypted under this key
   */
  static Optional<byte[]> decrypt(String secretKey, byte[] body) {
    if (body.length < HEAD_BYTES + TAG_BYTES
        || body[SALT_BYTES] < ARGON2_AES
        || body[SALT_BYTES] > PBKDF2_AES) {
      return Optional.empty();
    }
    try {
      var fragments = new Fragments(Arrays.copyOf(body, HEAD_BYTES), secretKey);
      var text = new ByteArrayOutputStream();
      int at = HEAD_BYTES;
      do {
        int end = Math.min(body.length, at + FRAGMENT_BYTES + TAG_BYTES);
        text.writeBytes(
            fragments.next(Cipher.DECRYPT_MODE, body, at, end - at, end == body.length));
        at = end;
      } while (at < body.length);
      return Optional.of(text.toByteArray());
    } catch (GeneralSecurityException notAuthentic) {
      return Optional.empty();
    }
  }

  /** Encrypts or decrypts the fragments of one body in their order. Threads: one. */
  private static final class Fragments {
    private final boolean isChaCha;
    private final SecretKeySpec key;
    private final ByteBuffer nonce =
        ByteBuffer.allocate(NONCE_BYTES + Integer.BYTES).order(ByteOrder.LITTLE_ENDIAN);
    private final byte[] associated = new byte[1 + TAG_BYTES];
    private int number;

    Fragments(byte[] head, String secretKey) throws GeneralSecurityException {
      isChaCha = head[SALT_BYTES] == ARGON2_CHACHA;
      var salt = Arrays.copyOf(head, SALT_BYTES);
      var derived =
          head[SALT_BYTES] == PBKDF2_AES ? pbkdf2(secretKey, salt) : argon2(secretKey, salt);
      key = new SecretKeySpec(derived, isChaCha ? "ChaCha20" : "AES");
      nonce.put(head, SALT_BYTES + 1, NONCE_BYTES);
      var tag = cipher(Cipher.ENCRYPT_MODE).doFinal();
      System.arraycopy(tag, 0, associated, 1, TAG_BYTES);
    }

    byte[] next(int mode, byte[] from, int at, int length, boolean isLast)
        throws GeneralSecurityException {
      associated[0] = (byte) (isLast ? 0x80 : 0);
      var cipher = cipher(mode);
      cipher.updateAAD(associated);
      return cipher.doFinal(from, at, length);
    }

    private Cipher cipher(int mode) throws GeneralSecurityException {
      var bytes = nonce.putInt(NONCE_BYTES, number++).array().clone();
      var cipher = Cipher.getInstance(isChaCha ? "ChaCha20-Poly1305" : "AES/GCM/NoPadding");
      AlgorithmParameterSpec parameters =
          isChaCha ? new IvParameterSpec(bytes) : new GCMParameterSpec(8 * TAG_BYTES, bytes);
      cipher.init(mode, key, parameters);
      return cipher;
    }
  }

  private static byte[] pbkdf2(String secretKey, byte[] salt) throws GeneralSecurityException {
    RequestBudget.current().spend(PBKDF2_STEPS);
    return SecretKeyFactory.getInstance("PBKDF2WithHmacSHA256")
        .generateSecret(
            new PBEKeySpec(secretKey.toCharArray(), salt, PBKDF2_ITERATIONS, 8 * KEY_BYTES))
        .getEncoded();
  }

  private static byte[] argon2(String secretKey, byte[] salt) {
    var parameters =
        new Argon2Parameters.Builder(Argon2Parameters.ARGON2_id)
            .withVersion(Argon2Parameters.ARGON2_VERSION_13)
            .withIterations(1)
            .withMemoryAsKB(ARGON2_KIB)
            .withParallelism(ARGON2_LANES)
            .withSalt(salt)
            .build();
    var derived = new byte[KEY_BYTES];

    ARGON2.acquireUninterruptibly(1);
    try {
      var generator = new Argon2BytesGenerator();
      // Only now, or all waiting requests would pay together, and then compute without a pause.
      RequestBudget.current().spend(ARGON2_STEPS);
      generator.init(parameters);
      generator.generateBytes(secretKey.getBytes(StandardCharsets.UTF_8), derived);
    } finally {
      ARGON2.release(1);
    }
    return derived;
  }
}
