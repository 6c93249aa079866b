/** The command {@code ninebark restore}: from a backup, or from earlier versions. */
package ninebark.deploy.admin.restore;
