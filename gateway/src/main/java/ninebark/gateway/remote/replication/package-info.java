/**
 * Replicates buckets, their settings and the identities to a second site. This is the sending side;
 * the receiving side is {@code VersionReceiver} in {@code gateway.s3.operation}. The replicas of
 * the index are another subject, and lie in {@code metadata.raft}.
 *
 * <p>There are two paths. The fast one follows the change feed of a bucket, whose order and retries
 * come from {@code gateway.events.feed}. For each change, {@link BucketReplicator} reads the
 * version as it is now and has {@link VersionSender} send it, so retried and late changes are
 * idempotent. {@link CatchUp} slows a backlog down while clients are busy.
 *
 * <p>A feed cannot show that the target still has what it once confirmed. So the second path
 * compares the sites, regularly and after either has started. {@link SiteVerifier} schedules that
 * work, {@link BucketComparison} finds the key ranges whose digests differ, and {@link RangeRepair}
 * gives the target the versions that {@link ReplicationScope} says it must have. The progress is
 * saved in the index as a {@link Verification}, and only such a comparison proves that a site has
 * everything.
 *
 * <p>Settings and users travel separately, in {@link SettingsReplication} and {@link
 * IdentityReplication}. Start at {@link BucketReplicator}.
 */
package ninebark.gateway.remote.replication;
