package ninebark.lifecycle.archive;

import java.util.Optional;
import ninebark.metadata.lifecycle.TierAdmin;

/**
 * The settings of a remote tier that its catalog carries, so that a recovery brings them back. See
 * {@link TierAdmin.Settings} for the fields.
 *
 * <p>The permission to take locked versions is not among them. A tier has no Object Lock, so the
 * provider's key could put back a catalog from before the operator withdrew that permission.
 */
public record TierOptions(
    Optional<String> providerClass, Optional<Long> minimumAgeSeconds, Optional<String> price) {
  public static TierOptions of(TierAdmin.Settings settings) {
    return new TierOptions(
        settings.providerClass(), settings.minimumAgeSeconds(), settings.price());
  }

  /** Returns the settings with these options in place of those that they lack. */
  public TierAdmin.Settings addTo(TierAdmin.Settings settings) {
    return new TierAdmin.Settings(
        settings.name(),
        settings.url(),
        settings.accessKeyId(),
        settings.secret(),
        settings.providerClass().or(this::providerClass),
        settings.minimumAgeSeconds().or(this::minimumAgeSeconds),
        settings.price().or(this::price),
        settings.takesLocked());
  }
}
