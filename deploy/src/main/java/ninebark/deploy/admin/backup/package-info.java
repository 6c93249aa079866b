/**
 * The options and output of the command {@code backup}, and the admin endpoints for backups and
 * their restores.
 */
package ninebark.deploy.admin.backup;
