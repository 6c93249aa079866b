package ninebark.gateway.record;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.util.List;
import java.util.stream.IntStream;
import ninebark.metadata.AccountId;
import ninebark.metadata.AllBuckets;
import ninebark.metadata.BucketId;
import ninebark.metadata.BucketName;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.ETag;
import ninebark.metadata.NewObject;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Precondition;
import ninebark.metadata.Reply;
import ninebark.metadata.fixture.MemoryIndex;
import org.junit.jupiter.api.Test;

class BucketSizesTest {
  private static final AccountId OWNER = new AccountId("owner");

  private final MemoryIndex index = new MemoryIndex();
  private final SimpleMeterRegistry registry = new SimpleMeterRegistry();
  private final BucketMeters traffic = new BucketMeters(registry, () -> 0);
  private final BucketSizes sizes =
      new BucketSizes(new AllBuckets(index, () -> List.of(OWNER)), traffic, registry);

  @Test
  void the_largest_buckets_have_series_and_deleted_buckets_lose_theirs() throws IOException {
    var ids = IntStream.range(0, BucketSizes.MAX_BUCKETS + 50).mapToObj(this::create).toList();
    var object =
        new NewObject(
            new ETag("e"),
            7,
            "STANDARD",
            OWNER,
            List.of(),
            List.of(),
            new Content.Inline(new byte[7]));
    index.submit(
        new Command.PutObject(ids.getLast(), new ObjectKey("k"), object, Precondition.NONE));
    traffic.served("bucket-500", new BucketMeters.Request(200, 0, 0, 0));

    sizes.measure();
    assertThat(registry.find("ninebark.bucket.size").gauges()).hasSize(BucketSizes.PAGE + 1);
    for (int done = BucketSizes.PAGE; done < ids.size(); done += BucketSizes.PAGE) {
      sizes.measure();
    }
    assertThat(registry.find("ninebark.bucket.size").gauges()).hasSize(BucketSizes.MAX_BUCKETS);
    assertThat(registry.get("ninebark.bucket.size").tag("bucket", "bucket-1049").gauge().value())
        .isEqualTo(7);
    assertThat(registry.get("ninebark.bucket.objects").tag("bucket", "bucket-1049").gauge().value())
        .isEqualTo(1);

    index.submit(new Command.DeleteBucket(ids.get(3)));
    index.submit(new Command.DeleteBucket(ids.get(500)));
    sizes.measure();
    assertThat(registry.getMeters())
        .extracting(meter -> meter.getId().getTag("bucket"))
        .contains("bucket-501")
        .doesNotContain("bucket-3", "bucket-500");
  }

  private BucketId create(int number) {
    var create = new Command.CreateBucket(new BucketName("bucket-" + number), OWNER, "us-east-1");
    return ((Reply.CreateBucket.Created) index.submit(create)).bucket().id();
  }
}
