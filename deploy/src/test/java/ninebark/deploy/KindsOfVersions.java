package ninebark.deploy;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Base64;
import java.util.List;
import java.util.stream.Stream;
import ninebark.gateway.client.S3Client;
import ninebark.gateway.http.message.Headers;

/** The rows of {@link CopyTableTest}: writes each kind of version to a bucket. */
final class KindsOfVersions {
  /** The class that the stores of the test compress. */
  static final String COMPRESSING_CLASS = "ONEZONE_IA";

  static final String CUSTOMER_KEY = "SSE-C";
  static final Headers WITH_CUSTOMER_KEY =
      headers(
          "x-amz-server-side-encryption-customer-algorithm", "AES256",
          "x-amz-server-side-encryption-customer-key", base64(Bodies.of(1, 32)),
          "x-amz-server-side-encryption-customer-key-md5", digest("MD5", Bodies.of(1, 32)));

  private static final byte[] SMALL = Bodies.of(1, 100);
  private static final byte[] STRIPED = Bodies.of(2, 20_000);
  private static final String UNTIL = "2090-01-01T00:00:00Z";

  private final S3Client store;
  private final String bucket;
  private final String kmsKey;
  private boolean isCompact;

  /** Writes or changes the versions of a key. */
  private interface Step {
    void run(KindsOfVersions bucket, String key) throws IOException, InterruptedException;
  }

  private static final Step NOTHING = (_, _) -> {};

  /**
   * A kind of version.
   *
   * @param unversioned runs before the bucket has versioning
   * @param later changes what {@code write} has written
   */
  private record Row(String name, String key, Step unversioned, Step write, Step later) {
    Row named(String otherKey) {
      return new Row(name, otherKey, unversioned, write, later);
    }

    Row then(Step change) {
      return new Row(name, key, unversioned, write, change);
    }

    Row after(Step first) {
      return new Row(name, key, first, write, later);
    }
  }

  private static final List<Row> ROWS =
      List.of(
          object("in the index", SMALL),
          object("empty", new byte[0]),
          object("one stripe", STRIPED),
          row(
              "many stripes",
              (b, key) -> b.put(key, "", b.large(3, (8 << 20) + 12_345), b.classOfLarge())),
          object("compressed", Bodies.text(4, 1_500_000), "x-amz-storage-class", COMPRESSING_CLASS),
          object("checksum", SMALL, "x-amz-checksum-sha1", digest("SHA-1", SMALL)),
          object("checksum", STRIPED, "x-amz-checksum-sha256", digest("SHA-256", STRIPED))
              .named("checksum of stripes"),
          row("multipart", (b, key) -> b.upload(key, b.classOfLarge(), b.large(5, 5 << 20), SMALL)),
          row("multipart", (b, key) -> b.upload(key, b.kms(), STRIPED)).named("one part with KMS"),
          object("SSE-S3", STRIPED, "x-amz-server-side-encryption", "AES256"),
          row("KMS", (b, key) -> b.put(key, "", SMALL, b.kms())),
          object("KMS", STRIPED, "x-amz-server-side-encryption", "aws:kms").named("default key"),
          row(CUSTOMER_KEY, (b, key) -> b.put(key, "", STRIPED, WITH_CUSTOMER_KEY)),
          ofClass("other class", "REDUCED_REDUNDANCY"),
          ofClass("other class", "INTELLIGENT_TIERING"),
          ofClass("other class", "STANDARD_IA"),
          ofClass("other class", "GLACIER_IR"),
          ofClass("archived", "GLACIER"),
          object("archived", SMALL, "x-amz-storage-class", "DEEP_ARCHIVE"),
          object("restored", STRIPED, "x-amz-storage-class", "GLACIER")
              .then(KindsOfVersions::restore),
          object(
              "locked",
              STRIPED,
              "x-amz-object-lock-mode",
              "COMPLIANCE",
              "x-amz-object-lock-retain-until-date",
              UNTIL),
          object("locked", SMALL).named("locked later").then(KindsOfVersions::lock),
          object("tags", SMALL, "x-amz-tagging", "z=1&a=%C3%BC%20%2B&empty="),
          object("tags", SMALL, "x-amz-tagging", "a=b")
              .named("tags changed later")
              .then(KindsOfVersions::tag),
          object("ACL", STRIPED, "x-amz-acl", "public-read"),
          object("ACL", SMALL)
              .named("ACL changed later")
              .then((b, key) -> b.put(key, "acl=", "x-amz-acl", "authenticated-read")),
          row("annotated", KindsOfVersions::annotate).then(KindsOfVersions::changeAnnotations),
          row(
              "copied",
              (b, key) -> b.put(key, "", "x-amz-copy-source", b.path("one part with KMS"))),
          row("copied", (b, key) -> b.put(key, "", "x-amz-copy-source", b.path("one stripe")))
              .named("copy of a stripe"),
          object("renamed", STRIPED)
              .then(
                  (b, key) ->
                      b.put("renamed to", "renameObject=", "x-amz-rename-source", b.path(key))),
          row("renamed", NOTHING).named("renamed to"),
          row("null version", NOTHING).after((b, key) -> b.put(key, "", STRIPED, Headers.EMPTY)),
          object("null version", SMALL)
              .named("old null version")
              .after((b, key) -> b.put(key, "", STRIPED, Headers.EMPTY)),
          object("delete marker", SMALL).then(KindsOfVersions::delete),
          row("delete marker", KindsOfVersions::delete).named("only a delete marker"),
          object("hostile name", SMALL).named("a"),
          object("hostile name", SMALL).named("a/b"),
          object("hostile name", STRIPED).named("a//b"),
          object("hostile name", STRIPED).named("../x"),
          object("hostile name", SMALL).named("/"),
          object("hostile name", STRIPED).named("ü".repeat(512)),
          object("hostile name", SMALL).named("control \1\t\r\n\177 +%&?#"),
          object(
              "hostile metadata",
              STRIPED,
              "x-amz-meta-!#$%&'*+.^_`|~",
              "=?UTF-8?B?w7w=?=",
              "x-amz-meta-ninebark-version-id",
              "null",
              "x-amz-meta-minio-snowball-prefix",
              "../",
              "x-amz-meta-empty",
              "",
              "content-encoding",
              "gzip",
              "expires",
              "never",
              "x-amz-website-redirect-location",
              "/a%20b"),
          object(
              "largest metadata",
              SMALL,
              "x-amz-meta-a",
              "x".repeat(2047),
              "content-disposition",
              "y".repeat(6000)));

  /**
   * @param kmsKey the ARN of a key of the store
   */
  KindsOfVersions(S3Client store, String bucket, String kmsKey) {
    this.store = store;
    this.bucket = bucket;
    this.kmsKey = kmsKey;
  }

  /** Lets the store compress the large objects to almost nothing, for a {@link ReleaseSample}. */
  KindsOfVersions compact() {
    isCompact = true;
    return this;
  }

  private byte[] large(long seed, int length) {
    var bytes = Bodies.of(seed, length);
    if (isCompact) {
      // A prime period, so that misplaced blocks show.
      for (int at = 0; at < length; at++) {
        bytes[at] = bytes[at % 251];
      }
    }
    return bytes;
  }

  private Headers classOfLarge() {
    return isCompact ? headers("x-amz-storage-class", COMPRESSING_CLASS) : Headers.EMPTY;
  }

  private static Row row(String name, Step write) {
    return new Row(name, name, NOTHING, write, NOTHING);
  }

  private static Row object(String name, byte[] body, String... headers) {
    return row(name, (bucket, key) -> bucket.put(key, "", body, headers(headers)));
  }

  private static Row ofClass(String name, String storageClass) {
    return object(name, STRIPED, "x-amz-storage-class", storageClass).named(storageClass);
  }

  static List<String> keys() {
    return ROWS.stream().map(Row::key).toList();
  }

  /** Returns the name of the row that has written a key. */
  static String kindOf(String key) {
    return ROWS.stream().filter(row -> row.key.equals(key)).findFirst().orElseThrow().name;
  }

  /** Creates the bucket with its null versions, and then enables versioning and Object Lock. */
  KindsOfVersions create() throws IOException, InterruptedException {
    var path = "/" + bucket;
    var none = new byte[0];
    var _ = store.send("PUT", path, headers("x-amz-object-ownership", "ObjectWriter"), none);
    var _ = store.send("DELETE", path + "?publicAccessBlock=", Headers.EMPTY, none);
    for (var row : ROWS) {
      row.unversioned.run(this, row.key);
    }
    configure(
        "versioning",
        "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>");
    configure(
        "object-lock",
        "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled></ObjectLockConfiguration>");
    return this;
  }

  void configure(String setting, String document) throws IOException, InterruptedException {
    var _ =
        store.send(
            "PUT", "/%s?%s=".formatted(bucket, setting), Headers.EMPTY, document.getBytes(UTF_8));
  }

  KindsOfVersions write() throws IOException, InterruptedException {
    for (var row : ROWS) {
      row.write.run(this, row.key);
    }
    return this;
  }

  /** Changes the versions that {@link #write} has written. */
  KindsOfVersions change() throws IOException, InterruptedException {
    for (var row : ROWS) {
      row.later.run(this, row.key);
    }
    return this;
  }

  /** Gives each key another current version. */
  void overwrite() throws IOException, InterruptedException {
    for (var key : keys()) {
      put(key, "", Bodies.of(9, 9), Headers.EMPTY);
    }
  }

  private Headers kms() {
    return headers(
        "x-amz-server-side-encryption",
        "aws:kms",
        "x-amz-server-side-encryption-aws-kms-key-id",
        kmsKey);
  }

  private String path(String key) {
    return S3Client.path(bucket, key);
  }

  private void put(String key, String query, String... headers)
      throws IOException, InterruptedException {
    put(key, query, new byte[0], headers(headers));
  }

  private void put(String key, String query, byte[] body, Headers headers)
      throws IOException, InterruptedException {
    var _ = store.send("PUT", path(key) + (query.isEmpty() ? "" : "?" + query), headers, body);
  }

  private void putDocument(String key, String query, String document)
      throws IOException, InterruptedException {
    put(key, query, document.getBytes(UTF_8), Headers.EMPTY);
  }

  private void delete(String key) throws IOException, InterruptedException {
    var _ = store.send("DELETE", path(key), Headers.EMPTY, new byte[0]);
  }

  /** Uploads parts of different sizes, with the client's checksums. */
  private void upload(String key, Headers headers, byte[]... parts)
      throws IOException, InterruptedException {
    var begin = headers.and(headers("x-amz-checksum-algorithm", "SHA256"));
    var created = store.parse(key, store.send("POST", path(key) + "?uploads=", begin, new byte[0]));
    var upload = "uploadId=" + created.required("UploadId");
    for (int at = 0; at < parts.length; at++) {
      var checksum = headers("x-amz-checksum-sha256", digest("SHA-256", parts[at]));
      put(key, "partNumber=%d&%s".formatted(at + 1, upload), parts[at], checksum);
    }
    var list = new StringBuilder("<CompleteMultipartUpload>");
    for (var part : store.document(path(key) + "?" + upload).all("Part")) {
      list.append("<Part>");
      Stream.of("PartNumber", "ETag", "ChecksumSHA256")
          .forEach(name -> list.append("<%1$s>%2$s</%1$s>".formatted(name, part.required(name))));
      list.append("</Part>");
    }
    var document = list.append("</CompleteMultipartUpload>").toString().getBytes(UTF_8);
    var _ = store.send("POST", path(key) + "?" + upload, Headers.EMPTY, document);
  }

  /** Makes an archived object readable. */
  void restore(String key) throws IOException, InterruptedException {
    var document = "<RestoreRequest><Days>30000</Days></RestoreRequest>".getBytes(UTF_8);
    var _ = store.send("POST", path(key) + "?restore=", Headers.EMPTY, document);
  }

  private void lock(String key) throws IOException, InterruptedException {
    putDocument(key, "legal-hold=", "<LegalHold><Status>ON</Status></LegalHold>");
    putDocument(
        key,
        "retention=",
        "<Retention><Mode>GOVERNANCE</Mode><RetainUntilDate>%s</RetainUntilDate></Retention>"
            .formatted(UNTIL));
  }

  private void tag(String key) throws IOException, InterruptedException {
    putDocument(
        key,
        "tagging=",
        "<Tagging><TagSet><Tag><Key>c</Key><Value>d</Value></Tag></TagSet></Tagging>");
  }

  private static String annotation(String name) {
    return "annotation=&annotationName=" + name;
  }

  private void annotate(String key) throws IOException, InterruptedException {
    put(key, "", SMALL, Headers.EMPTY);
    putDocument(key, annotation("changed"), "old");
    put(key, annotation("long"), Bodies.text(6, isCompact ? 140_000 : 600_000), Headers.EMPTY);
  }

  private void changeAnnotations(String key) throws IOException, InterruptedException {
    putDocument(key, annotation("changed"), "new");
    putDocument(key, annotation("removed"), "text");
    var _ =
        store.send("DELETE", path(key) + "?" + annotation("removed"), Headers.EMPTY, new byte[0]);
  }

  /**
   * @param texts names and values in turn
   */
  static Headers headers(String... texts) {
    var headers = Headers.builder();
    for (int at = 0; at < texts.length; at += 2) {
      headers.add(texts[at], texts[at + 1]);
    }
    return headers.build();
  }

  static String digest(String algorithm, byte[] bytes) {
    try {
      return base64(MessageDigest.getInstance(algorithm).digest(bytes));
    } catch (NoSuchAlgorithmException everyJdkHasIt) {
      throw new IllegalStateException(everyJdkHasIt);
    }
  }

  private static String base64(byte[] bytes) {
    return Base64.getEncoder().encodeToString(bytes);
  }
}
