package ninebark.storagenode.trust;

import java.io.IOException;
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
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.CertPathTrustManagerParameters;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;
import ninebark.storagenode.failure.Failures;

/** Trust in certificates of given authorities, or of the public ones. */
public final class AuthorityTrust {
  private static final int MAX_FILE_BYTES = 4 << 20;

  private AuthorityTrust() {}

  /**
   * Reads the authorities from a file.
   *
   * @param authorities their certificates, in PEM
   */
  public static X509ExtendedTrustManager read(Path authorities) throws IOException {
    // The name may come from a request, and a device or a data file may have no end.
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
