package ninebark.deploy.setup.config;

import com.sun.management.HotSpotDiagnosticMXBean;
import java.lang.management.ManagementFactory;
import java.util.Optional;
import ninebark.storagenode.stripe.CacheConfig;
import ninebark.storagenode.stripe.StripeConfig;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fits the buffers of a server into the memory that its process has. The start script divides the
 * memory of the machine or container; its limits for the JVM show the part for buffers.
 */
public final class AvailableMemory {
  private static final Logger LOG = LoggerFactory.getLogger(AvailableMemory.class);

  /** Memory for repairs, scrubbing and the disks, beside the buffers for stripes. */
  private static final long BACKGROUND_BYTES = 40L << 20;

  /** With less, single large requests would wait for each other. */
  private static final long SMALLEST_BUFFERS_BYTES = 8L << 20;

  private static final long SMALLEST_DEFAULT_CACHE_BYTES = 64L << 20;

  /** Enough for 40 parts of 16 MiB at the same time. */
  private static final long LARGEST_DEFAULT_PACK_BYTES = 1L << 30;

  private AvailableMemory() {}

  /** Returns the configuration with buffers that fit into the memory of this process. */
  public static NinebarkConfig fit(NinebarkConfig configured) {
    long directBytes = directBytes();
    var fitting = fit(configured, directBytes);
    if (!fitting.equals(configured)) {
      LOG.info(
          "this process may use {} MiB outside of its heap, so its buffers are smaller than"
              + " configured: {} MiB for uploads, {} MiB for downloads",
          directBytes >> 20,
          fitting.stripes().writeMemoryBytes() >> 20,
          fitting.stripes().readMemoryBytes() >> 20);
    }
    return fitting;
  }

  /**
   * Returns the size of the cache of all RocksDBs. By default that is a sixteenth of the machine's
   * memory, of which the cache takes only as much as the indexes fill.
   */
  public static long metadataCacheBytes(NinebarkConfig config) {
    return metadataCacheBytes(config, directBytes());
  }

  static long metadataCacheBytes(NinebarkConfig config, long directBytes) {
    return config
        .metadataCacheBytes()
        .orElse(Math.max(SMALLEST_DEFAULT_CACHE_BYTES, directBytes / 4));
  }

  /**
   * Returns the memory in which large uploads fill packs. It comes from what the other buffers
   * leave free, and is by default half of that, because re-encoding and connections need memory
   * too.
   */
  public static long packMemoryBytes(NinebarkConfig config) {
    return packMemoryBytes(config, directBytes());
  }

  static long packMemoryBytes(NinebarkConfig config, long directBytes) {
    long spare = Math.max(0, directBytes - BACKGROUND_BYTES - neededBytes(config.stripes()));
    long wanted =
        config.stripes().packMemoryBytes().orElse(Math.min(spare / 2, LARGEST_DEFAULT_PACK_BYTES));
    return Math.clamp(wanted, 0, spare) >> 20 << 20;
  }

  /** Returns the JVM's limit for memory outside of its heap. */
  private static long directBytes() {
    var jvm = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
    long limit = Long.parseLong(jvm.getVMOption("MaxDirectMemorySize").getValue());
    return limit == 0 ? Runtime.getRuntime().maxMemory() : limit;
  }

  /**
   * Gives each buffer the same share of its size if they do not fit. The cache of metadata follows,
   * because the JVM's limit shows how much memory the process has.
   */
  static NinebarkConfig fit(NinebarkConfig configured, long directBytes) {
    var stripes = configured.stripes();
    double share = (double) (directBytes - BACKGROUND_BYTES) / neededBytes(stripes);
    if (share >= 1) {
      return configured;
    }
    return configured.withMemory(
        new StripeConfig(
            reduced(stripes.writeMemoryBytes(), share),
            stripes.packMemoryBytes(),
            reduced(stripes.readMemoryBytes(), share),
            new CacheConfig(
                reduced(stripes.cache().memoryBytes(), share / 2),
                stripes.cache().folder(),
                stripes.cache().folderBytes()),
            stripes.internal()),
        Optional.of(reduced(metadataCacheBytes(configured, directBytes), share)));
  }

  private static long neededBytes(StripeConfig stripes) {
    // Compressed stripes take a quarter more for reading.
    return stripes.writeMemoryBytes() + stripes.readMemoryBytes() * 5 / 4;
  }

  private static long reduced(long bytes, double share) {
    return Math.max(Math.min(bytes, SMALLEST_BUFFERS_BYTES), (long) (bytes * share));
  }
}
