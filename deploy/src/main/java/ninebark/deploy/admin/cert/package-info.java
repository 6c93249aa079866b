/** {@code ninebark cert}: certificates that authenticate the processes of a cluster. */
package ninebark.deploy.admin.cert;
