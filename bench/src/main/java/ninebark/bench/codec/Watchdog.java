package ninebark.bench.codec;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Follows the steps of a fork, kills it if one takes too long, and explains its failure.
 *
 * <p>Threads: safe for any number.
 */
final class Watchdog implements AutoCloseable {
  private static final Duration POLL = Duration.ofMillis(100);
  private static final int MAX_LINES = 20;
  private static final int QUOTED_LINES = 3;
  private static final int MAX_LINE_CHARS = 200;

  /** Empty lines, and warnings of the JVM that do not explain a failure. */
  private static final Pattern NOISE =
      Pattern.compile("[#\\s]*|.*(incubator|stack guard|execstack).*");

  private final Duration timeout;
  private final Thread thread;

  /** The first lines that the fork printed during the current step. */
  private final List<String> lines = new ArrayList<>();

  private String step = "start";
  private long stepNanos = System.nanoTime();
  private boolean hasKilled;

  Watchdog(Duration timeout, Runnable kill) {
    this.timeout = timeout;
    thread = Thread.ofPlatform().name("watchdog").daemon().unstarted(() -> watch(kill));
    thread.start();
  }

  private void watch(Runnable kill) {
    try {
      while (true) {
        Thread.sleep(POLL);
        if (isOverdue()) {
          kill.run();
        }
      }
    } catch (InterruptedException closed) {
      // The fork has ended.
    }
  }

  private synchronized boolean isOverdue() {
    hasKilled |= System.nanoTime() - stepNanos > timeout.toNanos();
    return hasKilled;
  }

  synchronized void begin(String next) {
    step = next;
    stepNanos = System.nanoTime();
    lines.clear();
  }

  synchronized void printed(String line) {
    if (lines.size() < MAX_LINES && !NOISE.matcher(line).matches()) {
      lines.add(line.substring(0, Math.min(line.length(), MAX_LINE_CHARS)).strip());
    }
  }

  synchronized boolean hasKilled() {
    return hasKilled;
  }

  /** Returns the step, the failure, and the most useful lines that the coder or the JVM printed. */
  synchronized String explain(String failure) {
    if (hasKilled) {
      return "%s: hangs, no result within %d s; on a busy machine, raise --timeout"
          .formatted(step, timeout.toSeconds());
    }
    var ofCrash =
        lines.stream()
            .filter(line -> line.matches("#\\s+(SIG|[CJjVv] ).*"))
            .map(line -> line.replaceAll("^#\\s+(?:[CJjVv] +)?| \\(0x.*", ""))
            .toList();
    var quoted = (ofCrash.isEmpty() ? lines : ofCrash).stream().limit(QUOTED_LINES).toList();
    return step + ": " + failure + (quoted.isEmpty() ? "" : " (" + String.join("; ", quoted) + ")");
  }

  @Override
  public void close() {
    thread.interrupt();
  }
}
