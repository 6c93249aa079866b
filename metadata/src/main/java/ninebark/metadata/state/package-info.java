/**
 * The replicated state machine of the index: commands change rows, queries read them. Pure: no
 * clock, no randomness, no I/O; the same entries in the same order produce the same rows.
 *
 * <p>Knows neither RocksDB nor Ratis. Start at {@link ninebark.metadata.state.IndexStateMachine}.
 *
 * <ul>
 *   <li>{@code KeyspaceState} applies the commands on objects and multipart uploads, with the
 *       minimum size of a part (which the gateway's {@code CompleteMultipartUpload} repeats), and
 *       enforces quotas. {@code VersionStack} has the rules of versioning, {@code Locks} those of
 *       Object Lock, and {@code PreconditionCheck} those of conditional writes.
 *   <li>{@code RootState} applies the commands on buckets and the cluster map, and limits the
 *       buckets of an account.
 *   <li>{@code QueryEvaluator} answers queries. {@code ObjectWalk} and {@code VersionWalk} produce
 *       listings.
 *   <li>{@code GarbageQueue} counts the references to stripes, {@code ChangeRows} keeps and trims
 *       the change feeds, and {@code LedgerUpdate} keeps the indexes for background work.
 *   <li>{@code PartitionState} applies splits, and decides which keys belong here.
 * </ul>
 *
 * <p>{@code WorkBudget} in {@code metadata.rows} limits the work of one log entry or query.
 */
package ninebark.metadata.state;
