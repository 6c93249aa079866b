package ninebark.bench.load;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.spi.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The programs of bench/speed run from their sources, which the build does not compile. */
@Tag("gate")
class SpeedProgramsTest {
  @Test
  void the_programs_compile(@TempDir Path classes) {
    var messages = new StringWriter();
    var out = new PrintWriter(messages);
    int code =
        ToolProvider.findFirst("javac")
            .orElseThrow()
            .run(
                out,
                out,
                "-proc:none",
                "-d",
                classes.toString(),
                "speed/Loads.java",
                "speed/Locks.java");
    assertThat(code).as(messages::toString).isZero();
  }
}
