/**
 * The operator's side of backups. The work itself is done in {@code lifecycle.backup}, and the main
 * command is {@code BackupCommand} in {@code deploy}.
 *
 * <p>Backups, checks and restores take long, so they run in the server. A command starts one
 * through {@link BackupEndpoints}, and {@link JobOutput} prints its progress. Only {@link
 * OfflineCommand} reads an archive without any server. The options that name a provider, an archive
 * and a restore point are classes of their own, because several commands share them. {@link
 * GatewayIdentities} gives backups access to the users, and lies here because {@code gateway} and
 * {@code lifecycle} do not depend on each other.
 *
 * <p>Start at {@link BackupEndpoints}.
 */
package ninebark.deploy.admin.backup;
