package ninebark.bench.ceiling;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.IntFunction;
import ninebark.bench.report.BenchResult.Ceiling;

/** Repeats a measurement to determine its spread. Threads: one. */
record Trials(int count, Duration each) {
  /** The work to measure. */
  interface Work {
    /** Repeats the work until a {@link System#nanoTime}, and returns the amount of work done. */
    double until(long untilNanos) throws IOException, InterruptedException;
  }

  Trials {
    if (count < 1 || each.isNegative() || each.isZero()) {
      throw new IllegalArgumentException("expected at least one trial with a duration above zero");
    }
  }

  /**
   * Measures the rate per second of elapsed time. The first trial is a warm-up and is not counted.
   */
  Ceiling rate(String name, double scale, String unit, Work work)
      throws IOException, InterruptedException {
    var rates = new double[count];
    for (int i = -1; i < count; i++) {
      long start = System.nanoTime();
      double done = work.until(start + each.toNanos());
      if (i >= 0) {
        rates[i] = done / scale / ((System.nanoTime() - start) / 1e9);
      }
    }
    return of(name, unit, rates);
  }

  /** One operation of a thread, to be repeated. */
  interface Operation {
    void run() throws IOException;
  }

  /** Measures how often several threads together do an operation per second, created for each. */
  Ceiling rate(
      String name, String unit, int count, Thread.Builder threads, IntFunction<Operation> perThread)
      throws IOException, InterruptedException {
    return rate(
        name,
        1,
        unit,
        until -> {
          var done = new LongAdder();
          var failure = new AtomicReference<IOException>();
          var running = new ArrayList<Thread>();
          for (int i = 0; i < count; i++) {
            var operation = perThread.apply(i);
            running.add(
                threads.start(() -> {
                  try {
                    while (System.nanoTime() - until < 0) {
                      operation.run();
                      done.increment();
                    }
                  } catch (IOException failed) {
                    failure.set(failed);
                  }
                }));
          }
          for (var thread : running) {
            thread.join();
          }
          if (failure.get() != null) {
            throw failure.get();
          }
          return done.sum();
        });
  }

  static Ceiling of(String name, String unit, double... values) {
    var sorted = values.clone();
    Arrays.sort(sorted);
    return new Ceiling(name, sorted[sorted.length / 2], sorted[0], sorted[sorted.length - 1], unit);
  }
}
