package ninebark.metadata.state;

import java.util.List;
import java.util.Optional;
import ninebark.metadata.Command.LifecycleTarget;
import ninebark.metadata.Tag;

/** Checks that a version is still what a lifecycle rule was evaluated on. Pure. */
final class TargetCheck {
  private TargetCheck() {}

  /** Returns the current object if it is still the observed one. */
  static Optional<StoredVersion.ObjectVersion> current(
      KeyVersions versions, LifecycleTarget.Current target) {
    return versions
        .current()
        .filter(version ->
            version.id().equals(target.version())
                && version.modifiedMillis() == target.created().toEpochMilli()
                && version.row().etag().equals(target.etag())
                && version.row().tags().equals(target.tags()));
  }

  /** Returns a noncurrent version or delete marker if it is still as observed. */
  static Optional<StoredVersion> noncurrent(
      KeyVersions versions, LifecycleTarget.Noncurrent target) {
    return versions
        .find(target.version())
        .filter(version ->
            versions
                    .nextNewer(version)
                    .filter(
                        newer -> newer.modifiedMillis() == target.noncurrentSince().toEpochMilli())
                    .isPresent()
                && hasTags(version, target.tags())
                && versions.countNewerObjects(version, target.keepNewest(), target.markerRunEnds())
                    >= target.keepNewest());
  }

  private static boolean hasTags(StoredVersion version, List<Tag> tags) {
    return switch (version) {
      case StoredVersion.DeleteMarker _ -> true;
      case StoredVersion.ObjectVersion stored -> stored.row().tags().equals(tags);
    };
  }
}
