package ninebark.gateway.access.federation;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.KeySourceException;
import com.nimbusds.jose.jwk.source.JWKSource;
import com.nimbusds.jose.jwk.source.JWKSourceBuilder;
import com.nimbusds.jose.proc.BadJOSEException;
import com.nimbusds.jose.proc.JWSVerificationKeySelector;
import com.nimbusds.jose.proc.SecurityContext;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import com.nimbusds.jwt.proc.DefaultJWTProcessor;
import java.text.ParseException;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import ninebark.gateway.access.federation.LoginException.Reason;
import ninebark.gateway.http.client.AddressRule;
import ninebark.storagenode.text.Texts;

/**
 * Verifies tokens of OpenID Connect providers. The keys of a provider are cached, and fetched again
 * when a token names an unknown one. Threads: safe.
 *
 * @see <a
 *     href="https://docs.aws.amazon.com/STS/latest/APIReference/API_AssumeRoleWithWebIdentity.html">
 *     AssumeRoleWithWebIdentity</a>
 */
public final class TokenVerifier {
  /** The limit of STS. */
  private static final int MAX_CHARACTERS = 20_000;

  private static final Set<JWSAlgorithm> ALGORITHMS =
      Set.of(
          JWSAlgorithm.RS256,
          JWSAlgorithm.RS384,
          JWSAlgorithm.RS512,
          JWSAlgorithm.ES256,
          JWSAlgorithm.ES384,
          JWSAlgorithm.ES512);

  private static final Duration KEY_LIFETIME = Duration.ofMinutes(5);

  /** Longest time for which a request waits while another request fetches the keys. */
  private static final Duration KEY_TIMEOUT = Duration.ofSeconds(15);

  /** Two fetches may happen in this time, so that forged tokens cannot flood a provider. */
  private static final Duration FETCH_INTERVAL = Duration.ofSeconds(10);

  private static final int MAX_PROVIDERS = 100;

  /** Providers' clocks may be ahead. */
  private static final Duration MAX_CLOCK_SKEW = Duration.ofMinutes(1);

  /** The claim with tags for the session. */
  private static final String TAGS = "https://aws.amazon.com/tags";

  private final Cache<PublishedKeys, JWKSource<SecurityContext>> keys =
      Caffeine.newBuilder().maximumSize(MAX_PROVIDERS).executor(Runnable::run).build();

  private final List<ProviderRoute> routes;

  public TokenVerifier(List<ProviderRoute> routes) {
    this.routes = routes;
  }

  /** Returns true for the URLs that a provider may have. */
  public static boolean isAllowed(String issuer) {
    return ProviderClient.isAllowed(issuer);
  }

  /** Returns the provider that a token names, before anything in it is verified. */
  public static String issuerOf(String token) throws LoginException {
    try {
      var issuer = parse(token).getJWTClaimsSet().getIssuer();
      if (issuer != null) {
        return issuer;
      }
    } catch (ParseException notSigned) {
      // Refused below.
    }
    throw malformed();
  }

  /** Returns the content of a token that the provider signed and that is valid now. */
  public VerifiedToken verify(OpenIdProvider provider, String token, Instant now)
      throws LoginException {
    var claims = signedClaims(provider, token);
    if (!provider.issuer().equals(claims.getIssuer())) {
      throw invalid("The issuer of the token differs from the provider.");
    }
    if (claims.getSubject() == null || claims.getExpirationTime() == null) {
      throw invalid("The token must have the claims sub and exp.");
    }
    var expires = claims.getExpirationTime().toInstant();
    if (!now.isBefore(expires)) {
      throw new LoginException(
          Reason.EXPIRED,
          "Token expired: current date/time %s must be before the expiration date/time %s"
              .formatted(now, expires));
    }
    var notBefore = claims.getNotBeforeTime();
    if (notBefore != null && notBefore.toInstant().isAfter(now.plus(MAX_CLOCK_SKEW))) {
      throw invalid("The token is not valid yet.");
    }
    return content(claims, audience(provider, claims));
  }

  private JWTClaimsSet signedClaims(OpenIdProvider provider, String token) throws LoginException {
    // A route leads into the store's own network, which not every account may reach.
    var route =
        ProviderRoute.to(
            provider.issuer(), provider.addresses() == AddressRule.DECLARED ? routes : List.of());
    var source =
        keys.get(
            new PublishedKeys(route, provider.thumbprints(), provider.addresses()),
            TokenVerifier::cached);
    var processor = new DefaultJWTProcessor<SecurityContext>();
    processor.setJWSKeySelector(new JWSVerificationKeySelector<>(ALGORITHMS, source));
    // The claims are verified by this class, with the clock of the request.
    processor.setJWTClaimsSetVerifier((claims, context) -> {});
    try {
      return processor.process(parse(token), null);
    } catch (KeySourceException unavailable) {
      throw new LoginException(
          Reason.PROVIDER_UNAVAILABLE,
          "Couldn't retrieve verification key from your identity provider. Please try again.",
          FailureText.of(unavailable.getCause() instanceof Exception cause ? cause : unavailable));
    } catch (ParseException | BadJOSEException | JOSEException forged) {
      throw new LoginException(
          Reason.INVALID, "The signature of the token is invalid.", FailureText.of(forged));
    }
  }

  private static JWKSource<SecurityContext> cached(PublishedKeys published) {
    return JWKSourceBuilder.create(published)
        .cache(KEY_LIFETIME.toMillis(), KEY_TIMEOUT.toMillis())
        .refreshAheadCache(false)
        .rateLimited(FETCH_INTERVAL.toMillis())
        .build();
  }

  private static SignedJWT parse(String token) throws ParseException, LoginException {
    if (token.length() > MAX_CHARACTERS) {
      throw malformed();
    }
    return SignedJWT.parse(token);
  }

  /** Returns the client for which the token was issued. As at AWS, azp takes precedence. */
  private static String audience(OpenIdProvider provider, JWTClaimsSet claims)
      throws LoginException {
    var audiences =
        claims.getClaim("azp") instanceof String client ? List.of(client) : claims.getAudience();
    return audiences.stream()
        .filter(provider.clientIds()::contains)
        .findFirst()
        .orElseThrow(() -> invalid("Incorrect token audience"));
  }

  private static VerifiedToken content(JWTClaimsSet token, String audience) {
    var claims = new HashMap<String, List<String>>();
    token
        .toJSONObject()
        .forEach((name, value) -> {
          var values = values(value);
          if (!values.isEmpty()) {
            claims.put(Texts.lowerCase(name), values);
          }
        });
    // Last, so that no claim in other letters can replace them.
    claims.put("sub", List.of(token.getSubject()));
    claims.put("oaud", token.getAudience());
    claims.put("aud", List.of(audience));
    var tags = new HashMap<String, String>();
    if (token.getClaim(TAGS) instanceof Map<?, ?> found
        && found.get("principal_tags") instanceof Map<?, ?> principalTags) {
      principalTags.forEach((key, value) ->
          values(value).stream().findFirst().ifPresent(tag -> tags.put(key.toString(), tag)));
    }
    return new VerifiedToken(token.getSubject(), audience, claims, tags);
  }

  /** Returns the values of a claim. Objects have none that policies can test. */
  private static List<String> values(Object claim) {
    return switch (claim) {
      case String text -> List.of(text);
      case Number number -> List.of(number.toString());
      case Boolean flag -> List.of(flag.toString());
      case Collection<?> many ->
          many.stream()
              .filter(each -> each instanceof String || each instanceof Number)
              .map(Object::toString)
              .toList();
      case null, default -> List.of();
    };
  }

  private static LoginException malformed() {
    return invalid("The ID Token provided is not a valid JWT.");
  }

  private static LoginException invalid(String message) {
    return new LoginException(Reason.INVALID, message);
  }
}
