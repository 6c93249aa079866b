package ninebark.gateway.services.iam;

import java.io.IOException;
import java.net.InetAddress;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import ninebark.gateway.access.federation.LdapDirectory;
import ninebark.gateway.access.federation.LoginException;
import ninebark.gateway.access.federation.ProviderRoute;
import ninebark.gateway.access.identities.DirectoryLogin;
import ninebark.gateway.access.identities.FederatedLogin;
import ninebark.gateway.access.identities.IamException;
import ninebark.gateway.access.identities.Identities;
import ninebark.gateway.access.principal.KeyHolder;
import ninebark.gateway.access.principal.Principal;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.protocol.request.RequestOrigin;
import ninebark.gateway.s3.condition.ConditionSource;
import ninebark.gateway.s3.condition.RequestConditionValues;

/**
 * Tries logins with tokens of identity providers and with passwords of the LDAP directory, and
 * issues no credentials. It has no cached keys of providers, so the first login also tests whether
 * they can be fetched. Threads: safe.
 */
public final class LoginExplainer {
  private final Identities identities;
  private final Optional<LdapDirectory> directory;
  private final FederatedLogin login;
  private final InstantSource clock;

  /**
   * @param directory users who may log in with a password
   */
  public LoginExplainer(
      Identities identities,
      Optional<LdapDirectory> directory,
      List<ProviderRoute> routes,
      InstantSource clock) {
    this.identities = identities;
    this.directory = directory;
    this.login = new FederatedLogin(identities, Optional.empty(), routes);
    this.clock = clock;
  }

  /**
   * Explains whether the owner of a token may assume a role.
   *
   * @param roleName name of a role of the account that owns the store, or an ARN
   * @throws IllegalArgumentException if the role does not exist
   */
  public LoginExplanation explain(String roleName, String token) throws IOException {
    var _ = identities.refresh();
    var arn = identities.roleArn(roleName);
    var role =
        identities
            .role(arn)
            .orElseThrow(() -> new IllegalArgumentException("unknown role " + roleName));
    var now = clock.instant();
    Principal.Authenticated caller;
    try {
      caller = login.ownerOfToken(token, arn, now);
    } catch (IamException refused) {
      return refused(refused.getMessage());
    } catch (LoginException refused) {
      return refused(text(refused));
    }
    var conditions =
        new RequestConditionValues(
            ConditionSource.withoutBucket(caller, Headers.EMPTY, RequestOrigin.NOT_SENT, now));
    var action = "sts:" + FederatedLogin.WITH_TOKEN;
    return new LoginExplanation(
        Optional.empty(),
        SessionActions.isTrusted(identities.accounts(), caller, conditions, role, arn, action),
        caller.holder().token().map(KeyHolder.Token::claims).orElse(Map.of()),
        SessionActions.trustPolicy(role, caller).explain(caller.caller(), action, "", conditions));
  }

  /**
   * Explains which rights a user of the LDAP directory gets.
   *
   * @throws IllegalArgumentException if the store has no LDAP server
   */
  public DirectoryLogin explainPassword(Optional<InetAddress> client, String user, String password)
      throws IOException {
    var server =
        directory.orElseThrow(
            () -> new IllegalArgumentException("this store has no LDAP server for logins"));
    var _ = identities.refresh();
    try {
      return new DirectoryLogin(
          Optional.empty(),
          identities.failedLogins().login(server, client, user, password).groups().stream()
              .collect(Collectors.toMap(group -> group, identities::policiesOfGroup)));
    } catch (LoginException refused) {
      return new DirectoryLogin(Optional.of(text(refused)), Map.of());
    }
  }

  private static String text(LoginException refused) {
    return (refused.getMessage() + " " + refused.detail()).strip();
  }

  private static LoginExplanation refused(String reason) {
    return new LoginExplanation(Optional.of(reason), false, Map.of(), List.of());
  }
}
