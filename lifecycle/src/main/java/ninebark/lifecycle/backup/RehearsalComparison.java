package ninebark.lifecycle.backup;

import java.io.IOException;
import java.security.MessageDigest;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import ninebark.erasure.checksum.Sha256;
import ninebark.lifecycle.archive.BucketProgress;
import ninebark.lifecycle.archive.CatalogKey;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketId;
import ninebark.metadata.ChangeFeed;
import ninebark.metadata.Content;
import ninebark.metadata.EncryptionHeaders;
import ninebark.metadata.ObjectInfo;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.PartCursor;
import ninebark.metadata.Query;
import ninebark.metadata.ReplicationMark;
import ninebark.metadata.VersionListing;
import ninebark.metadata.VersionSelector;
import ninebark.metadata.VersionState;
import ninebark.storagenode.ShortBody;
import ninebark.storagenode.StoredForm;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.stripe.StripeDecoder;
import ninebark.storagenode.units.Amounts;

/**
 * Compares the buckets of a temporary store with those of the live store: the versions of each key
 * in their order, their metadata, and their bytes.
 *
 * <p>Clients go on during a rehearsal, so the stores differ in the keys that have changed since the
 * restore point. The manifest has its position in each change feed, so the feed says exactly which
 * keys those are, without any clock. Every other difference is a fault. Threads: one.
 */
final class RehearsalComparison {
  private static final int PAGE = 500;

  /** The change feeds are read once for so many differences. */
  private static final int MAX_DIFFERENCES = 10_000;

  private final RestoreTarget live;
  private final RestoreTarget restored;
  private final RestoreSample sample;
  private final Transcript transcript;
  private final Map<ObjectKey, String> differences = new LinkedHashMap<>();
  private long equalCount;
  private long changedCount;

  RehearsalComparison(
      RestoreTarget live, RestoreTarget restored, RestoreSample sample, Transcript transcript) {
    this.live = live;
    this.restored = restored;
    this.sample = sample;
    this.transcript = transcript;
  }

  /** Returns the number of versions of the keys that are equal in both stores. */
  long equalCount() {
    return equalCount;
  }

  /** Returns the number of keys that differ because they have changed since the restore point. */
  long changedCount() {
    return changedCount;
  }

  /**
   * @param progress of the live bucket at the restore point
   */
  void compare(Bucket here, Bucket there, BucketProgress progress) throws IOException {
    var expected = new Versions(live, here.id());
    var found = new Versions(restored, there.id());
    while (true) {
      // A sample lacks most keys, so only a full rehearsal can show that the backup lacks one.
      var key =
          Stream.concat(
                  found.nextKey().stream(),
                  sample.isAll() ? expected.nextKey().stream() : Stream.empty())
              .min(Comparator.comparing(each -> new CatalogKey(0, each.value())));
      if (key.isEmpty()) {
        break;
      }
      if (!sample.isAll()) {
        expected.seek(key.get());
      }
      difference(key.get(), expected, found).ifPresent(text -> differences.put(key.get(), text));
      expected.skip(key.get());
      found.skip(key.get());
      transcript.setProgress(Amounts.count(equalCount, "version") + " compared");
      if (differences.size() == MAX_DIFFERENCES) {
        report(here, progress);
      }
    }
    report(here, progress);
  }

  private Optional<String> difference(ObjectKey key, Versions expected, Versions found)
      throws IOException {
    for (long count = 0; ; count++) {
      var here = expected.next(key);
      var there = found.next(key);
      if (here.isEmpty() && there.isEmpty()) {
        equalCount += count;
        return Optional.empty();
      }
      if (!here.map(RehearsalComparison::nameOf).equals(there.map(RehearsalComparison::nameOf))) {
        return Optional.of(
            "the backup has %s where this store has %s"
                .formatted(
                    there.map(RehearsalComparison::nameOf).orElse("nothing"),
                    here.map(RehearsalComparison::nameOf).orElse("nothing")));
      }
      var name = nameOf(here.orElseThrow());
      if (!here.get()
          .object()
          .map(RehearsalComparison::metadataOf)
          .equals(there.get().object().map(RehearsalComparison::metadataOf))) {
        return Optional.of(name + " has other metadata in the backup");
      }
      try {
        if (here.get().object().isPresent()
            && !Arrays.equals(expected.digest(here.get()), found.digest(there.get()))) {
          return Optional.of(name + " has other bytes in the backup");
        }
      } catch (IOException unreadable) {
        if (Thread.currentThread().isInterrupted()) {
          throw unreadable;
        }
        return Optional.of(name + " cannot be compared: " + Failures.describe(unreadable));
      }
    }
  }

  private static String nameOf(VersionState version) {
    return "%s %s of %s"
        .formatted(
            version.object().isPresent() ? "version" : "delete marker",
            version.id().text(),
            version.lastModified());
  }

  /** Returns what a restore promises to keep. */
  private static List<Object> metadataOf(ObjectInfo info) {
    return List.of(
        info.etag(),
        info.length(),
        info.storageClass(),
        info.owner(),
        info.partCount(),
        info.headers().stream().filter(header -> ReplicationMark.of(header).isEmpty()).toList(),
        info.checksums(),
        info.tags(),
        info.grants(),
        info.lock(),
        info.annotationCount());
  }

  /** Reports the differences that no change since the restore point explains. */
  private void report(Bucket bucket, BucketProgress progress) throws IOException {
    if (differences.isEmpty()) {
      return;
    }
    int before = differences.size();
    boolean isWhole = true;
    long cursor = ChangeFeed.NOTHING;
    for (var feed : live.index().query(new Query.FindFeeds(bucket.id()))) {
      // A new partition continues the numbers of the partition from which it was split.
      cursor = progress.cursors().getOrDefault(feed.partition(), cursor);
      isWhole &= cursor >= feed.removed();
      forgetChanged(feed, cursor);
    }
    changedCount += before - differences.size();
    var doubt = isWhole ? "" : "; it may have changed more than a day ago, during this rehearsal";
    differences.forEach((key, text) ->
        transcript.problem("%s/%s: %s%s".formatted(bucket.name(), key, text, doubt)));
    differences.clear();
  }

  private void forgetChanged(ChangeFeed feed, long after) throws IOException {
    for (long cursor = after; cursor < feed.last() && !differences.isEmpty(); ) {
      var changes =
          live.index()
              .query(new Query.ListChanges(feed.partition(), feed.bucket().id(), cursor, PAGE));
      changes.forEach(change -> differences.remove(change.key()));
      cursor = changes.isEmpty() ? feed.last() : changes.getLast().sequence();
    }
  }

  /** A cursor over the versions of one bucket that fit into the sample. */
  private final class Versions {
    private final RestoreTarget store;
    private final BucketId bucket;
    private final Deque<VersionState> page = new ArrayDeque<>();
    private Optional<VersionListing.Position> after = Optional.empty();
    private boolean hasMore = true;

    Versions(RestoreTarget store, BucketId bucket) {
      this.store = store;
      this.bucket = bucket;
    }

    Optional<ObjectKey> nextKey() throws IOException {
      while (page.isEmpty() && hasMore) {
        var next = store.index().query(new Query.ListVersionStates(bucket, after, PAGE));
        next.versions().stream()
            .filter(
                version -> !sample.isTooLarge(version.object().map(ObjectInfo::length).orElse(0L)))
            .forEach(page::add);
        after = next.resumeAfter();
        hasMore = after.isPresent();
      }
      return Optional.ofNullable(page.peekFirst()).map(VersionState::key);
    }

    Optional<VersionState> next(ObjectKey key) throws IOException {
      return nextKey().filter(key::equals).map(_ -> page.removeFirst());
    }

    void skip(ObjectKey key) throws IOException {
      while (nextKey().filter(key::equals).isPresent()) {
        page.removeFirst();
      }
    }

    /** Moves forward to a key. A listing cannot begin at a key, so it begins just before it. */
    void seek(ObjectKey key) throws IOException {
      var wanted = new CatalogKey(0, key.value());
      Predicate<ObjectKey> isBefore =
          other -> new CatalogKey(0, other.value()).compareTo(wanted) < 0;
      page.removeIf(version -> isBefore.test(version.key()));
      if (page.isEmpty() && hasMore) {
        var name = key.value();
        var shorter = name.substring(0, name.offsetByCodePoints(name.length(), -1));
        if (after.stream()
                .allMatch(
                    last -> new CatalogKey(0, last.key()).compareTo(new CatalogKey(0, shorter)) < 0)
            && !shorter.isEmpty()) {
          after = Optional.of(new VersionListing.Position(shorter, Optional.empty()));
        }
      }
      while (nextKey().filter(isBefore).isPresent()) {
        page.removeFirst();
      }
    }

    /** Returns the digest of a version's bytes. Those with a key of KMS or SSE-C stay encrypted. */
    byte[] digest(VersionState version) throws IOException {
      var object =
          store
              .index()
              .query(
                  new Query.ReadObject(
                      bucket, version.key(), new VersionSelector.Exactly(version.id())))
              .hit()
              .orElseThrow(() -> new IOException("it is gone"));
      var digest = Sha256.start();
      add(object.content(), EncryptionHeaders.among(object.info().headers()).isEmpty(), digest);
      return digest.digest();
    }

    private void add(Content content, boolean decrypts, MessageDigest digest) throws IOException {
      switch (content) {
        case Content.Inline(var bytes) ->
            digest.update(
                decrypts ? store.cipher().decrypt(bytes) : new ShortBody(bytes).storedBytes());
        case Content.Striped(var extents) -> {
          for (var extent : extents) {
            var stored = store.stripes().storedBytes(extent);
            digest.update(
                decrypts
                    ? StripeDecoder.decode(store.cipher(), StoredForm.of(extent), stored)
                    : stored);
          }
        }
        case Content.Parts parts -> {
          var cursor = PartCursor.of(store.index(), parts);
          for (int count = 0; count < parts.count(); count++) {
            int number = cursor.next().orElseThrow(() -> new IOException("it is gone")).number();
            var part = store.index().query(new Query.ReadPart(parts, number));
            add(part.orElseThrow(() -> new IOException("it is gone")).content(), decrypts, digest);
          }
        }
      }
    }
  }
}
