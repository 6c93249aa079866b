/** The command {@code ninebark replicate} and its admin endpoints. */
package ninebark.deploy.admin.replicate;
