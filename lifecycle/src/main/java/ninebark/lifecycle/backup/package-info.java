/**
 * Backups: schedule, check, retention and restore of an archive. Start at {@link
 * ninebark.lifecycle.backup.Backup}. For what a restore may bring back, read {@code
 * RestoreDecision}.
 *
 * <ul>
 *   <li>{@code Backup} has the interval of restore points and the default retention. {@code
 *       BackupWriter} adds the restore points, and {@code BackupStatus} says when the backup is
 *       late.
 *   <li>{@code BackupCheck} verifies the archive and has the interval of checks. {@code
 *       ContentCheck} chooses the data that a check reads.
 *   <li>{@code KeptManifests} decides which restore points are kept, from {@code BackupPlan.keep}.
 *       {@code PruningDecision} only decides whether anything may be deleted, and {@code Pruning}
 *       deletes.
 *   <li>{@code BackupPlan} says how long the locks at the provider last, and {@code LockExtension}
 *       when they are extended. {@code LockUpkeep} keeps a slow check from delaying that.
 *   <li>{@code StoreRecovery} recovers a whole store, and chooses the archive that supplies the
 *       users and settings. {@code Rehearsals} tries a restore in a temporary one.
 * </ul>
 */
package ninebark.lifecycle.backup;
