/**
 * Replicates buckets, settings and identities to a second site. Start at {@link
 * ninebark.gateway.remote.replication.BucketReplicator}.
 */
package ninebark.gateway.remote.replication;
