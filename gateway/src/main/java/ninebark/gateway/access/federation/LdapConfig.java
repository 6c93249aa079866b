package ninebark.gateway.access.federation;

import com.google.re2j.Pattern;
import com.unboundid.ldap.sdk.DN;
import java.nio.file.Path;
import java.util.Optional;

/**
 * The LDAP server whose users may log in.
 *
 * @param url {@code ldaps://} for TLS, or {@code ldap://} for StartTLS
 * @param user the name with which a user logs in to the server; {@code %s} stands for what the user
 *     types. It is a DN, or a name such as {@code %s@example.org} for Active Directory
 * @param groups DN of the entry below which groups count
 * @param authority PEM file with the certificate of the authority that the server's certificate is
 *     from; empty for public authorities
 */
public record LdapConfig(String url, String user, String groups, Optional<Path> authority) {
  private static final Pattern URL = Pattern.compile("ldaps?://[^/?#@]+");

  public LdapConfig {
    if (!URL.matcher(url).matches()) {
      throw new IllegalArgumentException(
          "url: found '" + url + "', expected one such as ldaps://ldap.example.org");
    }
    if (!user.contains("%s")) {
      throw new IllegalArgumentException(
          "user: found '" + user + "', expected one with %s for the name");
    }
    if (!DN.isValidDN(groups) || groups.isBlank()) {
      throw new IllegalArgumentException("groups: found '" + groups + "', expected a DN");
    }
  }

  /** Returns true if users log in with their DN. */
  boolean hasUserDn() {
    return DN.isValidDN(user);
  }
}
