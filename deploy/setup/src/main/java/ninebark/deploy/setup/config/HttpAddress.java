package ninebark.deploy.setup.config;

import java.net.URI;
import java.net.URISyntaxException;
import java.util.List;

/** Checks the addresses of other servers in the configuration. */
final class HttpAddress {
  private HttpAddress() {}

  /** Returns true for a URL with {@code http} or {@code https}, and a host. */
  static boolean isValid(String text) {
    try {
      var address = new URI(text);
      return address.getHost() != null && List.of("http", "https").contains(address.getScheme());
    } catch (URISyntaxException invalid) {
      return false;
    }
  }
}
