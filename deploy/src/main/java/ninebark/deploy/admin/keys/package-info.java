/** The admin endpoints about encryption keys. */
package ninebark.deploy.admin.keys;
