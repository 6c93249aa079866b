package ninebark.deploy.setup.config;

import java.util.Optional;

/**
 * The log of administrative changes and denied requests.
 *
 * @param keepBytes size of the log, above which its oldest file is deleted
 * @param bucket of this store that gets a copy
 * @param webhook address that gets a copy
 * @param webhookAuthorization value of the header {@code authorization} for the webhook
 */
public record AuditConfig(
    long keepBytes,
    Optional<String> bucket,
    Optional<String> webhook,
    Optional<String> webhookAuthorization) {
  public static final AuditConfig DEFAULT =
      new AuditConfig(1L << 30, Optional.empty(), Optional.empty(), Optional.empty());

  public AuditConfig {
    if (keepBytes < 1 << 20) {
      throw new IllegalArgumentException(
          "keep-bytes: found " + keepBytes + " bytes, expected 1 MiB or more");
    }
    if (webhook.isPresent() && !HttpAddress.isValid(webhook.get())) {
      // The address may contain a secret.
      throw new IllegalArgumentException(
          "webhook: found another address, expected http://HOST/PATH or https://HOST/PATH");
    }
    if (webhookAuthorization.isPresent() && webhook.isEmpty()) {
      throw new IllegalArgumentException("webhook-authorization: has no effect without 'webhook'");
    }
  }
}
