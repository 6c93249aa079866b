package ninebark.lifecycle.backup;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import ninebark.lifecycle.archive.RestorePointId;
import ninebark.storagenode.provider.ProviderAccess;

/**
 * The arguments of the recovery of a whole store from its backup and its remote tiers.
 *
 * @param tiers by the names of their storage classes
 * @param moment empty for the newest state
 * @param rootKey as in {@link RestoreRequest}
 * @param restorePoints the operator's choices, for the archives that do not show which of their
 *     restore points is the right one
 * @param skipsTierData true if the data that stays in tiers is not read, and so not verified
 * @param hasNoBackup true if the operator says that there is no backup, so that a tier supplies the
 *     users and settings
 */
public record RecoveryRequest(
    Optional<ProviderAccess> backup,
    Map<String, ProviderAccess> tiers,
    Optional<Instant> moment,
    List<String> rootKey,
    List<RestorePointId> restorePoints,
    boolean skipsTierData,
    boolean hasNoBackup) {
  /** Returns the request with one more choice. */
  public RecoveryRequest withRestorePoint(RestorePointId id) {
    var all = Stream.concat(restorePoints.stream(), Stream.of(id)).toList();
    return new RecoveryRequest(backup, tiers, moment, rootKey, all, skipsTierData, hasNoBackup);
  }

  private RestoreScope scope() {
    return new RestoreScope(moment, Optional.empty(), "");
  }

  RestoreRequest restoreOf(ProviderAccess from, Optional<String> tier) {
    return new RestoreRequest(from, scope(), rootKey, false, tier, tier.isPresent());
  }

  /** Omits the secrets. */
  @Override
  public String toString() {
    return "recovery from the backup %s and the tiers %s at %s"
        .formatted(
            backup.map(ProviderAccess::toString).orElse("(none)"),
            new TreeMap<>(tiers),
            moment.map(Instant::toString).orElse("the newest restore point"));
  }
}
