/**
 * Detects index replicas that still respond but are impaired by a slow drive or link, and moves the
 * leadership away from them. Raft alone would keep such a leader for as long as its heartbeats
 * arrive, and every write would wait for it.
 *
 * <p>The {@code HealthMonitor} of each server probes its own drive and its links, and the servers
 * exchange their measurements. Start at {@link ninebark.metadata.raft.health.GroupHealth}, which
 * compares them: a voter is impaired only if a majority is much better off, so general overload
 * deposes nobody. If the leader is impaired, {@code Succession} lets a follower stand for election
 * at once.
 *
 * <p>The measurements only influence elections and the refusal of entries, which Raft tolerates at
 * any time. So a wrong measurement cannot lose a write or falsify a read. Slow data drives are
 * judged elsewhere, in {@code storagenode.shard} and {@code storagenode.stripe}.
 */
package ninebark.metadata.raft.health;
