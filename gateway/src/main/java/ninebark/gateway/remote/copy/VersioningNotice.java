package ninebark.gateway.remote.copy;

import java.util.List;
import ninebark.storagenode.units.Amounts;

/** The lines that a command prints before it turns on versioning. Pure. */
public final class VersioningNotice {
  /** The effect of versioning on space, and the remedy. */
  public static final String SPACE =
      "With versioning, deleted and overwritten objects keep their space. To free it, add a"
          + " lifecycle rule that deletes old versions (NoncurrentVersionExpiration).";

  private VersioningNotice() {}

  /** Returns the lines for buckets that get versioning; none if there is no such bucket. */
  public static List<String> of(List<String> buckets) {
    return buckets.isEmpty()
        ? List.of()
        : List.of(
            "This turns on versioning in %s: %s."
                .formatted(Amounts.count(buckets.size(), "bucket"), String.join(", ", buckets)),
            SPACE);
  }
}
