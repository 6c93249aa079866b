package ninebark.deploy.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import ninebark.storagenode.fixture.Waiting;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("gate")
class StallWatchdogTest {
  private static final Duration CHECK = Duration.ofSeconds(1);
  private static final String COMPUTING = "Mounted virtual thread #7\n\tat a.B.loop(B.java:1)\n";

  private final List<String> ends = new ArrayList<>();
  private String dump = COMPUTING;
  private boolean isInKernel;
  private final StallWatchdog watchdog = new StallWatchdog(() -> dump, () -> isInKernel, ends::add);

  @TempDir Path folder;

  private void stall(int seconds, Duration usedEachSecond) {
    for (int i = 0; i < seconds; i++) {
      watchdog.noteStall(CHECK, usedEachSecond);
    }
  }

  @Test
  void a_minute_in_which_the_same_threads_compute_ends_the_server_with_their_stacks() {
    var stop = new AtomicBoolean();
    var running = new AtomicBoolean();
    Thread.startVirtualThread(() -> computeUntil(running, stop));
    Waiting.await(running::get);
    dump = StallWatchdog.dumpThreads();
    stop.set(true);

    stall(60, CHECK);
    assertThat(ends).isEmpty();
    stall(5, CHECK);
    assertThat(ends).singleElement().asString().contains("computeUntil");
  }

  private static void computeUntil(AtomicBoolean running, AtomicBoolean stop) {
    running.set(true);
    while (!stop.get()) {
      Thread.onSpinWait();
    }
  }

  @Test
  void so_does_a_minute_in_which_they_are_blocked() {
    stall(65, Duration.ZERO);

    assertThat(ends).hasSize(1);
  }

  @Test
  void a_slow_host_does_not() {
    stall(600, Duration.ofMillis(10));
    for (int i = 0; i < 10; i++) {
      dump = COMPUTING.replace("7", "1" + i);
      stall(50, CHECK);
    }
    dump = COMPUTING;
    for (int i = 0; i < 10; i++) {
      stall(50, CHECK);
      watchdog.noteProgress();
    }

    assertThat(ends).isEmpty();
  }

  @Test
  void a_hung_drive_does_not() throws Exception {
    isInKernel = true;
    stall(600, Duration.ZERO);
    isInKernel = false;

    // Opening a pipe without a writer hangs in the same call as opening a file on a hung drive.
    var pipe = folder.resolve("pipe");
    assertThat(new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor()).isZero();
    var reader =
        Thread.startVirtualThread(() -> {
          try {
            var _ = Files.readAllBytes(pipe);
          } catch (IOException failed) {
            throw new UncheckedIOException(failed);
          }
        });
    Waiting.await(() -> (dump = StallWatchdog.dumpThreads()).contains("Dispatcher.open0"));
    Files.writeString(pipe, "");
    reader.join();
    dump += COMPUTING;
    stall(600, Duration.ZERO);

    assertThat(ends).isEmpty();
  }

  /** A process in which virtual threads compute for ever. */
  public static void main(String[] arguments) throws InterruptedException {
    CarrierThreads.watch(Optional.of(StallWatchdog.ofProcess()));
    for (int i = 0; i < 300; i++) {
      Thread.startVirtualThread(() -> computeUntil(new AtomicBoolean(), new AtomicBoolean()));
    }
    new CountDownLatch(1).await();
  }

  @Test
  @Tag("soak")
  void a_stuck_process_logs_its_threads_and_ends_with_the_status_of_a_failure() throws Exception {
    var log = folder.resolve("log");
    var process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:ActiveProcessorCount=1",
                "-cp",
                System.getProperty("java.class.path"),
                StallWatchdogTest.class.getName())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    try {
      assertThat(process.waitFor(3, TimeUnit.MINUTES)).isTrue();
      assertThat(process.exitValue()).isEqualTo(1);
      assertThat(Files.readString(log)).contains("no request has been able to run", "computeUntil");
    } finally {
      process.destroyForcibly();
    }
  }
}
