package ninebark.gateway.services;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import ninebark.gateway.http.Exchange;
import ninebark.gateway.http.RequestBudget;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.message.QueryParameters;
import ninebark.gateway.protocol.request.Address;
import ninebark.gateway.protocol.request.RequestMemory;
import ninebark.gateway.protocol.request.RequestOrigin;
import ninebark.gateway.record.AccessRecord;
import ninebark.gateway.record.RequestAudit;
import ninebark.gateway.record.audit.AuditRules;
import ninebark.gateway.record.audit.AuditedCall;
import ninebark.gateway.s3.S3Response;
import ninebark.gateway.services.iam.IamApi;
import ninebark.gateway.services.iam.OrganizationsApi;
import ninebark.gateway.services.kms.KmsApi;
import ninebark.gateway.services.minio.MinioApi;

/**
 * Serves the requests to other services than S3 that arrive at the S3 listener: IAM, STS, KMS,
 * Organizations, and the administration of MinIO. Threads: safe.
 *
 * @param baseDomains the domains below which each bucket has a host name of its own
 */
public record ServiceRequests(
    IamApi iamApi,
    KmsApi kmsApi,
    OrganizationsApi organizationsApi,
    MinioApi minioApi,
    RequestAudit audit,
    InstantSource clock,
    List<String> baseDomains) {
  private static final int MAX_PARAMETERS = 1000;

  /** Longer than the name of any action, which comes from the client. */
  private static final int MAX_NAME_LENGTH = 80;

  /** Returns the service to which a request is addressed; empty if it is S3. */
  public Optional<String> serviceOf(Exchange exchange) {
    boolean isForMinio =
        MinioApi.isAddressed(exchange.target().path())
            && Address.bucketOfHost(exchange.headers().first("host").orElse(""), baseDomains)
                .isEmpty();
    return isForMinio
        ? Optional.of(Address.RESERVED_BUCKET)
        : IamApi.serviceOf(exchange.method(), exchange.target(), exchange.headers());
  }

  /** Handles a request. Its signature covers the body, which is read first. */
  public S3Response handle(
      String service, Exchange exchange, AccessRecord accessRecord, RequestOrigin origin)
      throws IOException {
    int limit =
        service.equals(Address.RESERVED_BUCKET) ? MinioApi.MAX_BODY_BYTES : IamApi.MAX_BODY_BYTES;
    var request =
        new IamApi.Request(
            accessRecord.requestId,
            exchange.method(),
            // MinIO's API is routed by its path, and its clients know no prefix.
            service.equals(Address.RESERVED_BUCKET) ? exchange.target() : exchange.signedTarget(),
            exchange.headers(),
            body(exchange, limit),
            origin,
            clock.instant(),
            new AuditedCall());
    var response =
        switch (service) {
          case KmsApi.SERVICE -> kmsApi.handle(request);
          case OrganizationsApi.SERVICE -> organizationsApi.handle(request);
          case Address.RESERVED_BUCKET -> minioApi.handle(request);
          default -> iamApi.handle(service, request);
        };
    accessRecord.status = response.status();
    var action = action(service, request);
    audit.ended(accessRecord, exchange, request.call(), action);
    return response;
  }

  private static byte[] body(Exchange exchange, int limit) throws IOException {
    var body = new ByteArrayOutputStream();
    for (var piece = exchange.body().next(); piece.hasRemaining(); piece = exchange.body().next()) {
      if (body.size() + piece.remaining() > limit) {
        throw S3Error.MAX_MESSAGE_LENGTH_EXCEEDED.exception();
      }
      RequestMemory.reserve(exchange, 2L * piece.remaining());
      var copy = new byte[piece.remaining()];
      piece.get(copy);
      body.writeBytes(copy);
    }
    RequestBudget.current().spendOnParsing(body.size());
    return body.toByteArray();
  }

  /** Returns what a request asks for, as the audit log describes it. */
  private static RequestAudit.Action action(String service, IamApi.Request request) {
    String name;
    boolean isAdministrative;
    Map<String, String> parameters;
    switch (service) {
      case KmsApi.SERVICE, OrganizationsApi.SERVICE -> {
        var target = request.headers().first("x-amz-target").orElse("");
        name = target.substring(target.indexOf('.') + 1);
        isAdministrative = AuditRules.isAdministrative(name);
        parameters = AuditRules.parameters(request.body());
      }
      case Address.RESERVED_BUCKET -> {
        var path = request.target().path();
        name = path.substring(path.lastIndexOf('/') + 1);
        // The regular report of another site changes no setting, unlike its withdrawal.
        isAdministrative =
            path.startsWith(MinioApi.ADMIN)
                && !(MinioApi.isMonitoring(path) && request.body().length > 0)
                && (!request.method().equals("GET") || name.startsWith("export"));
        parameters =
            AuditRules.parameters(QueryParameters.parse(request.target().query(), MAX_PARAMETERS));
      }
      default -> {
        var form =
            QueryParameters.parse(
                new String(request.body(), StandardCharsets.ISO_8859_1), MAX_PARAMETERS);
        name = form.flatMap(all -> all.first("Action")).orElse("");
        isAdministrative = AuditRules.isAdministrative(name);
        parameters = AuditRules.parameters(form);
      }
    }
    return new RequestAudit.Action(
        service + ":" + name.substring(0, Math.min(name.length(), MAX_NAME_LENGTH)),
        isAdministrative,
        parameters);
  }
}
