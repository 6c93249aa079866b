package ninebark.gateway.s3.replication;

import java.io.IOException;
import java.util.Optional;
import ninebark.gateway.protocol.document.ReplicationDocument;
import ninebark.gateway.protocol.document.ReplicationDocument.Rule;
import ninebark.metadata.BucketId;
import ninebark.metadata.Change;
import ninebark.metadata.Command;
import ninebark.metadata.Header;
import ninebark.metadata.Index;
import ninebark.metadata.ObjectInfo;
import ninebark.metadata.VersionSelector;

/**
 * Marks versions of a bucket that cannot be copied to a target, so that their owner sees it.
 *
 * @param arn the target
 * @param rules of the bucket, for all of its targets
 */
public record FailedCopies(Index index, BucketId bucket, String arn, ReplicationDocument rules) {
  /** Marks a version, and adds an event for the bucket's owner. */
  public void add(ObjectInfo version, String reason) throws IOException {
    var rule = rules.ruleFor(arn, version.key().value(), version.tags());
    var failure =
        new Change.Detail.NotReplicated(
            rule.map(Rule::id).orElse(""), arn, version.lastModified(), reason);
    report(version, arn, Optional.of(failure));
  }

  public boolean isMarked(ObjectInfo version) {
    return version.headers().contains(Header.notReplicated(arn));
  }

  /**
   * Removes the mark of a version that could be copied now, and those of former targets. The marks
   * of the other targets stay.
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
