/**
 * The commands {@code ninebark user}, {@code account}, {@code check policy} and {@code check
 * proxy}.
 */
package ninebark.deploy.admin.user;
