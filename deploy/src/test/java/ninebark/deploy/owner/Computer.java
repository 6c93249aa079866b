package ninebark.deploy.owner;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import ninebark.deploy.admin.cluster.FreePorts;
import ninebark.deploy.membership.JoinOptions;
import ninebark.deploy.membership.Machine;
import ninebark.deploy.setup.plan.DiskFolders;

/** The hardware and the settings of one machine. */
final class Computer {

  /** The drives of a machine that keeps its index on them need the usual reserve. */
  static final int INDEX_RESERVE_MEBIBYTES = 256;

  static final int RESERVE_MEBIBYTES = 8;

  /** Shortens the times for which the store waits, so that a change takes seconds. */
  private static final String QUICK =
      """
      listen: 127.0.0.1:0
      admin: 127.0.0.1:0
      drain-timeout: 1 s
      topology: {disks-per-az-count: 1}
      rebalance: {groups-at-once: 1000}
      garbage-collection: {grace: 0 s}
      metadata-cache-bytes: 32 MiB
      stripes: {pack-memory-bytes: 32 MiB, cache: {memory-bytes: 0}}
      """;

  final String name;

  /** Empty if the data folder is on one of the drives. */
  final Optional<Volume> systemDisk;

  /** The drives in the configuration. Without any, the disks are folders of the system disk. */
  final List<Volume> drives = new ArrayList<>();

  /** The variables of {@link JoinOptions}. */
  final Map<String, String> options = new HashMap<>();

  /** Further sections of the configuration. */
  final Map<String, String> settings = new HashMap<>();

  volatile Duration clockError = Duration.ZERO;

  Computer(String name, Optional<Volume> systemDisk) {
    this.name = name;
    this.systemDisk = systemDisk;
    options.put(JoinOptions.NAME_VARIABLE, name);
  }

  Computer copy() {
    var copy = new Computer(name, systemDisk);
    copy.drives.addAll(drives);
    copy.options.putAll(options);
    copy.settings.putAll(settings);
    copy.clockError = clockError;
    return copy;
  }

  String takeNewAddress() throws IOException {
    var address = "127.0.0.1:" + FreePorts.findConsecutive(Machine.PORT_COUNT);
    options.put(JoinOptions.ADDRESS_VARIABLE, address);
    return address;
  }

  Instant now() {
    return Instant.now().plus(clockError);
  }

  List<Volume> volumes() {
    return Stream.concat(systemDisk.stream(), drives.stream()).toList();
  }

  List<Volume> volumesWithShards() {
    return drives.isEmpty() ? volumes() : drives;
  }

  String configuration() {
    var disks = drives.stream().map(Volume::path).toList();
    var text =
        new StringBuilder(QUICK)
            .append(
                "data: %s\ndisks: %s\ndisk: {reserve-bytes: %d MiB}\n"
                    .formatted(
                        systemDisk
                            .map(disk -> disk.path().resolve("data"))
                            .orElseGet(() -> DiskFolders.dataFolderOn(disks)),
                        disks,
                        systemDisk.isPresent() ? RESERVE_MEBIBYTES : INDEX_RESERVE_MEBIBYTES));
    settings.forEach((key, value) -> text.append(key + ": " + value + "\n"));
    return text.toString();
  }

  @Override
  public String toString() {
    return name
        + drives.stream().map(one -> one.path().getFileName() + "=" + one.mebibytes()).toList();
  }
}
