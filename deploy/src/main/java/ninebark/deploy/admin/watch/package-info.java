/** The command {@code ninebark watch}. */
package ninebark.deploy.admin.watch;
