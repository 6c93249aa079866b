package ninebark.deploy.process;

import ch.qos.logback.classic.AsyncAppender;
import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.slf4j.LoggerFactory;

/**
 * The queue of the server's log. It limits the repeats of warnings and errors about single
 * requests, because clients decide how often those happen, and could otherwise fill the drive with
 * the log.
 *
 * <p>Of each kind, one line a minute passes, preceded by the number of those that were left out. A
 * kind is a logging statement with the class of its exception, so their number is bounded by the
 * code. Lines about the store itself, such as a failed disk, are never left out.
 *
 * <p>Threads: safe.
 */
public final class LogQueue extends AsyncAppender {
  private static final Duration INTERVAL = Duration.ofMinutes(1);

  /** The loggers that report on single requests, also on those without a request id. */
  private static final List<String> PER_REQUEST =
      List.of(
          "ninebark.gateway.http.Connection",
          "ninebark.gateway.services.admin.AdminServer",
          "ninebark.gateway.services.console.",
          "ninebark.gateway.access.federation.");

  private record Kind(String logger, String format, Optional<String> exception) {}

  private record Series(Instant written, long omittedCount) {}

  private final Map<Kind, Series> series = new HashMap<>();

  /** Writes a line for each request from now on. Those lines have an appender of their own. */
  public static void enableAccessLog() {
    if (LoggerFactory.getLogger("ninebark.access") instanceof Logger access) {
      access.setLevel(Level.INFO);
    }
  }

  @Override
  protected void append(ILoggingEvent event) {
    if (!isAboutRequest(event)) {
      super.append(event);
      return;
    }
    admit(event)
        .ifPresent(before -> {
          if (before.omittedCount > 0) {
            super.append(note(event, before));
          }
          super.append(event);
        });
  }

  private static boolean isAboutRequest(ILoggingEvent event) {
    var logger = event.getLoggerName();
    return event.getLevel().isGreaterOrEqual(Level.WARN)
        && (PER_REQUEST.stream().anyMatch(logger::startsWith)
            || (logger.startsWith("ninebark.gateway.")
                && event.getMDCPropertyMap().containsKey("requestId")));
  }

  /** Returns the series that this line ends; empty if the line is left out. */
  private synchronized Optional<Series> admit(ILoggingEvent event) {
    var kind =
        new Kind(
            event.getLoggerName(),
            event.getMessage(),
            Optional.ofNullable(event.getThrowableProxy()).map(it -> it.getClassName()));
    var now = event.getInstant();
    var before = series.getOrDefault(kind, new Series(now.minus(INTERVAL), 0));
    // A clock that was set back must not silence the log.
    if (Duration.between(before.written, now).abs().compareTo(INTERVAL) < 0) {
      series.put(kind, new Series(before.written, before.omittedCount + 1));
      return Optional.empty();
    }
    series.put(kind, new Series(now, 0));
    return Optional.of(before);
  }

  private ILoggingEvent note(ILoggingEvent next, Series before) {
    var note = new LoggingEvent();
    note.setLoggerName(next.getLoggerName());
    note.setLevel(next.getLevel());
    note.setInstant(next.getInstant());
    note.setMDCPropertyMap(Map.of());
    note.setMessage("lines like the next one that were left out since {}: {}");
    note.setArgumentArray(new Object[] {before.written, before.omittedCount});
    return note;
  }
}
