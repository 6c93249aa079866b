package ninebark.scrubber;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.function.BiPredicate;
import ninebark.erasure.Codec;
import ninebark.erasure.Codecs;
import ninebark.erasure.Scheme;
import ninebark.scrubber.state.StripeKey;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.DiskTimeoutException;
import ninebark.storagenode.EncryptedLength;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.ShardLabel;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.StripeOwner;
import ninebark.storagenode.background.ParallelTasks;
import ninebark.storagenode.placement.HandoffDisks;
import ninebark.storagenode.task.DiskTask;
import ninebark.storagenode.task.DiskTasks;
import ninebark.storagenode.task.TaskRunner;

/** Disks in memory with stripes whose every byte is known. */
public final class MemoryCluster {
  /** A stripe with its right content. */
  public record Stripe(StripeKey key, ShardLabel shape, Map<Integer, byte[]> shards) {}

  public final Map<DiskId, MemoryDisk> disks = new LinkedHashMap<>();
  public final Map<StripeKey, Stripe> stripes = new LinkedHashMap<>();
  public volatile ClusterMap map;
  private final Scheme scheme;
  private final Codec codec;

  /** Receives every call to a disk. */
  public MemoryDisk.CallListener listener = (_, _, _) -> {};

  /** Runs tasks on the caller's thread, so that a seed determines the order of all calls. */
  public final TaskRunner tasks = new TaskRunner(this::disk, this::codec, ParallelTasks.ALONE);

  public MemoryCluster(Scheme scheme, int diskCount, int groupCount, Random random) {
    this.scheme = scheme;
    codec = Codecs.named("table", scheme);
    List<DiskLocation> places = new ArrayList<>();
    for (int i = 0; i < diskCount; i++) {
      var id = new DiskId(new UUID(7, i));
      disks.put(id, new MemoryDisk(id, (query, disk, key) -> listener.onCall(query, disk, key)));
      places.add(new DiskLocation(id, "node-" + i, "rack", "az-" + i % 4, 1));
    }
    List<PlacementGroup> groups = new ArrayList<>();
    for (int i = 0; i < groupCount; i++) {
      var holders = new ArrayList<>(disks.keySet());
      Collections.shuffle(holders, random);
      groups.add(new PlacementGroup(new GroupId(i), scheme, holders.subList(0, scheme.n())));
    }
    map = new ClusterMap(new UUID(1, 2), 1, places, groups);
  }

  public Optional<ShardDisk> disk(DiskId id) {
    return Optional.ofNullable(disks.get(id));
  }

  /** Returns the tasks as nodes run them that do not respond to some of them. */
  public DiskTasks tasksFailing(BiPredicate<DiskId, DiskTask<?>> fails) {
    return new DiskTasks() {
      @Override
      public boolean runOnNodes() {
        return true;
      }

      @Override
      public <R extends DiskTask.Result> R run(
          DiskId disk, DiskTask<R> task, Set<DiskId> waitingFor) throws IOException {
        if (fails.test(disk, task)) {
          throw new DiskTimeoutException("the node of " + disk + " does not respond");
        }
        return tasks.run(disk, task, waitingFor);
      }
    };
  }

  public Codec codec(Scheme any) {
    return codec;
  }

  public PlacementGroup group(GroupId id) {
    return map.groups().get(id.value());
  }

  public MemoryDisk assignedDisk(ShardKey key) {
    return disks.get(group(key.group()).disks().get(key.shard()));
  }

  /** Returns the disk that takes writes of the shard: the assigned one, or its handoff disk. */
  private MemoryDisk writeTarget(ShardKey key) {
    return HandoffDisks.writeTarget(
            group(key.group()), key.shard(), id -> disks.get(id).state() == DiskState.UP)
        .map(disks::get)
        .orElseGet(() -> assignedDisk(key));
  }

  public Map<DiskId, DiskState> states() {
    Map<DiskId, DiskState> states = new LinkedHashMap<>();
    disks.forEach((id, disk) -> states.put(id, disk.state()));
    return states;
  }

  /**
   * Writes a stripe.
   *
   * @param storedData the number of data shards that are not all zero
   */
  public Stripe write(int group, long created, int storedData, int shardBytes, Random random) {
    var key = new StripeKey(new GroupId(group), new StripeId(created, random.nextLong()));
    int length = shardBytes * storedData - random.nextInt(shardBytes / 2);
    var owner = new StripeOwner(1, "a/key", 7, 0);
    // Every other stripe looks compressed: repair treats both alike.
    int objectLength = EncryptedLength.plain(length) * (1 + length % 2);
    var shape =
        new ShardLabel(key.shard(0), scheme, length, shardBytes, owner, objectLength, key.stripe());
    Map<Integer, byte[]> shards = new LinkedHashMap<>();
    try (var arena = Arena.ofConfined()) {
      var segments = new MemorySegment[scheme.n()];
      for (int shard = 0; shard < scheme.n(); shard++) {
        segments[shard] = arena.allocate(shardBytes, 64);
        if (shard < storedData) {
          var bytes = new byte[shardBytes];
          random.nextBytes(bytes);
          // The last data shard is padded with zeros.
          int used = Math.min(shardBytes, length - shard * shardBytes);
          MemorySegment.copy(bytes, 0, segments[shard], ValueLayout.JAVA_BYTE, 0, used);
        }
      }
      codec.encode(segments, shardBytes);
      for (int shard = 0; shard < scheme.n(); shard++) {
        if (shard < storedData || shard >= scheme.k()) {
          shards.put(shard, segments[shard].toArray(ValueLayout.JAVA_BYTE));
        }
      }
    }
    var stripe = new Stripe(key, shape, shards);
    stripes.put(key, stripe);
    shards.forEach(
        (shard, bytes) -> writeTarget(key.shard(shard)).put(label(stripe, shard), bytes));
    return stripe;
  }

  public static ShardLabel label(Stripe stripe, int shard) {
    return stripe.shape().withKey(stripe.key().shard(shard));
  }

  /** Returns the shards whose assigned disk holds the right bytes. */
  public List<Integer> intactShards(Stripe stripe) {
    List<Integer> right = new ArrayList<>();
    stripe
        .shards()
        .forEach((shard, bytes) -> {
          var content = assignedDisk(stripe.key().shard(shard)).content(stripe.key().shard(shard));
          if (content.isPresent() && Arrays.equals(content.get(), bytes)) {
            right.add(shard);
          }
        });
    return right;
  }

  /** Returns true if every assigned disk holds its shard with the right bytes. */
  public boolean isComplete(Stripe stripe) {
    return intactShards(stripe).size() == stripe.shards().size();
  }

  /** Fails the test at a write to another disk than the assigned one. */
  public void checkWrites() {
    var before = listener;
    listener =
        (query, disk, key) -> {
          before.onCall(query, disk, key);
          if (query.equals("append") && !disks.get(disk).equals(assignedDisk(key))) {
            throw new AssertionError(key + " is written to the wrong disk " + disk);
          }
        };
  }

  /** Returns how many bytes were read from disks. */
  public long readBytes() {
    return disks.values().stream().mapToLong(disk -> disk.readBytes.get()).sum();
  }

  /** Fails if a disk returns a byte that was never written there. */
  public void checkNothingWrong() {
    checkNothingWrongBut(Set.of());
  }

  /** Does the same, except for shards that a test has forged. */
  public void checkNothingWrongBut(Set<ShardKey> forged) {
    for (var stripe : stripes.values()) {
      for (var entry : stripe.shards().entrySet()) {
        var key = stripe.key().shard(entry.getKey());
        var content = assignedDisk(key).content(key);
        if (!forged.contains(key)
            && content.isPresent()
            && !Arrays.equals(content.get(), entry.getValue())) {
          throw new AssertionError(key + " holds other bytes than were written");
        }
      }
    }
  }
}
