package ninebark.storagenode.shard;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.time.Duration;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import ninebark.erasure.Scheme;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.EncryptedLength;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.ShardAppend;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.ShardLabel;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.StripeOwner;
import ninebark.storagenode.file.SimulatedFiles;

/** A shard store on simulated files, with small containers. */
final class SimulatedDisk {
  /** The scheme of the golden files, whatever the default generator is. */
  private static final Scheme SCHEME = new Scheme(Scheme.Generator.CAUCHY, 6, 2);

  static final ShardStoreConfig CONFIG =
      new ShardStoreConfig(
          0,
          Optional.empty(),
          false,
          new ShardStoreConfig.Internal(64 << 10, 16 << 10, 256 << 10, 2 << 20, 1));

  static final DiskIdentity IDENTITY =
      new DiskIdentity(
          new UUID(1, 1), new DiskId(new UUID(2, 2)), "node-1", "az-1", new UUID(3, 3));

  /** Sweeps try one of this many cases. Mutation testing sets it, because it repeats them. */
  static final int STRIDE = Integer.getInteger("ninebark.stride", 1);

  final Random random;
  final SimpleMeterRegistry registry = new SimpleMeterRegistry();
  final ShardStoreConfig config;
  final ErrorCounter errors = new ErrorCounter();
  private final DiskIdentity identity;
  SimulatedFiles files;
  SimulatedIndex index = new SimulatedIndex();
  ShardStore store;

  SimulatedDisk(long seed) throws IOException {
    this(seed, CONFIG);
  }

  SimulatedDisk(long seed, ShardStoreConfig config) throws IOException {
    this(seed, config, IDENTITY.disk());
  }

  SimulatedDisk(long seed, ShardStoreConfig config, DiskId id) throws IOException {
    this.config = config;
    identity =
        new DiskIdentity(
            IDENTITY.cluster(), id, IDENTITY.node(), IDENTITY.az(), IDENTITY.incarnation());
    random = new Random(seed);
    files = new SimulatedFiles(random);
    ShardStore.initialize(files, identity);
    open();
  }

  void open() throws IOException {
    store =
        ShardStore.open(
            files, identity, config, () -> index, registry, ReplayProgress.UNTIL_DONE, errors);
  }

  /** Cuts the power and opens the disk again. The index may have an older state, or be lost. */
  void crashAndOpen(boolean indexIsLost) throws IOException {
    var before = files;
    files = before.crash();
    var indexAfter = indexIsLost ? new SimulatedIndex() : index.crash(random);
    store.close();
    index = indexAfter;
    open();
  }

  /** Runs the maintenance until it has nothing left to do at once. */
  void reclaim() throws IOException {
    for (int count = 0; store.maintain(); count++) {
      if (count == 500) {
        throw new AssertionError("the maintenance never ends");
      }
    }
  }

  /** Frees space like a slow drive, on which each round has time for only one container. */
  void reclaimSteps(int count) throws IOException {
    for (int step = 0; step < count; step++) {
      var _ = store.freeSpace(Duration.ZERO);
    }
  }

  /** Returns the space that the containers take in the file system. */
  long allocatedBytes() {
    return store.containers().stream()
        .map(ContainerFormat::fileName)
        .mapToLong(files::allocatedBytes)
        .sum();
  }

  void loseIndexAndOpen() throws IOException {
    store.close();
    index = new SimulatedIndex();
    open();
  }

  static ShardKey key(int number) {
    return new ShardKey(new GroupId(number % 3), new StripeId(1000L + number, number), number % 8);
  }

  static ShardLabel label(int number, int bytes) {
    var owner = new StripeOwner(5, "folder/key-" + number, number, 0);
    return new ShardLabel(
        key(number), SCHEME, Math.max(bytes, EncryptedLength.of(1)), bytes, owner);
  }

  static byte[] content(int number, int bytes) {
    var content = new byte[bytes];
    new Random(number * 31L + bytes).nextBytes(content);
    return content;
  }

  static MemorySegment nativeCopy(byte[] bytes) {
    var segment = Arena.ofAuto().allocate(bytes.length);
    MemorySegment.copy(bytes, 0, segment, ValueLayout.JAVA_BYTE, 0, bytes.length);
    return segment;
  }

  ShardAppend append(int number, int bytes) throws IOException {
    return store.append(
        label(number, bytes), nativeCopy(content(number, bytes)), Deadline.after(minute()));
  }

  void put(int number, int bytes) throws IOException {
    try {
      append(number, bytes).awaitDurable(Deadline.after(minute()));
    } catch (InterruptedException unexpected) {
      throw new AssertionError(unexpected);
    }
  }

  byte[] get(int number, int offset, int bytes) throws IOException {
    var into = Arena.ofAuto().allocate(bytes);
    store.read(key(number), offset, into);
    return into.toArray(ValueLayout.JAVA_BYTE);
  }

  double count(String metric) {
    return registry.find(metric).counter().count();
  }

  static Duration minute() {
    return Duration.ofMinutes(1);
  }
}
