/**
 * Backups: schedule, check, retention and restore of an archive. Start at {@link
 * ninebark.lifecycle.backup.Backup}. For what a restore may bring back, read {@code
 * RestoreDecision}.
 */
package ninebark.lifecycle.backup;
