/** The command {@code ninebark migrate} and the admin endpoints of origins. */
package ninebark.deploy.admin.migrate;
