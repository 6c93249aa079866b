package ninebark.gateway;

import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import ninebark.storagenode.text.Texts;

/**
 * Static websites from buckets, on a listener of their own.
 *
 * @param listen empty for none
 * @param baseDomains host names of websites: in {@code bucket.example.com} the first label is the
 *     bucket; any other host name is a bucket's name as a whole
 */
public record WebsiteConfig(Optional<InetSocketAddress> listen, List<String> baseDomains) {
  public static final WebsiteConfig DEFAULT =
      new WebsiteConfig(Optional.empty(), List.of("s3-website.localhost"));

  public WebsiteConfig {
    baseDomains = baseDomains.stream().map(domain -> Texts.lowerCase(domain)).toList();
  }
}
