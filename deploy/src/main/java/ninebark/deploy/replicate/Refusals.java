package ninebark.deploy.replicate;

import java.io.IOException;
import ninebark.gateway.s3.replication.CopyProgress;
import ninebark.gateway.s3.replication.FailedCopies;
import ninebark.metadata.BucketName;
import ninebark.metadata.ObjectInfo;
import ninebark.metadata.Query;
import ninebark.metadata.Query.VersionName;
import ninebark.metadata.VersionSelector;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs, marks and counts the versions of a bucket that are not copied to a target. Threads: safe.
 */
final class Refusals {
  private static final Logger LOG = LoggerFactory.getLogger(Refusals.class);

  private final BucketName bucket;
  private final FailedCopies failed;
  private final CopyProgress.Count count;

  Refusals(BucketName bucket, FailedCopies failed, CopyProgress.Count count) {
    this.bucket = bucket;
    this.failed = failed;
    this.count = count;
  }

  /**
   * Gives a version the status FAILED until it is copied. A delete marker has no status, so each
   * call counts the marker.
   *
   * @return false if the version had that status already, or is gone
   */
  boolean add(VersionName version, String reason) throws IOException {
    var exactly = new VersionSelector.Exactly(version.id());
    var found = failed.index().query(new Query.HeadObject(failed.bucket(), version.key(), exactly));
    var unmarked = found.hit().filter(info -> !failed.isMarked(info));
    if (unmarked.isPresent()) {
      failed.add(unmarked.get(), reason);
    } else if (!(found instanceof Query.Lookup.DeleteMarker<ObjectInfo>)) {
      return false;
    }
    report(version, reason);
    return true;
  }

  /** Counts a deletion that is not copied. No version is left that could have a status. */
  void addDeletion(VersionName version, String reason) {
    report(version, reason);
  }

  private void report(VersionName version, String reason) {
    LOG.warn(
        "replication of bucket {} to {}: version {} of '{}' is not copied: {}",
        bucket,
        failed.arn(),
        version.id().text(),
        version.key(),
        reason);
    count.refused().increment();
  }

  boolean contains(ObjectInfo version) {
    return failed.isMarked(version);
  }

  /** Removes the status FAILED from a version that is copied now. */
  void remove(ObjectInfo version) throws IOException {
    if (failed.isMarked(version) && count.refused().sum() > 0) {
      count.refused().decrement();
    }
    failed.remove(version);
  }
}
