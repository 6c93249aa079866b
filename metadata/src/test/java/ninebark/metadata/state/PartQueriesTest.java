package ninebark.metadata.state;

import static ninebark.metadata.fixture.HugeObject.LARGEST_PART_EXTENTS;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import ninebark.metadata.AccountId;
import ninebark.metadata.BucketName;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.ContentSlice;
import ninebark.metadata.ExtentReference;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.PartCursor;
import ninebark.metadata.PartInfo;
import ninebark.metadata.Precondition;
import ninebark.metadata.Query;
import ninebark.metadata.ReferencePosition;
import ninebark.metadata.VersionId;
import ninebark.metadata.VersionSelector;
import ninebark.metadata.Versioning;
import ninebark.metadata.fixture.HugeObject;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.metadata.message.QueryResponseFormat;
import ninebark.storagenode.Extent;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.StripeId;
import org.junit.jupiter.api.Test;

class PartQueriesTest {
  private static final int EXTENT_BYTES = 4 << 20;
  private static final ObjectKey KEY = new ObjectKey("huge");

  private final long now = System.currentTimeMillis();
  private final MemoryIndex index = MemoryIndex.atLevel(Query.ReadSlice.LEVEL - 1);

  private Extent extent(int serial) {
    return new Extent(new StripeId(now, serial), new GroupId(1), EXTENT_BYTES, 1 << 20);
  }

  private Content extents(int first, int count) {
    return new Content.Striped(
        IntStream.range(first, first + count).mapToObj(this::extent).toList());
  }

  private Content.Parts store(int partCount, IntFunction<Content> contents) throws IOException {
    index.submit(new Command.CreateBucket(new BucketName("films"), new AccountId("a"), "here"));
    var object = new HugeObject(index.findBucket("films").orElseThrow(), KEY, partCount);
    object.upload(index, contents);
    return object.complete(index);
  }

  private Content.Parts storeLargestParts(int partCount) throws IOException {
    return store(
        partCount,
        number -> new Content.Striped(Collections.nCopies(LARGEST_PART_EXTENTS, extent(number))));
  }

  private <R> int returnedBytes(Query<R> query) {
    return QueryResponseFormat.encode(
            query, new QueryResponseFormat.Response.Success<>(index.query(query)))
        .length;
  }

  @Test
  void a_slice_has_exactly_the_first_extents_of_its_range() throws IOException {
    var content = store(10, number -> extents(3 * (number - 1), 3));
    long size = 30L * EXTENT_BYTES;
    var random = new Random(1);
    for (int round = 0; round < 500; round++) {
      // Both ends lie at or beside the border of an extent.
      long offset =
          Math.clamp(random.nextLong(31) * EXTENT_BYTES + random.nextInt(-1, 2), 0, size - 1);
      long length =
          Math.clamp(random.nextLong(12) * EXTENT_BYTES + random.nextInt(-1, 2), 1, size - offset);
      var read = new Query.ReadSlice(content, offset, length, random.nextInt(1, 12));
      int first = (int) (offset / EXTENT_BYTES);
      int count = Math.min(read.limit(), (int) Math.ceilDiv(offset + length, EXTENT_BYTES) - first);

      assertThat(index.query(read))
          .as("%s", read)
          .contains(new ContentSlice((long) first * EXTENT_BYTES, extents(first, count)));
    }
    assertThat(index.query(new Query.ReadSlice(content, size, 1, 1))).isEmpty();
  }

  @Test
  void a_page_with_extents_is_limited_in_bytes_whatever_its_caller_asks_for() throws IOException {
    var content = storeLargestParts(20);
    var version = List.of(new Query.VersionName(KEY, VersionId.NULL));
    int limit = PartQueries.EXTENT_PAGE_BYTES + returnedBytes(new Query.ReadPart(content, 1));

    assertThat(
            List.<Query<?>>of(
                new Query.ReadSlice(content, 0, Long.MAX_VALUE, Integer.MAX_VALUE),
                new Query.ReadParts(content, 0, PartInfo.MAX_NUMBER),
                new Query.ReadReferences(content.object().bucket(), version, 0),
                new Query.ListReferences(ReferencePosition.START, PartInfo.MAX_NUMBER)))
        .allSatisfy(query -> assertThat(returnedBytes(query)).isBetween(limit / 2, limit));
  }

  @Test
  void a_list_of_parts_is_short_only_after_the_upgrade_and_a_cursor_finds_all() throws IOException {
    var content = storeLargestParts(120);
    assertThat(PartCursor.of(index, content).page(0, 1_000).parts()).hasSize(120);

    index.submit(new Command.RaiseFeatureLevel(Query.ReadSlice.LEVEL));

    var cursor = PartCursor.of(index, content);
    assertThat(cursor.page(0, 1_000).parts()).hasSizeLessThan(120);
    assertThat(cursor.page(0, 1_000).isTruncated()).isTrue();
    assertThat(cursor.page(110, 10).isTruncated()).isFalse();
    var numbers = new ArrayList<Integer>();
    for (var part = cursor.next(); part.isPresent(); part = cursor.next()) {
      numbers.add(part.get().number());
    }
    assertThat(numbers).isEqualTo(IntStream.rangeClosed(1, 120).boxed().toList());
  }

  @Test
  void moving_each_extent_of_a_large_part_does_not_decode_the_part_each_time() throws IOException {
    var content = store(1, _ -> extents(0, LARGEST_PART_EXTENTS));
    var part = new ExtentReference.PartReference(content.contentId(), 1);
    var moves =
        IntStream.range(0, LARGEST_PART_EXTENTS)
            .mapToObj(at ->
                new Command.ExtentMove(part, List.of(extent(at)), List.of(extent(5_000 + at))))
            .toList();
    var threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();

    long before = threads.getCurrentThreadAllocatedBytes();
    index.submit(new Command.MoveStripes(0, moves));

    assertThat((threads.getCurrentThreadAllocatedBytes() - before) / moves.size())
        .isBetween(1L, 100_000L);
    assertThat(index.query(new Query.ReadPart(content, 1)).orElseThrow().content())
        .isEqualTo(extents(5_000, LARGEST_PART_EXTENTS));
  }

  @Test
  void a_later_part_does_not_take_the_place_of_an_erased_one() throws IOException {
    var content = store(3, number -> extents(2 * number, 2));
    index.submit(
        new Command.DeleteObject(
            content.object().bucket(), KEY, VersionSelector.CURRENT, Precondition.NONE, false));
    var first = index.query(new Query.ListGarbage(Long.MAX_VALUE, 1)).getFirst();
    index.submit(new Command.RemoveGarbage(List.of(first.id())));

    assertThat(index.query(new Query.ReadPart(content, 2))).isPresent();
    assertThat(index.query(new Query.ReadParts(content, 0, 1))).isEmpty();
    assertThat(index.query(new Query.ReadSlice(content, 0, 1, 1))).isEmpty();
  }

  @Test
  void a_page_has_the_requested_parts_also_if_the_last_one_is_empty() {
    var bucket = new OneBucket(Versioning.OFF);
    int large = OneBucket.PART_BYTES;
    bucket.putParts(
        "key",
        List.of(bucket.stripe(large), bucket.stripe(large), new Content.Inline(new byte[0])));
    var content = (Content.Parts) bucket.find("key").orElseThrow().content();

    for (int skipped : List.of(0, 1, 2)) {
      for (int limit = 0; limit <= 4; limit++) {
        var expected = Stream.of(1, 2, 3).skip(skipped).limit(limit).toList();
        assertThat(bucket.query(new Query.ListStoredParts(content, skipped, limit)))
            .map(PartInfo::number)
            .isEqualTo(expected);
        assertThat(bucket.query(new Query.ReadParts(content, (long) skipped * large, limit)))
            .map(part -> part.info().number())
            .isEqualTo(expected);
      }
    }
  }
}
