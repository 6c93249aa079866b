package ninebark.metadata.snapshot;

import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import ninebark.metadata.rocks.TableFiles;
import ninebark.storagenode.Extent;
import ninebark.storagenode.record.Since;

/**
 * One snapshot of the index: RocksDB's files, stored in stripes.
 *
 * @param cluster id of the cluster
 * @param takenAt a moment before the copy; the snapshot contains everything acknowledged before it
 * @param joinedNodes unused since release 0.3.0, in which the list of members has all addresses
 */
public record Snapshot(
    UUID cluster, Instant takenAt, List<StoredFile> files, Map<String, String> joinedNodes) {
  /** The clocks of gateways and index replicas differ by less than this. */
  public static final Duration CLOCK_MARGIN = Duration.ofMinutes(1);

  /**
   * @param crc64 CRC64NVME of its bytes
   * @param extents empty for an empty file
   * @param fingerprint identifies the table on the drive of its replica; see {@link TableChecksums}
   */
  public record StoredFile(
      String name,
      long bytes,
      long crc64,
      List<Extent> extents,
      @Since(StoredFile.FINGERPRINT_LEVEL) String fingerprint) {
    static final int FINGERPRINT_LEVEL = 4;

    public StoredFile {
      extents = List.copyOf(extents);
    }

    /** Returns true if the file has this name, size and checksum. */
    boolean matches(String otherName, long otherBytes, long otherCrc64) {
      return name.equals(otherName) && bytes == otherBytes && crc64 == otherCrc64;
    }
  }

  public Snapshot {
    files = List.copyOf(files);
    joinedNodes = Collections.unmodifiableMap(new TreeMap<>(joinedNodes));
  }

  public long bytes() {
    return files.stream().mapToLong(StoredFile::bytes).sum();
  }

  long tableBytes() {
    return files.stream()
        .filter(file -> TableFiles.isTable(file.name))
        .mapToLong(StoredFile::bytes)
        .sum();
  }
}
