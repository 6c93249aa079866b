package ninebark.deploy.setup.config;

/** Number of AZs of a store in one process, and of disks in each: folders in the data folder. */
public record TopologyConfig(int azCount, int disksPerAzCount) {
  /** Four AZs, because RS(6,2) needs four to survive one: two shards in each. */
  public static final TopologyConfig DEFAULT = new TopologyConfig(4, 4);

  public TopologyConfig {
    if (azCount < 1 || azCount > 64 || disksPerAzCount < 1 || disksPerAzCount > 256) {
      throw new IllegalArgumentException(
          "az-count and disks-per-az-count: found %s and %s, expected 1 to 64 and 1 to 256"
              .formatted(azCount, disksPerAzCount));
    }
  }
}
