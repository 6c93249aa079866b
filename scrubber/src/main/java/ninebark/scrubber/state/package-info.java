/**
 * The values that scrubbing, the consistency check and repair share, and the formats in which they
 * are saved. All saved state lies in the index, on a single server as in a cluster, so that every
 * gateway sees the same state and none of it is lost with a machine.
 *
 * <p>{@code ScrubProgress} and {@code CheckProgress} are the cursors from which a pass continues,
 * and {@code FailureHistory} has the measurements from which the nines are calculated. Start at
 * {@link ninebark.scrubber.state.PendingDamage}, which remembers the damaged shards that wait for
 * repair. A damaged shard is listed by its disk like an intact one, so without this record a
 * restart would forget it until the next scrub. {@code LegacyJournal} reads the file in which
 * release 0.3.0 kept such state.
 */
package ninebark.scrubber.state;
