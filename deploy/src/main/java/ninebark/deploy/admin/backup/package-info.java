/**
 * The options and output of the command {@code backup}, and the admin endpoints for backups and
 * their restores. {@code ArchiveOptions} has the timeout of the request for a restore, and {@code
 * JobOutput} the interval of progress reports. The default sample and the shortest retention are in
 * {@code BackupCommand} in {@code deploy}.
 */
package ninebark.deploy.admin.backup;
