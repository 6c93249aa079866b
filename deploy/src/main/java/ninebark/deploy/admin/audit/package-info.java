/** The command {@code ninebark check audit}, and the admin endpoint that lists denied requests. */
package ninebark.deploy.admin.audit;
