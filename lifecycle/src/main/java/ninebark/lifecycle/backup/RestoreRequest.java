package ninebark.lifecycle.backup;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import ninebark.storagenode.provider.ProviderAccess;

/**
 * The arguments of a restore.
 *
 * @param rootKey the versions of the saved root key in hexadecimal; empty to use this store's key
 * @param overwrites true to replace objects without a version id, settings and identities that
 *     differ
 * @param tier empty for a backup
 * @param takesOver true if the archive is a remote tier whose data stays at its provider
 */
public record RestoreRequest(
    ProviderAccess from,
    RestoreScope scope,
    List<String> rootKey,
    boolean overwrites,
    Optional<String> tier,
    boolean takesOver) {
  public RestoreRequest(
      ProviderAccess from, RestoreScope scope, List<String> rootKey, boolean overwrites) {
    this(from, scope, rootKey, overwrites, Optional.empty(), false);
  }

  /**
   * Returns true if the archive is one of possibly several sources of a store's newest state, so
   * that the newer source wins. Otherwise the operator has asked for exactly this archive.
   */
  boolean mergesSources() {
    return scope.bucket().isEmpty()
        && scope.moment().isEmpty()
        && scope.restorePoint().isEmpty()
        && (takesOver || !overwrites);
  }

  /**
   * Returns the problem for something that a take-over leaves out.
   *
   * @param argument limits a restore to it, after a space; empty for the whole store
   */
  String describeOnlyInTier(String name, String argument) {
    return "%1$s: is only in the tier, and is not restored. If you need it: ninebark backup restore%2$s --from %3$s --tier %4$s. Then, or if you had deleted it: ninebark lifecycle tier resume %4$s"
        .formatted(name, argument, from, tier.orElseThrow());
  }

  /** Omits the secrets. */
  @Override
  public String toString() {
    return "restore of %s from %s at %s%s"
        .formatted(
            scope.bucket().map(name -> name + "/" + scope.prefix()).orElse("everything"),
            from,
            scope
                .restorePoint()
                .map(Object::toString)
                .or(() -> scope.moment().map(Instant::toString))
                .orElse("its newest restore point"),
            (overwrites ? " with --overwrite" : "") + (takesOver ? " with --take-over" : ""));
  }
}
