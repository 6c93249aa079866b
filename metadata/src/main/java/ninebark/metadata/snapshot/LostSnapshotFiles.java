package ninebark.metadata.snapshot;

import java.io.IOException;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.Index;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Precondition;
import ninebark.metadata.Query;
import ninebark.storagenode.Extent;
import ninebark.storagenode.StripeId;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes the files of index snapshots that have lost a stripe.
 *
 * <p>A snapshot reuses each table that an earlier snapshot has stored, without reading it. One lost
 * stripe would therefore make all later snapshots unusable, for as long as RocksDB keeps that
 * table. A snapshot that lacks a file is not current, so the next snapshot is stored even if the
 * store is idle, and it stores the missing file again. That also works if another process stores
 * the snapshots.
 */
public final class LostSnapshotFiles {
  private static final Logger LOG = LoggerFactory.getLogger(LostSnapshotFiles.class);

  private LostSnapshotFiles() {}

  /**
   * Deletes the files and manifests of all partitions that have a lost stripe.
   *
   * @return all stripes of the deleted files
   */
  public static Set<StripeId> delete(Index index, Predicate<Extent> isLost) throws IOException {
    return delete(
        index,
        isLost,
        name ->
            LOG.error("{} of the index snapshots is lost; the next snapshot replaces it", name));
  }

  /**
   * Deletes the files and manifests that have a stripe on disks which the store gives up. They
   * cannot move into packs, because a recovery finds them by the owner in their shards. A recovery
   * still finds them until garbage collection erases them, which waits for the next snapshot.
   */
  public static void deleteRetiring(Index index, Predicate<Extent> isRetiring) throws IOException {
    var _ = delete(index, isRetiring, name -> LOG.debug("the next snapshot stores {} again", name));
  }

  private static Set<StripeId> delete(
      Index index, Predicate<Extent> isLost, Consumer<String> report) throws IOException {
    var deleted = new HashSet<StripeId>();
    var bucket =
        index.query(new Query.FindBucket(SnapshotNames.BUCKET)).filter(SnapshotNames::isOwn);
    if (bucket.isEmpty()) {
      return deleted;
    }
    for (var name : SnapshotBucket.keys(index, bucket.get(), "")) {
      var key = new ObjectKey(name);
      var file = index.query(new Query.ReadObject(bucket.get().id(), key)).hit();
      if (file.isPresent()
          && file.get().content() instanceof Content.Striped(var extents)
          && extents.stream().anyMatch(isLost)) {
        report.accept(name);
        var _ = index.submit(new Command.DeleteObject(bucket.get().id(), key, Precondition.NONE));
        extents.forEach(extent -> deleted.add(extent.stripe()));
      }
    }
    return deleted;
  }
}
