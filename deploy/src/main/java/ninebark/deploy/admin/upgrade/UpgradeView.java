package ninebark.deploy.admin.upgrade;

import java.util.Optional;
import ninebark.metadata.Upgrade;

/** State of the upgrade to the release of a server, as {@code GET /upgrade} returns it. */
record UpgradeView(String release, long levelInUse, long newLevel, Optional<String> obstacle) {
  static UpgradeView of(String release, Upgrade upgrade) {
    return new UpgradeView(release, upgrade.levelInUse(), upgrade.newLevel(), upgrade.obstacle());
  }

  boolean isFinished() {
    return levelInUse >= newLevel;
  }

  String text() {
    if (isFinished()) {
      return "All features of release %s are in use (feature level %d). No upgrade is in progress.%n"
          .formatted(release, levelInUse);
    }
    return "The upgrade to release %s is not finished. The previous release can return.%n%s%n"
        .formatted(
            release,
            obstacle
                .map(reason -> "It cannot be finished now: " + reason)
                .orElse(
                    "To use the new features and give up the way back: 'ninebark upgrade finish'"));
  }
}
