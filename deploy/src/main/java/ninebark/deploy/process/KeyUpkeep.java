package ninebark.deploy.process;

import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import ninebark.deploy.membership.Machine;
import ninebark.deploy.status.KeyStatus;
import ninebark.deploy.status.ShareReport;
import ninebark.gateway.access.identities.Identities;
import ninebark.gateway.services.admin.AdminJson;
import ninebark.metadata.AllBuckets;
import ninebark.metadata.BucketId;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.Report;
import ninebark.metadata.Reports;
import ninebark.metadata.snapshot.SnapshotNames;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.background.Worker;
import ninebark.storagenode.text.Phrase;
import ninebark.storagenode.trust.ProcessRole;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps this machine's {@link SecretFiles} repaired, and collects what {@code status} says about
 * the keys. Each member publishes its report in the index when the report changes. The index also
 * remembers that the root key was copied, because one copy serves all machines.
 *
 * <p>Threads: one of its own; any thread reads the results.
 */
final class KeyUpkeep implements Worker.Owner, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(KeyUpkeep.class);
  private static final Duration INTERVAL = Duration.ofSeconds(1);

  /** The search for data reads the rows of all buckets. */
  private static final int ROUNDS_PER_SEARCH = 60;

  /** The time in which the owner of a new store can copy the root key without a warning. */
  private static final Duration SETUP_TIME = Duration.ofHours(1);

  private static final String ROWS = "keys/";
  private static final String SHARES = ROWS + "shares/";

  /** The row with the number of versions that the root key had when it was last copied. */
  private static final String COPIED = ROWS + "copied";

  private final StoreData data;
  private final Identities identities;
  private final AllBuckets buckets;
  private final InstantSource clock;
  private final BackgroundLoop loop;
  private volatile Map<String, ShareReport> published = Map.of();

  private volatile int copiedVersionCount;
  private volatile boolean isBackupDue;
  private long roundCount;

  KeyUpkeep(StoreData data, Identities identities, AllBuckets buckets, InstantSource clock) {
    this.data = data;
    this.identities = identities;
    this.buckets = buckets;
    this.clock = clock;
    loop = new BackgroundLoop("shares of the keys", Cost.CONSTANT, INTERVAL, this::run);
  }

  void start() {
    loop.start(data.index.activity());
  }

  private Duration run() {
    data.secrets().ifPresent(SecretFiles::repairIfDue);
    try {
      data.placePendingHold();
      var rows =
          data.index.query(new Query.ListReports(ROWS)).stream()
              .collect(Collectors.toMap(Report::name, Report::text));
      if (data.member().isPresent()) {
        exchangeReports(rows);
      }
      followBackup(rows);
    } catch (IOException offline) {
      // The last results stay, and 'status' reports the index.
      LOG.debug("the state of the keys cannot be read from the index", offline);
    }
    return INTERVAL;
  }

  private void exchangeReports(Map<String, String> rows) throws IOException {
    var reports = new HashMap<String, ShareReport>();
    for (var name : members()) {
      Optional.ofNullable(rows.get(SHARES + name))
          .ifPresent(text -> reports.put(name, AdminJson.read(text, ShareReport.class)));
    }
    published = reports;
    var own = data.secrets().map(SecretFiles::report);
    if (own.isPresent() && !own.get().equals(reports.get(ownName()))) {
      publish(data.index, ownName(), own.get());
    }
    if (reports.values().stream().anyMatch(other -> other.keyVersionCount() > versionCount())) {
      // An idle member would otherwise learn of a rotation only with its next request.
      var _ = identities.refresh();
    }
  }

  /** Writes the report of a member into the index, unless it is there already. */
  static void publish(Index index, String name, ShareReport report) throws IOException {
    Reports.update(
        index,
        rows -> {
          if (!rows.get(SHARES + name)
              .map(text -> AdminJson.read(text, ShareReport.class))
              .equals(Optional.of(report))) {
            rows.put(SHARES + name, AdminJson.write(report));
          }
        });
  }

  private void followBackup(Map<String, String> rows) throws IOException {
    copiedVersionCount = Integer.parseInt(rows.getOrDefault(COPIED, "0"));
    int count = versionCount();
    if (copiedVersionCount < count && !data.rootKey.isInEnvironment() && data.isRootKeySaved()) {
      Reports.update(
          data.index,
          reports -> {
            if (Integer.parseInt(reports.get(COPIED).orElse("0")) < count) {
              reports.put(COPIED, Integer.toString(count));
            }
          });
    }
    if (!hasBackup() && (roundCount++ % ROUNDS_PER_SEARCH == 0 || data.index.activity().isIdle())) {
      isBackupDue = holdsDataAfterSetup();
    }
  }

  private boolean holdsDataAfterSetup() throws IOException {
    // Buckets are listed by age, and one of the first two is not that of the index snapshots.
    if (data.index.query(new Query.ListAllBuckets(new BucketId(0), 2)).stream()
        .filter(bucket -> !bucket.name().equals(SnapshotNames.BUCKET))
        .anyMatch(bucket -> bucket.created().plus(SETUP_TIME).isBefore(clock.instant()))) {
      for (var owner : buckets.owners()) {
        if (data.index.query(new Query.MeasureAccount(owner)).use().objects() > 0) {
          return true;
        }
      }
    }
    return false;
  }

  private List<String> members() {
    return data.member().stream()
        .flatMap(own -> own.machines().members(ProcessRole.STORAGE).stream())
        .filter(Machine::holdsKeys)
        .map(Machine::name)
        .toList();
  }

  /** Returns a report for each machine with the root key; none if the key has a backup. */
  List<ShareReport> holdersWithoutBackup() {
    if (hasBackup()) {
      return List.of();
    }
    var reports = status(Optional.empty(), List.of()).shares();
    // A gateway without disks has no report, and only the file in its data folder.
    return data.member()
        .map(own -> own.machines().members().stream().filter(Machine::holdsKeys).map(Machine::name))
        .orElseGet(() -> Stream.of(ownName()))
        .map(name -> reports.getOrDefault(name, ShareReport.NONE))
        .toList();
  }

  private String ownName() {
    return data.member().map(own -> own.self().name()).orElse(ShareReport.SINGLE_SERVER);
  }

  private int versionCount() {
    return data.rootKeys.versions().size();
  }

  private boolean hasBackup() {
    return copiedVersionCount >= versionCount() || data.isRootKeySaved();
  }

  /** Returns the state of the keys, with the parts that other workers know. */
  KeyStatus status(Optional<String> serviceFault, List<Phrase> deletions) {
    var reports = new HashMap<>(published);
    members().forEach(name -> reports.putIfAbsent(name, ShareReport.NONE));
    data.secrets().ifPresent(own -> reports.put(ownName(), own.report()));
    return new KeyStatus(
        hasBackup(),
        data.rootKeys.save(),
        serviceFault,
        deletions,
        isBackupDue,
        versionCount(),
        reports);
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
