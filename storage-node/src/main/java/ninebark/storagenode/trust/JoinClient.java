package ninebark.storagenode.trust;

import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Duration;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.trust.ClusterAuthority.Issued;

/** Requests a new node's certificate from a {@link JoinServer}. */
public final class JoinClient {
  private static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final String AUTHORITY = "ca.pem";

  private JoinClient() {}

  /**
   * Creates a key, requests its certificate, and writes {@code ca.pem}, {@code NODE.pem} and {@code
   * NODE.key}.
   *
   * @param token the text returned by {@link JoinServer#token}
   * @throws IllegalArgumentException if the text is not a token
   * @throws IOException if no join server responds, the server is not authentic, or the token was
   *     used
   */
  public static Issued join(String token, Path into) throws IOException {
    var parsed = JoinToken.parse(token);
    var pair = Pem.newPair();
    try {
      var context = SSLContext.getInstance(JoinServer.TLS);
      context.init(null, new TrustManager[] {new PinnedAuthority(parsed)}, null);
      try (var socket = context.getSocketFactory().createSocket()) {
        int timeout = Math.toIntExact(TIMEOUT.toMillis());
        socket.connect(new InetSocketAddress(parsed.host(), parsed.port()), timeout);
        socket.setSoTimeout(timeout);
        var to = new DataOutputStream(socket.getOutputStream());
        to.writeInt(JoinServer.MAGIC);
        to.writeByte(JoinServer.VERSION);
        var secret = new byte[JoinToken.SECRET_BYTES];
        parsed.secret().get(0, secret);
        to.write(secret);
        var key = pair.getPublic().getEncoded();
        to.writeShort(key.length);
        to.write(key);
        to.flush();
        var from = new DataInputStream(socket.getInputStream());
        if (from.readInt() != JoinServer.MAGIC || from.readUnsignedByte() != JoinServer.VERSION) {
          throw new IOException("the reply has an unsupported version");
        }
        var node = from.readUTF();
        var authority = certificate(from);
        var own = certificate(from);
        new PinnedAuthority(parsed).check(new X509Certificate[] {own, authority});
        if (!own.getPublicKey().equals(pair.getPublic())
            || !CertificateName.of(own).node().equals(node)) {
          throw new CertificateException("the certificate is not for this node");
        }
        var issued = Issued.write(into, node, own, pair.getPrivate());
        Pem.write(into.resolve(AUTHORITY), authority);
        return issued;
      }
    } catch (IOException | GeneralSecurityException failure) {
      throw new IOException(
          ("cannot get a certificate from %s:%s; if the token was used or has expired, create"
                  + " a new one: %s")
              .formatted(parsed.host(), parsed.port(), Failures.describe(failure)),
          failure);
    }
  }

  private static X509Certificate certificate(DataInputStream from)
      throws IOException, GeneralSecurityException {
    var bytes = new byte[from.readUnsignedShort()];
    from.readFully(bytes);
    return (X509Certificate)
        CertificateFactory.getInstance("X.509")
            .generateCertificate(new ByteArrayInputStream(bytes));
  }

  /** Trusts only certificates that were signed by the authority in the token. */
  private static final class PinnedAuthority extends PeerTrust {
    private final JoinToken token;

    PinnedAuthority(JoinToken token) {
      this.token = token;
    }

    void check(X509Certificate[] chain) throws CertificateException {
      try {
        if (chain.length != 2 || !token.pins(chain[1])) {
          throw new CertificateException(
              "the server does not belong to the authority in the token");
        }
        chain[0].checkValidity();
        chain[0].verify(chain[1].getPublicKey());
      } catch (CertificateException refused) {
        throw refused;
      } catch (GeneralSecurityException refused) {
        throw new CertificateException("the authority did not sign the certificate", refused);
      }
    }

    /** Refuses nodes of the cluster: they have certificates too, but must not learn the secret. */
    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type)
        throws CertificateException {
      check(chain);
      if (!CertificateName.uris(chain[0]).isEmpty()) {
        throw new CertificateException("the server is a node of the cluster, not its authority");
      }
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type)
        throws CertificateException {
      throw new CertificateException("a joining node accepts no connections");
    }
  }
}
