/**
 * Replicates buckets, settings and identities to a second site. Start at {@link
 * ninebark.gateway.remote.replication.BucketReplica}.
 */
package ninebark.gateway.remote.replication;
