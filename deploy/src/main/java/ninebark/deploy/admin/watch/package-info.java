/** The command {@code ninebark bucket watch}. */
package ninebark.deploy.admin.watch;
