package ninebark.deploy.process;

import ch.qos.logback.classic.encoder.PatternLayoutEncoder;
import ch.qos.logback.classic.spi.ILoggingEvent;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.stream.Collectors;
import ninebark.deploy.setup.text.Terminal;

/**
 * Encodes log events as text for a terminal. Messages and exceptions may quote the key of an
 * object, so control characters become escapes, and only the first line of an event begins at the
 * left margin. A client can therefore neither control the terminal nor forge a line.
 *
 * <p>Threads: safe.
 */
public final class TextLines extends PatternLayoutEncoder {
  private static final String INDENT = "    ";

  @Override
  public byte[] encode(ILoggingEvent event) {
    return Arrays.stream(getLayout().doLayout(event).stripTrailing().split("\n", -1))
        .map(line -> Terminal.printable(line.replace("\t", INDENT)))
        .collect(Collectors.joining("\n" + INDENT, "", "\n"))
        .getBytes(StandardCharsets.UTF_8);
  }
}
