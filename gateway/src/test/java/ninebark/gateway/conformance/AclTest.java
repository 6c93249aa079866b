package ninebark.gateway.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import ninebark.gateway.TestStore;
import ninebark.gateway.protocol.request.S3Operation;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import software.amazon.awssdk.services.s3.model.BucketCannedACL;
import software.amazon.awssdk.services.s3.model.Permission;

/** ACLs grant access where Object Ownership allows them. */
@Covers({
  S3Operation.GET_BUCKET_ACL,
  S3Operation.PUT_BUCKET_ACL,
  S3Operation.GET_OBJECT_ACL,
  S3Operation.PUT_OBJECT_ACL,
  S3Operation.GET_BUCKET_OWNERSHIP_CONTROLS,
  S3Operation.PUT_BUCKET_OWNERSHIP_CONTROLS
})
class AclTest {
  private static TestStore store;
  private static SignedHttp http;

  @BeforeAll
  static void open() {
    store = TestStore.start();
    http = SignedHttp.root(store);
    assertThat(http.put("/enforced", "").status()).isEqualTo(200);
    var _ = aclBucket("writer", "ObjectWriter");
    var _ = aclBucket("preferred", "BucketOwnerPreferred");
  }

  @AfterAll
  static void close() {
    store.close();
  }

  private static String document(String owner, String grants) {
    return "<AccessControlPolicy><Owner><ID>"
        + owner
        + "</ID></Owner><AccessControlList>"
        + grants
        + "</AccessControlList></AccessControlPolicy>";
  }

  private static String grant(String id, String permission) {
    return "<Grant><Grantee xmlns:xsi=\"http://www.w3.org/2001/XMLSchema-instance\""
        + " xsi:type=\"CanonicalUser\"><ID>"
        + id
        + "</ID></Grantee><Permission>"
        + permission
        + "</Permission></Grant>";
  }

  @Test
  void a_bucket_with_disabled_acls_returns_the_default_acl() {
    var response = http.get("/enforced?acl");
    assertThat(response.status()).isEqualTo(200);
    var grants = response.xml().child("AccessControlList").orElseThrow().all("Grant");
    assertThat(grants).hasSize(1);
    assertThat(grants.getFirst().required("Permission")).isEqualTo("FULL_CONTROL");
    assertThat(grants.getFirst().child("Grantee").orElseThrow().type()).contains("CanonicalUser");
    assertThat(grants.getFirst().child("Grantee").orElseThrow().required("ID"))
        .isEqualTo(TestStore.ROOT.value());
    assertThat(response.xml().child("Owner").orElseThrow().required("DisplayName"))
        .isEqualTo("root");
  }

  @ParameterizedTest
  @CsvSource({"private", "public-read", "bucket-owner-full-control"})
  void put_bucket_acl_fails_if_acls_are_disabled(String canned) {
    var response = http.put("/enforced?acl", "", "x-amz-acl: " + canned);
    assertThat(response.outcome()).isEqualTo("400 AccessControlListNotSupported");
    assertThat(response.element("Message")).isEqualTo("The bucket does not allow ACLs");
  }

  private static final String GROUPS = "http://acs.amazonaws.com/groups/";
  private static final String OWNER_GRANT = TestStore.ROOT + " FULL_CONTROL";

  /** Returns the grants of a bucket or object as "grantee permission". */
  private static List<String> grantsOf(String target) {
    var response = http.get(target + "?acl");
    assertThat(response.status()).isEqualTo(200);
    return response.xml().child("AccessControlList").orElseThrow().all("Grant").stream()
        .map(grant -> {
          var grantee = grant.child("Grantee").orElseThrow();
          return grantee.optional("ID").orElseGet(() -> grantee.required("URI"))
              + " "
              + grant.required("Permission");
        })
        .toList();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "x-amz-acl: private|",
        "x-amz-acl: bucket-owner-full-control|",
        "x-amz-acl: public-read|global/AllUsers READ",
        "x-amz-acl: public-read-write|global/AllUsers READ,global/AllUsers WRITE",
        "x-amz-acl: authenticated-read|global/AuthenticatedUsers READ"
      })
  void a_canned_acl_is_stored_as_grants(String line, String grants) {
    var expected = new ArrayList<>(List.of(OWNER_GRANT));
    if (grants != null) {
      Stream.of(grants.split(",", -1)).map(GROUPS::concat).forEach(expected::add);
    }
    assertThat(http.put("/writer/o", "x").status()).isEqualTo(200);
    for (var target : new String[] {"/writer", "/writer/o"}) {
      assertThat(http.put(target + "?acl", "", line).outcome()).as(target).isEqualTo("200");
      assertThat(grantsOf(target)).isEqualTo(expected);
      assertThat(http.put(target + "?acl", "", "x-amz-acl: private").status()).isEqualTo(200);
      assertThat(grantsOf(target)).containsExactly(OWNER_GRANT);
    }
    assertThat(http.put("/writer/new", "x", line).status()).isEqualTo(200);
    assertThat(grantsOf("/writer/new")).isEqualTo(expected);
    assertThat(http.put("/writer/copy", "", "x-amz-copy-source: /writer/o", line).status())
        .isEqualTo(200);
    assertThat(grantsOf("/writer/copy")).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "x-amz-acl: everything|400 InvalidArgument",
        "x-amz-acl: aws-exec-read|501 NotImplemented",
        "x-amz-grant-read: id=0123|400 InvalidArgument",
        "x-amz-grant-read: uri=http://acs.amazonaws.com/groups/global/Friends|400 InvalidArgument",
        "x-amz-grant-read: emailAddress=a@example.com|400 UnresolvableGrantByEmailAddress",
        "x-amz-grant-read: someone|400 InvalidArgument"
      })
  void an_acl_with_unknown_grantees_is_refused(String line, String outcome) {
    assertThat(http.put("/writer?acl", "", line).outcome()).isEqualTo(outcome);
    assertThat(http.put("/writer/refused", "x", line).outcome()).isEqualTo(outcome);
    assertThat(http.head("/writer/refused").status()).isEqualTo(404);
  }

  @Test
  void a_public_object_is_readable_by_everybody() {
    var anonymous = SignedHttp.anonymous(store);
    assertThat(http.put("/writer/open", "x", "x-amz-acl: public-read").status()).isEqualTo(200);
    assertThat(http.put("/writer/closed", "x").status()).isEqualTo(200);
    assertThat(anonymous.get("/writer/open").text()).isEqualTo("x");
    assertThat(anonymous.head("/writer/open").status()).isEqualTo(200);
    assertThat(anonymous.get("/writer/closed").outcome()).isEqualTo("403 AccessDenied");
    assertThat(anonymous.get("/writer/missing").outcome()).isEqualTo("403 AccessDenied");
    assertThat(anonymous.get("/writer/open?acl").outcome()).isEqualTo("403 AccessDenied");
    assertThat(anonymous.delete("/writer/open").outcome()).isEqualTo("403 AccessDenied");
    assertThat(anonymous.get("/writer").outcome()).isEqualTo("403 AccessDenied");
    assertThat(http.put("/writer/open", "private again").status()).isEqualTo(200);
    assertThat(anonymous.get("/writer/open").outcome()).isEqualTo("403 AccessDenied");
  }

  @Test
  void a_public_bucket_can_be_listed_but_its_objects_stay_private() {
    var bucket = aclBucket("listed", "ObjectWriter");
    var anonymous = SignedHttp.anonymous(store);
    assertThat(http.put(bucket + "/o", "x").status()).isEqualTo(200);
    assertThat(http.put(bucket + "?acl", "", "x-amz-acl: public-read").status()).isEqualTo(200);
    assertThat(anonymous.get(bucket + "?list-type=2").text()).contains("<Key>o</Key>");
    assertThat(anonymous.get(bucket + "/o").outcome()).isEqualTo("403 AccessDenied");
    assertThat(anonymous.get(bucket + "/missing").outcome()).isEqualTo("404 NoSuchKey");
    assertThat(anonymous.put(bucket + "/new", "x").outcome()).isEqualTo("403 AccessDenied");
  }

  private static String aclBucket(String name, String ownership) {
    assertThat(http.put("/" + name, "", "x-amz-object-ownership: " + ownership).status())
        .isEqualTo(200);
    assertThat(http.delete("/" + name + "?publicAccessBlock").status()).isEqualTo(204);
    return "/" + name;
  }

  @Test
  void the_writer_of_an_object_decides_who_reads_it() {
    var bucket = aclBucket("shared", "ObjectWriter");
    var other = SignedHttp.other(store);
    assertThat(http.put(bucket + "?acl", "", "x-amz-grant-write: id=" + TestStore.OTHER).status())
        .isEqualTo(200);
    assertThat(http.put(bucket + "/mine", "x").status()).isEqualTo(200);
    assertThat(other.put(bucket + "/o", "x").status()).isEqualTo(200);
    assertThat(other.get(bucket + "/o").status()).isEqualTo(200);
    assertThat(other.get(bucket + "/mine").outcome()).isEqualTo("403 AccessDenied");
    assertThat(other.delete(bucket + "/mine").outcome()).isEqualTo("403 AccessDenied");
    assertThat(other.get(bucket).outcome()).isEqualTo("403 AccessDenied");
    assertThat(http.get(bucket + "/o").outcome()).isEqualTo("403 AccessDenied");
    assertThat(http.put(bucket + "/copy", "", "x-amz-copy-source: " + bucket + "/o").outcome())
        .isEqualTo("403 AccessDenied");
    assertThat(other.put(bucket + "/o?acl", "", "x-amz-acl: bucket-owner-read").status())
        .isEqualTo(200);
    assertThat(http.get(bucket + "/o").status()).isEqualTo(200);
    assertThat(http.put(bucket + "/o?acl", "", "x-amz-acl: private").outcome())
        .isEqualTo("403 AccessDenied");
    assertThat(http.delete(bucket + "/o").status()).isEqualTo(204);
  }

  @Test
  void a_grant_to_authenticated_users_excludes_anonymous_requests() {
    assertThat(http.put("/writer/members", "x", "x-amz-acl: authenticated-read").status())
        .isEqualTo(200);
    assertThat(SignedHttp.other(store).get("/writer/members").status()).isEqualTo(200);
    assertThat(SignedHttp.anonymous(store).get("/writer/members").outcome())
        .isEqualTo("403 AccessDenied");
  }

  @Test
  void a_public_access_block_ignores_and_refuses_public_acls() {
    var bucket = aclBucket("later-blocked", "ObjectWriter");
    var anonymous = SignedHttp.anonymous(store);
    assertThat(http.put(bucket + "/o", "x", "x-amz-acl: public-read").status()).isEqualTo(200);
    assertThat(anonymous.get(bucket + "/o").status()).isEqualTo(200);
    for (var setting : new String[] {"IgnorePublicAcls", "BlockPublicAcls"}) {
      var document =
          "<PublicAccessBlockConfiguration><%1$s>true</%1$s></PublicAccessBlockConfiguration>"
              .formatted(setting);
      assertThat(http.put(bucket + "?publicAccessBlock", document).status()).isEqualTo(200);
      boolean ignores = setting.equals("IgnorePublicAcls");
      assertThat(anonymous.get(bucket + "/o").status()).isEqualTo(ignores ? 403 : 200);
      assertThat(http.put(bucket + "/o?acl", "", "x-amz-acl: public-read").status())
          .isEqualTo(ignores ? 200 : 403);
      assertThat(http.put(bucket + "/p", "x", "x-amz-acl: public-read").status())
          .isEqualTo(ignores ? 200 : 403);
    }
  }

  @Test
  void disabling_acls_takes_their_grants_away() {
    var bucket = aclBucket("disabled-later", "ObjectWriter");
    var anonymous = SignedHttp.anonymous(store);
    assertThat(http.put(bucket + "/o", "x", "x-amz-acl: public-read").status()).isEqualTo(200);
    assertThat(http.put(bucket + "?acl", "", "x-amz-acl: public-read").status()).isEqualTo(200);
    var enforced =
        "<OwnershipControls><Rule><ObjectOwnership>BucketOwnerEnforced</ObjectOwnership></Rule>"
            + "</OwnershipControls>";
    assertThat(http.put(bucket + "?ownershipControls", enforced).outcome())
        .isEqualTo("400 InvalidBucketAclWithObjectOwnership");
    assertThat(http.put(bucket + "?acl", "", "x-amz-acl: private").status()).isEqualTo(200);
    assertThat(http.put(bucket + "?ownershipControls", enforced).status()).isEqualTo(200);
    assertThat(anonymous.get(bucket + "/o").outcome()).isEqualTo("403 AccessDenied");
    assertThat(grantsOf(bucket + "/o")).containsExactly(OWNER_GRANT);
  }

  @Test
  void a_document_replaces_all_grants() {
    var own = grant(TestStore.ROOT.value(), "FULL_CONTROL");
    var more = document(TestStore.ROOT.value(), own + grant(TestStore.OTHER.value(), "READ"));
    assertThat(http.put("/preferred?acl", more).status()).isEqualTo(200);
    assertThat(grantsOf("/preferred")).containsExactly(OWNER_GRANT, TestStore.OTHER + " READ");
    assertThat(SignedHttp.other(store).get("/preferred").status()).isEqualTo(200);
    // Clients can put the returned document back.
    assertThat(http.put("/preferred?acl", http.get("/preferred?acl").text()).status())
        .isEqualTo(200);
    assertThat(http.put("/preferred?acl", document(TestStore.ROOT.value(), own)).status())
        .isEqualTo(200);
    assertThat(SignedHttp.other(store).get("/preferred").outcome()).isEqualTo("403 AccessDenied");
  }

  @Test
  void the_sdk_parses_acls() {
    try (var s3 = store.sdk()) {
      s3.putBucketAcl(put -> put.bucket("writer").acl(BucketCannedACL.PRIVATE));
      var read = s3.getBucketAcl(get -> get.bucket("writer"));
      assertThat(read.owner().id()).isEqualTo(TestStore.ROOT.value());
      assertThat(read.grants()).hasSize(1);
      assertThat(read.grants().getFirst().permission()).isEqualTo(Permission.FULL_CONTROL);
    }
  }

  @Test
  void an_empty_or_ambiguous_acl_is_refused() {
    var nothing = http.put("/writer?acl", "");
    assertThat(nothing.outcome()).isEqualTo("400 MissingSecurityHeader");
    assertThat(nothing.element("MissingHeaderName")).isEqualTo("x-amz-acl");
    assertThat(
            http.put("/writer?acl", document(TestStore.ROOT.value(), ""), "x-amz-acl: private")
                .outcome())
        .isEqualTo("400 UnexpectedContent");
    assertThat(
            http.put(
                    "/writer?acl",
                    "",
                    "x-amz-acl: private",
                    "x-amz-grant-read: id=" + TestStore.ROOT)
                .outcome())
        .isEqualTo("400 InvalidRequest");
  }

  @Test
  void a_malformed_document_is_refused() {
    assertThat(http.put("/writer?acl", "<AccessControlPolicy/>").outcome())
        .isEqualTo("400 MalformedACLError");
    assertThat(
            http.put(
                    "/writer?acl",
                    document(TestStore.ROOT.value(), grant(TestStore.ROOT.value(), "EVERYTHING")))
                .outcome())
        .isEqualTo("400 MalformedACLError");
    assertThat(http.put("/writer?acl", document(TestStore.OTHER.value(), "")).outcome())
        .isEqualTo("403 AccessDenied");
  }

  @ParameterizedTest
  @CsvSource({
    "x-amz-acl: private,200",
    "x-amz-acl: bucket-owner-full-control,200",
    "x-amz-acl: public-read,400 AccessControlListNotSupported",
    "x-amz-acl: authenticated-read,400 AccessControlListNotSupported",
    "x-amz-acl: gibberish,400 InvalidArgument",
    "x-amz-grant-full-control:"
        + " id=aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa,200",
    "x-amz-grant-read: id=bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb,400"
        + " AccessControlListNotSupported"
  })
  void with_disabled_acls_a_write_accepts_only_the_default_acl(String line, String outcome) {
    assertThat(http.put("/enforced/a", "x", line).outcome()).isEqualTo(outcome);
    assertThat(http.post("/enforced/b?uploads", "", line).outcome()).isEqualTo(outcome);
    assertThat(http.put("/writer/source", "x").status()).isEqualTo(200);
    assertThat(http.put("/enforced/c", "", "x-amz-copy-source: /writer/source", line).outcome())
        .isEqualTo(outcome);
  }

  private static int grants(String target) {
    var response = http.get(target + "?acl");
    assertThat(response.status()).isEqualTo(200);
    return response.xml().child("AccessControlList").orElseThrow().all("Grant").size();
  }

  @Test
  void with_disabled_acls_an_object_has_the_default_acl() {
    assertThat(http.put("/enforced/o", "x").status()).isEqualTo(200);
    assertThat(grants("/enforced/o")).isEqualTo(1);
    assertThat(http.put("/enforced/o?acl", "", "x-amz-acl: private").outcome())
        .isEqualTo("400 AccessControlListNotSupported");
  }

  @Test
  void the_acl_of_a_missing_object_is_not_found() {
    assertThat(http.get("/writer/none?acl").outcome()).isEqualTo("404 NoSuchKey");
    assertThat(http.put("/writer/none?acl", "", "x-amz-acl: private").outcome())
        .isEqualTo("404 NoSuchKey");
    assertThat(http.get("/writer/none?acl&versionId=x").outcome()).isEqualTo("400 InvalidArgument");
  }

  @Test
  void object_ownership_determines_the_owner_of_objects() {
    for (var bucket : new String[] {"writer", "preferred", "enforced"}) {
      var policy =
          "{\"Statement\":{\"Effect\":\"Allow\",\"Principal\":{\"AWS\":\""
              + TestStore.OTHER
              + "\"},\"Action\":[\"s3:PutObject\",\"s3:PutObjectAcl\"],\"Resource\":\"arn:aws:s3:::"
              + bucket
              + "/others/*\"}}";
      assertThat(http.put("/" + bucket + "?policy", policy).status()).isEqualTo(204);
    }
    var other = SignedHttp.other(store);
    var given = "x-amz-acl: bucket-owner-full-control";
    assertThat(other.put("/writer/others/a", "x").status()).isEqualTo(200);
    assertThat(other.put("/writer/others/b", "x", given).status()).isEqualTo(200);
    assertThat(other.put("/preferred/others/a", "x").status()).isEqualTo(200);
    assertThat(other.put("/preferred/others/b", "x", given).status()).isEqualTo(200);
    assertThat(other.put("/enforced/others/a", "x").status()).isEqualTo(200);
    assertThat(owner("/writer", "others/a")).isEqualTo(TestStore.OTHER.value());
    assertThat(owner("/writer", "others/b")).isEqualTo(TestStore.OTHER.value());
    assertThat(other.get("/writer/others/b?acl").text()).contains(TestStore.ROOT.value());
    assertThat(owner("/preferred", "others/a")).isEqualTo(TestStore.OTHER.value());
    assertThat(owner("/preferred", "others/b")).isEqualTo(TestStore.ROOT.value());
    assertThat(owner("/enforced", "others/a")).isEqualTo(TestStore.ROOT.value());
  }

  private static String owner(String bucket, String key) {
    return http.get(bucket + "?list-type=2&fetch-owner=true&prefix=" + key)
        .xml()
        .child("Contents")
        .orElseThrow()
        .child("Owner")
        .orElseThrow()
        .required("ID");
  }

  @Test
  void an_acl_header_requires_the_permission_put_object_acl() {
    var policy =
        "{\"Statement\":{\"Effect\":\"Allow\",\"Principal\":\"*\",\"Action\":\"s3:PutObject\","
            + "\"Resource\":\"arn:aws:s3:::writer2/*\"}}";
    assertThat(http.put("/writer2", "", "x-amz-object-ownership: ObjectWriter").status())
        .isEqualTo(200);
    assertThat(http.delete("/writer2?publicAccessBlock").status()).isEqualTo(204);
    assertThat(http.put("/writer2?policy", policy).status()).isEqualTo(204);
    var anonymous = SignedHttp.anonymous(store);
    assertThat(anonymous.put("/writer2/a", "x").status()).isEqualTo(200);
    assertThat(anonymous.put("/writer2/a", "x", "x-amz-acl: public-read").outcome())
        .isEqualTo("403 AccessDenied");
    // With the setting ObjectWriter, S3 assigns anonymous objects to the anonymous account.
    assertThat(owner("/writer2", "a")).isEqualTo("65a011a29cdf8ec533ec3d1ccaae921c");
  }

  @Test
  void a_grantee_cannot_undo_its_removal_by_a_request_that_it_has_held_open() throws IOException {
    var bucket = aclBucket("held", "ObjectWriter");
    assertThat(http.put(bucket + "/o", "x").status()).isEqualTo(200);
    var shared = document(TestStore.ROOT.value(), grant(TestStore.OTHER.value(), "FULL_CONTROL"));
    for (var target : List.of(bucket, bucket + "/o")) {
      assertThat(http.put(target + "?acl", shared).status()).isEqualTo(200);
      var held =
          SignedHttp.other(store)
              .putSlowly(
                  target + "?acl",
                  shared,
                  "content-type: text/xml",
                  () -> http.put(target + "?acl", "", "x-amz-acl: private"));
      assertThat(held.outcome()).as(target).isEqualTo("403 AccessDenied");
      assertThat(grantsOf(target)).containsExactly(OWNER_GRANT);
    }
  }
}
