package ninebark.gateway;

import static ninebark.metadata.fixture.HugeObject.LARGEST_PART_EXTENTS;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.ref.WeakReference;
import java.net.URI;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import ninebark.metadata.Bucket;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.ForwardingIndex;
import ninebark.metadata.Index;
import ninebark.metadata.NewObject;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Precondition;
import ninebark.metadata.Query;
import ninebark.metadata.fixture.HugeObject;
import ninebark.metadata.message.QueryResponseFormat;
import ninebark.storagenode.Extent;
import ninebark.storagenode.fixture.Waiting;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.CompletedPart;

/** Counts the extents that requests fetch and hold. All extents name the same short stripe. */
@Tag("gate")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class HugeObjectTest {
  private static final String BUCKET = "films";
  private static final int STRIPE_BYTES = 20_000;
  private static final long PART_BYTES = (long) LARGEST_PART_EXTENTS * STRIPE_BYTES;

  private final byte[] stripe = new byte[STRIPE_BYTES];
  private final AtomicInteger largestResponseBytes = new AtomicInteger();

  /** The extents that the index has returned for objects without parts. */
  private final List<WeakReference<Extent>> returned = new CopyOnWriteArrayList<>();

  /** The next lookup of this offset finds no part, as after a transition and its grace time. */
  private final AtomicLong movedOffset = new AtomicLong(Long.MAX_VALUE);

  private TestStore store;
  private Gateway observed;
  private S3Client s3;
  private Bucket bucket;
  private Content largest;

  private final class ObservedIndex implements ForwardingIndex {
    @Override
    public Index index() {
      return store.index;
    }

    @Override
    @SuppressWarnings("unchecked")
    public <R> R query(Query<R> query) throws IOException {
      if (query instanceof Query.ReadSlice read
          && movedOffset.compareAndSet(read.offset(), Long.MAX_VALUE)) {
        return (R) Optional.empty();
      }
      R result = index().query(query);
      var response =
          QueryResponseFormat.encode(query, new QueryResponseFormat.Response.Success<>(result));
      largestResponseBytes.accumulateAndGet(response.length, Math::max);
      if (result instanceof Query.AccessState state) {
        state
            .object()
            .flatMap(Query.Lookup::hit)
            .flatMap(Query.FoundObject::content)
            .ifPresent(this::note);
      } else if (result instanceof Query.Lookup.Hit<?>(Query.StoredObject object)) {
        note(object.content());
      }
      return result;
    }

    private void note(Content content) {
      if (content instanceof Content.Striped(var extents)) {
        returned.addAll(extents.stream().map(WeakReference::new).toList());
      }
    }
  }

  @BeforeAll
  void start() throws IOException {
    store = TestStore.start();
    observed = store.secondGateway(new ObservedIndex());
    s3 =
        TestStore.sdk(
            URI.create("http://127.0.0.1:" + observed.address().getPort()),
            AwsBasicCredentials.create(TestStore.ACCESS_KEY, TestStore.SECRET_KEY));
    s3.createBucket(r -> r.bucket(BUCKET));
    new Random(1).nextBytes(stripe);
    s3.putObject(r -> r.bucket(BUCKET).key("model"), RequestBody.fromBytes(stripe));
    bucket = store.index.findBucket(BUCKET).orElseThrow();
    var model =
        store
            .index
            .query(new Query.ReadObject(bucket.id(), new ObjectKey("model")))
            .hit()
            .orElseThrow();
    largest =
        new Content.Striped(
            Collections.nCopies(
                LARGEST_PART_EXTENTS, ((Content.Striped) model.content()).extents().getFirst()));
    var single =
        new NewObject(
            HugeObject.PART_ETAG,
            PART_BYTES,
            "STANDARD",
            TestStore.ROOT,
            List.of(),
            List.of(),
            largest);
    store.index.submit(
        new Command.PutObject(bucket.id(), new ObjectKey("single"), single, Precondition.NONE));
  }

  @AfterAll
  void stop() {
    s3.close();
    observed.close(Duration.ZERO);
    store.close();
  }

  private byte[] read(String key, long first, int length) {
    return s3.getObjectAsBytes(
            r -> r.bucket(BUCKET).key(key).range("bytes=" + first + "-" + (first + length - 1)))
        .asByteArray();
  }

  @Test
  void large_parts_are_listed_and_completed_in_short_pages_and_read_in_slices() throws IOException {
    var object = new HugeObject(bucket, new ObjectKey("huge"), 120);
    object.upload(store.index, _ -> largest);
    var upload = HugeObject.UPLOAD.value();

    var pages = s3.listPartsPaginator(r -> r.bucket(BUCKET).key("huge").uploadId(upload));
    var parts =
        pages.parts().stream()
            .map(part ->
                CompletedPart.builder().partNumber(part.partNumber()).eTag(part.eTag()).build())
            .toList();
    assertThat(pages.stream()).hasSizeGreaterThan(1);
    assertThat(parts).hasSize(object.partCount());
    s3.completeMultipartUpload(r ->
        r.bucket(BUCKET).key("huge").uploadId(upload).multipartUpload(all -> all.parts(parts)));
    assertThat(
            s3.getObjectAttributes(
                    r -> r.bucket(BUCKET).key("huge").objectAttributesWithStrings("ObjectParts"))
                .objectParts()
                .isTruncated())
        .isTrue();

    largestResponseBytes.set(0);
    var bytes = read("huge", 7 * PART_BYTES - 3 * STRIPE_BYTES - 1, 9 * STRIPE_BYTES + 1);
    for (int at = 1; at < bytes.length; at += STRIPE_BYTES) {
      assertThat(Arrays.copyOfRange(bytes, at, at + STRIPE_BYTES)).isEqualTo(stripe);
    }
    assertThat(largestResponseBytes.get()).isBetween(1, 2_000);
  }

  @Test
  void a_download_looks_its_version_up_again_if_its_next_slice_is_gone() throws IOException {
    var object = new HugeObject(bucket, new ObjectKey("moved"), 1);
    object.upload(store.index, _ -> largest);
    var _ = object.complete(store.index);
    movedOffset.set(2 * STRIPE_BYTES);

    // The SDK does not retry a response that is read as a stream.
    try (var body = s3.getObject(r -> r.bucket(BUCKET).key("moved").range("bytes=0-59999"))) {
      assertThat(body.readAllBytes()).hasSize(3 * STRIPE_BYTES).endsWith(stripe);
    }
    assertThat(movedOffset).hasValue(Long.MAX_VALUE);
  }

  @Test
  void a_range_of_an_object_without_parts_keeps_only_its_own_extents() throws Exception {
    var upload = s3.createMultipartUpload(r -> r.bucket(BUCKET).key("copy")).uploadId();
    for (var request :
        List.<Runnable>of(
            () -> assertThat(read("single", 500L * STRIPE_BYTES, STRIPE_BYTES)).isEqualTo(stripe),
            () ->
                s3.uploadPartCopy(r ->
                    r.sourceBucket(BUCKET)
                        .sourceKey("single")
                        .copySourceRange("bytes=100000-100009")
                        .destinationBucket(BUCKET)
                        .destinationKey("copy")
                        .uploadId(upload)
                        .partNumber(1)))) {
      returned.clear();
      whileReading(
          request,
          () -> {
            System.gc();
            assertThat(returned).hasSize(LARGEST_PART_EXTENTS);
            assertThat(returned.stream().filter(extent -> !extent.refersTo(null)).count()).isOne();
          });
    }
  }

  @Test
  void the_extents_of_a_download_or_a_copy_count_against_the_memory_of_clients() throws Exception {
    var reserved = store.registry.get("ninebark.s3.clients.bytes").gauge();
    try (var client = store.sdk()) {
      for (var request :
          List.<Runnable>of(
              () -> client.getObjectAsBytes(r -> r.bucket(BUCKET).key("single")),
              () ->
                  client.copyObject(r ->
                      r.sourceBucket(BUCKET)
                          .sourceKey("single")
                          .destinationBucket(BUCKET)
                          .destinationKey("copy")
                          .storageClass("REDUCED_REDUNDANCY")))) {
        whileReading(
            request,
            () -> assertThat(reserved.value()).isGreaterThan(200.0 * LARGEST_PART_EXTENTS));
        Waiting.await(() -> reserved.value() < 32 << 10);
      }
    }
  }

  /** Runs a check while a request waits for its first stripe. */
  private void whileReading(Runnable request, Runnable check) throws Exception {
    Waiting.await(() -> store.stripes.openReaders.get() == 0);
    store.stripes.readable = new CountDownLatch(1);
    var response = CompletableFuture.runAsync(request);
    try {
      Waiting.await(() -> store.stripes.openReaders.get() > 0 || response.isDone());
      check.run();
    } finally {
      store.stripes.readable.countDown();
      response.join();
    }
  }
}
