package ninebark.deploy.setup.minio;

import com.google.re2j.Pattern;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import ninebark.deploy.setup.config.ConfigFile;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.deploy.setup.credentials.RootCredentials;
import ninebark.deploy.setup.credentials.RootKey;
import ninebark.gateway.protocol.request.HostName;
import ninebark.storagenode.failure.ConfigException;
import ninebark.storagenode.text.Texts;

/**
 * The variables with which MinIO is configured, translated for one start of the server. No message
 * contains the value of a variable that may be secret.
 *
 * @param environment all environment variables, with the root account's keys as {@link
 *     RootCredentials} expects them
 * @param options options of the command line
 * @param folders folders as on the command line
 * @param settings values of configuration keys, by their path
 * @param warnings one sentence for each variable that has no effect, or only a part of its effect
 */
public record MinioVariables(
    Map<String, String> environment,
    List<String> options,
    List<String> folders,
    Map<String, Object> settings,
    List<String> warnings) {
  private static final String SOURCE = "environment variables of MinIO";
  private static final String PREFIX = "MINIO_";
  private static final String CONFIG_FILE = "MINIO_CONFIG_ENV_FILE";
  private static final String OPTIONS = "MINIO_OPTS";
  private static final String KMS_KEY = "MINIO_KMS_SECRET_KEY";
  private static final String BUCKETS = "MINIO_DEFAULT_BUCKETS";
  private static final String STORAGE_CLASS = "MINIO_STORAGE_CLASS_";
  private static final String WEBHOOK = "MINIO_NOTIFY_WEBHOOK_";
  private static final Path SECRETS = Path.of("/run/secrets");
  private static final String ON = "on|true|1|yes|enabled?";
  private static final String OFF = "off|false|0|no|disabled?";

  private static final String WITHOUT_PATH = "https?://[^/]+/?";
  private static final Pattern SERVER_URL = Pattern.compile("https?://([^/@]+)(?:/.*)?");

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

    /** Some values ask for what the server does anyway; all others have the other effect. */
    record Holds(Pattern values, String reason, Effect otherwise) implements Effect {}

    /** Has no effect, which endangers nothing. The server starts with a warning. */
    record Ignored(String instead) implements Effect {}

    /** Promises a protection that would be missing. The server does not start. */
    record Refused(String instead) implements Effect {}
  }

  /**
   * One row of the table.
   *
   * @param names names; a final {@code *} stands for any letters
   */
  private record Row(List<String> names, Effect effect) {
    boolean matches(String variable) {
      return names.stream()
          .anyMatch(name ->
              name.endsWith("*")
                  ? variable.startsWith(name.substring(0, name.length() - 1))
                  : variable.equals(name));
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
          sets("listen", port -> "0.0.0.0:" + port, "MINIO_API_PORT_NUMBER"),
          sets("admin", port -> "0.0.0.0:" + port, "MINIO_CONSOLE_PORT_NUMBER"),
          sets(
              "gateway.limits.region",
              region -> region,
              "MINIO_REGION",
              "MINIO_SITE_REGION",
              "MINIO_REGION_NAME"),
          sets("gateway.base-domains", MinioVariables::list, "MINIO_DOMAIN"),
          used("its host is added to `gateway.base-domains`", "MINIO_SERVER_URL"),
          parity("STANDARD", "MINIO_STORAGE_CLASS_STANDARD"),
          parity("REDUCED_REDUNDANCY", "MINIO_STORAGE_CLASS_RRS"),
          sets(
              "classes.STANDARD.compression",
              text -> Pattern.matches("(?i)" + ON, text) ? "zstd" : null,
              "MINIO_COMPRESSION_ENABLE",
              "MINIO_COMPRESS"),
          sets(
              "gateway.minio-compatibility.cors-origins",
              MinioVariables::list,
              "MINIO_API_CORS_ALLOW_ORIGIN"),
          sets(
              "gateway.minio-compatibility.public-metrics",
              type -> type.equalsIgnoreCase("public"),
              "MINIO_PROMETHEUS_AUTH_TYPE"),
          used(
              "buckets to create; with `:public` or `:download`, their objects can be read without keys",
              BUCKETS),
          used(
              "[web servers for notifications](#notifications)",
              WEBHOOK + "ENABLE*",
              WEBHOOK + "ENDPOINT*",
              WEBHOOK + "AUTH_TOKEN*"),
          used(
              "becomes the [root key](../guides/ENCRYPTION.md) of a new store, which is then not stored on its disks",
              KMS_KEY,
              KMS_KEY + "_FILE"),
          used(
              "`off`: the admin address, which has the console, listens on 127.0.0.1 only",
              "MINIO_BROWSER"),
          used("`https`: the server does not start without a certificate", "MINIO_SCHEME"),
          used("for trials, drives may be folders of the system disk", "MINIO_CI_CD"),
          holds(
              ON,
              "all data is encrypted, also if it is compressed",
              new Effect.Ignored("all data is encrypted"),
              "MINIO_KMS_AUTO_ENCRYPTION",
              "MINIO_COMPRESSION_ALLOW_ENCRYPTION"),
          holds(
              WITHOUT_PATH,
              "the console answers under every name",
              new Effect.Ignored(
                  "set gateway.path-prefixes.console instead, and let the proxy forward that path unchanged"),
              "MINIO_BROWSER_REDIRECT_URL"),
          holds(
              OFF,
              "updates are packages",
              new Effect.Ignored("updates are packages, see [installation](../start/INSTALL.md)"),
              "MINIO_UPDATE"),
          holds(
              ON,
              "the root account has access",
              new Effect.Refused("the root account always has access"),
              "MINIO_API_ROOT_ACCESS"),
          holds(
              OFF,
              "objects can be deleted",
              new Effect.Refused("create buckets with Object Lock"),
              "MINIO_WORM"),
          holds(
              OFF,
              "this is one server",
              new Effect.Refused("set up a [cluster](../operations/CLUSTER.md)"),
              "MINIO_DISTRIBUTED_MODE_ENABLED"),
          refused(
              "for a key service, see [encryption](../guides/ENCRYPTION.md)",
              "MINIO_KMS_*",
              "MINIO_SSE_*"),
          refused(
              "set `gateway: {ldap: ...}`, see [users](../guides/USERS.md)",
              "MINIO_IDENTITY_LDAP_*"),
          refused(
              "set `gateway: {openid: ...}`, see [console](../start/CONSOLE.md)",
              "MINIO_IDENTITY_OPENID_*"),
          refused(
              "logins and access are decided by IAM, see [users](../guides/USERS.md)",
              "MINIO_IDENTITY_*",
              "MINIO_POLICY_PLUGIN_*",
              "MINIO_POLICY_OPA_*",
              "MINIO_IAM_*"),
          refused(
              "set `audit: {webhook: ...}`, see [audit](../operations/AUDIT.md)", "MINIO_AUDIT_*"),
          ignored(
              "Grafana shows the figures, see [metrics](../operations/METRICS.md)",
              "MINIO_PROMETHEUS_*"),
          ignored(
              "the log goes to standard error; for JSON, set `log-format: json`", "MINIO_LOGGER_*"),
          ignored(
              "set `gateway: {destinations: ...}`, see [events](../guides/EVENTS.md)",
              "MINIO_NOTIFY_*"),
          ignored("set `gateway: {http: {max-connections: ...}}`", "MINIO_API_REQUESTS_*"),
          ignored("see the keys of `scrub` and `repair`", "MINIO_SCANNER_*", "MINIO_HEAL_*"),
          ignored("see the keys of `lifecycle`", "MINIO_ILM_*"),
          ignored("the server has no such setting", "MINIO_*"));

  private static Row used(String meaning, String... names) {
    return new Row(List.of(names), new Effect.Used(meaning));
  }

  private static Row sets(String key, Function<String, Object> value, String... names) {
    return new Row(List.of(names), new Effect.Sets(key, value));
  }

  private static Row holds(String values, String reason, Effect otherwise, String... names) {
    return new Row(
        List.of(names),
        new Effect.Holds(Pattern.compile(values, Pattern.CASE_INSENSITIVE), reason, otherwise));
  }

  private static Row ignored(String instead, String... names) {
    return new Row(List.of(names), new Effect.Ignored(instead));
  }

  private static Row refused(String instead, String... names) {
    return new Row(List.of(names), new Effect.Refused(instead));
  }

  private static List<String> list(String text) {
    return Stream.of(Pattern.compile("[,;\\s]+").split(text))
        .filter(item -> !item.isEmpty())
        .toList();
  }

  /** Returns an address as the configuration expects it. */
  public static String address(String text) {
    return text.startsWith(":") ? "0.0.0.0" + text : text;
  }

  /**
   * Returns the row of a variable whose value, such as {@code EC:2}, is a number of parity shards.
   */
  private static Row parity(String storageClass, String name) {
    return sets(
        "durability.parity." + storageClass,
        text -> Pattern.compile("^EC:").matcher(text).replaceFirst(""),
        name);
  }

  /**
   * Translates the variables. An empty one counts as missing, as for MinIO.
   *
   * @throws ConfigException with all variables that promise a protection which would be missing
   */
  public static MinioVariables read(Map<String, String> environment) throws ConfigException {
    var all = new HashMap<>(environment);
    addFile(all);
    var settings = new LinkedHashMap<String, Object>();
    var problems = new ArrayList<String>();
    var warnings = new ArrayList<String>();
    for (var variable : new TreeMap<>(all).entrySet()) {
      var name = variable.getKey();
      var value = variable.getValue().strip();
      if (!name.startsWith(PREFIX)
          || value.isEmpty()
          || KUBERNETES.matcher(name + "=" + value).matches()) {
        continue;
      }
      switch (effect(name, value)) {
        case Effect.Used _, Effect.Holds _ -> {}
        case Effect.Sets(var key, var translation) -> settings.put(key, translation.apply(value));
        case Effect.Ignored(var instead) -> {
          if (!isSwitchedOff(name, all)) {
            warnings.add(name + ": has no effect here: " + plain(instead));
          }
        }
        case Effect.Refused(var instead) -> {
          if (!isSwitchedOff(name, all)) {
            problems.add(name + ": has no effect here, remove it: " + plain(instead));
          }
        }
      }
    }
    if (!problems.isEmpty()) {
      throw new ConfigException(SOURCE, problems);
    }
    addKeys(all);
    addRootKey(all);
    addBuckets(all.getOrDefault(BUCKETS, ""), settings, warnings);
    addWebhooks(all, settings);
    var folders =
        FOLDERS.stream().map(name -> words(all.get(name))).filter(words -> !words.isEmpty());
    return new MinioVariables(
        Map.copyOf(all),
        words(all.get(OPTIONS)),
        folders.findFirst().orElse(List.of()),
        settings,
        List.copyOf(warnings));
  }

  /** Returns the configuration with the parities of the environment, and ignores all else in it. */
  public static NinebarkConfig withParities(NinebarkConfig config, Map<String, String> environment)
      throws ConfigException {
    var parities = new HashMap<>(environment);
    parities.keySet().removeIf(name -> !name.startsWith(STORAGE_CLASS));
    return ConfigFile.override(config, read(parities).settings, SOURCE);
  }

  private static List<String> words(String text) {
    return text == null || text.isBlank()
        ? List.of()
        : List.of(Pattern.compile("\\s+").split(text.strip()));
  }

  private static Effect effect(String name, String value) {
    if (name.startsWith(STORAGE_CLASS) && value.equals("EC:0")) {
      return new Effect.Ignored("all data has parity, even on a single drive");
    }
    var effect = ROWS.stream().filter(each -> each.matches(name)).findFirst().orElseThrow().effect;
    return effect instanceof Effect.Holds(var values, _, var otherwise)
            && !values.matcher(value).matches()
        ? otherwise
        : effect;
  }

  /**
   * Returns true if a variable belongs to a part of MinIO that is switched off, and so is not
   * missed. {@code PART_ENABLE_NAME=off} switches off all variables {@code PART_..._NAME}.
   */
  private static boolean isSwitchedOff(String name, Map<String, String> all) {
    return all.entrySet().stream()
        .filter(other -> Pattern.matches("(?i)" + OFF, other.getValue().strip()))
        .map(other -> Pattern.compile("_ENABLE").split(other.getKey(), 2))
        .anyMatch(parts ->
            parts.length == 2
                && parts[0].startsWith(PREFIX)
                && name.startsWith(parts[0] + "_")
                && name.endsWith(parts[1])
                && (!name.contains("_ENABLE") || name.equals(String.join("_ENABLE", parts))));
  }

  /** Returns a text of the table without its Markdown. */
  private static String plain(String text) {
    return Pattern.compile("\\[[^]]*]\\(\\.\\./([^)]*)\\)")
        .matcher(text.replace("`", ""))
        .replaceAll("deploy/docs/$1");
  }

  /** Declares the buckets of Bitnami's variable, such as {@code logs,media:public}. */
  private static void addBuckets(String text, Map<String, Object> settings, List<String> warnings) {
    var buckets = new TreeMap<String, Object>();
    for (var item : list(text)) {
      var parts = item.split(":", 2);
      var policy = parts.length == 2 ? parts[1] : "none";
      boolean isReadable = policy.equals("public") || policy.equals("download");
      buckets.put(parts[0], isReadable ? Map.of("public-read", true) : Map.of());
      if (!Pattern.matches("none|private|download", policy)) {
        warnings.add(
            ("%s: clients without keys can %s the bucket %s. To give them more rights, run: mc"
                    + " anonymous set %s")
                .formatted(
                    BUCKETS, isReadable ? "only read objects of" : "not use", parts[0], policy));
      }
    }
    if (!buckets.isEmpty()) {
      settings.put("declare.buckets", buckets);
    }
  }

  /** Declares the enabled web servers under their names, so that their ARNs stay the same. */
  private static void addWebhooks(Map<String, String> all, Map<String, Object> settings) {
    var destinations = new TreeMap<String, Object>();
    all.forEach((name, value) -> {
      if (name.startsWith(WEBHOOK + "ENABLE") && Pattern.matches("(?i)" + ON, value.strip())) {
        var suffix = name.substring((WEBHOOK + "ENABLE").length());
        var url = all.getOrDefault(WEBHOOK + "ENDPOINT" + suffix, "").strip();
        var token = all.getOrDefault(WEBHOOK + "AUTH_TOKEN" + suffix, "").strip();
        destinations.put(
            suffix.isEmpty() ? "_" : suffix.substring(1),
            token.isEmpty()
                ? Map.of("url", url)
                : Map.of(
                    "url",
                    url,
                    "secret",
                    Texts.withoutPrefix("Bearer ", token),
                    "properties",
                    Map.of("authorization", "bearer")));
      }
    });
    if (!destinations.isEmpty()) {
      settings.put("gateway.destinations", destinations);
    }
  }

  /** Uses MinIO's static key, {@code NAME:BASE64}, as the root key, if none is set. */
  private static void addRootKey(Map<String, String> all) throws ConfigException {
    var text = valueOrFile(KMS_KEY, all);
    if (text.isEmpty() || !all.getOrDefault(RootKey.VARIABLE, "").isEmpty()) {
      return;
    }
    if (!Pattern.matches("[^:]*:[A-Za-z0-9+/]{43}=?", text)) {
      throw new ConfigException(
          SOURCE, List.of(KMS_KEY + ": expected a name, a colon, and 32 bytes in base64"));
    }
    var key = Base64.getDecoder().decode(text.substring(text.indexOf(':') + 1));
    all.put(RootKey.VARIABLE, HexFormat.of().formatHex(key));
  }

  /** Returns the content of the file that {@code NAME_FILE} names, or else the variable itself. */
  private static String valueOrFile(String name, Map<String, String> all) throws ConfigException {
    var file = all.getOrDefault(name + "_FILE", "");
    return file.isEmpty()
        ? all.getOrDefault(name, "")
        : readFile(name + "_FILE", secretFile(file)).strip();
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
      boolean isQuoted = value.length() > 1 && Pattern.matches("(?s)\".*\"|'.*'", value);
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
        var value = valueOrFile(name, all);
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
    var changed = ConfigFile.override(config, settings, SOURCE);
    var kmsKey = valueOrFile(KMS_KEY, environment);
    if (kmsKey.indexOf(':') > 0) {
      var name = kmsKey.substring(0, kmsKey.indexOf(':'));
      changed =
          ConfigFile.override(
              changed, Map.of("gateway.minio-compatibility.kms-key-name", name), SOURCE);
    }
    var url = SERVER_URL.matcher(environment.getOrDefault("MINIO_SERVER_URL", "").strip());
    if (!url.matches()
        || HostName.of(url.group(1), changed.gateway().baseDomains()) instanceof HostName.OfStore) {
      return changed;
    }
    var domains = Stream.concat(changed.gateway().baseDomains().stream(), Stream.of(url.group(1)));
    return ConfigFile.override(changed, Map.of("gateway.base-domains", domains.toList()), SOURCE);
  }

  /** Returns true if other machines must not reach the console. */
  public boolean hidesConsole() {
    return Pattern.matches("(?i)" + OFF, environment.getOrDefault("MINIO_BROWSER", "").strip());
  }

  /** Refuses a complete configuration that lacks a protection which the variables ask for. */
  public void check(NinebarkConfig config) throws ConfigException {
    if (environment.getOrDefault("MINIO_SCHEME", "").strip().equalsIgnoreCase("https")
        && config.tls().isEmpty()) {
      throw new ConfigException(
          SOURCE,
          List.of(
              "MINIO_SCHEME: found https, but no certificate; name its folder with --certs-dir"));
    }
    var keyFile = config.data().resolve(RootKey.FILE);
    if (!valueOrFile(KMS_KEY, environment).isEmpty() && Files.exists(keyFile)) {
      throw new ConfigException(
          SOURCE,
          List.of(
              KMS_KEY
                  + ": this store was created without it, and is encrypted with the key in "
                  + keyFile
                  + "; remove the variable, or start on an empty volume"));
    }
  }

  /** Returns the table of all variables for the user page. */
  static String table() {
    return ROWS.stream()
        .map(row ->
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
      case Effect.Holds(var values, var reason, var otherwise) -> {
        var accepted =
            switch (values.pattern()) {
              case ON -> "`on`";
              case OFF -> "`off`";
              default -> "without a path";
            };
        yield accepted + ": " + reason + "; otherwise " + describe(otherwise);
      }
      case Effect.Ignored(var instead) -> "a warning: " + instead;
      case Effect.Refused(var instead) -> "refused: " + instead;
    };
  }
}
