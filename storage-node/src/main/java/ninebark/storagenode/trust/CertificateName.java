package ninebark.storagenode.trust;

import com.google.re2j.Pattern;
import java.net.URI;
import java.net.URISyntaxException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * The identity in a certificate: a node of one cluster, and its roles. It is stored as subject
 * alternative names of type URI, one for each role: {@code ninebark://CLUSTER/ROLE/NODE}.
 */
public record CertificateName(UUID cluster, String node, Set<ProcessRole> roles) {
  private static final String SCHEME = "ninebark";
  private static final int URI_NAME = 6;
  private static final Pattern NODE = Pattern.compile("[a-zA-Z0-9][a-zA-Z0-9._-]{0,62}");

  public CertificateName {
    requireValid(node);
    if (roles.isEmpty()) {
      throw new IllegalArgumentException("node: found no role, expected at least one");
    }
    roles = Set.copyOf(roles);
  }

  static void requireValid(String node) {
    if (!NODE.matcher(node).matches()) {
      throw new IllegalArgumentException(
          "node name: expected 1 to 63 letters, digits, dots, dashes and underscores, found '"
              + node
              + "'");
    }
  }

  /** Returns one URI for each role. */
  List<String> uris() {
    return roles.stream()
        .sorted()
        .map(role -> SCHEME + "://" + cluster + "/" + role.label() + "/" + node)
        .toList();
  }

  /** Returns the identity in a certificate. Does not check who signed the certificate. */
  public static CertificateName of(X509Certificate certificate) throws CertificateException {
    var found = new ArrayList<CertificateName>();
    for (var uri : uris(certificate)) {
      parse(uri).ifPresent(found::add);
    }
    if (found.isEmpty()) {
      throw new CertificateException("the certificate names no node of a Ninebark cluster");
    }
    var first = found.getFirst();
    var roles = EnumSet.noneOf(ProcessRole.class);
    for (var name : found) {
      if (!name.cluster.equals(first.cluster) || !name.node.equals(first.node)) {
        throw new CertificateException("the certificate names more than one node");
      }
      roles.addAll(name.roles);
    }
    return new CertificateName(first.cluster, first.node, roles);
  }

  static List<URI> uris(X509Certificate certificate) throws CertificateException {
    var names = certificate.getSubjectAlternativeNames();
    var uris = new ArrayList<URI>();
    if (names != null) {
      for (var name : names) {
        if (name.get(0).equals(URI_NAME)) {
          uris.add(uri((String) name.get(1)));
        }
      }
    }
    return uris;
  }

  private static URI uri(String text) throws CertificateException {
    try {
      return new URI(text);
    } catch (URISyntaxException bad) {
      throw malformed(text, bad);
    }
  }

  private static CertificateException malformed(Object name, Exception reason) {
    return new CertificateException("the certificate's name " + name + " is malformed", reason);
  }

  private static boolean isNinebark(URI uri) {
    return SCHEME.equals(uri.getScheme()) && !uri.isOpaque();
  }

  private static UUID clusterOf(URI uri) throws CertificateException {
    try {
      return UUID.fromString(Objects.requireNonNullElse(uri.getHost(), ""));
    } catch (IllegalArgumentException bad) {
      throw malformed(uri, bad);
    }
  }

  private static Optional<CertificateName> parse(URI uri) throws CertificateException {
    if (!isNinebark(uri) || uri.getPath().isEmpty()) {
      return Optional.empty();
    }
    var parts = uri.getPath().split("/", -1);
    if (parts.length != 3) {
      throw new CertificateException("the certificate's name " + uri + " is malformed");
    }
    var role = ProcessRole.parse(parts[1]);
    var cluster = clusterOf(uri);
    try {
      // A role of a later version is ignored; the other roles stay valid.
      return role.map(known -> new CertificateName(cluster, parts[2], Set.of(known)));
    } catch (IllegalArgumentException bad) {
      throw malformed(uri, bad);
    }
  }

  static String authorityUri(UUID cluster) {
    return SCHEME + "://" + cluster;
  }

  /** Returns the cluster of an authority's certificate. */
  static UUID cluster(X509Certificate authority) throws CertificateException {
    for (var uri : uris(authority)) {
      if (isNinebark(uri) && uri.getPath().isEmpty()) {
        return clusterOf(uri);
      }
    }
    throw new CertificateException(
        "the certificate does not belong to the authority of a Ninebark cluster");
  }

  @Override
  public String toString() {
    return node + " (" + ProcessRole.describe(roles) + ")";
  }
}
