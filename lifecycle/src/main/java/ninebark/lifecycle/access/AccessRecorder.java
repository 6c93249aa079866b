package ninebark.lifecycle.access;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import ninebark.metadata.AccessHistory;
import ninebark.metadata.AccessTier;
import ninebark.metadata.BucketId;
import ninebark.metadata.Command;
import ninebark.metadata.Index;
import ninebark.metadata.ObjectInfo;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.VersionId;
import ninebark.metadata.lifecycle.DayLength;
import ninebark.metadata.lifecycle.TieringConfig;
import ninebark.storagenode.FairShares;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.background.Worker;

/**
 * Collects the reads of INTELLIGENT_TIERING versions through this gateway and records them in the
 * index. All reads within an hour count as one access. A read that would not change the access
 * history is skipped: a version in the first tier costs at most one command a day, however often it
 * is read. If the process is killed, collected reads are lost; the next read records the access
 * again.
 *
 * <p>Threads: safe; one of its own writes to the index. Closing it writes the rest.
 */
public final class AccessRecorder implements Worker.Owner, AutoCloseable {
  /**
   * The most versions of one account whose accesses a gateway remembers until the index has them.
   */
  private static final int MAX_COUNT = 100_000;

  private static final int HOURS_PER_DAY = 24;
  private static final int BATCH = 1_000;

  private final Index index;
  private final FairShares room;
  private final DayLength day;
  private final Duration hour;
  private final InstantSource clock;

  /** Each with the account whose share it takes. */
  private final Map<Access, String> pending = new ConcurrentHashMap<>();

  private final Counter dropped;
  private final BackgroundLoop loop;

  private record Access(BucketId bucket, ObjectKey key, VersionId version) {}

  public AccessRecorder(Index index, DayLength day, InstantSource clock, MeterRegistry meters) {
    this(index, MAX_COUNT, day, clock, meters);
  }

  AccessRecorder(
      Index index, int maxCount, DayLength day, InstantSource clock, MeterRegistry meters) {
    this.index = index;
    room = new FairShares(maxCount);
    this.day = day;
    this.clock = clock;
    hour = Duration.ofMillis(Math.max(1, day.length().toMillis() / HOURS_PER_DAY));
    dropped =
        Counter.builder("ninebark.tiering.accesses.dropped")
            .description("Reads not recorded because too many versions were read within an hour")
            .register(meters);
    Gauge.builder("ninebark.tiering.accesses.pending", pending, Map::size)
        .description("Versions whose reads are not yet recorded in the index")
        .register(meters);
    loop = new BackgroundLoop("access times", Cost.PER_CHANGE, hour, this::flushHourly);
  }

  public void start() {
    loop.start(index.activity());
  }

  public void recordRead(BucketId bucket, ObjectInfo version) {
    if (!version.storageClass().equals(AccessTier.STORAGE_CLASS)
        || version.length() < TieringConfig.MIN_BYTES
        || !isNews(version, clock.instant())) {
      return;
    }
    var owner = version.owner().value();
    var access = new Access(bucket, version.key(), version.version());
    if (pending.computeIfAbsent(access, _ -> room.tryTake(owner, 1) ? owner : null) == null) {
      dropped.increment();
    }
  }

  private boolean isNews(ObjectInfo version, Instant now) {
    var history =
        version.accessHistory().orElseGet(() -> AccessHistory.startingAt(version.lastModified()));
    var sinceLast = Duration.between(history.lastAccess(), now);
    boolean inFirstTier = history.tier() == AccessTier.FREQUENT_ACCESS;
    return sinceLast.compareTo(inFirstTier ? day.length() : hour) >= 0;
  }

  private Duration flushHourly() throws IOException {
    flush();
    return hour;
  }

  /** Writes all collected reads to the index. Those that fail are written the next time. */
  public void flush() throws IOException {
    var batch = new ArrayList<Access>(BATCH);
    for (var access : pending.keySet()) {
      batch.add(access);
      if (batch.size() == BATCH) {
        flush(batch);
      }
    }
    flush(batch);
  }

  private void flush(List<Access> batch) throws IOException {
    if (!batch.isEmpty()) {
      var halfLife = TieringConfig.halfLife(day);
      index.submitAll(
          batch.stream()
              .map(access ->
                  new Command.RecordAccess(
                      access.bucket(), access.key(), access.version(), halfLife))
              .toList());
      for (var access : batch) {
        Optional.ofNullable(pending.remove(access)).ifPresent(owner -> room.release(owner, 1));
      }
      batch.clear();
    }
  }

  @Override
  public List<Worker> workers() {
    return List.of(loop);
  }

  @Override
  public void close() throws IOException {
    loop.close();
    flush();
  }
}
