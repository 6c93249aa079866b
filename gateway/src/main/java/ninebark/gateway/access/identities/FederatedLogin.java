package ninebark.gateway.access.identities;

import java.net.InetAddress;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import ninebark.gateway.access.Account;
import ninebark.gateway.access.federation.LdapDirectory;
import ninebark.gateway.access.federation.LoginException;
import ninebark.gateway.access.federation.OpenIdProvider;
import ninebark.gateway.access.federation.ProviderRoute;
import ninebark.gateway.access.federation.TokenVerifier;
import ninebark.gateway.access.federation.VerifiedToken;
import ninebark.gateway.access.policy.Caller;
import ninebark.gateway.access.policy.Permissions;
import ninebark.gateway.access.principal.AccountControls;
import ninebark.gateway.access.principal.KeyHolder;
import ninebark.gateway.access.principal.Principal;
import ninebark.gateway.http.client.AddressRule;
import ninebark.gateway.http.message.QueryParameters;
import ninebark.storagenode.ClientId;
import ninebark.storagenode.text.Texts;

/**
 * Identifies the principals of unsigned requests to STS: by a token of a registered identity
 * provider, or by a name and password of the LDAP directory. Threads: safe.
 */
public final class FederatedLogin {
  public static final String WITH_TOKEN = "AssumeRoleWithWebIdentity";

  /** An action that MinIO has added to STS. */
  public static final String WITH_PASSWORD = "AssumeRoleWithLDAPIdentity";

  private final Identities identities;
  private final Optional<LdapDirectory> directory;
  private final TokenVerifier verifier;

  public FederatedLogin(
      Identities identities, Optional<LdapDirectory> directory, List<ProviderRoute> routes) {
    this.verifier = new TokenVerifier(routes);
    this.identities = identities;
    this.directory = directory;
  }

  /** Returns the principal of a request; empty if its action requires a signature. */
  public Optional<Principal.Authenticated> caller(
      QueryParameters parameters, Optional<InetAddress> client, Instant now) {
    try {
      return switch (parameters.first("Action").orElse("")) {
        case WITH_TOKEN ->
            Optional.of(
                ownerOfToken(
                    required(parameters, "WebIdentityToken"),
                    required(parameters, "RoleArn"),
                    now));
        case WITH_PASSWORD -> Optional.of(userOfDirectory(parameters, client, now));
        default -> Optional.empty();
      };
    } catch (LoginException refused) {
      throw new IamException(
          400,
          switch (refused.reason()) {
            case INVALID -> "InvalidIdentityToken";
            case EXPIRED -> "ExpiredTokenException";
            case PROVIDER_UNAVAILABLE -> "IDPCommunicationError";
          },
          refused.getMessage());
    }
  }

  /**
   * Returns the owner of a token as a caller without permissions, which trust policies know by the
   * ARN of its provider. Its account is that of the requested role.
   */
  public Principal.Authenticated ownerOfToken(String token, String roleArn, Instant now)
      throws LoginException {
    var role = roleArn.split(":", 6);
    var account =
        (role.length == 6 ? identities.accounts().named(role[4]) : Optional.<Account>empty())
            .orElseThrow(() ->
                new IamException(
                    403, "AccessDenied", "Not authorized to perform sts:" + WITH_TOKEN));
    var issuer = TokenVerifier.issuerOf(token);
    var provider =
        identities
            .provider(account.id().number(), issuer)
            .orElseThrow(() ->
                new IamException(
                    400,
                    "InvalidIdentityToken",
                    "No OpenIDConnect provider found in your account for " + issuer));
    // Other accounts reach the store's own network only for a provider that its owner has too.
    var addresses =
        identities.provider(identities.accounts().owner().id().number(), issuer).isPresent()
            ? AddressRule.DECLARED
            : AddressRule.PUBLIC;
    // Anybody can ask for this, but the account has chosen the host, so its share resolves the
    // name.
    var verified =
        ScopedValue.where(ClientId.CURRENT, new ClientId(account.id().value(), ""))
            .call(() ->
                verifier.verify(
                    new OpenIdProvider(
                        provider.url, provider.clientIds, provider.thumbprints, addresses),
                    token,
                    now));
    return new Principal.Authenticated(
        account.id(),
        account.displayName(),
        provider.id,
        holder(provider, provider.arn(account.id().number()), verified, now));
  }

  /** Returns a user of the directory with the permissions of its groups. */
  private Principal.Authenticated userOfDirectory(
      QueryParameters parameters, Optional<InetAddress> client, Instant now) throws LoginException {
    var server =
        directory.orElseThrow(() ->
            new IamException(400, "InvalidAction", "This store has no LDAP server for logins."));
    var user =
        identities
            .failedLogins()
            .login(
                server,
                client,
                required(parameters, "LDAPUsername"),
                required(parameters, "LDAPPassword"));
    return identities.directoryUser(user.name(), user.groups(), now);
  }

  private static String required(QueryParameters parameters, String name) {
    return parameters
        .first(name)
        .filter(value -> !value.isEmpty())
        .orElseThrow(() -> IamException.invalid("The parameter " + name + " is missing."));
  }

  private static KeyHolder holder(
      IamResource.Provider provider, String arn, VerifiedToken token, Instant now) {
    return new KeyHolder(
        new Caller(Set.of(), arn, arn, Optional.empty()),
        token.subject(),
        Optional.empty(),
        token.tags(),
        Optional.of(new KeyHolder.Token(now, provider.id, conditionKeys(provider, token))),
        Optional.of(new Permissions(List.of(), List.of())),
        AccountControls.NONE);
  }

  /** Returns the claims by their condition keys, such as {@code login.example.org/staff:sub}. */
  private static Map<String, List<String>> conditionKeys(
      IamResource.Provider provider, VerifiedToken token) {
    var prefix = Texts.lowerCase(provider.name) + ":";
    var keys = new HashMap<String, List<String>>();
    token.claims().forEach((name, values) -> keys.put(prefix + name, values));
    return keys;
  }
}
