/**
 * Backups: schedule, check, retention and restore of an archive. Start at {@link
 * ninebark.lifecycle.backup.Backup}. For what a restore may bring back, read {@code
 * RestoreDecision}.
 *
 * <ul>
 *   <li>{@code BackupWriter} adds restore points, and {@code BackupStatus} says when the backup is
 *       late.
 *   <li>{@code BackupCheck} verifies the archive, {@code Pruning} deletes what has passed the
 *       retention, and {@code LockUpkeep} extends the locks at the provider.
 *   <li>{@code StoreRecovery} recovers a whole store, and {@code Rehearsals} tries a restore in a
 *       temporary one.
 * </ul>
 */
package ninebark.lifecycle.backup;
