package ninebark.storagenode.trust;

import com.google.re2j.Pattern;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import javax.security.auth.x500.X500Principal;
import ninebark.storagenode.failure.Failures;
import org.bouncycastle.asn1.x509.AuthorityKeyIdentifier;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.asn1.x509.SubjectKeyIdentifier;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.cert.CertIOException;
import org.bouncycastle.cert.bc.BcX509ExtensionUtils;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509ExtensionUtils;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/**
 * A certificate authority. That of a cluster has no files, and is part of {@link MemberKeys}. A
 * private authority for HTTPS lies in a folder, with {@code ca.pem} for the clients and the secret
 * {@code ca.key}.
 */
public final class ClusterAuthority {
  /** A long period, because replacing the authority requires changes on every node. */
  public static final Duration VALIDITY = Duration.ofDays(3650);

  /** Certificates are backdated because the clocks of nodes may be slow. */
  private static final Duration BACKDATED = Duration.ofHours(1);

  private static final String CERTIFICATE = "ca.pem";
  private static final String KEY = "ca.key";

  /** Empty for the authority of a cluster, which {@link MemberKeys} holds. */
  private final Optional<Path> folder;

  private final X509Certificate certificate;
  private final PrivateKey key;
  private final UUID cluster;

  public record Issued(Path certificate, Path key, Instant notAfter) {
    static Issued write(Path into, String node, X509Certificate certificate, PrivateKey key)
        throws IOException {
      Files.createDirectories(into);
      var files =
          new Issued(
              into.resolve(node + ".pem"),
              into.resolve(node + ".key"),
              certificate.getNotAfter().toInstant());
      Pem.write(files.key, key);
      Pem.write(files.certificate, certificate);
      return files;
    }
  }

  private ClusterAuthority(
      Optional<Path> folder, X509Certificate certificate, PrivateKey key, UUID cluster) {
    this.folder = folder;
    this.certificate = certificate;
    this.key = key;
    this.cluster = cluster;
  }

  /** Creates an authority for HTTPS. It never replaces one, because clients may trust that. */
  public static ClusterAuthority init(Path folder, UUID cluster, Instant now) throws IOException {
    Files.createDirectories(folder);
    for (var name : List.of(CERTIFICATE, KEY)) {
      if (Files.exists(folder.resolve(name))) {
        throw new FileAlreadyExistsException(
            folder.resolve(name) + " exists already; an authority is never overwritten");
      }
    }
    var created = create(cluster, now);
    Pem.write(folder.resolve(KEY), created.key);
    Pem.write(folder.resolve(CERTIFICATE), created.certificate);
    return new ClusterAuthority(Optional.of(folder), created.certificate, created.key, cluster);
  }

  /** Creates an authority without files. */
  static ClusterAuthority create(UUID cluster, Instant now) throws IOException {
    var pair = Pem.newPair();
    var name = new X500Principal("CN=Ninebark cluster " + cluster);
    var builder = builder(name, name, pair.getPublic(), now, VALIDITY);
    builder.addExtension(Extension.basicConstraints, true, new BasicConstraints(0));
    builder.addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.keyCertSign));
    builder.addExtension(
        Extension.subjectAlternativeName,
        false,
        new GeneralNames(
            new GeneralName(
                GeneralName.uniformResourceIdentifier, CertificateName.authorityUri(cluster))));
    var issued = sign(builder, pair.getPrivate());
    return new ClusterAuthority(Optional.empty(), issued, pair.getPrivate(), cluster);
  }

  /** Returns an authority without files. */
  static ClusterAuthority of(X509Certificate certificate, PrivateKey key)
      throws GeneralSecurityException {
    return new ClusterAuthority(
        Optional.empty(), certificate, key, CertificateName.cluster(certificate));
  }

  public static ClusterAuthority open(Path folder) throws IOException {
    var certificate = Pem.certificates(folder.resolve(CERTIFICATE)).getFirst();
    try {
      return new ClusterAuthority(
          Optional.of(folder),
          certificate,
          ServerKey.readKey(folder.resolve(KEY)),
          CertificateName.cluster(certificate));
    } catch (GeneralSecurityException foreign) {
      throw new IOException(
          folder.resolve(CERTIFICATE) + ": " + Failures.describe(foreign), foreign);
    }
  }

  public UUID cluster() {
    return cluster;
  }

  /** Returns the file that clients must trust. */
  public Path certificateFile() {
    return folder.orElseThrow().resolve(CERTIFICATE);
  }

  /**
   * Creates a key and a certificate for an HTTPS server, in the files {@code NAME.pem} and {@code
   * NAME.key}. It replaces existing files, so this also renews a certificate.
   *
   * @param hosts the names and addresses that clients use; at least one
   */
  public Issued issue(Path into, String name, List<String> hosts, Duration validity, Instant now)
      throws IOException {
    CertificateName.requireValid(name);
    var pair = Pem.newPair();
    var names = hosts.stream().map(ClusterAuthority::hostName).toList();
    var issued = signWithNames(leaf(name, pair.getPublic(), now.plus(validity), now), names);
    return Issued.write(into, name, issued, pair.getPrivate());
  }

  X509Certificate signMember(PublicKey memberKey, CertificateName name, Instant now)
      throws IOException {
    var names =
        name.uris().stream()
            .map(uri -> new GeneralName(GeneralName.uniformResourceIdentifier, uri))
            .toList();
    return signWithNames(leaf(name.node(), memberKey, now.plus(VALIDITY), now), names);
  }

  private X509Certificate signWithNames(
      JcaX509v3CertificateBuilder builder, List<GeneralName> names) throws IOException {
    builder.addExtension(
        Extension.extendedKeyUsage,
        false,
        new ExtendedKeyUsage(
            new KeyPurposeId[] {KeyPurposeId.id_kp_serverAuth, KeyPurposeId.id_kp_clientAuth}));
    builder.addExtension(
        Extension.subjectAlternativeName,
        false,
        new GeneralNames(names.toArray(GeneralName[]::new)));
    return sign(builder, key);
  }

  /**
   * Signs a certificate that names no node. It proves that a {@link MemberPort} belongs to the
   * authority, and gives no access to the cluster.
   */
  X509Certificate signWithoutName(PublicKey server, Instant now) throws IOException {
    return sign(leaf("invitation", server, now.plus(VALIDITY), now), key);
  }

  private JcaX509v3CertificateBuilder leaf(
      String name, PublicKey leafKey, Instant notAfter, Instant now) throws IOException {
    var builder =
        builder(
            certificate.getSubjectX500Principal(),
            new X500Principal("CN=" + name),
            leafKey,
            now,
            Duration.between(now, notAfter));
    builder.addExtension(Extension.basicConstraints, true, new BasicConstraints(false));
    builder.addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.digitalSignature));
    // Strict clients, such as Python since 3.13, require the identifier of the authority's key.
    // An authority that 0.4.0 has created lacks that identifier.
    var authorityKey = certificate.getExtensionValue(Extension.subjectKeyIdentifier.getId());
    if (authorityKey != null) {
      var id =
          SubjectKeyIdentifier.getInstance(JcaX509ExtensionUtils.parseExtensionValue(authorityKey));
      builder.addExtension(
          Extension.authorityKeyIdentifier,
          false,
          new AuthorityKeyIdentifier(id.getKeyIdentifier()));
    }
    return builder;
  }

  PrivateKey key() {
    return key;
  }

  X509Certificate certificate() {
    return certificate;
  }

  private static GeneralName hostName(String host) {
    boolean address = host.indexOf(':') >= 0 || Pattern.matches("[0-9.]+", host);
    return new GeneralName(address ? GeneralName.iPAddress : GeneralName.dNSName, host);
  }

  private static JcaX509v3CertificateBuilder builder(
      X500Principal issuer, X500Principal subject, PublicKey key, Instant now, Duration validity)
      throws IOException {
    var serial = new BigInteger(127, new SecureRandom()).setBit(126);
    var builder =
        new JcaX509v3CertificateBuilder(
            issuer,
            serial,
            Date.from(now.minus(BACKDATED)),
            Date.from(now.plus(validity)),
            subject,
            key);
    var keyInfo = SubjectPublicKeyInfo.getInstance(key.getEncoded());
    builder.addExtension(
        Extension.subjectKeyIdentifier,
        false,
        new BcX509ExtensionUtils().createSubjectKeyIdentifier(keyInfo));
    return builder;
  }

  private static X509Certificate sign(JcaX509v3CertificateBuilder builder, PrivateKey key)
      throws IOException {
    try {
      return new JcaX509CertificateConverter()
          .getCertificate(builder.build(new JcaContentSignerBuilder("SHA256withECDSA").build(key)));
    } catch (OperatorCreationException | GeneralSecurityException unsupported) {
      throw new CertIOException(
          "cannot create a certificate: " + Failures.describe(unsupported), unsupported);
    }
  }
}
