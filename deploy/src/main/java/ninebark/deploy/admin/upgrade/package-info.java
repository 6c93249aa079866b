/** The command {@code ninebark upgrade} and its admin pages. */
package ninebark.deploy.admin.upgrade;
