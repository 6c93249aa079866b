package ninebark.gateway.services.iam;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import ninebark.gateway.TestStore;
import ninebark.gateway.access.federation.CodeLogin;
import ninebark.gateway.access.federation.CodeLoginConfig;
import ninebark.gateway.access.federation.ProviderRoute;
import ninebark.gateway.http.HttpServer;
import ninebark.gateway.services.admin.AdminJson;
import ninebark.gateway.services.console.Console;
import ninebark.storagenode.fixture.Changed;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Logins to the web console at an OpenID Connect provider. */
@Tag("gate")
class ConsoleLoginTest {
  private static final HttpClient HTTP = HttpClient.newHttpClient();
  private static TestProvider provider;
  private static TestStore store;
  private static HttpServer admin;

  @BeforeAll
  static void open() throws Exception {
    provider = new TestProvider();
    // Only browsers could reach this address.
    provider.outerAddress = Optional.of("https://localhost:1");
    var route =
        new ProviderRoute(
            provider.issuer(), Optional.of(provider.address()), Optional.empty(), Optional.empty());
    var role = "arn:aws:iam::" + TestStore.ROOT.number() + ":role/staff";
    var config =
        new CodeLoginConfig(
            provider.issuer(), TestProvider.CLIENT, Optional.of("secret of the console"), role);
    store =
        TestStore.start(was ->
            Changed.with(
                Changed.with(was, "openid", Optional.of(config)), "openidRoutes", List.of(route)));
    admin = store.admin(Map.of());
    try (var iam = store.iam()) {
      var arn =
          iam.createOpenIDConnectProvider(
                  r -> r.url(provider.issuer()).clientIDList(TestProvider.CLIENT))
              .openIDConnectProviderArn();
      iam.createRole(r ->
          r.roleName("staff")
              .assumeRolePolicyDocument(
                  """
                  {"Version":"2012-10-17","Statement":{"Effect":"Allow",
                    "Principal":{"Federated":"%s"},"Action":"sts:AssumeRoleWithWebIdentity"}}\
                  """
                      .formatted(arn)));
    }
  }

  @AfterAll
  static void close() {
    admin.close(Duration.ZERO);
    store.close();
    provider.close();
  }

  private static HttpResponse<String> send(
      String target, UnaryOperator<HttpRequest.Builder> request) throws Exception {
    var url = URI.create("http://127.0.0.1:" + admin.address().getPort() + target);
    return HTTP.send(
        request.apply(HttpRequest.newBuilder(url)).build(), HttpResponse.BodyHandlers.ofString());
  }

  private static HttpResponse<String> post(Map<String, String> document) throws Exception {
    return send(
        "/console/openid",
        request ->
            request
                .header(Console.HEADER, "1")
                .POST(HttpRequest.BodyPublishers.ofString(AdminJson.write(document))));
  }

  /** Starts a login, and lets the provider expect its verifier. */
  private static CodeLogin.Started start() throws Exception {
    var started = AdminJson.read(post(Map.of()).body(), CodeLogin.Started.class);
    provider.challenge = started.url().replaceAll(".*[?&]code_challenge=([^&]+).*", "$1");
    return started;
  }

  @Test
  void people_log_in_at_the_provider_and_get_the_role() throws Exception {
    assertThat(send("/console/session", request -> request).body())
        .contains("\"hasProvider\" : true");
    var started = start();
    assertThat(started.url()).startsWith(provider.issuer() + "/log-in?response_type=code");

    var back = post(Map.of("code", "code of ann", "verifier", started.verifier()));

    var login = back.headers().firstValue(Console.LOGIN_HEADER).orElseThrow();
    assertThat(
            send("/console/session", request -> request.header(Console.LOGIN_HEADER, login)).body())
        .contains("assumed-role/staff/ann");
  }

  @Test
  void a_code_is_no_login_without_the_verifier_of_the_page_that_began_it() throws Exception {
    var other = start();
    var started = start();

    var responses =
        List.of(
            send("/console/openid?code=code+of+ann&state=" + started.state(), request -> request),
            post(Map.of("code", "code of ann", "verifier", other.verifier())));

    assertThat(responses)
        .allSatisfy(response ->
            assertThat(response.headers().map())
                .doesNotContainKeys(Console.LOGIN_HEADER, "set-cookie", "location"));
  }
}
