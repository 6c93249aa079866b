package ninebark.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.function.Predicate;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.metadata.fixture.MemoryRows;
import ninebark.storagenode.fixture.Seeds;
import org.junit.jupiter.api.Test;

class BucketViewTest {
  private static final AccountId OWNER = new AccountId("owner");
  private static final DocumentName MARK = DocumentName.of("mark");

  private long millis = 1_000_000;
  private final MemoryRows rows = new MemoryRows(ChangedBuckets.LEVEL - 1);
  private MemoryIndex index = indexOf(rows);

  private MemoryIndex indexOf(MemoryRows state) {
    return new MemoryIndex(() -> Instant.ofEpochMilli(millis++), state);
  }

  @Test
  void a_view_equals_a_listing_across_an_upgrade_a_long_pause_and_a_restore() throws IOException {
    var random = new Random(Seeds.choose());
    ForwardingIndex current = () -> index;
    Predicate<Bucket> isMarked = bucket -> bucket.documents().contains(MARK);
    var marked = BucketView.ofSettings(current, isMarked);
    var feeds = BucketView.ofFeeds(current, _ -> true);
    var saved = rows;
    for (int round = 0; round < 200; round++) {
      switch (round) {
        case 20 -> index.submit(new Command.RaiseFeatureLevel(ChangedBuckets.LEVEL));
        case 149 -> saved = rows.copy();
        case 150 -> index = indexOf(saved);
        default -> {}
      }
      for (int step = 0; step < (round == 100 ? 6_000 : round == 150 ? 12 : 5); step++) {
        change(random);
      }
      assertThat(marked.list())
          .isEqualTo(
              index.query(new Query.ListAllBuckets(new BucketId(0), 1_000)).stream()
                  .filter(isMarked)
                  .toList());
      assertThat(feeds.list()).isEqualTo(index.query(new Query.ListFeeds(Optional.empty(), 1_000)));
    }
  }

  private void change(Random random) throws IOException {
    var name = "bucket-" + random.nextInt(200);
    index.submit(new Command.CreateBucket(new BucketName(name), OWNER, "here"));
    var id = index.findBucket(name).orElseThrow().id();
    var key = new ObjectKey("key");
    var object =
        new NewObject(
            new ETag("e"),
            1,
            "STANDARD",
            OWNER,
            List.of(),
            List.of(),
            new Content.Inline(new byte[1]));
    List<Command<?>> commands =
        List.of(
            new Command.PutDocument(id, MARK, "text"),
            new Command.DeleteDocument(id, MARK),
            new Command.WatchChanges(id),
            new Command.PutObject(id, key, object, Precondition.NONE),
            new Command.DeleteObject(id, key, Precondition.NONE),
            new Command.DeleteBucket(id));
    index.submit(commands.get(random.nextInt(commands.size())));
  }
}
