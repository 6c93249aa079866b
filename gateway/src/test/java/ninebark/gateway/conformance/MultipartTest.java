package ninebark.gateway.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.zip.CRC32;
import ninebark.gateway.TestStore;
import ninebark.gateway.http.message.PercentCoding;
import ninebark.gateway.http.xml.XmlElement;
import ninebark.gateway.protocol.request.S3Operation;
import ninebark.metadata.Versioning;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Multipart uploads. */
@Covers({
  S3Operation.CREATE_MULTIPART_UPLOAD,
  S3Operation.UPLOAD_PART,
  S3Operation.UPLOAD_PART_COPY,
  S3Operation.COMPLETE_MULTIPART_UPLOAD,
  S3Operation.ABORT_MULTIPART_UPLOAD,
  S3Operation.LIST_PARTS,
  S3Operation.LIST_MULTIPART_UPLOADS
})
@Tag("split")
class MultipartTest {
  private static final int PART = 5 << 20;
  private static final byte[] FULL = TestBuckets.random(PART, 1);
  private static final byte[] REST = TestBuckets.random(1000, 2);
  private static final String NOBODY = "0".repeat(32);

  private static TestStore store;
  private static SignedHttp http;

  @BeforeAll
  static void open() throws IOException {
    store = TestStore.start();

    http = SignedHttp.root(store);
    TestBuckets.make(http, "parts");
    TestBuckets.make(http, "uploads");
    TestBuckets.makeVersioned(store, http, "versions");
    assertThat(http.put("/parts/source", "0123456789").status()).isEqualTo(200);
  }

  @AfterAll
  static void close() {
    store.close();
    assertThat(store.stripes.openReaders).hasValue(0);
    assertThat(store.stripes.openWriters).hasValue(0);
    assertThat(store.stripes.openPieces).hasValue(0);
  }

  private static String create(String target, String... headers) {
    var response = http.post(target + "?uploads", "", headers);
    assertThat(response.outcome()).isEqualTo("200");
    return response.element("UploadId");
  }

  private static SignedHttp.Response part(
      String target, String upload, Object number, byte[] body, String... headers) {
    return http.send(
        "PUT", target + "?partNumber=" + number + "&uploadId=" + upload, body, headers);
  }

  private static String etag(String target, String upload, int number, byte[] body) {
    var response = part(target, upload, number, body);
    assertThat(response.outcome()).isEqualTo("200");
    return response.header("etag");
  }

  private static String line(int number, String etag, String... more) {
    return "<Part><PartNumber>"
        + number
        + "</PartNumber><ETag>"
        + etag
        + "</ETag>"
        + String.join("", more)
        + "</Part>";
  }

  private static SignedHttp.Response complete(
      String target, String upload, List<String> lines, String... headers) {
    return http.post(
        target + "?uploadId=" + upload,
        "<CompleteMultipartUpload>" + String.join("", lines) + "</CompleteMultipartUpload>",
        headers);
  }

  @ParameterizedTest
  @CsvSource({
    "/parts/,host: s3.localhost:9000,http://s3.localhost:9000/parts/",
    "/,host: parts.localhost:9000,http://parts.localhost:9000/",
    "/parts/,x-forwarded-proto: https,http://localhost/parts/"
  })
  void the_response_has_the_object_url(String path, String header, String url) {
    var target = path + "a%20folder/%C3%B6%2B1";
    var upload = create(target, header);
    var part = part(target, upload, 1, REST, header).header("etag");
    assertThat(complete(target, upload, List.of(line(1, part)), header).element("Location"))
        .isEqualTo(TestStore.withScheme(url) + "a%20folder/%C3%B6%2B1");
  }

  @Test
  void a_part_of_an_empty_object_has_no_content_range() {
    var upload = create("/parts/empty");
    var part = etag("/parts/empty", upload, 1, new byte[0]);
    assertThat(complete("/parts/empty", upload, List.of(line(1, part))).status()).isEqualTo(200);
    assertThat(http.put("/parts/empty-whole", "").status()).isEqualTo(200);
    for (var target : List.of("/parts/empty?partNumber=1", "/parts/empty-whole?partNumber=1")) {
      for (var response : List.of(http.get(target), http.head(target))) {
        assertThat(response.status()).isEqualTo(200);
        assertThat(response.headers().has("content-range")).isFalse();
        assertThat(response.header("content-length")).isEqualTo("0");
      }
    }
  }

  private static String crc32(byte[] bytes) {
    var crc = new CRC32();
    crc.update(bytes);
    return base64(crc.getValue());
  }

  private static String base64(long crc) {
    var value = (int) crc;
    return Base64.getEncoder()
        .encodeToString(
            new byte[] {
              (byte) (value >> 24), (byte) (value >> 16), (byte) (value >> 8), (byte) value
            });
  }

  @Test
  void tags_and_headers_of_the_upload_are_stored_with_the_object() {
    var upload =
        create(
            "/parts/dressed",
            "content-type: text/plain",
            "x-amz-meta-a: 1",
            "x-amz-tagging: t=1&u=2",
            "x-amz-website-redirect-location: /there");
    var etag = etag("/parts/dressed", upload, 1, REST);
    assertThat(complete("/parts/dressed", upload, List.of(line(1, etag))).outcome())
        .isEqualTo("200");
    var head = http.head("/parts/dressed");
    assertThat(head.header("content-type")).isEqualTo("text/plain");
    assertThat(head.header("x-amz-meta-a")).isEqualTo("1");
    assertThat(head.header("x-amz-tagging-count")).isEqualTo("2");
    assertThat(head.header("x-amz-website-redirect-location")).isEqualTo("/there");
    assertThat(http.get("/parts/dressed?tagging").text()).contains("<Key>u</Key>");
  }

  @ParameterizedTest
  @CsvSource({
    "x-amz-tagging: a=1&a=2,400 InvalidArgument",
    "x-amz-storage-class: PAPER,400 InvalidStorageClass",
    "x-amz-checksum-algorithm: ROT13,400 InvalidRequest",
    "x-amz-checksum-type: COMPOSITE,400 InvalidRequest",
    "x-amz-website-redirect-location: there,400 InvalidRedirectLocation"
  })
  void an_invalid_request_creates_no_upload(String header, String outcome) {
    assertThat(http.post("/uploads/bad?uploads", "", header).outcome()).isEqualTo(outcome);
    assertThat(http.get("/uploads?uploads&prefix=bad").text()).doesNotContain("<Upload>");
  }

  @ParameterizedTest
  @CsvSource({
    "CRC32,,COMPOSITE",
    "CRC32,COMPOSITE,COMPOSITE",
    "CRC32,FULL_OBJECT,FULL_OBJECT",
    "CRC32C,FULL_OBJECT,FULL_OBJECT",
    "CRC64NVME,,FULL_OBJECT",
    "CRC64NVME,FULL_OBJECT,FULL_OBJECT",
    "CRC64NVME,COMPOSITE,refused",
    "SHA1,,COMPOSITE",
    "SHA256,COMPOSITE,COMPOSITE",
    "SHA256,FULL_OBJECT,refused",
    "SHA1,FULL_OBJECT,refused",
    "CRC32,SOMETIMES,refused"
  })
  void the_upload_fixes_checksum_algorithm_and_type(
      String algorithm, String type, String expected) {
    var headers = new ArrayList<String>(List.of("x-amz-checksum-algorithm: " + algorithm));
    if (type != null) {
      headers.add("x-amz-checksum-type: " + type);
    }
    var response = http.post("/uploads/fixed?uploads", "", headers.toArray(String[]::new));
    if (expected.equals("refused")) {
      assertThat(response.outcome()).isEqualTo("400 InvalidRequest");
    } else {
      assertThat(response.header("x-amz-checksum-algorithm")).isEqualTo(algorithm);
      assertThat(response.header("x-amz-checksum-type")).isEqualTo(expected);
      var upload = response.element("UploadId");
      var listed = http.get("/uploads/fixed?uploadId=" + upload);
      assertThat(listed.element("ChecksumAlgorithm")).isEqualTo(algorithm);
      assertThat(listed.element("ChecksumType")).isEqualTo(expected);
      assertThat(http.delete("/uploads/fixed?uploadId=" + upload).status()).isEqualTo(204);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"0", "10001", "-1", "x", "", "1.5", "99999999999"})
  void part_numbers_are_1_to_10000(String number) {
    var upload = create("/parts/numbered");
    assertThat(part("/parts/numbered", upload, number, REST).outcome())
        .isEqualTo("400 InvalidArgument");
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 10_000})
  void part_numbers_1_and_10000_are_accepted(int number) {
    var upload = create("/parts/numbered");
    var etag = etag("/parts/numbered", upload, number, REST);
    assertThat(complete("/parts/numbered", upload, List.of(line(number, etag))).outcome())
        .isEqualTo("200");
    assertThat(http.get("/parts/numbered").bytes()).isEqualTo(REST);
  }

  @Test
  void a_part_with_the_same_number_replaces_the_first() {
    var upload = create("/parts/again");
    var first = etag("/parts/again", upload, 1, FULL);
    var second = etag("/parts/again", upload, 1, REST);
    assertThat(complete("/parts/again", upload, List.of(line(1, first))).outcome())
        .isEqualTo("400 InvalidPart");
    assertThat(complete("/parts/again", upload, List.of(line(1, second))).outcome())
        .isEqualTo("200");
    assertThat(http.get("/parts/again").bytes()).isEqualTo(REST);
  }

  @Test
  void the_checksum_of_a_part_is_verified() {
    var upload = create("/parts/sum", "x-amz-checksum-algorithm: CRC32");
    var good = part("/parts/sum", upload, 1, REST, "x-amz-checksum-crc32: " + crc32(REST));
    assertThat(good.header("x-amz-checksum-crc32")).isEqualTo(crc32(REST));
    assertThat(part("/parts/sum", upload, 1, REST, "x-amz-checksum-crc32: AAAAAA==").outcome())
        .isEqualTo("400 BadDigest");
    assertThat(part("/parts/sum", upload, 1, REST, "x-amz-checksum-crc32: AA==").outcome())
        .isEqualTo("400 InvalidRequest");
    assertThat(
            part("/parts/sum", upload, 1, REST, "x-amz-checksum-sha1: " + "A".repeat(27) + "=")
                .outcome())
        .isEqualTo("400 InvalidRequest");
    assertThat(part("/parts/sum", upload, 2, REST).header("x-amz-checksum-crc32"))
        .isEqualTo(crc32(REST));
  }

  @ParameterizedTest
  @CsvSource({
    "PUT,&partNumber=1,",
    "GET,'',",
    "DELETE,'',",
    "POST,'',<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>a</ETag></Part></CompleteMultipartUpload>"
  })
  void an_unknown_upload_is_an_error(String method, String more, String body) {
    var bytes = body == null ? new byte[0] : body.getBytes(StandardCharsets.UTF_8);
    for (var id : List.of(NOBODY, "x", "..", "")) {
      var response = http.send(method, "/parts/none?uploadId=" + id + more, bytes);
      assertThat(response.outcome()).isEqualTo("404 NoSuchUpload");
      assertThat(response.element("UploadId")).isEqualTo(id);
    }
    var upload = create("/parts/mine");
    assertThat(http.send(method, "/parts/other?uploadId=" + upload + more, bytes).outcome())
        .isEqualTo("404 NoSuchUpload");
    assertThat(
            SignedHttp.other(store)
                .send(method, "/parts/mine?uploadId=" + upload + more, bytes)
                .outcome())
        .isEqualTo("403 AccessDenied");
  }

  private static SignedHttp.Response copyPart(
      String target, String upload, int number, String source, String... headers) {
    var all = new ArrayList<String>(List.of(headers));
    all.add("x-amz-copy-source: " + source);
    return part(target, upload, number, new byte[0], all.toArray(String[]::new));
  }

  @ParameterizedTest
  @CsvSource({"bytes=0-9,0123456789", "bytes=0-0,0", "bytes=3-5,345", "bytes=9-9,9"})
  void a_copy_source_range_is_inclusive(String range, String expected) {
    var upload = create("/parts/range");
    var response =
        copyPart("/parts/range", upload, 1, "parts/source", "x-amz-copy-source-range: " + range);
    assertThat(response.outcome()).isEqualTo("200");
    assertThat(
            complete("/parts/range", upload, List.of(line(1, response.element("ETag")))).status())
        .isEqualTo(200);
    assertThat(http.get("/parts/range").text()).isEqualTo(expected);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "bytes=0-10",
        "bytes=10-10",
        "bytes=5-4",
        "bytes=5-",
        "bytes=-5",
        "bytes=0-1,3-4",
        "0-1",
        "bytes=a-b",
        "bytes=0-99999999999999999999"
      })
  void a_copy_source_range_must_lie_within_the_source(String range) {
    var upload = create("/parts/range");
    var response =
        copyPart("/parts/range", upload, 1, "parts/source", "x-amz-copy-source-range: " + range);
    assertThat(response.outcome()).isEqualTo("400 InvalidArgument");
    assertThat(response.element("ArgumentName")).isEqualTo("x-amz-copy-source-range");
  }

  @ParameterizedTest
  @CsvSource({
    "parts/none,404 NoSuchKey",
    "nowhere/k,404 NoSuchBucket",
    "parts,400 InvalidArgument",
    "parts/source?versionId=x,400 InvalidArgument"
  })
  void a_copied_part_requires_a_valid_source(String source, String outcome) {
    var upload = create("/parts/sourced");
    assertThat(copyPart("/parts/sourced", upload, 1, source).outcome()).isEqualTo(outcome);
  }

  @Test
  void conditions_on_the_source_of_a_part_are_evaluated() {
    var upload = create("/parts/judged");
    assertThat(
            copyPart(
                    "/parts/judged",
                    upload,
                    1,
                    "parts/source",
                    "x-amz-copy-source-if-match: \"00\"")
                .outcome())
        .isEqualTo("412 PreconditionFailed");
  }

  @Test
  void a_part_can_be_copied_from_an_older_version() {
    var old =
        http.send("PUT", "/versions/big", TestBuckets.random(PART + 77, 5))
            .header("x-amz-version-id");
    http.put("/versions/big", "new");
    var upload = create("/parts/from-version");
    var source = "versions/big?versionId=" + old;
    var first =
        copyPart(
            "/parts/from-version",
            upload,
            1,
            source,
            "x-amz-copy-source-range: bytes=0-" + (PART - 1));
    assertThat(first.header("x-amz-copy-source-version-id")).isEqualTo(old);
    var second =
        copyPart(
            "/parts/from-version",
            upload,
            2,
            source,
            "x-amz-copy-source-range: bytes=" + PART + "-" + (PART + 76));
    assertThat(
            complete(
                    "/parts/from-version",
                    upload,
                    List.of(line(1, first.element("ETag")), line(2, second.element("ETag"))))
                .outcome())
        .isEqualTo("200");
    assertThat(http.get("/parts/from-version").bytes()).isEqualTo(TestBuckets.random(PART + 77, 5));
  }

  @Test
  void parts_must_be_in_ascending_order() {
    var upload = create("/parts/order");
    var first = etag("/parts/order", upload, 1, FULL);
    var second = etag("/parts/order", upload, 2, REST);
    assertThat(complete("/parts/order", upload, List.of(line(2, second), line(1, first))).outcome())
        .isEqualTo("400 InvalidPartOrder");
    assertThat(complete("/parts/order", upload, List.of(line(1, first), line(1, first))).outcome())
        .isEqualTo("400 InvalidPartOrder");
    assertThat(complete("/parts/order", upload, List.of(line(1, first), line(2, second))).outcome())
        .isEqualTo("200");
  }

  @Test
  void the_error_names_an_unknown_part() {
    var upload = create("/parts/unknown");
    var etag = etag("/parts/unknown", upload, 1, REST);
    var response = complete("/parts/unknown", upload, List.of(line(1, etag), line(2, "\"aa\"")));
    assertThat(response.outcome()).isEqualTo("400 InvalidPart");
    assertThat(response.element("PartNumber")).isEqualTo("2");
    assertThat(response.element("ETag")).isEqualTo("aa");
    assertThat(response.element("UploadId")).isEqualTo(upload);
    assertThat(complete("/parts/unknown", upload, List.of(line(1, etag))).outcome())
        .isEqualTo("200");
  }

  @Test
  void only_the_last_part_may_be_smaller_than_5_mib() {
    var upload = create("/parts/small");
    var first = etag("/parts/small", upload, 1, REST);
    var second = etag("/parts/small", upload, 2, REST);
    var response = complete("/parts/small", upload, List.of(line(1, first), line(2, second)));
    assertThat(response.outcome()).isEqualTo("400 EntityTooSmall");
    assertThat(response.element("ProposedSize")).isEqualTo("1000");
    assertThat(response.element("MinSizeAllowed")).isEqualTo("5242880");
    assertThat(response.element("PartNumber")).isEqualTo("1");
    assertThat(response.element("ETag")).isEqualTo(first.replace("\"", ""));
  }

  @Test
  void the_data_of_omitted_parts_is_deleted() {
    var upload = create("/parts/gaps");
    etag("/parts/gaps", upload, 2, FULL);
    var fifth = etag("/parts/gaps", upload, 5, FULL);
    var last = etag("/parts/gaps", upload, 7, REST);
    assertThat(complete("/parts/gaps", upload, List.of(line(5, fifth), line(7, last))).outcome())
        .isEqualTo("200");
    var head = http.head("/parts/gaps");
    assertThat(head.header("content-length")).isEqualTo(Integer.toString(PART + 1000));
    assertThat(head.header("etag")).endsWith("-2\"");
    var bytes = http.get("/parts/gaps").bytes();
    assertThat(Arrays.copyOfRange(bytes, PART, PART + 1000)).isEqualTo(REST);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "|400 InvalidRequest",
        "<CompleteMultipartUpload/>|400 MalformedXML",
        "<Other/>|400 MalformedXML",
        "<CompleteMultipartUpload><Part/></CompleteMultipartUpload>|400 MalformedXML",
        "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber></Part></CompleteMultipartUpload>|400"
            + " MalformedXML",
        "<CompleteMultipartUpload><Part><PartNumber>x</PartNumber><ETag>a</ETag></Part></CompleteMultipartUpload>|400"
            + " MalformedXML",
        "<CompleteMultipartUpload><Part><PartNumber>0</PartNumber><ETag>a</ETag></Part></CompleteMultipartUpload>|400"
            + " InvalidArgument",
        "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>a</ETag><Odd/></Part></CompleteMultipartUpload>|400"
            + " MalformedXML",
        "<CompleteMultipartUpload>|400 MalformedXML"
      })
  void an_invalid_completion_document_is_refused(String xml, String outcome) {
    var upload = create("/parts/document");
    assertThat(http.post("/parts/document?uploadId=" + upload, xml == null ? "" : xml).outcome())
        .isEqualTo(outcome);
  }

  @Test
  void more_than_10000_parts_are_refused() {
    var upload = create("/parts/many");
    var lines = new ArrayList<String>();
    for (int number = 1; number <= 10_001; number++) {
      lines.add(line(Math.min(number, 10_000), "a"));
    }
    assertThat(complete("/parts/many", upload, lines).outcome()).isEqualTo("400 MalformedXML");
  }

  @Test
  void etags_may_come_without_quotes() {
    var upload = create("/parts/bare");
    var etag = etag("/parts/bare", upload, 1, REST).replace("\"", "");
    assertThat(complete("/parts/bare", upload, List.of(line(1, etag))).outcome()).isEqualTo("200");
  }

  @Test
  void a_retried_completion_returns_the_first_response() {
    var upload = create("/parts/repeat", "x-amz-checksum-algorithm: CRC32");
    var etag = etag("/parts/repeat", upload, 1, REST);
    var lines = List.of(line(1, etag, "<ChecksumCRC32>" + crc32(REST) + "</ChecksumCRC32>"));
    var first = complete("/parts/repeat", upload, lines);
    var second = complete("/parts/repeat", upload, lines);
    assertThat(first.outcome()).isEqualTo("200");
    assertThat(second.outcome()).isEqualTo("200");
    assertThat(second.text()).isEqualTo(first.text());
    assertThat(first.element("ChecksumType")).isEqualTo("COMPOSITE");
    assertThat(http.delete("/parts/repeat?uploadId=" + upload).outcome()).isEqualTo("204");
    assertThat(part("/parts/repeat", upload, 2, REST).outcome()).isEqualTo("404 NoSuchUpload");
  }

  @Test
  void a_completed_upload_creates_a_version() {
    var upload = create("/versions/made");
    var etag = etag("/versions/made", upload, 1, REST);
    var response = complete("/versions/made", upload, List.of(line(1, etag)));
    assertThat(response.header("x-amz-version-id"))
        .isNotEmpty()
        .isEqualTo(http.head("/versions/made").header("x-amz-version-id"));
    assertThat(
            complete("/versions/made", upload, List.of(line(1, etag))).header("x-amz-version-id"))
        .isEqualTo(response.header("x-amz-version-id"));
  }

  @Test
  void the_object_size_header_is_verified() {
    var upload = create("/parts/sized");
    var lines = List.of(line(1, etag("/parts/sized", upload, 1, REST)));
    for (var size : List.of("999", "1001", "-1", "x", "")) {
      assertThat(complete("/parts/sized", upload, lines, "x-amz-mp-object-size: " + size).outcome())
          .isEqualTo("400 InvalidRequest");
    }
    assertThat(complete("/parts/sized", upload, lines, "x-amz-mp-object-size: 1000").outcome())
        .isEqualTo("200");
  }

  @Test
  void a_composite_checksum_requires_checksums_of_all_parts() {
    var upload = create("/parts/composite", "x-amz-checksum-algorithm: CRC32");
    var etag = etag("/parts/composite", upload, 1, REST);
    var missing = complete("/parts/composite", upload, List.of(line(1, etag)));
    assertThat(missing.outcome()).isEqualTo("400 InvalidRequest");
    assertThat(missing.element("Message")).contains("It was missing for part 1");
    var wrong = line(1, etag, "<ChecksumCRC32>AAAAAA==</ChecksumCRC32>");
    assertThat(complete("/parts/composite", upload, List.of(wrong)).outcome())
        .isEqualTo("400 InvalidPart");
    var right = line(1, etag, "<ChecksumCRC32>" + crc32(REST) + "</ChecksumCRC32>");
    var done = complete("/parts/composite", upload, List.of(right));
    var expected = crc32(Base64.getDecoder().decode(crc32(REST))) + "-1";
    assertThat(done.element("ChecksumCRC32")).isEqualTo(expected);
    assertThat(done.element("ChecksumType")).isEqualTo("COMPOSITE");
    var head = http.head("/parts/composite", "x-amz-checksum-mode: ENABLED");
    assertThat(head.header("x-amz-checksum-crc32")).isEqualTo(expected);
    assertThat(head.header("x-amz-checksum-type")).isEqualTo("COMPOSITE");
  }

  @Test
  void a_full_object_checksum_covers_all_bytes() {
    var upload =
        create(
            "/parts/full", "x-amz-checksum-algorithm: CRC32", "x-amz-checksum-type: FULL_OBJECT");
    var lines =
        List.of(
            line(1, etag("/parts/full", upload, 1, FULL)),
            line(2, etag("/parts/full", upload, 2, REST)));
    var crc = new CRC32();
    crc.update(FULL);
    crc.update(REST);
    var whole = base64(crc.getValue());
    var wrong = complete("/parts/full", upload, lines, "x-amz-checksum-crc32: AAAAAA==");
    assertThat(wrong.outcome()).isEqualTo("400 BadDigest");
    var type =
        complete(
            "/parts/full",
            upload,
            lines,
            "x-amz-checksum-crc32: " + whole,
            "x-amz-checksum-type: COMPOSITE");
    assertThat(type.outcome()).isEqualTo("400 BadDigest");
    assertThat(http.head("/parts/full").status()).isEqualTo(404);
    var done =
        complete(
            "/parts/full",
            upload,
            lines,
            "x-amz-checksum-crc32: " + whole,
            "x-amz-checksum-type: FULL_OBJECT");
    assertThat(done.outcome()).isEqualTo("200");
    assertThat(done.element("ChecksumCRC32")).isEqualTo(whole);
    assertThat(done.element("ChecksumType")).isEqualTo("FULL_OBJECT");
    var head = http.head("/parts/full", "x-amz-checksum-mode: ENABLED");
    assertThat(head.header("x-amz-checksum-crc32")).isEqualTo(whole);
    assertThat(
            http.head("/parts/full", "x-amz-checksum-mode: ENABLED", "range: bytes=0-1")
                .headers()
                .has("x-amz-checksum-crc32"))
        .isFalse();
    assertThat(
            http.head("/parts/full?partNumber=2", "x-amz-checksum-mode: ENABLED")
                .header("x-amz-checksum-crc32"))
        .isEqualTo(crc32(REST));
  }

  @Test
  void without_a_requested_checksum_the_object_has_crc64nvme() {
    var upload = create("/parts/default");
    var lines =
        List.of(
            line(1, etag("/parts/default", upload, 1, FULL)),
            line(2, etag("/parts/default", upload, 2, REST)));
    var done = complete("/parts/default", upload, lines);
    assertThat(done.element("ChecksumType")).isEqualTo("FULL_OBJECT");
    var together = new byte[FULL.length + REST.length];
    System.arraycopy(FULL, 0, together, 0, FULL.length);
    System.arraycopy(REST, 0, together, FULL.length, REST.length);
    assertThat(done.element("ChecksumCRC64NVME"))
        .isEqualTo(http.send("PUT", "/parts/at-once", together).header("x-amz-checksum-crc64nvme"));
  }

  @Test
  void the_object_has_crc64nvme_if_its_parts_had_another_checksum() {
    var upload = create("/parts/mixed");
    var first =
        part("/parts/mixed", upload, 1, FULL, "x-amz-checksum-crc32: " + crc32(FULL))
            .header("etag");
    var lines = List.of(line(1, first), line(2, etag("/parts/mixed", upload, 2, REST)));
    var done = complete("/parts/mixed", upload, lines);
    assertThat(done.element("ChecksumCRC64NVME")).hasSize(12);
    assertThat(
            http.head("/parts/mixed", "x-amz-checksum-mode: ENABLED")
                .header("x-amz-checksum-crc64nvme"))
        .isEqualTo(done.element("ChecksumCRC64NVME"));
  }

  @Test
  void parts_are_listed_in_pages() {
    var upload = create("/parts/listed");
    for (int number : new int[] {3, 1, 20, 10}) {
      etag("/parts/listed", upload, number, REST);
    }
    var numbers = new ArrayList<String>();
    var marker = "";
    while (true) {
      var page =
          http.get(
              "/parts/listed?uploadId="
                  + upload
                  + "&max-parts=3"
                  + (marker.isEmpty() ? "" : "&part-number-marker=" + marker));
      for (var part : page.xml().all("Part")) {
        numbers.add(part.required("PartNumber"));
        assertThat(part.required("Size")).isEqualTo("1000");
        assertThat(part.required("ETag")).matches("\"[0-9a-f]{32}\"");
        assertThat(part.required("LastModified")).endsWith("Z");
      }
      assertThat(page.element("MaxParts")).isEqualTo("3");
      marker = page.element("NextPartNumberMarker");
      if (page.element("IsTruncated").equals("false")) {
        break;
      }
    }
    assertThat(numbers).containsExactly("1", "3", "10", "20");
  }

  @ParameterizedTest
  @CsvSource({
    "max-parts=0,200,0",
    "max-parts=1001,200,1000",
    "max-parts=-1,400,",
    "max-parts=x,400,",
    "part-number-marker=-1,400,",
    "part-number-marker=x,400,",
    "part-number-marker=20000,200,1000"
  })
  void page_sizes_of_list_parts_are_checked(String parameter, int status, String maxParts) {
    var upload = create("/parts/edges");
    etag("/parts/edges", upload, 1, REST);
    var response = http.get("/parts/edges?uploadId=" + upload + "&" + parameter);
    assertThat(response.status()).isEqualTo(status);
    if (status == 200) {
      assertThat(response.element("MaxParts")).isEqualTo(maxParts);
      assertThat(response.element("IsTruncated")).isEqualTo("false");
      assertThat(response.element("StorageClass")).isEqualTo("STANDARD");
      assertThat(response.xml().all("Owner").getFirst().required("ID"))
          .isEqualTo(TestStore.ROOT.value());
    } else {
      assertThat(response.code()).isEqualTo("InvalidArgument");
    }
  }

  @Test
  void uploads_are_listed_in_pages_by_key_and_id() {
    TestBuckets.make(http, "upload-pages");
    var expected = new ArrayList<String>();
    for (var key : List.of("a", "b/1", "b/2", "c%20+")) {
      for (int i = 0; i < 2; i++) {
        expected.add(
            PercentCoding.decodePath(key).orElseThrow() + " " + create("/upload-pages/" + key));
      }
    }
    var found = new ArrayList<String>();
    var markers = "";
    while (true) {
      var page = http.get("/upload-pages?uploads&max-uploads=3&encoding-type=url" + markers);
      for (var upload : page.xml().all("Upload")) {
        found.add(
            PercentCoding.decodePath(upload.required("Key")).orElseThrow()
                + " "
                + upload.required("UploadId"));
      }
      if (page.element("IsTruncated").equals("false")) {
        break;
      }
      markers =
          "&key-marker="
              + page.element("NextKeyMarker")
              + "&upload-id-marker="
              + page.element("NextUploadIdMarker");
    }
    assertThat(found).containsExactlyInAnyOrderElementsOf(expected).isSorted();

    var prefix = http.get("/upload-pages?uploads&prefix=b/");
    assertThat(prefix.xml().all("Upload")).hasSize(4);
    var rolled = http.get("/upload-pages?uploads&delimiter=/");
    assertThat(rolled.xml().all("Upload")).hasSize(4);
    assertThat(rolled.xml().all("CommonPrefixes"))
        .extracting((XmlElement each) -> each.required("Prefix"))
        .containsExactly("b/");
    var behind = http.get("/upload-pages?uploads&key-marker=a");
    assertThat(behind.xml().all("Upload")).hasSize(6);
    var ignored = http.get("/upload-pages?uploads&upload-id-marker=" + NOBODY);
    assertThat(ignored.xml().all("Upload")).hasSize(8);
  }

  @ParameterizedTest
  @CsvSource({
    "max-uploads=x,400 InvalidArgument",
    "max-uploads=-1,400 InvalidArgument",
    "encoding-type=morse,400 InvalidArgument",
    "key-marker=a&upload-id-marker=nonsense,400 InvalidArgument",
    "max-uploads=0,200",
    "max-uploads=5000,200"
  })
  void parameters_of_list_multipart_uploads_are_checked(String parameters, String outcome) {
    var response = http.get("/uploads?uploads&" + parameters);
    assertThat(response.outcome()).isEqualTo(outcome);
    if (outcome.equals("200")) {
      assertThat(response.element("IsTruncated")).isEqualTo("false");
    }
  }

  @Test
  void an_aborted_upload_does_not_exist() {
    var upload = create("/uploads/aborted");
    etag("/uploads/aborted", upload, 1, REST);
    assertThat(http.delete("/uploads/aborted?uploadId=" + upload).status()).isEqualTo(204);
    var again = http.get("/uploads/aborted?uploadId=" + upload);
    assertThat(again.outcome()).isEqualTo("404 NoSuchUpload");
    assertThat(again.element("UploadId")).isEqualTo(upload);
    assertThat(http.get("/uploads?uploads&prefix=aborted").xml().all("Upload")).isEmpty();
    assertThat(http.head("/uploads/aborted").status()).isEqualTo(404);
  }

  @Test
  void uploads_of_one_key_are_independent() {
    var one = create("/parts/both");
    var other = create("/parts/both");
    var etag = etag("/parts/both", one, 1, REST);
    etag("/parts/both", other, 1, FULL);
    assertThat(http.delete("/parts/both?uploadId=" + other).status()).isEqualTo(204);
    assertThat(complete("/parts/both", one, List.of(line(1, etag))).outcome()).isEqualTo("200");
    assertThat(http.get("/parts/both").bytes()).isEqualTo(REST);
  }

  @Test
  void an_upload_started_before_versioning_creates_a_version() {
    TestBuckets.make(http, "begun-before");
    var upload = create("/begun-before/k");
    var etag = etag("/begun-before/k", upload, 1, REST);
    TestBuckets.setVersioning(store, "begun-before", Versioning.ENABLED);
    assertThat(
            complete("/begun-before/k", upload, List.of(line(1, etag))).header("x-amz-version-id"))
        .isNotEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "a,false,nothing,accept: *,200,part",
    "b,true,nothing,accept: *,200,part",
    "c,false,put,accept: *,412 PreconditionFailed,rival",
    "d,true,put,accept: *,412 PreconditionFailed,rival",
    "e,true,put,if-match: *,412 PreconditionFailed,rival",
    "f,true,nothing,if-none-match: *,412 PreconditionFailed,old",
    "g,true,delete,accept: *,404 NoSuchKey,NoSuchKey"
  })
  void a_condition_at_the_start_is_enforced_at_the_end(
      String key, boolean exists, String meanwhile, String atEnd, String outcome, String content) {
    var target = "/parts/condition-" + key;
    var upload =
        create(
            target,
            exists ? "if-match: " + http.put(target, "old").header("etag") : "if-none-match: *");
    switch (meanwhile) {
      case "put" -> http.put(target, "rival");
      case "delete" -> http.delete(target);
      default -> {}
    }
    assertThat(TestBuckets.complete(http, target, upload, atEnd).outcome()).isEqualTo(outcome);
    assertThat(http.get(target).text()).contains(content);
  }

  @Test
  void a_false_condition_starts_no_upload() {
    for (var condition : List.of("if-none-match: *", "if-match: " + NOBODY)) {
      assertThat(http.post("/parts/source?uploads", "", condition).status()).isEqualTo(412);
    }
  }

  @Test
  void policies_see_the_condition_at_the_start() {
    TestBuckets.make(http, "write-once");
    var policy =
        """
        {"Version": "2012-10-17", "Statement": [
         {"Effect": "Allow", "Action": "s3:PutObject", "Principal": {"AWS": "%s"},
          "Resource": "arn:aws:s3:::write-once/*"},
         {"Effect": "Deny", "Action": "s3:PutObject", "Principal": "*",
          "Resource": "arn:aws:s3:::write-once/*", "Condition": {
           "Null": {"s3:if-none-match": "true"}, "Bool": {"s3:ObjectCreationOperation": "true"}}}]}
        """
            .formatted(TestStore.OTHER.value());
    assertThat(http.put("/write-once?policy", policy).status()).isEqualTo(204);
    var target = "/write-once/k";
    assertThat(TestBuckets.complete(http, target, create(target)).status()).isEqualTo(403);
    assertThat(TestBuckets.complete(http, target, create(target, "if-none-match: *")).status())
        .isEqualTo(200);
    var writer = SignedHttp.other(store);
    assertThat(writer.post(target + "?uploads", "").status()).isEqualTo(200);
    assertThat(writer.post(target + "?uploads", "", "if-match: " + NOBODY).status())
        .as("a guess of the content by a caller who may not read")
        .isEqualTo(403);
  }
}
