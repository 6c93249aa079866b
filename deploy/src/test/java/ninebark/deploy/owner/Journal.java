package ninebark.deploy.owner;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.UnsynchronizedAppenderBase;
import java.io.PrintStream;
import java.util.Optional;
import org.slf4j.LoggerFactory;

/** Separates the logs of histories that run at the same time. Each thread inherits its history. */
public final class Journal extends UnsynchronizedAppenderBase<ILoggingEvent> {

  private record Author(String name, PrintStream log) {}

  private static final InheritableThreadLocal<Author> AUTHOR = new InheritableThreadLocal<>();

  private Journal() {}

  public static void install() {
    var root = ((LoggerContext) LoggerFactory.getILoggerFactory()).getLogger("ROOT");
    var journal = new Journal();
    journal.start();
    root.detachAndStopAllAppenders();
    root.addAppender(journal);
    root.getLoggerContext().getLogger("ninebark.access").setLevel(Level.OFF);
  }

  public static void begin(PrintStream log) {
    AUTHOR.set(new Author("owner", log));
  }

  public static void continueAs(String machine) {
    AUTHOR.set(new Author(machine, AUTHOR.get().log));
  }

  public static void note(String text) {
    Optional.ofNullable(AUTHOR.get())
        .ifPresent(author ->
            author.log.printf("%tT %s: %s%n", System.currentTimeMillis(), author.name, text));
  }

  @Override
  protected void append(ILoggingEvent event) {
    note(
        (event.getLevel()
                + " "
                + event.getFormattedMessage()
                + "\n"
                + ThrowableProxyUtil.asString(event.getThrowableProxy()))
            .strip());
  }
}
