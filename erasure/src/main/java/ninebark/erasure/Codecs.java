package ninebark.erasure;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import ninebark.erasure.jit.VectorApi;
import ninebark.erasure.kernel.AdaptiveKernel;
import ninebark.erasure.kernel.DoublingKernel;
import ninebark.erasure.kernel.NativeKernel;
import ninebark.erasure.kernel.TableKernel;

/** Creates codecs: the fastest one of this machine, or one by name. */
public final class Codecs {
  /**
   * Shard size of one measurement: it fits into the cache, and is large enough to make the cost of
   * a call negligible.
   */
  private static final int MEASURED_SHARD_BYTES = 1 << 16;

  private static final Duration MEASURED_TIME = Duration.ofMillis(20);

  private Codecs() {}

  /** Returns the coders available in this JVM and on this machine, slowest first. */
  public static List<String> names() {
    var names = new ArrayList<>(List.of("table"));
    if (VectorApi.isAvailable()) {
      names.add("doubling");
    }
    if (NativeKernel.search() instanceof NativeKernel.Search.Found) {
      names.add("native");
    }
    return names;
  }

  /**
   * Returns the fastest codec available to this JVM on this machine. It starts with the table
   * coder. After the first 128 MiB coded in this JVM, a background thread tries the other coders.
   * {@link Codec#name} returns the coder in use.
   */
  public static Codec best(Scheme scheme) {
    return new MatrixCodec(scheme, new AdaptiveKernel());
  }

  /**
   * Returns a function that creates the {@link #best} codec of each scheme once. Each codec caches
   * its decode matrices. Threads: safe for any number.
   */
  public static Function<Scheme, Codec> cached() {
    var known = new ConcurrentHashMap<Scheme, Codec>();
    return scheme -> known.computeIfAbsent(scheme, Codecs::best);
  }

  /**
   * Starts the selection of the fastest coder now and waits for it. Returns false on a timeout.
   * Coding need not wait.
   */
  public static boolean selectWithin(Duration timeout) throws InterruptedException {
    return new AdaptiveKernel().selectWithin(timeout);
  }

  /**
   * Waits until the fastest coder is selected, which happens only after enough bytes were coded.
   */
  public static void awaitSelection() throws InterruptedException {
    new AdaptiveKernel().awaitSelection();
  }

  /**
   * Returns the codec with this coder, or the {@link #best} one for {@code best}. A named coder is
   * used from the first call on, even before the JIT compiler has compiled it. It must be available
   * on this machine.
   */
  public static Codec named(String name, Scheme scheme) {
    return switch (name) {
      case "best" -> best(scheme);
      case "table" -> new MatrixCodec(scheme, new TableKernel());
      case "doubling" -> {
        if (!VectorApi.isAvailable()) {
          throw new IllegalArgumentException("the doubling coder needs a JVM with the Vector API");
        }
        yield new MatrixCodec(scheme, new DoublingKernel());
      }
      case "native" ->
          switch (NativeKernel.search()) {
            case NativeKernel.Search.Found(var kernel) -> new MatrixCodec(scheme, kernel);
            case NativeKernel.Search.Refused(var reason) ->
                throw new IllegalArgumentException("no native coder: " + reason);
          };
      default ->
          throw new IllegalArgumentException(
              "unknown coder '" + name + "', expected one of " + names());
    };
  }

  /** The encoding speed of a codec on one core, in bytes of data per second. */
  public record Speed(String coder, double bytesPerSecond) {
    /** Returns text such as {@code vector, 48 GB/s}. */
    @Override
    public String toString() {
      double gigabytes = bytesPerSecond / 1e9;
      return coder + (gigabytes < 10 ? ", %.1f GB/s" : ", %.0f GB/s").formatted(gigabytes);
    }
  }

  /** Measures a codec for about 20 ms: enough for a log line at the start, not for a comparison. */
  public static Speed measure(Codec codec) {
    var scheme = codec.scheme();
    try (var arena = Arena.ofConfined()) {
      var shards = new MemorySegment[scheme.n()];
      for (int i = 0; i < shards.length; i++) {
        shards[i] = arena.allocate(MEASURED_SHARD_BYTES, 64);
      }
      codec.encode(shards, MEASURED_SHARD_BYTES);
      long start = System.nanoTime();
      long fastest = Long.MAX_VALUE;
      long now = start;
      while (now - start < MEASURED_TIME.toNanos()) {
        codec.encode(shards, MEASURED_SHARD_BYTES);
        long end = System.nanoTime();
        fastest = Math.min(fastest, end - now);
        now = end;
      }
      double bytes = (double) scheme.k() * MEASURED_SHARD_BYTES;
      return new Speed(codec.name(), 1e9 * bytes / Math.max(1, fastest));
    }
  }
}
