package ninebark.gateway.services.console;

import java.io.IOException;
import java.util.Set;
import ninebark.gateway.access.federation.CodeLogin;
import ninebark.gateway.access.federation.OpenIdProvider;
import ninebark.gateway.access.identities.ConsoleSessions;
import ninebark.gateway.http.Exchange;
import ninebark.gateway.http.error.S3Error;

/**
 * One call of a login at an OpenID Connect provider.
 *
 * <p>The page {@linkplain #start starts} the login, keeps its state and its verifier in the storage
 * of its origin, and goes to the provider. The provider sends the browser back to {@code
 * /console/openid}, where the page compares the state, and hands in the code with the verifier. So
 * the server remembers nothing, and no other origin can begin or finish a login for this one.
 */
record ProviderLogin(CodeLogin provider, ConsoleSessions sessions, Exchange exchange) {
  CodeLogin.Started start() throws IOException {
    return provider.start(returnUrl(), thumbprints());
  }

  /** Exchanges a code for an ID token, which is not verified yet. */
  String idToken(String code, String verifier) throws IOException {
    return provider.token(code, verifier, returnUrl(), thumbprints());
  }

  private String returnUrl() {
    return (exchange.isEncrypted() ? "https://" : "http://")
        + exchange.headers().first("host").orElse("")
        + exchange.signedTarget().path();
  }

  private Set<String> thumbprints() throws IOException {
    return sessions
        .provider(provider.config().issuer())
        .map(OpenIdProvider::thumbprints)
        .orElseThrow(() ->
            S3Error.ACCESS_DENIED.because(
                "The provider is not registered: see 'aws iam"
                    + " create-open-id-connect-provider'."));
  }
}
