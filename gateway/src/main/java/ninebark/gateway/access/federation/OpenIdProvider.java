package ninebark.gateway.access.federation;

import java.util.Set;
import ninebark.gateway.http.client.AddressRule;

/**
 * An OpenID Connect provider whose tokens are accepted. Immutable.
 *
 * @param issuer its URL, exactly as its tokens contain it
 * @param clientIds the accepted audiences
 * @param thumbprints SHA-1 fingerprints, in lower case, of certificates that the provider may use
 *     although no public authority vouches for them
 * @param addresses at which its documents may be
 */
public record OpenIdProvider(
    String issuer, Set<String> clientIds, Set<String> thumbprints, AddressRule addresses) {
  public OpenIdProvider {
    clientIds = Set.copyOf(clientIds);
    thumbprints = Set.copyOf(thumbprints);
  }
}
