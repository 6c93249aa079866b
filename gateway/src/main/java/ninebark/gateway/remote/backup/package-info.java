/**
 * Backups: schedule, check, retention and restore of an archive. Start at {@link
 * ninebark.gateway.remote.backup.Backup}.
 */
package ninebark.gateway.remote.backup;
