package ninebark.gateway.remote.copy;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import ninebark.gateway.client.ListedVersion;

/**
 * The differences between the versions of one key in both stores. Pure.
 *
 * @param missing versions that the new store lacks, oldest first, which is the order to copy them
 * @param refused versions that it lacks and cannot take, because it has a newer one
 * @param extra versions that only the new store has
 * @param changed versions of the old store that have another ETag, size or time in the new one
 * @param replacing a missing or refused version without an id, if the new store has another such
 *     one
 */
public record KeyComparison(
    List<ListedVersion> missing,
    List<ListedVersion> refused,
    List<ListedVersion> extra,
    List<ListedVersion> changed,
    List<ListedVersion> replacing) {
  /**
   * Compares the versions of one key.
   *
   * @param from the versions in the old store, newest first
   * @param to the versions in the new store, newest first
   */
  static KeyComparison of(List<ListedVersion> from, List<ListedVersion> to) {
    var existing = new HashMap<String, ListedVersion>();
    to.forEach(version -> existing.put(version.id(), version));
    var missing = new ArrayList<ListedVersion>();
    var refused = new ArrayList<ListedVersion>();
    var changed = new ArrayList<ListedVersion>();
    var replacing = new ArrayList<ListedVersion>();
    var newest = to.isEmpty() ? Optional.<ListedVersion>empty() : Optional.of(to.getFirst());
    for (var version : from.reversed()) {
      var same = Optional.ofNullable(existing.remove(version.id()));
      if (same.filter(version::isSame).isPresent()) {
        continue;
      }
      if (same.isPresent() && version.id().equals(ListedVersion.NO_ID)) {
        replacing.add(version);
      }
      // A version without an id can be replaced, one with an id cannot.
      if (same.isPresent() && !version.id().equals(ListedVersion.NO_ID)) {
        changed.add(version);
      } else if (newest.isPresent()
          && newest.get().lastModified().isAfter(version.lastModified())) {
        refused.add(version);
      } else {
        missing.add(version);
      }
    }
    return new KeyComparison(missing, refused, List.copyOf(existing.values()), changed, replacing);
  }

  /**
   * Compares the versions of one key in a bucket that reads from the old store what it does not
   * have. Applications write and delete only in the new store.
   *
   * @param from the only version in the old store, or none
   * @param to the version or delete marker in the new store, or none
   */
  static KeyComparison ofReadThrough(List<ListedVersion> from, List<ListedVersion> to) {
    boolean isChanged =
        !from.isEmpty()
            && !to.isEmpty()
            && !from.getFirst().isSame(to.getFirst())
            && from.getFirst().lastModified().isAfter(to.getFirst().lastModified());
    return new KeyComparison(
        to.isEmpty() ? from : List.of(),
        List.of(),
        List.of(),
        isChanged ? from : List.of(),
        List.of());
  }

  public boolean isEqual() {
    return missing.isEmpty() && refused.isEmpty() && extra.isEmpty() && changed.isEmpty();
  }
}
