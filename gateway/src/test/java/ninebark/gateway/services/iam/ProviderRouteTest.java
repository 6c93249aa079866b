package ninebark.gateway.services.iam;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.security.KeyStore;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import ninebark.gateway.access.federation.LoginException;
import ninebark.gateway.access.federation.OpenIdProvider;
import ninebark.gateway.access.federation.ProviderRoute;
import ninebark.gateway.access.federation.TokenVerifier;
import ninebark.gateway.http.TestCertificate;
import ninebark.gateway.http.client.AddressRule;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Providers with a private authority, at another address than that of their issuer. */
@Tag("gate")
class ProviderRouteTest {
  @Test
  void a_route_needs_the_right_authority_host_and_account(@TempDir Path folder) throws Exception {
    var right = TestCertificate.create(folder, "right").certificate();
    var wrong = TestCertificate.create(folder, "wrong").certificate();
    var password = "password".toCharArray();
    var keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
    keys.init(KeyStore.getInstance(folder.resolve("right.p12").toFile(), password), password);
    var tls = SSLContext.getInstance("TLS");
    tls.init(keys.getKeyManagers(), null, null);
    try (var provider = TestProvider.secure("127.0.0.1", tls)) {
      provider.outerAddress = Optional.of("https://localhost:1");
      var inner = provider.address();
      assertThat(verifies(provider, inner, wrong, AddressRule.DECLARED)).isFalse();
      assertThat(verifies(provider, inner, folder.resolve("missing"), AddressRule.DECLARED))
          .isFalse();
      assertThat(
              verifies(
                  provider, inner.replace("127.0.0.1", "localhost"), right, AddressRule.DECLARED))
          .isFalse();
      assertThat(verifies(provider, inner, right, AddressRule.PUBLIC)).isFalse();
      assertThat(provider.served).hasValue(0);
      assertThat(verifies(provider, inner, right, AddressRule.DECLARED)).isTrue();
    }
  }

  private static boolean verifies(
      TestProvider provider, String address, Path authority, AddressRule rule) throws Exception {
    var route =
        new ProviderRoute(
            provider.issuer(), Optional.of(address), Optional.of(authority), Optional.empty());
    var registered =
        new OpenIdProvider(provider.issuer(), Set.of(TestProvider.CLIENT), Set.of(), rule);
    try {
      var _ =
          new TokenVerifier(List.of(route))
              .verify(registered, provider.sign(provider.claims("ann")), Instant.now());
      return true;
    } catch (LoginException refused) {
      return false;
    }
  }

  @Test
  void plain_http_to_another_machine_must_be_allowed_explicitly() {
    var issuer = "https://login.example.org";
    var inner = Optional.of("http://keycloak:8080");
    assertThatThrownBy(() -> new ProviderRoute(issuer, inner, Optional.empty(), Optional.empty()))
        .hasMessageContaining("allow-http");
    assertThat(new ProviderRoute(issuer, inner, Optional.empty(), Optional.of(true)).address())
        .isEqualTo(inner);
  }
}
