package ninebark.gateway;

import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import ninebark.gateway.access.principal.Principal;
import ninebark.gateway.access.sigv2.LegacyVerifier;
import ninebark.gateway.access.sigv4.AccessKeys;
import ninebark.gateway.access.sigv4.AmzDate;
import ninebark.gateway.access.sigv4.SignatureVerifier;
import ninebark.gateway.http.Exchange;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.protocol.form.PostForm;
import ninebark.gateway.protocol.form.PostPolicy;
import ninebark.gateway.protocol.request.Payload;
import ninebark.gateway.protocol.request.RequestOrigin;

/**
 * Parses browser upload forms (POST Object) and verifies their signature and policy. Threads: safe.
 *
 * @param legacy present if forms signed with version 2 are accepted
 */
record FormUploads(SignatureVerifier verifier, Optional<LegacyVerifier> legacy, long maxFileBytes) {
  /** Request headers that policies can test, or that determine the object's URL. */
  private static final List<String> REQUEST_HEADERS = List.of("host", "referer", "user-agent");

  /** Form fields that determine the response; handlers read them as headers. */
  private static final List<String> RESPONSE_FIELDS =
      List.of("success_action_redirect", "redirect", "success_action_status");

  /** MinIO's field for further keys of the same file. */
  private static final String FAN_OUT = "x-minio-fanout-list";

  /** A form converted into the equivalent PUT request. */
  record Upload(
      Principal principal,
      Optional<RequestOrigin.Signature> signature,
      String key,
      Headers headers,
      Payload payload) {
    Upload withKey(String other) {
      return new Upload(principal, signature, other, headers, payload);
    }
  }

  FormUploads with(AccessKeys keys) {
    return new FormUploads(
        verifier.with(keys), legacy.map(_ -> new LegacyVerifier(keys)), maxFileBytes);
  }

  /** Reads a form up to its file. */
  static PostForm read(Exchange exchange) throws IOException {
    return PostForm.read(exchange.body(), exchange.headers().first("content-type").orElse(""));
  }

  /** Verifies the signature and the policy of a form. */
  Upload open(PostForm form, Exchange exchange, String bucket, Instant now) {
    if (form.field(FAN_OUT).isPresent()) {
      // The policy does not cover the keys in this field.
      throw S3Error.NOT_IMPLEMENTED.because("The form field " + FAN_OUT + " is not implemented.");
    }
    var key = form.key();
    var principal = principal(form, now);
    long minBytes = 0;
    long maxBytes = maxFileBytes;
    if (form.field("policy").isPresent()) {
      var policy = PostPolicy.parse(form.required("policy"));
      policy.check(form.fields(), bucket, now);
      minBytes = policy.minLength();
      maxBytes = Math.min(maxBytes, policy.maxLength());
    }
    return new Upload(
        principal,
        signature(form, principal),
        key,
        headers(form, exchange),
        Payload.delimited(form.file(minBytes, maxBytes)));
  }

  /** Verifies a form again that was opened before, and returns its principal. */
  Principal verifyAgain(PostForm form, String bucket, Instant time) {
    var principal = principal(form, time);
    form.field("policy")
        .ifPresent(text -> PostPolicy.parse(text).check(form.fields(), bucket, time));
    return principal;
  }

  private static Optional<RequestOrigin.Signature> signature(PostForm form, Principal principal) {
    return switch (principal) {
      case Principal.Anonymous _, Principal.Service _ -> Optional.empty();
      case Principal.Authenticated _ ->
          Optional.of(
              new RequestOrigin.Signature(
                  RequestOrigin.SignaturePlace.FORM,
                  form.field("x-amz-signature").isEmpty(),
                  form.field("x-amz-date").flatMap(AmzDate::parse)));
    };
  }

  private static Headers headers(PostForm form, Exchange exchange) {
    var headers = Headers.builder();
    for (var name : REQUEST_HEADERS) {
      exchange.headers().first(name).ifPresent(value -> headers.add(name, value));
    }
    for (var name : RESPONSE_FIELDS) {
      form.field(name).ifPresent(value -> headers.add(name, value));
    }
    return headers.build().and(form.headers());
  }

  /** Returns the principal of the form. A policy without a signature is refused. */
  private Principal principal(PostForm form, Instant now) {
    boolean versionFour =
        form.field("x-amz-signature").isPresent() || form.field("x-amz-credential").isPresent();
    boolean versionTwo =
        form.field("signature").isPresent() || form.field("awsaccesskeyid").isPresent();
    var sessionToken = form.field("x-amz-security-token");
    if (versionFour) {
      return verifier.verifyForm(
          form.required("X-Amz-Algorithm"),
          form.required("X-Amz-Credential"),
          sessionToken,
          form.required("X-Amz-Date"),
          form.required("Policy"),
          form.required("X-Amz-Signature"),
          now);
    }
    if (versionTwo) {
      return legacy
          .orElseThrow(SignatureVerifier::unsupportedMechanism)
          .verifyForm(
              form.required("AWSAccessKeyId"),
              sessionToken,
              form.required("Policy"),
              form.required("Signature"));
    }
    if (sessionToken.isPresent()) {
      throw S3Error.INVALID_TOKEN.exception();
    }
    if (form.field("policy").isPresent()) {
      throw S3Error.ACCESS_DENIED.exception();
    }
    return new Principal.Anonymous();
  }
}
