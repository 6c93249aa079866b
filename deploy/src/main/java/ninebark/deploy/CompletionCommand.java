package ninebark.deploy;

import picocli.AutoComplete;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** {@code ninebark completion}: prints a script with which a shell completes commands. */
@Command(
    name = "completion",
    description = {
      "Print the script that completes commands and options in bash and zsh.",
      "",
      "The Debian and RPM packages install it for bash. Otherwise, save it in a file, and read that file with 'source' in ~/.bashrc or ~/.zshrc."
    })
final class CompletionCommand implements Runnable {
  @Spec private CommandSpec spec;

  @Override
  public void run() {
    spec.commandLine()
        .getOut()
        .append(AutoComplete.bash(spec.root().name(), Main.line(Main.COMMANDS)))
        .flush();
  }
}
