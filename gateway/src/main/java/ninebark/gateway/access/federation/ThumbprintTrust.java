package ninebark.gateway.access.federation;

import java.io.IOException;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.trust.AuthorityTrust;

/**
 * Accepts the certificates of given authorities, and chains that contain a certificate with a
 * registered thumbprint. Names and dates are checked in both cases. Threads: safe.
 *
 * @see <a
 *     href="https://docs.aws.amazon.com/IAM/latest/UserGuide/id_roles_providers_create_oidc_verify-thumbprint.html">
 *     Thumbprints</a>
 */
final class ThumbprintTrust extends X509ExtendedTrustManager {
  private final Set<String> thumbprints;
  private final X509ExtendedTrustManager authorities;

  ThumbprintTrust(X509ExtendedTrustManager authorities, Set<String> thumbprints) {
    this.authorities = authorities;
    this.thumbprints = thumbprints;
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
      throws CertificateException {
    try {
      authorities.checkServerTrusted(chain, authType, engine);
    } catch (CertificateException untrusted) {
      for (var certificate : chain) {
        if (thumbprints.contains(thumbprint(certificate))) {
          trustingOnly(certificate).checkServerTrusted(chain, authType, engine);
          return;
        }
      }
      throw new CertificateException(
          "the provider sends no certificate with a registered thumbprint, so a private authority must be named in gateway.openid-routes: "
              + Failures.describe(untrusted),
          untrusted);
    }
  }

  private static String thumbprint(X509Certificate certificate) throws CertificateException {
    try {
      return HexFormat.of()
          .formatHex(MessageDigest.getInstance("SHA-1").digest(certificate.getEncoded()));
    } catch (GeneralSecurityException failed) {
      throw new CertificateException(failed);
    }
  }

  private static X509ExtendedTrustManager trustingOnly(X509Certificate anchor)
      throws CertificateException {
    try {
      return AuthorityTrust.of(List.of(anchor));
    } catch (IOException | GeneralSecurityException failed) {
      throw new CertificateException(failed);
    }
  }

  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return authorities.getAcceptedIssuers();
  }

  // The client of the JDK uses engines only.

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
      throws CertificateException {
    throw refused(chain);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    throw refused(chain);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
      throws CertificateException {
    throw refused(chain);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
      throws CertificateException {
    throw refused(chain);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    throw refused(chain);
  }

  private static CertificateException refused(X509Certificate[] chain) {
    return new CertificateException("unexpected certificates " + Arrays.toString(chain));
  }
}
