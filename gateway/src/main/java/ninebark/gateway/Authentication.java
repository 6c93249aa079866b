package ninebark.gateway;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import ninebark.gateway.access.principal.Principal;
import ninebark.gateway.access.sigv2.LegacyStringToSign;
import ninebark.gateway.access.sigv2.LegacyVerifier;
import ninebark.gateway.access.sigv4.AccessKeys;
import ninebark.gateway.access.sigv4.PayloadMode;
import ninebark.gateway.access.sigv4.ShownRequest;
import ninebark.gateway.access.sigv4.SignatureVerifier;
import ninebark.gateway.access.sigv4.VerifiedSignature;
import ninebark.gateway.http.Exchange;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.message.QueryParameters;
import ninebark.gateway.protocol.request.Address;
import ninebark.gateway.protocol.request.RequestOrigin;
import ninebark.gateway.protocol.request.Router;
import ninebark.gateway.protocol.request.S3Operation;

/**
 * Verifies the signatures of requests to S3. Threads: safe.
 *
 * @param legacy verifies version 2; empty if that is switched off
 * @param baseDomains host names whose subdomains are bucket names
 */
record Authentication(
    SignatureVerifier verifier, Optional<LegacyVerifier> legacy, List<String> baseDomains) {

  Authentication with(AccessKeys keys) {
    return new Authentication(
        verifier.with(keys), legacy.map(_ -> new LegacyVerifier(keys)), baseDomains);
  }

  Optional<VerifiedSignature> verified(Exchange exchange, QueryParameters query, Instant now) {
    var headers = exchange.headers();
    if (legacy.isPresent() && LegacyVerifier.isSignedWithVersionTwo(query, headers)) {
      return Optional.of(
          legacy
              .get()
              .verify(
                  exchange.method(),
                  // Version 2 signs the bucket and the key, and not the path that leads to them.
                  exchange.target(),
                  Address.bucketOfHost(headers.first("host").orElse(""), baseDomains),
                  query,
                  headers,
                  now));
    }
    return verifier.verify(exchange.method(), exchange.signedTarget(), query, headers, now);
  }

  /**
   * Refuses a request if an unsigned query parameter selects its operation. Version 2 does not sign
   * the newer parameters.
   */
  static void refuseUnsignedParameters(
      S3Operation operation, Exchange exchange, Address address, QueryParameters query) {
    var signed =
        Router.route(
            exchange.method(),
            address,
            LegacyStringToSign.signedParameters(query),
            exchange.headers());
    if (!signed.action().equals(operation.action())) {
      throw S3Error.ACCESS_DENIED.because(
          "A signature of version 2 does not cover the parameters that make this a "
              + operation.label()
              + ". Please use AWS4-HMAC-SHA256.");
    }
  }

  /** Refuses a signed request whose body is a form: forms are signed in their fields. */
  static void refuseTwoSignatures(Optional<VerifiedSignature> verified, Exchange exchange) {
    if (verified.isPresent() && exchange.headers().has("content-type")) {
      throw S3Error.invalidArgument(
          "Only one auth mechanism allowed; a form is signed by its fields",
          "Authorization",
          ShownRequest.HIDDEN);
    }
  }

  static Principal principal(Optional<VerifiedSignature> verified) {
    return verified
        .<Principal>map(VerifiedSignature::principal)
        .orElseGet(Principal.Anonymous::new);
  }

  static String accessKeyId(Principal principal) {
    return switch (principal) {
      case Principal.Anonymous _, Principal.Service _ -> "";
      case Principal.Authenticated authenticated -> authenticated.accessKeyId();
    };
  }

  static RequestOrigin origin(Exchange exchange, Optional<VerifiedSignature> verified) {
    return new RequestOrigin(
            exchange.clientAddress(),
            exchange.isEncrypted(),
            verified.map(signature ->
                new RequestOrigin.Signature(
                    signature.presigned()
                        ? RequestOrigin.SignaturePlace.QUERY
                        : RequestOrigin.SignaturePlace.HEADER,
                    signature.legacy(),
                    signature.signedAt())),
            verified
                .map(VerifiedSignature::payload)
                .orElse(new PayloadMode.Unsigned())
                .headerValue())
        .withTlsVersion(exchange.tlsVersion())
        .withPathPrefix(exchange.pathPrefix());
  }
}
