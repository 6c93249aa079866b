package ninebark.storagenode.trust;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.cert.CertificateEncodingException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.util.Base64;
import java.util.List;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.file.Folders;

/** Reads and writes certificates (X.509) and keys (PKCS#8, EC) as text (RFC 7468). */
final class Pem {
  private static final Base64.Encoder LINES =
      Base64.getMimeEncoder(64, "\n".getBytes(StandardCharsets.US_ASCII));

  private Pem() {}

  private static String of(String kind, byte[] der) {
    return "-----BEGIN "
        + kind
        + "-----\n"
        + LINES.encodeToString(der)
        + "\n-----END "
        + kind
        + "-----\n";
  }

  static List<X509Certificate> certificates(Path file) throws IOException {
    return certificates(file.toString(), Files.readAllBytes(file));
  }

  /**
   * @param source names the text in errors
   */
  static List<X509Certificate> certificates(String source, byte[] text) throws IOException {
    try {
      var found =
          CertificateFactory.getInstance("X.509")
              .generateCertificates(new ByteArrayInputStream(text))
              .stream()
              .map(X509Certificate.class::cast)
              .toList();
      if (found.isEmpty()) {
        throw new IOException(source + ": found no certificate, expected some in PEM");
      }
      return found;
    } catch (GeneralSecurityException damaged) {
      throw new IOException(
          source + ": expected certificates in PEM: " + Failures.describe(damaged), damaged);
    }
  }

  /** Creates a key of the type that all certificates of a cluster use. */
  static KeyPair newPair() throws IOException {
    try {
      var generator = KeyPairGenerator.getInstance("EC");
      generator.initialize(new ECGenParameterSpec("secp256r1"));
      return generator.generateKeyPair();
    } catch (GeneralSecurityException unsupported) {
      throw new IOException(
          "this JDK cannot create EC keys: " + Failures.describe(unsupported), unsupported);
    }
  }

  static void write(Path file, PrivateKey key) throws IOException {
    Folders.writePrivately(file, of("PRIVATE KEY", key.getEncoded()));
  }

  static void write(Path file, X509Certificate certificate) throws IOException {
    try {
      Folders.write(file, of("CERTIFICATE", certificate.getEncoded()));
    } catch (GeneralSecurityException unsupported) {
      throw new IOException("cannot encode a certificate", unsupported);
    }
  }

  static String text(List<X509Certificate> certificates) throws IOException {
    var text = new StringBuilder();
    for (var certificate : certificates) {
      try {
        text.append(of("CERTIFICATE", certificate.getEncoded()));
      } catch (CertificateEncodingException invalid) {
        throw new IOException("cannot encode a certificate", invalid);
      }
    }
    return text.toString();
  }
}
