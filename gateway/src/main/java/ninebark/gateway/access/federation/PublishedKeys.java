package ninebark.gateway.access.federation;

import com.nimbusds.jose.RemoteKeySourceException;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.source.JWKSetCacheRefreshEvaluator;
import com.nimbusds.jose.jwk.source.JWKSetSource;
import com.nimbusds.jose.proc.SecurityContext;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.text.ParseException;
import java.util.Set;
import ninebark.gateway.http.client.AddressRule;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Fetches the public keys of a provider: its discovery document names their address. Threads: safe.
 *
 * @param thumbprints as in {@link OpenIdProvider}
 * @param addresses as in {@link OpenIdProvider}
 * @see <a href="https://openid.net/specs/openid-connect-discovery-1_0.html">OpenID Connect
 *     Discovery</a>
 */
record PublishedKeys(ProviderRoute route, Set<String> thumbprints, AddressRule addresses)
    implements JWKSetSource<SecurityContext> {
  private static final Logger LOG = LoggerFactory.getLogger(PublishedKeys.class);
  private static final String DISCOVERY = "/.well-known/openid-configuration";

  @Override
  public JWKSet getJWKSet(
      JWKSetCacheRefreshEvaluator refresh, long currentTime, SecurityContext context)
      throws RemoteKeySourceException {
    var issuer = route.issuer();
    try (var client = new ProviderClient(route, thumbprints, addresses)) {
      var keys = client.get(discover(client, issuer).path("jwks_uri").asString(""));
      return JWKSet.load(new ByteArrayInputStream(keys));
    } catch (IOException | ParseException failed) {
      LOG.warn("identity provider {}: its keys cannot be read: {}", issuer, FailureText.of(failed));
      throw new RemoteKeySourceException("keys of " + issuer, failed);
    }
  }

  /** Returns the discovery document of a provider. */
  static JsonNode discover(ProviderClient client, String issuer) throws IOException {
    var base = issuer.endsWith("/") ? issuer.substring(0, issuer.length() - 1) : issuer;
    JsonNode discovery;
    try {
      discovery = JsonMapper.shared().readTree(client.get(base + DISCOVERY));
    } catch (JacksonException notJson) {
      throw new IOException("its discovery document is not JSON", notJson);
    }
    var found = discovery.path("issuer").asString("");
    if (!found.equals(issuer)) {
      throw new IOException(
          "its discovery document names the issuer '" + found + "', expected the registered URL");
    }
    return discovery;
  }

  @Override
  public void close() {}
}
