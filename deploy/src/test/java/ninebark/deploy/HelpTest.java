package ninebark.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

class HelpTest {
  /** The list of commands shows the first line of each description. */
  @Test
  void each_command_has_a_description_of_one_sentence() {
    var cut = new ArrayList<String>();
    look(Main.line(Main.COMMANDS), cut);
    assertThat(cut).isEmpty();
  }

  /** A server with a certificate of one's own, or with another configuration, is found by all. */
  @Test
  void commands_that_connect_to_a_server_have_the_same_options_for_it() {
    var lacking = new ArrayList<String>();
    lookForOptions(Main.line(Main.COMMANDS), lacking);
    assertThat(lacking).isEmpty();
  }

  private static void lookForOptions(CommandLine command, List<String> lacking) {
    var options = command.getCommandSpec().optionsMap().keySet();
    var name = command.getCommandSpec().qualifiedName();
    boolean isServer = options.contains("--listen");
    if (!isServer && !name.startsWith("ninebark bench")) {
      if ((options.contains("--admin") || options.contains("--endpoint"))
          && !options.containsAll(List.of("--ca", "--data", "--profile"))) {
        lacking.add(name + ": " + options);
      }
    }
    command.getSubcommands().values().forEach(each -> lookForOptions(each, lacking));
  }

  private static void look(CommandLine command, List<String> cut) {
    var description = command.getCommandSpec().usageMessage().description();
    if (description.length == 0 || !description[0].endsWith(".")) {
      cut.add(command.getCommandSpec().qualifiedName() + ": " + String.join(" ", description));
    }
    command.getSubcommands().values().forEach(subcommand -> look(subcommand, cut));
  }

  @Test
  void the_commands_are_listed_under_headings() {
    assertThat(Main.line(Main.COMMANDS).getUsageMessage(CommandLine.Help.Ansi.OFF))
        .contains("\nRun a store:\n  server      Start the store", "\n  bench       Benchmark");
  }
}
