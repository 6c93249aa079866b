package ninebark.gateway.remote.replication;

import java.time.Instant;
import java.util.Map;
import ninebark.gateway.events.feed.ChangeSender;
import ninebark.gateway.s3.targets.ReplicationTarget;
import ninebark.metadata.Bucket;

/** A bucket of this site, and one of its targets. */
record BucketPair(Bucket bucket, ReplicationTarget target) {
  String id() {
    return ReplicationReports.key(bucket.id(), target.arn());
  }

  /** Adds a failure of this pair under its id. A repeated one keeps the time of the first. */
  void addFailureTo(Map<String, ChangeSender.Failure> failures, String reason, Instant now) {
    failures.compute(
        id(),
        (_, before) ->
            new ChangeSender.Failure(
                bucket.name().value(),
                target.arn(),
                before == null ? now : before.since(),
                reason));
  }
}
