package ninebark.gateway.s3.past;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.protocol.document.LifecycleDocument;
import ninebark.gateway.s3.backend.Backend;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketId;
import ninebark.metadata.ClusterClock;
import ninebark.metadata.Command;
import ninebark.metadata.ForwardingIndex;
import ninebark.metadata.Index;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.PastVersions;
import ninebark.metadata.Query;
import ninebark.metadata.Query.Lookup;
import ninebark.metadata.Reply;
import ninebark.metadata.VersionId;
import ninebark.metadata.VersionListing.Entry;
import ninebark.metadata.VersionListing.Position;
import ninebark.metadata.VersionSelector;
import ninebark.metadata.Versioning;

/**
 * The index for requests that read a bucket as it was at a moment. What was current then is current
 * here. Nothing can be changed. Threads: safe.
 */
public record PastIndex(Index index, Instant moment, ClusterClock clock)
    implements ForwardingIndex {
  private static final int PAGE = 100;

  /** The clocks of gateways differ by less than this. */
  private static final Duration CLOCK_MARGIN = Duration.ofMinutes(1);

  /**
   * Returns the index of a bucket's past.
   *
   * @param prefix of the keys that are needed
   * @param now the current time
   * @throws ninebark.gateway.http.error.S3Exception if the bucket no longer has all versions of
   *     that moment
   */
  public static PastIndex of(
      Backend backend, Bucket bucket, String prefix, Instant moment, Instant now)
      throws IOException {
    if (bucket.versioning() == Versioning.OFF) {
      throw S3Error.INVALID_REQUEST.because(
          "Bucket " + bucket.name() + " has no versioning, so nothing is known of its past.");
    }
    var kept = kept(backend, bucket, prefix);
    if (kept.isPresent() && moment.isBefore(now.minus(kept.get()))) {
      throw S3Error.INVALID_REQUEST.because(
          "Bucket %s no longer has all versions of %s: its lifecycle rules delete them after %d days. Use a later time, or only keys to which no such rule applies, as in 'ninebark bucket rewind s3://%s/PREFIX --at TIME'."
              .formatted(bucket.name(), moment, kept.get().toDays(), bucket.name()));
    }
    var clock = backend.query(new Query.ReadClock());
    // Other partitions may have later dates than the clock of the root partition.
    long latest = Math.max(clock.millis(), now.plus(CLOCK_MARGIN).toEpochMilli());
    return new PastIndex(
        backend.index(), moment, new ClusterClock(latest, 0, 0, clock.correctedAt()));
  }

  /** Returns how long lifecycle rules keep versions that are no longer current. */
  private static Optional<Duration> kept(Backend backend, Bucket bucket, String prefix)
      throws IOException {
    return backend
        .documents()
        .find(bucket, LifecycleDocument.KIND)
        .flatMap(rules -> rules.keepsVersions(prefix));
  }

  @Override
  @SuppressWarnings("unchecked") // The result has the type that the query declares.
  public <R> R query(Query<R> query) throws IOException {
    return switch (query) {
      case Query.ListObjects list ->
          (R) new PastListing(index, list, new PastVersions(moment, clock)).page();
      case Query.HeadObject(var bucket, var key, VersionSelector.Current()) -> {
        var version = version(bucket, key).map(VersionSelector.Exactly::new);
        yield version.isEmpty()
            ? (R) new Lookup.NoSuchKey<>()
            : (R) index.query(new Query.HeadObject(bucket, key, version.get()));
      }
      case Query.ReadObject(var bucket, var key, VersionSelector.Current()) -> {
        var version = version(bucket, key).map(VersionSelector.Exactly::new);
        yield version.isEmpty()
            ? (R) new Lookup.NoSuchKey<>()
            : (R) index.query(new Query.ReadObject(bucket, key, version.get()));
      }
      case Query.HeadObject _,
          Query.ReadObject _,
          Query.ReadVersions _,
          Query.ReadReferences _,
          Query.ReadBodies _,
          Query.ReadAnnotation _,
          Query.ListAnnotations _,
          Query.FindUpload _,
          Query.FindCompletedUpload _,
          Query.ListParts _,
          Query.FindFeed _,
          Query.ListStoredParts _,
          Query.ReadParts _,
          Query.ReadSlice _,
          Query.ReadPart _,
          Query.ListUploads _,
          Query.ListVersions _,
          Query.ListChangedObjects _,
          Query.ListLifecycleCandidates _,
          Query.ListVersionStates _,
          Query.ListTombstones _,
          Query.OfRoot<?> _,
          Query.OfReplica<?> _,
          Query.OfAllPartitions<?> _ ->
          index.query(query);
    };
  }

  /** Returns the version of a key that was current; empty if there was no object. */
  public Optional<VersionId> version(BucketId bucket, ObjectKey key) throws IOException {
    var past = new PastVersions(moment, clock);
    Optional<Position> position = Optional.empty();
    do {
      // The key itself comes before all others that begin with it.
      var page = index.query(new Query.ListVersions(bucket, key.value(), "", position, PAGE));
      for (var entry : page.entries()) {
        if (!entry.key().equals(key.value())) {
          return Optional.empty();
        }
        if (existed(past, entry)) {
          return entry instanceof Entry.Version version
              ? Optional.of(version.id())
              : Optional.empty();
        }
      }
      position = page.resumeAfter();
    } while (position.isPresent());
    return Optional.empty();
  }

  static boolean existed(PastVersions past, Entry entry) {
    return switch (entry) {
      case Entry.Version version ->
          past.existed(version.id(), version.lastModified().toEpochMilli());
      case Entry.DeleteMarker marker ->
          past.existed(marker.id(), marker.lastModified().toEpochMilli());
      case Entry.CommonPrefix _ -> true;
    };
  }

  @Override
  public <R extends Reply> R submit(Command<R> command) {
    throw S3Error.METHOD_NOT_ALLOWED.because("The past of a bucket cannot be changed.");
  }

  @Override
  public <R extends Reply> List<R> submitAll(List<? extends Command<R>> commands) {
    throw S3Error.METHOD_NOT_ALLOWED.because("The past of a bucket cannot be changed.");
  }
}
