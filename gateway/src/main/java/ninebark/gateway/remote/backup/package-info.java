/**
 * Backups in stores that speak S3 and need not be a Ninebark: how objects, settings and users are
 * kept there, and how they come back. Start at {@link ninebark.gateway.remote.backup.BackupFolder}.
 */
package ninebark.gateway.remote.backup;
