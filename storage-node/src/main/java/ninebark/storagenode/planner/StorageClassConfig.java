package ninebark.storagenode.planner;

import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import ninebark.erasure.Scheme;
import ninebark.storagenode.Compression;

/**
 * Settings of a storage class. A class that the disks cannot provide is refused to clients; without
 * STANDARD nothing starts.
 *
 * @param scheme erasure code; empty for two codes that fit the disks: a fast one for uploads, and a
 *     durable one for data older than a day
 * @param survivesDisksCount disks that may fail together without data loss; empty for as many as
 *     the scheme allows
 * @param survivesAzsCount AZs that may fail together without data loss
 * @param deviceClass the only disks that are used, see {@code device-classes}; empty to let the
 *     store choose
 * @param compression compression before encoding; data that it does not shrink is stored as it is
 * @param archive delays of a restore; empty if objects are read without one
 */
public record StorageClassConfig(
    Optional<Scheme> scheme,
    Optional<Integer> survivesDisksCount,
    int survivesAzsCount,
    Optional<String> deviceClass,
    Optional<Compression> compression,
    Optional<Archive> archive) {
  /** The name of the class that every store must provide. */
  public static final String STANDARD = "STANDARD";

  /** Limits of the schemes that the store writes; the codecs support more shards. */
  private static final int MAX_K = 20;

  static final int MAX_M = 8;

  /**
   * Delays of a restore, by the tier that the request names; an absent one is refused. Archived
   * objects stay in stripes on disks, so that no delay is needed.
   */
  public record Archive(Optional<Duration> expedited, Duration standard, Duration bulk) {}

  /** Settings of STANDARD, and of a class of one's own where the file gives none. */
  public static final StorageClassConfig DEFAULT = of(Optional.empty());

  /** The classes that a store has without a configuration, which are those of S3. */
  public static final Map<String, StorageClassConfig> DEFAULTS = defaults();

  private static Map<String, StorageClassConfig> defaults() {
    var classes = new LinkedHashMap<String, StorageClassConfig>();
    for (var name :
        List.of(
            STANDARD,
            "REDUCED_REDUNDANCY",
            "INTELLIGENT_TIERING",
            "STANDARD_IA",
            "ONEZONE_IA",
            "GLACIER_IR")) {
      classes.put(name, DEFAULT);
    }
    var none = Duration.ZERO;
    classes.put("GLACIER", of(Optional.of(new Archive(Optional.of(none), none, none))));
    classes.put("DEEP_ARCHIVE", of(Optional.of(new Archive(Optional.empty(), none, none))));
    return Collections.unmodifiableMap(classes);
  }

  private static StorageClassConfig of(Optional<Archive> archive) {
    return new StorageClassConfig(
        Optional.empty(),
        Optional.empty(),
        1,
        Optional.empty(),
        archive.map(_ -> Compression.ZSTD),
        archive);
  }

  /** Returns the same settings without the demand to survive an AZ. */
  public StorageClassConfig withoutAzDemand() {
    return new StorageClassConfig(scheme, survivesDisksCount, 0, deviceClass, compression, archive);
  }

  public StorageClassConfig {
    scheme
        .filter(code -> code.k() > MAX_K || code.m() > MAX_M || code.m() < 1)
        .ifPresent(code -> {
          throw new IllegalArgumentException(
              "scheme: found %s, expected 1 <= k <= %d and 1 <= m <= %d"
                  .formatted(code, MAX_K, MAX_M));
        });
    if (survivesAzsCount < 0 || survivesDisksCount.filter(count -> count < 0).isPresent()) {
      throw new IllegalArgumentException(
          "survives-disks-count and survives-azs-count: expected 0 or more");
    }
  }
}
