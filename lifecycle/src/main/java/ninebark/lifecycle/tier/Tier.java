package ninebark.lifecycle.tier;

import java.time.Instant;
import java.util.Optional;
import ninebark.metadata.ObjectLock;
import ninebark.metadata.lifecycle.TierAdmin;
import ninebark.storagenode.provider.ProviderAccess;

/**
 * A remote tier, as the index stores it.
 *
 * @param epoch of this store's {@link FolderClaim}
 * @param confirmed the newest manifest that the index is known to have caught up with; empty while
 *     the tier {@linkplain #isPaused is paused}
 * @param changed the time of the last command
 */
public record Tier(
    TierAdmin.Settings settings,
    int epoch,
    Stage stage,
    Optional<Instant> confirmed,
    Instant changed) {
  public enum Stage {
    ACTIVE,
    /** Its data returns to the disks. */
    DRAINING,
    /** Its folder is emptied as soon as no reader needs it. */
    REMOVING,
    /** Only the storage class is left, for the versions that have it. */
    REMOVED
  }

  /** Returns a tier whose folder is empty, so that the index cannot be behind it. */
  static Tier empty(TierAdmin.Settings settings, int epoch, Instant now) {
    return new Tier(settings, epoch, Stage.ACTIVE, Optional.of(Instant.EPOCH), now);
  }

  /** Returns a tier whose folder may have versions that the index lacks; see {@link #isPaused}. */
  static Tier paused(TierAdmin.Settings settings, int epoch, Instant now) {
    return new Tier(settings, epoch, Stage.ACTIVE, Optional.empty(), now);
  }

  /**
   * Returns true if the store must neither write nor delete at the provider, because the folder may
   * have the only copy of versions that the index lacks. A pause is not a {@link Stage}, because it
   * can accompany each of them: a paused tier can be drained, and removing it leaves its folder.
   */
  boolean isPaused() {
    return confirmed.isEmpty();
  }

  public String name() {
    return settings.name();
  }

  ProviderAccess access() {
    return access(settings);
  }

  static ProviderAccess access(TierAdmin.Settings settings) {
    return new ProviderAccess(settings.url(), settings.accessKeyId(), settings.secret());
  }

  boolean takesLocked() {
    return settings.takesLocked().orElse(false);
  }

  boolean takes(ObjectLock lock, Instant now) {
    return stage == Stage.ACTIVE && (takesLocked() || !lock.isActive(now));
  }

  /** Returns true if the store writes and prunes at the provider. */
  boolean isWritable() {
    return stage == Stage.ACTIVE && !isPaused();
  }

  Tier withSettings(TierAdmin.Settings next, Instant now) {
    return new Tier(next, epoch, stage, confirmed, now);
  }

  Tier withStage(Stage next, Instant now) {
    return new Tier(settings, epoch, next, confirmed, now);
  }

  /** Ends a pause, if there is one: the index has caught up with this manifest. */
  Tier confirm(Instant manifest) {
    return new Tier(settings, epoch, stage, Optional.of(manifest), changed);
  }

  Tier pause() {
    return new Tier(settings, epoch, stage, Optional.empty(), changed);
  }

  Tier removed() {
    return new Tier(
        TierAdmin.Settings.of(name(), "", "", ""), epoch, Stage.REMOVED, Optional.empty(), changed);
  }
}
