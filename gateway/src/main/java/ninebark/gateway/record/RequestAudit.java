package ninebark.gateway.record;

import java.util.Map;
import java.util.Optional;
import ninebark.gateway.access.principal.Principal;
import ninebark.gateway.http.Exchange;
import ninebark.gateway.record.audit.AuditEvent;
import ninebark.gateway.record.audit.AuditEvent.Decision;
import ninebark.gateway.record.audit.AuditLog;
import ninebark.gateway.record.audit.AuditRules;
import ninebark.gateway.record.audit.AuditedCall;

/** Writes the requests of the S3 listener that concern security to the audit log. */
public record RequestAudit(AuditLog log) {
  private static final String ARN = "arn:aws:s3:::";

  /** Adds a request to S3 that has ended. */
  public void ended(AccessRecord accessRecord, Exchange exchange) {
    if (accessRecord.isAudited) {
      return;
    }
    boolean isAdministrative =
        accessRecord.operation.map(AuditRules::isAdministrative).orElse(false)
            || exchange
                .headers()
                .first("x-amz-bypass-governance-retention")
                .filter("true"::equalsIgnoreCase)
                .isPresent();
    AuditRules.decision(isAdministrative, accessRecord.status, accessRecord.errorCode)
        .ifPresent(decision ->
            add(
                accessRecord,
                exchange,
                accessRecord.principal,
                "s3:" + accessRecord.label(),
                Map.of(),
                decision,
                accessRecord.errorCode));
  }

  /**
   * An action of another service than S3.
   *
   * @param name with its service, such as {@code iam:CreateUser}
   * @param parameters without secrets
   */
  public record Action(String name, boolean isAdministrative, Map<String, String> parameters) {
    public Action {
      parameters = Map.copyOf(parameters);
    }
  }

  /** Adds a request to another service that has ended. */
  public void ended(
      AccessRecord accessRecord, Exchange exchange, AuditedCall call, Action requested) {
    accessRecord.isAudited = true;
    accessRecord.otherAction = Optional.of(requested.name());
    AuditRules.decision(requested.isAdministrative(), accessRecord.status, call.error())
        .ifPresent(decision ->
            add(
                accessRecord,
                exchange,
                call.principal(),
                requested.name(),
                requested.parameters(),
                decision,
                call.error()));
  }

  private void add(
      AccessRecord accessRecord,
      Exchange exchange,
      Principal principal,
      String action,
      Map<String, String> parameters,
      Decision decision,
      String error) {
    log.add(
        AuditEvent.of(
            exchange,
            accessRecord.requestId,
            principal,
            action,
            accessRecord.bucket.isEmpty() ? "" : ARN + accessRecord.resource().substring(1),
            parameters,
            decision,
            accessRecord.status,
            error));
  }
}
