package ninebark.gateway.remote.replication;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import ninebark.gateway.s3.targets.FailedVersions;
import ninebark.metadata.BucketName;
import ninebark.metadata.ObjectInfo;
import ninebark.metadata.Query;
import ninebark.metadata.Query.VersionName;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs, marks and counts the versions of a bucket that are not replicated to a target. Threads:
 * safe.
 */
final class Refusals {
  private static final Logger LOG = LoggerFactory.getLogger(Refusals.class);

  private final BucketName bucket;
  private final FailedVersions failed;

  /** The refused versions that the current resync has found. */
  private final LongAdder recounted = new LongAdder();

  Refusals(BucketName bucket, FailedVersions failed) {
    this.bucket = bucket;
    this.failed = failed;
  }

  /**
   * Gives a version the status FAILED until it is replicated. A delete marker has no status, so
   * each call counts the marker.
   *
   * @return true if the version has got that status now
   */
  boolean add(VersionName version, String reason) throws IOException {
    var found = failed.find(version);
    if (found instanceof Query.Lookup.DeleteMarker<ObjectInfo>) {
      failed.count().increment();
      recounted.increment();
      log(version, reason);
      return false;
    }
    boolean isNew = found.hit().isPresent() && failed.add(found.hit().get(), reason);
    if (isNew) {
      log(version, reason);
    }
    return isNew;
  }

  /** Counts a deletion that is not replicated. No version is left that could have a status. */
  void addDeletion(VersionName version, String reason) {
    failed.count().increment();
    log(version, reason);
  }

  private void log(VersionName version, String reason) {
    LOG.warn(
        "replication of bucket {} to {}: version {} of '{}' is not replicated: {}",
        bucket,
        failed.arn(),
        version.id().text(),
        version.key(),
        reason);
  }

  boolean contains(ObjectInfo version) {
    return failed.isMarked(version);
  }

  /** Removes the status FAILED from a version that is replicated now. */
  void remove(ObjectInfo version) throws IOException {
    failed.remove(version);
  }

  /**
   * Begins a new count, for a step of a resync. No other changes are replicated then.
   *
   * @param earlierCount the count of the earlier steps
   */
  void beginRecount(long earlierCount) {
    recounted.reset();
    recounted.add(earlierCount);
  }

  long recounted() {
    return recounted.sum();
  }

  /** Counts those with the status FAILED among versions that the resync has finished. */
  void recount(List<VersionName> versions) throws IOException {
    recounted.add(failed.countMarked(versions));
  }

  /** Replaces the count by that of the resync. */
  void finishRecount() {
    failed.count().set(recounted.sum());
  }
}
