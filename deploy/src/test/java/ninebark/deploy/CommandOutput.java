package ninebark.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import picocli.CommandLine;

/** Runs commands in this process. */
public final class CommandOutput {
  private CommandOutput() {}

  /** Runs a command and returns what it prints. */
  static synchronized String printed(int exitCode, String... arguments) {
    var out = new ByteArrayOutputStream();
    run(out, exitCode, arguments);
    return out.toString(StandardCharsets.UTF_8);
  }

  /** Runs a command that may fail and returns its exit code and all that it prints. */
  static String withExitCode(Object command, List<String> arguments) {
    var out = new StringWriter();
    int exitCode =
        new CommandLine(command)
            .setCaseInsensitiveEnumValuesAllowed(true)
            .setOut(new PrintWriter(out))
            .setErr(new PrintWriter(out))
            .execute(arguments.toArray(String[]::new));
    return exitCode + " " + out;
  }

  public static void recover(String... arguments) {
    succeed(new RecoverCommand(), arguments);
  }

  /** Runs a command that must succeed. */
  static void succeed(Object command, String... arguments) {
    assertThat(withExitCode(command, List.of(arguments))).startsWith("0 ");
  }

  /** Runs a command and returns its lines, of which each is reacted to before the next. */
  static List<String> lines(Consumer<String> reaction, String... arguments) {
    return lines(0, reaction, arguments);
  }

  /** The same for a command that must end with this exit code. */
  static List<String> lines(int exitCode, Consumer<String> reaction, String... arguments) {
    var lines = new ArrayList<String>();
    var line = new ByteArrayOutputStream();
    var out =
        new OutputStream() {
          @Override
          public void write(int character) {
            if (character == '\n') {
              lines.add(line.toString(StandardCharsets.UTF_8));
              line.reset();
              reaction.accept(lines.getLast());
            } else {
              line.write(character);
            }
          }
        };
    run(out, exitCode, arguments);
    return lines;
  }

  private static void run(OutputStream out, int exitCode, String... arguments) {
    var before = System.out;
    System.setOut(new PrintStream(out, true, StandardCharsets.UTF_8));
    try {
      assertThat(Main.run(arguments)).isEqualTo(exitCode);
    } finally {
      System.setOut(before);
    }
  }
}
