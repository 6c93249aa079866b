/**
 * The targets of replication, as S3 operations see them. {@code
 * ninebark.gateway.remote.replication} replicates to them.
 */
package ninebark.gateway.s3.targets;
