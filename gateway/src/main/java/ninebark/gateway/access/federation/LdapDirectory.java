package ninebark.gateway.access.federation;

import com.google.re2j.Pattern;
import com.unboundid.ldap.sdk.DN;
import com.unboundid.ldap.sdk.Filter;
import com.unboundid.ldap.sdk.LDAPConnection;
import com.unboundid.ldap.sdk.LDAPConnectionOptions;
import com.unboundid.ldap.sdk.LDAPException;
import com.unboundid.ldap.sdk.LDAPURL;
import com.unboundid.ldap.sdk.RDN;
import com.unboundid.ldap.sdk.ResultCode;
import com.unboundid.ldap.sdk.SearchRequest;
import com.unboundid.ldap.sdk.SearchScope;
import com.unboundid.ldap.sdk.extensions.StartTLSExtendedRequest;
import com.unboundid.util.ssl.HostNameSSLSocketVerifier;
import com.unboundid.util.ssl.JVMDefaultTrustManager;
import com.unboundid.util.ssl.SSLUtil;
import java.io.IOException;
import java.nio.file.Files;
import java.security.GeneralSecurityException;
import java.text.Normalizer;
import java.util.Arrays;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Semaphore;
import javax.net.ssl.SSLContext;
import javax.net.ssl.X509TrustManager;
import ninebark.gateway.access.federation.LoginException.Reason;
import ninebark.gateway.http.client.AddressRule;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.text.Texts;
import ninebark.storagenode.trust.AuthorityTrust;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Verifies passwords with an LDAP server, and reads the groups of users. Each login has a
 * connection of its own, on which the user is authenticated. Threads: safe.
 */
public final class LdapDirectory {
  private static final Logger LOG = LoggerFactory.getLogger(LdapDirectory.class);

  private static final int TIMEOUT_MILLIS = 10_000;
  private static final int MAX_TYPED_CHARS = 256;
  private static final int MAX_GROUPS = 1_000;
  private static final int MAX_MESSAGE_BYTES = 1 << 20;

  /** Further logins are refused, so that strangers cannot flood the server. */
  private static final int MAX_LOGINS_AT_ONCE = 8;

  private final LdapConfig config;
  private final SSLContext tls;
  private final Semaphore logins = new Semaphore(MAX_LOGINS_AT_ONCE);

  /**
   * A user whose password was correct.
   *
   * @param name in lower case, because LDAP ignores the case
   * @param groups names of the user's groups, in lower case
   */
  public record User(String name, Set<String> groups) {
    public User {
      groups = Set.copyOf(groups);
    }
  }

  /**
   * @throws IOException if the certificate of the authority cannot be read
   */
  public LdapDirectory(LdapConfig config) throws IOException {
    this.config = config;
    if (config.authority().isPresent() && !Files.isReadable(config.authority().get())) {
      throw new IOException("ldap: cannot read the certificate " + config.authority().get());
    }
    try {
      X509TrustManager trust =
          config.authority().isPresent()
              ? AuthorityTrust.read(config.authority().get())
              : JVMDefaultTrustManager.getInstance();
      this.tls = new SSLUtil(trust).createSSLContext();
    } catch (GeneralSecurityException failed) {
      throw new IOException("ldap: TLS cannot be used", failed);
    }
  }

  /** Returns the user with this name and password. */
  public User login(String typedName, String password) throws LoginException {
    var name = normalized(typedName).orElseThrow(LdapDirectory::wrongPassword);
    // Servers accept an empty password as an anonymous login.
    if (!isLegalName(name) || password.isEmpty()) {
      throw wrongPassword();
    }
    if (!logins.tryAcquire()) {
      throw new LoginException(
          Reason.PROVIDER_UNAVAILABLE,
          "Too many people log in at the same time. Please try again.");
    }
    try (var connection = connect()) {
      var login = config.user().replace("%s", config.hasUserDn() ? escaped(name) : name);
      connection.bind(login, password);
      var user = config.hasUserDn() ? login : findUser(connection, login);
      return new User(Texts.lowerCase(name), groups(connection, user, name));
    } catch (LDAPException failed) {
      if (failed.getResultCode().equals(ResultCode.INVALID_CREDENTIALS)) {
        throw wrongPassword();
      }
      var reason = FailureText.of(failed);
      LOG.warn("LDAP server {}: a login failed: {}", config.url(), reason);
      throw new LoginException(
          Reason.PROVIDER_UNAVAILABLE,
          "The LDAP server did not confirm the login. The log of the gateway contains the reason.",
          "The reason is: " + reason);
    } finally {
      logins.release();
    }
  }

  /**
   * Returns the spelling that policies know. Servers ignore additional blanks and other forms of
   * the same characters (RFC 4518), and a user must not have several names here.
   *
   * @return empty if the text is too long for a name
   */
  public static Optional<String> normalized(String name) {
    // Normalizing takes quadratic time for a run of accents.
    if (name.length() > MAX_TYPED_CHARS) {
      return Optional.empty();
    }
    return Optional.of(
        Pattern.compile(" +")
            .matcher(Normalizer.normalize(name, Normalizer.Form.NFKC).strip())
            .replaceAll(" "));
  }

  /** Escapes the characters that have a meaning in a DN. */
  private static String escaped(String name) {
    var text = new RDN("uid", name).toString();
    return text.substring(text.indexOf('=') + 1);
  }

  private LDAPConnection connect() throws LDAPException {
    var options = new LDAPConnectionOptions();
    options.setConnectTimeoutMillis(TIMEOUT_MILLIS);
    options.setResponseTimeoutMillis(TIMEOUT_MILLIS);
    options.setMaxMessageSize(MAX_MESSAGE_BYTES);
    options.setFollowReferrals(false);
    options.setSSLSocketVerifier(new HostNameSSLSocketVerifier(true));
    var url = new LDAPURL(config.url());
    try {
      AddressRule.DECLARED.check(url.getHost());
    } catch (IOException refused) {
      throw new LDAPException(ResultCode.CONNECT_ERROR, Failures.describe(refused), refused);
    }
    if (url.getScheme().equals("ldaps")) {
      return new LDAPConnection(tls.getSocketFactory(), options, url.getHost(), url.getPort());
    }
    var connection = new LDAPConnection(options, url.getHost(), url.getPort());
    try {
      var started = connection.processExtendedOperation(new StartTLSExtendedRequest(tls));
      if (!started.getResultCode().equals(ResultCode.SUCCESS)) {
        throw new LDAPException(started.getResultCode(), "the server refuses StartTLS");
      }
      return connection;
    } catch (LDAPException failed) {
      connection.close();
      throw failed;
    }
  }

  /** Returns the DN of the user with this principal name, from the domain of the groups. */
  private String findUser(LDAPConnection connection, String principalName) throws LDAPException {
    var domain =
        Arrays.stream(new DN(config.groups()).getRDNs())
            .filter(part -> part.hasAttribute("dc"))
            .toArray(RDN[]::new);
    var request =
        new SearchRequest(
            new DN(domain).toString(),
            SearchScope.SUB,
            Filter.createEqualityFilter("userPrincipalName", principalName),
            SearchRequest.NO_ATTRIBUTES);
    request.setSizeLimit(1);
    var found = connection.search(request).getSearchEntries();
    if (found.isEmpty()) {
      throw new LDAPException(
          ResultCode.NO_SUCH_OBJECT, "the user has no entry with this userPrincipalName");
    }
    return found.getFirst().getDN();
  }

  private Set<String> groups(LDAPConnection connection, String user, String name)
      throws LDAPException {
    var request =
        new SearchRequest(
            config.groups(),
            SearchScope.SUB,
            Filter.createORFilter(
                Filter.createEqualityFilter("member", user),
                Filter.createEqualityFilter("uniqueMember", user),
                Filter.createEqualityFilter("memberUid", name),
                // This attribute distinguishes upper and lower case, but logins do not.
                Filter.createEqualityFilter("memberUid", Texts.lowerCase(name))),
            "cn");
    request.setSizeLimit(MAX_GROUPS);
    var groups = new TreeSet<String>();
    for (var entry : connection.search(request).getSearchEntries()) {
      if (entry.hasAttribute("cn")) {
        groups.add(Texts.lowerCase(entry.getAttributeValue("cn")));
      }
    }
    return groups;
  }

  private static LoginException wrongPassword() {
    return new LoginException(Reason.INVALID, "The user name or password is wrong.");
  }

  /** Returns true for any text in one line that policies can use as the name of a folder. */
  private static boolean isLegalName(String name) {
    return !name.isEmpty()
        && name.codePointCount(0, name.length()) <= 64
        && !Character.isSpaceChar(name.charAt(0))
        && name.codePoints()
            .allMatch(c ->
                switch (Character.getType(c)) {
                  case Character.CONTROL,
                      Character.FORMAT,
                      Character.PRIVATE_USE,
                      Character.SURROGATE,
                      Character.UNASSIGNED ->
                      false;
                  default -> "/\\*?".indexOf(c) < 0;
                });
  }
}
