/** {@code ninebark lab cluster}: test clusters of several processes on one machine. */
package ninebark.deploy.admin.cluster;
