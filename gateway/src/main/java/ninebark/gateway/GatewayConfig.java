package ninebark.gateway;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import ninebark.gateway.access.federation.CodeLoginConfig;
import ninebark.gateway.access.federation.LdapConfig;
import ninebark.gateway.access.federation.ProviderRoute;
import ninebark.gateway.events.destination.DestinationConfig;
import ninebark.gateway.http.HttpConfig;
import ninebark.gateway.http.PathPrefixes;
import ninebark.gateway.protocol.request.HostName;
import ninebark.gateway.s3.backend.Limits;
import ninebark.gateway.s3.backend.MinioCompatibility;

/**
 * Settings of the S3 endpoint.
 *
 * @param http the listener
 * @param baseDomains host names of the endpoint: in {@code bucket.s3.example.com} the first label
 *     is a bucket; empty for path style only
 * @param pathPrefixes paths below which a proxy offers S3 and the console
 * @param browsers the protection of people who open the store in a browser
 * @param limits of single requests
 * @param website static websites
 * @param signatureVersionTwo true if signatures of version 2 are accepted beside those of version
 *     4: old clients know no other, and boto3 signs URLs with it in us-east-1
 * @param legacyBucketDefaults true if new buckets allow ACLs and public access, as before April
 *     2023: old clients and tools expect it
 * @param minioCompatibility behaviour of MinIO that S3 does not have
 * @param ldap the server whose users may log in with their passwords
 * @param openid the provider at which people log in to the web console
 * @param openidRoutes to providers with a private authority or an inner address
 * @param destinations receivers of notifications, by the name in their ARN
 * @param clientMemoryBytes memory for requests, bodies and responses of clients; when it is short,
 *     the slowest clients lose theirs
 */
public record GatewayConfig(
    HttpConfig http,
    List<String> baseDomains,
    PathPrefixes pathPrefixes,
    BrowserConfig browsers,
    Limits limits,
    WebsiteConfig website,
    boolean signatureVersionTwo,
    boolean legacyBucketDefaults,
    MinioCompatibility minioCompatibility,
    Optional<LdapConfig> ldap,
    Optional<CodeLoginConfig> openid,
    List<ProviderRoute> openidRoutes,
    Map<String, DestinationConfig> destinations,
    long clientMemoryBytes) {
  public GatewayConfig {
    if (!browsers.sandboxPages() && !pathPrefixes.equals(PathPrefixes.NONE)) {
      throw new IllegalArgumentException(
          "browsers.sandbox-pages: must be true with path-prefixes, because a page in a bucket could"
              + " otherwise read the login of the console");
    }
    openidRoutes = List.copyOf(openidRoutes);
    destinations = Map.copyOf(destinations);
    baseDomains = baseDomains.stream().map(HostName::normalized).toList();
  }

  public static final GatewayConfig DEFAULT =
      new GatewayConfig(
          HttpConfig.DEFAULT,
          List.of("s3.localhost", "localhost"),
          PathPrefixes.NONE,
          BrowserConfig.DEFAULT,
          Limits.DEFAULT,
          WebsiteConfig.DEFAULT,
          true,
          false,
          MinioCompatibility.DEFAULT,
          Optional.empty(),
          Optional.empty(),
          List.of(),
          Map.of(),
          48L << 20);

  /** Returns the only region that signatures may name, if others are refused. */
  Optional<String> onlyRegion() {
    return limits.anyRegion() ? Optional.empty() : Optional.of(limits.region());
  }
}
