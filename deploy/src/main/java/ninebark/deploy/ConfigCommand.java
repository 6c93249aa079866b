package ninebark.deploy;

import ninebark.deploy.setup.config.ConfigFile;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Prints a configuration file with all defaults, to be saved and changed. */
@Command(
    name = "config",
    description = "Print a configuration file with the keys of a server and their defaults.")
final class ConfigCommand implements Runnable {
  @Spec private CommandSpec spec;

  @Option(
      names = "--all",
      description = "Print also all storage classes and the keys for a cluster of processes.")
  private boolean all;

  @Override
  public void run() {
    var out = spec.commandLine().getOut();
    out.print(all ? ConfigFile.reference() : ConfigFile.essentials());
    out.flush();
  }
}
