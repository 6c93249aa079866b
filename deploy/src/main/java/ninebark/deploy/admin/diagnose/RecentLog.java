package ninebark.deploy.admin.diagnose;

import ch.qos.logback.classic.AsyncAppender;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import ch.qos.logback.core.OutputStreamAppender;
import ch.qos.logback.core.encoder.Encoder;
import ch.qos.logback.core.spi.AppenderAttachable;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Log appender that keeps the last lines in memory, because the server writes its log to standard
 * error, and not each system keeps that. Access lines are not among them.
 */
public final class RecentLog extends AppenderBase<ILoggingEvent> {
  private static final String NAME = "RECENT";
  private static final int MAX_BYTES = 1 << 20;

  private final ArrayDeque<byte[]> lines = new ArrayDeque<>();
  private int size;
  private final Encoder<ILoggingEvent> encoder;

  private RecentLog(Encoder<ILoggingEvent> encoder) {
    this.encoder = encoder;
  }

  /**
   * Starts to keep the log of this process in the format in which it is written, unless that has
   * begun already.
   */
  public static void keep() {
    if (LoggerFactory.getILoggerFactory() instanceof LoggerContext context && find().isEmpty()) {
      var root = context.getLogger(Logger.ROOT_LOGGER_NAME);
      encoderOf(root)
          .ifPresent(encoder -> {
            var log = new RecentLog(encoder);
            log.setContext(context);
            log.setName(NAME);
            log.start();
            root.addAppender(log);
          });
    }
  }

  private static Optional<Encoder<ILoggingEvent>> encoderOf(
      AppenderAttachable<ILoggingEvent> appenders) {
    for (var all = appenders.iteratorForAppenders(); all.hasNext(); ) {
      var encoder =
          switch (all.next()) {
            case OutputStreamAppender<ILoggingEvent> output -> Optional.of(output.getEncoder());
            case AsyncAppender queue -> encoderOf(queue);
            default -> Optional.<Encoder<ILoggingEvent>>empty();
          };
      if (encoder.isPresent()) {
        return encoder;
      }
    }
    return Optional.empty();
  }

  /** Searches by type, because another class loader may have added an appender of the same name. */
  private static Optional<RecentLog> find() {
    if (LoggerFactory.getILoggerFactory() instanceof LoggerContext context) {
      var all = context.getLogger(Logger.ROOT_LOGGER_NAME).iteratorForAppenders();
      while (all.hasNext()) {
        if (all.next() instanceof RecentLog log) {
          return Optional.of(log);
        }
      }
    }
    return Optional.empty();
  }

  @Override
  protected void append(ILoggingEvent event) {
    var line = encoder.encode(event);
    synchronized (lines) {
      lines.add(line);
      size += line.length;
      while (size > MAX_BYTES) {
        size -= lines.remove().length;
      }
    }
  }

  private String text() {
    var text = new StringBuilder();
    synchronized (lines) {
      lines.forEach(line -> text.append(new String(line, StandardCharsets.UTF_8)));
    }
    return text.toString();
  }

  /** Returns the last lines of this process' log. */
  static String read() {
    return find().map(RecentLog::text).orElse("");
  }
}
