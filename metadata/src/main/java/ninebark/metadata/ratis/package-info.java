/**
 * Corrects the bugs and gaps of Apache Ratis 3.3.0 that could lose an acknowledged write or stall a
 * group. Each correction is explained in metadata/CONSENSUS.md. The package knows nothing of
 * commands, rows or partitions.
 *
 * <p>Ratis is not forked. Instead, {@code FsyncedGrpc} wraps its transport, so that each request
 * from another replica passes through a {@link ninebark.metadata.ratis.CorrectedReplica}, which is
 * the place to start. That class hands the requests to Ratis one at a time, by way of {@code
 * Votes}, {@code Appends} and {@code IncomingSnapshots}. {@code HardState} makes the term and the
 * vote durable with fsync before any message that depends on them leaves the process. Other
 * corrections concern a replica's own initiative, such as its election timeouts and the resending
 * of entries.
 *
 * <p>Where Ratis offers no hook, {@code RatisInternals} reaches its private members. No replica
 * starts if one of them is missing, so an upgrade of Ratis cannot silently lose access to them.
 */
package ninebark.metadata.ratis;
