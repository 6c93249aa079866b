package ninebark.gateway.access.sigv2;

import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import ninebark.gateway.access.principal.Principal;
import ninebark.gateway.access.sigv4.AccessKeys;
import ninebark.gateway.access.sigv4.AmzDate;
import ninebark.gateway.access.sigv4.ShownRequest;
import ninebark.gateway.access.sigv4.SignatureVerifier;
import ninebark.gateway.access.sigv4.VerifiedSignature;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.HttpDates;
import ninebark.gateway.http.message.QueryParameters;
import ninebark.gateway.http.message.QueryParameters.Parameter;
import ninebark.gateway.http.message.Target;
import ninebark.storagenode.text.Texts;

/**
 * Verifies signatures of version 2 in the header or in the query. They cover the method, the path
 * with its bucket, all {@code x-amz-*} headers and the old sub-resources. They do not cover newer
 * sub-resources, so the request pipeline refuses requests in which an uncovered parameter selects
 * the operation. Threads: safe.
 */
public record LegacyVerifier(AccessKeys accessKeys) {
  private static final String HEADER = "AWS ";

  /** Returns true if the request has a signature of version 2. */
  public static boolean isSignedWithVersionTwo(QueryParameters query, Headers headers) {
    return isPresigned(query)
        || headers.first("authorization").map(text -> text.startsWith(HEADER)).orElse(false);
  }

  private static boolean isPresigned(QueryParameters query) {
    return query.has("AWSAccessKeyId") || query.has("Signature");
  }

  /**
   * @param hostBucket the bucket named by the Host header
   * @throws S3Exception if the signature is invalid
   */
  public VerifiedSignature verify(
      String method,
      Target target,
      Optional<String> hostBucket,
      QueryParameters query,
      Headers headers,
      Instant now) {
    boolean presigned = isPresigned(query);
    var claim = presigned ? inQuery(query, headers, now) : inHeader(headers, now);
    LegacyStringToSign.requireSeparateParameters(query);
    var effectiveHeaders = presigned ? withHoisted(headers, query) : headers;
    var accessKey = accessKey(claim.accessKeyId(), effectiveHeaders.first("x-amz-security-token"));
    var secret = accessKey.secret();
    var payload = SignatureVerifier.unsignedPayloadMode(effectiveHeaders);
    // Clients differ in the spelling that they sign: /bucket or /bucket/, ?delete= or ?delete.
    var spellings = new LinkedHashSet<String>();
    var paths = new ArrayList<>(List.of(target.path()));
    if (hostBucket.isEmpty()) {
      withOtherSlash(target.path()).ifPresent(paths::add);
    }
    for (var path : paths) {
      for (boolean withEmptyValues : new boolean[] {true, false}) {
        spellings.add(
            LegacyStringToSign.of(
                method,
                path,
                hostBucket,
                target.query(),
                effectiveHeaders,
                claim.date(),
                withEmptyValues));
      }
    }
    if (spellings.stream()
        .noneMatch(
            text -> SignatureVerifier.constantTimeEquals(sign(secret, text), claim.signature()))) {
      check(claim.accessKeyId(), secret, spellings.getFirst(), claim.signature());
    }
    accessKeys.noteUse(claim.accessKeyId(), "s3", "");
    return VerifiedSignature.legacy(accessKey.principal(), payload, presigned, claim.signedAt());
  }

  /**
   * Returns the bucket's path with or without its final slash. {@code /bucket} and {@code /bucket/}
   * are the same address, and S3 accepts either as signed: boto3 signs one and requests the other.
   */
  private static Optional<String> withOtherSlash(String path) {
    int slash = path.indexOf('/', 1);
    if (slash < 0 && path.length() > 1) {
      return Optional.of(path + "/");
    }
    return slash > 1 && slash == path.length() - 1
        ? Optional.of(path.substring(0, slash))
        : Optional.empty();
  }

  /**
   * Verifies the signature of an upload form, which covers the form's policy.
   *
   * @param policy in base64, as in the form
   */
  public Principal.Authenticated verifyForm(
      String accessKeyId, Optional<String> sessionToken, String policy, String signature) {
    var accessKey = accessKey(accessKeyId, sessionToken);
    check(accessKeyId, accessKey.secret(), policy, signature);
    accessKeys.noteUse(accessKeyId, "s3", "");
    return accessKey.principal();
  }

  private AccessKeys.AccessKey accessKey(String accessKeyId, Optional<String> sessionToken) {
    return accessKeys
        .find(accessKeyId, sessionToken)
        .orElseThrow(() -> S3Error.INVALID_ACCESS_KEY_ID.with("AWSAccessKeyId", accessKeyId));
  }

  private static void check(String accessKeyId, String secret, String toSign, String signature) {
    if (!SignatureVerifier.constantTimeEquals(sign(secret, toSign), signature)) {
      var shown = ShownRequest.lines(toSign);
      throw S3Error.SIGNATURE_DOES_NOT_MATCH
          .with("AWSAccessKeyId", accessKeyId)
          .with("StringToSign", shown)
          .with("SignatureProvided", signature)
          .with(
              "StringToSignBytes",
              HexFormat.ofDelimiter(" ").formatHex(shown.getBytes(StandardCharsets.ISO_8859_1)));
    }
  }

  /**
   * @param date as in the string to sign
   * @param signedAt empty for presigned URLs, which state only when they expire
   */
  private record Claim(
      String accessKeyId, String signature, String date, Optional<Instant> signedAt) {}

  private static Claim inHeader(Headers headers, Instant now) {
    var all = headers.all("authorization");
    var authorization = all.getFirst();
    int colon = authorization.lastIndexOf(':');
    if (all.size() > 1 || colon <= HEADER.length() || colon == authorization.length() - 1) {
      throw S3Error.invalidArgument(
          "AWS authorization header is invalid.  Expected AwsAccessKeyId:signature",
          "Authorization",
          ShownRequest.HIDDEN);
    }
    var amzDate = headers.first("x-amz-date");
    var dateText = amzDate.or(() -> headers.first("date")).orElse("");
    var date =
        HttpDates.parse(dateText)
            .or(() -> AmzDate.parse(dateText))
            .orElseThrow(() ->
                S3Error.ACCESS_DENIED.because(
                    "AWS authentication requires a valid Date or x-amz-date header"));
    if (Duration.between(date, now).abs().compareTo(SignatureVerifier.MAX_SKEW) > 0) {
      throw S3Error.REQUEST_TIME_TOO_SKEWED
          .with("RequestTime", dateText)
          .with("ServerTime", HttpDates.xml(now))
          .with("MaxAllowedSkewMilliseconds", Long.toString(SignatureVerifier.MAX_SKEW.toMillis()));
    }
    return new Claim(
        authorization.substring(HEADER.length(), colon).strip(),
        authorization.substring(colon + 1).strip(),
        amzDate.isPresent() ? "" : dateText.strip(),
        Optional.of(date));
  }

  private static Claim inQuery(QueryParameters query, Headers headers, Instant now) {
    var authorization = headers.first("authorization");
    if (authorization.isPresent() && authorization.get().startsWith("AWS")) {
      throw S3Error.invalidArgument(
          "Only one auth mechanism allowed; only the Signature query parameter or the"
              + " Authorization header should be specified",
          "Authorization",
          ShownRequest.HIDDEN);
    }
    for (var name : new String[] {"AWSAccessKeyId", "Signature", "Expires"}) {
      if (query.count(name) != 1 || query.first(name).orElseThrow().isEmpty()) {
        throw S3Error.ACCESS_DENIED.because(
            "Query-string authentication requires the Signature, Expires and AWSAccessKeyId"
                + " parameters, each exactly once");
      }
    }
    var expires = query.first("Expires").orElseThrow();
    var seconds = seconds(expires);
    if (seconds.isEmpty()) {
      throw S3Error.ACCESS_DENIED
          .because("Invalid date (should be seconds since epoch): " + expires)
          .with("Expires", expires);
    }
    var end = Instant.ofEpochSecond(seconds.getAsLong());
    if (now.isAfter(end)) {
      throw S3Error.ACCESS_DENIED
          .because("Request has expired")
          .with("Expires", HttpDates.xml(end))
          .with("ServerTime", HttpDates.xml(now));
    }
    return new Claim(
        query.first("AWSAccessKeyId").orElseThrow(),
        query.first("Signature").orElseThrow(),
        expires,
        Optional.empty());
  }

  private static OptionalLong seconds(String text) {
    return Texts.isDigits(text, 12) ? OptionalLong.of(Long.parseLong(text)) : OptionalLong.empty();
  }

  /**
   * Adds the headers that a presigned URL carries in its query. They are signed as headers, so
   * adding one to a URL breaks its signature.
   */
  private static Headers withHoisted(Headers headers, QueryParameters query) {
    var hoisted = Headers.builder();
    for (Parameter parameter : query.all()) {
      var name = Texts.lowerCase(parameter.name());
      if (isSignedHeader(name) && !headers.has(name)) {
        if (name.contains(":") || name.contains("\n") || parameter.value().contains("\n")) {
          throw LegacyStringToSign.ambiguous(name);
        }
        hoisted.add(name, Headers.utf8(parameter.value()));
      }
    }
    return hoisted.count() == 0 ? headers : headers.and(hoisted.build());
  }

  /** Returns true if the signature covers the header with this name, which is in lower case. */
  public static boolean isSignedHeader(String name) {
    return name.startsWith("x-amz-") || name.equals("content-md5") || name.equals("content-type");
  }

  /** Returns the HMAC-SHA1 in base64, over one byte per char. */
  public static String sign(String secret, String toSign) {
    try {
      var mac = Mac.getInstance("HmacSHA1");
      mac.init(new SecretKeySpec(secret.getBytes(StandardCharsets.UTF_8), "HmacSHA1"));
      return Base64.getEncoder()
          .encodeToString(mac.doFinal(toSign.getBytes(StandardCharsets.ISO_8859_1)));
    } catch (GeneralSecurityException missing) {
      throw new IllegalStateException("every Java has HmacSHA1", missing);
    }
  }
}
