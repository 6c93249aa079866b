package ninebark.gateway.s3.replication;

import java.io.IOException;
import java.util.Optional;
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
 */
public record FailedCopies(Index index, BucketId bucket, String arn) {
  /** Marks a version, and adds an event for the bucket's owner. */
  public void add(ObjectInfo version, Optional<Rule> rule, String reason) throws IOException {
    var failure =
        new Change.Detail.NotReplicated(
            rule.map(Rule::id).orElse(""), arn, version.lastModified(), reason);
    report(version, Optional.of(failure));
  }

  public static boolean isMarked(ObjectInfo version) {
    return version.headers().contains(Header.NOT_REPLICATED);
  }

  /** Removes the mark of a version that could be copied now. */
  public void remove(ObjectInfo version) throws IOException {
    if (isMarked(version)) {
      report(version, Optional.empty());
    }
  }

  private void report(ObjectInfo version, Optional<Change.Detail.NotReplicated> failure)
      throws IOException {
    var _ =
        index.submit(
            new Command.ReportReplication(
                bucket, version.key(), new VersionSelector.Exactly(version.version()), failure));
  }
}
