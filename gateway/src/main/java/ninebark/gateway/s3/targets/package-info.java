/**
 * The parts of replication that S3 operations need too. They lie below the handlers, whereas the
 * sender in {@code gateway.remote.replication} lies above them.
 *
 * <p>At the source, {@link ReplicationTargets} keeps the buckets of other stores that were
 * registered for each bucket. A replication rule can name only these, because the server sends
 * requests to them. {@link VersionStatuses} stores which versions have arrived or failed. At the
 * target, {@link TargetComparison} answers the questions that a source asks in the {@link
 * ComparisonFormat}, and {@link ReplicatedSettings} merges the settings of buckets, of which the
 * last writer wins.
 *
 * <p>Start at {@link ReplicationTargets}.
 */
package ninebark.gateway.s3.targets;
