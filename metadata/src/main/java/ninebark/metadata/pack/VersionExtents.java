package ninebark.metadata.pack;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import ninebark.erasure.Scheme;
import ninebark.metadata.BucketId;
import ninebark.metadata.ExtentReference;
import ninebark.metadata.Index;
import ninebark.metadata.LifecycleCandidate;
import ninebark.metadata.LifecycleCandidatePage;
import ninebark.metadata.Query;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.Extent;

/** Finds the extents of versions, page by page, so that the largest object needs little memory. */
public final class VersionExtents {
  private static final int PAGE = 1_000;

  private VersionExtents() {}

  /** Receives a version's content, or one of its parts or annotations. */
  public interface Visitor {
    void visit(Query.VersionName version, Holder holder, ExtentReference.ReferencedExtents row)
        throws IOException;
  }

  /**
   * The partition with a row.
   *
   * @param isShared true if copies reference the row too; they may belong to other classes
   */
  public record Holder(long partition, boolean isShared) {
    /** Returns true if another scheme could make the data of a copy less durable than its class. */
    public boolean forbids(ClusterMap map, Extent extent, Scheme scheme) {
      // All shards of a retiring group are on one drive, so any code on several drives is better.
      return isShared
          && !map.isRetiring(extent.group())
          && map.group(extent.group())
              .filter(group -> isWeaker(scheme, group.scheme()))
              .isPresent();
    }
  }

  /** Returns true if a scheme survives fewer failures, or as many among more disks. */
  public static boolean isWeaker(Scheme scheme, Scheme other) {
    return scheme.m() < other.m() || (scheme.m() == other.m() && scheme.k() > other.k());
  }

  /**
   * @param versions in the order of their keys; those that no longer exist are left out
   */
  public static void forEach(
      Index index, BucketId bucket, List<Query.VersionName> versions, Visitor visitor)
      throws IOException {
    forEach(index, bucket, versions, 0, () -> false, visitor);
  }

  /**
   * Visits a section of the rows, for work that takes a large version in several steps.
   *
   * @param fromPart the number of the part at which the first version begins; its annotations are
   *     visited only with 0
   * @param isDone returns true if no further page is needed
   */
  public static void forEach(
      Index index,
      BucketId bucket,
      List<Query.VersionName> versions,
      int fromPart,
      BooleanSupplier isDone,
      Visitor visitor)
      throws IOException {
    int firstPart = fromPart;
    for (int at = 0; at < versions.size() && !isDone.getAsBoolean(); ) {
      var asked = versions.subList(at, Math.min(versions.size(), at + PAGE));
      var page = index.query(new Query.ReadReferences(bucket, asked, firstPart));
      for (int i = 0; i < page.references().size(); i++) {
        for (var row : page.references().get(i)) {
          visitor.visit(
              asked.get(i),
              new Holder(page.partition(), page.shared().contains(row.reference())),
              row);
        }
      }
      at += page.references().size() - (page.nextPart().isPresent() ? 1 : 0);
      firstPart = page.nextPart().orElse(0);
    }
  }

  /** Visits all versions of a bucket. */
  public static void forEach(Index index, BucketId bucket, Visitor visitor) throws IOException {
    Optional<LifecycleCandidatePage.Position> after = Optional.empty();
    do {
      var page = index.query(new Query.ListLifecycleCandidates(bucket, "", after, PAGE));
      forEach(
          index, bucket, page.versions().stream().map(LifecycleCandidate::name).toList(), visitor);
      after = page.resumeAfter();
    } while (after.isPresent());
  }
}
