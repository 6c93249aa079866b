package ninebark.deploy.process;

import com.google.re2j.Pattern;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import javax.management.JMException;
import javax.management.ObjectName;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.text.Texts;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ends a server in which no virtual thread has been able to start for a minute, so that its service
 * manager starts it again. Only a bug leads there, so the server first logs its threads.
 *
 * <p>A restart does not help in three cases that look similar, and so they do not count:
 *
 * <ul>
 *   <li>A paused machine. The minute consists of the checks of {@link CarrierThreads}, and not of
 *       readings of a clock, so a pause of any length is one check.
 *   <li>A slow host. The same virtual threads must have kept their carriers all the time, and they
 *       must have used either no CPU time or far more than any request needs.
 *   <li>A hung drive. No carrier may be waiting in a call for a file, or in the kernel.
 * </ul>
 *
 * <p>Threads: one.
 */
public final class StallWatchdog {
  private static final Logger LOG = LoggerFactory.getLogger(StallWatchdog.class);

  private static final Duration MAX_STALL = Duration.ofMinutes(1);
  private static final Duration DUMP_INTERVAL = Duration.ofSeconds(5);

  /** Carriers that have used less CPU time than this during a stall are blocked. */
  private static final Duration BLOCKED_CPU_TIME = Duration.ofMillis(10);

  private static final Duration ENDLESS_CPU_TIME = Duration.ofSeconds(15);

  /** A log that cannot be written must not keep the process alive. */
  private static final Duration LOG_TIMEOUT = Duration.ofSeconds(5);

  private static final Pattern MOUNTED = Pattern.compile("Mounted virtual thread [^\\n]*#(\\d+)");

  /** A carrier in a native method that uses a file, directly or through a function of C. */
  private static final Pattern IN_FILE_CALL =
      Pattern.compile(
          "Mounted virtual thread .*\\n\\s*at (org\\.rocksdb\\.|sun\\.nio\\.fs\\.|sun\\.nio\\.ch\\.\\w*File"
              + "|java\\.io\\.\\w*File|java\\.lang\\.invoke\\.|jdk\\.internal\\.foreign\\.)");

  private final Supplier<String> threadDump;
  private final BooleanSupplier isWaitingInKernel;
  private final Consumer<String> end;

  private Duration sinceDump = Duration.ZERO;
  private Duration stall = Duration.ZERO;
  private Duration cpuTime = Duration.ZERO;
  private Set<String> mounted = Set.of();

  /**
   * @param end gets the dump of the threads
   */
  StallWatchdog(
      Supplier<String> threadDump, BooleanSupplier isWaitingInKernel, Consumer<String> end) {
    this.threadDump = threadDump;
    this.isWaitingInKernel = isWaitingInKernel;
    this.end = end;
  }

  /** Returns the watchdog that ends this process. */
  public static StallWatchdog ofProcess() {
    return new StallWatchdog(
        StallWatchdog::dumpThreads, StallWatchdog::isWaitingInKernel, StallWatchdog::endProcess);
  }

  /** Notes that a virtual thread has started since the last check. */
  void noteProgress() {
    sinceDump = Duration.ZERO;
    stall = Duration.ZERO;
    cpuTime = Duration.ZERO;
    mounted = Set.of();
  }

  /**
   * Notes a check before which no virtual thread has started.
   *
   * @param interval the intended time between two checks
   * @param used the CPU time of all carriers since the last check
   */
  void noteStall(Duration interval, Duration used) {
    stall = stall.plus(interval);
    sinceDump = sinceDump.plus(interval);
    cpuTime = cpuTime.plus(used);
    if (sinceDump.compareTo(DUMP_INTERVAL) < 0) {
      return;
    }
    sinceDump = Duration.ZERO;
    var dump = threadDump.get();
    var now = Texts.matches(MOUNTED, dump).map(found -> found.group(1)).collect(Collectors.toSet());
    if (now.isEmpty() || IN_FILE_CALL.matcher(dump).find() || isWaitingInKernel.getAsBoolean()) {
      noteProgress();
    } else if (!now.equals(mounted)) {
      noteProgress();
      mounted = now;
    } else if (stall.compareTo(MAX_STALL) >= 0
        && (cpuTime.compareTo(BLOCKED_CPU_TIME) < 0 || cpuTime.compareTo(ENDLESS_CPU_TIME) > 0)) {
      end.accept(dump);
    }
  }

  /** Only this dump has the stacks of the virtual threads on their carriers, and needs no file. */
  static String dumpThreads() {
    try {
      return (String)
          ManagementFactory.getPlatformMBeanServer()
              .invoke(
                  new ObjectName("com.sun.management:type=DiagnosticCommand"),
                  "threadPrint",
                  new Object[] {new String[0]},
                  new String[] {String[].class.getName()});
    } catch (JMException unavailable) {
      return "no dump: " + Failures.describe(unavailable);
    }
  }

  /**
   * Returns true if a carrier is in Linux's uninterruptible sleep, as it is for a page of a mapped
   * file on a hung drive. Linux shortens the names of threads to 15 characters.
   */
  private static boolean isWaitingInKernel() {
    try (var threads = Files.list(Path.of("/proc/self/task"))) {
      return threads
          .map(StallWatchdog::status)
          .anyMatch(text -> text.contains("(ForkJoinPool") && text.contains(") D "));
    } catch (IOException _) {
      return false;
    }
  }

  private static String status(Path thread) {
    try {
      return Files.readString(thread.resolve("stat"));
    } catch (IOException _) {
      // The thread has ended.
      return "";
    }
  }

  private static void endProcess(String dump) {
    var logging =
        Thread.ofPlatform()
            .daemon()
            .start(() -> {
              LOG.error(
                  "stopping, because no request has been able to run for a minute. Please report this bug with these threads:\n{}",
                  dump);
              StopSignal.halt(1);
            });
    try {
      var _ = logging.join(LOG_TIMEOUT);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
    Runtime.getRuntime().halt(1);
  }
}
