package ninebark.gateway.s3.targets;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import ninebark.gateway.protocol.document.ReplicationDocument;
import ninebark.gateway.protocol.document.ReplicationDocument.Rule;
import ninebark.metadata.BucketId;
import ninebark.metadata.Change;
import ninebark.metadata.Command;
import ninebark.metadata.Header;
import ninebark.metadata.Index;
import ninebark.metadata.ObjectInfo;
import ninebark.metadata.Query;
import ninebark.metadata.Query.VersionName;
import ninebark.metadata.VersionSelector;

/**
 * Marks and counts versions of a bucket that cannot be replicated to a target, so that their owner
 * sees it.
 *
 * @param arn the target
 * @param rules of the bucket, for all of its targets
 */
public record FailedVersions(
    Index index, BucketId bucket, String arn, ReplicationDocument rules, RefusedCount count) {
  /**
   * Marks and counts a version, and adds an event for the bucket's owner.
   *
   * @return false if the version has the mark already
   */
  public boolean add(ObjectInfo version, String reason) throws IOException {
    if (isMarked(version)) {
      return false;
    }
    var rule = rules.ruleFor(arn, version.key().value(), version.tags());
    var failure =
        new Change.Detail.NotReplicated(
            rule.map(Rule::id).orElse(""), arn, version.lastModified(), reason);
    report(version, arn, Optional.of(failure));
    count.increment();
    return true;
  }

  /** Returns a version as it is now. */
  public Query.Lookup<ObjectInfo> find(VersionName version) throws IOException {
    return index.query(
        new Query.HeadObject(bucket, version.key(), new VersionSelector.Exactly(version.id())));
  }

  /** Returns how many of these versions have the mark now. */
  public int countMarked(List<VersionName> versions) throws IOException {
    int marked = 0;
    for (var version : versions) {
      marked += find(version).hit().filter(this::isMarked).isPresent() ? 1 : 0;
    }
    return marked;
  }

  public boolean isMarked(ObjectInfo version) {
    return version.headers().contains(Header.notReplicated(arn));
  }

  /**
   * Removes the mark of a version that could be replicated now, and those of former targets. The
   * marks of the other targets stay.
   */
  public void remove(ObjectInfo version) throws IOException {
    for (var header : version.headers()) {
      var target =
          header
              .failedTarget()
              .filter(each -> each.equals(arn) || !rules.destinations().contains(each));
      if (target.isPresent()) {
        report(version, target.get(), Optional.empty());
      }
    }
    if (isMarked(version)) {
      count.decrement();
    }
  }

  private void report(
      ObjectInfo version, String target, Optional<Change.Detail.NotReplicated> failure)
      throws IOException {
    var _ =
        index.submit(
            new Command.ReportReplication(
                bucket,
                version.key(),
                new VersionSelector.Exactly(version.version()),
                target,
                failure));
  }
}
