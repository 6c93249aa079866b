package ninebark.gateway.remote.replication;

import ninebark.gateway.s3.targets.ReplicationTarget;
import ninebark.metadata.Bucket;

/** A bucket of this site, and one of its targets. */
record BucketPair(Bucket bucket, ReplicationTarget target) {
  String id() {
    return ReplicationReports.key(bucket.id(), target.arn());
  }
}
