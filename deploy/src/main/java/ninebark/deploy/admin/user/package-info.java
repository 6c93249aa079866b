/** The commands {@code ninebark user}, {@code account}, {@code policy} and {@code doctor}. */
package ninebark.deploy.admin.user;
