/**
 * The targets of replication, as S3 operations see them. {@code
 * ninebark.gateway.remote.replication} replicates to them.
 *
 * <p>{@code Bandwidth} limits the speed of replication, and {@code TargetComparison} answers the
 * comparisons of a source.
 */
package ninebark.gateway.s3.targets;
