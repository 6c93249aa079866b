package ninebark.deploy.status;

import com.google.re2j.Pattern;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.gateway.services.admin.AdminJson;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.Reports;
import ninebark.metadata.raft.Features;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.background.Worker;
import ninebark.storagenode.units.Amounts;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Compares the settings that all gateways must share. Any of them may come to direct the background
 * work, so a difference would change the behaviour of the store with each change of the leader.
 * Each gateway keeps its values in a row of the index, where they also count while it is offline.
 *
 * <p>Threads: one of its own; the findings are safe to read from any.
 */
public final class SharedSettings implements Worker.Owner, AutoCloseable {
  private static final String ROWS = "settings/";
  private static final int FEATURE_LEVEL = 5;
  private static final Duration INTERVAL = Duration.ofSeconds(5);
  private static final int SHOWN_KEYS = 3;
  private static final Pattern WORD_END = Pattern.compile("([a-z])([A-Z])");
  private static final Pattern DURATION = Pattern.compile("PT[\\d.HMS]+");
  private static final JsonMapper JSON = JsonMapper.builder().build();

  private final Index index;
  private final String self;
  private final Supplier<Set<String>> gateways;
  private final Values own;
  private final BackgroundLoop loop =
      new BackgroundLoop("comparison of settings", Cost.CONSTANT, INTERVAL, this::run);
  private volatile Map<String, Values> byGateway = Map.of();

  /**
   * @param featureLevel of the gateway's release. Other releases have other keys and defaults
   * @param values by their keys in the configuration
   */
  record Values(int featureLevel, Map<String, String> values) {}

  /**
   * @param gateways returns the names of the present members with a gateway
   */
  public SharedSettings(
      Index index, String self, Supplier<Set<String>> gateways, NinebarkConfig config) {
    this.index = index;
    this.self = self;
    this.gateways = gateways;
    var sections =
        Map.<String, Object>of(
            "classes", config.classes(),
            "cluster.partition-limits", config.cluster().partitionLimits(),
            "device-classes", config.deviceClasses(),
            "durability", config.durability(),
            "garbage-collection", config.garbageCollection(),
            "lifecycle", config.lifecycle(),
            "rebalance", config.rebalance(),
            "repair", config.repair(),
            "scrub", config.scrub(),
            "tiering", config.tiering());
    var values = new TreeMap<String, String>();
    sections.forEach(
        (key, section) -> flatten(key, JSON.readTree(AdminJson.write(section)), values));
    own = new Values(Features.LEVEL, values);
  }

  private static void flatten(String key, JsonNode node, Map<String, String> values) {
    if (!node.isObject()) {
      values.put(key, node.isString() ? node.asString() : node.toString());
      return;
    }
    for (var field : node.properties()) {
      var name = WORD_END.matcher(field.getKey()).replaceAll("$1-$2");
      if (!name.equals("internal")) {
        flatten(
            key + "." + (name.equals(field.getKey()) ? name : name.toLowerCase(Locale.ROOT)),
            field.getValue(),
            values);
      }
    }
  }

  public void start() {
    loop.start(index.activity());
  }

  Duration run() throws IOException {
    var stored = new HashMap<String, Values>();
    for (var row : index.query(new Query.ListReports(ROWS))) {
      stored.put(row.name().substring(ROWS.length()), AdminJson.read(row.text(), Values.class));
    }
    if (!own.equals(stored.put(self, own))
        && index.query(new Query.ReadFeatureLevel()) >= FEATURE_LEVEL) {
      Reports.save(index, ROWS + self, AdminJson.write(own));
    }
    byGateway = stored;
    return INTERVAL;
  }

  /** Returns a warning if the gateways differ. */
  public List<Finding> findings() {
    var compared = new TreeMap<>(byGateway);
    compared.keySet().retainAll(gateways.get());
    compared.values().removeIf(one -> one.featureLevel != own.featureLevel);
    var differences =
        compared.values().stream()
            .flatMap(one -> one.values.keySet().stream())
            .distinct()
            .sorted()
            .flatMap(key -> difference(key, compared).stream())
            .toList();
    return differences.isEmpty()
        ? List.of()
        : List.of(
            FindingText.SETTINGS_DIFFER.with(
                Amounts.count(differences.size(), "setting"),
                differences.stream().limit(SHOWN_KEYS).collect(Collectors.joining("; "))));
  }

  private static Optional<String> difference(String key, Map<String, Values> compared) {
    var byValue =
        compared.keySet().stream()
            .collect(
                Collectors.groupingBy(
                    name -> compared.get(name).values.getOrDefault(key, "not set"),
                    LinkedHashMap::new,
                    Collectors.toList()));
    return Optional.of(byValue)
        .filter(all -> all.size() > 1)
        .map(all ->
            all.entrySet().stream()
                .map(one -> shown(one.getKey()) + " on " + Roster.list(one.getValue()))
                .collect(Collectors.joining(", but ", key + " is ", "")));
  }

  private static String shown(String value) {
    return DURATION.matcher(value).matches() ? Amounts.span(Duration.parse(value)) : value;
  }

  @Override
  public List<Worker> workers() {
    return List.of(loop);
  }

  @Override
  public void close() {
    loop.close();
  }
}
