package ninebark.deploy.setup.config;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import ninebark.storagenode.failure.ConfigException;
import tools.jackson.core.JacksonException;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.dataformat.yaml.YAMLMapper;

/** The configuration file {@code ninebark.yaml}. Keys that it leaves out keep their defaults. */
public final class ConfigFile {
  /** Configuration of the service that the packages install. */
  private static final Path SERVICE = Path.of("/etc/ninebark/ninebark.yaml");

  private static final YAMLMapper YAML =
      YAMLMapper.builder().enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION).build();

  /** The line of the shipped file after which the rarely needed sections follow. */
  private static final String MORE = "# ---- Shown by 'ninebark config --all' only ----";

  private ConfigFile() {}

  /** Reads a file; the exception has all its problems. */
  public static NinebarkConfig read(Path file) throws IOException, ConfigException {
    return read(file, NinebarkConfig.DEFAULT);
  }

  /** Reads a file whose missing keys get these defaults. */
  public static NinebarkConfig read(Path file, NinebarkConfig defaults)
      throws IOException, ConfigException {
    return parse(
        new String(Files.readAllBytes(file), StandardCharsets.UTF_8), file.toString(), defaults);
  }

  /**
   * Returns the configuration of a server on this machine that need not run.
   *
   * @param file empty for that of the installed service; without one, the defaults
   * @param folder the data folder; empty for the configured one
   */
  public static NinebarkConfig ofServer(Optional<Path> file, Optional<Path> folder)
      throws IOException, ConfigException {
    var path = file.or(() -> Optional.of(SERVICE).filter(Files::exists));
    var config = path.isPresent() ? read(path.get()) : NinebarkConfig.DEFAULT;
    return config.at(folder, List.of(), Optional.empty(), Optional.empty(), List.of());
  }

  static NinebarkConfig parse(String text, String source) throws ConfigException {
    return parse(text, source, NinebarkConfig.DEFAULT);
  }

  private static NinebarkConfig parse(String text, String source, NinebarkConfig defaults)
      throws ConfigException {
    var tree = tree(text, source);
    if (tree.isMissingNode() || tree.isNull()) {
      return defaults;
    }
    var reader = new ConfigReader();
    var former = FormerClusterKeys.extract(tree);
    var config = reader.read(tree, defaults, "");
    if (!reader.problems().isEmpty()) {
      throw new ConfigException(source, reader.problems());
    }
    return config.withCluster(config.cluster().with(former));
  }

  /**
   * Returns a configuration with other values.
   *
   * @param values texts, lists of texts, or null, by the path of their key, such as {@code
   *     gateway.limits.region}
   * @param source of the values, for the exception
   */
  public static NinebarkConfig override(
      NinebarkConfig config, Map<String, Object> values, String source) throws ConfigException {
    var tree = YAML.createObjectNode();
    values.forEach((path, value) -> {
      var keys = path.split("\\.");
      var parent = tree;
      for (var key : List.of(keys).subList(0, keys.length - 1)) {
        parent = parent.withObjectProperty(key);
      }
      parent.set(keys[keys.length - 1], YAML.<JsonNode>valueToTree(value));
    });
    var reader = new ConfigReader();
    var changed = reader.read(tree, config, "");
    if (!reader.problems().isEmpty()) {
      throw new ConfigException(source, reader.problems());
    }
    return changed;
  }

  static JsonNode tree(String text, String source) throws ConfigException {
    try {
      return YAML.readTree(text);
    } catch (JacksonException notYaml) {
      // Documents that exceed a limit of the parser have no place.
      var where =
          Optional.ofNullable(notYaml.getLocation())
              .map(place -> "line " + place.getLineNr() + ": ")
              .orElse("");
      throw new ConfigException(
          source, List.of(where + "expected YAML: " + withoutQuotes(notYaml.getOriginalMessage())));
    }
  }

  /** Removes the indented lines of a parser's message. They quote the text, which has secrets. */
  private static String withoutQuotes(String message) {
    return message
        .lines()
        .filter(line -> !line.isBlank() && !line.startsWith(" "))
        .collect(Collectors.joining(", "));
  }

  public static String essentials() {
    return reference().substring(0, reference().indexOf(MORE));
  }

  /** Returns the file with all storage classes and all keys of a cluster. */
  public static String reference() {
    try (InputStream in = ConfigFile.class.getResourceAsStream("/ninebark.yaml")) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException brokenJar) {
      throw new UncheckedIOException(brokenJar);
    }
  }
}
