/**
 * Finds index replicas that still respond but are impaired by a slow drive or link, and moves the
 * leadership away from them. {@code HealthMonitor} probes, {@link
 * ninebark.metadata.raft.health.GroupHealth} has the thresholds and decides, and {@code Succession}
 * starts the election. Start at {@code GroupHealth}.
 *
 * <p>Slow data drives are judged elsewhere, in {@code storagenode.shard} and {@code
 * storagenode.stripe}.
 */
package ninebark.metadata.raft.health;
