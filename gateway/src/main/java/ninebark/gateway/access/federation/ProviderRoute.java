package ninebark.gateway.access.federation;

import com.google.re2j.Pattern;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * The route by which the gateways reach an OpenID Connect provider. Only the store's configuration
 * can set it, because it names a file and an address in the store's own network. Pure.
 *
 * @param issuer the provider's URL, exactly as its tokens contain it
 * @param address scheme, host and port to use in place of the issuer's
 * @param authority certificates, in PEM, to trust in place of the public authorities
 * @param allowHttp true if the address may use plain HTTP although it is on another machine
 */
public record ProviderRoute(
    String issuer,
    Optional<String> address,
    Optional<Path> authority,
    Optional<Boolean> allowHttp) {
  private static final String ORIGIN = "https?://[^/?#@]+";

  public ProviderRoute {
    if (!ProviderClient.isAllowed(issuer)) {
      throw new IllegalArgumentException(
          "issuer: found '" + issuer + "', expected one such as https://login.example.org");
    }
    if (address.isPresent() && !Pattern.matches(ORIGIN, address.get())) {
      throw new IllegalArgumentException(
          "address: expected only scheme, host and port, such as https://keycloak:8443");
    }
    if (address.isPresent()
        && !ProviderClient.isAllowed(address.get())
        && !allowHttp.orElse(false)) {
      throw new IllegalArgumentException(
          "address: found plain HTTP, with which an attacker in the network can forge logins; use https, or set allow-http");
    }
  }

  /** Returns the configured route to a provider, or else the direct route. */
  static ProviderRoute to(String issuer, List<ProviderRoute> configured) {
    return configured.stream()
        .filter(route -> route.issuer.equals(issuer))
        .findFirst()
        .orElseGet(
            () -> new ProviderRoute(issuer, Optional.empty(), Optional.empty(), Optional.empty()));
  }

  /** Returns the URL at which a gateway reaches what the provider has published under a URL. */
  String translate(String url) {
    var outer = Pattern.compile("^(" + ORIGIN + ").*").matcher(issuer).replaceFirst("$1");
    return address
        .filter(_ -> url.startsWith(outer + "/"))
        .map(inner -> inner + url.substring(outer.length()))
        .orElse(url);
  }

  /** Returns true if a gateway may send requests to a translated URL. */
  boolean allows(String url) {
    return ProviderClient.isAllowed(url)
        || address.filter(inner -> url.startsWith(inner + "/")).isPresent();
  }
}
