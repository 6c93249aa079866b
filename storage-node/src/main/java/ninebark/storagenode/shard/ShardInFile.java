package ninebark.storagenode.shard;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Predicate;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.file.RealDiskFiles;

/**
 * The bytes of a shard in a container, found without the disk's index, so also beside the running
 * server. The search reads every header of the disk: it is for the small store of the lab.
 *
 * @param offset position of the shard's first byte in the file
 * @param isIntact true if the bytes match their checksums
 */
public record ShardInFile(Path file, long offset, int bytes, boolean isIntact) {
  /** Returns the newest record of a shard in the folder of a disk. */
  public static Optional<ShardInFile> find(Path disk, Predicate<ShardKey> isWanted)
      throws IOException {
    var files = new RealDiskFiles(disk);
    var numbers =
        files.list(ContainerFormat.FOLDER).stream()
            .flatMapToInt(name -> ContainerFormat.number(name).stream())
            .sorted()
            .toArray();
    var device = new DeviceMonitor(files, Duration.ZERO, System::nanoTime, new ErrorCounter());
    Optional<ShardInFile> newest = Optional.empty();
    for (int number : numbers) {
      var name = ContainerFormat.fileName(number);
      try (var container = files.open(name)) {
        var file = new SalvagedFile(container, number, device);
        var scan =
            ContainerScan.scan(file, number, ContainerFormat.HEADER_BYTES, file.length(), false);
        for (var header : scan.records()) {
          if (header.record() instanceof ContainerRecord.Shard shard
              && isWanted.test(shard.label().key())) {
            newest =
                Optional.of(
                    new ShardInFile(
                        disk.resolve(name),
                        header.position().offset() + header.headerBytes(),
                        shard.bodyBytes(),
                        ContainerScan.isBodyIntact(file, header)));
          }
        }
      }
    }
    return newest;
  }
}
