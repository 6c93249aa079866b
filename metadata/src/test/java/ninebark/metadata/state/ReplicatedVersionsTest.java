package ninebark.metadata.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import ninebark.metadata.AccountId;
import ninebark.metadata.BucketId;
import ninebark.metadata.BucketName;
import ninebark.metadata.Change;
import ninebark.metadata.ChangeFeed;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.ETag;
import ninebark.metadata.ImportedVersion;
import ninebark.metadata.NewObject;
import ninebark.metadata.ObjectInfo;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.ObjectLock;
import ninebark.metadata.Precondition;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.VersionId;
import ninebark.metadata.VersionListing;
import ninebark.metadata.VersionSelector;
import ninebark.metadata.Versioning;
import ninebark.metadata.fixture.MemoryIndex;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Two stores that copy their changes to each other. */
class ReplicatedVersionsTest {
  private static final AccountId OWNER = new AccountId("owner");
  private static final String OTHER = ChangeFeed.REPLICATION + ":other:bucket";

  /** One of the two stores, with its own clock. */
  private static final class Site {
    private final AtomicLong now;
    private final MemoryIndex index = new MemoryIndex(this::time);
    private final BucketId bucket;

    /** The local changes of each key that the other site has not received. */
    private final Map<ObjectKey, Queue<VersionId>> unsent = new HashMap<>();

    Site(long millis) {
      now = new AtomicLong(millis);
      var create = new Command.CreateBucket(new BucketName("bucket"), OWNER, "r");
      bucket = ((Reply.CreateBucket.Created) index.submit(create)).bucket().id();
      index.submit(new Command.SetVersioning(bucket, Versioning.ENABLED));
      index.submit(new Command.SetReplication(bucket, "rules", Set.of(OTHER), Set.of()));
    }

    private Instant time() {
      return Instant.ofEpochMilli(now.get());
    }

    private Reply.PutObject put(ObjectKey key, String etag, Optional<ImportedVersion> imported) {
      var object =
          new NewObject(
              new ETag(etag),
              1,
              "STANDARD",
              OWNER,
              List.of(),
              List.of(),
              List.of(),
              List.of(),
              ObjectLock.NONE,
              new Content.Inline(new byte[1]),
              imported);
      return index.submit(new Command.PutObject(bucket, key, object, Precondition.NONE));
    }

    void write(ObjectKey key, String etag) {
      var stored = (Reply.PutObject.Stored) put(key, etag, Optional.empty());
      unsent(key).add(stored.version().orElseThrow());
    }

    void delete(ObjectKey key) {
      var delete = new Command.DeleteObject(bucket, key, Precondition.NONE);
      unsent(key).add(((Reply.DeleteObject.MarkerAdded) index.submit(delete)).version());
    }

    private Queue<VersionId> unsent(ObjectKey key) {
      return unsent.computeIfAbsent(key, _ -> new ArrayDeque<>());
    }

    /** Copies the oldest unsent change of a key, and some of them twice. */
    void sendTo(Site other, ObjectKey key, boolean twice) {
      var id = unsent(key).poll();
      for (int i = 0; id != null && i < (twice ? 2 : 1); i++) {
        switch (index.query(new Query.HeadObject(bucket, key, new VersionSelector.Exactly(id)))) {
          case Query.Lookup.Hit<ObjectInfo>(var info) ->
              other.put(
                  key,
                  info.etag().value(),
                  Optional.of(new ImportedVersion(id, info.lastModified(), true)));
          case Query.Lookup.DeleteMarker<ObjectInfo>(var _, var modified) ->
              other.index.submit(
                  new Command.ImportDeleteMarker(
                      other.bucket, key, new ImportedVersion(id, modified, true)));
          default -> throw new AssertionError(id);
        }
      }
    }

    List<VersionListing.Entry> versions() {
      return index
          .query(new Query.ListVersions(bucket, "", "", Optional.empty(), 10_000))
          .entries();
    }

    /** Returns the current version of a key as clients see it. */
    String current(ObjectKey key) {
      return index
          .query(new Query.HeadObject(bucket, key))
          .hit()
          .map(info -> info.etag().value())
          .orElse("deleted");
    }
  }

  static LongStream seeds() {
    return LongStream.rangeClosed(1, Integer.getInteger("ninebark.seeds", 8));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  @Tag("gate")
  void both_stores_end_with_the_same_versions_in_the_same_order(long seed) {
    var random = new Random(seed);
    var sites = List.of(new Site(1_000_000), new Site(1_000_001));
    var keys = List.of(new ObjectKey("a"), new ObjectKey("b"), new ObjectKey("c"));
    int steps = Integer.getInteger("ninebark.steps", 2_000);
    for (int step = 0; step < steps; step++) {
      int at = random.nextInt(2);
      var site = sites.get(at);
      // The clocks differ by up to some seconds, and sometimes stand still.
      site.now.addAndGet(random.nextInt(3) * (random.nextInt(100) == 0 ? 3_000 : 1));
      var key = keys.get(random.nextInt(keys.size()));
      switch (random.nextInt(5)) {
        case 0, 1 -> site.write(key, at + "-" + step);
        case 2 -> site.delete(key);
        default -> site.sendTo(sites.get(1 - at), key, random.nextBoolean());
      }
    }
    for (int at = 0; at < 2; at++) {
      for (var key : keys) {
        while (!sites.get(at).unsent(key).isEmpty()) {
          sites.get(at).sendTo(sites.get(1 - at), key, false);
        }
      }
    }
    assertThat(sites.get(0).versions()).hasSizeGreaterThan(steps / 4);
    assertThat(sites.get(0).versions()).isEqualTo(sites.get(1).versions());
    for (var key : keys) {
      assertThat(sites.get(0).current(key)).isEqualTo(sites.get(1).current(key));
    }
  }

  @Test
  void a_client_sees_its_own_write_although_the_clock_of_the_other_store_is_ahead() {
    var site = new Site(1_000_000);
    var key = new ObjectKey("key");
    var ahead = Instant.ofEpochMilli(site.now.get() + 60_000);
    var id = VersionId.parse("a4f0c9b3-1f0e-4f7e-9d5c-000000000001").orElseThrow();
    site.put(key, "other", Optional.of(new ImportedVersion(id, ahead, true)));
    site.write(key, "own");
    assertThat(site.current(key)).isEqualTo("own");
    site.delete(key);
    assertThat(site.current(key)).isEqualTo("deleted");
  }

  @Test
  void a_new_consumer_first_misses_everything_that_exists() {
    var site = new Site(1_000_000);
    site.write(new ObjectKey("old"), "old");
    var all = Set.of(OTHER);
    site.index.submit(new Command.SetReplication(site.bucket, "rules", all, all));
    assertThat(site.index.query(new Query.FindFeeds(site.bucket)).getFirst().positions())
        .containsEntry(OTHER, ChangeFeed.NOTHING);
    site.write(new ObjectKey("new"), "new");
    site.index.submit(new Command.SaveReceived(0, site.bucket, Map.of()));
    assertThat(site.index.query(new Query.ListChanges(0, site.bucket, ChangeFeed.NOTHING, 10)))
        .extracting(Change::key)
        .contains(new ObjectKey("new"));
  }

  @Test
  void versioning_cannot_be_suspended_while_a_bucket_is_replicated() {
    var site = new Site(1_000_000);
    var suspend = new Command.SetVersioning(site.bucket, Versioning.SUSPENDED);
    assertThat(site.index.submit(suspend)).isEqualTo(new Reply.ChangeBucket.InvalidBucketState());
    site.index.submit(new Command.SetReplication(site.bucket, "", Set.of(), Set.of()));
    assertThat(site.index.submit(suspend)).isInstanceOf(Reply.ChangeBucket.Changed.class);
  }
}
