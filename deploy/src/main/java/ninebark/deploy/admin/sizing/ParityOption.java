package ninebark.deploy.admin.sizing;

import java.util.Map;
import java.util.Optional;
import ninebark.deploy.setup.config.ConfigFile;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.storagenode.failure.ConfigException;
import picocli.CommandLine.Option;

/** The option by which an owner trades nines for space. It sets {@code durability.parity}. */
public final class ParityOption {
  @Option(
      names = "--parity",
      paramLabel = "COUNT",
      description =
          "Number of drives that may fail: 2 is like RAIDZ2 or MinIO's EC:2. 'ninebark plan' shows the space and the nines of each choice. A store remembers its parity, and changes it only by 'ninebark disk codes' (default: the cheapest code with eleven nines).")
  private Optional<Integer> parity = Optional.empty();

  /** Returns the configuration with this option, if it was given. */
  public NinebarkConfig applyTo(NinebarkConfig config) throws ConfigException {
    return parity.isEmpty()
        ? config
        : ConfigFile.override(
            config, Map.of("durability.parity.STANDARD", parity.get()), "--parity");
  }
}
