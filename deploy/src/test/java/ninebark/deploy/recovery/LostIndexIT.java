package ninebark.deploy.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import ninebark.deploy.admin.cluster.FreePorts;
import ninebark.deploy.fixture.Await;
import ninebark.deploy.fixture.Bodies;
import ninebark.deploy.fixture.Mounts;
import ninebark.deploy.fixture.StoreProcess;
import ninebark.storagenode.file.Hardware;
import ninebark.storagenode.fixture.Pace;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.AnnotatedElementContext;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.io.TempDirFactory;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;

/** A server loses the device of its data folder, and with it the index, while clients write. */
class LostIndexIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final Duration PAUSE = Duration.ofMillis(20);
  private static final int BYTES = 8_000;
  private static final int CLIENTS = 4;

  @TempDir Path folder;

  @TempDir(factory = OtherDevice.class)
  Path otherDevice;

  /** Creates a folder on another device than the other files of the test. */
  static final class OtherDevice implements TempDirFactory {
    @Override
    public Path createTempDirectory(AnnotatedElementContext element, ExtensionContext context)
        throws IOException {
      return Files.createTempDirectory(Path.of("/dev/shm"), "ninebark");
    }
  }

  /** Numbers of the acknowledged objects. */
  private final Queue<Integer> acknowledged = new ConcurrentLinkedQueue<>();

  private final AtomicInteger next = new AtomicInteger();

  @Test
  void nothing_is_lost_with_the_index_whether_the_server_runs_or_not() throws Exception {
    var disks = new ArrayList<Path>();
    for (var disk : Stream.of("d1", "d2", "d3").map(folder::resolve).toList()) {
      disks.add(Files.createDirectory(disk));
    }
    disks.add(Files.createDirectory(otherDevice.resolve("d4")));
    var drive = Files.createDirectory(folder.resolve("drive"));
    var options = options(disks, "mount -t tmpfs -o size=1g drive " + drive);

    // The content of the drive disappears with the process.
    try (var store = StoreProcess.start(drive.resolve("data"), options);
        var s3 = store.clientWithoutRetries()) {
      s3.createBucket(r -> r.bucket("objects"));
      writeWhile(s3, () -> Await.await(TIMEOUT, () -> acknowledged.size() >= 200));
      awaitMirrors(store);
      writeWhile(s3, store::kill);
    }

    try (var store = StoreProcess.start(drive.resolve("data"), options);
        var s3 = store.clientWithoutRetries()) {
      verify(s3);
      awaitMirrors(store);
      writeWhile(
          s3,
          () -> {
            Mounts.in(
                store.pid(),
                "mount --bind %1$s %1$s && mount -o remount,bind,ro %1$s".formatted(drive));
            Await.await(
                TIMEOUT,
                () -> disks.stream().anyMatch(disk -> Files.exists(disk.resolve("server/FORMAT"))));
            awaitWrites();
          });
      verify(s3);
      assertThat(store.stop()).isZero();
    }
  }

  /** Freezing the file system below a drive makes the drive's writes wait, as on a dying device. */
  @Test
  @Tag("soak")
  void a_drive_that_stops_responding_holds_up_writes_for_seconds() throws Exception {
    var disks = new ArrayList<Path>();
    for (var disk : Stream.of("d1", "d2", "d3", "d4").map(folder::resolve).toList()) {
      disks.add(Files.createDirectory(disk));
    }
    var drive = Files.createDirectory(folder.resolve("drive"));
    var stalling = List.of(disks.getLast(), drive);
    // A disk that is not mounted while others are is refused.
    var mounts =
        Stream.concat(disks.stream(), Stream.of(drive))
            .map(one ->
                (stalling.contains(one)
                        ? mountWithFileBelow(one)
                        : "mount --bind %1$s %1$s".formatted(one))
                    + " && "
                    + declaration(one))
            .collect(Collectors.joining(" && "));
    try (var store = StoreProcess.start(drive.resolve("data"), options(disks, mounts));
        var s3 = store.clientWithoutRetries()) {
      s3.createBucket(r -> r.bucket("objects"));
      for (var stalled : stalling) {
        awaitMirrors(store);
        writeWhile(
            s3,
            () -> {
              awaitWrites();
              Mounts.in(store.pid(), "fsfreeze --freeze " + below(stalled));
              try {
                awaitWrites();
              } finally {
                Mounts.in(store.pid(), "fsfreeze --unfreeze " + below(stalled));
              }
            });
        verify(s3);
      }
      assertThat(store.stop()).isZero();
    }
  }

  /** The store would see that all these folders are on one physical drive, and keep no mirror. */
  private static String declaration(Path drive) {
    return "echo name %s > %s".formatted(drive.getFileName(), drive.resolve(Hardware.DECLARATION));
  }

  private static String below(Path drive) {
    return drive + "-below";
  }

  private static String mountWithFileBelow(Path drive) {
    return "mkdir %2$s && truncate -s 2G %2$s.img && mkfs.ext4 -q %2$s.img && mount -o loop %2$s.img %2$s"
            .formatted(drive, below(drive))
        + " && truncate -s 1500M %2$s/img && mkfs.ext4 -q %2$s/img && mount -o loop %2$s/img %1$s"
            .formatted(drive, below(drive));
  }

  /** Waits until the index has all its mirrors. A slow start does not wait for them. */
  private static void awaitMirrors(StoreProcess store) throws Exception {
    Await.await(TIMEOUT, () -> !store.json("/status").toString().contains("being created"));
  }

  private void awaitWrites() throws Exception {
    int before = acknowledged.size();
    Await.await(TIMEOUT, () -> acknowledged.size() >= before + 100);
  }

  /** Returns options with fixed ports, because the store starts again in the same process. */
  private StoreProcess.Options options(List<Path> disks, String mounts) throws IOException {
    var config = folder.resolve("ninebark.yaml");
    Files.writeString(
        config,
        disks.stream()
            .map(disk -> "\"" + disk + "\"")
            .collect(Collectors.joining(", ", "disks: [", "]\n")));
    var ports = FreePorts.find(2);
    return StoreProcess.Options.PLAIN
        .within(Mounts.running(mounts))
        .with("--config", config.toString())
        .with("--listen", "127.0.0.1:" + ports.getFirst())
        .with("--admin", "127.0.0.1:" + ports.getLast());
  }

  private interface Action {
    void run() throws Exception;
  }

  private void writeWhile(S3Client s3, Action action) throws Exception {
    var stop = new AtomicBoolean();
    var clients = new ArrayList<Thread>();
    for (int i = 0; i < CLIENTS; i++) {
      clients.add(Thread.ofPlatform().start(() -> write(s3, stop)));
    }
    try {
      action.run();
    } finally {
      stop.set(true);
      for (var client : clients) {
        client.join();
      }
    }
  }

  private void write(S3Client s3, AtomicBoolean stop) {
    while (!stop.get()) {
      int number = next.getAndIncrement();
      try {
        s3.putObject(
            r -> r.bucket("objects").key("k" + number),
            RequestBody.fromBytes(Bodies.of(number, BYTES)));
        acknowledged.add(number);
      } catch (SdkException unavailable) {
        // The server is stopped or starts again.
        Pace.pause(PAUSE);
      }
    }
  }

  private void verify(S3Client s3) {
    for (int number : acknowledged) {
      assertThat(s3.getObjectAsBytes(r -> r.bucket("objects").key("k" + number)).asByteArray())
          .describedAs("k" + number)
          .isEqualTo(Bodies.of(number, BYTES));
    }
  }
}
