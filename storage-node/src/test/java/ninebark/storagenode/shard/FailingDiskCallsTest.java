package ninebark.storagenode.shard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.Closeable;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicInteger;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.ShardDamagedException;
import ninebark.storagenode.ShardMissingException;
import ninebark.storagenode.ShardRange;
import ninebark.storagenode.file.DeviceClass;
import ninebark.storagenode.file.DiskFile;
import ninebark.storagenode.file.DiskFiles;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Lets the calls fail that a shard store makes to its files and to its index. */
@Tag("gate")
class FailingDiskCallsTest {
  private static final int BYTES = 20_000;

  /** With this configuration, every other record causes a flush of the index. */
  private static final ShardStoreConfig CONFIG =
      new ShardStoreConfig(
          0,
          Optional.empty(),
          false,
          new ShardStoreConfig.Internal(64 << 10, 16 << 10, 256 << 10, 256 << 10, 1));

  private SimulatedDisk disk;
  private volatile Step beforeCall = () -> {};
  private volatile Step beforeFileCall = () -> {};

  private interface Step {
    void run() throws IOException;
  }

  /** Prepares a closed disk with the shards 0 to 5 in two containers. */
  private void prepare(boolean punchesHoles) throws IOException {
    disk = new SimulatedDisk(1, CONFIG);
    disk.files.setDeviceClass(DeviceClass.HDD);
    disk.files.setPunchesHoles(punchesHoles);
    for (int number = 0; number < 6; number++) {
      disk.put(number, BYTES);
    }
    disk.store.close();
  }

  private void open() throws IOException {
    var index = intercepted(ShardIndex.class, disk.index);
    var files = intercepted(DiskFiles.class, disk.files);
    disk.store =
        ShardStore.open(files, SimulatedDisk.IDENTITY, disk.config, () -> index, disk.registry);
  }

  private <T> T intercepted(Class<T> type, T target) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (_, method, arguments) -> {
              if (target instanceof Closeable open && method.getName().equals("close")) {
                // Linux frees a descriptor even if its closing fails.
                open.close();
              }
              if (mayFail(method)) {
                try {
                  beforeCall.run();
                  if (target instanceof DiskFile) {
                    beforeFileCall.run();
                  }
                } catch (IOException failure) {
                  if (!method.getName().equals("force")) {
                    throw failure;
                  }
                  // Like Linux, the files then keep the unsynced bytes in memory, but never store
                  // them.
                  disk.files.failFsyncs(1);
                }
              }
              try {
                return switch (method.invoke(target, arguments)) {
                  case DiskFile file -> intercepted(DiskFile.class, file);
                  case Closeable lock -> intercepted(Closeable.class, lock);
                  case null -> null;
                  case Object other -> other;
                };
              } catch (InvocationTargetException thrown) {
                throw thrown.getCause();
              }
            }));
  }

  private static boolean mayFail(Method method) {
    return List.of(method.getExceptionTypes()).contains(IOException.class);
  }

  /** Runs a step that may report an error, but must not claim that a shard is lost. */
  private static boolean succeeds(Step step) {
    try {
      step.run();
      return true;
    } catch (IOException failure) {
      assertThat(failure)
          .isNotInstanceOfAny(ShardMissingException.class, ShardDamagedException.class);
      return false;
    }
  }

  private void assertHolds(int number) throws IOException {
    assertThat(disk.get(number, 0, BYTES)).isEqualTo(SimulatedDisk.content(number, BYTES));
  }

  @Test
  void whichever_call_fails_the_disk_keeps_all_that_it_has_acknowledged() throws IOException {
    failEachCall(false, "Input/output error");
  }

  @ParameterizedTest
  @Tag("soak")
  @CsvSource({
    "true, Input/output error",
    "true, No space left on device",
    "false, No space left on device"
  })
  void holes_and_a_lack_of_space_make_no_difference(boolean punchesHoles, String error)
      throws IOException {
    failEachCall(punchesHoles, error);
  }

  private void failEachCall(boolean punchesHoles, String error) throws IOException {
    var callsLeft = new AtomicInteger();
    beforeCall =
        () -> {
          if (callsLeft.decrementAndGet() == 0) {
            throw new IOException(error);
          }
        };
    for (int failing = 1; callsLeft.get() <= 0; failing++) {
      prepare(punchesHoles);
      var stored = new TreeSet<>(List.of(0, 1, 2, 3, 4, 5));
      var erased = new TreeSet<Integer>();
      callsLeft.set(failing);
      try {
        if (succeeds(this::open)) {
          use(stored, erased);
          disk.store.close();
        }
        assertAfterRestart(stored, erased);
      } catch (IOException | AssertionError failure) {
        throw new AssertionError("after the failure of call " + failing, failure);
      }
    }
  }

  /** Uses each feature of the disk, and notes which changes it has acknowledged. */
  private void use(Set<Integer> stored, Set<Integer> erased) {
    var _ = disk.store.cached(SimulatedDisk.key(0));
    disk.store.prefetch(List.of(new ShardRange(SimulatedDisk.key(0), 0, BYTES)));
    succeeds(() -> assertHolds(0));
    succeeds(() -> assertThat(disk.store.list(Optional.empty(), 10)).hasSameSizeAs(stored));
    for (int number : List.of(6, 7)) {
      if (succeeds(() -> disk.put(number, BYTES))) {
        stored.add(number);
      }
    }
    var unwanted = List.of(0, 1, 3, 4, 5);
    stored.removeAll(unwanted);
    if (succeeds(() -> disk.store.erase(unwanted.stream().map(SimulatedDisk::key).toList()))) {
      erased.addAll(unwanted);
    }
    succeeds(disk::reclaim);
    stored.forEach(number -> succeeds(() -> assertHolds(number)));
    int first = disk.store.containers().getFirst();
    succeeds(() -> assertThat(disk.store.inspectContainer(first).damageCount()).isZero());

    disk.index.isDamaged = true;
    disk.store.verifyIndexIfSuspect();
    disk.store.verifyIndexIfSuspect();
    assertThat(disk.store.isIndexDamaged() || disk.store.state() != DiskState.UP).isTrue();
    disk.index.isDamaged = false;
  }

  private void assertAfterRestart(Set<Integer> stored, Set<Integer> erased) throws IOException {
    // This fails if the lock was not released.
    disk.open();
    assertContent(stored, erased);
    disk.put(8, BYTES);
    disk.reclaim();
    disk.crashAndOpen(true);
    assertContent(stored, erased);
    disk.store.close();
  }

  private void assertContent(Set<Integer> stored, Set<Integer> erased) throws IOException {
    for (int number : stored) {
      assertHolds(number);
    }
    for (int number : erased) {
      assertThat(disk.index.find(SimulatedDisk.key(number)))
          .as("erased shard %d", number)
          .isEmpty();
    }
  }

  @Test
  void the_shards_of_an_inaccessible_container_are_not_listed_until_access_is_granted()
      throws IOException {
    prepare(true);
    open();

    failAfterListingOfIndex(new AccessDeniedException("containers"));
    assertThat(disk.store.list(Optional.empty(), 10)).isEmpty();
    failAfterListingOfIndex(new IOException("Too many open files"));
    assertThat(succeeds(() -> disk.store.list(Optional.empty(), 10))).isFalse();

    beforeCall = () -> {};
    assertThat(disk.store.list(Optional.empty(), 10)).hasSize(6);
    failAfterListingOfIndex(new AccessDeniedException("containers"));
    assertThat(disk.store.list(Optional.empty(), 10)).as("examined only once").hasSize(6);
    disk.store.close();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void the_shards_of_an_inaccessible_container_count_as_damaged_until_access_is_granted(
      boolean isImmutable) throws IOException {
    prepare(true);
    open();
    var key = SimulatedDisk.key(0);

    beforeFileCall =
        () -> {
          throw isImmutable
              ? new FileSystemException("containers", null, "Operation not permitted")
              : new AccessDeniedException("containers");
        };

    assertThat(disk.store.list(Optional.empty(), 10)).isEmpty();
    // Any other failure means that the disk has not responded, so nothing would be repaired.
    assertThatThrownBy(() -> disk.store.label(key)).isInstanceOf(ShardDamagedException.class);
    assertThatThrownBy(() -> assertHolds(0)).isInstanceOf(ShardDamagedException.class);
    assertThat(disk.count("ninebark.disk.damaged")).as("once for each container").isEqualTo(2);
    beforeFileCall = () -> {};
    assertHolds(0);
    disk.store.close();
  }

  private void failAfterListingOfIndex(IOException failure) {
    var callCount = new AtomicInteger();
    beforeCall =
        () -> {
          if (callCount.getAndIncrement() > 0) {
            throw failure;
          }
        };
  }

  @Test
  void compaction_returns_to_a_container_that_it_could_not_read() throws IOException {
    var callsLeft = new AtomicInteger();
    var maintainer = Thread.currentThread();
    beforeCall =
        () -> {
          // Only the reads run on the calling thread.
          if (Thread.currentThread().equals(maintainer) && callsLeft.decrementAndGet() == 0) {
            throw new IOException("Too many open files");
          }
        };
    for (int failing = 1; callsLeft.get() <= 0; failing++) {
      prepare(false);
      open();
      disk.store.erase(List.of(SimulatedDisk.key(0), SimulatedDisk.key(1)));
      callsLeft.set(failing);
      succeeds(disk::reclaim);
      succeeds(disk::reclaim);
      int left = callsLeft.getAndSet(0);

      disk.reclaim();

      assertThat(disk.store.containers()).as("after call %d", failing).doesNotContain(1);
      assertHolds(2);
      disk.store.close();
      callsLeft.set(left);
    }
  }

  /** Lets compaction delete the first container just before the next access to its file. */
  private void compactFirstContainerSoon(int skippedCallCount) throws IOException {
    prepare(false);
    open();
    disk.store.erase(List.of(SimulatedDisk.key(0), SimulatedDisk.key(1)));
    assertHolds(2);
    var callsLeft = new AtomicInteger(skippedCallCount);
    beforeCall =
        () -> {
          if (callsLeft.getAndDecrement() == 0) {
            disk.reclaim();
          }
        };
  }

  @Test
  void a_read_follows_a_shard_whose_container_is_deleted_meanwhile() throws IOException {
    // The read asks the index first.
    compactFirstContainerSoon(1);

    assertHolds(2);

    assertThat(disk.store.containers()).doesNotContain(1);
    assertThat(disk.count("ninebark.disk.damaged")).isZero();
    disk.store.close();
  }

  @Test
  void an_inspection_finds_no_damage_in_a_container_that_is_deleted_meanwhile() throws IOException {
    compactFirstContainerSoon(0);

    assertThat(disk.store.inspectContainer(1).damageCount()).isZero();

    assertThat(disk.store.containers()).doesNotContain(1);
    disk.store.close();
  }
}
