package ninebark.gateway.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import ninebark.gateway.TestStore;
import ninebark.gateway.protocol.request.S3Operation;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.ExpirationStatus;
import software.amazon.awssdk.services.s3.model.LifecycleRule;
import software.amazon.awssdk.services.s3.model.Tag;
import software.amazon.awssdk.services.s3.model.TransitionDefaultMinimumObjectSize;

/**
 * Configuration documents of buckets. Supported ones are returned unchanged, others are refused.
 */
@Covers({
  S3Operation.PUT_PUBLIC_ACCESS_BLOCK,
  S3Operation.GET_PUBLIC_ACCESS_BLOCK,
  S3Operation.DELETE_PUBLIC_ACCESS_BLOCK,
  S3Operation.PUT_BUCKET_OWNERSHIP_CONTROLS,
  S3Operation.GET_BUCKET_OWNERSHIP_CONTROLS,
  S3Operation.DELETE_BUCKET_OWNERSHIP_CONTROLS,
  S3Operation.PUT_BUCKET_TAGGING,
  S3Operation.GET_BUCKET_TAGGING,
  S3Operation.DELETE_BUCKET_TAGGING,
  S3Operation.PUT_BUCKET_LIFECYCLE_CONFIGURATION,
  S3Operation.GET_BUCKET_LIFECYCLE_CONFIGURATION,
  S3Operation.DELETE_BUCKET_LIFECYCLE
})
class ConfigurationsTest {
  private static final String BUCKET = "documents";
  private static TestStore store;
  private static S3Client s3;
  private static SignedHttp http;

  @BeforeAll
  static void open() {
    store = TestStore.start();
    s3 = store.sdk();
    http = SignedHttp.root(store);
  }

  @AfterAll
  static void close() {
    s3.close();
    store.close();
  }

  @BeforeEach
  void makeBucket() {
    http.delete("/" + BUCKET);
    assertThat(http.put("/" + BUCKET, "").status()).isEqualTo(200);
  }

  private static final String PROLOG = "<?xml version='1.0' encoding='UTF-8'?>\n<!-- mine -->\n";

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "publicAccessBlock|<PublicAccessBlockConfiguration><BlockPublicAcls> true"
            + " </BlockPublicAcls></PublicAccessBlockConfiguration>|404"
            + " NoSuchPublicAccessBlockConfiguration",
        "ownershipControls|<OwnershipControls"
            + " xmlns='http://s3.amazonaws.com/doc/2006-03-01/'><Rule><ObjectOwnership>ObjectWriter</ObjectOwnership></Rule></OwnershipControls>|404"
            + " OwnershipControlsNotFoundError",
        "tagging|<Tagging><TagSet><Tag><Key>größe</Key><Value>9"
            + " m²</Value></Tag></TagSet></Tagging>|404 NoSuchTagSet",
        "lifecycle|<LifecycleConfiguration>  "
            + " <Rule><ID>r</ID><Prefix/><Status>Enabled</Status><Expiration><Days>1</Days></Expiration></Rule></LifecycleConfiguration>|404"
            + " NoSuchLifecycleConfiguration"
      })
  void a_document_is_returned_unchanged_until_it_is_deleted(
      String name, String text, String deleted) {
    var target = "/" + BUCKET + "?" + name;
    var body = PROLOG + text.replace('\'', '"') + "\n";
    assertThat(http.put(target, body).status()).isIn(200, 204);
    var response = http.get(target);
    assertThat(response.text()).isEqualTo(body);
    assertThat(response.header("content-type")).isEqualTo("application/xml");
    var other = body.replace("<!-- mine -->", "<!-- changed -->");
    assertThat(http.put(target, other).status()).isIn(200, 204);
    assertThat(http.get(target).text()).isEqualTo(other);
    assertThat(http.delete(target).status()).isEqualTo(204);
    assertThat(http.get(target).outcome()).isEqualTo(deleted);
    assertThat(http.delete(target).status()).isEqualTo(204);
  }

  @ParameterizedTest
  @CsvSource({
    "publicAccessBlock,PublicAccessBlockConfiguration",
    "ownershipControls,OwnershipControls",
    "tagging,Tagging",
    "lifecycle,LifecycleConfiguration",
    "intelligent-tiering&id=i,IntelligentTieringConfiguration"
  })
  void an_invalid_document_is_refused_and_not_stored(String query, String root) {
    var target = "/" + BUCKET + "?" + query;
    var before = http.get(target).text();
    for (var body :
        new String[] {
          "",
          "{}",
          "<" + root + ">",
          "<Other/>",
          "<" + root + "><Unknown/></" + root + ">",
          "<!DOCTYPE a [<!ENTITY x 'y'>]><" + root + "/>"
        }) {
      var response = http.put(target, body);
      assertThat(response.outcome()).as("%s with %s", query, body).isEqualTo("400 MalformedXML");
    }
    var after = http.get(target);
    if (after.status() == 200) {
      assertThat(after.text()).isEqualTo(before);
    }
  }

  @Test
  void a_document_with_a_wrong_digest_is_refused() {
    var response =
        http.put(
            "/" + BUCKET + "?tagging",
            "<Tagging><TagSet/></Tagging>",
            "content-md5: 1B2M2Y8AsgTpgAmY7PhCfg==");
    assertThat(response.outcome()).isEqualTo("400 BadDigest");
    assertThat(http.get("/" + BUCKET + "?tagging").outcome()).isEqualTo("404 NoSuchTagSet");
  }

  @Test
  void a_document_has_a_maximum_size() {
    var response =
        http.put(
            "/" + BUCKET + "?tagging",
            "",
            "content-length: " + (9 << 20),
            "x-amz-content-sha256: UNSIGNED-PAYLOAD");
    assertThat(response.outcome()).isEqualTo("400 MaxMessageLengthExceeded");
  }

  @Test
  void put_bucket_tagging_returns_200() {
    // minio-js accepts no other status.
    assertThat(http.put("/" + BUCKET + "?tagging", "<Tagging><TagSet/></Tagging>").status())
        .isEqualTo(200);
  }

  @Test
  void the_sdk_reads_the_tags_it_wrote() {
    var tags =
        List.of(
            Tag.builder().key("b").value("2").build(), Tag.builder().key("a").value("").build());
    s3.putBucketTagging(put -> put.bucket(BUCKET).tagging(set -> set.tagSet(tags)));
    assertThat(s3.getBucketTagging(get -> get.bucket(BUCKET)).tagSet()).isEqualTo(tags);
    s3.deleteBucketTagging(delete -> delete.bucket(BUCKET));
  }

  @Test
  void the_sdk_reads_the_lifecycle_rules_it_wrote() {
    var rule =
        LifecycleRule.builder()
            .id("old logs")
            .status(ExpirationStatus.ENABLED)
            .filter(filter -> filter.prefix("logs/"))
            .expiration(expiration -> expiration.days(30))
            .build();
    s3.putBucketLifecycleConfiguration(put ->
        put.bucket(BUCKET)
            .transitionDefaultMinimumObjectSize(
                TransitionDefaultMinimumObjectSize.VARIES_BY_STORAGE_CLASS)
            .lifecycleConfiguration(lifecycle -> lifecycle.rules(rule)));
    var read = s3.getBucketLifecycleConfiguration(get -> get.bucket(BUCKET));
    assertThat(read.rules()).containsExactly(rule);
    assertThat(read.transitionDefaultMinimumObjectSize())
        .isEqualTo(TransitionDefaultMinimumObjectSize.VARIES_BY_STORAGE_CLASS);
  }

  @Test
  void the_sdk_reads_blocks_and_ownership() {
    var block = s3.getPublicAccessBlock(get -> get.bucket(BUCKET));
    assertThat(block.publicAccessBlockConfiguration().blockPublicPolicy()).isTrue();
    s3.putPublicAccessBlock(
        put -> put.bucket(BUCKET).publicAccessBlockConfiguration(all -> all.blockPublicAcls(true)));
    block = s3.getPublicAccessBlock(get -> get.bucket(BUCKET));
    assertThat(block.publicAccessBlockConfiguration().blockPublicAcls()).isTrue();
    var ownership = s3.getBucketOwnershipControls(get -> get.bucket(BUCKET));
    assertThat(ownership.ownershipControls().rules().getFirst().objectOwnershipAsString())
        .isEqualTo("BucketOwnerEnforced");
  }

  private static final String RULE =
      "<LifecycleConfiguration><Rule><ID>r</ID><Filter/><Status>Enabled</Status>"
          + "<Expiration><Days>1</Days></Expiration></Rule></LifecycleConfiguration>";

  @ParameterizedTest
  @CsvSource({
    "varies_by_storage_class,200,varies_by_storage_class",
    "all_storage_classes_128K,200,all_storage_classes_128K",
    "'',200,''",
    "some,400 InvalidRequest,''"
  })
  void the_default_minimum_object_size_is_stored_with_the_rules(
      String sent, String outcome, String received) {
    var name = "x-amz-transition-default-minimum-object-size";
    var target = "/" + BUCKET + "?lifecycle";
    var response =
        sent.isEmpty() ? http.put(target, RULE) : http.put(target, RULE, name + ": " + sent);
    assertThat(response.outcome()).isEqualTo(outcome);
    assertThat(response.header(name)).isEqualTo(received);
    if (response.status() == 200) {
      assertThat(http.get(target).header(name)).isEqualTo(received);
      assertThat(http.get(target).text()).isEqualTo(RULE);
    }
  }

  @Test
  void a_lifecycle_rule_without_an_id_gets_a_permanent_one() {
    var target = "/" + BUCKET + "?lifecycle";
    var rest =
        "<Filter><And><Prefix>a&amp;b</Prefix><Tag><Key>k</Key><Value/></Tag></And></Filter><Status>Enabled</Status>"
            + "<Expiration><Days>1</Days></Expiration>";
    var rules = List.of("<Rule>" + rest, "<Rule><ID/>" + rest, "<Rule><ID>mine</ID>" + rest);
    var sent =
        "<LifecycleConfiguration>"
            + String.join("</Rule>", rules)
            + "</Rule></LifecycleConfiguration>";
    assertThat(http.put(target, sent).outcome()).isEqualTo("200");
    var kept = http.get(target);
    var ids = kept.xml().all("Rule").stream().map(rule -> rule.required("ID")).toList();
    assertThat(ids).hasSize(3).doesNotHaveDuplicates().doesNotContain("").endsWith("mine");
    assertThat(kept.text())
        .contains(ids.getFirst() + "</ID>" + rest.replace("<Value/>", "<Value></Value>"));
    assertThat(http.get(target).text()).isEqualTo(kept.text());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "metrics&id=i|<MetricsConfiguration><Id>i</Id></MetricsConfiguration>",
        "analytics&id=i|<AnalyticsConfiguration><Id>i</Id></AnalyticsConfiguration>"
      })
  void an_unsupported_setting_is_refused_and_not_stored(String query, String body) {
    var target = "/" + BUCKET + "?" + query;
    var before = http.get(target);
    var refused = http.put(target, body, "x-amz-skip-destination-validation: true");
    assertThat(refused.outcome()).isEqualTo("501 NotImplemented");
    assertThat(refused.element("Operation")).isNotEmpty();
    assertThat(http.get(target).outcome()).isEqualTo(before.outcome());
    assertThat(http.get(target).xml().children()).hasSameSizeAs(before.xml().children());
  }

  /** Tools that delete a bucket's settings send these requests. */
  @ParameterizedTest
  @CsvSource({"logging,BucketLoggingStatus"})
  void an_unsupported_feature_can_be_disabled(String query, String root) {
    var target = "/" + BUCKET + "?" + query;
    assertThat(http.put(target, "<" + root + "/>").status()).isEqualTo(200);
    assertThat(http.get(target).xml().name()).isEqualTo(root);
    assertThat(http.get(target).xml().children()).isEmpty();
    assertThat(http.put(target, "").outcome()).isEqualTo("400 MalformedXML");
    assertThat(http.put(target, "<Other/>").outcome()).isEqualTo("400 MalformedXML");
    assertThat(http.put(target, "<" + root + ">on</" + root + ">").outcome())
        .isEqualTo("400 MalformedXML");
  }

  @ParameterizedTest
  @CsvSource({
    "REDUCED_REDUNDANCY,200",
    "STANDARD,200",
    "CELLAR,400 InvalidStorageClass",
    "ONEZONE_IA,400 InvalidStorageClass"
  })
  void a_transition_needs_a_class_that_the_store_provides(String name, String outcome) {
    var transition =
        "<Transition><Days>0</Days><StorageClass>" + name + "</StorageClass></Transition>";
    assertThat(
            http.put("/" + BUCKET + "?lifecycle", RULE.replace("</Rule>", transition + "</Rule>"))
                .outcome())
        .isEqualTo(outcome);
  }
}
