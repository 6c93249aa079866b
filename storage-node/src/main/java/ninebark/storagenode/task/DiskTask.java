package ninebark.storagenode.task;

import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import ninebark.erasure.Scheme;
import ninebark.erasure.ShardSet;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.ShardDamagedException;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.ShardLabel;
import ninebark.storagenode.ShardMissingException;
import ninebark.storagenode.ShardRange;
import ninebark.storagenode.StoredShard;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.record.Since;
import ninebark.storagenode.stripe.PackOrder;

/**
 * Background work that runs on the storage node of a disk, so that the bytes of shards do not pass
 * through the process that asks for it.
 *
 * <p>A task contains everything that it needs, because a node has no cluster map, index or key.
 * Every task is idempotent and never replaces an intact shard with other bytes. So it is safe if a
 * task arrives late, twice, or from a former background leader.
 *
 * @param <R> the task's result
 */
public sealed interface DiskTask<R extends DiskTask.Result> {
  Class<R> resultType();

  /** Returns the disks that the task uses besides its own; they may be on other nodes. */
  default Set<DiskId> otherDisks() {
    return Set.of();
  }

  /** Returns the time after which the caller stops waiting, and the task begins no more writes. */
  default Duration timeout() {
    return Duration.ofSeconds(30);
  }

  /** The result of a task. */
  sealed interface Result {
    /** Returns true if the output of a {@link ForPeer} task was filled. */
    default boolean hasOutput() {
      return false;
    }
  }

  /** A step that a node asks of another node. It only reads, and its output is bytes of shards. */
  sealed interface ForPeer<R extends Result> extends DiskTask<R> {
    int outputBytes();
  }

  /** The reason why a shard could not be read. */
  record Fault(Kind kind, String message) {
    public enum Kind {
      MISSING,
      DAMAGED,
      /** The disk is offline or the read failed, so the state of the shard is unknown. */
      UNAVAILABLE
    }

    private static final int MAX_MESSAGE_CHARS = 300;

    public static Fault of(IOException failure) {
      var kind =
          switch (failure) {
            case ShardMissingException _ -> Kind.MISSING;
            case ShardDamagedException _ -> Kind.DAMAGED;
            default -> Kind.UNAVAILABLE;
          };
      var message = Failures.describe(failure);
      return new Fault(kind, message.substring(0, Math.min(message.length(), MAX_MESSAGE_CHARS)));
    }

    public IOException exception() {
      return switch (kind) {
        case MISSING -> new ShardMissingException(message);
        case DAMAGED -> new ShardDamagedException(message);
        case UNAVAILABLE -> new IOException(message);
      };
    }
  }

  /** Reads shards completely, for which the disk verifies their checksums. */
  record Verify(List<StoredShard> shards) implements DiskTask<Verified> {
    public Verify {
      shards = List.copyOf(shards);
    }

    @Override
    public Class<Verified> resultType() {
      return Verified.class;
    }
  }

  /**
   * @param faults by position in the task's list; the other shards are intact
   */
  record Verified(Map<Integer, Fault> faults) implements Result {}

  /** Reads shards completely, and returns the {@link AlgebraicSignature} of each. */
  record Sign(List<StoredShard> shards) implements DiskTask<Signed> {
    public Sign {
      shards = List.copyOf(shards);
    }

    @Override
    public Class<Signed> resultType() {
      return Signed.class;
    }
  }

  /** Each position in the task's list is a key of one of the two maps. */
  record Signed(Map<Integer, Long> signatures, Map<Integer, Fault> faults) implements Result {}

  /**
   * Reads ranges of shards, and returns the {@link AlgebraicSignature} of each with a divisor that
   * the caller has chosen.
   */
  record SignRanges(long divisor, List<ShardRange> ranges) implements DiskTask<RangesSigned> {
    public SignRanges {
      ranges = List.copyOf(ranges);
    }

    @Override
    public Class<RangesSigned> resultType() {
      return RangesSigned.class;
    }
  }

  /**
   * @param signatures by position in the task's list, without the ranges that cannot be read
   */
  record RangesSigned(Map<Integer, Long> signatures) implements Result {}

  /** Reads the labels of shards, and returns how many data shards each stripe stores. */
  record CountDataShards(List<ShardKey> shards) implements DiskTask<DataShardCounts> {
    public CountDataShards {
      shards = List.copyOf(shards);
    }

    @Override
    public Class<DataShardCounts> resultType() {
      return DataShardCounts.class;
    }
  }

  /**
   * @param counts by position in the task's list, without the shards that are missing or damaged
   */
  record DataShardCounts(Map<Integer, Integer> counts) implements Result {}

  /** Returns the checksums in the header of a shard. */
  record ReadChecksums(ShardKey key) implements DiskTask<Checksums> {
    @Override
    public Class<Checksums> resultType() {
      return Checksums.class;
    }
  }

  /** The CRC32C of each block of a shard. */
  record Checksums(List<Integer> blocks) implements Result {}

  /**
   * Makes sure that the task's disk has an intact shard {@code key}. If it has none, the shard
   * {@code source} is copied from another disk and read back. A missing or damaged source causes
   * the same exception as a read.
   */
  record Copy(DiskId from, ShardKey source, ShardKey key) implements DiskTask<Copied> {
    @Override
    public Class<Copied> resultType() {
      return Copied.class;
    }

    @Override
    public Set<DiskId> otherDisks() {
      return Set.of(from);
    }
  }

  /**
   * @param isNew false if the disk had the shard already
   */
  record Copied(boolean isNew) implements Result {}

  /** Outputs a range of a shard, read within the drive's budget for background work. */
  record Fetch(ShardKey key, int offset, int outputBytes) implements ForPeer<Fetched> {
    @Override
    public Class<Fetched> resultType() {
      return Fetched.class;
    }
  }

  /** Passes a hint to the disk; see {@link ninebark.storagenode.ShardDisk#prefetch}. */
  record Prefetch(List<ShardRange> ranges) implements ForPeer<Fetched> {
    public Prefetch {
      ranges = List.copyOf(ranges);
    }

    @Override
    public Class<Fetched> resultType() {
      return Fetched.class;
    }

    @Override
    public int outputBytes() {
      return 0;
    }
  }

  /**
   * Allows any storage node to write this shard to the task's disk, once and within a few minutes.
   * A node takes no other shards from its peers.
   */
  record ExpectShard(ShardKey key) implements DiskTask<Expected> {
    @Override
    public Class<Expected> resultType() {
      return Expected.class;
    }
  }

  record Expected() implements Result {}

  /**
   * Writes a new pack to the disks that expect its shards. The task's disk only chooses the node.
   * The caller verifies the pack with a {@link CopyCheck}.
   */
  record WritePack(PackOrder order) implements DiskTask<PackWritten> {
    @Override
    public Class<PackWritten> resultType() {
      return PackWritten.class;
    }

    @Override
    public Set<DiskId> otherDisks() {
      return order.disks();
    }

    /** A node with little memory writes its packs one after the other. */
    @Override
    public Duration timeout() {
      return Duration.ofMinutes(3);
    }
  }

  record PackWritten(PackOrder.Outcome outcome) implements Result {}

  record Fetched() implements Result {
    @Override
    public boolean hasOutput() {
      return true;
    }
  }

  /**
   * Computes a shard from other shards of its stripe, verifies it, and writes it to the task's
   * disk. {@link Reconstruction} explains how.
   *
   * @param label the label of the new shard
   * @param sources the disks of as many other shards as the stripe stores data shards
   * @param witness a further shard that the result must agree with
   * @param wrongSignature the signature of a shard that passes its checksums and must be replaced
   *     nevertheless. Any other readable shard stays
   * @param mayBeUnverified true if the shard is written although no further shard can verify it
   */
  record Reconstruct(
      ShardLabel label,
      Map<Integer, DiskId> sources,
      Optional<Witness> witness,
      Optional<Long> wrongSignature,
      boolean mayBeUnverified)
      implements DiskTask<Reconstructed> {
    public Reconstruct {
      sources = Collections.unmodifiableMap(new TreeMap<>(sources));
      if (sources.containsKey(label.key().shard())
          || witness.map(Witness::shard).filter(sources::containsKey).isPresent()
          || (wrongSignature.isPresent() && witness.isEmpty())) {
        throw new IllegalArgumentException(
            "shard " + label.key() + ": expected other shards as sources, and a further witness");
      }
    }

    @Override
    public Class<Reconstructed> resultType() {
      return Reconstructed.class;
    }

    @Override
    public Set<DiskId> otherDisks() {
      return new LinkedHashSet<>(sources.values());
    }
  }

  /** A shard that is not a source of a reconstruction, with the checksums in its header. */
  record Witness(int shard, Checksums checksums) {}

  /**
   * @param faults the sources that could not be read, by shard
   */
  record Reconstructed(Outcome outcome, Map<Integer, Fault> faults) implements Result {
    public enum Outcome {
      WRITTEN,
      /** The shard was written, and is right if all of its sources are. */
      WRITTEN_UNVERIFIED,
      /** The disk has a readable shard by now, which stays. */
      NOT_NEEDED,
      /** Nothing can verify the shard, and the task does not allow that. */
      UNVERIFIABLE,
      /** The result failed its verification. */
      CONTRADICTED,
      SOURCES_FAILED;

      public boolean isWritten() {
        return this == WRITTEN || this == WRITTEN_UNVERIFIED;
      }
    }
  }

  /**
   * Reconstructs many shards for the disks of one node, as {@link BatchRebuild} explains. A node of
   * release 0.3.0 answers that it does not know this task, which then runs in the gateway.
   */
  @Since(4)
  record Rebuild(List<LostShard> shards) implements DiskTask<Rebuilt> {
    /**
     * The most bytes of the new shards. A hard disk writes them in ten times the time of an fsync.
     */
    public static final int MAX_BYTES = 32 << 20;

    public Rebuild {
      shards = List.copyOf(shards);
    }

    @Override
    public Class<Rebuilt> resultType() {
      return Rebuilt.class;
    }

    @Override
    public Set<DiskId> otherDisks() {
      var disks = new LinkedHashSet<DiskId>();
      shards.forEach(lost -> disks.addAll(lost.holders.values()));
      return disks;
    }
  }

  /**
   * A shard of a {@link Rebuild}.
   *
   * @param holders the disks of the sources and of the witness, by shard
   * @param witness empty if no further shard can be read
   */
  record LostShard(
      ShardKey key,
      DiskId target,
      Scheme scheme,
      int shardBytes,
      Map<Integer, DiskId> holders,
      Optional<Integer> witness) {
    public LostShard {
      holders = Collections.unmodifiableMap(new TreeMap<>(holders));
    }

    /** Returns a copy of the holders without the witness. */
    NavigableMap<Integer, DiskId> sources() {
      var sources = new TreeMap<>(holders);
      witness.ifPresent(sources::remove);
      return sources;
    }

    ShardKey sibling(int shard) {
      return new ShardKey(key.group(), key.stripe(), shard);
    }
  }

  /**
   * @param outcomes by position in the task's list, without the shards that are still missing
   */
  @Since(4)
  record Rebuilt(Map<Integer, Reconstructed.Outcome> outcomes) implements Result {}

  /** Returns the label and the checksums of a shard. */
  @Since(4)
  record ReadHeader(ShardKey key) implements ForPeer<Header> {
    @Override
    public Class<Header> resultType() {
      return Header.class;
    }

    @Override
    public int outputBytes() {
      return 0;
    }
  }

  @Since(4)
  record Header(ShardLabel label, Checksums checksums) implements Result {}

  /**
   * The two equations of a reconstruction. The first computes the target from the basis. The second
   * computes the witness from the same shards, with the target in the place of one of them.
   *
   * @param basis k shards, including those that are all zero and not stored
   * @param omitted the shard of the basis that the second equation leaves out
   * @param witness a shard outside the basis, or the omitted shard if there is no such shard
   */
  record Equations(
      Scheme scheme, ShardKey target, int shardBytes, ShardSet basis, int omitted, int witness) {}

  /** Outputs the part of a reconstructed shard that comes from some of its sources. */
  record AddUp(Equations equations, Map<Integer, DiskId> sources) implements ForPeer<PartialSum> {
    public AddUp {
      sources = Collections.unmodifiableMap(new TreeMap<>(sources));
    }

    @Override
    public Class<PartialSum> resultType() {
      return PartialSum.class;
    }

    @Override
    public Set<DiskId> otherDisks() {
      return new LinkedHashSet<>(sources.values());
    }

    @Override
    public int outputBytes() {
      return equations.shardBytes();
    }
  }

  /**
   * @param ofWitness the checksums of the same sources' part of the witness
   * @param faults the sources that could not be read, by shard; there is no sum if there are any
   */
  record PartialSum(Checksums ofWitness, Map<Integer, Fault> faults) implements Result {
    @Override
    public boolean hasOutput() {
      return faults.isEmpty();
    }
  }
}
