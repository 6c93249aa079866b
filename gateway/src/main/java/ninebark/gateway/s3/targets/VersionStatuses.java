package ninebark.gateway.s3.targets;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import ninebark.gateway.protocol.document.ReplicationDocument;
import ninebark.gateway.protocol.document.ReplicationDocument.Rule;
import ninebark.metadata.BucketId;
import ninebark.metadata.Change;
import ninebark.metadata.Command;
import ninebark.metadata.Index;
import ninebark.metadata.ObjectInfo;
import ninebark.metadata.Query;
import ninebark.metadata.Query.VersionName;
import ninebark.metadata.ReplicationMark;
import ninebark.metadata.ReplicationMark.State;
import ninebark.metadata.VersionSelector;
import ninebark.metadata.VersionState;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the replication status of a bucket's versions for one target, and counts those that have
 * failed. Threads: safe.
 *
 * @param arn the target
 * @param rules of the bucket, for all of its targets
 */
public record VersionStatuses(
    Index index, BucketId bucket, String arn, ReplicationDocument rules, RefusedCount count) {
  private static final Logger LOG = LoggerFactory.getLogger(VersionStatuses.class);

  /** Returns a version as it is now. */
  public Optional<VersionState> find(VersionName version) throws IOException {
    var exactly = new VersionSelector.Exactly(version.id());
    return VersionState.of(
        version.key(), index.query(new Query.HeadObject(bucket, version.key(), exactly)));
  }

  /** Gives a version the status FAILED, if it still exists. */
  public void fail(VersionName version, String reason) throws IOException {
    var found = find(version);
    if (found.isPresent()) {
      fail(found.get(), reason);
    }
  }

  /**
   * Gives a version the status FAILED until the target confirms it. The first time, it is logged
   * and counted, and the bucket's owner gets an event. A delete marker has no status, so it is
   * counted each time, until a comparison corrects the count.
   */
  public void fail(VersionState version, String reason) throws IOException {
    if (version.object().isEmpty()) {
      count.increment();
      return;
    }
    var info = version.object().get();
    var mark = new ReplicationMark(arn, State.FAILED, reason);
    if (!hasFailed(info)) {
      var rule = rules.ruleFor(arn, info.key().value(), info.tags()).map(Rule::id).orElse("");
      var event = new Change.Detail.NotReplicated(rule, arn, info.lastModified(), reason);
      var _ = index.submit(report(info, mark, Optional.of(event)));
      count.increment();
      LOG.warn(
          "replication to {}: version {} of '{}' is not replicated: {}",
          arn,
          info.version().text(),
          info.key(),
          reason);
    } else if (!info.headers().contains(mark.header())) {
      var _ = index.submit(report(info, mark, Optional.empty()));
    }
  }

  /** Gives versions that the target has confirmed the status COMPLETED. */
  public void confirm(List<ObjectInfo> versions) throws IOException {
    set(versions, State.COMPLETED);
  }

  /**
   * Notes that a lifecycle rule of the target has removed a version, so that it is not sent again.
   */
  public void expire(VersionState version) throws IOException {
    set(version.object().stream().toList(), State.EXPIRED);
  }

  private void set(List<ObjectInfo> versions, State state) throws IOException {
    var mark = new ReplicationMark(arn, state, "");
    var changed =
        versions.stream().filter(each -> !each.headers().contains(mark.header())).toList();
    if (!changed.isEmpty()) {
      var _ =
          index.submitAll(
              changed.stream().map(each -> report(each, mark, Optional.empty())).toList());
      changed.stream().filter(this::hasFailed).forEach(_ -> count.decrement());
    }
  }

  public boolean hasFailed(ObjectInfo version) {
    return ReplicationMark.find(version, arn).filter(ReplicationMark::hasFailed).isPresent();
  }

  private Command.ReportReplication report(
      ObjectInfo version, ReplicationMark mark, Optional<Change.Detail.NotReplicated> event) {
    var exactly = new VersionSelector.Exactly(version.version());
    return new Command.ReportReplication(bucket, version.key(), exactly, mark, event);
  }
}
