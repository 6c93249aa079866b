package ninebark.gateway.access.identities;

import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.Optional;
import javax.crypto.Cipher;
import javax.crypto.Mac;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import ninebark.storagenode.RootKeys;

/**
 * Encrypts secrets under keys derived from the store's root key. Threads: safe.
 *
 * <p>A sealed text is base64url of: version 1 (1 byte), nonce (12 bytes), then ciphertext and tag
 * of AES-256-GCM. Each purpose has a key of its own, HMAC-SHA256(root key, purpose).
 */
public final class SecretBox {
  private static final byte VERSION = 1;
  private static final int NONCE_BYTES = 12;
  private static final int TAG_BITS = 128;

  /** The uses of sealed texts. A text sealed for one cannot be opened for another. */
  public enum Purpose {
    ACCESS_KEY,
    SESSION_TOKEN,
    /** Logins and tickets of the web console. The name is fixed, because a key derives from it. */
    CONSOLE_COOKIE,
    MFA_SEED,
    /** The secrets of keys of the key management service. */
    KMS_KEY,
    /** Access keys of other stores, from which missing objects are read. */
    ORIGIN_KEY,
    /** Addresses and passwords of destinations of notifications. */
    DESTINATION,
    /** The next version of the root key. */
    ROOT_KEY
  }

  private final RootKeys rootKeys;
  private final SecureRandom random = new SecureRandom();

  /** Creates a box for a root key with one version. */
  public SecretBox(byte[] rootKey) {
    this(RootKeys.of(rootKey));
  }

  /** Creates a box that encrypts under the newest version of the root key. */
  public SecretBox(RootKeys rootKeys) {
    this.rootKeys = rootKeys;
  }

  RootKeys rootKeys() {
    return rootKeys;
  }

  /** Returns a text that identifies a version of the root key and reveals nothing about it. */
  static String fingerprint(RootKeys.Version version) {
    return HexFormat.of().formatHex(Arrays.copyOf(derive(version, "FINGERPRINT"), 16));
  }

  /** Encrypts a text. */
  public String seal(Purpose purpose, String text) {
    return seal(rootKeys.newest(), purpose, text);
  }

  /** Encrypts a text under a version of the root key. */
  String seal(RootKeys.Version version, Purpose purpose, String text) {
    var nonce = new byte[NONCE_BYTES];
    random.nextBytes(nonce);
    try {
      var cipher = cipher(Cipher.ENCRYPT_MODE, version, purpose, nonce);
      var encrypted = cipher.doFinal(text.getBytes(StandardCharsets.UTF_8));
      var sealed = new byte[1 + NONCE_BYTES + encrypted.length];
      sealed[0] = VERSION;
      System.arraycopy(nonce, 0, sealed, 1, NONCE_BYTES);
      System.arraycopy(encrypted, 0, sealed, 1 + NONCE_BYTES, encrypted.length);
      return Base64.getUrlEncoder().withoutPadding().encodeToString(sealed);
    } catch (GeneralSecurityException missing) {
      throw new IllegalStateException("every Java has AES-GCM", missing);
    }
  }

  /** Returns the text; empty if it was changed, or sealed under another key. */
  public Optional<String> open(Purpose purpose, String sealedText) {
    return openWithVersion(purpose, sealedText).map(Opened::text);
  }

  /** A decrypted text, and the number of the root key's version under which it was sealed. */
  record Opened(String text, int version) {}

  /** Like {@link #open}, for callers that do not accept every version of the root key. */
  Optional<Opened> openWithVersion(Purpose purpose, String sealedText) {
    var versions = rootKeys.versions();
    for (int at = versions.size() - 1; at >= 0; at--) {
      var text = open(versions.get(at), purpose, sealedText);
      if (text.isPresent()) {
        return Optional.of(new Opened(text.get(), at));
      }
    }
    return Optional.empty();
  }

  /** Returns the text encrypted under the newest version of the root key, if it is not yet. */
  public Optional<String> sealAgain(Purpose purpose, String sealedText) {
    return open(rootKeys.newest(), purpose, sealedText).isPresent()
        ? Optional.empty()
        : open(purpose, sealedText).map(text -> seal(purpose, text));
  }

  private static Optional<String> open(
      RootKeys.Version version, Purpose purpose, String sealedText) {
    try {
      var sealed = Base64.getUrlDecoder().decode(sealedText);
      if (sealed.length <= 1 + NONCE_BYTES || sealed[0] != VERSION) {
        return Optional.empty();
      }
      var nonce = Arrays.copyOfRange(sealed, 1, 1 + NONCE_BYTES);
      var text =
          cipher(Cipher.DECRYPT_MODE, version, purpose, nonce)
              .doFinal(sealed, 1 + NONCE_BYTES, sealed.length - 1 - NONCE_BYTES);
      return Optional.of(new String(text, StandardCharsets.UTF_8));
    } catch (IllegalArgumentException | GeneralSecurityException forged) {
      return Optional.empty();
    }
  }

  private static Cipher cipher(int mode, RootKeys.Version version, Purpose purpose, byte[] nonce)
      throws GeneralSecurityException {
    var cipher = Cipher.getInstance("AES/GCM/NoPadding");
    cipher.init(
        mode,
        new SecretKeySpec(derive(version, purpose.name()), "AES"),
        new GCMParameterSpec(TAG_BITS, nonce));
    return cipher;
  }

  private static byte[] derive(RootKeys.Version version, String purpose) {
    try {
      var mac = Mac.getInstance("HmacSHA256");
      mac.init(new SecretKeySpec(version.key(), "HmacSHA256"));
      return mac.doFinal(purpose.getBytes(StandardCharsets.US_ASCII));
    } catch (GeneralSecurityException missing) {
      throw new IllegalStateException("every Java has HmacSHA256", missing);
    }
  }
}
