/**
 * The command {@code ninebark cert}, which creates a private certificate authority and issues
 * certificates for HTTPS. It works on files, and needs no server. The members of a cluster do not
 * need these certificates to authenticate each other, because they get their own when they join.
 */
package ninebark.deploy.admin.cert;
