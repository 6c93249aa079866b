package ninebark.gateway.remote.replication;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import ninebark.gateway.s3.targets.ComparisonFormat.Request;
import ninebark.gateway.s3.targets.ComparisonFormat.Terms;
import ninebark.gateway.s3.targets.VersionScan;
import ninebark.metadata.BucketId;
import ninebark.metadata.Index;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.VersionState;

/**
 * Finds the key ranges in which a bucket and its target differ, by their digests. One request
 * covers a span of some 50,000 versions. Only if that differs, a second request covers its ranges.
 * Threads: one.
 *
 * @param isExpected selects the versions that the target must have
 * @param isSettled selects the versions whose stored status is right if the target has them
 */
record BucketComparison(
    Index index,
    BucketId bucket,
    Terms terms,
    TargetBucket target,
    Predicate<VersionState> isExpected,
    Predicate<VersionState> isSettled) {
  private static final int RANGE_VERSIONS = 500;
  private static final int SPAN_RANGES = 100;

  /**
   * The keys behind {@code after}, up to {@code end}. Empty means the bucket's beginning or end.
   *
   * @param isSettled false if the stored status of a version needs attention
   */
  record Range(
      Optional<ObjectKey> after, Optional<ObjectKey> end, long digest, boolean isSettled) {}

  /**
   * @param differs false if only the stored status of a version needs attention
   */
  record Suspect(Range range, boolean differs) {}

  /**
   * @param ranges not empty
   * @param suspects its ranges whose versions must be compared one by one
   */
  record Span(List<Range> ranges, List<Suspect> suspects) {
    /** Returns the last key of the span; empty if it reaches the end of the bucket. */
    Optional<ObjectKey> end() {
      return ranges.getLast().end;
    }
  }

  /** Compares the next span, which begins behind a key. */
  Span compareAfter(Optional<ObjectKey> after) throws IOException, InterruptedException {
    var ranges = readRanges(after);
    var end = ranges.getLast().end;
    long digest = ranges.stream().mapToLong(Range::digest).sum();
    var digests = ranges.stream().map(Range::digest).toList();
    if (!ask(after, List.of(end)).equals(List.of(digest))) {
      digests =
          ranges.size() == 1 ? List.of() : ask(after, ranges.stream().map(Range::end).toList());
    }
    var suspects = new ArrayList<Suspect>();
    for (int i = 0; i < ranges.size(); i++) {
      var range = ranges.get(i);
      boolean differs = i >= digests.size() || digests.get(i) != range.digest;
      if (differs || !range.isSettled) {
        suspects.add(new Suspect(range, differs));
      }
    }
    return new Span(ranges, suspects);
  }

  private List<Long> ask(Optional<ObjectKey> after, List<Optional<ObjectKey>> ends)
      throws IOException, InterruptedException {
    return target.ask(new Request(terms, after, ends, List.of())).digests();
  }

  private List<Range> readRanges(Optional<ObjectKey> after) throws IOException {
    var scan = VersionScan.versions(index, bucket, after);
    var ranges = new ArrayList<Range>();
    do {
      ranges.add(readRange(scan, ranges.isEmpty() ? after : ranges.getLast().end));
    } while (ranges.getLast().end.isPresent() && ranges.size() < SPAN_RANGES);
    return ranges;
  }

  /** A range ends with a whole key, because the target may lack the version at which it is full. */
  private Range readRange(VersionScan<VersionState> scan, Optional<ObjectKey> after)
      throws IOException {
    var end = Optional.<ObjectKey>empty();
    long digest = 0;
    boolean areSettled = true;
    int count = 0;
    for (var next = scan.next(end); next.isPresent(); next = scan.next(end)) {
      var version = next.get();
      if (isExpected.test(version)) {
        digest += terms.include(version) ? terms.summarize(version).all() : 0;
        areSettled &= isSettled.test(version);
      }
      if (++count == RANGE_VERSIONS) {
        end = Optional.of(version.key());
      }
    }
    return new Range(after, scan.isAtEnd() ? Optional.empty() : end, digest, areSettled);
  }
}
