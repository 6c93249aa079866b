package ninebark.deploy;

import java.util.List;
import java.util.Map;
import picocli.CommandLine;

/** Gives the tests of other packages the commands of this package, which are not public. */
public final class TopCommands {
  private TopCommands() {}

  /** Runs a command line in this process, and returns its exit code. */
  public static int run(String... arguments) {
    return Main.run(arguments);
  }

  public static CommandLine line(List<Class<?>> commands) {
    return Main.line(commands);
  }

  public static Object backup(Map<String, String> environment) {
    return new BackupCommand(environment);
  }

  public static Object index() {
    return new IndexCommand();
  }

  public static Object recover() {
    return new RecoverCommand();
  }

  public static Object recover(Map<String, String> environment) {
    return new RecoverCommand(environment);
  }

  public static Object restore(Map<String, String> environment) {
    return new RestoreCommand(environment);
  }

  public static Object rootKey() {
    return new RootKeyCommand();
  }
}
