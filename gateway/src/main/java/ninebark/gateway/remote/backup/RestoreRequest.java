package ninebark.gateway.remote.backup;

import java.time.Instant;
import java.util.List;
import ninebark.gateway.remote.provider.ProviderAccess;

/**
 * The arguments of a restore.
 *
 * @param rootKey the versions of the saved root key in hexadecimal; empty to use this store's key
 * @param overwrites true to replace objects without a version id, settings and identities that
 *     differ
 */
public record RestoreRequest(
    ProviderAccess from, RestoreScope scope, List<String> rootKey, boolean overwrites) {
  /** Omits the secrets. */
  @Override
  public String toString() {
    return "restore of %s from %s at %s%s"
        .formatted(
            scope.bucket().map(name -> name + "/" + scope.prefix()).orElse("everything"),
            from,
            scope.moment().map(Instant::toString).orElse("its newest moment"),
            overwrites ? " with --overwrite" : "");
  }
}
