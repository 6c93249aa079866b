package ninebark.erasure.kernel;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import ninebark.erasure.gf.GaloisField;
import ninebark.erasure.gf.GeneratorMatrix;
import ninebark.erasure.gf.Matrix;
import ninebark.erasure.jit.C2Compiler;
import ninebark.erasure.jit.VectorApi;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Selects the fastest kernel of this machine with a benchmark. The benchmark runs once per JVM on a
 * background thread, and also makes the JIT compiler compile the loops. Until it ends, the table
 * coder is used. It may cost some seconds of CPU time, so it starts only after enough bytes were
 * coded: many processes never code at all.
 *
 * <p>Each candidate codes with the matrices that a store needs most. Its output must equal that of
 * the table coder, and it must be faster with every matrix. ISA-L is tried first, because it is the
 * fastest and needs no compiling. The Vector API is only loaded without it.
 */
final class KernelSelection {
  private static final Logger LOG = LoggerFactory.getLogger(KernelSelection.class);

  private static final int SHARD_BYTES = 8192;

  /** Bytes per shard of a warm-up run: a few iterations of each loop. */
  private static final int WARM_UP_BYTES = 768;

  private static final int WARM_UP_RUNS = 100;

  /**
   * Bytes coded before the selection starts. The table coder takes about a tenth of a second for
   * them.
   */
  private static final long START_BYTES = 128L << 20;

  /** A candidate that is not faster than the table coder by then is rejected. */
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  private static final Duration PAUSE = Duration.ofMillis(1);

  /** Minimum speed relative to the table coder for a loop to count as compiled. */
  private static final double MIN_SPEEDUP = 1.5;

  /** Consecutive rounds in which every loop must reach {@link #MIN_SPEEDUP}. */
  private static final int FAST_ROUNDS = 20;

  /** Warm-up of the table coder, so that the comparison is with compiled code. */
  private static final Duration TABLE_WARM_UP = Duration.ofMillis(30);

  /**
   * The matrices of the trials: encoding with two and with four parities, and decoding after two
   * losses.
   */
  private static final List<Matrix> TRIALS = List.of(parity(6, 2), parity(10, 4), twoLost(6));

  private static final KernelSelection OF_THIS_JVM = new KernelSelection();

  private final AtomicLong codedBytes = new AtomicLong();
  private final AtomicBoolean started = new AtomicBoolean();
  private final CountDownLatch finished = new CountDownLatch(1);
  private volatile Kernel winner = new TableKernel();

  private KernelSelection() {}

  static KernelSelection ofThisJvm() {
    return OF_THIS_JVM;
  }

  private static Optional<Kernel> nativeKernel() {
    return switch (NativeKernel.search()) {
      case NativeKernel.Search.Found(var kernel) -> Optional.of(kernel);
      case NativeKernel.Search.Refused(var reason) -> {
        LOG.debug("no native coder: {}", reason);
        yield Optional.empty();
      }
    };
  }

  private static Optional<Kernel> vectorKernel() {
    if (!C2Compiler.isAvailable()) {
      LOG.info("JVM runs without its C2 compiler; using the table coder");
    } else if (VectorApi.isAvailable()) {
      return Optional.of(new DoublingKernel());
    } else {
      LOG.warn("this JVM has no Vector API; using the slower table coder");
    }
    return Optional.empty();
  }

  /** Starts the selection, unless it was started before. */
  void start() {
    if (started.compareAndSet(false, true)) {
      Thread.ofPlatform().name("codec-selection").daemon().start(this::select);
    }
  }

  /** Counts bytes coded before the selection; enough of them start it. */
  void countCoded(long bytes) {
    if (!started.get() && codedBytes.addAndGet(bytes) >= START_BYTES) {
      start();
    }
  }

  Kernel winner() {
    return winner;
  }

  boolean isFinished() {
    return finished.getCount() == 0;
  }

  /** Waits for the selection without starting it. */
  void awaitSelection() throws InterruptedException {
    finished.await();
  }

  boolean selectWithin(Duration timeout) throws InterruptedException {
    start();
    return finished.await(timeout.toNanos(), TimeUnit.NANOSECONDS);
  }

  private void select() {
    try {
      winner =
          nativeKernel()
              .filter(KernelSelection::passes)
              .or(() -> vectorKernel().filter(KernelSelection::passes))
              .orElse(winner);
    } catch (RuntimeException | LinkageError e) {
      LOG.warn("selection of the fastest coder failed, using the table coder", e);
    } finally {
      finished.countDown();
    }
  }

  /** One matrix, coded by a candidate and by the table coder. */
  private record Trial(KernelRun candidate, KernelRun table) {
    /**
     * Returns the candidate's speed relative to the table coder, measured at the same time because
     * the latter's loops may have been compiled only just before.
     */
    double speed() {
      return candidate.bytesPerSecond() / table.bytesPerSecond();
    }
  }

  /**
   * Returns true if the candidate is correct, and faster than the table coder. The trials
   * alternate, so that the compiler has seen all branches of a loop before it compiles the loop.
   */
  private static boolean passes(Kernel candidate) {
    var table = new TableKernel();
    long deadline = System.nanoTime() + TIMEOUT.toNanos();
    try (var arena = Arena.ofConfined()) {
      var trials = new ArrayList<Trial>();
      for (var matrix : TRIALS) {
        var trial =
            new Trial(new KernelRun(candidate, matrix, arena), new KernelRun(table, matrix, arena));
        trials.add(trial);
        trial.table.warmUp();
        trial.candidate.run(SHARD_BYTES);
        if (!trial.candidate.hasSameOutput(trial.table)) {
          LOG.error("{} coder: wrong output on this machine; not used", candidate.name());
          return false;
        }
      }
      int fastRounds = 0;
      while (fastRounds < FAST_ROUNDS) {
        if (System.nanoTime() > deadline) {
          LOG.warn(
              "{} coder: not faster than the table coder on this machine; not used",
              candidate.name());
          return false;
        }
        var slow = trials.stream().filter(trial -> trial.speed() < MIN_SPEEDUP).toList();
        if (slow.isEmpty()) {
          fastRounds++;
        } else {
          fastRounds = 0;
          warmUp(slow);
        }
      }
      return true;
    }
  }

  /**
   * Runs loops until the compiler compiles them. It counts calls and iterations, so while loops are
   * still interpreted, short runs reach its threshold soonest. The trials alternate, so that the
   * compiler sees all branches.
   */
  private static void warmUp(List<Trial> trials) {
    for (int run = 0; run < WARM_UP_RUNS; run++) {
      trials.forEach(trial -> trial.candidate.run(WARM_UP_BYTES));
    }
    LockSupport.parkNanos(PAUSE.toNanos());
  }

  /**
   * Returns the matrix that reconstructs the first two of {@code k + 2} data shards. Its inputs are
   * the other data shards, the sum p of all, and their sum q with the powers of two as
   * coefficients. From x + y = p and x + 2 y = q follow x = (2 p + q) / 3 and y = (p + q) / 3.
   */
  private static Matrix twoLost(int k) {
    int ofPowers = GaloisField.divide(1, 3);
    return Matrix.of(
        2,
        k + 2,
        (row, column) -> {
          int ofSum = GaloisField.divide(row == 0 ? 2 : 1, 3);
          return column == k
              ? ofSum
              : column > k
                  ? ofPowers
                  : ofSum ^ GaloisField.multiply(ofPowers, GaloisField.power(2, column + 2));
        });
  }

  /** Returns the coefficients of the parities of {@code RS(k,m)}. */
  private static Matrix parity(int k, int m) {
    return GeneratorMatrix.power(k, m).selectRows(IntStream.range(k, k + m).toArray());
  }

  /** A transform of one kernel with its inputs and outputs. */
  private static final class KernelRun {
    private final Transform transform;
    private final MemorySegment[] shards;
    private final int[] inputs;
    private final int[] outputs;

    KernelRun(Kernel kernel, Matrix matrix, Arena arena) {
      transform = kernel.prepare(matrix);
      inputs = IntStream.range(0, matrix.columnCount()).toArray();
      outputs = IntStream.range(inputs.length, inputs.length + matrix.rowCount()).toArray();
      shards = new MemorySegment[inputs.length + outputs.length];
      var random = new Random(1);
      for (int i = 0; i < shards.length; i++) {
        shards[i] = arena.allocate(SHARD_BYTES, 64);
        for (long at = 0; i < inputs.length && at < SHARD_BYTES; at += 8) {
          shards[i].set(ValueLayout.JAVA_LONG, at, random.nextLong());
        }
      }
    }

    /** Codes {@code shardBytes} of each shard. */
    void run(int shardBytes) {
      transform.apply(shards, inputs, outputs, shardBytes);
    }

    double bytesPerSecond() {
      long start = System.nanoTime();
      run(SHARD_BYTES);
      double bytes = (double) SHARD_BYTES * inputs.length;
      return 1e9 * bytes / Math.max(1, System.nanoTime() - start);
    }

    void warmUp() {
      long start = System.nanoTime();
      while (System.nanoTime() - start < TABLE_WARM_UP.toNanos()) {
        run(SHARD_BYTES);
      }
    }

    boolean hasSameOutput(KernelRun other) {
      return Arrays.stream(outputs)
          .allMatch(output -> shards[output].mismatch(other.shards[output]) < 0);
    }
  }
}
