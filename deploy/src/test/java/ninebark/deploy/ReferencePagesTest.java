package ninebark.deploy;

import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import ninebark.deploy.fixture.MetricsPage;
import ninebark.deploy.releases.ReleaseSample;
import ninebark.deploy.setup.config.ConfigFile;
import ninebark.gateway.services.admin.ActionRisk;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import picocli.CommandLine;

/** Generates the references of commands and configuration, and compares them with their pages. */
@Tag("gate")
class ReferencePagesTest {
  private static final String WRITE =
      "./ninebark test ReferencePagesTest -Dninebark.reference=write";
  private static final String MARKER = "<!-- generated; renew it with: " + WRITE + " -->\n";

  /** An option that so many commands have is described only once. */
  private static final int COMMON_COMMANDS = 12;

  /** The start of a section of the configuration file, up to the end of its first sentence. */
  private static final Pattern SECTION =
      Pattern.compile("# ---- (?!With |Shown )([^.]+?)(?:\\..*)? ----");

  private static final Pattern KEY = Pattern.compile("( *)([\\w-]+): ?(.*)");

  @Test
  void the_reference_of_commands_is_up_to_date() throws IOException {
    check("COMMANDS.md", commands());
  }

  @Test
  void the_reference_of_the_configuration_is_up_to_date() throws IOException {
    check("CONFIGURATION.md", configuration());
  }

  @Test
  void the_table_of_administrative_actions_is_up_to_date() throws IOException {
    var table =
        new StringBuilder("\n| action | equals an administrator | at worst |\n|---|---|---|\n");
    for (var risk : ActionRisk.ALL) {
      var mark = risk.reach() == ActionRisk.Reach.ADMINISTRATOR ? "**yes**" : "no";
      table.append("| `%s` | %s | %s |\n".formatted(risk.action(), mark, risk.worst()));
    }
    check("RIGHTS.md", table.toString());
  }

  /** A name leaves the file of its release only as COMPATIBILITY.md allows. */
  @ParameterizedTest
  @MethodSource(ReleaseSample.ALL)
  void released_commands_options_keys_and_metrics_keep_their_names(String release)
      throws IOException {
    var names = new TreeSet<String>();
    for (var command : all(Main.line(Main.COMMANDS)).map(CommandLine::getCommandSpec).toList()) {
      names.add(command.qualifiedName());
      command
          .optionsMap()
          .keySet()
          .forEach(option -> names.add(command.qualifiedName() + " " + option));
    }
    Pattern.compile("(?m)^\\| `(.+?)`")
        .matcher(configuration())
        .results()
        .forEach(key -> names.add("key " + key.group(1)));
    MetricsPage.names().forEach(metric -> names.add("metric " + metric));
    Files.write(Path.of("target/names.txt"), names);

    assertThat(Files.readAllLines(ReleaseSample.RELEASES.resolve(release).resolve("names.txt")))
        .isNotEmpty()
        // COMPATIBILITY.md exempts the benchmarks.
        .filteredOn(name -> !names.contains(name) && !name.startsWith("ninebark bench "))
        .as("names of release %s that are gone", release)
        .isEmpty();
  }

  /** Compares the part of a page below its marker. */
  private static void check(String name, String generated) throws IOException {
    var file = Path.of("docs/reference", name);
    var page = Files.readString(file);
    assertThat(page).contains(MARKER);
    var expected = page.substring(0, page.indexOf(MARKER)) + MARKER + generated;
    if (System.getProperty("ninebark.reference", "").equals("write")) {
      Files.writeString(file, expected);
    }
    assertThat(file).as("%s is out of date; run: %s", name, WRITE).hasContent(expected);
  }

  private static String commands() {
    var commands = all(Main.line(Main.COMMANDS)).skip(1).toList();
    var common =
        commands.stream()
            .flatMap(command -> entries(command).stream())
            .filter(entry -> entry.strip().startsWith("-"))
            .collect(groupingBy(ReferencePagesTest::oneLine, TreeMap::new, counting()));
    common.values().removeIf(count -> count < COMMON_COMMANDS);
    var page = new StringBuilder("\n| command | purpose |\n|---|---|\n");
    for (var command : commands) {
      if (command.getParent().getParent() == null) {
        page.append(
            "| [`%1$s`](#ninebark-%1$s) | %2$s |\n"
                .formatted(
                    command.getCommandName(),
                    command.getCommandSpec().usageMessage().description()[0]));
      }
    }
    page.append("\n## Common options\n\n");
    common
        .keySet()
        .forEach(option -> page.append(option.replaceFirst("(.*?--\\S+)", "- `$1`:")).append('\n'));
    for (var command : commands) {
      page.append(section(command, common.keySet()));
    }
    return page.toString();
  }

  /** Returns a command and all below it, each once although it may have an alias. */
  private static Stream<CommandLine> all(CommandLine command) {
    return Stream.concat(
        Stream.of(command),
        command.getSubcommands().values().stream()
            .distinct()
            .filter(each -> !each.getCommandSpec().helpCommand())
            .flatMap(ReferencePagesTest::all));
  }

  /** Returns the help of a command, in which common options are only named. */
  private static String section(CommandLine command, Set<String> common) {
    var help = new StringBuilder();
    var named = new ArrayList<String>();
    for (var entry : entries(command)) {
      if (!common.contains(oneLine(entry))) {
        help.append(entry).append('\n');
      } else if (entry.strip().startsWith("--")) {
        named.add("`" + entry.strip().split("[= ]", 2)[0] + "`");
      }
    }
    var name = command.getCommandSpec().qualifiedName();
    return "\n%s %s\n\n```\n%s\n```\n%s"
        .formatted(
            "#".repeat(name.split(" ", -1).length),
            name,
            help.toString().strip(),
            named.isEmpty() ? "" : "\nAlso " + String.join(", ", named) + ".\n");
  }

  /** Returns the lines of a help text. An option is one entry, with all of its lines. */
  private static List<String> entries(CommandLine command) {
    return List.of(command.getUsageMessage(CommandLine.Help.Ansi.OFF).split("\n(?! {8})", -1));
  }

  private static String oneLine(String entry) {
    return entry.strip().replaceAll("\\s+", " ");
  }

  /** Returns a table for each section of the configuration file, with the comments as meanings. */
  private static String configuration() {
    var page = new StringBuilder();
    var parents = new ArrayList<String>();
    var comment = new ArrayList<String>();
    for (var line : ConfigFile.reference().lines().toList()) {
      var section = SECTION.matcher(line);
      var key = KEY.matcher(line);
      if (section.matches()) {
        page.append(
            "\n## %s\n\n| key | default | meaning |\n|---|---|---|\n".formatted(section.group(1)));
        comment.clear();
      } else if (key.matches()) {
        parents.subList(key.group(1).length() / 2, parents.size()).clear();
        parents.add(key.group(2));
        page.append(row(String.join(".", parents), key.group(3), String.join(" ", comment)));
        comment.clear();
      } else if (line.strip().startsWith("# ") && !line.startsWith("# ----")) {
        comment.add(line.strip().substring(2));
      }
    }
    return page.toString();
  }

  private static String row(String key, String value, String comment) {
    var meaning =
        comment
            .replaceAll("[\\[{].*[}\\]]|(?<!\\w)'[^']+'", "`$0`")
            .replaceAll("`'|'`", "`")
            .replaceAll("deploy/docs/(\\w+/([\\w-]+\\.md))", "[$2](../$1)");
    return value.isEmpty()
        ? "| **`%s`** | | %s |\n".formatted(key, meaning)
        : "| `%s` | `%s` | %s |\n".formatted(key, value, meaning);
  }
}
