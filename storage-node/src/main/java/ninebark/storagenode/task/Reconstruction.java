package ninebark.storagenode.task;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.SegmentAllocator;
import java.lang.foreign.ValueLayout;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.locks.LockSupport;
import ninebark.erasure.ShardSet;
import ninebark.storagenode.BlockChecksums;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.ReadAhead;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.ShardLabel;
import ninebark.storagenode.StoredShard;
import ninebark.storagenode.file.DiskFile;
import ninebark.storagenode.task.DiskTask.Reconstructed.Outcome;

/**
 * Reconstructs a shard on the node that receives it.
 *
 * <p>A Reed-Solomon code is linear: the lost shard is a sum of k others, each multiplied by a
 * coefficient. So the sources need not travel. One node of every other AZ adds up the terms of that
 * AZ and sends a single partial sum, which is as long as one shard. Within an AZ, each node adds up
 * its own terms first in the same way.
 *
 * <p>The result is verified before it is written. A further shard of the stripe, the witness, is
 * also a sum of k shards: the new shard and all sources but one. Each node computes its part of
 * that second sum too, but sends only the CRC32C of its blocks. The CRC of a sum follows from the
 * CRCs of its terms, so the receiver can compare the total with the checksums in the witness's
 * header. Because the new shard is itself a term, the comparison fails if a source or any partial
 * sum is wrong. The witness's data is neither read nor sent.
 *
 * <p>If the stripe has no further shard, one of the sources serves as the witness. That still finds
 * a wrong partial sum, but not a wrong source, so the result counts as unverified.
 */
record Reconstruction(Execution execution) {
  private static final int BLOCK_BYTES = BlockChecksums.BLOCK_BYTES;

  /** After so many blocks, a virtual thread lets requests have its carrier thread. */
  private static final int BLOCKS_PER_TURN = 16;

  /** One block for each source that another node adds up, or that the stripe does not store. */
  private static final MemorySegment ZEROS = Arena.global().allocate(BLOCK_BYTES, 64);

  DiskTask.Reconstructed reconstruct(DiskTask.Reconstruct task)
      throws IOException, InterruptedException {
    var label = task.label();
    try (var memory = execution.runner().resultMemory.take(pages(label.shardBytes()))) {
      // Aligned so that a disk can write a long shard without a copy.
      var shard = memory.allocate(label.shardBytes(), DiskFile.PAGE_BYTES);
      var result = compute(task, shard, false);
      if (!result.outcome().isWritten()) {
        return result;
      }
      claim(label.key());
      try {
        if (!isNeeded(task)) {
          return ended(Outcome.NOT_NEEDED);
        }
        execution.write(execution.ownDisk(), label, shard);
        return result;
      } finally {
        execution.runner().writing.remove(label.key());
      }
    }
  }

  /**
   * Computes and verifies a shard. Returns the result that the task has once it is written.
   *
   * @param isPrefetched true if the sources are probably in the page cache. If there is a witness,
   *     short ones are then taken from there directly, which saves most of their CPU time. Damage
   *     in them contradicts the checksums of the witness instead of their own
   */
  DiskTask.Reconstructed compute(
      DiskTask.Reconstruct task, MemorySegment shard, boolean isPrefetched)
      throws IOException, InterruptedException {
    var label = task.label();
    var ownChecksums =
        task.witness().isPresent()
            ? Optional.<DiskTask.Checksums>empty()
            : survivingChecksums(label);
    boolean isVerified = task.witness().isPresent() || ownChecksums.isPresent();
    if (!isVerified && !task.mayBeUnverified()) {
      return ended(Outcome.UNVERIFIABLE);
    }
    var terms =
        new Terms(
            equations(task),
            task.sources(),
            isPrefetched
                && task.witness().isPresent()
                && label.shardBytes() < ReadAhead.LONG_SHARD_BYTES);
    try (var memory = execution.runner().writeMemory.take(terms.memoryBytes())) {
      var sum = terms.addUp(shard, true, memory);
      if (!sum.faults().isEmpty()) {
        return new DiskTask.Reconstructed(Outcome.SOURCES_FAILED, sum.faults());
      }
      // A source that is the witness was added to the second sum, which must then be all zero.
      var expected =
          task.witness()
              .map(DiskTask.Witness::checksums)
              .orElseGet(() -> checksumsOfZeros(label.shardBytes()));
      if (!sum.ofWitness().equals(expected)
          || ownChecksums
              .filter(own -> !own.blocks().equals(BlockChecksums.of(shard).toList()))
              .isPresent()) {
        return ended(Outcome.CONTRADICTED);
      }
      return ended(isVerified ? Outcome.WRITTEN : Outcome.WRITTEN_UNVERIFIED);
    }
  }

  DiskTask.PartialSum addUp(DiskTask.AddUp task, MemorySegment output)
      throws IOException, InterruptedException {
    var terms = new Terms(task.equations(), task.sources(), false);
    var runner = execution.runner();
    var pool = terms.byPeer.isEmpty() ? runner.readMemory : runner.relayMemory;
    try (var memory = pool.take(terms.memoryBytes())) {
      return terms.addUp(output, false, memory);
    }
  }

  private static DiskTask.Reconstructed ended(Outcome outcome) {
    return new DiskTask.Reconstructed(outcome, Map.of());
  }

  private static DiskTask.Equations equations(DiskTask.Reconstruct task) {
    var label = task.label();
    var basis = ShardSet.range(label.storedDataCount(), label.scheme().k());
    for (int source : task.sources().keySet()) {
      basis = basis.with(source);
    }
    if (basis.size() != label.scheme().k()) {
      throw new IllegalArgumentException(
          "shard %s: found sources %s, expected %d stored shards"
              .formatted(label.key(), task.sources().keySet(), label.storedDataCount()));
    }
    int omitted = Collections.max(task.sources().keySet());
    return new DiskTask.Equations(
        label.scheme(),
        label.key(),
        label.shardBytes(),
        basis,
        omitted,
        task.witness().map(DiskTask.Witness::shard).orElse(omitted));
  }

  /** Returns the checksums of the shard that is replaced, if only its data is damaged. */
  private Optional<DiskTask.Checksums> survivingChecksums(ShardLabel label)
      throws InterruptedException {
    try {
      return Optional.of(new ShardChecks(execution).checksums(label.key()));
    } catch (IOException _) {
      return Optional.empty();
    }
  }

  /**
   * Keeps other reconstructions from coming between {@link #isNeeded} and the write. The caller
   * removes the key from {@link TaskRunner#writing} afterwards.
   */
  void claim(ShardKey key) throws IOException {
    if (!execution.runner().writing.add(key)) {
      throw new IOException("shard " + key + " is being written by another repair");
    }
  }

  /** Returns false if another process has repaired the shard since this task was planned. */
  boolean isNeeded(DiskTask.Reconstruct task) throws IOException, InterruptedException {
    var stored = new StoredShard(task.label().key(), task.label().shardBytes());
    var checks = new ShardChecks(execution);
    return !checks.isReadable(stored.key(), stored.shardBytes())
        || (task.wrongSignature().isPresent()
            && task.wrongSignature().get() == checks.signature(stored));
  }

  static long pages(int bytes) {
    return (long) Math.ceilDiv(bytes, DiskFile.PAGE_BYTES) * DiskFile.PAGE_BYTES;
  }

  private static int crc(MemorySegment block) {
    return BlockChecksums.crc(block.asByteBuffer());
  }

  private static DiskTask.Checksums checksumsOfZeros(int shardBytes) {
    int ofWholeBlock = crc(ZEROS);
    var blocks = new ArrayList<>(Collections.nCopies(shardBytes / BLOCK_BYTES, ofWholeBlock));
    if (shardBytes % BLOCK_BYTES > 0) {
      blocks.add(crc(ZEROS.asSlice(0, shardBytes % BLOCK_BYTES)));
    }
    return new DiskTask.Checksums(blocks);
  }

  /** Adds a term to a sum; addition in GF(2^8) is XOR. */
  private static void add(MemorySegment term, MemorySegment sum) {
    var word = ValueLayout.JAVA_LONG_UNALIGNED;
    var single = ValueLayout.JAVA_BYTE;
    long wordsEnd = sum.byteSize() / Long.BYTES * Long.BYTES;
    for (long at = 0; at < wordsEnd; at += Long.BYTES) {
      sum.set(word, at, sum.get(word, at) ^ term.get(word, at));
    }
    for (long at = wordsEnd; at < sum.byteSize(); at++) {
      sum.set(single, at, (byte) (sum.get(single, at) ^ term.get(single, at)));
    }
  }

  private record ReceivedSum(MemorySegment bytes, DiskTask.Checksums ofWitness) {}

  /** Some sources of a shard: those that this process reads, and those that its peers add up. */
  private final class Terms {
    private final DiskTask.Equations equations;
    private final boolean usesCache;
    private final Map<Integer, DiskId> own = new TreeMap<>();

    /** The sources of each other AZ, and of each other node in this AZ. */
    private final Map<String, Map<Integer, DiskId>> byPeer = new TreeMap<>();

    private final Map<Integer, MemorySegment> read = new HashMap<>();
    private final Queue<ReceivedSum> received = new ConcurrentLinkedQueue<>();
    private final Map<Integer, DiskTask.Fault> faults = new ConcurrentSkipListMap<>();
    private final Queue<PeerUnreachableException> unreachable = new ConcurrentLinkedQueue<>();

    Terms(DiskTask.Equations equations, Map<Integer, DiskId> sources, boolean usesCache) {
      this.equations = equations;
      this.usesCache = usesCache;
      sources.forEach((shard, disk) ->
          execution
              .peers()
              .place(disk)
              .map(place -> place.isInOtherAz() ? "AZ " + place.az() : "node " + place.node())
              .map(peer -> byPeer.computeIfAbsent(peer, _ -> new TreeMap<>()))
              .orElse(own)
              .put(shard, disk));
    }

    long memoryBytes() {
      return (own.size() + byPeer.size()) * pages(equations.shardBytes())
          + pages(Math.min(BLOCK_BYTES, equations.shardBytes()));
    }

    /**
     * @param isWhole true if these are all sources, so that their sum is the lost shard
     */
    DiskTask.PartialSum addUp(MemorySegment sum, boolean isWhole, SegmentAllocator memory)
        throws IOException, InterruptedException {
      fetchAll(memory);
      if (!faults.isEmpty()) {
        return new DiskTask.PartialSum(new DiskTask.Checksums(List.of()), new TreeMap<>(faults));
      }
      int shardBytes = equations.shardBytes();
      var scratch = memory.allocate(Math.min(BLOCK_BYTES, shardBytes), DiskFile.PAGE_BYTES);
      var ofZeros = checksumsOfZeros(shardBytes).blocks();
      List<Integer> checksums = new ArrayList<>();
      for (int block = 0; block < ofZeros.size(); block++) {
        int from = block * BLOCK_BYTES;
        int length = Math.min(BLOCK_BYTES, shardBytes - from);
        var ofWitness = scratch.asSlice(0, length);
        addUpBlock(from, sum.asSlice(from, length), ofWitness, isWhole);
        int checksum = crc(ofWitness);
        for (var other : received) {
          // For blocks of one length, crc(a ^ b) = crc(a) ^ crc(b) ^ crc(zeros).
          checksum ^= other.ofWitness.blocks().get(block) ^ ofZeros.get(block);
        }
        checksums.add(checksum);
        if (block % BLOCKS_PER_TURN == BLOCKS_PER_TURN - 1 && Thread.currentThread().isVirtual()) {
          LockSupport.parkNanos(1);
        }
      }
      return new DiskTask.PartialSum(new DiskTask.Checksums(checksums), Map.of());
    }

    /** Computes one block of both sums while its sources are in the processor's cache. */
    private void addUpBlock(int from, MemorySegment sum, MemorySegment ofWitness, boolean isWhole) {
      long length = sum.byteSize();
      var codec = execution.runner().codecs.apply(equations.scheme());
      int target = equations.target().shard();
      var blocks = new MemorySegment[equations.scheme().n()];
      Arrays.fill(blocks, ZEROS);
      read.forEach((shard, bytes) -> blocks[shard] = bytes.asSlice(from, length));
      blocks[target] = sum;
      codec.reconstruct(blocks, equations.basis(), ShardSet.of(target), length);
      received.forEach(other -> add(other.bytes.asSlice(from, length), sum));

      blocks[target] = isWhole ? sum : ZEROS;
      blocks[equations.witness()] = ofWitness;
      var secondBasis = equations.basis().without(equations.omitted()).with(target);
      codec.reconstruct(blocks, secondBasis, ShardSet.of(equations.witness()), length);
      if (read.containsKey(equations.witness())) {
        add(read.get(equations.witness()).asSlice(from, length), ofWitness);
      }
    }

    private void fetchAll(SegmentAllocator memory) throws IOException, InterruptedException {
      var target = equations.target();
      List<Runnable> fetches = new ArrayList<>();
      own.forEach((shard, disk) -> {
        var into = memory.allocate(equations.shardBytes(), DiskFile.PAGE_BYTES);
        var key = new ShardKey(target.group(), target.stripe(), shard);
        read.put(shard, into);
        if (!usesCache || !execution.readCached(disk, key, into)) {
          fetches.add(() -> fetch(Set.of(shard), () -> execution.read(disk, key, into)));
        }
      });
      for (var sources : byPeer.values()) {
        var into = memory.allocate(equations.shardBytes(), DiskFile.PAGE_BYTES);
        fetches.add(() -> fetch(sources.keySet(), () -> receive(sources, into)));
      }
      execution.runner().parallel.all(fetches);
      Execution.stopIfInterrupted();
      if (!unreachable.isEmpty()) {
        throw unreachable.element();
      }
    }

    private void fetch(Set<Integer> shards, Execution.Step fetch) {
      try {
        fetch.run();
      } catch (PeerUnreachableException failure) {
        unreachable.add(failure);
      } catch (IOException failure) {
        shards.forEach(shard -> faults.put(shard, DiskTask.Fault.of(failure)));
      } catch (InterruptedException _) {
        var stopped = DiskTask.Fault.of(new InterruptedIOException("the task was stopped"));
        shards.forEach(shard -> faults.put(shard, stopped));
        Thread.currentThread().interrupt();
      }
    }

    private void receive(Map<Integer, DiskId> sources, MemorySegment into) throws IOException {
      // The nodes of an AZ take turns, so that all their links carry the partial sums.
      var disks = List.copyOf(sources.values());
      var at = disks.get(Math.floorMod(equations.target().stripe().hashCode() >> 8, disks.size()));
      var sum = execution.onPeer(at, new DiskTask.AddUp(equations, sources), into);
      if (!sum.faults().isEmpty()) {
        faults.putAll(sum.faults());
      } else if (sum.ofWitness().blocks().size()
          != BlockChecksums.blockCount(equations.shardBytes())) {
        throw new IOException("a partial sum has the wrong number of checksums");
      } else {
        received.add(new ReceivedSum(into, sum.ofWitness()));
      }
    }
  }
}
