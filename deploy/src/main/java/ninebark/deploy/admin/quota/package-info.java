/** The command {@code ninebark quota} and its admin endpoints. */
package ninebark.deploy.admin.quota;
