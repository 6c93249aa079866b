package ninebark.gateway.s3.backend;

import java.security.MessageDigest;
import java.util.Base64;
import java.util.EnumSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import ninebark.gateway.access.sigv4.SignatureVerifier;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.protocol.digest.BodyDigests;
import ninebark.gateway.protocol.digest.Checksums;
import ninebark.gateway.protocol.request.Payload;
import ninebark.gateway.protocol.request.RequestOrigin;
import ninebark.gateway.s3.S3Request;
import ninebark.metadata.Checksum;
import ninebark.metadata.Checksum.Algorithm;
import ninebark.storagenode.text.Texts;

/**
 * Digests of a body that the client sent in headers or in the trailer.
 *
 * @param headerValue the checksum in base64, if it is in a header
 * @param algorithm the algorithm of the checksum in the header or trailer
 * @param hasTrailer true if {@code x-amz-trailer} announces a checksum
 */
public record ClientDigests(
    Optional<byte[]> md5,
    Optional<Algorithm> algorithm,
    Optional<String> headerValue,
    boolean hasTrailer) {
  private static final Set<String> NOT_CHECKSUMS =
      Set.of("x-amz-checksum-algorithm", "x-amz-checksum-mode", "x-amz-checksum-type");

  /** Refuses a request without any digest of its body. */
  public static void require(S3Request request) {
    if (!of(request.headers(), request.payload()).isPresent()) {
      throw S3Error.INVALID_REQUEST.because(
          "Missing required header for this request: Content-MD5 OR x-amz-checksum-*");
    }
  }

  /**
   * Returns true if a change of the body on its way would be noticed: by a digest, by a signature
   * of the body, or by TLS. S3 counts only digests, but MinIO's libraries send none by default.
   */
  public static boolean isProtected(S3Request request) {
    return of(request.headers(), request.payload()).isPresent()
        || !request.origin().payloadHash().contains(RequestOrigin.UNSIGNED_PAYLOAD)
        || request.encrypted();
  }

  public static ClientDigests of(Headers headers, Payload payload) {
    var md5 = headers.first("content-md5").map(ClientDigests::decodeMd5);
    Optional<Algorithm> algorithm = Optional.empty();
    Optional<String> headerValue = Optional.empty();
    for (int i = 0; i < headers.count(); i++) {
      var name = headers.name(i);
      if (!name.startsWith("x-amz-checksum-") || NOT_CHECKSUMS.contains(name)) {
        continue;
      }
      if (headerValue.isPresent()) {
        throw S3Error.INVALID_REQUEST.because(
            "Expecting a single x-amz-checksum- header. Multiple checksum Types are not allowed.");
      }
      algorithm = Checksums.byHeader(name);
      if (algorithm.isEmpty()) {
        throw S3Error.INVALID_REQUEST.because(
            "The algorithm type you specified in x-amz-checksum- header is invalid.");
      }
      Checksums.check(algorithm.get(), headers.value(i), "header");
      headerValue = Optional.of(headers.value(i));
    }
    var trailer = headers.first("x-amz-trailer");
    if (trailer.isPresent()) {
      var algorithmOfTrailer = Checksums.byHeader(Texts.lowerCase(trailer.get().strip()));
      if (algorithmOfTrailer.isEmpty()) {
        throw S3Error.INVALID_REQUEST.because(
            "The value specified in the x-amz-trailer header is not supported");
      }
      if (headerValue.isPresent() && !algorithmOfTrailer.equals(algorithm)) {
        throw S3Error.INVALID_REQUEST.because(
            "Expecting a single x-amz-checksum- header. Multiple checksum Types are not allowed.");
      }
      algorithm = algorithmOfTrailer;
      // The AWS SDK for Java sends a checksum given by its caller in the header and announces it in
      // x-amz-trailer, too.
      if (headerValue.isEmpty() && !payload.hasTrailer()) {
        throw S3Error.INVALID_REQUEST.because(
            "x-amz-trailer announces a trailer, but x-amz-content-sha256 declares that there is"
                + " none");
      }
    }
    var sdkAlgorithm = headers.first("x-amz-sdk-checksum-algorithm");
    if (sdkAlgorithm.isPresent()) {
      var expected = Checksums.byName(sdkAlgorithm.get());
      if (expected.isEmpty() || (algorithm.isPresent() && !algorithm.equals(expected))) {
        throw S3Error.INVALID_REQUEST.because(
            "Value for x-amz-sdk-checksum-algorithm header is invalid.");
      }
      if (algorithm.isEmpty()) {
        throw S3Error.INVALID_REQUEST.because(
            "x-amz-sdk-checksum-algorithm specified, but no corresponding x-amz-checksum-* or"
                + " x-amz-trailer headers were found.");
      }
    }
    return new ClientDigests(md5, algorithm, headerValue, trailer.isPresent());
  }

  private static byte[] decodeMd5(String base64) {
    try {
      var bytes = Base64.getDecoder().decode(base64);
      if (bytes.length == 16) {
        return bytes;
      }
    } catch (IllegalArgumentException notBase64) {
      // falls through: bad base64 and a wrong length are the same error
    }
    throw S3Error.INVALID_DIGEST.with("Content-MD5", base64);
  }

  /** Returns true if the client sent an MD5 or a checksum. */
  public boolean isPresent() {
    return md5.isPresent() || algorithm.isPresent();
  }

  /** Returns the algorithms to compute: S3's default and the client's. */
  public Set<Algorithm> toCompute() {
    var computed = EnumSet.of(Algorithm.CRC64NVME);
    algorithm.ifPresent(computed::add);
    return computed;
  }

  /**
   * Compares the client's digests with the computed ones, after the body has ended.
   *
   * @return the checksum to store
   */
  public Checksum verify(Payload payload, BodyDigests.Result computed) {
    if (payload.signedSha256().isPresent()
        && !SignatureVerifier.constantTimeEquals(
            payload.signedSha256().get(), computed.sha256Hex().orElseThrow())) {
      throw S3Error.CONTENT_SHA256_MISMATCH
          .with("ClientComputedContentSHA256", payload.signedSha256().get())
          .with("S3ComputedContentSHA256", computed.sha256Hex().get());
    }
    if (md5.isPresent()
        && !MessageDigest.isEqual(md5.get(), HexFormat.of().parseHex(computed.md5Hex()))) {
      throw S3Error.BAD_DIGEST
          .because("The Content-MD5 you specified did not match what we received.")
          .with("ExpectedDigest", Base64.getEncoder().encodeToString(md5.get()))
          .with("CalculatedDigest", computed.md5Hex());
    }
    var fromTrailer =
        payload.hasTrailer() ? fromTrailer(payload.trailer().get()) : Optional.<String>empty();
    var computedChecksum = computed.checksum(algorithm.orElse(Algorithm.CRC64NVME)).orElseThrow();
    for (var expected : List.of(headerValue, fromTrailer)) {
      if (expected.isPresent()
          && !SignatureVerifier.constantTimeEquals(expected.get(), computedChecksum.value())) {
        throw badChecksum(computedChecksum.algorithm());
      }
    }
    return computedChecksum;
  }

  /**
   * Returns the checksum in the trailer. The trailer must hold exactly the announced checksum; it
   * may be missing only if the same checksum is in a header.
   */
  private Optional<String> fromTrailer(Headers trailer) {
    Optional<String> value = Optional.empty();
    for (int i = 0; i < trailer.count(); i++) {
      boolean isAnnounced = hasTrailer && trailer.name(i).equals(Checksums.header(algorithm.get()));
      if (!isAnnounced || value.isPresent()) {
        throw S3Error.MALFORMED_TRAILER_ERROR.because(
            "The trailer contains a header that x-amz-trailer does not announce.");
      }
      Checksums.check(algorithm.get(), trailer.value(i), "trailing header");
      value = Optional.of(trailer.value(i));
    }
    if (hasTrailer && headerValue.isEmpty() && value.isEmpty()) {
      throw S3Error.MALFORMED_TRAILER_ERROR.because(
          "The trailer that x-amz-trailer announces is missing.");
    }
    return value;
  }

  public static S3Exception badChecksum(Algorithm algorithm) {
    return S3Error.BAD_DIGEST.because(
        "The " + algorithm + " you specified did not match the calculated checksum.");
  }
}
