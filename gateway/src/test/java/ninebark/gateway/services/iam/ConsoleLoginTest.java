package ninebark.gateway.services.iam;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import ninebark.gateway.TestStore;
import ninebark.gateway.access.federation.CodeLoginConfig;
import ninebark.gateway.access.federation.ProviderRoute;
import ninebark.gateway.http.HttpServer;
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
        TestStore.start(
            was ->
                Changed.with(
                    Changed.with(was, "openid", Optional.of(config)),
                    "openidRoutes",
                    List.of(route)));
    admin = store.admin(Map.of());
    try (var iam = store.iam()) {
      var arn =
          iam.createOpenIDConnectProvider(
                  r -> r.url(provider.issuer()).clientIDList(TestProvider.CLIENT))
              .openIDConnectProviderArn();
      iam.createRole(
          r ->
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

  private static HttpResponse<String> get(String target, String cookie) throws Exception {
    var request =
        HttpRequest.newBuilder(
            URI.create("http://127.0.0.1:" + admin.address().getPort() + target));
    return HTTP.send(
        (cookie.isEmpty() ? request : request.header("cookie", cookie)).build(),
        HttpResponse.BodyHandlers.ofString());
  }

  private static String parameter(String url, String name) {
    return url.replaceAll(".*[?&]" + name + "=([^&]+).*", "$1");
  }

  private static String value(String cookie) {
    return cookie.substring(0, cookie.indexOf(';'));
  }

  private static String comeBack(String user, String state) {
    return "/console/openid?code="
        + URLEncoder.encode("code of " + user, StandardCharsets.UTF_8)
        + "&state="
        + state;
  }

  @Test
  void people_log_in_at_the_provider_and_get_the_role() throws Exception {
    assertThat(get("/console/session", "").body()).contains("\"hasProvider\" : true");
    var leave = get("/console/openid", "");
    assertThat(leave.statusCode()).isEqualTo(302);
    var url = leave.headers().firstValue("location").orElseThrow();
    assertThat(url).startsWith(provider.issuer() + "/log-in?response_type=code");
    provider.challenge = parameter(url, "code_challenge");
    var cookie = leave.headers().firstValue("set-cookie").orElseThrow();
    assertThat(cookie).contains("; HttpOnly; SameSite=Lax");

    var back = get(comeBack("ann", parameter(url, "state")), value(cookie));
    assertThat(back.headers().firstValue("location")).as(back.body()).contains("/");
    var session =
        back.headers().allValues("set-cookie").stream()
            .filter(one -> one.contains("SameSite=Strict"))
            .findFirst()
            .orElseThrow();
    assertThat(get("/console/session", value(session)).body()).contains("assumed-role/staff/ann");
  }

  @Test
  void a_login_that_another_browser_began_is_refused() throws Exception {
    var url = get("/console/openid", "").headers().firstValue("location").orElseThrow();
    var other = get("/console/openid", "").headers().firstValue("set-cookie").orElseThrow();
    for (var cookie : new String[] {"", value(other)}) {
      var response = get(comeBack("ann", parameter(url, "state")), cookie);
      assertThat(response.statusCode()).isEqualTo(403);
      assertThat(response.headers().allValues("set-cookie")).isEmpty();
    }
    assertThat(get("/console/openid?error=access_denied&state=x", "").body())
        .contains("access_denied");
  }
}
