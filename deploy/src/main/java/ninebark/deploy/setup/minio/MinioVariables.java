package ninebark.deploy.setup.minio;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import ninebark.deploy.setup.config.ConfigException;
import ninebark.deploy.setup.config.ConfigFile;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.deploy.setup.credentials.RootCredentials;

/**
 * The variables with which MinIO is configured, translated for one start of the server. No message
 * contains the value of a variable that may be secret.
 *
 * @param environment all environment variables, with the root account's keys as {@link
 *     RootCredentials} expects them
 * @param options options of the command line
 * @param folders folders as on the command line
 * @param settings values of configuration keys, by their path
 */
public record MinioVariables(
    Map<String, String> environment,
    List<String> options,
    List<String> folders,
    Map<String, Object> settings) {
  private static final String SOURCE = "environment variables of MinIO";
  private static final String PREFIX = "MINIO_";
  private static final String CONFIG_FILE = "MINIO_CONFIG_ENV_FILE";
  private static final String OPTIONS = "MINIO_OPTS";
  private static final Path SECRETS = Path.of("/run/secrets");
  private static final String ON = "on|true|1|yes|enabled?";
  private static final String OFF = "off|false|0|no|disabled?";

  private static final String WITHOUT_PATH = "https?://[^/]+/?";

  /** Variables that name the folders, the strongest first. */
  private static final List<String> FOLDERS =
      List.of("MINIO_ARGS", "MINIO_VOLUMES", "MINIO_ENDPOINTS");

  /** Names of the root account's keys, the strongest first, by the variable that is read. */
  private static final Map<String, List<String>> KEYS =
      Map.of(
          RootCredentials.MINIO_ACCESS_VARIABLE, List.of("MINIO_ROOT_USER", "MINIO_ACCESS_KEY"),
          RootCredentials.MINIO_SECRET_VARIABLE,
              List.of("MINIO_ROOT_PASSWORD", "MINIO_SECRET_KEY"));

  /** Variables that Kubernetes sets in all containers beside a service named {@code minio}. */
  private static final Pattern KUBERNETES =
      Pattern.compile(
          "MINIO_(?:\\w+_)?(?:SERVICE_HOST=.*|SERVICE_PORT(?:_\\w+)?=\\d+"
              + "|PORT(?:_\\d+_(?:TCP|UDP|SCTP))?=\\w+://.*"
              + "|PORT_\\d+_(?:TCP|UDP|SCTP)_(?:PROTO|PORT|ADDR)=.*)");

  /** The effect of a variable. */
  private sealed interface Effect {
    /** Read by {@link #read}. */
    record Used(String meaning) implements Effect {}

    /** Sets a key of the configuration. */
    record Sets(String key, Function<String, Object> value) implements Effect {}

    /** Some values ask for what the server does anyway; all others are refused. */
    record Holds(Pattern values, String reason, String instead) implements Effect {}

    record Refused(String instead) implements Effect {}
  }

  /**
   * One row of the table.
   *
   * @param names names; {@code *} stands for any letters
   */
  private record Row(List<String> names, Effect effect) {
    boolean matches(String variable) {
      return names.stream().anyMatch(name -> variable.matches(name.replace("*", "\\w*")));
    }
  }

  /** All variables. The first row that matches counts. */
  private static final List<Row> ROWS =
      List.of(
          used("keys of the root account", "MINIO_ROOT_USER", "MINIO_ROOT_PASSWORD"),
          used("the same, with their old names", "MINIO_ACCESS_KEY", "MINIO_SECRET_KEY"),
          used(
              "files with these keys, also by their name in `/run/secrets`",
              "MINIO_ROOT_USER_FILE",
              "MINIO_ROOT_PASSWORD_FILE",
              "MINIO_ACCESS_KEY_FILE",
              "MINIO_SECRET_KEY_FILE"),
          used("file with more of these variables", CONFIG_FILE),
          used("folders, if the command line has none", FOLDERS.toArray(String[]::new)),
          used("options of the command line", OPTIONS),
          sets("listen", MinioVariables::address, "MINIO_ADDRESS"),
          sets("admin", MinioVariables::address, "MINIO_CONSOLE_ADDRESS"),
          sets(
              "gateway.limits.region",
              region -> region,
              "MINIO_REGION",
              "MINIO_SITE_REGION",
              "MINIO_REGION_NAME"),
          sets("gateway.base-domains", names -> List.of(names.split(",")), "MINIO_DOMAIN"),
          sets(
              "classes.STANDARD.survives-disks-count",
              MinioVariables::parity,
              "MINIO_STORAGE_CLASS_STANDARD"),
          sets(
              "classes.REDUCED_REDUNDANCY.survives-disks-count",
              MinioVariables::parity,
              "MINIO_STORAGE_CLASS_RRS"),
          sets(
              "classes.STANDARD.compression",
              text -> text.matches("(?i)" + ON) ? "zstd" : null,
              "MINIO_COMPRESSION_ENABLE",
              "MINIO_COMPRESS"),
          holds(
              ON,
              "all data is encrypted, also if it is compressed",
              "all data is encrypted",
              "MINIO_KMS_AUTO_ENCRYPTION",
              "MINIO_COMPRESSION_ALLOW_ENCRYPTION"),
          refused(
              "all data is encrypted; for a key service, see [encryption](../guides/ENCRYPTION.md)",
              "MINIO_KMS_*"),
          holds(
              ON,
              "the console is on the admin address",
              "with `admin: \"127.0.0.1:9001\"`, other machines do not reach the console",
              "MINIO_BROWSER"),
          holds(
              WITHOUT_PATH,
              "store and console answer under every name",
              "give the console a name of its own, a proxy cannot serve it below a path",
              "MINIO_SERVER_URL",
              "MINIO_BROWSER_REDIRECT_URL"),
          refused(
              "metrics need the token in `metrics.token`, see [metrics](../operations/METRICS.md)",
              "MINIO_PROMETHEUS_AUTH_TYPE"),
          refused(
              "Grafana shows the figures, see [metrics](../operations/METRICS.md)",
              "MINIO_PROMETHEUS_*"),
          refused(
              "set `gateway: {ldap: ...}`, see [users](../guides/USERS.md)",
              "MINIO_IDENTITY_LDAP_*"),
          refused(
              "set `gateway: {openid: ...}`, see [console](../start/CONSOLE.md)",
              "MINIO_IDENTITY_OPENID_*"),
          refused(
              "set `audit: {webhook: ...}`, see [audit](../operations/AUDIT.md)", "MINIO_AUDIT_*"),
          refused(
              "the log goes to standard error; for JSON, set `log-format: json`", "MINIO_LOGGER_*"),
          refused(
              "set `gateway: {destinations: ...}`, see [events](../guides/EVENTS.md)",
              "MINIO_NOTIFY_*"),
          holds(
              ON,
              "the root account has access",
              "the root account always has access",
              "MINIO_API_ROOT_ACCESS"),
          refused("run `aws s3api put-bucket-cors` for each bucket", "MINIO_API_CORS_ALLOW_ORIGIN"),
          refused("set `gateway: {http: {max-connections: ...}}`", "MINIO_API_REQUESTS_*"),
          refused("see the keys of `gateway`", "MINIO_API_*"),
          refused("see the keys of `scrub` and `repair`", "MINIO_SCANNER_*", "MINIO_HEAL_*"),
          refused("see the keys of `lifecycle`", "MINIO_ILM_*"),
          holds(
              OFF,
              "updates are packages",
              "updates are packages, see [installation](../start/INSTALL.md)",
              "MINIO_UPDATE"),
          holds(".*", "for trials, drives may be folders of the system disk", "", "MINIO_CI_CD"),
          refused(
              "set `NINEBARK_BUCKETS`, see [declarations](../guides/DECLARE.md)",
              "MINIO_DEFAULT_BUCKETS"),
          refused("there is no such setting", "MINIO_*"));

  private static Row used(String meaning, String... names) {
    return new Row(List.of(names), new Effect.Used(meaning));
  }

  private static Row sets(String key, Function<String, Object> value, String... names) {
    return new Row(List.of(names), new Effect.Sets(key, value));
  }

  private static Row holds(String values, String reason, String instead, String... names) {
    return new Row(
        List.of(names),
        new Effect.Holds(Pattern.compile(values, Pattern.CASE_INSENSITIVE), reason, instead));
  }

  private static Row refused(String instead, String... names) {
    return new Row(List.of(names), new Effect.Refused(instead));
  }

  /** Returns an address as the configuration expects it. */
  public static String address(String text) {
    return text.startsWith(":") ? "0.0.0.0" + text : text;
  }

  /** Returns the number of parity shards of {@code EC:2}, which is that of disks that may fail. */
  private static String parity(String text) {
    return text.startsWith("EC:") ? text.substring(3) : text;
  }

  /**
   * Translates the variables. An empty one counts as missing, as for MinIO.
   *
   * @throws ConfigException with all variables that have no effect here
   */
  public static MinioVariables read(Map<String, String> environment) throws ConfigException {
    var all = new HashMap<>(environment);
    addFile(all);
    var settings = new LinkedHashMap<String, Object>();
    var problems = new ArrayList<String>();
    for (var variable : new TreeMap<>(all).entrySet()) {
      var name = variable.getKey();
      var value = variable.getValue().strip();
      if (name.startsWith(PREFIX)
          && !value.isEmpty()
          && !KUBERNETES.matcher(name + "=" + value).matches()) {
        apply(name, value, settings).ifPresent(problems::add);
      }
    }
    if (!problems.isEmpty()) {
      throw new ConfigException(SOURCE, problems);
    }
    addKeys(all);
    var folders =
        FOLDERS.stream().map(name -> words(all.get(name))).filter(words -> !words.isEmpty());
    return new MinioVariables(
        Map.copyOf(all), words(all.get(OPTIONS)), folders.findFirst().orElse(List.of()), settings);
  }

  private static List<String> words(String text) {
    return text == null || text.isBlank() ? List.of() : List.of(text.strip().split("\\s+"));
  }

  /** Applies a variable, or returns the reason why it cannot have an effect. */
  private static Optional<String> apply(String name, String value, Map<String, Object> settings) {
    var row = ROWS.stream().filter(each -> each.matches(name)).findFirst().orElseThrow();
    return switch (row.effect) {
      case Effect.Used _ -> Optional.empty();
      case Effect.Sets(var key, var translation) -> {
        settings.put(key, translation.apply(value));
        yield Optional.empty();
      }
      case Effect.Holds(var values, _, _) when values.matcher(value).matches() -> Optional.empty();
      case Effect.Holds(_, _, var instead) -> Optional.of(refusal(name, instead));
      // A part of MinIO that is switched off is not missed.
      case Effect.Refused _ when name.contains("_ENABLE") && value.matches("(?i)" + OFF) ->
          Optional.empty();
      case Effect.Refused(var instead) -> Optional.of(refusal(name, instead));
    };
  }

  private static String refusal(String name, String instead) {
    var text =
        instead.replace("`", "").replaceAll("\\[[^]]*]\\(\\.\\./([^)]*)\\)", "deploy/docs/$1");
    return name + ": has no effect here, remove it: " + text;
  }

  private static Map<String, String> parse(String variable, Path file) throws ConfigException {
    var variables = new HashMap<String, String>();
    for (var line : readFile(variable, file).lines().map(String::strip).toList()) {
      if (line.isEmpty() || line.startsWith("#")) {
        continue;
      }
      var text = line.startsWith("export ") ? line.substring(7).strip() : line;
      int equals = text.indexOf('=');
      if (equals < 1) {
        throw new ConfigException(file.toString(), List.of("expected lines NAME=value"));
      }
      var value = text.substring(equals + 1).strip();
      boolean isQuoted = value.length() > 1 && value.matches("(?s)\".*\"|'.*'");
      variables.put(
          text.substring(0, equals).strip(),
          isQuoted ? value.substring(1, value.length() - 1) : value);
    }
    return variables;
  }

  /** Returns a file that may be named without its folder, as secrets of containers are. */
  private static Path secretFile(String name) {
    var secret = SECRETS.resolve(name);
    return Files.isRegularFile(secret) ? secret : Path.of(name);
  }

  private static String readFile(String variable, Path file) throws ConfigException {
    try {
      return Files.readString(file, StandardCharsets.UTF_8);
    } catch (IOException unreadable) {
      throw new ConfigException(
          SOURCE, List.of(variable + ": cannot read " + file + ", expected a readable file"));
    }
  }

  /** Adds the variables of the configured file, which count more than the environment. */
  private static void addFile(Map<String, String> all) throws ConfigException {
    var file = all.getOrDefault(CONFIG_FILE, "");
    if (!file.isEmpty()) {
      all.putAll(parse(CONFIG_FILE, secretFile(file)));
    }
  }

  /** Gives the root account's keys the names that {@link RootCredentials} reads. */
  private static void addKeys(Map<String, String> all) throws ConfigException {
    for (var names : KEYS.entrySet()) {
      for (var name : names.getValue()) {
        var file = all.getOrDefault(name + "_FILE", "");
        var value =
            file.isEmpty()
                ? all.getOrDefault(name, "")
                : readFile(name + "_FILE", secretFile(file)).strip();
        if (!value.isEmpty()) {
          all.put(names.getKey(), value);
          break;
        }
      }
    }
  }

  /** Returns the name of the variable with the folders; empty if there is none. */
  public String folderVariable() {
    return FOLDERS.stream()
        .filter(name -> !words(environment.get(name)).isEmpty())
        .findFirst()
        .orElse("");
  }

  /** Returns a configuration with the values that the variables set. */
  public NinebarkConfig configure(NinebarkConfig config) throws ConfigException {
    return ConfigFile.override(config, settings, SOURCE);
  }

  /** Returns the table of all variables for the user page. */
  static String table() {
    return ROWS.stream()
        .map(
            row ->
                "| %s | %s |\n"
                    .formatted(
                        row.names.stream()
                            .map(name -> "`" + name + "`")
                            .collect(Collectors.joining(", ")),
                        describe(row.effect)))
        .collect(Collectors.joining("", "| variable | here |\n|---|---|\n", ""));
  }

  private static String describe(Effect effect) {
    return switch (effect) {
      case Effect.Used(var meaning) -> meaning;
      case Effect.Sets(var key, _) -> "sets `" + key + "`";
      case Effect.Holds(var values, var reason, var instead) -> {
        var accepted =
            switch (values.pattern()) {
              case ON -> "`on`";
              case OFF -> "`off`";
              case WITHOUT_PATH -> "without a path";
              default -> "accepted";
            };
        yield accepted
            + ": "
            + reason
            + (instead.isEmpty() ? "" : "; otherwise refused: " + instead);
      }
      case Effect.Refused(var instead) -> "refused: " + instead;
    };
  }
}
