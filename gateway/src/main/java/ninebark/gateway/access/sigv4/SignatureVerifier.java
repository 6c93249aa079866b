package ninebark.gateway.access.sigv4;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import ninebark.erasure.checksum.Sha256;
import ninebark.gateway.access.principal.Principal;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.HttpDates;
import ninebark.gateway.http.message.PercentCoding;
import ninebark.gateway.http.message.QueryParameters;
import ninebark.gateway.http.message.Target;
import ninebark.storagenode.text.Texts;

/**
 * Verifies signatures of version 4 in the header or in the query. They must cover everything that
 * can change the meaning of the request: host, every {@code x-amz-*} and {@code x-minio-*} header,
 * content-md5. The hash of the body and the date are covered even if they are not listed. Threads:
 * safe.
 */
public final class SignatureVerifier {
  /** The largest accepted difference between the clocks of client and server. */
  public static final Duration MAX_SKEW = Duration.ofMinutes(15);

  /** The longest validity of a presigned URL: seven days. */
  public static final long MAX_EXPIRY_SECONDS = 604_800;

  /**
   * Headers that a presigned URL leaves to the client. The signer of a URL for an object under a
   * customer's key signs the algorithm, but need not know the key.
   *
   * @see <a
   *     href="https://docs.aws.amazon.com/AmazonS3/latest/userguide/ServerSideEncryptionCustomerKeys.html#ssec-and-presignedurl">
   *     Presigned URLs and SSE-C</a>
   */
  private static final Set<String> UNSIGNED_IN_URLS =
      Set.of(
          "x-amz-server-side-encryption-customer-key",
          "x-amz-server-side-encryption-customer-key-md5");

  private static final List<String> QUERY_PARAMETERS =
      List.of(
          "X-Amz-Algorithm",
          "X-Amz-Credential",
          "X-Amz-Date",
          "X-Amz-Expires",
          "X-Amz-SignedHeaders",
          "X-Amz-Signature");

  private static final String ACCEPT_ENCODING = "accept-encoding";

  /**
   * Headers that some clients sign and proxies remove or replace, with the value that those clients
   * send. They do not change the meaning of a request, because responses are never compressed.
   */
  private static final Map<String, String> CONNECTION_HEADERS =
      Map.of("expect", "100-continue", "transfer-encoding", "chunked", ACCEPT_ENCODING, "identity");

  private static final String S3 = "s3";

  private final AccessKeys accessKeys;
  private final Optional<String> region;
  private final boolean isLenient;
  private final SigningKeys keys;

  /**
   * @param region the only accepted region; empty to accept any region that the client names
   */
  public SignatureVerifier(AccessKeys accessKeys, Optional<String> region) {
    this(accessKeys, region, false);
  }

  /**
   * @param isLenient true to accept two omissions, as MinIO does. A request without {@code
   *     x-amz-content-sha256} has signed an empty body. {@code Content-MD5} may be unsigned,
   *     because it can only make a request fail.
   */
  public SignatureVerifier(AccessKeys accessKeys, Optional<String> region, boolean isLenient) {
    this(accessKeys, region, isLenient, new SigningKeys());
  }

  private SignatureVerifier(
      AccessKeys accessKeys, Optional<String> region, boolean isLenient, SigningKeys keys) {
    this.accessKeys = accessKeys;
    this.region = region;
    this.isLenient = isLenient;
    this.keys = keys;
  }

  /** Returns a verifier that finds access keys elsewhere, and shares the cache of signing keys. */
  public SignatureVerifier with(AccessKeys otherKeys) {
    return new SignatureVerifier(otherKeys, region, isLenient, keys);
  }

  private record Claim(
      String accessKeyId,
      CredentialScope scope,
      String amzDate,
      List<String> signedHeaders,
      String signature,
      boolean presigned) {}

  /**
   * Verifies the signature of a request. Returns empty if the request has no credentials.
   *
   * @throws S3Exception if the credentials or the signature are invalid
   */
  public Optional<VerifiedSignature> verify(
      String method, Target target, QueryParameters query, Headers headers, Instant now) {
    var authorization = headers.first("authorization");
    boolean inQuery = query.has("X-Amz-Algorithm") || query.has("X-Amz-Signature");
    if (inQuery) {
      if (authorization.isPresent() && authorization.get().startsWith("AWS")) {
        throw S3Error.invalidArgument(
            "Only one auth mechanism allowed; only the X-Amz-Algorithm query parameter or the"
                + " Authorization header should be specified",
            "Authorization",
            ShownRequest.HIDDEN);
      }
      var claim = presigned(query, now);
      checkRegion(claim);
      return Optional.of(
          verify(claim, method, target, query, headers, payloadHash(claim, query, headers)));
    }
    if (authorization.isPresent()) {
      var claim = inHeader(S3, headers, now);
      checkRegion(claim);
      return Optional.of(
          verify(claim, method, target, query, headers, payloadHash(claim, query, headers)));
    }
    if (query.has("AWSAccessKeyId") && query.has("Signature")) {
      throw unsupportedMechanism();
    }
    return Optional.empty();
  }

  /**
   * Verifies the signature of a request to another service. Its clients sign the hash of the body
   * without sending it.
   *
   * @param service as in the credential scope
   * @throws S3Exception also if the request is not signed
   */
  public VerifiedSignature verifyWithBody(
      String service,
      String method,
      Target target,
      QueryParameters query,
      Headers headers,
      byte[] body,
      Instant now) {
    return verify(
        inHeader(service, headers, now), method, target, query, headers, Sha256.hex(body));
  }

  /**
   * Verifies the signature of a request to another service before its body is read. The result has
   * the hash that the body must have. A request without {@code x-amz-content-sha256} must have no
   * body.
   *
   * @param service as in the credential scope
   * @throws S3Exception also if the request is not signed
   */
  public VerifiedSignature verifyHead(
      String service,
      String method,
      Target target,
      QueryParameters query,
      Headers headers,
      Instant now) {
    return verify(
        inHeader(service, headers, now),
        method,
        target,
        query,
        headers,
        headers.first("x-amz-content-sha256").orElse(Sha256.EMPTY_HEX));
  }

  private VerifiedSignature verify(
      Claim claim,
      String method,
      Target target,
      QueryParameters query,
      Headers headers,
      String payloadHash) {
    var accessKey =
        accessKey(
            claim,
            headers.first("x-amz-security-token").or(() -> query.first("X-Amz-Security-Token")));
    var payload = payloadMode(payloadHash);
    requireSignedHeaders(claim, headers);

    var key = keys.of(accessKey.secret(), claim.scope());
    var canonical =
        CanonicalRequest.of(
            method, target.path(), query, headers, claim.signedHeaders(), payloadHash);
    var toSign = CanonicalRequest.stringToSign(claim.amzDate(), claim.scope(), canonical);
    if (!constantTimeEquals(key.sign(toSign), claim.signature())
        && !matchesOtherSpelling(claim, method, target, query, headers, payloadHash, key)) {
      var shown =
          CanonicalRequest.of(
              method,
              target.path(),
              ShownRequest.query(query),
              ShownRequest.headers(headers),
              claim.signedHeaders(),
              payloadHash);
      // The hash of the real request would let the sender try values for what is hidden.
      var shownToSign = CanonicalRequest.stringToSign(claim.amzDate(), claim.scope(), shown);
      throw S3Error.SIGNATURE_DOES_NOT_MATCH
          .with("AWSAccessKeyId", claim.accessKeyId())
          .with("StringToSign", shownToSign)
          .with("SignatureProvided", claim.signature())
          .with("StringToSignBytes", spacedHex(shownToSign))
          .with("CanonicalRequest", shown)
          .with("CanonicalRequestBytes", spacedHex(shown));
    }
    noteUse(claim);
    return new VerifiedSignature(
        accessKey.principal(),
        payload,
        claim.presigned(),
        payload instanceof PayloadMode.SignedChunks
            ? Optional.of(
                new ChunkSignatures(key, claim.scope(), claim.amzDate(), claim.signature()))
            : Optional.empty(),
        AmzDate.parse(claim.amzDate()),
        false);
  }

  /**
   * Verifies the signature of an upload form, which covers the form's policy. The policy itself
   * states how long it is valid.
   *
   * @param policy in base64, as in the form
   */
  public Principal.Authenticated verifyForm(
      String algorithm,
      String credential,
      Optional<String> sessionToken,
      String amzDate,
      String policy,
      String signature,
      Instant now) {
    if (!algorithm.equals(CanonicalRequest.ALGORITHM)) {
      throw S3Error.invalidArgument(
          "X-Amz-Algorithm only supports \"AWS4-HMAC-SHA256\"", "X-Amz-Algorithm", algorithm);
    }
    var date =
        AmzDate.parse(amzDate)
            .orElseThrow(() ->
                S3Error.invalidArgument(
                    "X-Amz-Date must be in the ISO8601 Long Format \"yyyyMMdd'T'HHmmss'Z'\"",
                    "X-Amz-Date",
                    amzDate));
    if (date.minus(MAX_SKEW).isAfter(now)) {
      throw S3Error.ACCESS_DENIED
          .because("Request is not valid yet")
          .with("X-Amz-Date", amzDate)
          .with("ServerTime", HttpDates.xml(now));
    }
    var claim = claim(S3, credential, amzDate, "host", signature, true);
    checkRegion(claim);
    var accessKey = accessKey(claim, sessionToken);
    if (!constantTimeEquals(keys.of(accessKey.secret(), claim.scope()).sign(policy), signature)) {
      throw S3Error.SIGNATURE_DOES_NOT_MATCH
          .with("AWSAccessKeyId", claim.accessKeyId())
          .with("StringToSign", policy)
          .with("SignatureProvided", signature)
          .with("StringToSignBytes", spacedHex(policy));
    }
    noteUse(claim);
    return accessKey.principal();
  }

  private void noteUse(Claim claim) {
    accessKeys.noteUse(claim.accessKeyId(), claim.scope().service(), claim.scope().region());
  }

  private void checkRegion(Claim claim) {
    region.ifPresent(expected -> {
      if (!expected.equals(claim.scope().region())) {
        throw malformed(
                claim.presigned(),
                "the region '%s' is wrong; expecting '%s'"
                    .formatted(claim.scope().region(), expected))
            .with("Region", expected);
      }
    });
  }

  private AccessKeys.AccessKey accessKey(Claim claim, Optional<String> sessionToken) {
    return accessKeys
        .find(claim.accessKeyId(), sessionToken)
        .orElseThrow(
            () -> S3Error.INVALID_ACCESS_KEY_ID.with("AWSAccessKeyId", claim.accessKeyId()));
  }

  /**
   * Returns true if the signature covers this request in another spelling. Some clients sign a path
   * with more escapes, or with upper-case ones, than they send; both name the same key. Others sign
   * headers that a proxy has removed or replaced. MinIO's clients sign the values of a repeated
   * query parameter in the order in which they send them.
   */
  private static boolean matchesOtherSpelling(
      Claim claim,
      String method,
      Target target,
      QueryParameters query,
      Headers headers,
      String payloadHash,
      SigningKey key) {
    Predicate<String> signed =
        canonical ->
            constantTimeEquals(
                key.sign(CanonicalRequest.stringToSign(claim.amzDate(), claim.scope(), canonical)),
                claim.signature());
    if (signed.test(
        CanonicalRequest.withValuesAsSent(
            method, target.path(), query, headers, claim.signedHeaders(), payloadHash))) {
      return true;
    }
    BiPredicate<String, Headers> matches =
        (path, sent) ->
            signed.test(
                CanonicalRequest.of(method, path, query, sent, claim.signedHeaders(), payloadHash));
    var reencoded =
        PercentCoding.decodePath(target.path())
            .map(PercentCoding::encodePath)
            .filter(path -> !path.equals(target.path()));
    if (reencoded.isPresent() && matches.test(reencoded.get(), headers)) {
      return true;
    }
    return withConnectionHeaders(claim, headers).stream()
        .anyMatch(restored ->
            matches.test(target.path(), restored)
                || (reencoded.isPresent() && matches.test(reencoded.get(), restored)));
  }

  /**
   * Returns the headers as the client may have sent them, before a proxy removed or replaced signed
   * {@link #CONNECTION_HEADERS}.
   */
  private static List<Headers> withConnectionHeaders(Claim claim, Headers headers) {
    var removed = Headers.builder();
    CONNECTION_HEADERS.forEach((name, value) -> {
      if (claim.signedHeaders().contains(name) && !headers.has(name)) {
        removed.add(name, value);
      }
    });
    var restored = headers.and(removed.build());
    var candidates = new ArrayList<Headers>();
    if (removed.count() > 0) {
      candidates.add(restored);
    }
    if (claim.signedHeaders().contains(ACCEPT_ENCODING) && headers.has(ACCEPT_ENCODING)) {
      var replaced = Headers.builder();
      for (int i = 0; i < restored.count(); i++) {
        if (!restored.name(i).equals(ACCEPT_ENCODING)) {
          replaced.add(restored.name(i), restored.value(i));
        }
      }
      candidates.add(
          replaced.add(ACCEPT_ENCODING, CONNECTION_HEADERS.get(ACCEPT_ENCODING)).build());
    }
    return candidates;
  }

  private static Claim inHeader(String service, Headers headers, Instant now) {
    var all = headers.all("authorization");
    if (all.size() != 1) {
      throw S3Error.AUTHORIZATION_HEADER_MALFORMED.because(
          (all.isEmpty() ? "No" : "More than one") + " Authorization header found.");
    }
    var authorization = all.getFirst();
    int space = authorization.indexOf(' ');
    var algorithm = space < 0 ? authorization : authorization.substring(0, space);
    if (!algorithm.equals(CanonicalRequest.ALGORITHM)) {
      throw algorithm.startsWith("AWS")
          ? unsupportedMechanism()
          : S3Error.ACCESS_DENIED.because("Unsupported Authorization Type");
    }
    String credential = "";
    String signed = "";
    String signature = "";
    for (var piece : authorization.substring(space + 1).split(",", -1)) {
      var text = piece.strip();
      int equals = text.indexOf('=');
      var name = equals < 0 ? text : text.substring(0, equals);
      var value = equals < 0 ? "" : text.substring(equals + 1);
      switch (name) {
        case "Credential" -> credential = single(credential, value);
        case "SignedHeaders" -> signed = single(signed, value);
        case "Signature" -> signature = single(signature, value);
        default -> throw malformed(false, "it has an unknown component");
      }
    }
    if (credential.isEmpty() || signed.isEmpty() || !isSha256Hex(signature, false)) {
      throw malformed(
          false, "it requires exactly three components: Credential, SignedHeaders, and Signature");
    }
    var amzDate =
        headers
            .first("x-amz-date")
            .or(() -> headers.first("date").flatMap(HttpDates::parse).map(AmzDate::format))
            .orElse("");
    var date =
        AmzDate.parse(amzDate)
            .orElseThrow(() ->
                S3Error.ACCESS_DENIED.because(
                    "AWS authentication requires a valid Date or x-amz-date header"));
    if (Duration.between(date, now).abs().compareTo(MAX_SKEW) > 0) {
      throw S3Error.REQUEST_TIME_TOO_SKEWED
          .with("RequestTime", amzDate)
          .with("ServerTime", HttpDates.xml(now))
          .with("MaxAllowedSkewMilliseconds", MAX_SKEW.toMillis());
    }
    return claim(service, credential, amzDate, signed, signature, false);
  }

  private static String single(String before, String value) {
    if (!before.isEmpty()) {
      throw malformed(false, "a component is given more than once");
    }
    return value;
  }

  private static Claim presigned(QueryParameters query, Instant now) {
    for (var name : QUERY_PARAMETERS) {
      if (query.count(name) != 1) {
        throw S3Error.AUTHORIZATION_QUERY_PARAMETERS_ERROR.because(
            "Query-string authentication version 4 requires the X-Amz-Algorithm, X-Amz-Credential,"
                + " X-Amz-Signature, X-Amz-Date, X-Amz-SignedHeaders, and X-Amz-Expires"
                + " parameters, each exactly once.");
      }
    }
    var algorithm = query.first("X-Amz-Algorithm").orElseThrow();
    if (!algorithm.equals(CanonicalRequest.ALGORITHM)) {
      throw S3Error.AUTHORIZATION_QUERY_PARAMETERS_ERROR.because(
          "X-Amz-Algorithm only supports \"AWS4-HMAC-SHA256\"");
    }
    var amzDate = query.first("X-Amz-Date").orElseThrow();
    var date =
        AmzDate.parse(amzDate)
            .orElseThrow(() ->
                S3Error.AUTHORIZATION_QUERY_PARAMETERS_ERROR.because(
                    "X-Amz-Date must be in the ISO8601 Long Format \"yyyyMMdd'T'HHmmss'Z'\""));
    var expiresText = query.first("X-Amz-Expires").orElseThrow();
    if (!Texts.isDigits(Texts.withoutPrefix("-", expiresText), 18)) {
      throw S3Error.AUTHORIZATION_QUERY_PARAMETERS_ERROR.because(
          "X-Amz-Expires should be a number");
    }
    long expires = Long.parseLong(expiresText);
    if (expires < 1) {
      throw S3Error.AUTHORIZATION_QUERY_PARAMETERS_ERROR.because(
          "X-Amz-Expires must be at least 1 second");
    }
    if (expires > MAX_EXPIRY_SECONDS) {
      throw S3Error.AUTHORIZATION_QUERY_PARAMETERS_ERROR.because(
          "X-Amz-Expires must be less than a week (in seconds); that is, the given X-Amz-Expires"
              + " must be less than 604800 seconds");
    }
    if (date.minus(MAX_SKEW).isAfter(now)) {
      throw S3Error.ACCESS_DENIED
          .because("Request is not valid yet")
          .with("X-Amz-Date", amzDate)
          .with("ServerTime", HttpDates.xml(now));
    }
    var end = date.plusSeconds(expires);
    if (now.isAfter(end)) {
      throw S3Error.ACCESS_DENIED
          .because("Request has expired")
          .with("X-Amz-Expires", expiresText)
          .with("Expires", HttpDates.xml(end))
          .with("ServerTime", HttpDates.xml(now));
    }
    var signature = query.first("X-Amz-Signature").orElseThrow();
    if (!isSha256Hex(signature, false)) {
      throw S3Error.AUTHORIZATION_QUERY_PARAMETERS_ERROR.because(
          "X-Amz-Signature must be 64 hexadecimal digits");
    }
    return claim(
        S3,
        query.first("X-Amz-Credential").orElseThrow(),
        amzDate,
        query.first("X-Amz-SignedHeaders").orElseThrow(),
        signature,
        true);
  }

  private static Claim claim(
      String service,
      String credential,
      String amzDate,
      String signed,
      String signature,
      boolean presigned) {
    var pieces = credential.split("/", -1);
    if (pieces.length < 5) {
      throw malformed(
          presigned,
          "the Credential is mal-formed; expecting"
              + " \"<YOUR-AKID>/YYYYMMDD/REGION/SERVICE/aws4_request\"");
    }
    // An access key id may contain slashes; the other components may not.
    int last = pieces.length - 1;
    var accessKeyId = String.join("/", List.of(pieces).subList(0, last - 3));
    var scope = new CredentialScope(pieces[last - 3], pieces[last - 2], pieces[last - 1]);
    if (!pieces[last].equals("aws4_request")) {
      throw malformed(presigned, "incorrect terminal; this endpoint uses \"aws4_request\"");
    }
    if (!scope.service().equals(service)) {
      throw malformed(presigned, "incorrect service; this endpoint belongs to \"" + service + "\"");
    }
    if (!amzDate.startsWith(scope.date()) || scope.date().length() != 8) {
      throw malformed(presigned, "the date of the Credential differs from the date of the request");
    }
    var names = List.of(signed.split(";", -1));
    for (var name : names) {
      if (name.isEmpty()
          || !name.chars().allMatch(c -> c > ' ' && c < 127 && !(c >= 'A' && c <= 'Z'))) {
        throw malformed(
            presigned, "SignedHeaders contains a name that is not a header name in lower case");
      }
    }
    // Each repetition would add the header's whole value to the canonical request again.
    if (new HashSet<>(names).size() < names.size()) {
      throw malformed(presigned, "SignedHeaders contains a name twice");
    }
    return new Claim(accessKeyId, scope, amzDate, names, signature, presigned);
  }

  private void requireSignedHeaders(Claim claim, Headers headers) {
    var signed = claim.signedHeaders();
    var missing = new ArrayList<String>(0);
    if (!signed.contains("host")) {
      missing.add("host");
    }
    for (int i = 0; i < headers.count(); i++) {
      var name = headers.name(i);
      boolean changesMeaning =
          name.startsWith("x-amz-")
              || name.startsWith("x-minio-")
              || (name.equals("content-md5") && !isLenient);
      if (changesMeaning
          && !signed.contains(name)
          && !isSignedElsewhere(claim, name, headers)
          && !(claim.presigned() && UNSIGNED_IN_URLS.contains(name))) {
        missing.add(name);
      }
    }
    if (!missing.isEmpty()) {
      throw S3Error.ACCESS_DENIED
          .because("There were headers present in the request which were not signed")
          .with("HeadersNotSigned", String.join(", ", missing));
    }
  }

  /**
   * Returns true for the two headers whose values are part of the string to sign, even if they are
   * not among the signed headers. That holds for one value, so such a header must not be repeated.
   */
  private static boolean isSignedElsewhere(Claim claim, String name, Headers headers) {
    return (name.equals("x-amz-content-sha256")
            || (name.equals("x-amz-date") && !claim.presigned()))
        && headers.all(name).size() == 1;
  }

  private String payloadHash(Claim claim, QueryParameters query, Headers headers) {
    var header = headers.first("x-amz-content-sha256");
    if (claim.presigned()) {
      return header.or(() -> query.first("X-Amz-Content-Sha256")).orElse("UNSIGNED-PAYLOAD");
    }
    return header
        .or(() -> Optional.of(Sha256.EMPTY_HEX).filter(_ -> isLenient))
        .orElseThrow(() ->
            S3Error.INVALID_REQUEST.because(
                "Missing required header for this request: x-amz-content-sha256"));
  }

  /**
   * Returns the payload mode of a request without a signature of version 4. A hash that it names
   * must match its body.
   */
  public static PayloadMode unsignedPayloadMode(Headers headers) {
    var mode = payloadMode(headers.first("x-amz-content-sha256").orElse("UNSIGNED-PAYLOAD"));
    if (mode instanceof PayloadMode.SignedChunks) {
      throw S3Error.INVALID_REQUEST.because(
          "Signed chunks require a signature with AWS4-HMAC-SHA256.");
    }
    return mode;
  }

  /** Parses a value of {@code x-amz-content-sha256}. */
  public static PayloadMode payloadMode(String value) {
    return switch (value) {
      case "UNSIGNED-PAYLOAD" -> new PayloadMode.Unsigned();
      case "STREAMING-AWS4-HMAC-SHA256-PAYLOAD" -> new PayloadMode.SignedChunks(false);
      case "STREAMING-AWS4-HMAC-SHA256-PAYLOAD-TRAILER" -> new PayloadMode.SignedChunks(true);
      case "STREAMING-UNSIGNED-PAYLOAD-TRAILER" -> new PayloadMode.UnsignedChunks();
      case "STREAMING-AWS4-ECDSA-P256-SHA256-PAYLOAD",
          "STREAMING-AWS4-ECDSA-P256-SHA256-PAYLOAD-TRAILER" ->
          throw S3Error.headerNotImplemented("x-amz-content-sha256: " + value);
      default -> {
        if (!isSha256Hex(value, true)) {
          throw S3Error.invalidArgument(
              "x-amz-content-sha256 must be UNSIGNED-PAYLOAD, one of the STREAMING- values, or a"
                  + " valid sha256 value.",
              "x-amz-content-sha256",
              value);
        }
        yield new PayloadMode.Hashed(Texts.lowerCase(value));
      }
    };
  }

  /**
   * Returns true for a SHA-256 in hexadecimal. A loop, because a regular expression is measurably
   * slower at two calls per request.
   */
  private static boolean isSha256Hex(String text, boolean anyCase) {
    if (text.length() != 64) {
      return false;
    }
    for (int i = 0; i < 64; i++) {
      char c = text.charAt(i);
      boolean digit = (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f');
      if (!digit && !(anyCase && c >= 'A' && c <= 'F')) {
        return false;
      }
    }
    return true;
  }

  public static S3Exception unsupportedMechanism() {
    return S3Error.INVALID_REQUEST.because(
        "The authorization mechanism you have provided is not supported. Please use"
            + " AWS4-HMAC-SHA256.");
  }

  private static S3Exception malformed(boolean presigned, String why) {
    return presigned
        ? S3Error.AUTHORIZATION_QUERY_PARAMETERS_ERROR.because(
            "Error parsing the X-Amz-Credential parameter; " + why)
        : S3Error.AUTHORIZATION_HEADER_MALFORMED.because(
            "The authorization header is malformed; " + why);
  }

  /**
   * Compares in constant time, so that response times reveal nothing about the expected signature.
   */
  public static boolean constantTimeEquals(String expected, String given) {
    return MessageDigest.isEqual(
        expected.getBytes(StandardCharsets.US_ASCII), given.getBytes(StandardCharsets.US_ASCII));
  }

  private static String spacedHex(String text) {
    return HexFormat.ofDelimiter(" ").formatHex(text.getBytes(StandardCharsets.UTF_8));
  }
}
