/** Tests of backups, and of restores from them. */
package ninebark.deploy.backup;
