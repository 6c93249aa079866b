/**
 * The audit log. {@code AuditRules} decides which requests belong in it, and {@code AuditEvent}
 * describes them without secrets. {@code AuditWriter} and {@code AuditFiles} store the events,
 * {@code AuditDestination} copies them elsewhere, and {@code AuditVerification} checks a stored
 * log. Start at {@link ninebark.gateway.record.audit.AuditLog}.
 *
 * <p>{@code AuditWriter} limits the queue and sets how long repeated events are merged, and {@code
 * AuditCopy} has the interval of copies.
 */
package ninebark.gateway.record.audit;
