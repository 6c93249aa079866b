package ninebark.gateway;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;
import ninebark.gateway.access.identities.BuiltInPolicies;
import ninebark.gateway.access.identities.IamResource;
import ninebark.gateway.access.identities.Identities;
import ninebark.gateway.access.identities.SecretBox;
import ninebark.gateway.conformance.SignedHttp;
import ninebark.gateway.services.declare.DeclareConfig;
import ninebark.gateway.services.declare.DeclaredBuckets;
import ninebark.gateway.services.declare.DeclaredIdentities;
import ninebark.metadata.BucketName;
import ninebark.metadata.Command;
import ninebark.storagenode.RootKeys;
import org.junit.jupiter.api.Test;

class DeclarationsTest {
  private static final String LIFECYCLE =
      """
      {"Rules": [{"Status": "Enabled", "Filter": {}, "Expiration": {"Days": 3}}]}\
      """;
  private static final String CORS =
      """
      {"CORSRules": [{"AllowedMethods": ["GET"], "AllowedOrigins": ["*"]}]}\
      """;

  @Test
  void invalid_rules_are_refused_with_the_configuration() {
    for (var rules :
        List.of("{", "[]", CORS, LIFECYCLE.replace("3", "0"), LIFECYCLE.replace("Days", "Day"))) {
      assertThatThrownBy(() ->
              new DeclareConfig.BucketConfig(
                  false, false, false, Optional.of(rules), Optional.empty()))
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessageStartingWith("lifecycle: ");
    }
  }

  private static DeclareConfig declaration(String user, String secret, String policy) {
    return new DeclareConfig(
        Map.of(
            "site",
            new DeclareConfig.BucketConfig(
                true, false, true, Optional.of(LIFECYCLE), Optional.of(CORS))),
        Map.of(
            user,
            new DeclareConfig.UserConfig(Optional.of(secret), Optional.empty(), List.of(policy))),
        Map.of("own", BuiltInPolicies.all().get("readonly")));
  }

  /** Applies a declaration, and returns the epochs of the identities and of the bucket. */
  private static List<Long> apply(TestStore store, Identities identities, DeclareConfig declared)
      throws IOException {
    new DeclaredIdentities(
            identities, new SecretBox(RootKeys.of(new byte[RootKeys.KEY_BYTES])), Instant.now())
        .apply(declared);
    new DeclaredBuckets(store.index, TestStore.ROOT, "us-east-1", false, false, _ -> true)
        .apply(declared);
    return List.of(identities.epoch(), store.index.findBucket("site").orElseThrow().epoch());
  }

  @Test
  void gateways_may_race_and_a_later_start_writes_nothing() throws Exception {
    var declared = declaration("app", "first-secret", "own");
    try (var store = TestStore.start();
        var threads = Executors.newFixedThreadPool(2)) {
      var second = store.secondGateway(store.index);
      try {
        var one = threads.submit(() -> apply(store, store.identities(), declared));
        var other = threads.submit(() -> apply(store, second.identities(), declared));
        long epoch = one.get().getFirst();
        assertThat(other.get().getFirst()).isEqualTo(epoch);
        long bucketEpoch = store.index.findBucket("site").orElseThrow().epoch();
        assertThat(apply(store, second.identities(), declared)).containsExactly(epoch, bucketEpoch);
      } finally {
        second.close(Duration.ZERO);
      }
    }
  }

  @Test
  void a_disabled_user_stays_disabled_with_a_new_secret() throws Exception {
    try (var store = TestStore.start()) {
      var identities = store.identities();
      apply(store, identities, declaration("app", "first-secret", "own"));
      var _ =
          identities.change(
              TestStore.ROOT,
              draft -> {
                draft
                    .edit(IamResource.Kind.USER, "app")
                    .accessKeys()
                    .replaceAll(key -> key.withActive(false));
                return true;
              });
      apply(store, identities, declaration("app", "second-secret", "own"));
      assertThat(identities.isDisabled(identities.holderOfKey("app").orElseThrow())).isTrue();
    }
  }

  @Test
  void keys_and_buckets_of_others_and_unknown_policies_are_refused() throws Exception {
    try (var store = TestStore.start()) {
      var identities = store.identities();
      assertThatThrownBy(() ->
              apply(store, identities, declaration(TestStore.ACCESS_KEY, "first-secret", "own")))
          .hasMessageContaining("another user has this access key");
      assertThatThrownBy(() -> apply(store, identities, declaration("app", "first-secret", "typo")))
          .hasMessageContaining("found 'typo'");
      assertThat(identities.holderOfKey("app")).isEmpty();
      var _ =
          store.index.submit(
              new Command.CreateBucket(new BucketName("site"), TestStore.OTHER, "us-east-1"));
      assertThatThrownBy(() -> apply(store, identities, declaration("app", "first-secret", "own")))
          .hasMessageContaining("another account");
    }
  }

  @Test
  void another_account_cannot_take_the_name_of_a_declared_bucket_that_was_deleted()
      throws Exception {
    var declared = declaration("app", "first-secret", "own");
    try (var store = TestStore.start()) {
      store.declaredBuckets.add("site");
      apply(store, store.identities(), declared);
      assertThat(SignedHttp.root(store).delete("/site").status()).isEqualTo(204);

      assertThat(SignedHttp.other(store).put("/site", "").outcome())
          .isEqualTo("409 BucketAlreadyExists");

      assertThat(SignedHttp.root(store).put("/site", "").status()).isEqualTo(200);
      apply(store, store.identities(), declared);
    }
  }

  @Test
  void an_account_that_has_taken_the_key_of_a_declared_user_does_not_prevent_a_start()
      throws Exception {
    try (var store = TestStore.start()) {
      var secrets = new SecretBox(RootKeys.of(new byte[RootKeys.KEY_BYTES]));
      var _ =
          store
              .identities()
              .change(
                  TestStore.OTHER,
                  draft -> {
                    var user = new IamResource.User();
                    user.keys.add(
                        IamResource.UserKey.of(
                            "app",
                            "own-secret",
                            true,
                            Instant.now(),
                            IamResource.KeyLimits.NONE,
                            secrets));
                    draft.addWithDerivedId(user, "squatter", Instant.now());
                    return user;
                  });

      apply(store, store.identities(), declaration("app", "first-secret", "own"));

      assertThat(SignedHttp.root(store).head("/site").status()).isEqualTo(200);
      assertThat(SignedHttp.as(store, "app", "first-secret").get("/").code())
          .isEqualTo("SignatureDoesNotMatch");
      assertThat(SignedHttp.as(store, "app", "own-secret").get("/site?location").status())
          .isEqualTo(403);
    }
  }

  @Test
  void a_client_that_has_used_up_the_buckets_of_the_account_does_not_prevent_a_start()
      throws Exception {
    try (var store = TestStore.start()) {
      var _ =
          store.index.submitAll(
              IntStream.range(0, 10_000)
                  .mapToObj(n ->
                      new Command.CreateBucket(
                          new BucketName("bucket-" + n), TestStore.ROOT, "us-east-1"))
                  .toList());

      new DeclaredBuckets(store.index, TestStore.ROOT, "us-east-1", false, false, _ -> true)
          .apply(declaration("app", "first-secret", "own"));

      assertThat(store.index.findBucket("site")).isEmpty();
    }
  }

  @Test
  void a_health_check_that_waits_for_the_start_is_no_failed_request() throws Exception {
    var store = TestStore.start();
    try (store) {
      assertThat(SignedHttp.anonymous(store).get("/minio/health/ready").status()).isEqualTo(503);
    }
    assertThat(store.gateway.failures().recent()).isEmpty();
  }
}
