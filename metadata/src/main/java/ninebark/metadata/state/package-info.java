/**
 * The state machine of the index, which decides what each command does and what each query returns.
 * All replicas must compute the same rows from the same entries, so the code has no clock, no
 * randomness and no I/O of its own. It knows neither RocksDB nor Ratis.
 *
 * <p>Start at {@link ninebark.metadata.state.IndexStateMachine}, a function from a log entry and
 * the rows before it to replies and changed rows. The commands of an entry share a {@code Batch},
 * and see each other's changes in a {@code Draft}, which the caller then writes atomically. {@code
 * RootState} applies the commands on the whole store, such as those on buckets and the cluster map,
 * and {@code KeyspaceState} those on one key. The latter checks preconditions, Object Lock and
 * quotas, and leaves versioning to {@code VersionStack}. Queries go to {@code QueryEvaluator}.
 *
 * <p>What follows from a change is part of the same write, so a crash cannot separate the two.
 * {@code GarbageQueue} counts the references to stripes and queues those that have lost their last
 * one, {@code ChangeRows} appends to the bucket's change feed, and {@code LedgerUpdate} derives the
 * secondary indexes from which workers find their work. Splits and merges are commands too, and
 * {@code PartitionState} decides which keys belong to this partition.
 *
 * <p>One thread applies all entries, so each entry has a {@code WorkBudget}, and long work is done
 * in steps.
 */
package ninebark.metadata.state;
