package ninebark.lifecycle.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import ninebark.erasure.Scheme;
import ninebark.lifecycle.backup.ArchiveFiles;
import ninebark.lifecycle.backup.RestoreScope;
import ninebark.metadata.AccountId;
import ninebark.metadata.BucketId;
import ninebark.metadata.BucketName;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.DocumentName;
import ninebark.metadata.ETag;
import ninebark.metadata.Index;
import ninebark.metadata.NewObject;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Precondition;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.UploadId;
import ninebark.metadata.VersionId;
import ninebark.metadata.VersionSelector;
import ninebark.metadata.Versioning;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.Extent;
import ninebark.storagenode.RootKeys;
import ninebark.storagenode.StripeOwner;
import ninebark.storagenode.fixture.MemoryProvider;
import ninebark.storagenode.fixture.MemoryStripes;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Writes archives with such small limits that a few kilobytes behave like terabytes. */
class LargeArchiveTest {
  private static final AccountId OWNER = new AccountId("a".repeat(64));
  private static final int STRIPE_BYTES = 1_000;
  private static final int REWRITE_ENTRY_COUNT = 40;
  private static final int KEY_ENTRY_COUNT = 10;

  /** Versions of more than 5 stripes are large, and a round uploads 16 of their stripes. */
  private static final WriterLimits LIMITS =
      new WriterLimits(
          500, 4, 1_000, 5 * STRIPE_BYTES, 16 * STRIPE_BYTES, REWRITE_ENTRY_COUNT, KEY_ENTRY_COUNT);

  private Instant now = Instant.parse("2027-01-01T00:00:00Z");
  private final DataCipher cipher = new DataCipher(new byte[RootKeys.KEY_BYTES]);
  private final MemoryProvider provider = new MemoryProvider();
  private final MemoryStripes stripes = new MemoryStripes(STRIPE_BYTES);
  private final MemoryIndex index = new MemoryIndex(() -> now);
  private final Random random = new Random(1);
  private BucketId bucket;
  private ManifestWriter writer;
  private ManifestWriter.Result lastRound;
  private Duration mergeInterval = Duration.ofDays(1);

  @BeforeEach
  void createStore() throws IOException {
    index.submit(new Command.CreateBucket(new BucketName("films"), OWNER, "here"));
    bucket = index.findBucket("films").orElseThrow().id();
    restart(Optional.empty());
  }

  private void restart(Optional<Manifest> head) {
    writer =
        new ManifestWriter(
            new ArchiveSource(new UUID(0, 1), index, stripes, new MemoryIdentities(OWNER)),
            provider,
            cipher,
            head,
            LIMITS);
  }

  private Manifest round() throws IOException {
    now = now.plusSeconds(30);
    lastRound = writer.write(now, mergeInterval.multipliedBy(4), Optional.empty());
    return lastRound.manifest();
  }

  private Content.Striped write(int stripeCount) throws IOException {
    var bytes = new byte[stripeCount * STRIPE_BYTES];
    random.nextBytes(bytes);
    try (var out = stripes.write(new StripeOwner(1, "key", 1, 0), Scheme.rs(2, 1))) {
      out.write(ByteBuffer.wrap(bytes));
      return new Content.Striped(out.finish());
    }
  }

  private ETag etag() {
    return new ETag("%032x".formatted(random.nextInt(Integer.MAX_VALUE)));
  }

  private List<Extent> put(String key, int stripeCount) throws IOException {
    var content = write(stripeCount);
    var object =
        new NewObject(
            etag(),
            (long) stripeCount * STRIPE_BYTES,
            "STANDARD",
            OWNER,
            List.of(),
            List.of(),
            content);
    index.submit(new Command.PutObject(bucket, new ObjectKey(key), object, Precondition.NONE));
    return content.extents();
  }

  /** Returns the ranges of each key in a manifest. */
  private Map<String, List<PackRange>> catalogOf(Manifest manifest, Consumer<String> damage)
      throws IOException {
    var ranges = new TreeMap<String, List<PackRange>>();
    var catalog = new Catalog(new Archive(provider, cipher), manifest.runs(), damage);
    for (var entry = catalog.next(); entry.isPresent(); entry = catalog.next()) {
      for (var blob : entry.get().item().blobs()) {
        ranges.computeIfAbsent(entry.get().key().key(), _ -> new ArrayList<>()).add(blob.range());
      }
    }
    return ranges;
  }

  private Map<String, List<PackRange>> catalogOf(Manifest manifest) throws IOException {
    return catalogOf(manifest, damage -> assertThat(damage).isNull());
  }

  private void assertHas(Manifest manifest, String key, List<Extent> extents) throws IOException {
    var archive = new Archive(provider, cipher);
    var ranges = catalogOf(manifest).get(key);
    assertThat(ranges).hasSameSizeAs(extents);
    for (int at = 0; at < extents.size(); at++) {
      assertThat(archive.read(ranges.get(at))).isEqualTo(stripes.storedBytes(extents.get(at)));
    }
  }

  private List<String> waiting(Manifest manifest) {
    return manifest.progress().get(bucket.value()).waiting();
  }

  /** Returns how often the provider has received a stripe. */
  private long uploadCount(Extent extent) throws IOException {
    var stripe = new String(stripes.storedBytes(extent), StandardCharsets.ISO_8859_1);
    return provider.objects.values().stream()
        .filter(pack -> new String(pack, StandardCharsets.ISO_8859_1).contains(stripe))
        .count();
  }

  @Test
  void a_large_object_delays_no_other_and_is_uploaded_once_despite_restarts_merges_and_pruning()
      throws IOException {
    var earlier = put("film", 1);
    var _ = round();
    var film = put("film", 100);
    var poster = put("poster", 7);
    mergeInterval = Duration.ZERO;
    int roundCount = 0;
    Manifest manifest;
    do {
      var note = put("note", 1);
      restart(writer.chain().head());
      manifest = round();
      roundCount++;
      assertHas(manifest, "note", note);
      assertThat(manifest.isComplete()).isTrue();
      if (roundCount >= 2) {
        assertHas(manifest, "poster", poster);
      }
      if (waiting(manifest).contains("film")) {
        assertThat(manifest.hasAllChanges()).isFalse();
        assertThat(lastRound.hasMore()).isTrue();
        assertHas(manifest, "film", earlier);
      }
      prune(manifest);
    } while (!manifest.hasAllChanges());
    assertThat(roundCount).isBetween(100 / 16, 100 / LargeUploads.PIECE_EXTENTS);
    assertHas(manifest, "film", film);
    for (var extent : film) {
      assertThat(uploadCount(extent)).isOne();
    }
    assertThat(round().runs())
        .as("the pieces are dropped")
        .extracting(Manifest.Run::entryCount)
        .containsExactly(3L);
  }

  @Test
  void a_large_object_that_cannot_be_read_is_named_and_retried_and_delays_no_other()
      throws IOException {
    var large = put("large", 10);
    var small = put("small", 1);
    stripes.unreadable.add(large.get(7).stripe());

    var manifest = round();

    assertThat(manifest.progress().get(bucket.value()).unreadable()).containsExactly("large");
    assertHas(manifest, "small", small);

    stripes.unreadable.clear();
    assertHas(round(), "large", large);
  }

  /** Returns the objects of an archive whose catalog needs several rounds for a full run. */
  private Map<String, List<Extent>> fill() throws IOException {
    var objects = new TreeMap<String, List<Extent>>();
    for (int count = 0; count < 15 * REWRITE_ENTRY_COUNT; count++) {
      objects.put("key %03d".formatted(count), put("key %03d".formatted(count), 1));
    }
    var _ = round();
    return objects;
  }

  private void assertHasExactly(Manifest manifest, Map<String, List<Extent>> objects)
      throws IOException {
    var archive = new Archive(provider, cipher);
    var catalog = catalogOf(manifest);
    assertThat(catalog.keySet()).isEqualTo(objects.keySet());
    for (var object : objects.entrySet()) {
      assertThat(archive.read(catalog.get(object.getKey()).getFirst()))
          .isEqualTo(stripes.storedBytes(object.getValue().getFirst()));
    }
  }

  @Test
  void a_full_run_continues_after_each_restart_and_delays_no_restore_point() throws IOException {
    var objects = fill();
    var before = writer.chain().head().orElseThrow().runs();
    now = now.plus(mergeInterval);

    int roundCount = 0;
    Manifest manifest;
    do {
      // One change is behind the rewritten keys, and one is ahead of them.
      var deleted = "key %03d".formatted(roundCount);
      var changed = "key %03d".formatted(599 - roundCount);
      index.submit(new Command.DeleteObject(bucket, new ObjectKey(deleted), Precondition.NONE));
      objects.remove(deleted);
      objects.put(changed, put(changed, 1));
      restart(writer.chain().head());
      manifest = round();
      prune(manifest);

      assertThat(++roundCount).isLessThanOrEqualTo(15);
      assertThat(manifest.hasAllChanges()).isTrue();
      assertThat(lastRound.hasMore()).isEqualTo(manifest.rewrite().isPresent());
      assertHasExactly(manifest, objects);
    } while (manifest.rewrite().isPresent());

    assertThat(roundCount).isEqualTo(15);
    assertThat(manifest.runs()).doesNotContainAnyElementsOf(before).hasSizeLessThan(12);
    assertSmall(
        new Archive(provider, cipher),
        manifest.runs().getFirst().table(),
        manifest.runs().getFirst().height());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_full_run_that_meets_damage_ends_with_a_whole_catalog(boolean isOwnPartLost)
      throws IOException {
    var objects = fill();
    var old = writer.chain().head().orElseThrow().runs().getFirst();
    now = now.plus(mergeInterval);
    var written = round().rewrite().orElseThrow().written().orElseThrow();
    var lost = new TreeMap<String, byte[]>();
    for (var pack : (isOwnPartLost ? written : old).table().getFirst().packs()) {
      lost.put(ArchiveFormat.name(pack), provider.objects.remove(ArchiveFormat.name(pack)));
    }

    var manifest = round();
    assertThat(lastRound.damage()).isPresent();
    // Damage that passes must not leave a gap either.
    provider.objects.putAll(lost);
    for (int count = 0; !manifest.hasAllChanges() || manifest.rewrite().isPresent(); count++) {
      assertThat(count).isLessThan(40);
      restart(writer.chain().head());
      manifest = round();
    }

    assertHasExactly(manifest, objects);
  }

  @Test
  void a_check_of_digests_reads_each_page_of_a_full_run_once_and_not_once_per_round()
      throws IOException {
    var _ = fill();
    now = now.plus(mergeInterval);
    var manifests = new ArrayList<Manifest>();
    do {
      manifests.add(round());
    } while (lastRound.hasMore());
    var readPacks = new ArrayList<String>();
    provider.observer = readPacks::add;

    for (var manifest : manifests) {
      readPacks.clear();
      new DigestCheck(new Archive(provider, cipher), _ -> true, (_, damage) -> fail(damage))
          .checkNew(manifest);

      assertThat(readPacks)
          .isNotEmpty()
          .isSubsetOf(
              manifest.newPacks().keySet().stream()
                  .map(pack -> "read " + ArchiveFormat.name(pack))
                  .toList());
    }
  }

  /** Deletes all packs that a manifest does not reference. */
  private void prune(Manifest manifest) throws IOException {
    try (var needed = new Archive(provider, cipher).packsOf(manifest)) {
      provider
          .objects
          .keySet()
          .removeIf(name ->
              ArchiveFormat.packOf(name).filter(pack -> !needed.contains(pack)).isPresent());
    }
  }

  @Test
  void a_multipart_object_continues_at_its_part_and_replaces_pieces_in_a_damaged_pack()
      throws IOException {
    var key = new ObjectKey("film");
    var upload = new UploadId("0".repeat(32));
    index.submit(
        new Command.CreateUpload(
            bucket, key, upload, 1, "STANDARD", OWNER, List.of(), Optional.empty()));
    var extents = new ArrayList<Extent>();
    var parts = new ArrayList<Command.CompletedPart>();
    for (int number = 1; number <= 10; number++) {
      var content = write(6);
      extents.addAll(content.extents());
      parts.add(new Command.CompletedPart(number, etag()));
      // The index refuses short parts, and only the extents matter here.
      index.submit(
          new Command.PutPart(
              bucket, key, upload, number, parts.getLast().etag(), 5 << 20, List.of(), content));
    }
    assertThat(
            index.submit(
                new Command.CompleteUpload(
                    bucket,
                    key,
                    upload,
                    parts,
                    new ETag("0".repeat(32) + "-10"),
                    List.of(),
                    Precondition.NONE)))
        .isInstanceOf(Reply.CompleteUpload.Completed.class);
    var first = round();
    assertThat(waiting(first)).containsExactly("film");
    var lost = Collections.max(first.newPacks().entrySet(), Map.Entry.comparingByValue()).getKey();
    provider.objects.remove(ArchiveFormat.name(lost));
    writer.requested().retire(Set.of(lost));
    while (!round().hasAllChanges()) {
      assertThat(catalogOf(writer.chain().head().orElseThrow())).isEmpty();
    }
    assertHas(writer.chain().head().orElseThrow(), "film", extents);
    for (var extent : extents) {
      assertThat(uploadCount(extent)).isOne();
    }
  }

  @Test
  void a_reader_names_a_waiting_key_and_a_deleted_key_stops_waiting() throws IOException {
    var _ = put("film", 100);
    assertThat(waiting(round())).containsExactly("film");
    var problems = new ArrayList<String>();
    var everything = new RestoreScope(Optional.empty(), Optional.empty(), "");
    var _ =
        new ArchiveFiles(
            new Archive(provider, cipher), everything, _ -> Map.of(), _ -> {}, problems::add);
    assertThat(problems)
        .singleElement()
        .asString()
        .startsWith("films/film: a large version was still being uploaded");

    index.submit(new Command.DeleteObject(bucket, new ObjectKey("film"), Precondition.NONE));
    assertThat(round().hasAllChanges()).isTrue();
  }

  @Test
  void no_table_grows_with_its_run_and_a_search_reads_only_the_tables_above_its_key()
      throws IOException {
    for (int count = 0; count < 300; count++) {
      var _ = put("key %03d".formatted(count), 1);
    }
    var manifest = round();
    var run = manifest.runs().getFirst();
    assertThat(run.height()).isGreaterThanOrEqualTo(3);
    var archive = new Archive(provider, cipher);
    assertSmall(archive, run.table(), run.height());
    assertThat(catalogOf(manifest)).hasSize(300);
    try (var packs = archive.packsOf(manifest)) {
      assertThat(packs).containsExactlyInAnyOrderElementsOf(manifest.newPacks().keySet());
    }

    // The first table is destroyed in both copies, so reading it is reported.
    var first = RunTableFormat.readPages(archive.table(run.table())).getFirst();
    for (var pack : first.ranges().getFirst().packs()) {
      provider.objects.get(ArchiveFormat.name(pack))[first.ranges().getFirst().offset()] ^= 1;
    }
    var damage = new ArrayList<String>();
    var catalog = new Catalog(new Archive(provider, cipher), manifest.runs(), damage::add);
    catalog.select(bucket, "key 299");
    assertThat(catalog.next()).isPresent();
    assertThat(damage).isEmpty();
    assertThat(catalogOf(manifest, damage::add).keySet().iterator().next())
        .isGreaterThan(first.last().key());
    assertThat(damage)
        .singleElement()
        .asString()
        .contains("from 'key 000' to '" + first.last().key());
  }

  private static void assertSmall(Archive archive, List<PackRange> table, int height)
      throws IOException {
    var pages = RunTableFormat.readPages(archive.table(table));
    assertThat(pages).hasSizeBetween(1, LIMITS.tablePageCount());
    for (int at = 0; height > 0 && at < pages.size(); at++) {
      assertSmall(archive, pages.get(at).ranges(), height - 1);
    }
  }

  @Test
  void a_key_that_exceeds_the_heap_keeps_its_order_and_uploads_each_stripe_once()
      throws IOException {
    index.submit(new Command.SetVersioning(bucket, Versioning.ENABLED));
    var key = new ObjectKey("log");
    var kept = new ArrayList<Extent>();
    var expired = new ArrayList<VersionId>();
    for (int count = 0; count < 10 * KEY_ENTRY_COUNT; count++) {
      var extents = put(key.value(), count % 9 == 0 ? 8 : 1);
      if (count / (2 * KEY_ENTRY_COUNT) == 1) {
        expired.add(index.query(new Query.HeadObject(bucket, key)).hit().orElseThrow().version());
      } else {
        kept.addAll(extents);
      }
    }
    do {
      var _ = round();
    } while (lastRound.hasMore());

    for (var id : expired) {
      index.submit(
          new Command.DeleteObject(
              bucket, key, new VersionSelector.Exactly(id), Precondition.NONE, false));
    }
    kept.addAll(put(key.value(), 1));

    assertHas(round(), key.value(), kept);
    for (var extent : kept) {
      assertThat(uploadCount(extent)).isOne();
    }
  }

  @Test
  void the_ids_of_a_long_key_take_a_fixed_part_of_the_heap() throws IOException {
    try (var stack = new VersionIdStack(1_000)) {
      stack.push(VersionId.NULL);
      for (int number = 1; number <= 10_000; number++) {
        stack.push(new VersionId.Numbered(0, number));
      }
      for (int number = 10_000; number > 0; number--) {
        assertThat(stack.heapCount()).isLessThanOrEqualTo(1_000);
        assertThat(stack.pop()).contains(new VersionId.Numbered(0, number));
      }
      assertThat(stack.pop()).contains(VersionId.NULL);
      assertThat(stack.pop()).isEmpty();
    }
  }

  /** Counts the commands, the queries, and the rows that the queries list. */
  private final class CountingIndex implements Index {
    long count;

    @Override
    public <R extends Reply> R submit(Command<R> command) {
      count++;
      return index.submit(command);
    }

    @Override
    public <R extends Reply> List<R> submitAll(List<? extends Command<R>> commands) {
      count += commands.size();
      return index.submitAll(commands);
    }

    @Override
    public <R> R query(Query<R> query) {
      var result = index.query(query);
      count += 1 + (result instanceof List<?> rows ? rows.size() : 0);
      return result;
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_round_asks_the_index_nothing_about_idle_buckets(boolean isTier) throws IOException {
    var counting = new CountingIndex();
    var source = new ArchiveSource(new UUID(0, 1), counting, stripes, new MemoryIdentities(OWNER));
    writer =
        new ManifestWriter(
            isTier ? source.ofTier("STANDARD") : source, provider, cipher, Optional.empty());
    var costs = new ArrayList<Long>();
    for (int bucketCount : List.of(50, 500)) {
      for (int number = 0; number < bucketCount; number++) {
        index.submit(new Command.CreateBucket(new BucketName("idle-" + number), OWNER, "here"));
      }
      var _ = round();
      var _ = round();
      counting.count = 0;
      var extents = put("film", 1);
      var cors = DocumentName.of("cors");
      index.submit(new Command.PutDocument(bucket, cors, "for " + bucketCount));

      var manifest = round();
      costs.add(counting.count);
      var archive = new Archive(provider, cipher, Optional.of("STANDARD").filter(_ -> isTier));
      var blobs =
          new Catalog(archive, manifest.runs(), _ -> {}).next().orElseThrow().item().blobs();
      assertThat(archive.read(blobs.getFirst().range()))
          .isEqualTo(stripes.storedBytes(extents.getFirst()));
      assertThat(
              archive.document(
                  archive.settings(manifest).buckets().getFirst().documents().get(cors)))
          .isEqualTo("for " + bucketCount);
    }
    assertThat(costs.getLast()).isEqualTo(costs.getFirst());
  }
}
