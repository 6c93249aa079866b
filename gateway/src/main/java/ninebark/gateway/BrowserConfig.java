package ninebark.gateway;

import java.util.List;

/**
 * The protection of people who open the store in a browser.
 *
 * @param sandboxPages true if the S3 endpoint serves pages in a {@link PageSandbox}
 * @param consoleHosts further names under which this machine may log in to the console over plain
 *     HTTP
 */
public record BrowserConfig(boolean sandboxPages, List<String> consoleHosts) {
  public static final BrowserConfig DEFAULT = new BrowserConfig(true, List.of());

  public BrowserConfig {
    consoleHosts = List.copyOf(consoleHosts);
  }
}
