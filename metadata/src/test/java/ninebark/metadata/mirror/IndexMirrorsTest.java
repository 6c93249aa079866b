package ninebark.metadata.mirror;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Stream;
import ninebark.metadata.Bucket;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Query;
import ninebark.metadata.raft.IndexLimits;
import ninebark.metadata.raft.replica.RaftIndexTest;
import ninebark.metadata.raft.replica.ReplicaMode;
import ninebark.metadata.raft.replica.SelfRepairingIndex;
import ninebark.metadata.raft.replica.TestGroup;
import ninebark.metadata.rocks.AppliedPosition;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.background.Activity;
import ninebark.storagenode.file.Drive;
import ninebark.storagenode.file.Drives;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.file.KeptFolders;
import ninebark.storagenode.file.PinnedFolder;
import ninebark.storagenode.file.Reserve;
import ninebark.storagenode.fixture.Pace;
import ninebark.storagenode.fixture.Seeds;
import ninebark.storagenode.fixture.Waiting;
import ninebark.storagenode.shard.RocksMemory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The folders of the test stand for drives. */
@Tag("gate")
class IndexMirrorsTest {
  private final RocksMemory memory = new RocksMemory(8 << 20, 8 << 20);

  @TempDir Path folder;

  /** Names of the disks that are on the drive of the replica. */
  private Set<String> sharing = Set.of();

  /** Serial numbers of the SSDs. */
  private Set<String> fast = Set.of();

  /** Disks that are listed although their folders are gone. */
  private List<DiskLocation> absent = List.of();

  private volatile boolean isEnclosureOff;

  private volatile UUID incarnation = DiskLocation.UNKNOWN_INCARNATION;

  @AfterEach
  void closeMemory() {
    memory.close();
  }

  /** Returns the disks whose folders exist. */
  private List<DiskLocation> disks() {
    var found = new ArrayList<>(absent);
    for (int i = 1; i <= 4 && !isEnclosureOff; i++) {
      var disk = folder.resolve("d" + i);
      if (Files.exists(disk)) {
        found.add(
            new DiskLocation(new DiskId(new UUID(0, i)), "node", "node", "az", 1)
                .withIncarnation(incarnation)
                .withDrive(
                    sharing.contains("d" + i)
                        ? Drives.of(disk)
                        : new Drive(disk.toString(), "", "", "serial-" + i)));
      }
    }
    return found;
  }

  private void insert(String... names) throws IOException {
    for (var name : names) {
      Files.createDirectories(folder.resolve(name));
      if (name.matches("d\\d")) {
        Files.writeString(folder.resolve(name).resolve("identity"), name);
      }
    }
  }

  private Path home() {
    return folder.resolve("server/index");
  }

  /** A running replica with its mirrors. */
  private record Running(SelfRepairingIndex index, IndexMirrors mirrors) implements AutoCloseable {
    void awaitMirrors(int count) throws Exception {
      var _ =
          TestGroup.await(
              count + " mirrors", () -> mirrors.disks().size() == count ? mirrors : null);
    }

    @Override
    public void close() throws IOException {
      index.close();
    }
  }

  private Running start() throws IOException {
    return start(home(), _ -> {});
  }

  private Running start(Path home, Consumer<Throwable> panic) throws IOException {
    insert("server");
    var mirrors = IndexMirrors.open(home, disks(), memory, () -> {});
    var index =
        SelfRepairingIndex.open(
            home,
            new ReplicaMode.Standalone(Optional.of(mirrors)),
            IndexLimits.DEFAULT,
            memory,
            InstantSource.system(),
            new SimpleMeterRegistry(),
            panic);
    mirrors.start(this::disks, drive -> fast.contains(drive.serial()), Activity.constant());
    return new Running(index, mirrors);
  }

  private static void put(Running running, Bucket bucket, String key) throws IOException {
    var _ = running.index.submit(RaftIndexTest.put(bucket, key, "body of " + key));
  }

  private static boolean has(Running running, Bucket bucket, String key) throws IOException {
    return running
        .index
        .query(new Query.HeadObject(bucket.id(), new ObjectKey(key)))
        .hit()
        .isPresent();
  }

  private static Bucket bucket(Running running) throws IOException {
    return RaftIndexTest.bucket(running.index, "bucket");
  }

  /** Writes until {@code stop} is set, and collects the acknowledged keys. */
  private static Thread write(
      Running running, Bucket bucket, String prefix, AtomicBoolean stop, Queue<String> keys) {
    return Thread.ofPlatform()
        .start(() -> {
          try {
            for (int i = 0; !stop.get(); i++) {
              put(running, bucket, prefix + i);
              keys.add(prefix + i);
            }
          } catch (IOException lostDrive) {
            // The remaining writes were not acknowledged.
          }
        });
  }

  @Test
  void any_drive_may_be_lost_at_any_moment() throws Exception {
    long seed = Seeds.choose();
    var random = new Random(seed);
    var keys = new ConcurrentLinkedQueue<String>();
    insert("d1", "d2", "d3");
    Bucket bucket;
    try (var running = start()) {
      bucket = bucket(running);
    }
    var drives = List.of("server", "d1", "server", "d2", "d3", "server");
    for (int round = 0; round < drives.size(); round++) {
      var running = start();
      running.awaitMirrors(2);
      var stop = new AtomicBoolean();
      var first = write(running, bucket, "a" + round + "-", stop, keys);
      var second = write(running, bucket, "b" + round + "-", stop, keys);
      Pace.pause(Duration.ofMillis(random.nextInt(100)));
      lose(drives.get(round));
      Pace.pause(Duration.ofMillis(random.nextInt(100)));
      stop.set(true);
      if (drives.get(round).equals("server")) {
        // As the store does when its index has failed.
        running.index.abandon();
      }
      first.join();
      second.join();
      closeWithoutFolder(running);
      insert("d1", "d2", "d3");
      try (var again = start()) {
        for (var key : keys) {
          assertThat(has(again, bucket, key))
              .describedAs("%s after %s was lost, seed %s", key, drives.get(round), seed)
              .isTrue();
        }
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"base-*/*.sst", "base-*/CURRENT", "log-*", "set"})
  void the_scrub_repairs_each_kind_of_file_of_the_mirrors(String kind) throws Exception {
    Bucket bucket;
    try (var running = start()) {
      bucket = bucket(running);
      put(running, bucket, "in the base");
      insert("d1", "d2");
      running.awaitMirrors(2);
      put(running, bucket, "in the log");
      running.mirrors.scrub();
      assertThat(running.mirrors.disks()).as("sound mirrors").hasSize(2);
      var matcher = folder.getFileSystem().getPathMatcher("glob:**/index-mirror/" + kind);
      for (var disk : List.of("d1", "d2")) {
        var files = filesIn(folder.resolve(disk)).filter(matcher::matches).toList();
        assertThat(files).isNotEmpty();
        for (var file : files) {
          var time = Files.getLastModifiedTime(file);
          try (var channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            channel.write(ByteBuffer.wrap(new byte[] {'?', '?', '?'}), 10);
          }
          Files.setLastModifiedTime(file, time);
        }
      }
      running.mirrors.scrub();
      running.awaitMirrors(2);
      awaitSet("d1");
      awaitSet("d2");
    }
    lose("server");
    try (var again = start()) {
      assertThat(has(again, bucket, "in the base")).isTrue();
      assertThat(has(again, bucket, "in the log")).isTrue();
    }
  }

  /** Unlike {@link Files#walk}, this tolerates files that are renamed meanwhile. */
  private static Stream<Path> filesIn(Path path) {
    var entries = path.toFile().listFiles();
    return entries == null
        ? Stream.of(path)
        : Stream.of(entries).flatMap(entry -> filesIn(entry.toPath()));
  }

  private void awaitSet(String disk) throws Exception {
    var file = folder.resolve(disk).resolve("index-mirror/set");
    var _ =
        TestGroup.await(
            "the set on " + disk,
            () ->
                Files.exists(file) && Files.mismatch(file, home().resolve("mirrors")) < 0
                    ? file
                    : null);
  }

  /** Deletes a folder while files are created in it. */
  private void lose(String drive) throws IOException {
    Files.move(folder.resolve(drive), folder.resolve("lost-" + UUID.randomUUID()));
  }

  private static void closeWithoutFolder(Running running) {
    try {
      running.close();
    } catch (IOException expected) {
      // The rows cannot be flushed into a folder that is gone.
    }
  }

  /** The list of disks is some seconds behind, so it still has a drive that has just gone. */
  @Test
  void nothing_is_written_in_the_place_of_a_drive_that_is_gone() throws Exception {
    insert("d1", "d2");
    var mountPoint = Files.createDirectory(folder.resolve("d3"));
    var gone = folder.resolve("d4");
    absent =
        List.of(
            new DiskLocation(new DiskId(new UUID(0, 4)), "node", "node", "az", 1)
                .withDrive(new Drive(gone.toString(), "", "", "serial-4")));
    try (var running = start()) {
      running.awaitMirrors(2);
    }
    assertThat(gone).doesNotExist();
    assertThat(mountPoint).isEmptyDirectory();
  }

  @Test
  void a_mirror_is_restored_although_a_nas_has_put_its_own_folders_into_it() throws Exception {
    insert("d1", "d2");
    Bucket bucket;
    try (var running = start()) {
      running.awaitMirrors(2);
      bucket = bucket(running);
      put(running, bucket, "kept");
    }
    for (var each : Folders.walk(folder).stream().filter(Files::isDirectory).toList()) {
      Files.createDirectories(each.resolve("@eaDir"));
    }
    lose("server");

    try (var running = start()) {
      assertThat(has(running, bucket, "kept")).isTrue();
    }
  }

  @Test
  void a_mirror_that_was_left_behind_is_never_restored() throws Exception {
    insert("d1", "d2");
    Bucket bucket;
    var aside = folder.resolve("aside");
    try (var running = start()) {
      running.awaitMirrors(2);
      bucket = bucket(running);
      Files.move(folder.resolve("d2"), aside);
      put(running, bucket, "new");
      running.awaitMirrors(1);
      put(running, bucket, "newer");
    }
    Files.move(aside, folder.resolve("d2"));
    var first = folder.resolve("first");
    Files.move(folder.resolve("d1"), first);
    lose("server");
    assertThatThrownBy(this::start)
        .isInstanceOf(MissingDrivesException.class)
        .hasMessageContaining("waits for the drives of " + folder.resolve("d1"));
    Files.move(first, folder.resolve("d1"));
    // The server has run without d2, so d1 is only half of its drives.
    assertThatThrownBy(this::start).isInstanceOf(MissingDrivesException.class);
    assertThat(IndexMirrors.recover(home(), disks(), memory).orElseThrow().disk().drive().folder())
        .endsWith("d1");
    try (var running = start()) {
      assertThat(has(running, bucket, "newer")).isTrue();
      running.awaitMirrors(2);
    }
  }

  @Test
  void a_change_waits_while_most_drives_are_missing_and_goes_on_when_they_return()
      throws Exception {
    var names = List.of("d1", "d2", "d3");
    insert("d1", "d2", "d3");
    try (var running = start()) {
      running.awaitMirrors(2);
      var bucket = bucket(running);
      // The list of disks changes at once, as when an enclosure loses its power.
      isEnclosureOff = true;
      for (var name : names) {
        Files.move(folder.resolve(name), folder.resolve("off-" + name));
      }
      var keys = new ConcurrentLinkedQueue<String>();
      var stop = new AtomicBoolean();
      var writer = write(running, bucket, "key", stop, keys);
      Waiting.await(() -> running.mirrors.awaitedDrives().isPresent());
      assertThat(running.mirrors.awaitedDrives().orElseThrow()).contains("d1", "d2", "d3");
      for (var name : names) {
        Files.move(folder.resolve("off-" + name), folder.resolve(name));
      }
      isEnclosureOff = false;
      stop.set(true);
      writer.join();
      put(running, bucket, "after");
      assertThat(running.mirrors.awaitedDrives()).isEmpty();
    }
  }

  @Test
  void a_disk_keeps_its_vote_after_it_has_lost_shards_but_not_after_a_replacement()
      throws Exception {
    insert("d1", "d2", "d3");
    incarnation = new UUID(1, 1);
    Bucket bucket;
    try (var running = start()) {
      running.awaitMirrors(2);
      bucket = bucket(running);
      put(running, bucket, "before");
    }
    incarnation = new UUID(2, 1);
    assertThatThrownBy(this::start).isInstanceOf(MissingDrivesException.class);

    incarnation = new UUID(1, 2);
    try (var running = start()) {
      put(running, bucket, "after");
      assertThat(has(running, bucket, "before")).isTrue();
    }
  }

  @Test
  void a_mirror_that_an_operator_accepts_counts_from_then_on() throws Exception {
    insert("d1");
    Bucket bucket;
    try (var running = start()) {
      running.awaitMirrors(1);
      bucket = bucket(running);
      put(running, bucket, "key");
    }
    lose("server");
    assertThatThrownBy(this::start).hasMessageContaining("'ninebark recover index'");
    assertThat(IndexMirrors.recover(home(), disks(), memory)).isPresent();
    try (var running = start()) {
      assertThat(has(running, bucket, "key")).isTrue();
    }
    assertThat(IndexMirrors.recover(home(), disks(), memory)).isEmpty();
  }

  @Test
  void a_replica_whose_device_stops_responding_is_given_up_and_never_applies_a_change_again()
      throws Exception {
    insert("d1", "d2", "d3");
    var panic = new CompletableFuture<Throwable>();
    var stalled = start(home(), panic::complete);
    stalled.awaitMirrors(2);
    var bucket = bucket(stalled);
    put(stalled, bucket, "before");
    // Opening a pipe lasts until there is a reader, as a write to such a device does not end.
    var pipe = home().resolve("pipe");
    assertThat(new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor()).isZero();
    var probe = Files.move(pipe, home().resolve("probe"), StandardCopyOption.REPLACE_EXISTING);
    assertThat(panic.get(1, TimeUnit.MINUTES)).hasMessageContaining("does not respond");

    stalled.index.abandon();
    try (var running = start(folder.resolve("d3/server/index"), _ -> {})) {
      assertThat(has(running, bucket, "before")).isTrue();
      assertThatThrownBy(() -> put(stalled, bucket, "late")).isInstanceOf(IOException.class);
      put(running, bucket, "after");
      // The device responds again. A pipe that is opened for both directions has a reader at once.
      try (var _ = new RandomAccessFile(probe.toFile(), "rw")) {
        stalled.close();
      }
      assertThat(has(running, bucket, "after")).isTrue();
    }
    try (var running = start()) {
      assertThat(has(running, bucket, "after")).isTrue();
    }
  }

  @Test
  void an_outdated_replica_that_returns_is_replaced() throws Exception {
    insert("d1", "d2");
    Bucket bucket;
    try (var running = start()) {
      running.awaitMirrors(2);
      bucket = bucket(running);
    }
    var old = folder.resolve("old");
    Files.move(folder.resolve("server"), old);
    try (var running = start()) {
      put(running, bucket, "new");
    }
    lose("server");
    Files.move(old, folder.resolve("server"));
    try (var running = start()) {
      assertThat(has(running, bucket, "new")).isTrue();
    }
  }

  @Test
  void a_damaged_replica_is_restored() throws Exception {
    insert("d1", "d2");
    Bucket bucket;
    try (var running = start()) {
      running.awaitMirrors(2);
      bucket = bucket(running);
      put(running, bucket, "key");
    }
    for (var damaged : List.of("log", "identity", "hard-state")) {
      try (var files = Files.walk(home().resolve(damaged))) {
        for (var file : files.filter(Files::isRegularFile).toList()) {
          Files.write(file, new byte[100]);
        }
      }
      try (var running = start()) {
        assertThat(has(running, bucket, "key")).describedAs(damaged).isTrue();
      }
    }
  }

  /** Waits until a disk on the replica's own drive has a complete mirror. */
  private void awaitOwnMirror(String disk) throws Exception {
    var _ = TestGroup.await("a mirror on " + disk, () -> hasMirror(disk) ? disk : null);
  }

  private boolean hasMirror(String disk) {
    var mirror = folder.resolve(disk).resolve("index-mirror");
    try {
      return MirrorSet.read(mirror.resolve("set")).disks().stream()
              .anyMatch(id -> disk.equals("d" + id.value().getLeastSignificantBits()))
          && Mirror.lastIndex(mirror) >= 0;
    } catch (IOException none) {
      return false;
    }
  }

  private static void copy(Path from, Path to) throws IOException {
    try (var files = Files.walk(from)) {
      for (var file : files.toList()) {
        Files.copy(
            file,
            to.resolve(from.relativize(file).toString()),
            StandardCopyOption.COPY_ATTRIBUTES,
            StandardCopyOption.REPLACE_EXISTING);
      }
    }
  }

  @Test
  void on_one_drive_a_lost_or_damaged_index_is_restored_from_the_same_drive() throws Exception {
    insert("d1");
    sharing = Set.of("d1");
    Bucket bucket;
    try (var running = start()) {
      awaitOwnMirror("d1");
      bucket = bucket(running);
      put(running, bucket, "key-0");
      assertThat(running.mirrors.disks()).describedAs("mirrors on other drives").isEmpty();
    }
    var lost = List.of("identity", "hard-state", "rows/CURRENT", "log", "rows", "");
    for (int i = 0; i < lost.size(); i++) {
      Folders.delete(home().resolve(lost.get(i)));
      try (var running = start()) {
        for (int key = 0; key <= i; key++) {
          assertThat(has(running, bucket, "key-" + key))
              .describedAs("key-%s after the loss of index/%s", key, lost.get(i))
              .isTrue();
        }
        put(running, bucket, "key-" + (i + 1));
      }
    }
  }

  @Test
  void damage_that_an_inspection_finds_is_repaired_by_the_next_start() throws Exception {
    insert("d1");
    sharing = Set.of("d1");
    Bucket bucket;
    try (var running = start()) {
      awaitOwnMirror("d1");
      bucket = bucket(running);
      put(running, bucket, "key");
    }
    damageWhileRunning("sst");
    try (var running = start()) {
      assertThat(running.index.inspect().damage()).isEmpty();
      assertThat(has(running, bucket, "key")).isTrue();
    }
  }

  @Test
  void a_damaged_index_without_a_sound_mirror_still_serves_what_it_can() throws Exception {
    insert("d1");
    sharing = Set.of("d1");
    Bucket bucket;
    try (var running = start()) {
      awaitOwnMirror("d1");
      bucket = bucket(running);
      put(running, bucket, "key");
      var _ = running.index.submit(RaftIndexTest.put(bucket, "long", "x".repeat(5_000)));
    }
    damageWhileRunning("blob");
    Mirror.delete(folder.resolve("d1/index-mirror"));
    try (var running = start()) {
      assertThat(has(running, bucket, "key")).isTrue();
      awaitOwnMirror("d1");
    }
  }

  @Test
  void a_restoration_without_room_frees_its_space_and_asks_for_no_further_start() throws Exception {
    insert("d1");
    sharing = Set.of("d1");
    Bucket bucket;
    try (var running = start()) {
      awaitOwnMirror("d1");
      bucket = bucket(running);
      put(running, bucket, "key");
      running.mirrors.replaceReplica();
      assertThat(running.mirrors.isRestorationDue()).isTrue();
    }
    // The copy of this file fails with the message by which a shortage is recognized.
    Files.createSymbolicLink(
        Mirror.requireBase(folder.resolve("d1/index-mirror")).resolve("No space left on device"),
        Path.of("nowhere"));
    try (var running = start()) {
      assertThat(has(running, bucket, "key")).isTrue();
      assertThat(home().resolveSibling("index.restored")).doesNotExist();
      running.mirrors.replaceReplica();
      assertThat(running.mirrors.isRestorationDue()).isFalse();
    }
  }

  /** Returns the folder of a complete mirror on d1, whose replica has stopped. */
  private Path stoppedMirror() throws Exception {
    insert("d1");
    try (var running = start()) {
      running.awaitMirrors(1);
    }
    return folder.resolve("d1/index-mirror");
  }

  /** Returns a mirror whose writer has pinned the folder, and has written an entry. */
  private Mirror continued(Path mirrorFolder) throws IOException {
    long last = Mirror.lastIndex(mirrorFolder);
    var mirror = new Mirror(disks().getFirst().disk(), mirrorFolder, false, last, false);
    mirror.add(new MirrorLog.Entry(last + 1, ByteBuffer.allocate(0)));
    mirror.await(last + 1, Duration.ofMinutes(1));
    return mirror;
  }

  @Test
  void the_end_of_a_mirror_does_not_break_a_write_of_the_set_beside_it() throws Exception {
    var mirrorFolder = stoppedMirror();
    try (var _ = PinnedFolder.pin(mirrorFolder.getParent())) {
      Path located;
      try (var _ = continued(mirrorFolder)) {
        located = PinnedFolder.locate(mirrorFolder.resolve("set"));
      }
      assertThat(located).exists();
    }
  }

  @Test
  void the_scrub_does_not_take_the_end_of_a_writer_for_damage() throws Exception {
    var mirrorFolder = stoppedMirror();
    try (var mirror = continued(mirrorFolder)) {
      mirror.add(new MirrorLog.Entry(Long.MAX_VALUE, ByteBuffer.allocate(17 << 20)));
      var _ = TestGroup.await("the end of the writer", () -> mirror.isInUse() ? null : mirror);
      mirror.scrub(memory);
    }
    assertThat(Mirror.hasBase(mirrorFolder)).isTrue();
  }

  @Test
  void the_mirror_of_a_drive_that_appears_over_a_disk_is_neither_replaced_nor_set_aside()
      throws Exception {
    var mirrorFolder = stoppedMirror();
    var disk = mirrorFolder.getParent();
    long last = Mirror.lastIndex(mirrorFolder);
    Files.move(disk, folder.resolve("late"));
    insert("d1");
    try (var _ = PinnedFolder.pin(disk)) {
      Files.move(disk, folder.resolve("hidden"));
      Files.move(folder.resolve("late"), disk);

      new Mirror(disks().getFirst().disk(), mirrorFolder, false, 0, true).close();
      assertThat(Mirror.lastIndex(mirrorFolder)).isEqualTo(last);
      assertThatThrownBy(() -> KeptFolders.keep(mirrorFolder, KeptFolders.Kind.HISTORY))
          .isInstanceOf(NoSuchFileException.class);
    }
  }

  /**
   * Starts the index, damages it until an inspection finds the damage, and stops it. RocksDB
   * compacts some files right after a start. That may replace a damaged file, or meet the damage.
   */
  private void damageWhileRunning(String kind) throws Exception {
    var running = start();
    try {
      var _ =
          TestGroup.await(
              "damage that the inspection finds",
              () -> {
                damage(kind);
                return running.index.inspect().damage().isEmpty() ? null : kind;
              });
    } finally {
      try {
        running.close();
      } catch (IOException afterFailedCompaction) {
        assertThat(afterFailedCompaction).hasMessageContaining("cannot flush the rows");
      }
    }
  }

  /** Changes a byte in the middle of each file of a kind. */
  private void damage(String kind) throws IOException {
    try (var files = Files.newDirectoryStream(home().resolve("rows"), "*." + kind)) {
      for (var file : files) {
        try (var channel =
            FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
          long middle = channel.size() / 2;
          var one = ByteBuffer.allocate(1);
          if (channel.read(one, middle) == 1) {
            channel.write(ByteBuffer.wrap(new byte[] {(byte) (one.get(0) ^ 1)}), middle);
          }
        } catch (NoSuchFileException _) {
          // A compaction has just replaced it.
        }
      }
    }
  }

  @Test
  void the_mirror_moves_to_a_second_drive_and_back() throws Exception {
    insert("d1");
    sharing = Set.of("d1");
    Bucket bucket;
    try (var running = start()) {
      awaitOwnMirror("d1");
      bucket = bucket(running);
      put(running, bucket, "first");
      insert("d2");
      running.awaitMirrors(1);
      var _ = TestGroup.await("no mirror on d1", () -> hasMirror("d1") ? null : "");
      put(running, bucket, "second");
      lose("d2");
      awaitOwnMirror("d1");
      put(running, bucket, "third");
    }
    Folders.delete(home());
    try (var running = start()) {
      for (var key : List.of("first", "second", "third")) {
        assertThat(has(running, bucket, key)).describedAs(key).isTrue();
      }
    }
  }

  /** As when the snapshot of one virtual drive is restored, and the others stay as they are. */
  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void an_old_copy_of_the_index_or_of_a_mirror_never_replaces_newer_changes(int changeCount)
      throws Exception {
    insert("d1");
    Bucket bucket;
    try (var running = start()) {
      running.awaitMirrors(1);
      bucket = bucket(running);
      put(running, bucket, "old");
      copy(folder.resolve("server"), folder.resolve("old-server"));
      copy(folder.resolve("d1"), folder.resolve("old-d1"));
      for (int i = 3 - changeCount; i < 3; i++) {
        put(running, bucket, "new-" + i);
      }
    }
    lose("server");
    Files.move(folder.resolve("old-server"), folder.resolve("server"));
    try (var running = start()) {
      assertThat(has(running, bucket, "new-2")).describedAs("with an old index").isTrue();
    }
    lose("d1");
    Files.move(folder.resolve("old-d1"), folder.resolve("d1"));
    try (var running = start()) {
      running.awaitMirrors(1);
      assertThat(has(running, bucket, "new-2")).describedAs("with an old mirror").isTrue();
    }
    Folders.delete(home());
    try (var running = start()) {
      assertThat(has(running, bucket, "new-2")).describedAs("from the new mirror").isTrue();
    }
  }

  /** As when folders of disks are copied back one by one, which have one drive in common. */
  @Test
  void an_old_copy_of_a_disk_with_the_index_never_hides_newer_changes_of_the_same_drive()
      throws Exception {
    var names = List.of("d1", "d2", "d3", "d4");
    insert("d1", "d2", "d3", "d4");
    sharing = Set.copyOf(names);
    var home = folder.resolve("d1/server/index");
    insert("d1/server");
    Bucket bucket;
    String mirrored;
    try (var running = start(home, _ -> {})) {
      mirrored =
          TestGroup.await(
              "a mirror", () -> names.stream().filter(this::hasMirror).findFirst().orElse(null));
      bucket = bucket(running);
      put(running, bucket, "old");
    }
    assertThat(mirrored).describedAs("disk with the mirror").isNotEqualTo("d1");
    for (var name : names) {
      copy(folder.resolve(name), folder.resolve("old-" + name));
    }
    try (var running = start(home, _ -> {})) {
      for (int i = 0; i < 3; i++) {
        put(running, bucket, "new-" + i);
      }
      var _ =
          TestGroup.await(
              "the same set on all disks",
              () -> names.stream().map(this::set).distinct().count() == 1 ? "" : null);
    }

    putBack("d1");
    try (var running = start(home, _ -> {})) {
      assertThat(has(running, bucket, "new-2")).describedAs("with an old index").isTrue();
    }
    putBack("d1");
    putBack(mirrored);
    assertThatThrownBy(() -> start(home, _ -> {}))
        .hasMessageContaining("no disk has a readable mirror of it")
        .hasMessageContaining("move this folder away and run 'ninebark recover store'");
  }

  private MirrorSet set(String disk) {
    try {
      return MirrorSet.read(folder.resolve(disk).resolve("index-mirror/set"));
    } catch (IOException none) {
      return MirrorSet.NONE;
    }
  }

  /** Replaces a disk by its older state. */
  private void putBack(String disk) throws IOException {
    lose(disk);
    copy(folder.resolve("old-" + disk), folder.resolve(disk));
  }

  @Test
  void the_mirrors_move_to_fast_drives_and_miss_no_write() throws Exception {
    fast = Set.of("serial-3", "serial-4");
    insert("d1", "d2");
    var ssds = Set.of(new DiskId(new UUID(0, 3)), new DiskId(new UUID(0, 4)));
    var keys = new ConcurrentLinkedQueue<String>();
    Bucket bucket;
    try (var running = start()) {
      running.awaitMirrors(2);
      bucket = bucket(running);
      var stop = new AtomicBoolean();
      var writer = write(running, bucket, "key", stop, keys);
      insert("d3", "d4");
      var _ =
          TestGroup.await(
              "mirrors on the SSDs",
              () -> {
                var now = Set.copyOf(running.mirrors.disks());
                assertThat(now).hasSizeGreaterThanOrEqualTo(2);
                return now.equals(ssds) ? now : null;
              });
      stop.set(true);
      writer.join();
    }
    Folders.delete(folder.resolve("server"));
    try (var running = start()) {
      assertThat(keys).isNotEmpty();
      for (var key : keys) {
        assertThat(has(running, bucket, key)).as(key).isTrue();
      }
    }
  }

  @Test
  void a_mirror_gives_up_the_bodies_that_have_left_the_index() throws Exception {
    insert("d1");

    var copyCount = new AtomicInteger();
    var rows =
        new MirroredRows() {
          @Override
          public AppliedPosition applied() {
            return AppliedPosition.NONE;
          }

          @Override
          public Reserve reserve() {
            return Reserve.NONE;
          }

          @Override
          public void awaitApplied(long index, long deadlineNanos) {}

          @Override
          public void copy(Path into) throws IOException {
            Files.createDirectory(into);
            copyCount.incrementAndGet();
          }

          @Override
          public Optional<Long> tableBytes() {
            return Optional.of(1L << 20);
          }
        };
    var old = Files.createDirectories(folder.resolve("d1/index-mirror/base-%019d".formatted(1)));
    try (var bodies = new RandomAccessFile(old.resolve("7.blob").toFile(), "rw")) {
      bodies.setLength(100 << 20);
    }
    try (var mirror = new Mirror(disks().getFirst().disk(), old.getParent(), false, 2, false)) {

      Waiting.await(() -> {
        mirror.copyBaseIfDue(rows, folder.resolve("checkpoint"));
        return Files.notExists(old);
      });
    }
    assertThat(copyCount).hasValue(1);
  }

  @Test
  void a_member_gives_up_a_mirror_that_has_entries_beyond_its_log() throws Exception {
    var _ = stoppedMirror();
    var mirrors = IndexMirrors.ofMember(home(), disks(), memory);
    assertThat(mirrors.hasMirrors()).isTrue();

    mirrors.beginInGroup(this::disks, () -> false, -3, -3, Duration.ofMinutes(1));
    mirrors.end();

    assertThat(IndexMirrors.ofMember(home(), disks(), memory).hasMirrors()).isFalse();
  }

  @Test
  void a_damaged_mirror_is_given_up_even_if_it_cannot_be_deleted() throws Exception {
    var mirrorFolder = stoppedMirror();
    try (var mirror = continued(mirrorFolder)) {
      var log = MirrorLog.files(mirrorFolder).getFirst();
      Files.delete(log);
      Files.createDirectories(log.resolve("obstacle"));

      mirror.scrub(memory);

      assertThat(mirror.failure()).isPresent();
      assertThat(mirror.tryAwait(Long.MAX_VALUE, Duration.ofMinutes(1))).isPresent();
    }
  }

  /** The scrub reads links to the tables, and no table can be linked from another file system. */
  @Test
  @EnabledOnOs(value = OS.LINUX, disabledReason = "needs /dev/shm")
  void the_scrub_does_not_take_a_lack_of_hard_links_for_damage() throws Exception {
    var mirrorFolder = stoppedMirror();
    var base = Mirror.requireBase(mirrorFolder);
    var elsewhere = Files.createTempDirectory(Path.of("/dev/shm"), "ninebark");
    try {
      copy(base, elsewhere);
      Folders.delete(base);
      Files.createSymbolicLink(base, elsewhere);
      try (var mirror = continued(mirrorFolder)) {
        mirror.scrub(memory);

        assertThat(mirror.failure()).isEmpty();
      }
    } finally {
      Folders.delete(elsewhere);
    }
  }
}
