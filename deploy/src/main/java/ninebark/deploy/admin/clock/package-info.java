/** The command {@code ninebark clock} and its admin endpoints. */
package ninebark.deploy.admin.clock;
