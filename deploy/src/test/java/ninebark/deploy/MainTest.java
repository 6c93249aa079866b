package ninebark.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import ninebark.deploy.fixture.Program;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The messages of commands that fail. */
class MainTest {
  @TempDir Path folder;

  @Test
  void a_repeated_command_says_that_its_file_exists() throws Exception {
    var bundle = Files.createFile(folder.resolve("bundle.zip"));
    var err = new StringWriter();
    int exitCode =
        Main.line(Main.COMMANDS)
            .setErr(new PrintWriter(err))
            .execute("diagnose", bundle.toString());
    assertThat(exitCode).isEqualTo(1);
    assertThat(err).hasToString("ninebark: " + bundle + ": exists already\n");
  }

  @Test
  void an_option_before_a_subcommand_is_refused_instead_of_ignored() {
    var err = new StringWriter();
    int exitCode =
        Main.line(Main.COMMANDS)
            .setErr(new PrintWriter(err))
            .execute("disk", "--admin=127.0.0.1:1", "scrub", "status");
    assertThat(exitCode).isEqualTo(2);
    assertThat(err.toString()).startsWith("found --admin before 'status'");
  }

  @Test
  void a_wrong_option_is_not_buried_under_the_help() {
    var err = new StringWriter();
    assertThat(
            Main.line(Main.COMMANDS).setErr(new PrintWriter(err)).execute("plan", "--drives=six"))
        .isEqualTo(2);
    assertThat(err.toString())
        .hasLineCount(2)
        .contains("six")
        .endsWith("See 'ninebark plan --help'.\n");
  }

  @Test
  @Tag("gate")
  void bash_completes_commands_and_options() throws Exception {
    var out = new StringWriter();
    Main.line(List.of(CompletionCommand.class)).setOut(new PrintWriter(out)).execute("completion");
    var script =
        Files.writeString(
            folder.resolve("script"),
            out
                + """
                compopt() { :; } # It needs a terminal.
                            tab() { COMP_WORDS=("$@") COMP_CWORD=$(($# - 1)) COMP_LINE="$*"; _complete_ninebark; echo "${COMPREPLY[@]}"; }
                tab ninebark disk repl
                tab ninebark status --det
                """);
    assertThat(Program.run(new ProcessBuilder("bash", script.toString()), Duration.ofMinutes(1)))
        .isEqualTo("replace\n--details\n");
  }
}
