package ninebark.deploy.setup.config;

import java.util.Optional;

/**
 * Export of traces to OpenTelemetry.
 *
 * @param endpoint address of the collector; empty for no export
 * @param samplePercent share of the requests that are exported, besides those whose clients ask for
 *     it
 */
public record TracesConfig(Optional<String> endpoint, double samplePercent) {
  public static final TracesConfig DEFAULT = new TracesConfig(Optional.empty(), 1);

  public TracesConfig {
    if (endpoint.isPresent() && !HttpAddress.isValid(endpoint.get())) {
      throw new IllegalArgumentException(
          "endpoint: found '"
              + endpoint.get()
              + "', expected http://HOST:PORT or https://HOST:PORT");
    }
    if (!(samplePercent >= 0 && samplePercent <= 100)) {
      throw new IllegalArgumentException(
          "sample-percent: found " + samplePercent + ", expected 0 to 100");
    }
  }
}
