package ninebark.storagenode.trust;

import com.google.re2j.Pattern;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.util.Base64;
import java.util.HexFormat;
import ninebark.storagenode.failure.Failures;

/**
 * The text with which a machine joins a cluster: the address of a member, the fingerprint of the
 * cluster's authority, and a secret that admits one machine. Its format is
 *
 * <pre>
 * base64url( secret, 16 bytes; SHA-256 of the authority's certificate, 32 bytes ) @ HOST:PORT
 * </pre>
 */
public record JoinToken(ByteBuffer secret, ByteBuffer authority, String host, int port) {
  static final int SECRET_BYTES = 16;
  private static final int AUTHORITY_BYTES = 32;
  private static final Pattern TEXT = Pattern.compile("([A-Za-z0-9_-]{64})@(.+):([0-9]{1,5})");

  static JoinToken make(X509Certificate authority, String host, int port)
      throws GeneralSecurityException {
    var secret = new byte[SECRET_BYTES];
    // A command line would take a text that begins with a dash for an option.
    do {
      new SecureRandom().nextBytes(secret);
    } while (Base64.getUrlEncoder().encodeToString(secret).startsWith("-"));
    return new JoinToken(ByteBuffer.wrap(secret), fingerprint(authority), host, port);
  }

  /** Creates a token for the {@link MemberPort} of a member at this address. */
  public static JoinToken make(MemberKeys keys, String host, int port) throws IOException {
    try {
      return make(keys.authority().certificate(), host, port);
    } catch (GeneralSecurityException unsupported) {
      throw new IOException(
          "cannot create a token: " + Failures.describe(unsupported), unsupported);
    }
  }

  /**
   * @throws IllegalArgumentException if the text is not a token
   */
  public static JoinToken parse(String text) {
    var match = TEXT.matcher(text.strip());
    if (!match.matches() || Integer.parseInt(match.group(3)) > 65_535) {
      throw new IllegalArgumentException(
          "token: expected 64 letters and digits, '@' and HOST:PORT, as printed by 'invite'");
    }
    var bytes = ByteBuffer.wrap(Base64.getUrlDecoder().decode(match.group(1)));
    return new JoinToken(
        bytes.slice(0, SECRET_BYTES),
        bytes.slice(SECRET_BYTES, AUTHORITY_BYTES),
        match.group(2),
        Integer.parseInt(match.group(3)));
  }

  /** Returns true if the token belongs to the same cluster and authority as a member's keys. */
  public boolean isOf(MemberKeys keys) throws IOException {
    try {
      return pins(MemberKeys.parseCertificate(keys.authorityCertificate()));
    } catch (GeneralSecurityException damaged) {
      return false;
    }
  }

  boolean pins(X509Certificate certificate) throws GeneralSecurityException {
    return authority.equals(fingerprint(certificate));
  }

  /** Returns true if the chain has a certificate and the token's authority, which has signed it. */
  boolean pinsIssuer(X509Certificate[] chain) {
    try {
      if (chain.length != 2 || !pins(chain[1])) {
        return false;
      }
      chain[0].verify(chain[1].getPublicKey());
      return true;
    } catch (GeneralSecurityException forged) {
      return false;
    }
  }

  /** Returns the secret in hexadecimal. */
  public String secretText() {
    var own = new byte[SECRET_BYTES];
    secret.get(0, own);
    return HexFormat.of().formatHex(own);
  }

  private static ByteBuffer fingerprint(X509Certificate certificate)
      throws GeneralSecurityException {
    return ByteBuffer.wrap(MessageDigest.getInstance("SHA-256").digest(certificate.getEncoded()));
  }

  /** Returns the whole token including the secret, for the operator who adds the node. */
  public String text() {
    var bytes = ByteBuffer.allocate(SECRET_BYTES + AUTHORITY_BYTES);
    bytes.put(secret.duplicate()).put(authority.duplicate());
    return Base64.getUrlEncoder().encodeToString(bytes.array()) + "@" + host + ":" + port;
  }

  @Override
  public String toString() {
    return "token for " + host + ":" + port;
  }
}
