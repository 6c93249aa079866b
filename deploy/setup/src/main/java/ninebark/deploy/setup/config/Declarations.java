package ninebark.deploy.setup.config;

import com.google.re2j.Pattern;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import ninebark.storagenode.failure.ConfigException;
import ninebark.storagenode.failure.Failures;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.JsonNodeFactory;

/** Completes the section {@code declare} from environment variables and files with secrets. */
public final class Declarations {
  /** Names of buckets, separated by commas. */
  private static final String BUCKETS = "NINEBARK_BUCKETS";

  /** The content of the section, in YAML. */
  private static final String DECLARE = "NINEBARK_DECLARE";

  private Declarations() {}

  /** Returns a configuration with all declarations, in which each user has its secret key. */
  public static NinebarkConfig complete(NinebarkConfig config, Map<String, String> environment)
      throws ConfigException {
    var buckets = JsonNodeFactory.instance.objectNode();
    for (var name : Pattern.compile("[,\\s]+").split(environment.getOrDefault(BUCKETS, ""), -1)) {
      if (!name.isEmpty()) {
        buckets.withObjectProperty("buckets").putObject(name);
      }
    }
    var all =
        add(
            add(config, buckets, BUCKETS),
            ConfigFile.tree(environment.getOrDefault(DECLARE, ""), DECLARE),
            DECLARE);
    for (var user : all.declare().users().entrySet()) {
      var file = user.getValue().secretKeyFile();
      if (file.isPresent()) {
        all = add(all, readSecret(user.getKey(), file.get()), file.get().toString());
      }
    }
    return all;
  }

  /** Returns the environment without the variables that declare buckets and users. */
  public static Map<String, String> without(Map<String, String> environment) {
    var rest = new HashMap<>(environment);
    rest.remove(BUCKETS);
    rest.remove(DECLARE);
    return rest;
  }

  private static JsonNode readSecret(String user, Path file) throws ConfigException {
    try {
      var section = JsonNodeFactory.instance.objectNode();
      section
          .putObject("users")
          .putObject(user)
          .put("secret-key", Files.readString(file).strip())
          .putNull("secret-key-file");
      return section;
    } catch (IOException unreadable) {
      throw new ConfigException(
          "declare.users." + user, List.of("secret-key-file: " + Failures.describe(unreadable)));
    }
  }

  private static NinebarkConfig add(NinebarkConfig config, JsonNode section, String source)
      throws ConfigException {
    return section.isMissingNode()
        ? config
        : ConfigFile.override(config, Map.of("declare", section), source);
  }
}
