package ninebark.gateway;

import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import ninebark.gateway.access.sigv2.LegacyVerifier;
import ninebark.gateway.access.sigv4.AwsChunkedBody;
import ninebark.gateway.access.sigv4.PayloadMode;
import ninebark.gateway.access.sigv4.SignatureVerifier;
import ninebark.gateway.access.sigv4.VerifiedSignature;
import ninebark.gateway.http.Exchange;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.QueryParameters;
import ninebark.gateway.protocol.digest.Checksums;
import ninebark.gateway.protocol.request.HeaderText;
import ninebark.gateway.protocol.request.Payload;
import ninebark.storagenode.text.Texts;

/** Decodes the request body according to its payload mode. */
final class PayloadDecoder {
  /** The parameters of a presigned URL that stand for no header. */
  private static final Set<String> OF_SIGNATURE =
      Set.of(
          "x-amz-algorithm",
          "x-amz-content-sha256",
          "x-amz-credential",
          "x-amz-date",
          "x-amz-expires",
          "x-amz-security-token",
          "x-amz-signature",
          "x-amz-signedheaders");

  private PayloadDecoder() {}

  /**
   * @param isLenient true if a request without a length has an empty body, as RFC 9112 6.3 says. S3
   *     refuses such an upload.
   */
  static Payload of(
      Exchange exchange, Optional<VerifiedSignature> verified, Headers headers, boolean isLenient) {
    var unframed = isLenient ? OptionalLong.of(0) : OptionalLong.empty();
    var length = exchange.hasBodyFraming() ? exchange.bodyLength() : unframed;
    var mode =
        verified
            .map(VerifiedSignature::payload)
            .orElseGet(() -> SignatureVerifier.unsignedPayloadMode(headers));
    return switch (mode) {
      case PayloadMode.Hashed(var sha256) -> plain(exchange, length, Optional.of(sha256));
      case PayloadMode.Unsigned() -> plain(exchange, length, Optional.empty());
      case PayloadMode.SignedChunks(var trailer) -> {
        var signatures = verified.flatMap(VerifiedSignature::chunks).orElseThrow();
        long decoded = decodedLength(headers);
        yield chunked(
            AwsChunkedBody.signed(exchange.body(), decoded, signatures, trailer), decoded, trailer);
      }
      case PayloadMode.UnsignedChunks() -> {
        long decoded = decodedLength(headers);
        yield chunked(AwsChunkedBody.unsigned(exchange.body(), decoded), decoded, true);
      }
    };
  }

  private static Payload plain(Exchange exchange, OptionalLong length, Optional<String> sha256) {
    // Chunked transfer encoding marks the end of the body.
    boolean isDelimited = exchange.hasBodyFraming() && length.isEmpty();
    return new Payload(exchange.body(), length, sha256, false, () -> Headers.EMPTY, isDelimited);
  }

  private static Payload chunked(AwsChunkedBody body, long decodedLength, boolean trailer) {
    return new Payload(
        body, OptionalLong.of(decodedLength), Optional.empty(), trailer, body::trailer, false);
  }

  private static long decodedLength(Headers headers) {
    var text =
        headers
            .first("x-amz-decoded-content-length")
            .orElseThrow(S3Error.MISSING_CONTENT_LENGTH::exception);
    if (text.isEmpty() || text.length() > 18 || !text.chars().allMatch(c -> c >= '0' && c <= '9')) {
      throw S3Error.invalidArgument(
          "The value is not a number of bytes", "x-amz-decoded-content-length", text);
    }
    return Long.parseLong(text);
  }

  /**
   * Adds the headers that a presigned URL carries in its query, where they are signed as well. In
   * version 4, a checksum in the query is ignored: the presigner computed it before the body was
   * known.
   *
   * @param isLegacy true for version 2, whose signature is the same for a header and a parameter.
   *     So all that it covers must have an effect in both places
   */
  static Headers withHoisted(Headers headers, QueryParameters query, boolean isLegacy) {
    var hoisted = Headers.builder();
    for (var parameter : query.all()) {
      var name = Texts.lowerCase(parameter.name());
      boolean isHeader =
          isLegacy
              ? LegacyVerifier.isSignedHeader(name)
              : name.startsWith("x-amz-") && Checksums.byHeader(name).isEmpty();
      if (isHeader
          && !OF_SIGNATURE.contains(name)
          && !name.equals("x-amz-sdk-checksum-algorithm")
          && !headers.has(name)) {
        hoisted.add(name, HeaderText.toValue(name, parameter.value()));
      }
    }
    return hoisted.count() == 0 ? headers : headers.and(hoisted.build());
  }
}
