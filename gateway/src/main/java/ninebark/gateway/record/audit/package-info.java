/**
 * The audit log, a tamper-evident record of administrative changes, privileged accesses and denied
 * requests.
 *
 * <p>{@link AuditRules} selects the requests, and the parameters that an {@link AuditEvent} may
 * show, so that no secret is logged. {@link AuditWriter} appends the events to the {@link
 * AuditFiles} on a thread of its own. Requests never wait for it, so events are lost while the log
 * cannot be written, and the log later says how many.
 *
 * <p>Each line contains the hash of the line before it ({@link AuditFormat}), so {@link
 * AuditVerification} notices a line that was changed or removed. An administrator of the server
 * could still rewrite the whole chain, which is why {@link AuditCopy} sends the lines to an {@link
 * AuditDestination} beyond their reach. Start at {@link AuditLog}.
 */
package ninebark.gateway.record.audit;
