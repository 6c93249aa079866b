package ninebark.gateway.record.audit;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import ninebark.gateway.record.audit.AuditEvent.Decision;
import ninebark.gateway.record.audit.AuditFiles.Counted;
import ninebark.gateway.record.audit.AuditFormat.Head;
import ninebark.storagenode.FairShares;
import ninebark.storagenode.Uninterruptibly;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.file.BadSectorException;
import ninebark.storagenode.file.BadSectors;
import ninebark.storagenode.file.IoError;
import ninebark.storagenode.file.KeptFolders;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the audit log on a thread of its own, so that requests never wait for it. While it cannot
 * be written, events are lost, and the log says how many when it works again.
 *
 * <p>Equal denials within a minute share a line, so that an attacker cannot fill the log.
 */
public final class AuditWriter implements AuditLog, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(AuditWriter.class);
  private static final int MAX_QUEUED_PER_ACCOUNT = 10_000;
  private static final int MAX_BATCH = 500;
  private static final Duration MERGE_TIME = Duration.ofMinutes(1);

  /** The most kinds of denials in a minute that have lines of their own. */
  private static final int MAX_DENIALS = 1_000;

  /** Thread, queue and files end within this time, if the disk responds. */
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(5);

  private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);

  private final BlockingQueue<AuditEvent> queue = new LinkedBlockingQueue<>();
  private final FairShares room = new FairShares(MAX_QUEUED_PER_ACCOUNT);
  private final AtomicLong lost = new AtomicLong();
  private final AuditFiles files;
  private final Duration closeTimeout;
  private final Thread writer;
  private final Counter lostCounter;
  private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
  private volatile boolean isStopping;
  private volatile boolean closing;

  /** The last line that is durable. */
  private volatile long lastLine;

  private volatile Optional<String> failure = Optional.empty();

  /** Denials of this minute, with the number of those not written yet. Used by the writer only. */
  private final Map<DenialKey, Counted> denials = new LinkedHashMap<>();

  private long mergeStart = System.nanoTime();

  /** The properties that equal denials have in common. */
  private record DenialKey(String principal, String accessKeyId, String source, String action) {
    static DenialKey of(AuditEvent event) {
      return new DenialKey(
          event.principal(), event.accessKeyId(), event.source(), event.action() + event.error());
    }

    /** The key of all denials for which there is no room. */
    static final DenialKey OTHERS = new DenialKey("", "", "", "");
  }

  private AuditWriter(AuditFiles files, MeterRegistry registry, Duration closeTimeout) {
    this.files = files;
    this.closeTimeout = closeTimeout;
    this.lastLine = lastLine(files);
    this.lostCounter =
        Counter.builder("ninebark.audit.lost")
            .description("Events that could not be written to the audit log")
            .register(registry);
    this.writer = Thread.ofPlatform().name("audit").daemon().start(this::run);
  }

  /**
   * Opens the log and notes the start of the process there. {@link #close} notes the end.
   *
   * @param keepBytes the size of the log, above which the oldest file is deleted
   */
  public static AuditWriter start(Path folder, long keepBytes, MeterRegistry registry)
      throws IOException {
    return start(folder, keepBytes, registry, CLOSE_TIMEOUT);
  }

  static AuditWriter start(
      Path folder, long keepBytes, MeterRegistry registry, Duration closeTimeout)
      throws IOException {
    var log = new AuditWriter(open(folder, keepBytes), registry, closeTimeout);
    log.add(internal("ninebark:start"));
    return log;
  }

  /**
   * A log whose last line is lost cannot be continued, because each line has the hash of the last.
   */
  private static AuditFiles open(Path folder, long keepBytes) throws IOException {
    try {
      return openConfirmingErrors(folder, keepBytes);
    } catch (BadSectorException | AuditFiles.DamagedEndException _) {
      var kept = KeptFolders.keep(folder, KeptFolders.Kind.AUDIT_LOG);
      LOG.error(
          "the end of the audit log is damaged: the log is kept in {}, and a new one begins", kept);
      return AuditFiles.open(folder, keepBytes);
    }
  }

  private static AuditFiles openConfirmingErrors(Path folder, long keepBytes) throws IOException {
    try {
      return AuditFiles.open(folder, keepBytes);
    } catch (IOException failure) {
      return IoError.confirm(
          failure,
          () -> BadSectors.probe(folder.getParent()),
          () -> AuditFiles.open(folder, keepBytes));
    }
  }

  private static AuditEvent internal(String action) {
    return new AuditEvent(
        Instant.now(), "", "ninebark", "", "", action, "", Map.of(), Decision.ALLOWED, 0, "");
  }

  @Override
  public void add(AuditEvent event) {
    if (room.tryTake(accountOf(event), 1)) {
      queue.add(event);
    } else {
      lose(1);
    }
  }

  /** Returns the account in the principal's ARN; empty for anonymous and refused signatures. */
  private static String accountOf(AuditEvent event) {
    var fields = event.principal().split(":", 6);
    return fields.length == 6 ? fields[4] : "";
  }

  private static long lastLine(AuditFiles files) {
    return files.head().map(Head::line).orElse(0L);
  }

  /** Returns the number of the last line that is durable; 0 if there is none. */
  long lastLine() {
    return lastLine;
  }

  /** Adds a listener that is called whenever further lines are durable. */
  void onLines(Runnable listener) {
    listeners.add(listener);
  }

  /** Returns why events are lost now; empty if the log works. */
  public Optional<String> failure() {
    return failure;
  }

  private void lose(long count) {
    lost.addAndGet(count);
    lostCounter.increment((double) count);
  }

  private void run() {
    while (!closing || !queue.isEmpty()) {
      try {
        var events = new ArrayList<AuditEvent>();
        boolean isIdle = denials.isEmpty() && lost.get() == 0 && !isStopping;
        var first =
            isIdle ? queue.take() : queue.poll(RETRY_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
        if (first != null) {
          events.add(first);
          queue.drainTo(events, MAX_BATCH - 1);
          events.forEach(event -> room.release(accountOf(event), 1));
        }
        write(lines(events));
      } catch (InterruptedException closed) {
        Thread.currentThread().interrupt();
        return;
      } catch (RuntimeException bug) {
        LOG.error("the audit log: internal error", bug);
      }
    }
    write(mergedDenials());
  }

  /** Returns the lines to write now: all events but repeated denials, which are counted. */
  private List<Counted> lines(List<AuditEvent> events) {
    var lines = new ArrayList<Counted>();
    if (System.nanoTime() - mergeStart > MERGE_TIME.toNanos()) {
      lines.addAll(mergedDenials());
    }
    for (var event : events) {
      if (event.decision() != Decision.DENIED) {
        lines.add(new Counted(event, 1));
        continue;
      }
      var key = DenialKey.of(event);
      var known = denials.get(key);
      if (known == null && denials.size() < MAX_DENIALS) {
        lines.add(new Counted(event, 1));
        denials.put(key, new Counted(event, 0));
      } else {
        denials.merge(
            known == null ? DenialKey.OTHERS : key,
            new Counted(event, 1),
            (before, _) -> new Counted(event, before.times() + 1));
      }
    }
    return lines;
  }

  /**
   * Returns the last of each kind of repeated denials, with their number, and starts a new minute.
   */
  private List<Counted> mergedDenials() {
    var repeated = denials.values().stream().filter(each -> each.times() > 0).toList();
    denials.clear();
    mergeStart = System.nanoTime();
    return repeated;
  }

  private void write(List<Counted> lines) {
    long missing = lost.get();
    if (lines.isEmpty() && missing == 0) {
      return;
    }
    var all = new ArrayList<Counted>();
    if (missing > 0) {
      all.add(new Counted(internal("ninebark:lost-audit-events"), missing));
    }
    all.addAll(lines);
    try {
      files.append(all);
      lastLine = lastLine(files);
      lost.addAndGet(-missing);
      listeners.forEach(Runnable::run);
      if (failure.isPresent()) {
        LOG.info("the audit log works again; {} events were lost", missing);
        failure = Optional.empty();
      }
    } catch (IOException cause) {
      lose(lines.size());
      if (failure.isEmpty()) {
        LOG.error("the audit log cannot be written, events are lost", cause);
      }
      failure = Optional.of(Failures.describe(cause));
    }
  }

  /** Writes the events that wait. */
  @Override
  public void close() throws IOException {
    isStopping = true;
    // Once closing is true, the thread ends as soon as no event waits, so the last one comes first.
    add(internal("ninebark:stop"));
    closing = true;
    if (Uninterruptibly.await(() -> writer.join(closeTimeout))) {
      files.close();
    }
  }
}
