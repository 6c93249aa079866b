package ninebark.deploy.process;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.AsyncAppender;
import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.joran.JoranConfigurator;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.OutputStreamAppender;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import ninebark.gateway.record.LogText;
import org.junit.jupiter.api.Test;

class TextLinesTest {
  @Test
  void a_name_in_a_message_or_an_exception_neither_controls_the_terminal_nor_forges_a_line()
      throws Exception {
    var name = "\033]52;c;aWQK\007\b" + (char) 0x9B + "2J" + (char) 0x202E + "\r\n2027 INFO forged";
    var context = new LoggerContext();
    var shipped = new JoranConfigurator();
    shipped.setContext(context);
    shipped.doConfigure("src/main/resources/logback.xml");
    try {
      var root = context.getLogger(Logger.ROOT_LOGGER_NAME);
      var queue = (AsyncAppender) root.getAppender("QUEUE");
      var output = (OutputStreamAppender<ILoggingEvent>) queue.getAppender("STDERR");
      var event = new LoggingEvent("", root, Level.WARN, name, new IOException(name), null);
      event.setMDCPropertyMap(Map.of());

      var text = new String(output.getEncoder().encode(event), StandardCharsets.UTF_8);

      assertThat(text.chars()).noneMatch(c -> c != '\n' && LogText.isDeceptive((char) (int) c));
      assertThat(text.lines().filter(line -> !line.startsWith(" ")))
          .singleElement()
          .asString()
          .contains("WARN", "\\u009b2J\\u202e", "forged");
      assertThat(text).contains("IOException: \\u001b]52", "TextLinesTest").endsWith("\n");
    } finally {
      context.stop();
    }
  }
}
