package ninebark.lifecycle.tier;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Semaphore;
import ninebark.erasure.Scheme;
import ninebark.lifecycle.archive.ArchiveSource;
import ninebark.lifecycle.archive.MemoryIdentities;
import ninebark.metadata.AccountId;
import ninebark.metadata.BucketId;
import ninebark.metadata.BucketName;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.ETag;
import ninebark.metadata.ForwardingIndex;
import ninebark.metadata.Index;
import ninebark.metadata.NewObject;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Precondition;
import ninebark.metadata.Query;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.metadata.lifecycle.TierAdmin;
import ninebark.metadata.pack.TierRecall;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.Extent;
import ninebark.storagenode.Packs;
import ninebark.storagenode.RootKeys;
import ninebark.storagenode.StripeOwner;
import ninebark.storagenode.UnreadableException;
import ninebark.storagenode.fixture.MemoryProvider;
import ninebark.storagenode.fixture.MemoryStripes;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Lets the provider of a tier lose packs, and the index fail. */
class TierFailuresTest {
  private static final String TIER = "COLD";
  private static final AccountId OWNER = new AccountId("a".repeat(64));
  private static final UUID STORE = new UUID(0, 1);
  private static final ObjectKey KEY = new ObjectKey("key");
  private static final int LENGTH = 20_000;

  private Instant now = Instant.parse("2027-01-01T00:00:00Z");
  private boolean isIndexOffline;
  private final MemoryProvider provider = new MemoryProvider();
  private final MemoryStripes stripes = new MemoryStripes(1 << 20);
  private final MemoryIndex rows = new MemoryIndex(() -> now);
  private final ForwardingIndex index =
      new ForwardingIndex() {
        @Override
        public Index index() {
          return rows;
        }

        @Override
        public <R> R query(Query<R> query) throws IOException {
          if (isIndexOffline) {
            throw new IOException("the index is offline");
          }
          return rows.query(query);
        }
      };
  private final Tiers tiers =
      new Tiers(
          index,
          new DataCipher(new byte[RootKeys.KEY_BYTES]),
          (_, _, _) -> provider,
          () -> now,
          new SimpleMeterRegistry());
  private final TierWorker.Setup setup =
      new TierWorker.Setup(
          new ArchiveSource(STORE, index, stripes, new MemoryIdentities(OWNER)),
          Duration.ZERO,
          Duration.ofHours(4),
          Packs.Throttle.NONE,
          new TierRecall(index, stripes, _ -> Optional.empty(), () -> 1),
          () -> true,
          () -> true);
  private BucketId bucket;
  private TierFolder folder;

  @BeforeEach
  void storeObjectInTier() throws IOException {
    index.submit(new Command.CreateBucket(new BucketName("photos"), OWNER, "here"));
    bucket = index.findBucket("photos").orElseThrow().id();
    new TierCommands(tiers, STORE, "local")
        .add(TierAdmin.Settings.of(TIER, "http://provider/cold", "id", "secret"), "local");
    try (var out = stripes.write(new StripeOwner(1, "key", 1, 0), Scheme.rs(2, 1))) {
      out.write(ByteBuffer.allocate(LENGTH));
      var object =
          new NewObject(
              new ETag("0".repeat(32)),
              LENGTH,
              TIER,
              OWNER,
              List.of(),
              List.of(),
              new Content.Striped(out.finish()));
      index.submit(new Command.PutObject(bucket, KEY, object, Precondition.NONE));
    }
    folder = new TierFolder(tiers, tiers.require(TIER), setup, () -> false);
  }

  private void upload() throws IOException, InterruptedException {
    now = now.plusSeconds(60);
    boolean _ = folder.upload(new Semaphore(1));
  }

  private Extent extent() {
    var object = rows.query(new Query.ReadObject(bucket, KEY)).hit().orElseThrow();
    return ((Content.Striped) object.content()).extents().getFirst();
  }

  private void losePackOfData() {
    provider.objects.values().removeIf(bytes -> bytes.length >= LENGTH);
  }

  @Test
  void data_stays_on_the_disks_if_its_pack_is_missing_when_it_is_read_back() throws Exception {
    provider.observer = _ -> losePackOfData();

    assertThatThrownBy(this::upload).hasMessageContaining("read-back verification");
    assertThat(extent().isIn(TIER)).isFalse();

    provider.observer = _ -> {};
    upload();

    assertThat(extent().isIn(TIER)).isTrue();
    assertThat(tiers.readVerified(extent())).hasSize(extent().storedLength());
  }

  @Test
  void a_read_names_a_lost_pack_and_not_the_index_that_cannot_record_the_loss() throws Exception {
    upload();
    assertThat(tiers.read(extent(), 0, 1)).hasSize(1);
    losePackOfData();
    isIndexOffline = true;

    assertThatThrownBy(() -> tiers.read(extent(), 0, 1))
        .isInstanceOf(UnreadableException.class)
        .hasMessageContaining("is missing");
    assertThat(tiers.isOnline(TIER)).isTrue();
  }

  @Test
  void the_problems_of_a_tier_stay_in_the_status_while_the_index_is_offline() throws IOException {
    TierStatus.saveFailure(tiers, tiers.require(TIER), Optional.of("AccessDenied"));
    try (var worker = new TierWorker(tiers, setup, new SimpleMeterRegistry())) {
      var before = worker.status();
      isIndexOffline = true;

      assertThat(worker.status())
          .isEqualTo(before)
          .singleElement()
          .asString()
          .contains("AccessDenied");
    }
  }
}
