package ninebark.deploy.process;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LogQueueTest {
  private static final String GATEWAY = "ninebark.gateway.ErrorMapping";

  private final LoggerContext context = new LoggerContext();
  private final ListAppender<ILoggingEvent> written = new ListAppender<>();
  private final LogQueue queue = new LogQueue();

  @BeforeEach
  void start() {
    written.start();
    queue.setContext(context);
    queue.setMaxFlushTime(0);
    queue.setDiscardingThreshold(0);
    queue.addAppender(written);
    queue.start();
  }

  private void log(String logger, int second, String subject, Exception failure) {
    log(logger, second, subject, failure, Map.of("requestId", subject));
  }

  private void log(
      String logger, int second, String subject, Exception failure, Map<String, String> mdc) {
    var event =
        new LoggingEvent(
            "",
            context.getLogger(logger),
            Level.WARN,
            "{} failed",
            failure,
            new Object[] {subject});
    event.setInstant(Instant.ofEpochSecond(second));
    event.setMDCPropertyMap(mdc);
    queue.doAppend(event);
  }

  private List<String> lines() {
    queue.stop();
    return written.list.stream().map(ILoggingEvent::getFormattedMessage).toList();
  }

  @Test
  void failed_requests_get_one_line_a_minute_for_each_cause_and_the_others_are_counted() {
    for (int i = 0; i < 200; i++) {
      log(GATEWAY, i / 4, "key " + i, new IOException("reason " + i));
    }
    log(GATEWAY, 55, "a bug", new IllegalStateException());
    log(GATEWAY, 60, "a later one", new IOException());
    assertThat(lines())
        .containsExactly(
            "key 0 failed",
            "a bug failed",
            "lines like the next one that were left out since 1970-01-01T00:00:00Z: 199",
            "a later one failed");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "http.Connection",
        "services.admin.AdminServer",
        "services.console.Console",
        "access.federation.LdapDirectory"
      })
  void failures_of_requests_without_an_id_are_limited_too(String source) throws Exception {
    var logger = Class.forName("ninebark.gateway." + source).getName();
    for (int i = 0; i < 100; i++) {
      log(logger, 0, "request " + i, new IOException(), Map.of());
    }
    assertThat(lines()).containsExactly("request 0 failed");
  }

  @Test
  void a_clock_that_is_set_back_does_not_silence_the_log() {
    log(GATEWAY, 1_000_000, "first", new IOException());
    log(GATEWAY, 0, "second", new IOException());
    assertThat(lines()).hasSize(2);
  }

  @Test
  void each_failed_disk_gets_its_line_even_if_one_request_has_found_them() {
    log("ninebark.storagenode.Disk", 0, "d1", new IOException());
    log("ninebark.storagenode.Disk", 0, "d2", new IOException());
    assertThat(lines()).containsExactly("d1 failed", "d2 failed");
  }
}
