package ninebark.deploy.simulation.consensus;

import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import ninebark.deploy.simulation.Scheduler;
import ninebark.deploy.simulation.SimulatedRandom;
import ninebark.deploy.simulation.Violation;
import ninebark.storagenode.file.Folders;
import org.apache.ratis.rpc.CallId;

/** The program that runs schedules, in a process with {@link ExplorerAgent}. */
final class Explorer {
  private static final Duration REPORT_INTERVAL = Duration.ofMinutes(1);

  private final Path folder;
  private final Map<String, Long> counts = new TreeMap<>();
  private final long startNanos = System.nanoTime();

  private record Result(long history, Optional<Throwable> finding) {}

  private Explorer(Path folder) {
    this.folder = folder;
  }

  /**
   * Usage: {@code FOLDER FIRST_SEED LAST_SEED SECONDS FINDINGS}. Runs the seeds in their order
   * until one of the three limits is reached, and exits with 1 after a finding.
   */
  public static void main(String[] arguments) throws Exception {
    SimulatedRandom.install();
    Scheduler.stopUnblocker();
    var explorer = new Explorer(Path.of(arguments[0]));
    var numbers = Stream.of(arguments).skip(1).mapToLong(Long::parseLong).toArray();
    explorer.warmUp();
    boolean isGood =
        explorer.explore(numbers[0], numbers[1], Duration.ofSeconds(numbers[2]), numbers[3]);
    System.out.flush();
    Runtime.getRuntime().halt(isGood ? 0 : 1);
  }

  /** The first use of a class may draw random numbers, so it must not be part of a history. */
  private void warmUp() throws IOException, ReflectiveOperationException {
    var out = System.out;
    System.setOut(new PrintStream(OutputStream.nullOutputStream()));
    var _ = run(0);
    System.setOut(out);
    counts.clear();
  }

  private boolean explore(long first, long last, Duration time, long maxFindings)
      throws IOException, ReflectiveOperationException {
    long findingCount = 0;
    long seed = first;
    long firstHistory = 0;
    var nextReport = REPORT_INTERVAL;
    for (; seed <= last && findingCount < maxFindings && elapsed().compareTo(time) < 0; seed++) {
      var result = run(seed);
      firstHistory = seed == first ? result.history : firstHistory;
      if (result.finding.isPresent()) {
        findingCount++;
        print(seed, result);
      }
      if (elapsed().compareTo(nextReport) > 0) {
        report(first, seed, findingCount);
        nextReport = elapsed().plus(REPORT_INTERVAL);
      }
    }
    report(first, seed - 1, findingCount);
    if (findingCount == 0 && first + 1 < seed && run(first).history != firstHistory) {
      System.out.printf("seed %d had another history when it was repeated%n", first);
      return false;
    }
    return findingCount == 0;
  }

  private Result run(long seed) throws IOException, ReflectiveOperationException {
    // The numbers of calls are part of the entries, so they decide when a log file is full.
    var calls = CallId.class.getDeclaredField("CALL_ID_COUNTER");
    calls.setAccessible(true);
    ((AtomicLong) calls.get(null)).set(1);
    Folders.delete(folder);
    var schedule = new Schedule(seed, folder, counts);
    var finding = schedule.run();
    counts.merge("simulated seconds", schedule.scheduler.elapsed().toSeconds(), Long::sum);
    return new Result(schedule.scheduler.hash(), finding);
  }

  private static void print(long seed, Result result) {
    var finding = result.finding.orElseThrow();
    System.out.printf("seed %d, history %x: %s%n", seed, result.history, finding.getMessage());
    if (!(finding instanceof Violation) || finding.getCause() != null) {
      finding.printStackTrace(System.out);
    }
    System.out.printf(
        "Replay: ./ninebark test 'ExplorerTest#chosen*' -Dninebark.seed=%d -Dninebark.log=INFO%n",
        seed);
  }

  private Duration elapsed() {
    return Duration.ofNanos(System.nanoTime() - startNanos);
  }

  private void report(long first, long last, long findingCount) {
    System.out.printf(
        "seeds %d to %d: %d schedules, %d findings, %d s of wall time, %d s of CPU time, %s%n",
        first,
        last,
        last - first + 1,
        findingCount,
        elapsed().toSeconds(),
        ProcessHandle.current().info().totalCpuDuration().orElseThrow().toSeconds(),
        counts);
  }
}
