/** The admin pages about encryption keys. */
package ninebark.deploy.admin.keys;
