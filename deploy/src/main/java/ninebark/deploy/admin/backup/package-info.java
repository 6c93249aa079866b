/**
 * The commands {@code backup} and {@code archive}, and the admin endpoints for backups and their
 * restores.
 */
package ninebark.deploy.admin.backup;
