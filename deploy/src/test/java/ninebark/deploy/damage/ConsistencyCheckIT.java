package ninebark.deploy.damage;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import ninebark.deploy.TopCommands;
import ninebark.deploy.fixture.AdminPages;
import ninebark.deploy.fixture.Await;
import ninebark.deploy.fixture.Bodies;
import ninebark.deploy.fixture.TestStore;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;
import tools.jackson.databind.JsonNode;

/** Index and disks of a store that runs agree to the byte when nothing is under way. */
class ConsistencyCheckIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  @TempDir Path folder;

  @Test
  void a_check_of_an_idle_store_finds_every_referenced_byte_and_no_other() throws Exception {
    var config =
        "scrub: {start-delay: 0 s}\ngarbage-collection: {grace: 0 s}\nsnapshots: {interval: 1 d}\n";
    try (var store = TestStore.start(folder.resolve("data"), config + TestStore.STRIPES_ONLY);
        var s3 = store.client()) {
      // A new store writes a snapshot of its index by itself, which has shards too.
      Await.await(TIMEOUT, () -> store.pages().metric("ninebark_index_snapshots_taken_total") > 0);
      var before = count(store.pages());

      s3.createBucket(r -> r.bucket("kept"));
      for (int i = 0; i < 12; i++) {
        var key = "object-" + i;
        var body = Bodies.of(i, (i % 4 + 1) * 300_000 + i);
        s3.putObject(r -> r.bucket("kept").key(key), RequestBody.fromBytes(body));
      }
      for (int i = 0; i < 5; i++) {
        var key = "object-" + i;
        s3.deleteObject(r -> r.bucket("kept").key(key));
      }
      var upload = s3.createMultipartUpload(r -> r.bucket("kept").key("open")).uploadId();
      s3.uploadPart(
          r -> r.bucket("kept").key("open").uploadId(upload).partNumber(1),
          RequestBody.fromBytes(Bodies.of(99, 5 << 20)));
      Await.await(TIMEOUT, () -> store.pages().metric("ninebark_gc_garbage_stripes_total") >= 5);

      var counts = count(store.pages());
      long named = 5L << 20;
      for (int i = 5; i < 12; i++) {
        named += (i % 4 + 1) * 300_000 + i;
      }
      assertThat(growth("referenced_bytes", before, counts)).isEqualTo(named);
      assertThat(counts.get("stored_bytes").asLong())
          .isEqualTo(counts.get("expected_bytes").asLong());
      assertThat(growth("stored_bytes", before, counts))
          .isBetween(named * 8 / 6, named * 8 / 6 * 101 / 100 + (64 << 10));
      for (var none :
          new String[] {
            "missing_shards",
            "lost_stripes",
            "unverified_stripes",
            "orphan_shards",
            "uncommitted_shards",
            "misplaced_shards"
          }) {
        assertThat(counts.get(none).asLong()).as(none).isZero();
      }
      assertThat(TopCommands.run("disk", "scrub", "status", "--admin", store.admin())).isZero();
    }
  }

  private static long growth(String count, JsonNode before, JsonNode after) {
    return after.get(count).asLong() - before.get(count).asLong();
  }

  /** Returns a consistency check that began after this call. */
  private static JsonNode count(AdminPages store) throws Exception {
    Await.await(TIMEOUT, () -> status(store).has("finished"));
    var now = status(store);
    int before = now.get(now.hasNonNull("running") ? "running" : "finished").get("pass").asInt();
    assertThat(TopCommands.run("disk", "scrub", "start", "--admin", store.admin().getAuthority()))
        .isZero();
    Await.await(TIMEOUT, () -> status(store).get("finished").get("pass").asInt() > before);
    return status(store).get("finished").get("counts");
  }

  private static JsonNode status(AdminPages store) throws IOException {
    return store.json("/scrub").get("check");
  }
}
