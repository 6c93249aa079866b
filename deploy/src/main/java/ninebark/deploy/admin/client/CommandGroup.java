package ninebark.deploy.admin.client;

import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** A command that only has subcommands, which are methods of its class. */
public abstract class CommandGroup implements Runnable {
  @Spec private CommandSpec spec;

  @Override
  public final void run() {
    throw invalid("expected one of " + String.join(", ", spec.subcommands().keySet()));
  }

  /** Returns an error that is printed with the help of the subcommand that was called. */
  protected final CommandLine.ParameterException invalid(String message) {
    var called = spec.commandLine().getParseResult();
    while (called.hasSubcommand()) {
      called = called.subcommand();
    }
    return new CommandLine.ParameterException(called.commandSpec().commandLine(), message);
  }

  protected final void print(String text) {
    var out = spec.commandLine().getOut();
    out.print(text);
    out.flush();
  }

  /** Prints a line of progress to standard error. */
  protected final void report(String line) {
    var err = spec.commandLine().getErr();
    err.println(line);
    err.flush();
  }
}
