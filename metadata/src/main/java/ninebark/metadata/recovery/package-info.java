/**
 * Restores a lost index from its newest snapshot on the disks and from the recovery records of
 * newer shards.
 *
 * <p>It requires that no replica and no gateway runs. Start at {@link
 * ninebark.metadata.recovery.IndexRecovery}.
 *
 * <p>{@code ReplayRule} decides which contents on the disks are newer than the snapshot, and {@code
 * CommandReplay} replays them. {@code ContentAssembler} chooses the stripes that form a content,
 * and {@code StripeRelocation} the disks of their groups.
 */
package ninebark.metadata.recovery;
