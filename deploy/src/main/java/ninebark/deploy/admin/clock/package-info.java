/** The command {@code ninebark node clock} and its admin endpoints. */
package ninebark.deploy.admin.clock;
