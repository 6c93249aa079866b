package ninebark.storagenode.trust;

import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * The certificate and key of a member, and its trust in the other members.
 *
 * <p>Many members have the authority's key, so a signature proves little. A peer is accepted only
 * while the list of members has its key, with the name and the roles that its certificate claims.
 * The dates of certificates are ignored, because they would cut off a machine with a wrong clock.
 *
 * <p>Threads: safe.
 */
public final class Credentials {
  private final X509ExtendedTrustManager authority;
  private final X509Certificate certificate;
  private final X509ExtendedKeyManager keys;
  private final CertificateName name;
  private final Members members;

  /** The list of members, which is consulted for each connection and each message. */
  public interface Members {
    /** Returns true if the key with this fingerprint has the claimed name and roles. */
    boolean confirm(String key, CertificateName claimed);
  }

  Credentials(
      X509Certificate authority, X509Certificate certificate, PrivateKey key, Members members)
      throws IOException, GeneralSecurityException {
    this.authority = AuthorityTrust.of(List.of(authority));
    this.certificate = certificate;
    this.members = members;
    keys = new SingleKey(List.of(certificate), key);
    name = CertificateName.of(certificate);
  }

  public X509Certificate certificate() {
    return certificate;
  }

  public CertificateName name() {
    return name;
  }

  /** Returns the key and certificate, for a library that sets up TLS itself. */
  public X509ExtendedKeyManager keys() {
    return keys;
  }

  /** Returns the trust in peers with these roles, for a library that sets up TLS itself. */
  public X509ExtendedTrustManager trust(Set<ProcessRole> clients, ProcessRole server) {
    return new ClusterTrust(roleCheck(clients), roleCheck(Set.of(server)));
  }

  /**
   * Returns a check that is true while the peer of a connection is still accepted. A machine may be
   * removed long after its handshake, so the check is cheap enough to repeat for each message.
   */
  public BooleanSupplier acceptance(SSLSession session) {
    try {
      var peer = (X509Certificate) session.getPeerCertificates()[0];
      var key = MemberKeys.fingerprint(peer);
      var claimed = CertificateName.of(peer);
      return () -> members.confirm(key, claimed);
    } catch (SSLPeerUnverifiedException | CertificateException _) {
      return () -> false;
    }
  }

  private static PeerCheck roleCheck(Set<ProcessRole> allowed) {
    return name -> {
      if (name.roles().stream().noneMatch(allowed::contains)) {
        throw new CertificateException(name + " has none of the roles " + allowed);
      }
    };
  }

  SslHandler server(Set<ProcessRole> allowed) throws IOException {

    return handler(SslContextBuilder.forServer(keys), roleCheck(allowed));
  }

  SslHandler client(String node, ProcessRole role) throws IOException {

    return handler(
        SslContextBuilder.forClient().keyManager(keys),
        name -> {
          if (!name.node().equals(node) || !name.roles().contains(role)) {
            throw new CertificateException(
                "expected " + node + " (" + role.label() + "), found " + name);
          }
        });
  }

  /** Checks a peer whose certificate belongs to this cluster. */
  private interface PeerCheck {
    void check(CertificateName name) throws CertificateException;
  }

  /**
   * Uses BoringSSL where available: every shard passes here, and the JDK's TLS takes several times
   * as long.
   */
  private SslHandler handler(SslContextBuilder side, PeerCheck check) throws IOException {
    return side.sslProvider(OpenSsl.isAvailable() ? SslProvider.OPENSSL : SslProvider.JDK)
        .protocols("TLSv1.3")
        .trustManager(new ClusterTrust(check, check))
        .clientAuth(ClientAuth.REQUIRE)
        // The trust manager checks the name in the certificate instead of the host name.
        .endpointIdentificationAlgorithm(null)
        .build()
        // A handler made from an engine would decrypt each record of 16 KiB in a step of its own.
        .newHandler(ByteBufAllocator.DEFAULT);
  }

  /** Trusts the members that pass a check. The host does not matter, because machines may move. */
  private final class ClusterTrust extends PeerTrust {
    private final PeerCheck ofClients;
    private final PeerCheck ofServers;

    ClusterTrust(PeerCheck ofClients, PeerCheck ofServers) {
      this.ofClients = ofClients;
      this.ofServers = ofServers;
    }

    private X509ExtendedTrustManager ignoringDates(X509Certificate peer)
        throws CertificateException {
      return AuthorityTrust.at(peer.getNotBefore().toInstant(), authority);
    }

    private CertificateName confirmedName(X509Certificate peer) throws CertificateException {
      var claimed = CertificateName.of(peer);
      if (!claimed.cluster().equals(name.cluster())) {
        throw new CertificateException(claimed + " belongs to cluster " + claimed.cluster());
      }
      if (!members.confirm(MemberKeys.fingerprint(peer), claimed)) {
        throw new CertificateException(claimed + " is not on the list of members");
      }
      return claimed;
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type)
        throws CertificateException {
      ignoringDates(chain[0]).checkClientTrusted(chain, type);
      ofClients.check(confirmedName(chain[0]));
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type)
        throws CertificateException {
      ignoringDates(chain[0]).checkServerTrusted(chain, type);
      ofServers.check(confirmedName(chain[0]));
    }
  }
}
