/**
 * Finds index replicas that still respond but are impaired by a slow drive or link, and moves the
 * leadership away from them. {@code HealthMonitor} has the interval of probes and the probation,
 * {@link ninebark.metadata.raft.health.GroupHealth} has the thresholds of impairment, and {@code
 * Succession} the rounds after which a replica counts as stalled and a follower starts an election.
 * Start at {@code GroupHealth}.
 *
 * <p>Slow data drives are judged elsewhere, in {@code storagenode.shard} and {@code
 * storagenode.stripe}.
 */
package ninebark.metadata.raft.health;
