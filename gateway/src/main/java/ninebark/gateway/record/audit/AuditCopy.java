package ninebark.gateway.record.audit;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import ninebark.storagenode.Uninterruptibly;
import ninebark.storagenode.background.Activity;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.background.Worker;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.file.Folders;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies the audit log to a place that the server's administrators cannot change. The log itself is
 * the queue: if the place does not respond, lines are sent later, also after a restart. They are
 * missing there only if the log exceeds its size meanwhile, which its verification reports.
 *
 * <p>Threads: safe.
 */
public final class AuditCopy implements Worker.Owner, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(AuditCopy.class);

  /** Lines are sent together, but an attacker should have little time to remove them. */
  private static final Duration INTERVAL = Duration.ofSeconds(5);

  /** Maximum time for lines that are being sent at the end of the process. */
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(10);

  private static final int MAX_LENGTH = 1 << 20;

  private final Path folder;
  private final LongSupplier lastLine;
  private final AuditDestination destination;
  private final Path positionFile;
  private final BackgroundLoop loop;

  /** Held while lines are sent and their position is written. */
  private final ReentrantLock sending = new ReentrantLock();

  private Position position;
  private volatile Optional<String> failure = Optional.empty();

  /**
   * The next line to send. It is durable before the line after it is sent, so the copy has no line
   * twice.
   *
   * @param copy the time when the copy began, which is its name
   */
  private record Position(Instant copy, long next) {
    static Position read(Path file) throws IOException {
      try {
        var fields = Files.readString(file).strip().split(" ", 2);
        return new Position(Instant.parse(fields[0]), Long.parseLong(fields[1]));
      } catch (NoSuchFileException first) {
        return new Position(Instant.now().truncatedTo(ChronoUnit.SECONDS), 1);
      } catch (RuntimeException malformed) {
        throw new IOException(file + ": damaged; delete it to begin a new copy", malformed);
      }
    }

    void write(Path file) throws IOException {
      Folders.writePrivately(file, copy + " " + next + "\n");
    }
  }

  private AuditCopy(Path folder, LongSupplier lastLine, AuditDestination destination)
      throws IOException {
    this.folder = folder;
    this.lastLine = lastLine;
    this.destination = destination;
    positionFile = folder.resolve(destination.kind() + ".position");
    position = Position.read(positionFile);
    // Lines that a crash sends again must get the same name.
    position.write(positionFile);
    loop = new BackgroundLoop("audit log copy", Cost.PER_CHANGE, INTERVAL, this::send);
  }

  /**
   * Starts copying.
   *
   * @param folder of the log
   */
  public static AuditCopy start(Path folder, AuditWriter log, AuditDestination destination)
      throws IOException {
    var copy = new AuditCopy(folder, log::lastLine, destination);
    // Only new lines concern this loop, so it stays idle whatever else the process does.
    log.onLines(copy.loop::wake);
    copy.loop.start(new Activity(Duration.ZERO));
    return copy;
  }

  private Duration send() throws InterruptedException {
    long last = lastLine.getAsLong();
    if (position.next() > last) {
      return INTERVAL;
    }
    try {
      var lines = AuditFiles.read(folder, position.next(), last, MAX_LENGTH);
      var next = new Position(position.copy(), lines.first() + lines.count());
      sending.lockInterruptibly();
      try {
        destination.send(
            position.copy(), lines.first(), lines.text().getBytes(StandardCharsets.UTF_8));
        next.write(positionFile);
      } finally {
        sending.unlock();
      }
      position = next;
      if (failure.isPresent()) {
        LOG.info("{} receives the audit log again", destination);
        failure = Optional.empty();
      }
      return next.next() > last ? INTERVAL : Duration.ZERO;
    } catch (IOException cause) {
      var reason = destination + ": " + Failures.describe(cause);
      if (failure.isEmpty()) {
        LOG.warn("the audit log cannot be copied, and will be later; {}", reason);
      }
      failure = Optional.of(reason);
      return loop.dueIn(INTERVAL);
    }
  }

  /** Returns why lines wait; empty if the destination accepts them. */
  public Optional<String> failure() {
    return failure;
  }

  @Override
  public List<Worker> workers() {
    return List.of(loop);
  }

  @Override
  public void close() {
    // An interrupt between the two steps would send lines twice.
    boolean isIdle =
        Uninterruptibly.await(() -> sending.tryLock(CLOSE_TIMEOUT.toMillis(), MILLISECONDS));
    try {
      loop.close();
    } finally {
      if (isIdle) {
        sending.unlock();
      }
    }
  }
}
