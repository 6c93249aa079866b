package ninebark.storagenode.trust;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.bouncycastle.asn1.x509.AuthorityKeyIdentifier;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.SubjectKeyIdentifier;
import org.bouncycastle.cert.jcajce.JcaX509CertificateHolder;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CertificatesTest {
  private static final UUID CLUSTER = new UUID(1, 2);
  private final Instant now = Instant.now().truncatedTo(ChronoUnit.SECONDS);

  @TempDir Path folder;
  private ClusterAuthority authority;

  @BeforeEach
  void init() throws IOException {
    authority = ClusterAuthority.init(folder.resolve("ca"), CLUSTER, now);
  }

  @Test
  void a_member_without_the_authority_has_the_roles_that_were_signed_for_it() throws IOException {
    var signer = MemberKeys.generate(CLUSTER, now);
    var own = MemberKeys.generate(new UUID(3, 4), now);
    var storage = Set.of(ProcessRole.STORAGE);
    var joined =
        own.withCertificate(
            signer.authorityCertificate(), signer.sign(own.publicKey(), "n1", storage, now));

    assertThat(joined.credentials("n2", ProcessRole.ALL, now, (_, _) -> true).name())
        .isEqualTo(new CertificateName(CLUSTER, "n1", storage));
    assertThatThrownBy(() -> joined.sign(own.publicKey(), "n1", ProcessRole.ALL, now))
        .isInstanceOf(IOException.class);
  }

  @Test
  void private_keys_can_be_read_by_their_owner_only() throws IOException {
    var issued = authority.issue(folder, "store", List.of("localhost"), Duration.ofDays(30), now);
    for (var key : List.of(issued.key(), folder.resolve("ca/ca.key"))) {
      assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(key)))
          .isEqualTo("rw-------");
    }
  }

  /** Python refuses any other chain since its release 3.13, as does OpenSSL's strict mode. */
  @Test
  void a_certificate_names_the_key_of_its_authority_as_rfc_5280_requires() throws Exception {
    var issued = authority.issue(folder, "store", List.of("localhost"), Duration.ofDays(30), now);
    var root = new JcaX509CertificateHolder(authority.certificate());
    var leaf = new JcaX509CertificateHolder(Pem.certificates(issued.certificate()).getFirst());

    assertThat(root.getExtension(Extension.subjectKeyIdentifier)).isNotNull();
    assertThat(leaf.getExtension(Extension.authorityKeyIdentifier)).isNotNull();
    assertThat(AuthorityKeyIdentifier.fromExtensions(leaf.getExtensions()).getKeyIdentifierOctets())
        .isEqualTo(SubjectKeyIdentifier.fromExtensions(root.getExtensions()).getKeyIdentifier());
  }

  @Test
  void an_authority_is_never_overwritten() {
    assertThatThrownBy(() -> ClusterAuthority.init(folder.resolve("ca"), CLUSTER, now))
        .isInstanceOf(FileAlreadyExistsException.class)
        .hasMessageContaining("never overwritten");
  }

  @Test
  void invalid_node_names_are_refused() {
    for (var bad : List.of("", "a/b", "-x", "a b", "x".repeat(64))) {
      assertThatThrownBy(() -> new CertificateName(CLUSTER, bad, Set.of(ProcessRole.STORAGE)))
          .isInstanceOf(IllegalArgumentException.class);
    }
  }
}
