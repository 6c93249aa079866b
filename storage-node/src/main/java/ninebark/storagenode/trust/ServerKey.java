package ninebark.storagenode.trust;

import java.io.IOException;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.security.spec.MGF1ParameterSpec;
import java.security.spec.PSSParameterSpec;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import ninebark.storagenode.failure.Failures;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.openssl.PEMEncryptedKeyPair;
import org.bouncycastle.openssl.PEMKeyPair;
import org.bouncycastle.openssl.PEMParser;
import org.bouncycastle.openssl.jcajce.JcaPEMKeyConverter;
import org.bouncycastle.pkcs.PKCS8EncryptedPrivateKeyInfo;

/**
 * Certificate and private key of a server that any client may connect to, as certificate
 * authorities issue them. The chain begins with the server's certificate.
 */
public record ServerKey(List<X509Certificate> chain, PrivateKey key) {
  public ServerKey {
    chain = List.copyOf(chain);
  }

  /**
   * Reads two PEM files. The key is of type RSA, EC or Ed25519, in PKCS#8, PKCS#1 or SEC 1, without
   * a password. The certificates may have any order.
   */
  public static ServerKey read(Path certificate, Path key) throws IOException {
    var certificates = Pem.certificates(certificate);
    var found = readKey(key);
    try {
      var chain = chain(certificates, found);
      if (chain.isEmpty()) {
        throw new IOException(key + ": is not the private key of " + certificate);
      }
      var end = chain.getFirst().getNotAfter().toInstant();
      if (end.isBefore(Instant.now())) {
        throw new IOException(certificate + ": the certificate expired at " + end);
      }
      chain.getFirst().checkValidity();
      return new ServerKey(chain, found);
    } catch (GeneralSecurityException unusable) {
      throw new IOException(certificate + ": " + Failures.describe(unusable), unusable);
    }
  }

  /**
   * Returns the certificate of a key and those of its authorities, each after the one that it has
   * issued; empty if no certificate is for the key. Clients need this order.
   */
  private static List<X509Certificate> chain(List<X509Certificate> certificates, PrivateKey key)
      throws GeneralSecurityException {
    var chain = new ArrayList<X509Certificate>();
    for (var each : certificates) {
      if (chain.isEmpty() && isPair(each, key)) {
        chain.add(each);
      }
    }
    boolean grows = !chain.isEmpty();
    while (grows) {
      var issuer = chain.getLast().getIssuerX500Principal();
      var next =
          certificates.stream()
              .filter(each -> each.getSubjectX500Principal().equals(issuer))
              .filter(each -> !chain.contains(each))
              .findFirst();
      next.ifPresent(chain::add);
      grows = next.isPresent();
    }
    return chain;
  }

  static PrivateKey readKey(Path file) throws IOException {
    var text = new String(Files.readAllBytes(file), StandardCharsets.ISO_8859_1);
    boolean isEncrypted = false;
    try (var parser = new PEMParser(new StringReader(text))) {
      var converter = new JcaPEMKeyConverter();
      for (var each = parser.readObject(); each != null; each = parser.readObject()) {
        if (each instanceof PrivateKeyInfo info) {
          return converter.getPrivateKey(info);
        }
        if (each instanceof PEMKeyPair pair) {
          return converter.getKeyPair(pair).getPrivate();
        }
        isEncrypted |=
            each instanceof PKCS8EncryptedPrivateKeyInfo || each instanceof PEMEncryptedKeyPair;
      }
    } catch (IOException | RuntimeException damaged) {
      // The cause is dropped because its message may contain the key.
      throw new IOException(file + ": the private key cannot be read");
    }
    throw new IOException(
        isEncrypted
            ? file
                + ": the private key has a password, expected none; remove it by 'openssl pkey -in "
                + file
                + " -out NEW.key'"
            : file + ": found no private key in PEM");
  }

  /** Returns true if the certificate verifies what the key signs. */
  static boolean isPair(X509Certificate certificate, PrivateKey key)
      throws GeneralSecurityException {
    if (!certificate.getPublicKey().getAlgorithm().equals(key.getAlgorithm())) {
      return false;
    }
    var signature =
        Signature.getInstance(
            switch (key.getAlgorithm()) {
              case "EC" -> "SHA256withECDSA";
              case "RSA" -> "SHA256withRSA";
              default -> key.getAlgorithm();
            });
    if (key.getAlgorithm().equals("RSASSA-PSS")) {
      signature.setParameter(
          new PSSParameterSpec("SHA-256", "MGF1", MGF1ParameterSpec.SHA256, 32, 1));
    }
    var probe = new byte[] {1};
    signature.initSign(key);
    signature.update(probe);
    var signed = signature.sign();
    signature.initVerify(certificate.getPublicKey());
    signature.update(probe);
    return signature.verify(signed);
  }
}
