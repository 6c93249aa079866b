package ninebark.gateway.s3.parameter;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.protocol.digest.BodyDigests;
import ninebark.gateway.protocol.digest.JdkDigests;
import ninebark.gateway.protocol.document.BucketEncryption;
import ninebark.gateway.s3.S3Request;
import ninebark.gateway.s3.backend.Backend;
import ninebark.gateway.s3.backend.EncryptionContext;
import ninebark.gateway.s3.backend.ObjectKeys;
import ninebark.metadata.ETag;
import ninebark.metadata.EncryptionHeaders;
import ninebark.metadata.Header;

/**
 * The encryption of an object as clients choose and see it. The store encrypts all data with its
 * own keys; that alone is S3's SSE-S3. Reading also needs a key of the key management service with
 * SSE-KMS, and a key that only the client has with SSE-C.
 *
 * @param attributes headers that are stored with the object and returned; none for SSE-S3
 * @param secret what reading needs besides the store's own keys
 * @see <a
 *     href="https://docs.aws.amazon.com/AmazonS3/latest/userguide/ServerSideEncryptionCustomerKeys.html">SSE-C</a>
 */
public record ObjectEncryption(List<Header> attributes, Optional<byte[]> secret) {
  public static final String ALGORITHM = EncryptionHeaders.ALGORITHM;

  /** The beginning of the headers with a client's own key. */
  public static final String CUSTOMER = ALGORITHM + "-customer-";

  private static final String COPY_SOURCE_CUSTOMER =
      "x-amz-copy-source-server-side-encryption-customer-";
  private static final String CUSTOMER_ALGORITHM = "algorithm";
  private static final String CUSTOMER_KEY = "key";
  private static final String CUSTOMER_KEY_MD5 = "key-md5";

  /** Name of the stored header with the ARN of an object's KMS key. */
  public static final String KMS_KEY = EncryptionHeaders.KMS_KEY;

  private static final String AES256 = "AES256";
  private static final String KMS = "aws:kms";
  private static final String RETRIEVAL_NEEDS_KEY =
      "The object was stored using a form of Server Side Encryption. The correct parameters must be"
          + " provided to retrieve the object.";
  private static final String PART_NEEDS_KEY =
      "The multipart upload initiate requested encryption. Subsequent part requests must include"
          + " the appropriate encryption parameters.";
  private static final int KEY_BYTES = 32;
  private static final ObjectEncryption STORE = new ObjectEncryption(List.of(), Optional.empty());

  public ObjectEncryption {
    attributes = List.copyOf(attributes);
  }

  /** Returns the encryption that a request, or else its bucket, asks for a new object. */
  public static ObjectEncryption requested(S3Request request, Backend backend) throws IOException {
    var context = EncryptionContext.of(request.headers());
    return requested(request, backend, context).checked(context);
  }

  private static ObjectEncryption requested(
      S3Request request, Backend backend, EncryptionContext context) throws IOException {
    var headers = request.headers();
    var algorithm = headers.first(ALGORITHM);
    var kmsKey = headers.first(KMS_KEY);
    var byDefault =
        backend
            .documents()
            .find(request.bucket(), BucketEncryption.KIND)
            .orElse(BucketEncryption.DEFAULT);
    var customer = customerKey(request, CUSTOMER);
    if (customer.isPresent()) {
      if (algorithm.isPresent()) {
        throw S3Error.invalidArgument(
            "Server Side Encryption with Customer provided key is incompatible with the encryption"
                + " method specified",
            ALGORITHM,
            algorithm.get());
      }
      if (byDefault.refusesCustomerKeys()) {
        throw S3Error.ACCESS_DENIED.because("The bucket refuses uploads with SSE-C.");
      }
      return customer.get();
    }
    if (algorithm.isEmpty()) {
      if (kmsKey.isPresent()) {
        throw S3Error.invalidArgument(
            "x-amz-server-side-encryption header is required when " + KMS_KEY + " is specified",
            KMS_KEY,
            kmsKey.get());
      }
      return byDefault.usesKms()
          ? ofKms(request, backend, byDefault.kmsKey().orElse(ObjectKeys.S3_ALIAS), context)
          : STORE;
    }
    return switch (algorithm.get()) {
      case AES256 -> {
        if (kmsKey.isPresent()) {
          throw S3Error.invalidArgument(
              "Server Side Encryption with AWS KMS managed key requires HTTP header"
                  + " x-amz-server-side-encryption : aws:kms",
              ALGORITHM,
              AES256);
        }
        yield STORE;
      }
      case KMS -> ofKms(request, backend, kmsKey.orElse(ObjectKeys.S3_ALIAS), context);
      case "aws:kms:dsse" -> throw S3Error.headerNotImplemented(ALGORITHM + ": aws:kms:dsse");
      default ->
          throw S3Error.invalidArgument(
              "The encryption method specified is not supported", ALGORITHM, algorithm.get());
    };
  }

  /** Returns the encryption of a version of another site, whatever the bucket's default is. */
  static ObjectEncryption ofReplicatedVersion(
      S3Request request, Backend backend, Optional<String> kmsKey, EncryptionContext context)
      throws IOException {
    var encryption = kmsKey.isPresent() ? ofKms(request, backend, kmsKey.get(), context) : STORE;
    return encryption.checked(context);
  }

  /** Returns this encryption of a new object, unless the requested context would have no effect. */
  private ObjectEncryption checked(EncryptionContext context) {
    if (!context.isEmpty() && EncryptionHeaders.kmsKey(attributes).isEmpty()) {
      throw S3Error.INVALID_ARGUMENT.because(
          "An encryption context needs " + ALGORITHM + ": aws:kms.");
    }
    return this;
  }

  private static ObjectEncryption ofKms(
      S3Request request, Backend backend, String requested, EncryptionContext context)
      throws IOException {
    var name = backend.minioCompatibility().kmsKey(requested);
    var key = backend.kmsKeys().forWriting(request.recentlyAuthorized(), name, context);
    var attributes =
        new ArrayList<>(List.of(new Header(ALGORITHM, KMS), new Header(KMS_KEY, key.arn())));
    attributes.addAll(context.headers());
    return new ObjectEncryption(attributes, Optional.of(key.secret()));
  }

  /**
   * Returns the encryption of an object that a request reads, after checking the client's key or
   * its right to use the object's KMS key.
   *
   * @param stored the object's headers
   */
  public static ObjectEncryption toRead(S3Request request, Backend backend, List<Header> stored)
      throws IOException {
    return ofStored(request, backend, stored, CUSTOMER);
  }

  /** Returns the encryption of the source of a copy, as {@link #toRead}. */
  public static ObjectEncryption toCopy(S3Request request, Backend backend, List<Header> stored)
      throws IOException {
    return ofStored(request, backend, stored, COPY_SOURCE_CUSTOMER);
  }

  private static ObjectEncryption ofStored(
      S3Request request, Backend backend, List<Header> stored, String prefix) throws IOException {
    var customer = checkCustomerKey(request, prefix, stored, RETRIEVAL_NEEDS_KEY);
    var kmsKey = EncryptionHeaders.kmsKey(stored);
    return kmsKey.isPresent()
        ? new ObjectEncryption(
            EncryptionHeaders.among(stored),
            Optional.of(
                backend
                    .kmsKeys()
                    .forReading(
                        request.recentlyAuthorized(), kmsKey.get(), EncryptionContext.among(stored))
                    .secret()))
        : customer.orElse(STORE);
  }

  /** Checks the client's key for a request that reads no data. */
  public static void checkCustomerKey(S3Request request, List<Header> stored) {
    var _ = checkCustomerKey(request, CUSTOMER, stored, RETRIEVAL_NEEDS_KEY);
  }

  /** Returns the encryption of an upload's part, which is that of the upload. */
  public static ObjectEncryption ofPart(S3Request request, Backend backend, List<Header> ofUpload)
      throws IOException {
    checkRepeated(request, backend, ofUpload);
    var kmsKey = EncryptionHeaders.kmsKey(ofUpload);
    return kmsKey.isPresent()
        ? ofKms(request, backend, kmsKey.get(), EncryptionContext.among(ofUpload))
        : checkCustomerKey(request, CUSTOMER, ofUpload, PART_NEEDS_KEY).orElse(STORE);
  }

  /**
   * Checks a request that continues or completes an upload. It may repeat any of the upload's
   * encryption headers, but is refused if it asks for another encryption.
   */
  public static void checkRepeated(S3Request request, Backend backend, List<Header> ofUpload)
      throws IOException {
    var headers = request.headers();
    var stored = EncryptionHeaders.among(ofUpload);
    var algorithm = headers.first(ALGORITHM);
    if (algorithm.isPresent()
        && !(stored.isEmpty()
            ? algorithm.get().equals(AES256)
            : stored.contains(new Header(ALGORITHM, algorithm.get())))) {
      throw differsFromUpload(headers, ALGORITHM);
    }
    if (!stored.containsAll(EncryptionContext.of(headers).headers())) {
      throw differsFromUpload(headers, EncryptionContext.HEADER);
    }
    var kmsKey = headers.first(KMS_KEY);
    if (kmsKey.isPresent()
        && !ofKms(request, backend, kmsKey.get(), EncryptionContext.among(stored))
            .attributes
            .equals(stored)) {
      throw differsFromUpload(headers, KMS_KEY);
    }
    if (headers.has(CUSTOMER + CUSTOMER_KEY)) {
      checkCustomerKey(request, stored);
    }
  }

  private static S3Exception differsFromUpload(Headers request, String name) {
    return S3Error.invalidArgument(
        "The encryption was chosen when the upload began, but this request asks for another encryption.",
        name,
        request.first(name).orElseThrow());
  }

  /** Returns the headers that give a new object the key of a stored one, whatever the default. */
  public static Headers toRequest(List<Header> stored) {
    // Only its client could name a customer key.
    var other =
        EncryptionHeaders.among(stored).isEmpty()
            ? Headers.builder().add(ALGORITHM, AES256).build()
            : Headers.EMPTY;
    var context = Headers.builder();
    EncryptionContext.among(stored)
        .headers()
        .forEach(each -> context.add(each.name(), each.value()));
    return EncryptionHeaders.kmsKey(stored)
        .map(ObjectEncryption::withKmsKey)
        .orElse(other)
        .and(context.build());
  }

  /** Returns the headers that ask for a KMS key. */
  public static Headers withKmsKey(String key) {
    return Headers.builder().add(ALGORITHM, KMS).add(KMS_KEY, key).build();
  }

  /**
   * Returns the client's key if the object has one.
   *
   * @param missing the message if the request has none
   */
  private static Optional<ObjectEncryption> checkCustomerKey(
      S3Request request, String prefix, List<Header> stored, String missing) {
    var given = customerKey(request, prefix);
    var expected = EncryptionHeaders.among(stored);
    boolean hasCustomerKey =
        expected.stream().anyMatch(header -> header.name().startsWith(CUSTOMER));
    if (!hasCustomerKey) {
      if (given.isPresent()) {
        throw S3Error.INVALID_REQUEST.because(
            "The encryption parameters are not applicable to this object.");
      }
      return Optional.empty();
    }
    if (given.isEmpty()) {
      throw S3Error.INVALID_REQUEST.because(missing);
    }
    if (!given.get().attributes.equals(expected)) {
      throw S3Error.ACCESS_DENIED.because("The provided encryption key is not the object's key.");
    }
    return given;
  }

  private static Optional<ObjectEncryption> customerKey(S3Request request, String prefix) {
    var headers = request.headers();
    var algorithm = headers.first(prefix + CUSTOMER_ALGORITHM);
    var key = headers.first(prefix + CUSTOMER_KEY);
    var md5 = headers.first(prefix + CUSTOMER_KEY_MD5);
    if (algorithm.isEmpty() && key.isEmpty() && md5.isEmpty()) {
      return Optional.empty();
    }
    if (!request.origin().isEncrypted()) {
      throw S3Error.INVALID_REQUEST.because(
          "Requests specifying Server Side Encryption with Customer provided keys must be made over"
              + " a secure connection.");
    }
    if (!algorithm.equals(Optional.of(AES256))) {
      throw S3Error.invalidArgument(
          "Requests specifying Server Side Encryption with Customer provided keys must provide a"
              + " valid encryption algorithm.",
          prefix + CUSTOMER_ALGORITHM,
          algorithm.orElse(""));
    }
    // The key itself never becomes part of an error message.
    var bytes = key.flatMap(ObjectEncryption::decode).filter(each -> each.length == KEY_BYTES);
    if (bytes.isEmpty()) {
      throw S3Error.INVALID_ARGUMENT.because(
          "The secret key was invalid for the specified algorithm.");
    }
    var computed = Base64.getEncoder().encodeToString(JdkDigests.md5().digest(bytes.get()));
    if (md5.isEmpty() || !isEqual(md5.get(), computed)) {
      throw S3Error.INVALID_ARGUMENT.because(
          "The calculated MD5 hash of the key did not match the hash that was provided.");
    }
    return Optional.of(
        new ObjectEncryption(
            List.of(
                new Header(CUSTOMER + CUSTOMER_ALGORITHM, AES256),
                new Header(CUSTOMER + CUSTOMER_KEY_MD5, computed)),
            bytes));
  }

  private static Optional<byte[]> decode(String base64) {
    try {
      return Optional.of(Base64.getDecoder().decode(base64));
    } catch (IllegalArgumentException malformed) {
      return Optional.empty();
    }
  }

  private static boolean isEqual(String first, String second) {
    return MessageDigest.isEqual(
        first.getBytes(StandardCharsets.ISO_8859_1), second.getBytes(StandardCharsets.ISO_8859_1));
  }

  /** Returns a backend that reads and writes data with this encryption. */
  public Backend apply(Backend backend) {
    return secret.map(key -> backend.with(backend.cipher().with(key))).orElse(backend);
  }

  /** Returns true if data of one can be data of the other. */
  public boolean hasSameKey(ObjectEncryption other) {
    return secret.isPresent()
        ? other.secret.isPresent() && Arrays.equals(secret.get(), other.secret.get())
        : other.secret.isEmpty();
  }

  /**
   * Returns the ETag: the MD5 of the body, or with a secret a value that reveals nothing about the
   * body.
   */
  public ETag etag(BodyDigests.Result body) {
    if (secret.isEmpty()) {
      return body.etag();
    }
    var digest = JdkDigests.md5();
    digest.update(secret.get());
    return new ETag(
        HexFormat.of().formatHex(digest.digest(body.md5Hex().getBytes(StandardCharsets.US_ASCII))));
  }

  /** Returns an object's headers with these attributes instead of others. */
  public List<Header> in(List<Header> headers) {
    var result = new ArrayList<Header>();
    for (var header : headers) {
      if (!EncryptionHeaders.includes(header.name())) {
        result.add(header);
      }
    }
    result.addAll(attributes);
    return result;
  }

  /** Adds the headers that describe the encryption of a written object. */
  public void addTo(Headers.Builder response) {
    addStoredTo(response, attributes);
  }

  /** Adds the headers that describe the encryption of an object with these stored headers. */
  public static void addStoredTo(Headers.Builder response, List<Header> stored) {
    for (var header : stored) {
      if (EncryptionHeaders.includes(header.name())) {
        response.add(header.name(), header.value());
      }
    }
    addDefaultTo(response, stored);
  }

  /** Adds the header of SSE-S3 to a response with the object's stored headers. */
  static void addDefaultTo(Headers.Builder response, List<Header> stored) {
    if (stored.stream().noneMatch(header -> EncryptionHeaders.includes(header.name()))) {
      response.add(ALGORITHM, AES256);
    }
  }
}
