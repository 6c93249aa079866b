/** The command {@code ninebark upgrade} and its admin endpoints. */
package ninebark.deploy.admin.upgrade;
