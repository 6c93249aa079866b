package ninebark.metadata.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.SortedSet;
import java.util.TreeSet;
import ninebark.metadata.AccountId;
import ninebark.metadata.BucketId;
import ninebark.metadata.BucketName;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.ETag;
import ninebark.metadata.Header;
import ninebark.metadata.Listing;
import ninebark.metadata.NewObject;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Precondition;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.UploadId;
import ninebark.metadata.VersionListing;
import ninebark.metadata.Versioning;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.storagenode.fixture.Seeds;
import org.junit.jupiter.api.Test;

class ListingTest {
  private static final AccountId OWNER = new AccountId("owner");

  /** Parts of keys that sort differently in UTF-16, are empty, or need escaping. */
  private static final List<String> PIECES =
      List.of(
          "a",
          "b",
          "/",
          "//",
          "-",
          "\0",
          "\u0001",
          "\u007f",
          "\u00ff",
          "\uffff",
          "\ud800\udc00",
          "\udbff\udfff",
          "ab",
          "\ud83d\ude00",
          "%",
          ".");

  private final MemoryIndex index = new MemoryIndex();

  private BucketId bucket(String name) {
    var made = index.submit(new Command.CreateBucket(new BucketName(name), OWNER, "us-east-1"));
    return ((Reply.CreateBucket.Created) made).bucket().id();
  }

  private void put(BucketId bucket, String key) {
    var object =
        new NewObject(
            new ETag("e"),
            0,
            "STANDARD",
            OWNER,
            List.of(),
            List.of(),
            new Content.Inline(new byte[0]));
    index.submit(new Command.PutObject(bucket, new ObjectKey(key), object, Precondition.NONE));
  }

  @Test
  void versions_are_counted_by_a_header_in_pages_of_any_size() {
    var bucket = bucket("measured");
    index.submit(new Command.SetVersioning(bucket, Versioning.ENABLED));
    put(bucket, "without-header");
    for (int i = 0; i < 20; i++) {
      var headers = List.of(new Header("color", i % 4 == 0 ? "red" : "blue"));
      var object =
          new NewObject(
              new ETag("e"),
              i,
              "STANDARD",
              OWNER,
              headers,
              List.of(),
              new Content.Inline(new byte[0]));
      var key = new ObjectKey("key-" + i % 7);
      index.submit(new Command.PutObject(bucket, key, object, Precondition.NONE));
    }
    for (int limit : new int[] {1, 3, 100}) {
      var sums = new HashMap<String, Query.Count>();
      Optional<Query.RowPosition> from = Optional.empty();
      do {
        var page = index.query(new Query.MeasureHeader(bucket, "color", from, limit));
        page.byValue().forEach((color, count) -> sums.merge(color, count, Query.Count::plus));
        from = page.resumeFrom();
      } while (from.isPresent());
      assertThat(sums)
          .containsOnly(
              Map.entry("red", new Query.Count(5, 40)),
              Map.entry("blue", new Query.Count(15, 150)));
    }
  }

  private static int byUtf8(String a, String b) {
    return Arrays.compareUnsigned(
        a.getBytes(StandardCharsets.UTF_8), b.getBytes(StandardCharsets.UTF_8));
  }

  private static String name(Listing.Entry entry) {
    return switch (entry) {
      case Listing.Entry.Key key -> key.key();
      case Listing.Entry.CommonPrefix(var prefix) -> "CP:" + prefix;
    };
  }

  /** Returns the expected listing without pages, computed in the simplest way. */
  private static List<String> model(
      SortedSet<String> keys, String prefix, String delimiter, String after) {
    var shown = new LinkedHashSet<String>();
    for (var key : keys) {
      if (key.startsWith(prefix)) {
        int at = delimiter.isEmpty() ? -1 : key.indexOf(delimiter, prefix.length());
        var entry = at < 0 ? key : key.substring(0, at + delimiter.length());
        if (after.isEmpty() || byUtf8(entry, after) > 0) {
          shown.add(at < 0 ? entry : "CP:" + entry);
        }
      }
    }
    return List.copyOf(shown);
  }

  private static String text(Random random, int most) {
    var text = new StringBuilder();
    for (int pieces = random.nextInt(most + 1); pieces > 0; pieces--) {
      text.append(PIECES.get(random.nextInt(PIECES.size())));
    }
    return text.toString();
  }

  @Test
  void every_listing_of_random_keys_matches_a_naive_one() {
    long seed = Seeds.choose();
    var random = new Random(seed);
    for (int round = 0; round < 40; round++) {
      var bucket = bucket("bucket-" + round);
      var keys = new TreeSet<String>(ListingTest::byUtf8);
      for (int i = 0; i < 60; i++) {
        var key = text(random, 5);
        if (!key.isEmpty()) {
          keys.add(key);
          put(bucket, key);
        }
      }
      var some = List.copyOf(keys);
      for (int i = 0; i < 60; i++) {
        var prefix = text(random, 2);
        var delimiter = text(random, 1);
        var after =
            switch (random.nextInt(4)) {
              case 0 -> "";
              case 1 -> some.get(random.nextInt(some.size()));
              case 2 -> prefix + text(random, 2);
              default -> text(random, 3);
            };
        int limit = 1 + random.nextInt(5);
        var expected = model(keys, prefix, delimiter, after);
        var listed = new ArrayList<String>();
        Optional<String> resume = Optional.of(after);
        while (resume.isPresent()) {
          var page =
              index.query(new Query.ListObjects(bucket, prefix, delimiter, resume.get(), limit));
          assertThat(page.entries()).hasSizeLessThanOrEqualTo(limit);
          assertThat(page.truncated()).isEqualTo(page.resumeAfter().isPresent());
          page.entries().forEach(entry -> listed.add(name(entry)));
          resume = page.resumeAfter();
        }
        assertThat(listed)
            .as("prefix '%s' delimiter '%s' after '%s' of %s", prefix, delimiter, after, keys)
            .isEqualTo(expected);
      }
    }
  }

  @Test
  void a_listing_with_a_delimiter_skips_the_keys_of_a_common_prefix() {
    var bucket = bucket("deep");
    for (int prefix = 0; prefix < 100; prefix++) {
      for (int i = 0; i < 50; i++) {
        put(bucket, String.format("p%03d/k%03d", prefix, i));
      }
    }
    var page = index.query(new Query.ListObjects(bucket, "", "/", "", 1000));
    assertThat(page.entries()).hasSize(100);
    assertThat(page.rowsRead()).isEqualTo(100);
    assertThat(page.truncated()).isFalse();
  }

  @Test
  void a_page_with_limit_zero_is_empty_and_final() {
    var bucket = bucket("none");
    put(bucket, "a");
    var page = index.query(new Query.ListObjects(bucket, "", "", "", 0));
    assertThat(page.entries()).isEmpty();
    assertThat(page.truncated()).isFalse();
    upload(bucket, "a", 1);
    assertThat(index.query(new Query.ListUploads(bucket, "", "", "", Optional.empty(), 0)))
        .isEqualTo(new Query.UploadListing(List.of(), List.of(), false, "", Optional.empty()));
    assertThat(index.query(new Query.ListVersions(bucket, "", "", Optional.empty(), 0)))
        .isEqualTo(new VersionListing(List.of(), Optional.empty()));
  }

  @Test
  void a_listing_ends_where_its_bucket_ends() {
    var first = bucket("first");
    var second = bucket("second");
    put(first, "z");
    put(second, "a");
    assertThat(index.query(new Query.ListObjects(first, "", "", "", 10)).entries()).hasSize(1);
    assertThat(index.query(new Query.ListObjects(first, "", "", "zz", 10)).entries()).isEmpty();
    assertThat(index.query(new Query.ListObjects(second, "", "", "", 10)).entries()).hasSize(1);
  }

  private UploadId upload(BucketId bucket, String key, int number) {
    var id = new UploadId(String.format("%032x", number));
    index.submit(
        new Command.CreateUpload(
            bucket,
            new ObjectKey(key),
            id,
            number,
            "STANDARD",
            OWNER,
            List.of(),
            Optional.empty()));
    return id;
  }

  @Test
  void uploads_are_listed_by_key_then_by_id_across_pages() {
    var bucket = bucket("uploads");
    var expected = new ArrayList<String>();
    int number = 0;
    for (var key : List.of("a", "a/b", "a/c", "b", "\uffff", "\ud800\udc00")) {
      for (int i = 0; i < 3; i++) {
        expected.add(key + " " + upload(bucket, key, ++number));
      }
    }
    for (int limit = 1; limit <= 7; limit++) {
      var listed = new ArrayList<String>();
      var afterKey = "";
      Optional<UploadId> afterUpload = Optional.empty();
      while (true) {
        var page = index.query(new Query.ListUploads(bucket, "", "", afterKey, afterUpload, limit));
        page.uploads().forEach(upload -> listed.add(upload.key() + " " + upload.id()));
        if (!page.truncated()) {
          break;
        }
        afterKey = page.nextKey();
        afterUpload = page.nextUpload();
      }
      assertThat(listed).isEqualTo(expected);
    }
    var rolled = index.query(new Query.ListUploads(bucket, "", "/", "", Optional.empty(), 100));
    assertThat(rolled.commonPrefixes()).containsExactly("a/");
    assertThat(rolled.uploads()).hasSize(12);
    var behindKey = index.query(new Query.ListUploads(bucket, "", "", "a", Optional.empty(), 1));
    assertThat(behindKey.uploads().getFirst().key().value()).isEqualTo("a/b");
  }

  @Test
  void every_listing_of_uploads_matches_a_naive_one() {
    var random = new Random(Seeds.choose());
    var bucket = bucket("uploads");
    var keys = new TreeSet<String>(ListingTest::byUtf8);
    keys.add("a".repeat(ObjectKey.MAX_BYTES));
    while (keys.size() < 40) {
      keys.add(PIECES.get(random.nextInt(4)) + text(random, 2));
    }
    int number = 0;
    for (var key : keys) {
      upload(bucket, key, ++number);
      upload(bucket, key, ++number);
    }
    for (int round = 0; round < 60; round++) {
      var prefix = random.nextBoolean() ? "" : PIECES.get(random.nextInt(4));
      var delimiter = random.nextBoolean() ? "/" : text(random, 1);
      var after = text(random, 1);
      int limit = 1 + random.nextInt(3);
      var expected =
          model(keys, prefix, delimiter, after).stream()
              .flatMap(name -> Collections.nCopies(name.startsWith("CP:") ? 1 : 2, name).stream())
              .toList();

      var listed = new ArrayList<String>();
      var list = new Query.ListUploads(bucket, prefix, delimiter, after, Optional.empty(), limit);
      for (boolean hasMore = true; hasMore; ) {
        var page = index.query(list);
        int before = listed.size();
        page.uploads().forEach(upload -> listed.add(upload.key().value()));
        page.commonPrefixes().forEach(common -> listed.add("CP:" + common));
        assertThat(listed.size()).isEqualTo(Math.min(before + limit, expected.size()));
        hasMore = page.truncated();
        assertThat(hasMore).isEqualTo(listed.size() < expected.size());
        list =
            new Query.ListUploads(
                bucket, prefix, delimiter, page.nextKey(), page.nextUpload(), limit);
      }
      assertThat(listed).as("%s", list).containsExactlyInAnyOrderElementsOf(expected);
    }
  }
}
