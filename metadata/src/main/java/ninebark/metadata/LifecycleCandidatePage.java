package ninebark.metadata;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import ninebark.storagenode.record.Since;

/** A page of versions for lifecycle rules, by key and then newest first. */
public record LifecycleCandidatePage(
    List<LifecycleCandidate> versions, Optional<Position> resumeAfter) {
  public LifecycleCandidatePage {
    versions = List.copyOf(versions);
  }

  /**
   * Position after this key.
   *
   * @param withinKey position within the versions of the key; empty if all of them were returned
   */
  public record Position(ObjectKey key, Optional<KeyPosition> withinKey) {
    public static Position after(ObjectKey key) {
      return new Position(key, Optional.empty());
    }
  }

  /**
   * Position after a version within its key, with the values that the next version needs.
   *
   * @param number of the last returned version
   * @param created creation time of that version
   * @param noncurrentObjectCount noncurrent versions of the key returned so far, without delete
   *     markers
   * @param markerCount the number of consecutive delete markers with which the page ends
   * @param markerRunEnds as in {@link LifecycleCandidate.Status.Noncurrent}
   */
  public record KeyPosition(
      long number,
      Instant created,
      int noncurrentObjectCount,
      @Since(4) int markerCount,
      @Since(4) List<Long> markerRunEnds) {}
}
