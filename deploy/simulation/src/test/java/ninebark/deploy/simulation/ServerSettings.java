package ninebark.deploy.simulation;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import ninebark.deploy.fixture.InternalSettings;
import ninebark.deploy.fixture.TestStore;
import ninebark.deploy.setup.config.ConfigFile;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.storagenode.failure.ConfigException;
import ninebark.storagenode.file.DeviceClass;

/**
 * The hardware and the configuration of a simulated server.
 *
 * <p>As with the knobs of FoundationDB, a seed gives some settings unusual values, so that a short
 * scenario reaches the code for sealed containers, expired time-outs and drives that are given up.
 *
 * @param driveCount the drives with disks; without any, the disks are folders of the data folder
 * @param isDataOnDrive true if the data folder is on the first of them, and not on the system's
 * @param isSmall true if the disks are so small that the clients fill them
 * @param keys lines of the configuration file
 * @param internal values for {@link InternalSettings}
 */
record ServerSettings(
    int driveCount,
    boolean isDataOnDrive,
    DeviceClass deviceClass,
    boolean punchesHoles,
    boolean isSmall,
    List<String> keys,
    Map<String, Object> internal) {
  /** The space of each disk of a small server. */
  static final int SMALL_DISK_BYTES = 6 << 20;

  /** The default settings on one drive. */
  static final ServerSettings PLAIN =
      new ServerSettings(0, false, DeviceClass.FLASH, true, false, List.of(), Map.of());

  static ServerSettings choose(Random random) {
    int driveCount = any(random, 0, 2, 3, 4, 4, 5, 6, 6, 6, 8);
    boolean isSmall = random.nextInt(3) == 0;
    return new ServerSettings(
        driveCount,
        driveCount > 0 && random.nextInt(4) > 0,
        any(random, DeviceClass.values()),
        random.nextInt(4) > 0,
        isSmall,
        keys(random, driveCount, isSmall),
        internal(random));
  }

  @SafeVarargs
  private static <T> T any(Random random, T... choices) {
    return choices[random.nextInt(choices.length)];
  }

  private static List<String> keys(Random random, int driveCount, boolean isSmall) {
    int snapshotSeconds = any(random, 10, 60, 600);
    var space = ", reserve-bytes: 1 MiB, capacity-bytes: " + (SMALL_DISK_BYTES + (1 << 20));
    // Orphans can fill a small disk, so a check must erase them before the owner loses patience.
    var orphanAge = isSmall ? "15 min" : "1 d";
    var rareChecks = isSmall ? "10 min" : "6 h";
    return List.of(
        "disk: {sleep: %s%s}".formatted(random.nextInt(4) == 0, isSmall ? space : ""),
        "snapshots: {interval: %d s, keep-count: %d}".formatted(snapshotSeconds, any(random, 1, 3)),
        "garbage-collection: {grace: %d s, orphan-age: %s}"
            .formatted(any(random, snapshotSeconds, 900), orphanAge),
        "repair: {grace: %s, repairs-at-once: %d}"
            .formatted(any(random, "10 s", "1 min", "15 min"), any(random, 1, 4)),
        "scrub: {start-delay: %s, check-interval: %s}"
            .formatted(any(random, "1 s", "2 min"), any(random, "2 min", rareChecks)),
        "lifecycle: {day-length: %s}".formatted(any(random, "1 h", "1 d")),
        "drain-timeout: " + any(random, "1 s", "30 s"),
        "classes: {STANDARD: {compression: %s}}".formatted(any(random, "null", "null", "zstd")),
        "durability: {parity: {%s}}"
            .formatted(driveCount < 4 ? "" : any(random, "", "STANDARD: 1", "STANDARD: 2")));
  }

  private static Map<String, Object> internal(Random random) {
    var chosen = new LinkedHashMap<String, Object>();
    List.<Map.Entry<String, Object>>of(
            Map.entry("disk.internal.containerBytes", 1L << 20),
            Map.entry("disk.internal.replayBytes", 1L << 20),
            Map.entry("disk.internal.readerThreads", 1),
            Map.entry("stripes.internal.writeTimeout", Duration.ofSeconds(1)),
            Map.entry("stripes.internal.readTimeout", Duration.ofSeconds(1)),
            Map.entry("stripes.internal.diskWait", Duration.ofSeconds(1)),
            Map.entry("stripes.internal.minHedgeDelay", Duration.ofNanos(100_000)),
            Map.entry("stripes.internal.maxBreakerDelay", Duration.ofSeconds(2)),
            Map.entry("repair.internal.queueCount", 8),
            Map.entry("lifecycle.internal.pageCount", 3))
        .forEach(knob -> {
          if (random.nextInt(3) == 0) {
            chosen.put(knob.getKey(), knob.getValue());
          }
        });
    return chosen;
  }

  /** Writes the configuration file of a machine, and returns its content. */
  NinebarkConfig configure(SimulatedMachine machine, Path file)
      throws IOException, ConfigException, ReflectiveOperationException {
    var home = isDataOnDrive ? machine.dataDrives.getFirst() : machine.systemDrive;
    Files.writeString(
        file,
        "data: %s\nlisten: 0.0.0.0:%d\nadmin: 127.0.0.1:%d\n%s%s\n"
            .formatted(
                home.mountPoint.resolve("server"),
                SimulatedServer.S3_PORT,
                SimulatedServer.ADMIN_PORT,
                driveCount == 0
                    ? TestStore.FEW_DISKS
                    : "disks: %s\n"
                        .formatted(machine.dataDrives.stream().map(d -> d.mountPoint).toList()),
                String.join("\n", keys)));
    var config = ConfigFile.read(file);
    for (var knob : internal.entrySet()) {
      config = InternalSettings.with(config, knob.getKey(), knob.getValue());
    }
    return config;
  }
}
