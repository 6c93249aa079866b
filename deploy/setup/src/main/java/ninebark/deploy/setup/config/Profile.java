package ninebark.deploy.setup.config;

import java.util.List;
import java.util.Map;
import ninebark.storagenode.failure.ConfigException;

/**
 * The defaults of a server, which depend on where it runs. A configuration file, variables and
 * options override them. Each image selects its profile with the variable {@code NINEBARK_PROFILE}.
 */
public enum Profile {
  /** A server on a machine, which only that machine reaches until it is configured. */
  MACHINE(Map.of()),

  /** A server in a container. Its engine decides which ports other machines reach. */
  CONTAINER(Map.of("listen", "0.0.0.0:9000", "admin", "0.0.0.0:9001")),

  /**
   * A container with the defaults of MinIO. Besides these keys, it uses MinIO's well-known root
   * keys if it is given none, and turns the empty folders of its volume into buckets.
   */
  MINIO(
      Map.of(
          "listen",
          "0.0.0.0:9000",
          "admin",
          "0.0.0.0:9001",
          "gateway.base-domains",
          List.of(),
          "gateway.minio-compatibility.bucket-defaults",
          true,
          "gateway.minio-compatibility.drop-leading-slashes",
          true,
          "gateway.minio-compatibility.lenient-requests",
          true,
          "gateway.minio-compatibility.cors-origins",
          List.of("*")));

  public static final String VARIABLE = "NINEBARK_PROFILE";

  @SuppressWarnings("ImmutableEnumChecker") // The maps and their values are immutable.
  private final Map<String, Object> settings;

  Profile(Map<String, Object> settings) {
    this.settings = settings;
  }

  /**
   * Returns the profile that the environment selects.
   *
   * @throws ConfigException if its name is unknown
   */
  public static Profile of(Map<String, String> environment) throws ConfigException {
    var name = environment.getOrDefault(VARIABLE, "");
    return switch (name) {
      case "" -> MACHINE;
      case "container" -> CONTAINER;
      case "minio" -> MINIO;
      default ->
          throw new ConfigException(
              VARIABLE, List.of("found '" + name + "', expected container, minio or nothing"));
    };
  }

  public NinebarkConfig defaults() throws ConfigException {
    return settings.isEmpty()
        ? NinebarkConfig.DEFAULT
        : ConfigFile.override(NinebarkConfig.DEFAULT, settings, VARIABLE);
  }
}
