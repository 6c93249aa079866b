package ninebark.storagenode.trust;

import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.PKIXBuilderParameters;
import java.security.cert.TrustAnchor;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.CertPathTrustManagerParameters;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;
import ninebark.storagenode.failure.Failures;

/** Trust in certificates of given authorities, or of the public ones. */
public final class AuthorityTrust {
  /** Releases below this feature level take the stored text of certificates for a file's name. */
  public static final int TEXT_LEVEL = 5;

  /** The refusal of such a text while one of those releases may return. */
  public static final String TEXT_TOO_EARLY =
      "authority: the previous release could not use it, so run 'ninebark upgrade finish' first, or name its file in the configuration";

  private static final int MAX_FILE_BYTES = 4 << 20;

  /** Room for about twenty certificates. */
  private static final int MAX_TEXT_CHARS = 32 << 10;

  private static final String BEGIN = "-----BEGIN CERTIFICATE-----";

  private AuthorityTrust() {}

  /** Returns the certificates in a file as PEM text for a request, without any key beside them. */
  public static Optional<String> text(Optional<Path> authorities) throws IOException {
    return authorities.isPresent()
        ? Optional.of(Pem.text(Pem.certificates(authorities.get())))
        : Optional.empty();
  }

  /** Returns true if a setting has the certificates themselves, and not the name of a file. */
  public static boolean isText(String authorities) {
    return authorities.startsWith(BEGIN);
  }

  /**
   * Checks the authorities in a request, which must never name a file of the server.
   *
   * @throws IllegalArgumentException unless they are certificates in PEM
   */
  public static void requireText(String authorities) {
    var refusal =
        "authority: expected up to 32 KiB of certificates in PEM, and not the name of a file";
    if (!isText(authorities) || authorities.length() > MAX_TEXT_CHARS) {
      throw new IllegalArgumentException(refusal);
    }
    try {
      var _ = ofSetting(authorities);
    } catch (IOException invalid) {
      throw new IllegalArgumentException(refusal, invalid);
    }
  }

  /**
   * Reads the authorities of a setting. It has either their certificates in PEM, or the name of a
   * file, if it is from the configuration or if release 0.4.0 has stored it.
   */
  public static X509ExtendedTrustManager ofSetting(String authorities) throws IOException {
    if (isText(authorities)) {
      return parse("authority", authorities.getBytes(StandardCharsets.UTF_8));
    }
    // Release 0.4.0 took any name from a request. So a device or a file of the kernel, whose
    // reading may never end, is not opened, and the error does not reveal which files exist.
    try {
      var file =
          authorities.startsWith("file:") ? Path.of(URI.create(authorities)) : Path.of(authorities);
      if (Files.isRegularFile(file) && Files.size(file) > 0) {
        return read(file);
      }
    } catch (IOException | IllegalArgumentException _) {
      // Reported below.
    }
    throw new IOException(
        authorities + ": expected a readable file with up to 4 MiB of certificates in PEM");
  }

  /**
   * Reads the authorities from a file.
   *
   * @param authorities their certificates, in PEM
   */
  public static X509ExtendedTrustManager read(Path authorities) throws IOException {
    // A device or a data file may have no end.
    try (var in = Files.newInputStream(authorities)) {
      var text = in.readNBytes(MAX_FILE_BYTES + 1);
      if (text.length > MAX_FILE_BYTES) {
        throw new IOException(
            authorities + ": found more than 4 MiB, expected certificates in PEM");
      }
      return parse(authorities.toString(), text);
    }
  }

  /**
   * Reads the authorities from a text.
   *
   * @param source names the text in errors
   * @param authorities their certificates, in PEM
   */
  public static X509ExtendedTrustManager parse(String source, byte[] authorities)
      throws IOException {
    try {
      return of(Pem.certificates(source, authorities));
    } catch (GeneralSecurityException unusable) {
      throw new IOException(source + ": cannot be used: " + Failures.describe(unusable), unusable);
    }
  }

  /** Returns a trust manager that accepts chains up to one of these certificates. */
  public static X509ExtendedTrustManager of(List<X509Certificate> authorities)
      throws IOException, GeneralSecurityException {
    var store = KeyStore.getInstance("PKCS12");
    store.load(null, null);
    for (int i = 0; i < authorities.size(); i++) {
      store.setCertificateEntry("authority-" + i, authorities.get(i));
    }
    return in(store);
  }

  /** Returns a trust manager with the same authorities that checks chains as at a given time. */
  static X509ExtendedTrustManager at(Instant time, X509ExtendedTrustManager authorities)
      throws CertificateException {
    try {
      var anchors =
          Stream.of(authorities.getAcceptedIssuers())
              .map(issuer -> new TrustAnchor(issuer, null))
              .collect(Collectors.toSet());
      var parameters = new PKIXBuilderParameters(anchors, null);
      parameters.setRevocationEnabled(false);
      parameters.setDate(Date.from(time));
      var factory = TrustManagerFactory.getInstance("PKIX");
      factory.init(new CertPathTrustManagerParameters(parameters));
      return (X509ExtendedTrustManager) factory.getTrustManagers()[0];
    } catch (GeneralSecurityException unusable) {
      throw new CertificateException(unusable);
    }
  }

  /** Returns a trust manager that accepts the authorities of this Java. */
  public static X509ExtendedTrustManager ofPublicAuthorities() throws GeneralSecurityException {
    return in(null);
  }

  /**
   * @param store null for that of this Java
   */
  private static X509ExtendedTrustManager in(KeyStore store) throws GeneralSecurityException {
    var factory = TrustManagerFactory.getInstance("PKIX");
    factory.init(store);
    return (X509ExtendedTrustManager) factory.getTrustManagers()[0];
  }
}
