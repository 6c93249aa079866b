package ninebark.deploy;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import ninebark.deploy.setup.config.ConfigFile;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.storagenode.failure.ConfigException;
import picocli.CommandLine.Option;

/**
 * The options by which a command finds the configuration and the data folder of a server on this
 * machine. They also work while the server is stopped.
 */
final class ServerOptions {
  @Option(
      names = "--config",
      paramLabel = "FILE",
      description =
          "Configuration file of the server (default: /etc/ninebark/ninebark.yaml, if there is"
              + "  one).")
  private Optional<Path> file = Optional.empty();

  @Option(
      names = "--data",
      paramLabel = "DIR",
      description = "Data folder of the server (default: as in the configuration).")
  private Optional<Path> folder = Optional.empty();

  NinebarkConfig config() throws IOException, ConfigException {
    return ConfigFile.ofServer(file, folder);
  }

  /** Returns false if the user has given neither option. */
  boolean isPresent() {
    return file.isPresent() || folder.isPresent();
  }
}
