package ninebark.metadata.lifecycle;

import java.util.List;
import java.util.Set;
import ninebark.storagenode.planner.StorageClassConfig;

/**
 * The storage classes that lifecycle rules can use. Among S3's colder classes, versions only move
 * in S3's order. STANDARD and the classes that S3 does not know have no fixed place: see {@link
 * TransitionSchedule}.
 *
 * @param available the classes that can store data now
 * @see <a
 *     href="https://docs.aws.amazon.com/AmazonS3/latest/userguide/lifecycle-transition-general-considerations.html">
 *     Transitioning objects: supported transitions</a>
 */
public record ClassOrder(Set<String> available) {
  /** No classes, so no version moves. */
  public static final ClassOrder NONE = new ClassOrder(Set.of());

  /** The class of objects that are stored without naming one. */
  public static final String STANDARD = StorageClassConfig.STANDARD;

  private static final List<String> DESCENDING_COST =
      List.of(
          "STANDARD_IA",
          "INTELLIGENT_TIERING",
          "ONEZONE_IA",
          "GLACIER_IR",
          "GLACIER",
          "DEEP_ARCHIVE");

  public ClassOrder {
    available = Set.copyOf(available);
  }

  /** Returns a number that grows with the coldness of a class. */
  static int rank(String storageClass) {
    return storageClass.equals(STANDARD) ? 0 : DESCENDING_COST.indexOf(storageClass) + 2;
  }

  /** Returns true if versions can move between these classes. */
  static boolean allows(String from, String to) {
    return DESCENDING_COST.contains(to) ? rank(to) > rank(from) : !to.equals(from);
  }
}
