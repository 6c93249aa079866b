package ninebark.deploy.status;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.Reports;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.background.Worker;

/**
 * Keeps the gateways of a cluster from reporting OK while one of them warns of something that only
 * it knows: a fault of its own machine, or the state of the background work that it does. While
 * such a warning lasts, that gateway writes its kind into a row of the index, which the others
 * read.
 *
 * <p>Threads: one of its own; the findings are safe to read from any.
 */
public final class GatewayWarnings implements Worker.Owner, AutoCloseable {
  /** A warning is shared after a minute, so that the repair of a few shards writes no row. */
  static final int ROUNDS_UNTIL_SHARED = 12;

  /**
   * The warnings that come from the memory or the files of one process. {@code GatewayWarningsTest}
   * fails for a new warning until it is listed either here or there.
   */
  static final Set<FindingText> OF_ONE_PROCESS =
      Set.of(
          FindingText.AUDIT_COPY_FAILS,
          FindingText.AUDIT_FAILS,
          FindingText.CERTIFICATE_EXPIRED,
          FindingText.CERTIFICATE_EXPIRES,
          FindingText.DATA_FOLDER_UNUSABLE,
          FindingText.DELIVERY_REFUSED,
          FindingText.INDEX_DAMAGED,
          FindingText.INDEX_MIRRORS_MISSING,
          FindingText.KEY_SERVICE_FAILS,
          FindingText.MEMORY_SHORT,
          FindingText.NOTIFICATIONS_FAIL,
          FindingText.OTHER_HISTORY_KEPT,
          FindingText.OTHER_STORE_KEPT,
          FindingText.REENCODING_FAILS,
          FindingText.ROOT_KEY_NOT_SAVED,
          FindingText.SCRUB_LATE,
          FindingText.SCRUB_TOO_SLOW,
          FindingText.SHARDS_MISSING,
          FindingText.WORKER_BEHIND_CLIENTS,
          FindingText.WORKER_FAILS,
          FindingText.WORKER_LATE);

  private static final Set<String> KINDS = names(OF_ONE_PROCESS);
  private static final Set<String> KINDS_OF_TENANTS =
      names(OF_ONE_PROCESS.stream().filter(one -> one.cause() == Finding.Cause.TENANT).toList());

  private static final Duration INTERVAL = Duration.ofSeconds(5);
  private static final String ROWS = "status/warnings/";
  private static final int FEATURE_LEVEL = 5;

  private final Index index;
  private final String self;
  private final Supplier<Set<String>> gateways;
  private final Supplier<List<Finding>> findings;
  private final BackgroundLoop loop =
      new BackgroundLoop("warnings of gateways", Cost.CONSTANT, INTERVAL, this::run);

  /** The rounds for which each warning of this gateway has lasted, by its kind. */
  private final Map<String, Integer> roundCounts = new TreeMap<>();

  private volatile List<Finding> ofOthers = List.of();

  /**
   * @param gateways returns the names of the present members with a gateway
   * @param findings returns the recent findings of this gateway
   */
  public GatewayWarnings(
      Index index, String self, Supplier<Set<String>> gateways, Supplier<List<Finding>> findings) {
    this.index = index;
    this.self = self;
    this.gateways = gateways;
    this.findings = findings;
  }

  private static Set<String> names(Collection<FindingText> kinds) {
    return kinds.stream().map(FindingText::name).collect(Collectors.toUnmodifiableSet());
  }

  public void start() {
    loop.start(index.activity());
  }

  Duration run() throws IOException {
    var stored = new TreeMap<String, String>();
    for (var row : index.query(new Query.ListReports(ROWS))) {
      stored.put(row.name().substring(ROWS.length()), row.text());
    }
    var own =
        findings.get().stream()
            .map(Finding::kind)
            .filter(KINDS::contains)
            .collect(Collectors.toSet());
    ofOthers = ofOthers(stored, own);

    roundCounts.keySet().retainAll(own);
    own.forEach(
        kind -> roundCounts.merge(kind, 1, (count, _) -> Math.min(count + 1, ROUNDS_UNTIL_SHARED)));
    var lasting =
        roundCounts.keySet().stream()
            .filter(kind -> roundCounts.get(kind) == ROUNDS_UNTIL_SHARED)
            .toList();
    var text = String.join(" ", lasting);
    if (!text.equals(stored.getOrDefault(self, ""))
        && index.query(new Query.ReadFeatureLevel()) >= FEATURE_LEVEL) {
      Reports.save(index, ROWS + self, text);
    }
    // An idle store would otherwise need twelve hours to count the rounds.
    return lasting.size() < own.size() ? loop.dueIn(INTERVAL) : INTERVAL;
  }

  /**
   * Leaves out the kinds that this gateway has too, because a certificate that all gateways share
   * would otherwise be reported once for each. A kind of a later release counts as a fault.
   */
  private List<Finding> ofOthers(Map<String, String> stored, Set<String> own) {
    var found = new ArrayList<Finding>();
    stored.forEach((name, text) -> {
      var kinds = new ArrayList<>(List.of(text.split(" ", -1)));
      kinds.removeAll(own);
      if (!kinds.isEmpty() && !name.equals(self) && gateways.get().contains(name)) {
        var kind =
            KINDS_OF_TENANTS.containsAll(kinds)
                ? FindingText.GATEWAY_WARNS_OF_CLIENTS
                : FindingText.GATEWAY_WARNS;
        found.add(kind.with(name, name));
      }
    });
    return List.copyOf(found);
  }

  /** Returns a finding for each other gateway that has had such a warning for a minute. */
  public List<Finding> findings() {
    return ofOthers;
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
