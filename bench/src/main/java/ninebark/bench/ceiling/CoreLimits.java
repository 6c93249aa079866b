package ninebark.bench.ceiling;

import com.sun.management.ThreadMXBean;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.management.ManagementFactory;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import ninebark.bench.report.BenchResult.Ceiling;
import ninebark.erasure.checksum.Crc;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.EncryptedLength;
import ninebark.storagenode.StripeId;

/**
 * The limits of one core: copies, reads, and the checksums of a PUT. Speeds are per second of CPU
 * time, so that preemption does not count.
 */
final class CoreLimits {
  private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();
  private static final int HOT_BYTES = 1 << 16;
  private static final int COLD_BYTES = 1 << 28;

  /** Receives unused results, so that the JIT compiler cannot remove the work. */
  private static volatile long sink;

  private CoreLimits() {}

  static List<Ceiling> measure(Trials trials) {
    // Starts loading the native CRC64NVME, which the last row needs.
    sink = Crc.CRC64NVME.of(new byte[0]);
    return List.of(
        of(trials, "memcpy, one core, hot cache", HOT_BYTES, copy(HOT_BYTES)),
        of(trials, "memcpy, one core, cold cache", COLD_BYTES, copy(COLD_BYTES)),
        of(trials, "read, one core, hot cache", HOT_BYTES, read(HOT_BYTES)),
        of(trials, "read, one core, cold cache", COLD_BYTES, read(COLD_BYTES)),
        of(trials, "crc32c, one core, hot cache", HOT_BYTES, crc(Crc.CRC32C)),
        of(trials, "md5, one core, hot cache", HOT_BYTES, digest("MD5")),
        of(trials, "sha256, one core, hot cache", HOT_BYTES, digest("SHA-256")),
        of(trials, "crc64nvme, one core, hot cache", HOT_BYTES, crc(Crc.CRC64NVME)),
        of(trials, "aes-256-gcm, one core, hot cache", HOT_BYTES, encrypt()));
  }

  /** Measures the speed of work that processes so many bytes in each run, after a warm-up. */
  private static Ceiling of(Trials trials, String name, int bytes, Runnable work) {
    var speeds = new double[trials.count()];
    for (int i = -1; i < speeds.length; i++) {
      long start = THREADS.getCurrentThreadCpuTime();
      long used = 0;
      long runs = 0;
      // Reading the clock costs as much as a short run, so it is read once per batch.
      for (long batch = 1; used < trials.each().toNanos(); batch = Math.min(2 * batch, 64)) {
        for (long run = 0; run < batch; run++) {
          work.run();
        }
        runs += batch;
        used = THREADS.getCurrentThreadCpuTime() - start;
      }
      if (i >= 0) {
        speeds[i] = (double) runs * bytes / used;
      }
    }
    return Trials.of(name, "GB/s", speeds);
  }

  private static Runnable copy(int bytes) {
    var from = Arena.ofAuto().allocate(bytes, 64);
    var to = Arena.ofAuto().allocate(bytes, 64);
    return () -> MemorySegment.copy(from, 0, to, 0, bytes);
  }

  private static Runnable read(int bytes) {
    var from = Arena.ofAuto().allocate(bytes, 64);
    var same = Arena.ofAuto().allocate(HOT_BYTES, 64);
    return () -> {
      // Comparing equal bytes reads both sides; the second side stays in the cache.
      long sum = 0;
      for (long at = 0; at < bytes; at += HOT_BYTES) {
        sum += MemorySegment.mismatch(from, at, at + HOT_BYTES, same, 0, HOT_BYTES);
      }
      sink = sum;
    };
  }

  private static Runnable crc(Crc crc) {
    var bytes = new byte[HOT_BYTES];
    crc.of(bytes);
    return () -> sink = crc.of(bytes);
  }

  /** Encrypts a block as the store does, with the checksums that prove it. */
  private static Runnable encrypt() {
    var cipher = new DataCipher(new byte[32]);
    var block = Arena.ofAuto().allocate(EncryptedLength.of(HOT_BYTES), 64);
    var count = new AtomicLong();
    return () ->
        sink =
            cipher.encrypt(block, HOT_BYTES, new StripeId(0, count.incrementAndGet())).encrypted();
  }

  private static Runnable digest(String name) {
    var bytes = Arena.ofAuto().allocate(HOT_BYTES).toArray(ValueLayout.JAVA_BYTE);
    try {
      var digest = MessageDigest.getInstance(name);
      return () -> digest.update(bytes);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JDK has " + name, e);
    }
  }
}
