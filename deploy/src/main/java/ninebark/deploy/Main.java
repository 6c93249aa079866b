package ninebark.deploy;

import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import ninebark.deploy.admin.alerts.AlertsCommand;
import ninebark.deploy.admin.cert.CertCommand;
import ninebark.deploy.admin.diagnose.DiagnoseCommand;
import ninebark.deploy.admin.disk.DiskCommand;
import ninebark.deploy.admin.durability.DurabilityCommand;
import ninebark.deploy.admin.explain.ExplainCommand;
import ninebark.deploy.admin.lab.LabCommand;
import ninebark.deploy.admin.lifecycle.LifecycleCommand;
import ninebark.deploy.admin.migrate.MigrateCommand;
import ninebark.deploy.admin.node.NodeCommand;
import ninebark.deploy.admin.replicate.ReplicateCommand;
import ninebark.deploy.admin.sizing.PlanCommand;
import ninebark.deploy.admin.status.StatusCommand;
import ninebark.deploy.admin.upgrade.UpgradeCommand;
import ninebark.deploy.admin.user.AccountCommand;
import ninebark.deploy.admin.user.UserCommand;
import ninebark.deploy.membership.NotAdmittedException;
import ninebark.deploy.process.CarrierThreads;
import ninebark.deploy.process.StallWatchdog;
import ninebark.deploy.process.StopSignal;
import ninebark.deploy.process.ThreadShortage;
import ninebark.deploy.process.Version;
import ninebark.deploy.setup.minio.McDocuments;
import ninebark.deploy.setup.text.Terminal;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.file.SystemMessages;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help.Column;
import picocli.CommandLine.Help.TextTable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.UsageMessageSpec;
import picocli.CommandLine.Spec;

/** The executable: a command line with subcommands. */
@Command(
    name = "ninebark",
    description = "A self-hosted, S3-compatible distributed object store.",
    synopsisSubcommandLabel = "COMMAND",
    commandListHeading = "",
    versionProvider = Version.class,
    footer = {
      "",
      "Messages name pages such as deploy/docs/README.md. A package has them in /usr/share/doc/ninebark,",
      "an archive in its folder doc, and a source checkout in its root.",
      "",
      "In a source checkout, the launcher also has:",
      "  ./ninebark build     builds (other commands do so when needed)",
      "  ./ninebark test      builds and runs the quick tests",
      "  ./ninebark package   makes packages for other machines, in target/"
    })
public final class Main implements Runnable {
  private static final int HELP_COLUMNS = 100;
  private static final int NAME_COLUMNS = 14;

  /** The commands that the help lists under one heading. */
  private record Topic(String heading, List<Class<?>> commands) {}

  private static final List<Topic> TOPICS =
      List.of(
          new Topic(
              "Run a store",
              List.of(
                  ServerCommand.class,
                  StatusCommand.class,
                  AlertsCommand.class,
                  ConfigCommand.class,
                  UpgradeCommand.class)),
          new Topic(
              "Drives and machines",
              List.of(PlanCommand.class, DiskCommand.class, NodeCommand.class, IndexCommand.class)),
          new Topic(
              "Users and keys",
              List.of(
                  UserCommand.class, AccountCommand.class, KeysCommand.class, CertCommand.class)),
          new Topic("Buckets", List.of(BucketCommand.class, LifecycleCommand.class)),
          new Topic(
              "Copies and recovery",
              List.of(
                  BackupCommand.class,
                  RecoverCommand.class,
                  ReplicateCommand.class,
                  MigrateCommand.class)),
          new Topic(
              "Measure and learn",
              List.of(BenchCommand.class, DurabilityCommand.class, LabCommand.class)),
          new Topic(
              "Get help",
              List.of(
                  ExplainCommand.class,
                  CheckCommand.class,
                  DiagnoseCommand.class,
                  CompletionCommand.class,
                  CommandLine.HelpCommand.class)));

  static final List<Class<?>> COMMANDS =
      TOPICS.stream().flatMap(topic -> topic.commands().stream()).toList();

  @Spec private CommandSpec spec;

  public static void main(String[] arguments) {
    // Otherwise messages, headers and libraries would use the digits and letters of the host.
    Locale.setDefault(Locale.ROOT);
    if (arguments.length > 0 && arguments[0].equals(McDocuments.COMMAND)) {
      System.exit(McDocuments.run(List.of(arguments).subList(1, arguments.length)));
    }
    boolean isServer = arguments.length > 0 && arguments[0].equals("server");
    // Other commands only print their errors, and need not pay for linking a native function.
    if (isServer || (arguments.length > 0 && arguments[0].equals("recover"))) {
      SystemMessages.useEnglish();
    }
    if (isServer) {
      Thread.setDefaultUncaughtExceptionHandler(new ThreadShortage(StopSignal::halt));
    }
    CarrierThreads.watch(isServer ? Optional.of(StallWatchdog.ofProcess()) : Optional.empty());
    System.exit(run(arguments));
  }

  static int run(String... arguments) {
    return line(commands(arguments)).execute(arguments);
  }

  static CommandLine line(List<Class<?>> commands) {
    var line = new CommandLine(new Main());
    commands.forEach(line::addSubcommand);
    unify(line);
    line.getHelpSectionMap().put(UsageMessageSpec.SECTION_KEY_COMMAND_LIST, Main::listByTopic);
    return line.setExecutionExceptionHandler(Main::explain)
        .setParameterExceptionHandler(Main::explainUsage)
        .setExecutionStrategy(Main::execute)
        .setCaseInsensitiveEnumValuesAllowed(true)
        .setUsageHelpWidth(HELP_COLUMNS);
  }

  private static String listByTopic(CommandLine.Help help) {
    var text = new StringBuilder();
    for (var topic : TOPICS) {
      var table =
          TextTable.forColumns(
              help.colorScheme(),
              new Column(NAME_COLUMNS, 2, Column.Overflow.SPAN),
              new Column(HELP_COLUMNS - NAME_COLUMNS, 0, Column.Overflow.WRAP));
      for (var command : topic.commands()) {
        var usage = CommandSpec.forAnnotatedObject(command).usageMessage();
        var lines = usage.header().length > 0 ? usage.header() : usage.description();
        table.addRowValues(nameOf(command), lines[0].replace("%n", ""));
      }
      text.append("\n%s:\n%s".formatted(topic.heading(), table));
    }
    return text.toString();
  }

  /**
   * Runs the last subcommand. It would not see the options before its name, so those are refused:
   * an ignored {@code --admin} would send the command to the wrong server.
   */
  private static int execute(CommandLine.ParseResult parsed) {
    for (var level = parsed; level.hasSubcommand(); level = level.subcommand()) {
      for (var option : level.matchedOptions()) {
        if (option.scopeType() == CommandLine.ScopeType.LOCAL
            && !option.usageHelp()
            && !option.versionHelp()) {
          var last = parsed.asCommandLineList().getLast();
          throw new CommandLine.ParameterException(
              last,
              "found %s before '%s', expected all options after it"
                  .formatted(option.longestName(), last.getCommandName()));
        }
      }
    }
    var commands = parsed.asCommandLineList();
    boolean isHelp =
        commands.size() == 1
            || commands.getLast().getCommandSpec().helpCommand()
            || commands.stream().anyMatch(CommandLine::isUsageHelpRequested);
    if (isHelp) {
      // It has colours, and no text of clients.
      return new CommandLine.RunLast().execute(parsed);
    }
    var line = commands.getFirst();
    var out = line.getOut();
    var err = line.getErr();
    line.setOut(Terminal.guarded(out)).setErr(Terminal.guarded(err));
    try {
      return new CommandLine.RunLast().execute(parsed);
    } finally {
      line.setOut(out).setErr(err);
    }
  }

  /** Gives a command and its subcommands the same help options and layout. */
  private static void unify(CommandLine command) {
    var spec = command.getCommandSpec();
    // As a mixin of our own: picocli expects its standard options before the parameters of methods.
    if (!spec.optionsMap().containsKey("--help")) {
      spec.addMixin("help", CommandSpec.create().mixinStandardHelpOptions(true));
    }
    spec.usageMessage().sortOptions(false).abbreviateSynopsis(true);
    command.getSubcommands().values().forEach(Main::unify);
  }

  /**
   * Returns the class of the given command, or all classes for the list of commands. Reading the
   * options of all commands from their annotations would take a fifth of the start time.
   */
  private static List<Class<?>> commands(String... arguments) {
    var named =
        COMMANDS.stream()
            .filter(type -> type != CommandLine.HelpCommand.class)
            .filter(type -> arguments.length > 0 && nameOf(type).equals(arguments[0]))
            .toList();
    return named.isEmpty() ? COMMANDS : named;
  }

  private static String nameOf(Class<?> command) {
    return command.getAnnotation(Command.class).name();
  }

  @Override
  public void run() {
    spec.commandLine().usage(spec.commandLine().getErr());
    throw new CommandLine.ParameterException(spec.commandLine(), "expected a command");
  }

  /** Prints a mistake in the command line. The whole help would push it off the screen. */
  private static int explainUsage(CommandLine.ParameterException mistake, String[] arguments) {
    var command = mistake.getCommandLine();
    var err = command.getErr();
    var spec = command.getCommandSpec();
    if (!spec.subcommands().isEmpty()
        && arguments.length > 0
        && spec.name().equals(arguments[arguments.length - 1])) {
      // The name of a group alone asks for its commands.
      command.usage(err);
    }
    err.println(Failures.describe(mistake));
    CommandLine.UnmatchedArgumentException.printSuggestions(mistake, err);
    err.println("See '" + spec.qualifiedName() + " --help'.");
    err.flush();
    return spec.exitCodeOnInvalidInput();
  }

  /** Prints the message of a failure; only a bug gets a stack trace. */
  private static int explain(
      Exception failure, CommandLine command, CommandLine.ParseResult parsed) {
    var err = Terminal.guarded(command.getErr());
    if (failure instanceof RuntimeException) {
      failure.printStackTrace(err);
      err.flush();
      return CommandLine.ExitCode.SOFTWARE;
    }
    boolean isServer = command.getCommandSpec().userObject() instanceof ServerCommand;
    err.println("ninebark: " + message(failure, isServer));
    err.flush();
    // After this exit code, systemd does not start the server again and again.
    return failure instanceof NotAdmittedException
        ? CommandLine.ExitCode.USAGE
        : CommandLine.ExitCode.SOFTWARE;
  }

  /** Describes a failure, with advice if a file's permissions are the reason. */
  private static String message(Exception failure, boolean isServer) {
    return switch (failure) {
      // With sudo, a server would leave files that its own user cannot read.
      case AccessDeniedException denied when isServer ->
          (Files.exists(Path.of(denied.getFile()))
                  ? "%1$s: the user %2$s may not use it; run: sudo chown %2$s: %1$s"
                  : "%1$s: the user %2$s may not create it; give its folder to this user")
              .formatted(denied.getFile(), System.getProperty("user.name"));
      case AccessDeniedException denied ->
          denied.getFile()
              + ": this user may not use it; run the command with sudo, or as the user that owns"
              + " it";

      default -> Failures.describe(failure);
    };
  }
}
