package ninebark.deploy.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import ninebark.deploy.TopCommands;
import ninebark.deploy.fixture.Await;
import ninebark.deploy.fixture.Bodies;
import ninebark.deploy.fixture.StoreProcess;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.ExpirationStatus;
import software.amazon.awssdk.services.s3.model.InvalidObjectStateException;
import software.amazon.awssdk.services.s3.model.LifecycleRule;
import software.amazon.awssdk.services.s3.model.StorageClass;
import software.amazon.awssdk.services.s3.model.Tag;
import software.amazon.awssdk.services.s3.model.Tier;
import software.amazon.awssdk.services.s3.model.Transition;
import software.amazon.awssdk.services.s3.model.TransitionStorageClass;

/** Moves objects to colder classes while they are overwritten and the store is killed. */
@org.junit.jupiter.api.Tag("soak")
class TransitionIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(25);
  private static final int OBJECTS = 60;

  @TempDir Path folder;

  private StoreProcess.Options options() throws IOException {
    var file = folder.resolve("tiers.yaml");
    // Slow enough to be killed during the work.
    Files.writeString(
        file,
        """
        lifecycle: {day-length: 2 s, actions-per-second: 30, transition-bytes-per-second: 2 MiB}
        garbage-collection: {grace: 0 s}
        """);
    return StoreProcess.Options.LAUNCHED.with("--config", file.toString());
  }

  /** Some bodies are stored in the index, most in stripes. */
  private static byte[] body(int seed) {
    return Bodies.of(seed, seed % 10 == 0 ? 5_000 : 140_000 + seed * 100);
  }

  private static LifecycleRule rule(String prefix, TransitionStorageClass to) {
    return LifecycleRule.builder()
        .id(prefix)
        .status(ExpirationStatus.ENABLED)
        .filter(f -> f.and(and -> and.prefix(prefix).objectSizeGreaterThan(1L)))
        .transitions(List.of(Transition.builder().days(0).storageClass(to).build()))
        .build();
  }

  private static String storageClass(S3Client s3, String key) {
    return s3.headObject(r -> r.bucket("tiers").key(key)).storageClassAsString();
  }

  @Test
  void transitions_preserve_objects_even_if_the_store_is_killed() throws Exception {
    var data = folder.resolve("data");
    Map<String, Integer> seeds = new HashMap<>();
    int seed = 0;
    try (var store = StoreProcess.start(data, options());
        var s3 = store.client()) {
      s3.createBucket(r -> r.bucket("tiers"));
      for (; seed < OBJECTS; seed++) {
        put(s3, "cool/" + seed, seed);
        seeds.put("cool/" + seed, seed);
      }
      s3.putBucketLifecycleConfiguration(r ->
          r.bucket("tiers")
              .lifecycleConfiguration(all ->
                  all.rules(
                      rule("cool/", TransitionStorageClass.GLACIER_IR),
                      rule("ice/", TransitionStorageClass.GLACIER))));
      Await.await(TIMEOUT, () -> store.metric("ninebark_lifecycle_actions_total") >= 5);
      store.kill();
    }
    for (int kills = 0; kills < 2; kills++) {
      try (var store = StoreProcess.start(data, options());
          var s3 = store.client()) {
        // Overwrites, deletes and tags objects during their transition; the client's change must
        // win.
        for (int i = 0; i < 12; i++) {
          var key = "cool/" + (i * 5 + kills);
          switch (i % 3) {
            case 0 -> {
              put(s3, key, ++seed);
              seeds.put(key, seed);
            }
            case 1 -> {
              s3.deleteObject(r -> r.bucket("tiers").key(key));
              seeds.remove(key);
            }
            default -> {
              if (seeds.containsKey(key)) {
                s3.putObjectTagging(r ->
                    r.bucket("tiers")
                        .key(key)
                        .tagging(t -> t.tagSet(Tag.builder().key("a").value("b").build())));
              }
            }
          }
        }
        Await.await(
            TIMEOUT,
            () -> store.metric("ninebark_lifecycle_actions_total") >= 3 || allMoved(s3, seeds));
        store.kill();
      }
    }
    try (var store = StoreProcess.start(data, options());
        var s3 = store.client()) {
      Await.await(TIMEOUT, () -> allMoved(s3, seeds));
      assertThat(s3.listObjectsV2(r -> r.bucket("tiers")).contents()).hasSize(seeds.size());
      for (var entry : seeds.entrySet()) {
        assertThat(s3.getObjectAsBytes(r -> r.bucket("tiers").key(entry.getKey())).asByteArray())
            .as(entry.getKey())
            .isEqualTo(body(entry.getValue()));
      }
      assertThat(s3.headObject(r -> r.bucket("tiers").key("cool/10")).tagCount()).isEqualTo(1);
      archive(s3);
      assertThat(TopCommands.run("lifecycle", "classes", "--admin", store.admin().getAuthority()))
          .isZero();
      assertThat(
              TopCommands.run(
                  "lifecycle",
                  "preview",
                  "--bucket",
                  "tiers",
                  "--admin",
                  store.admin().getAuthority()))
          .isZero();
      assertThat(store.page("/classes").body()).contains("\"GLACIER_IR\"", "\"diskBytes\"");
      assertThat(store.log() + store.output()).contains("to GLACIER_IR by rule cool/");
      assertThat(store.stop()).isZero();
    }
  }

  /** Returns the restore status from HEAD; empty if there is none. */
  private static String restore(S3Client s3) {
    var output = s3.headObject(r -> r.bucket("tiers").key("ice")).restore();
    return output == null ? "" : output;
  }

  @Test
  void a_restore_completes_even_if_the_store_is_killed_at_each_step() throws Exception {
    var file = folder.resolve("restores.yaml");
    Files.writeString(
        file,
        """
        lifecycle: {day-length: 4 s}
        classes:
          GLACIER: {archive: {expedited: 0 s, standard: 6 s, bulk: 6 s}}
        """);
    var options = StoreProcess.Options.LAUNCHED.with("--config", file.toString());
    var data = folder.resolve("restores");
    try (var store = StoreProcess.start(data, options);
        var s3 = store.client()) {
      s3.createBucket(r -> r.bucket("tiers"));
      s3.putObject(
          r -> r.bucket("tiers").key("ice").storageClass(StorageClass.GLACIER),
          RequestBody.fromBytes(body(3)));
      // The restored copy must outlast the next start, also on a busy machine.
      s3.restoreObject(r -> r.bucket("tiers").key("ice").restoreRequest(wish -> wish.days(10)));
      assertThat(restore(s3)).isEqualTo("ongoing-request=\"true\"");
      store.kill();
    }
    try (var store = StoreProcess.start(data, options);
        var s3 = store.client()) {
      Await.await(TIMEOUT, () -> restore(s3).contains("expiry-date"));
      store.kill();
    }
    try (var store = StoreProcess.start(data, options);
        var s3 = store.client()) {
      Await.await(TIMEOUT.plusSeconds(40), () -> restore(s3).isEmpty());
      store.kill();
    }
    try (var store = StoreProcess.start(data, options);
        var s3 = store.client()) {
      assertThatThrownBy(() -> s3.getObjectAsBytes(r -> r.bucket("tiers").key("ice")))
          .isInstanceOf(InvalidObjectStateException.class);
      s3.restoreObject(r ->
          r.bucket("tiers")
              .key("ice")
              .restoreRequest(
                  wish -> wish.days(9).glacierJobParameters(job -> job.tier(Tier.EXPEDITED))));
      assertThat(s3.getObjectAsBytes(r -> r.bucket("tiers").key("ice")).asByteArray())
          .isEqualTo(body(3));
    }
  }

  private static boolean allMoved(S3Client s3, Map<String, Integer> seeds) {
    return seeds.keySet().stream().allMatch(key -> "GLACIER_IR".equals(storageClass(s3, key)));
  }

  private static void put(S3Client s3, String key, int seed) {
    s3.putObject(r -> r.bucket("tiers").key(key), RequestBody.fromBytes(body(seed)));
  }

  private static void archive(S3Client s3) throws Exception {
    put(s3, "ice/a", 3);
    Await.await(TIMEOUT, () -> "GLACIER".equals(storageClass(s3, "ice/a")));
    assertThatThrownBy(() -> s3.getObjectAsBytes(r -> r.bucket("tiers").key("ice/a")))
        .isInstanceOf(InvalidObjectStateException.class);
    s3.restoreObject(r -> r.bucket("tiers").key("ice/a").restoreRequest(wish -> wish.days(1)));
    assertThat(s3.getObjectAsBytes(r -> r.bucket("tiers").key("ice/a")).asByteArray())
        .isEqualTo(body(3));
    assertThat(s3.headObject(r -> r.bucket("tiers").key("ice/a")).restore())
        .contains("expiry-date");
    // After two short days the restored copy must have expired.
    Await.await(
        TIMEOUT, () -> s3.headObject(r -> r.bucket("tiers").key("ice/a")).restore() == null);
    assertThatThrownBy(() -> s3.getObjectAsBytes(r -> r.bucket("tiers").key("ice/a")))
        .isInstanceOf(InvalidObjectStateException.class);
    assertThat(
            s3.listObjectsV2(r -> r.bucket("tiers").prefix("ice/")).contents().stream()
                .map(object -> object.storageClassAsString()))
        .containsExactly("GLACIER");
  }
}
