package ninebark.storagenode.shard;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Base64;
import java.util.EnumMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.DriveErrors;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.file.PinnedFolder;
import ninebark.storagenode.file.StalledDevices;
import ninebark.storagenode.record.RecordCodec;
import ninebark.storagenode.shard.ErrorHistory.Kind;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts the errors of the drive below one disk, across reopenings of the disk and restarts.
 *
 * <p>The counts must describe the drive and not its clients. So a damaged place counts once however
 * often it is read, and a drive that refuses everything counts once in each minute.
 *
 * <p>The counts are stored in the data folder, because a failing drive could not store them. The
 * file {@code disks/errors-<disk>} has one line: the incarnation of the disk and its {@link
 * ErrorHistory}, as a {@link RecordCodec} in Base64. Earlier releases ignore that file.
 *
 * <p>Threads: safe for any number.
 */
final class ErrorCounter {
  private static final Logger LOG = LoggerFactory.getLogger(ErrorCounter.class);
  private static final int MAX_KNOWN_PLACES = 1024;
  private static final Duration FAILURE_INTERVAL = Duration.ofMinutes(1);
  private static final RecordCodec<Stored> CODEC = RecordCodec.of(Stored.class);

  private record Stored(UUID incarnation, ErrorHistory history) {}

  private final Optional<Path> file;
  private final InstantSource clock;

  /** The damaged places that were counted last, the oldest first. */
  private final LinkedHashSet<Object> places = new LinkedHashSet<>();

  private final Map<Kind, Deadline> nextFailures = new EnumMap<>(Kind.class);
  private volatile ErrorHistory history = ErrorHistory.NONE;
  private volatile Runnable listener = () -> {};

  /** Held while the file is written, which must not hold up the counting. */
  private final Object saving = new Object();

  private Stored saved = new Stored(new UUID(0, 0), ErrorHistory.NONE);

  /** Creates a counter that stores nothing. */
  ErrorCounter() {
    this(Optional.empty(), InstantSource.system());
  }

  private ErrorCounter(Optional<Path> file, InstantSource clock) {
    this.file = file;
    this.clock = clock;
  }

  /**
   * Continues with the stored counts. They are not worth a failed start, so an unreadable file
   * loses them.
   *
   * @param incarnation that of the drive that is present; another lineage shows an exchange
   */
  static ErrorCounter load(Path file, Optional<UUID> incarnation, InstantSource clock) {
    var counter = new ErrorCounter(Optional.of(file), clock);
    try {
      counter.saved = CODEC.decode(Base64.getDecoder().decode(Files.readString(file).strip()));
      long lineage = DiskLocation.lineageOf(counter.saved.incarnation);
      if (incarnation.stream().allMatch(now -> DiskLocation.lineageOf(now) == lineage)) {
        counter.history = counter.saved.history;
      }
    } catch (NoSuchFileException _) {
      // The drive has had no error.
    } catch (IOException | IllegalArgumentException failure) {
      LOG.warn("{}: cannot be read, so its counts begin again", file, failure);
    }
    return counter;
  }

  /** Sets what runs after each error, also after one that is not counted. It must not block. */
  void onError(Runnable next) {
    listener = next;
  }

  /**
   * Counts a damaged place, unless it is known.
   *
   * @param place any value that identifies the place
   */
  void noteDamage(Kind kind, Object place) {
    synchronized (this) {
      if (places.add(place)) {
        history = history.plus(kind, clock.instant());
      }
      if (places.size() > MAX_KNOWN_PLACES) {
        places.removeFirst();
      }
    }
    listener.run();
  }

  /** Counts a failure of the whole drive, unless the previous one was just counted. */
  void noteFailure(Kind kind) {
    synchronized (this) {
      if (!nextFailures.containsKey(kind) || nextFailures.get(kind).left().isZero()) {
        nextFailures.put(kind, Deadline.after(FAILURE_INTERVAL));
        history = history.plus(kind, clock.instant());
      }
    }
    listener.run();
  }

  /** Counts the return of a drive that had vanished or stalled. */
  synchronized void noteOutage() {
    history = history.plus(Kind.OUTAGE, clock.instant());
  }

  synchronized void clear() {
    history = ErrorHistory.NONE;
    places.clear();
    nextFailures.clear();
  }

  DriveErrors summary() {
    return history.summary();
  }

  /** Stores the counts if they have changed. Without errors, there is no file. */
  void save(UUID incarnation) throws IOException {
    synchronized (saving) {
      var now = new Stored(incarnation, history);
      boolean isEmpty = now.history.equals(ErrorHistory.NONE);
      if (file.isEmpty() || now.equals(saved) || (isEmpty && now.history.equals(saved.history))) {
        return;
      }
      // A data folder that hangs must not keep the disk open, because the next start needs it.
      saved = StalledDevices.call(file.get(), () -> write(file.get(), now));
    }
  }

  private static Stored write(Path file, Stored counts) throws IOException {
    if (counts.history.equals(ErrorHistory.NONE)) {
      Files.deleteIfExists(PinnedFolder.locate(file));
      Folders.fsync(file.getParent());
    } else {
      Folders.write(file, Base64.getEncoder().encodeToString(CODEC.encode(counts)) + "\n");
    }
    return counts;
  }
}
