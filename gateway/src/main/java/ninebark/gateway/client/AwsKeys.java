package ninebark.gateway.client;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Finds access keys where the AWS CLI has them: in the environment, then in the files of profiles.
 *
 * @see <a href="https://docs.aws.amazon.com/cli/latest/userguide/cli-configure-files.html">Files of
 *     profiles</a>
 */
public final class AwsKeys {
  private static final String DEFAULT_PROFILE = "default";

  /** The variable with the id of an access key. */
  public static final String ID = "AWS_ACCESS_KEY_ID";

  private static final String SECRET = "AWS_SECRET_ACCESS_KEY";

  private AwsKeys() {}

  /**
   * Finds the access key of a client.
   *
   * @param profile the profile to use, whatever the environment says
   * @throws IOException if a requested profile has no access key
   */
  public static Optional<ClientKey> find(Map<String, String> environment, Optional<String> profile)
      throws IOException {
    var id = environment.get(ID);
    var secret = environment.get(SECRET);
    if (profile.isEmpty() && id != null && secret != null) {
      return Optional.of(
          new ClientKey(id, secret, Optional.ofNullable(environment.get("AWS_SESSION_TOKEN"))));
    }
    var requested = profile.or(() -> Optional.ofNullable(environment.get("AWS_PROFILE")));
    var name = requested.orElse(DEFAULT_PROFILE);
    var folder = Path.of(environment.getOrDefault("HOME", "."), ".aws");
    var settings = new HashMap<String, String>();
    // Keys in the second file replace those in the first.
    readSection(
        file(environment, "AWS_CONFIG_FILE", folder.resolve("config")),
        name.equals(DEFAULT_PROFILE) ? name : "profile " + name,
        settings);
    readSection(
        file(environment, "AWS_SHARED_CREDENTIALS_FILE", folder.resolve("credentials")),
        name,
        settings);
    if (settings.containsKey("aws_access_key_id")
        && settings.containsKey("aws_secret_access_key")) {
      return Optional.of(
          new ClientKey(
              settings.get("aws_access_key_id"),
              settings.get("aws_secret_access_key"),
              Optional.ofNullable(settings.get("aws_session_token"))));
    }
    if (requested.isPresent()) {
      throw new IOException(
          "profile '"
              + name
              + "': found no aws_access_key_id and aws_secret_access_key in the files of "
              + folder);
    }
    return Optional.empty();
  }

  /**
   * Finds the access key of a client of another store.
   *
   * @param store names the store in the error
   * @param option names the option with the profile
   * @throws IOException if there is no access key
   */
  public static ClientKey require(
      Map<String, String> environment, Optional<String> profile, String store, String option)
      throws IOException {
    return find(environment, profile)
        .orElseThrow(() ->
            new IOException(
                "found no access key of %s; set %s and %s, or name a profile with %s"
                    .formatted(store, ID, SECRET, option)));
  }

  private static Path file(Map<String, String> environment, String variable, Path standard) {
    return Optional.ofNullable(environment.get(variable)).map(Path::of).orElse(standard);
  }

  private static void readSection(Path file, String section, Map<String, String> settings)
      throws IOException {
    if (!Files.isReadable(file)) {
      return;
    }
    boolean isInSection = false;
    for (var line : Files.readAllLines(file)) {
      var text = line.strip();
      int equals = text.indexOf('=');
      if (text.startsWith("[") && text.endsWith("]")) {
        isInSection = text.substring(1, text.length() - 1).strip().equals(section);
      } else if (isInSection && equals > 0 && !text.startsWith("#")) {
        settings.put(text.substring(0, equals).strip(), text.substring(equals + 1).strip());
      }
    }
  }
}
