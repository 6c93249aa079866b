/**
 * Lets an operator examine the audit log, which {@code gateway.record.audit} writes. {@link
 * AuditCommand} is {@code ninebark check audit}, and verifies that no line was changed or removed.
 * {@link DenialEndpoints} searches the log of a running server for the last denied requests.
 */
package ninebark.deploy.admin.audit;
