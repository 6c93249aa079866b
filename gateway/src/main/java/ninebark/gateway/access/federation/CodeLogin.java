package ninebark.gateway.access.federation;

import com.nimbusds.jwt.JWTParser;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.text.ParseException;
import java.time.Duration;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.stream.Stream;
import ninebark.erasure.checksum.Sha256;
import ninebark.gateway.http.client.AddressRule;
import ninebark.gateway.http.message.PercentCoding;
import ninebark.storagenode.text.Texts;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.json.JsonMapper;

/**
 * Lets people log in at an OpenID Connect provider, by the authorization code flow with PKCE.
 * Threads: safe.
 *
 * @see <a href="https://openid.net/specs/openid-connect-core-1_0.html#CodeFlowAuth">Authorization
 *     code flow</a>
 * @see <a href="https://www.rfc-editor.org/rfc/rfc7636">RFC 7636, PKCE</a>
 */
public final class CodeLogin {
  private static final int RANDOM_BYTES = 32;
  private static final int MAX_NAME_LENGTH = 64;
  private static final int MAX_EXCHANGES = 8;
  private static final Duration VALIDITY = Duration.ofMinutes(10);
  private static final Duration PAUSE = Duration.ofSeconds(5);

  private final CodeLoginConfig config;
  private final ProviderRoute route;
  private final SecureRandom random = new SecureRandom();
  private final Semaphore exchanges = new Semaphore(MAX_EXCHANGES);
  private Optional<Endpoints> endpoints = Optional.empty();
  private long attemptNanos = System.nanoTime() - PAUSE.toNanos();

  /**
   * @param page where people log in
   * @param tokens exchanges codes for tokens
   */
  private record Endpoints(String page, String tokens) {}

  public CodeLogin(CodeLoginConfig config, List<ProviderRoute> routes) {
    this.route = ProviderRoute.to(config.issuer(), routes);
    this.config = config;
  }

  public CodeLoginConfig config() {
    return config;
  }

  /**
   * A login that begins.
   *
   * @param url where the person logs in
   * @param state returns with the person, and proves that the same browser began the login
   * @param verifier must accompany the code that returns with the person
   */
  public record Started(String url, String state, String verifier) {}

  /**
   * Begins a login.
   *
   * @param returnUrl where the provider sends the person afterwards
   * @param thumbprints as in {@link OpenIdProvider}
   */
  public Started start(String returnUrl, Set<String> thumbprints) throws IOException {
    var state = randomText();
    var verifier = randomText();
    var parameters = new LinkedHashMap<String, String>();
    parameters.put("response_type", "code");
    parameters.put("scope", "openid profile email");
    parameters.put("client_id", config.clientId());
    parameters.put("redirect_uri", returnUrl);
    parameters.put("state", state);
    parameters.put(
        "code_challenge",
        base64(Sha256.start().digest(verifier.getBytes(StandardCharsets.US_ASCII))));
    parameters.put("code_challenge_method", "S256");
    var page = endpoints(thumbprints).page;
    return new Started(
        page + (page.contains("?") ? "&" : "?") + PercentCoding.encodeForm(parameters),
        state,
        verifier);
  }

  /** Exchanges the code that returned with the person for an ID token, which is not verified. */
  public String token(String code, String verifier, String returnUrl, Set<String> thumbprints)
      throws IOException {
    var parameters = new LinkedHashMap<String, String>();
    parameters.put("grant_type", "authorization_code");
    parameters.put("code", code);
    parameters.put("redirect_uri", returnUrl);
    parameters.put("client_id", config.clientId());
    parameters.put("code_verifier", verifier);
    config.clientSecret().ifPresent(secret -> parameters.put("client_secret", secret));
    var address = endpoints(thumbprints).tokens;
    if (!exchanges.tryAcquire()) {
      throw new IOException("too many people log in at the same time");
    }
    try (var client = new ProviderClient(route, thumbprints, AddressRule.DECLARED)) {
      return JsonMapper.shared()
          .readTree(client.post(address, PercentCoding.encodeForm(parameters)))
          .path("id_token")
          .asString("");
    } catch (JacksonException notJson) {
      throw new IOException(address + ": the response is not JSON", notJson);
    } finally {
      exchanges.release();
    }
  }

  /** Returns a name for the session of a token's owner, as logs and policies show it. */
  public static String sessionName(String token) {
    try {
      var claims = JWTParser.parse(token).getJWTClaimsSet();
      return Stream.of("preferred_username", "email", "sub")
          .map(claims::getClaim)
          .filter(Objects::nonNull)
          .map(value ->
              Texts.replace(value.toString(), c -> !Texts.isAlphanumericOr("_+=,.@-", c), '-'))
          .filter(name -> name.length() > 1)
          .findFirst()
          .map(name -> name.substring(0, Math.min(name.length(), MAX_NAME_LENGTH)))
          .orElse("console");
    } catch (ParseException malformed) {
      // STS refuses the token.
      return "console";
    }
  }

  /**
   * Returns the addresses of the provider. Strangers can begin any number of logins, so they are
   * kept for some minutes, and requested again only some seconds after a failure.
   */
  private synchronized Endpoints endpoints(Set<String> thumbprints) throws IOException {
    long now = System.nanoTime();
    if (endpoints.isPresent() && now - attemptNanos < VALIDITY.toNanos()) {
      return endpoints.get();
    }
    if (now - attemptNanos < PAUSE.toNanos()) {
      throw new IOException("the identity provider did not respond; please try again soon");
    }
    attemptNanos = now;
    endpoints = Optional.empty();
    try (var client = new ProviderClient(route, thumbprints, AddressRule.DECLARED)) {
      var discovery = PublishedKeys.discover(client, config.issuer());
      var found =
          new Endpoints(
              discovery.path("authorization_endpoint").asString(""),
              discovery.path("token_endpoint").asString(""));
      if (!ProviderClient.isAllowed(found.page) || !route.allows(found.tokens)) {
        throw new IOException("the identity provider has no addresses with https for logins");
      }
      endpoints = Optional.of(found);
      return found;
    }
  }

  private String randomText() {
    var bytes = new byte[RANDOM_BYTES];
    random.nextBytes(bytes);
    return base64(bytes);
  }

  private static String base64(byte[] bytes) {
    return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
  }
}
