/** The command {@code ninebark bucket quota} and its admin endpoints. */
package ninebark.deploy.admin.quota;
