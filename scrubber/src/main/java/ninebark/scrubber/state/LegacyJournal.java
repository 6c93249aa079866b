package ninebark.scrubber.state;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import ninebark.erasure.ShardSet;
import ninebark.metadata.Reports;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.file.DeviceClass;

/**
 * Reads the file {@code scrubber/journal}, in which each gateway of release 0.3.0 kept its own
 * state. The first start of this release copies that state into the index, and deletes the file.
 *
 * <p>The header has 28 bytes, with the id of the cluster at byte 8. The records follow without
 * gaps. They are framed as in {@link CheckProgressFormat}, except that each checksum begins with
 * the offset of its record. A later record replaces an earlier record of the same subject.
 */
public final class LegacyJournal {
  private static final int HEADER_BYTES = 28;

  private static final int LOST = 1;
  private static final int REPAIRED = 2;
  private static final int SCRUBBED = 3;
  private static final int STATISTICS = 7;
  private static final int OFFLINE = 8;
  private static final int ONLINE = 9;
  private static final int REBUILT = 10;

  private static final int HAS_ENDED = 1;
  private static final int HAS_PREVIOUS = 2;
  private static final int HAS_LAST_SHARD = 4;
  private static final int WRAPPED = 8;

  private final Map<StripeKey, StripeLoss> losses = new LinkedHashMap<>();
  private final Map<DiskId, ScrubProgress> scrubs = new LinkedHashMap<>();
  private final Map<DiskId, OfflineDisk> offline = new HashMap<>();
  private final Map<DeviceClass, MeasuredRebuild> rebuilds = new EnumMap<>(DeviceClass.class);
  private Optional<FailureStatistics> statistics = Optional.empty();

  /** Reads up to the first incomplete or damaged record, and nothing of another cluster's file. */
  public LegacyJournal(byte[] file, UUID cluster) {
    var bytes = ByteBuffer.wrap(file);
    if (file.length < HEADER_BYTES
        || !cluster.equals(new UUID(bytes.getLong(8), bytes.getLong(16)))) {
      return;
    }
    int offset = HEADER_BYTES;
    var payload = CheckProgressFormat.payload(bytes, offset);
    while (payload.isPresent()) {
      replay(bytes.get(offset), payload.get());
      offset += 2 + payload.get().limit() + 4;
      payload = CheckProgressFormat.payload(bytes, offset);
    }
  }

  /** Returns the stripes that were waiting for repair. */
  public List<StripeLoss> losses() {
    return List.copyOf(losses.values());
  }

  public List<ScrubProgress> scrubs() {
    return List.copyOf(scrubs.values());
  }

  /**
   * Merges the statistics into those of the index. Every gateway has counted the same outages, so
   * the larger of each number counts, and repeating the merge changes nothing.
   */
  public void mergeHistory(Reports reports) throws IOException {
    if (statistics.isEmpty()) {
      return;
    }
    var own = new FailureHistory(statistics.get(), offline, rebuilds);
    var stored = FailureHistory.read(reports).orElse(own);
    var allRebuilds = new HashMap<>(rebuilds);
    allRebuilds.putAll(stored.rebuilds());
    new FailureHistory(stored.statistics().max(own.statistics()), stored.offline(), allRebuilds)
        .write(reports);
  }

  private void replay(int kind, ByteBuffer in) {
    switch (kind) {
      case LOST -> {
        var stripe = CheckProgressFormat.stripe(in);
        var since = Instant.ofEpochMilli(in.getLong());
        losses.put(stripe, new StripeLoss(stripe, set(in), set(in), since));
      }
      case REPAIRED -> losses.remove(CheckProgressFormat.stripe(in));
      case SCRUBBED -> {
        var progress = progress(in);
        scrubs.put(progress.disk(), progress);
      }
      case STATISTICS -> statistics = Optional.of(failureStatistics(in));
      case OFFLINE -> {
        var disk = CheckProgressFormat.disk(in);
        offline.put(disk, new OfflineDisk(disk, Instant.ofEpochMilli(in.getLong()), in.get() != 0));
      }
      case ONLINE -> offline.remove(CheckProgressFormat.disk(in));
      case REBUILT -> {
        var drives = in.get() != 0 ? DeviceClass.HDD : DeviceClass.FLASH;
        rebuilds.put(
            drives, new MeasuredRebuild(drives, in.getLong(), Duration.ofMillis(in.getLong())));
      }
      default -> {
        // The index has the consistency check already, and a pause of the scrub may end early.
      }
    }
  }

  private static ScrubProgress progress(ByteBuffer in) {
    var disk = CheckProgressFormat.disk(in);
    int pass = in.getInt();
    var began = Instant.ofEpochMilli(in.getLong());
    int flags = in.get();
    var ended = Instant.ofEpochMilli(in.getLong());
    var previous =
        new ScrubProgress.Span(
            Instant.ofEpochMilli(in.getLong()), Instant.ofEpochMilli(in.getLong()));
    var after = CheckProgressFormat.stripe(in).shard(in.getShort());
    return new ScrubProgress(
        disk,
        pass,
        began,
        (flags & HAS_ENDED) != 0 ? Optional.of(ended) : Optional.empty(),
        (flags & HAS_PREVIOUS) != 0 ? Optional.of(previous) : Optional.empty(),
        (flags & HAS_LAST_SHARD) != 0 ? Optional.of(after) : Optional.empty(),
        (flags & WRAPPED) != 0,
        in.getLong(),
        in.getLong(),
        in.getLong());
  }

  private static FailureStatistics failureStatistics(ByteBuffer in) {
    return new FailureStatistics(
        Instant.ofEpochMilli(in.getLong()),
        in.getLong(),
        in.getLong(),
        in.getLong(),
        in.getLong(),
        in.getLong(),
        in.getLong(),
        in.getLong(),
        in.getLong());
  }

  private static ShardSet set(ByteBuffer in) {
    return new ShardSet(in.getLong(), in.getLong(), in.getLong(), in.getLong());
  }
}
