package ninebark.gateway.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicInteger;
import ninebark.gateway.TestStore;
import ninebark.gateway.protocol.request.S3Operation;
import ninebark.storagenode.fixture.Changed;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** CreateBucket: regions, tags, ownership and ACLs. */
@Covers({S3Operation.CREATE_BUCKET, S3Operation.GET_BUCKET_LOCATION})
@Tag("split")
class CreateBucketTest {
  private static final AtomicInteger SERIAL = new AtomicInteger();
  private static TestStore store;
  private static TestStore legacy;
  private static TestStore frankfurt;

  @BeforeAll
  static void open() {
    store = TestStore.start();
    legacy = TestStore.start(config -> Changed.with(config, "legacyBucketDefaults", true));
    frankfurt =
        TestStore.start(config ->
            Changed.with(
                config,
                "limits",
                Changed.with(
                    Changed.with(config.limits(), "region", "eu-central-1"), "anyRegion", false)));
  }

  @AfterAll
  static void close() {
    store.close();
    legacy.close();
    frankfurt.close();
  }

  private static String fresh() {
    return "/made-" + SERIAL.incrementAndGet();
  }

  private static String inside(String children) {
    return "<CreateBucketConfiguration xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\">"
        + children
        + "</CreateBucketConfiguration>";
  }

  @Test
  void creating_an_existing_own_bucket_succeeds_in_us_east_1() {
    var bucket = fresh();
    var http = SignedHttp.root(store);
    for (int i = 0; i < 2; i++) {
      var response = http.put(bucket, "");
      assertThat(response.status()).isEqualTo(200);
      assertThat(response.header("location")).isEqualTo(bucket);
    }
    assertThat(SignedHttp.other(store).put(bucket, "").outcome())
        .isEqualTo("409 BucketAlreadyExists");
  }

  @Test
  void creating_an_existing_own_bucket_fails_in_other_regions() {
    var bucket = fresh();
    var http = SignedHttp.root(store);
    var body = inside("<LocationConstraint>eu-west-1</LocationConstraint>");
    assertThat(http.put(bucket, body).status()).isEqualTo(200);
    assertThat(http.put(bucket, body).outcome()).isEqualTo("409 BucketAlreadyOwnedByYou");
    assertThat(http.put(bucket, "").outcome()).isEqualTo("409 BucketAlreadyOwnedByYou");
  }

  @ParameterizedTest
  @CsvSource({
    "us-east-1,''",
    "'',''",
    "eu-central-1,eu-central-1",
    "EU,eu-west-1",
    "my-own-place,my-own-place"
  })
  void the_location_constraint_sets_the_region(String constraint, String region) {
    var bucket = fresh();
    var http = SignedHttp.root(store);
    assertThat(
            http.put(bucket, inside("<LocationConstraint>" + constraint + "</LocationConstraint>"))
                .status())
        .isEqualTo(200);
    assertThat(http.get(bucket + "?location").xml().text()).isEqualTo(region);
    assertThat(http.head(bucket).header("x-amz-bucket-region"))
        .isEqualTo(region.isEmpty() ? "us-east-1" : region);
  }

  @Test
  void without_a_body_the_region_is_the_configured_one() {
    var bucket = fresh();
    assertThat(SignedHttp.root(store).put(bucket, "").status()).isEqualTo(200);
    assertThat(SignedHttp.root(store).get(bucket + "?location").xml().text()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "<LocationConstraint>no region!</LocationConstraint>|400 InvalidLocationConstraint",
        "<LocationConstraint><A/></LocationConstraint>|400 MalformedXML",
        "<LocationConstraint>a</LocationConstraint><LocationConstraint>b</LocationConstraint>|400"
            + " MalformedXML",
        "<Place>here</Place>|400 MalformedXML",
        "<Location><Type>AvailabilityZone</Type></Location>|501 NotImplemented",
        "<Bucket><Type>Directory</Type></Bucket>|501 NotImplemented"
      })
  void unsupported_elements_are_refused(String children, String outcome) {
    var bucket = fresh();
    assertThat(SignedHttp.root(store).put(bucket, inside(children)).outcome()).isEqualTo(outcome);
    assertThat(SignedHttp.root(store).head(bucket).status()).isEqualTo(404);
  }

  @Test
  void other_regions_are_refused_unless_allowed() {
    var http = new Region("eu-central-1").http();
    assertThat(http.put(fresh(), "").outcome()).isEqualTo("400 IllegalLocationConstraintException");
    assertThat(
            http.put(fresh(), inside("<LocationConstraint>eu-west-1</LocationConstraint>"))
                .outcome())
        .isEqualTo("400 IllegalLocationConstraintException");
    var bucket = fresh();
    var body = inside("<LocationConstraint>eu-central-1</LocationConstraint>");
    assertThat(http.put(bucket, body).status()).isEqualTo(200);
    assertThat(http.put(bucket, body).outcome()).isEqualTo("409 BucketAlreadyOwnedByYou");
    assertThat(http.get(bucket + "?location").xml().text()).isEqualTo("eu-central-1");
  }

  /** Signatures must name the configured region. */
  private record Region(String name) {
    SignedHttp http() {
      return SignedHttp.as(frankfurt, TestStore.ACCESS_KEY, TestStore.SECRET_KEY, name);
    }
  }

  @Test
  void tags_in_the_body_are_stored() {
    var bucket = fresh();
    var http = SignedHttp.root(store);
    assertThat(
            http.put(
                    bucket, inside("<Tags><Tag><Key>team</Key><Value>storage</Value></Tag></Tags>"))
                .status())
        .isEqualTo(200);
    assertThat(http.get(bucket + "?tagging").text())
        .contains("<Tag><Key>team</Key><Value>storage</Value></Tag>");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "<Tags><Tag><Key>a</Key></Tag></Tags>|400 MalformedXML",
        "<Tags><Tag><Key>aws:a</Key><Value/></Tag></Tags>|400 InvalidTag",
        "<Tags><Tag><Key>a</Key><Value/></Tag><Tag><Key>a</Key><Value/></Tag></Tags>|400 InvalidTag"
      })
  void invalid_tags_create_no_bucket(String children, String outcome) {
    var bucket = fresh();
    assertThat(SignedHttp.root(store).put(bucket, inside(children)).outcome()).isEqualTo(outcome);
    assertThat(SignedHttp.root(store).head(bucket).status()).isEqualTo(404);
  }

  private static final String OWNERSHIP = "x-amz-object-ownership: ";

  @ParameterizedTest
  @CsvSource({"BucketOwnerEnforced", "BucketOwnerPreferred", "ObjectWriter"})
  void the_ownership_header_is_stored(String ownership) {
    for (var each : new TestStore[] {store, legacy}) {
      var bucket = fresh();
      var http = SignedHttp.root(each);
      assertThat(http.put(bucket, "", OWNERSHIP + ownership).status()).isEqualTo(200);
      assertThat(http.get(bucket + "?ownershipControls").text()).contains(ownership);
    }
  }

  @Test
  void an_invalid_ownership_header_is_refused() {
    var response = SignedHttp.root(store).put(fresh(), "", OWNERSHIP + "Nobody");
    assertThat(response.outcome()).isEqualTo("400 InvalidArgument");
    assertThat(response.element("ArgumentName")).isEqualTo("x-amz-object-ownership");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "x-amz-acl: private||200",
        "x-amz-acl: bucket-owner-full-control||200",
        "x-amz-acl: public-read||400 InvalidBucketAclWithObjectOwnership",
        "x-amz-acl: public-read|BucketOwnerEnforced|400 InvalidBucketAclWithObjectOwnership",
        "x-amz-acl: log-delivery-write||400 InvalidBucketAclWithObjectOwnership",
        "x-amz-acl: public-read|ObjectWriter|400 InvalidBucketAclWithBlockPublicAccessError",
        "x-amz-acl: log-delivery-write|ObjectWriter|200",
        "x-amz-acl: nonsense|ObjectWriter|400 InvalidArgument",
        "x-amz-grant-full-control:"
            + " id=aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa||200",
        "x-amz-grant-read: id=bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb||400"
            + " InvalidBucketAclWithObjectOwnership",
        "x-amz-grant-read:"
            + " id=bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb|BucketOwnerPreferred|200"
      })
  void an_acl_must_match_the_object_ownership(String acl, String ownership, String outcome) {
    var bucket = fresh();
    var http = SignedHttp.root(store);
    var response =
        ownership == null
            ? http.put(bucket, "", acl)
            : http.put(bucket, "", acl, OWNERSHIP + ownership);
    assertThat(response.outcome()).isEqualTo(outcome);
    assertThat(http.head(bucket).status()).isEqualTo(outcome.equals("200") ? 200 : 404);
  }

  @Test
  void legacy_buckets_have_acls_and_no_public_access_block() {
    var bucket = fresh();
    var http = SignedHttp.root(legacy);
    assertThat(http.put(bucket, "", "x-amz-acl: public-read").status()).isEqualTo(200);
    assertThat(SignedHttp.anonymous(legacy).get(bucket).status()).isEqualTo(200);
    assertThat(http.get(bucket + "?ownershipControls").outcome())
        .isEqualTo("404 OwnershipControlsNotFoundError");
    assertThat(http.get(bucket + "?publicAccessBlock").outcome())
        .isEqualTo("404 NoSuchPublicAccessBlockConfiguration");
    assertThat(http.put(bucket + "?acl", "", "x-amz-acl: private").status()).isEqualTo(200);
  }

  @Test
  void a_new_bucket_does_not_inherit_settings_of_a_deleted_one() {
    var bucket = fresh();
    var http = SignedHttp.root(store);
    assertThat(
            http.put(bucket, inside("<Tags><Tag><Key>a</Key><Value>b</Value></Tag></Tags>"))
                .status())
        .isEqualTo(200);
    assertThat(http.delete(bucket + "?publicAccessBlock").status()).isEqualTo(204);
    assertThat(http.delete(bucket).status()).isEqualTo(204);
    assertThat(http.put(bucket, "").status()).isEqualTo(200);
    assertThat(http.get(bucket + "?tagging").outcome()).isEqualTo("404 NoSuchTagSet");
    assertThat(http.get(bucket + "?publicAccessBlock").status()).isEqualTo(200);
  }
}
