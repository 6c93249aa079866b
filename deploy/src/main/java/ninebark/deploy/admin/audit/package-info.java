/** The command {@code ninebark audit}, and the admin endpoint that lists denied requests. */
package ninebark.deploy.admin.audit;
