package ninebark.lifecycle.pack;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import ninebark.lifecycle.rules.TransitionWorker;
import ninebark.metadata.Bucket;
import ninebark.metadata.Content;
import ninebark.metadata.ExtentReference;
import ninebark.metadata.Index;
import ninebark.metadata.LifecycleCandidate;
import ninebark.metadata.LifecycleCandidate.Kind;
import ninebark.metadata.Query;
import ninebark.metadata.Query.VersionName;
import ninebark.metadata.Reencoding;
import ninebark.metadata.Reply;
import ninebark.metadata.StoreTime;
import ninebark.metadata.pack.BodyPacker;
import ninebark.metadata.pack.Packer;
import ninebark.metadata.pack.VersionExtents;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.Extent;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.Packs;
import ninebark.storagenode.StripeKind;
import ninebark.storagenode.Stripes;
import ninebark.storagenode.background.ParallelWork;
import ninebark.storagenode.failure.Failures;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Re-encodes some pages of a bucket's versions: collects the extents that are not yet in a pack of
 * their class, and packs them. The longer bodies that are still in the index move into packs too.
 * The stripes of a large object stay if packs would gain little. Only a change of compression
 * rewrites a version by itself first.
 *
 * <p>Threads: one.
 */
final class ReencodingBatch {
  private static final Logger LOG = LoggerFactory.getLogger(ReencodingBatch.class);

  /** Progress is saved after about this many bytes. */
  static final long MAX_BYTES = 4L << 30;

  /** Shards of this length are as long as those of a part of 5 MiB in the widest default code. */
  private static final int LONG_SHARD_BYTES = 512 << 10;

  /** A stripe with longer shards has all its data shards, unless it was shortened. */
  private static final int SHORT_SHARD_BYTES = 64 << 10;

  private final Index index;
  private final Stripes stripes;
  private final Map<String, StripeKind> kinds;
  private final ClusterMap map;
  private final TransitionWorker transitions;
  private final Bucket bucket;
  private final Reencoding run;
  private final InstantSource clock;
  private final Packs.Throttle throttle;
  private final Map<StripeKind, Destination> destinations = new LinkedHashMap<>();

  /** The versions that wait in a packer, in the order of their keys. */
  private final Map<VersionName, Version> waiting = new LinkedHashMap<>();

  /**
   * The waiting versions whose bodies are in the index, by class and in the order of their keys.
   */
  private final Map<String, List<VersionName>> bodies = new LinkedHashMap<>();

  private final Set<Destination> failedDestinations = new HashSet<>();

  /** The versions that keep their encoding. */
  private final Set<VersionName> failed = new LinkedHashSet<>();

  private String failure = "they changed meanwhile, or cannot be read";
  private long examinedCount;

  private long bytes;

  /** The groups of a stripe kind. */
  private record Destination(
      Set<GroupId> groups, int dataShardCount, Packer packer, BodyPacker bodies) {
    boolean lacks(Extent extent) {
      return !groups.contains(extent.group());
    }

    /** Returns true if an extent has another code, or is a shortened stripe. */
    boolean mustMove(Extent extent) {
      return lacks(extent)
          || (!isPacked(extent)
              && extent.storedDataShardCount() < dataShardCount
              && extent.shardBytes() > SHORT_SHARD_BYTES);
    }

    /** Returns true if the extents have their final code, and all but the last have long shards. */
    boolean isFinal(List<Extent> extents) {
      return extents.stream().noneMatch(this::mustMove)
          && extents.reversed().stream()
              .skip(1)
              .allMatch(extent -> isPacked(extent) || extent.shardBytes() >= LONG_SHARD_BYTES);
    }
  }

  /** A version and what has happened to it. */
  private static final class Version {
    final long length;
    final StripeKind kind;

    /**
     * False if an earlier run has given it the right encoding. Then only its unpacked extents move:
     * copies in two classes would pull shared data back and forth every day.
     */
    final boolean isCovered;

    /** The tier that takes its data. Without one, remote data returns to the disks. */
    final Optional<String> tier;

    boolean isRewritten;
    boolean hasFailed;

    Version(long length, StripeKind kind, boolean isCovered, Optional<String> tier) {
      this.length = length;
      this.kind = kind;
      this.isCovered = isCovered;
      this.tier = tier;
    }

    /** Returns the extents that belong on the disks, or wait there for a tier. */
    List<Extent> onDisks(ExtentReference.ReferencedExtents row) {
      return row.extents().stream().filter(extent -> tier.isEmpty() || !isRemote(extent)).toList();
    }

    /** Returns true if its tier does not take the row, because copies share it. */
    boolean needsOwnCopy(VersionExtents.Holder holder, ExtentReference.ReferencedExtents row) {
      return holder.isShared()
          && tier.isPresent()
          && !row.extents().stream().allMatch(extent -> extent.isIn(tier.get()));
    }
  }

  ReencodingBatch(
      Index index,
      Stripes stripes,
      ClusterMap map,
      TransitionWorker transitions,
      Bucket bucket,
      Reencoding run,
      InstantSource clock,
      Packs.Throttle throttle) {
    this.throttle = throttle;
    this.index = index;
    this.stripes = stripes;
    kinds = transitions.kinds();
    this.map = map;
    this.transitions = transitions;
    this.bucket = bucket;
    this.run = run;
    this.clock = clock;
  }

  /** A remote extent counts as unpacked, because packing is how it returns to the disks. */
  private static boolean isPacked(Extent extent) {
    return switch (extent.location()) {
      case Extent.OwnStripe _, Extent.Remote _ -> false;
      case Extent.InPack _ -> true;
    };
  }

  private static boolean isRemote(Extent extent) {
    return switch (extent.location()) {
      case Extent.OwnStripe _, Extent.InPack _ -> false;
      case Extent.Remote _ -> true;
    };
  }

  boolean isFull() {
    return bytes >= MAX_BYTES || waiting.size() >= Packer.MAX_SOURCES;
  }

  /** Adds the next page of the bucket. */
  void add(List<LifecycleCandidate> page) throws IOException {
    var versions = new LinkedHashMap<VersionName, Version>();
    var small = new LinkedHashMap<VersionName, String>();
    for (var candidate : page) {
      var created = StoreTime.forScheduling(candidate.created(), clock.instant());
      if (candidate.kind() instanceof Kind.Stored stored
          && !created.isAfter(run.createdBefore())
          && (run.storageClass().equals(Reencoding.ALL)
              || run.storageClass().equals(stored.encodingClass()))) {
        boolean isCovered = run.covers(created);
        examinedCount += isCovered ? 1 : 0;
        var kind = kinds.get(stored.encodingClass());
        if (kind == null || map.groups(kind).isEmpty()) {
          failed.add(candidate.name());
          failure = "their storage class " + stored.encodingClass() + " is not available";
        } else {
          var tier =
              Optional.of(stored.encodingClass())
                  .filter(name -> transitions.remoteClasses().takes(name, stored.lock()));
          versions.put(candidate.name(), new Version(stored.length(), kind, isCovered, tier));
          // A tier has archived the body as it is, and would never take the blob of a pack.
          if (Content.Inline.isPackedLater(stored.length())
              && !transitions.remoteClasses().isRemote(stored.encodingClass())) {
            small.put(candidate.name(), stored.encodingClass());
          }
        }
      }
    }
    recompress(page, versions);
    var collected = new HashSet<VersionName>();
    VersionExtents.forEach(
        index,
        bucket.id(),
        List.copyOf(versions.keySet()),
        (name, holder, row) -> {
          if (collect(versions.get(name), holder, row)) {
            collected.add(name);
          }
          if (!(row.reference() instanceof ExtentReference.AnnotationReference)) {
            small.remove(name);
          }
        });
    if (!small.isEmpty()
        && index.query(new Query.ReadFeatureLevel()) >= Content.Inline.PACKING_LEVEL) {
      small.forEach((name, encodingClass) ->
          bodies.computeIfAbsent(encodingClass, _ -> new ArrayList<>()).add(name));
      collected.addAll(small.keySet());
    }
    versions.forEach((name, version) -> {
      if (collected.contains(name) || version.isRewritten || version.hasFailed) {
        waiting.put(name, version);
      }
    });
  }

  private void recompress(List<LifecycleCandidate> page, Map<VersionName, Version> versions)
      throws IOException {
    var covered =
        versions.keySet().stream()
            .filter(name -> versions.get(name).isCovered || versions.get(name).tier.isPresent())
            .toList();
    var due = new HashSet<VersionName>();
    VersionExtents.forEach(
        index,
        bucket.id(),
        covered,
        (name, holder, row) -> {
          var version = versions.get(name);
          if (version.needsOwnCopy(holder, row)
              || (version.isCovered
                  && !due.contains(name)
                  && !hasCompression(row.extents(), version.kind))) {
            due.add(name);
          }
        });
    var tasks = new ArrayList<Callable<Void>>();
    for (var candidate : page) {
      if (due.contains(candidate.name()) && candidate.kind() instanceof Kind.Stored stored) {
        tasks.add(() -> {
          recompress(candidate, stored, versions.get(candidate.name()));
          return null;
        });
      }
    }
    transitions.runConcurrently(tasks);
  }

  private boolean hasCompression(List<Extent> extents, StripeKind kind) {
    try {
      // A test of each remote extent would be a request to its provider.
      return extents.stream().anyMatch(ReencodingBatch::isRemote)
          || stripes.matchCompression(extents, kind.compression());
    } catch (IOException _) {
      // The transition reports it.
      return false;
    }
  }

  private void recompress(LifecycleCandidate candidate, Kind.Stored stored, Version version) {
    switch (transitions.reencode(bucket, candidate, stored)) {
      case TransitionWorker.Result.Unchanged() -> {}
      case TransitionWorker.Result.Responded(var reply) -> {
        version.isRewritten = reply instanceof Reply.Transition.Done;
        version.hasFailed = !version.isRewritten;
      }
      case TransitionWorker.Result.Failed(var cause) -> {
        version.hasFailed = true;
        LOG.warn(
            "s3://{}/{} keeps its compression: {}",
            bucket.name(),
            candidate.key(),
            Failures.describe(cause));
      }
    }
  }

  /** Returns true if any extent of the row is to be packed. */
  private boolean collect(
      Version version, VersionExtents.Holder holder, ExtentReference.ReferencedExtents row)
      throws IOException {
    var destination = destination(version.kind);
    if (version.length > Packs.SMALL_BYTES && destination.isFinal(version.onDisks(row))) {
      return false;
    }
    long before = bytes;
    for (var extent : version.onDisks(row)) {
      boolean isDue = !isPacked(extent) || (version.isCovered && destination.lacks(extent));
      if (isDue && !holder.forbids(map, extent, version.kind.scheme())) {
        destination.packer.add(new Packer.Source(holder.partition(), row.reference(), extent));
        bytes += extent.storedLength();
      }
    }
    // Extents that wait for hours may have been deleted and erased.
    if (destination.packer.sourceCount() >= Packer.MAX_SOURCES
        || destination.packer.bytes() >= 2 * MAX_BYTES) {
      flush(destination);
    }
    return bytes > before;
  }

  private Destination destination(StripeKind kind) {
    return destinations.computeIfAbsent(
        kind,
        _ -> {
          var target = Packs.Target.of(map.groups(kind), false);
          return new Destination(
              Set.copyOf(target.groups()),
              kind.scheme().k(),
              new Packer(index, stripes, target, throttle, _ -> {}),
              new BodyPacker(index, stripes, bucket.id(), target, throttle));
        });
  }

  private void flush(Destination destination) throws InterruptedIOException {
    if (!succeeds(() -> destination.packer.flush(destination::mustMove))) {
      failedDestinations.add(destination);
    }
  }

  private boolean succeeds(ParallelWork.Piece packing) throws InterruptedIOException {
    try {
      packing.run();
      return true;
    } catch (IOException cause) {
      if (Thread.currentThread().isInterrupted()) {
        throw new InterruptedIOException("interrupted during re-encoding");
      }
      failure = Failures.describe(cause);
      return false;
    }
  }

  /** Writes the remaining packs, and counts the versions by what the index has afterwards. */
  Reencoding.Counts finish() throws IOException {
    for (var destination : destinations.values()) {
      flush(destination);
    }
    for (var each : bodies.entrySet()) {
      var packer = destination(kinds.get(each.getKey())).bodies;
      if (!succeeds(() -> packer.pack(each.getValue(), each.getKey()))) {
        each.getValue().forEach(name -> waiting.get(name).hasFailed = true);
      }
    }
    VersionExtents.forEach(
        index,
        bucket.id(),
        List.copyOf(waiting.keySet()),
        (name, holder, row) -> {
          var version = waiting.get(name);
          var destination = destination(version.kind);
          for (var extent : version.onDisks(row)) {
            version.isRewritten |= isPacked(extent);
            version.hasFailed |=
                (destination.lacks(extent) && !holder.forbids(map, extent, version.kind.scheme()))
                    || (!isPacked(extent) && failedDestinations.contains(destination));
          }
        });
    var rewritten =
        waiting.values().stream()
            .filter(each -> each.isRewritten && !each.hasFailed)
            .mapToLong(each -> each.length)
            .summaryStatistics();
    waiting.keySet().stream().filter(name -> waiting.get(name).hasFailed).forEach(failed::add);
    if (!failed.isEmpty()) {
      LOG.warn(
          "s3://{}: {} versions, such as {}, keep their encoding: {}",
          bucket.name(),
          failed.size(),
          failed.iterator().next().key(),
          failure);
    }
    return new Reencoding.Counts(
        examinedCount, rewritten.getCount(), rewritten.getSum(), failed.size());
  }

  /** Returns true if a version has kept its encoding; valid after {@link #finish}. */
  boolean hasFailed(VersionName version) {
    return failed.contains(version);
  }
}
