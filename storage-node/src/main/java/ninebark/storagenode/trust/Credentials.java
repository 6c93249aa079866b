package ninebark.storagenode.trust;

import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.file.ReloadedFiles;

/**
 * This node's certificate and key, and the trusted authorities. Changed files are read again for
 * the next connection, so certificates are renewed without a restart.
 *
 * <p>Threads: safe.
 */
public final class Credentials {
  private final Path authorityFile;
  private final Path certificateFile;
  private final Path keyFile;
  private final Optional<Predicate<String>> members;
  private final ReloadedFiles<Material> material;

  /**
   * The content of the files. Chains are checked with objects created once, because connections are
   * opened often.
   */
  private record Material(
      X509ExtendedTrustManager authorities,
      List<X509Certificate> chain,
      PrivateKey key,
      CertificateName name,
      Optional<Predicate<String>> members) {
    /**
     * Members sign their own certificates, so the dates in them prove nothing, and only the list of
     * members counts. To check the dates would cut off a machine with a wrong clock.
     */
    X509ExtendedTrustManager trustFor(X509Certificate certificate) throws CertificateException {
      return members.isPresent()
          ? AuthorityTrust.at(certificate.getNotBefore().toInstant(), authorities)
          : authorities;
    }
  }

  private Credentials(
      Path authorityFile, Path certificateFile, Path keyFile, Optional<Predicate<String>> members)
      throws IOException {
    this.members = members;
    this.authorityFile = authorityFile;
    this.certificateFile = certificateFile;
    this.keyFile = keyFile;
    material = new ReloadedFiles<>(List.of(authorityFile, certificateFile, keyFile), this::read);
  }

  /**
   * @param authority certificates of the cluster's authority; two while it is being replaced
   * @throws IOException if the files do not match
   */
  public static Credentials open(Path authority, Path certificate, Path key) throws IOException {
    return new Credentials(authority, certificate, key, Optional.empty());
  }

  /**
   * @param isMember a further condition on each peer, by the fingerprint of its key
   */
  static Credentials open(Path authority, Path certificate, Path key, Predicate<String> isMember)
      throws IOException {
    return new Credentials(authority, certificate, key, Optional.of(isMember));
  }

  public X509Certificate certificate() {
    return current().chain.getFirst();
  }

  public CertificateName name() {
    return current().name;
  }

  /** Returns the key and certificate, for a library that sets up TLS itself. */
  public X509ExtendedKeyManager keys() {
    return new ReloadingKey(() -> current().chain, () -> current().key);
  }

  /**
   * Returns the trusted certificates, for a library that sets up TLS itself. The other side must
   * have these roles.
   */
  public X509ExtendedTrustManager trust(Set<ProcessRole> clients, ProcessRole server) {
    return new PeerTrust() {
      @Override
      public void checkClientTrusted(X509Certificate[] chain, String type)
          throws CertificateException {
        trust(current(), roleCheck(clients)).checkClientTrusted(chain, type);
      }

      @Override
      public void checkServerTrusted(X509Certificate[] chain, String type)
          throws CertificateException {
        trust(current(), roleCheck(Set.of(server))).checkServerTrusted(chain, type);
      }
    };
  }

  /**
   * Returns a check that is true while the peer of a connection is still accepted. A machine may be
   * removed long after its handshake, so the check is cheap enough to repeat for each message.
   */
  public BooleanSupplier acceptance(SSLSession session) {
    try {
      var key = MemberKeys.fingerprint((X509Certificate) session.getPeerCertificates()[0]);
      return () -> members.isEmpty() || members.get().test(key);
    } catch (SSLPeerUnverifiedException _) {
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
    var now = current();
    return handler(SslContextBuilder.forServer(keys(now)), now, roleCheck(allowed));
  }

  SslHandler client(String node, ProcessRole role) throws IOException {
    var now = current();
    return handler(
        SslContextBuilder.forClient().keyManager(keys(now)),
        now,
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

  /** A key store would encrypt the key for each connection, which takes as long as a handshake. */
  private static X509ExtendedKeyManager keys(Material material) {
    return new ReloadingKey(material::chain, material::key);
  }

  /**
   * Uses BoringSSL where available: every shard passes here, and the JDK's TLS takes several times
   * as long.
   */
  private static SslHandler handler(SslContextBuilder side, Material material, PeerCheck check)
      throws IOException {
    return side.sslProvider(OpenSsl.isAvailable() ? SslProvider.OPENSSL : SslProvider.JDK)
        .protocols("TLSv1.3")
        .trustManager(trust(material, check))
        .clientAuth(ClientAuth.REQUIRE)
        // The trust manager checks the name in the certificate instead of the host name.
        .endpointIdentificationAlgorithm(null)
        .build()
        // A handler made from an engine would decrypt each record of 16 KiB in a step of its own.
        .newHandler(ByteBufAllocator.DEFAULT);
  }

  private static X509ExtendedTrustManager trust(Material material, PeerCheck check) {
    return new ClusterTrust(material, check);
  }

  private Material current() {
    return material.reload();
  }

  private Material read() throws IOException {
    var authorities = Pem.certificates(authorityFile);
    var chain = Pem.certificates(certificateFile);
    var key = ServerKey.readKey(keyFile);
    try {
      var name = CertificateName.of(chain.getFirst());
      if (!ServerKey.isPair(chain.getFirst(), key)) {
        throw new IOException(keyFile + " does not match the certificate in " + certificateFile);
      }
      for (var authority : authorities) {
        UUID cluster = CertificateName.cluster(authority);
        if (!cluster.equals(name.cluster())) {
          throw new IOException(
              "%s belongs to cluster %s, the authority in %s to cluster %s"
                  .formatted(certificateFile, name.cluster(), authorityFile, cluster));
        }
      }
      var found = new Material(AuthorityTrust.of(authorities), chain, key, name, members);
      found
          .trustFor(chain.getFirst())
          .checkClientTrusted(chain.toArray(X509Certificate[]::new), "EC");
      return found;
    } catch (GeneralSecurityException refused) {
      throw new IOException(
          certificateFile + ": cannot be used: " + Failures.describe(refused), refused);
    }
  }

  /**
   * Trusts a peer if the authority signed its certificate, for this cluster and for an allowed
   * role. The host does not matter, because nodes may move.
   */
  private static final class ClusterTrust extends PeerTrust {
    private final Material material;
    private final PeerCheck check;

    ClusterTrust(Material material, PeerCheck check) {
      this.material = material;
      this.check = check;
    }

    private void checkName(X509Certificate[] chain) throws CertificateException {
      var name = CertificateName.of(chain[0]);
      if (!name.cluster().equals(material.name.cluster())) {
        throw new CertificateException(name + " belongs to cluster " + name.cluster());
      }
      var members = material.members;
      if (members.isPresent() && !members.get().test(MemberKeys.fingerprint(chain[0]))) {
        throw new CertificateException(name.node() + " is not on the list of members");
      }
      check.check(name);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type)
        throws CertificateException {
      material.trustFor(chain[0]).checkClientTrusted(chain, type);
      checkName(chain);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type)
        throws CertificateException {
      material.trustFor(chain[0]).checkServerTrusted(chain, type);
      checkName(chain);
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
      return material.authorities.getAcceptedIssuers();
    }
  }
}
