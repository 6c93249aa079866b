/**
 * Replicates buckets, settings and identities to a second site. Start at {@link
 * ninebark.gateway.remote.replication.BucketReplicator}.
 *
 * <ul>
 *   <li>{@code VersionSender} sends the bytes of a version, and {@code CatchUp} slows a backlog
 *       down while clients are busy. {@code Replication} has the timeouts and the number of
 *       parallel transfers.
 *   <li>{@code ReplicationScope} decides which versions a target must have.
 *   <li>{@code Verification} decides when the next comparison of a bucket is due, {@code
 *       SiteVerifier} runs it, {@code RangeRepair} repairs what differs, and {@code SiteStatus}
 *       decides when its result is too old.
 *   <li>{@code SettingsReplication} and {@code IdentityReplication} send the settings of buckets,
 *       and the users.
 * </ul>
 *
 * <p>Order and retries come from {@code SendingWindow} in {@code gateway.events.feed}. The
 * receiving side is {@code VersionReceiver} in {@code gateway.s3.operation}. The replicas of the
 * index have nothing to do with this package, and are in {@code metadata.raft}.
 */
package ninebark.gateway.remote.replication;
