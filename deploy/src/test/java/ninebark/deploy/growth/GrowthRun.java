package ninebark.deploy.growth;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.RecordComponent;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import ninebark.deploy.growth.Measurement.Situation;
import ninebark.deploy.process.Store;
import ninebark.deploy.process.StoreParts;
import ninebark.deploy.setup.config.ConfigFile;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.deploy.setup.plan.DataFolder;
import ninebark.erasure.Scheme;
import ninebark.erasure.ShardSet;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.http.message.QueryParameters;
import ninebark.gateway.services.admin.AdminEndpoint;
import ninebark.metadata.Command;
import ninebark.metadata.fixture.ComputedRows;
import ninebark.metadata.lifecycle.DayLength;
import ninebark.metadata.raft.IndexLimits;
import ninebark.metadata.raft.replica.ReplicaMode;
import ninebark.metadata.recovery.IndexRecovery;
import ninebark.storagenode.DamageListener;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.Disks;
import ninebark.storagenode.Extent;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.background.Worker;
import ninebark.storagenode.fixture.ComputedDisks;
import ninebark.storagenode.fixture.Waiting;
import ninebark.storagenode.fixture.Work;
import ninebark.storagenode.shard.RocksMemory;
import ninebark.storagenode.shard.ShardStore;
import ninebark.storagenode.stripe.ComputedStripes;

/**
 * Runs a real single server of one size, with an aged index and with computed shards on aged disks,
 * and counts the cost of everything that it does, one thing at a time. {@link CountingLoader} must
 * load this class.
 *
 * <p>The run finds workers and admin endpoints by itself, so a new loop or endpoint is measured
 * without a change here. Only a worker that needs a certain situation must get it here.
 */
public final class GrowthRun implements Callable<Findings> {
  private static final String BUCKET = "aged";
  private static final Duration TIMEOUT = Duration.ofMinutes(5);

  /**
   * The id of the store is the seed of its placement. With so few objects, the placement decides
   * how many bytes a drive reads between them, so a random id would make the counts random.
   */
  private static final UUID CLUSTER = new UUID(0, 1);

  /** Stripes, and so the shards of packs, have a 64th of their real size. */
  private static final int STRIPE_BYTES = 64 << 10;

  /** As many fill a pack as objects of 1 MiB do at the real size. */
  static final int OBJECT_BYTES = 17_000;

  private static final int BLOBS_PER_PACK = 18;

  /** The objects that wait for re-encoding, and the shards that are lost, at every size. */
  static final int UNPACKED_OBJECTS = BLOBS_PER_PACK;

  static final int REPAIRED_SHARDS = 8;

  /** The amounts of the smallest store. */
  private static final int PACKS = 12;

  private static final int INLINE_OBJECTS = 40;
  private static final int CONTAINERS = 100;

  /**
   * Gives each disk tens of gigabytes of free space. Otherwise the disks would be nearly full
   * whenever the machine's drive is, and compaction would replace the packs that are measured.
   */
  private static final double SMALLEST_FILL = 0.00001;

  /** An idle round reads fewer rows, and a pass has fewer such rounds in a row. */
  private static final int IDLE_ROWS = 30;

  private static final int IDLE_ROUNDS = 10;

  /** Longer than a day and than the grace of garbage. */
  static final Duration TIME_BETWEEN_CHANGES = Duration.ofMinutes(55);

  static final String SETTINGS =
      """
      listen: 127.0.0.1:0
      admin: 127.0.0.1:0
      topology: {az-count: 8, disks-per-az-count: 1}
      disk: {reserve-bytes: 1 MiB}
      snapshots: {interval: 1 s}
      scrub: {start-delay: 0 s, max-bytes-per-second: 100 GiB}
      lifecycle: {day-length: 50 min, transition-bytes-per-second: 100 GiB, busy-share-percent: 100}
      """;

  /** A rule that makes lifecycle examine all objects, none of which is due. */
  private static final String RULES =
      """
      <LifecycleConfiguration><Rule><ID>old</ID><Status>Enabled</Status><Filter/>
      <Expiration><Days>100000</Days></Expiration></Rule></LifecycleConfiguration>\
      """;

  /** The threads that run beside the turns, and count only where they are the subject. */
  static final Predicate<String> UNSCHEDULED =
      Pattern.compile("disk.*keeper|scrub.*|repair.*|index-mirror.*").asMatchPredicate();

  /** The admin endpoint that records a profile for as long as its caller asks. */
  static final String DIAGNOSE = "/diagnose";

  private final Path folder;
  private final int size;
  private final List<Measurement> measurements = new ArrayList<>();
  private final Set<String> measuredWorkers = new HashSet<>();
  private final Set<String> declared = new TreeSet<>();

  private ComputedStripes stripes;
  private Disks realDisks;
  private Optional<ComputedDisks> disks = Optional.empty();
  private StoreParts store;
  private int changeCount;

  interface Action {
    void run() throws Exception;
  }

  /**
   * @param size the factor by which the store is larger than the smallest
   */
  public GrowthRun(Path folder, int size) {
    this.folder = folder;
    this.size = size;
  }

  @Override
  public Findings call() throws Exception {
    var config = config();
    advanceToNoon(config.lifecycle().day());
    DataFolder.openForRecovery(config.data(), CLUSTER).close();
    Probes.replaceDisks(opened -> opened);
    start(config);
    try {
      request("PUT", "", "", "");
      request("PUT", "", "lifecycle", RULES);
    } finally {
      stop();
    }
    // So few blobs are deleted that compaction rewrites no pack, however full the disks look.
    var data =
        new ComputedStripes.Size(
            OBJECT_BYTES, BLOBS_PER_PACK, 1, (long) PACKS * size, UNPACKED_OBJECTS);
    stripes =
        AgedStore.fill(
            config.data(), config, BUCKET, data, (long) INLINE_OBJECTS * size, CONTAINERS * size);
    Probes.replaceDisks(opened -> {
      realDisks = (Disks) opened;
      disks = Optional.of(new ComputedDisks(stripes, realDisks, SMALLEST_FILL * size));
      return disks.get();
    });
    add(Store.class, "start", count(() -> start(config)));
    try {
      measureFirstPasses();
      measureIdleRounds(config.lifecycle().interval());
      measurePolls();
      measureChanges();
      measureRepair();
      measureVerification();
      measureRecovery();
      var unmeasured = new TreeSet<String>();
      for (var worker : workers()) {
        assertThat(worker.status().failure()).as(worker.name()).isEmpty();
        unmeasured.add(worker.name());
      }
      unmeasured.removeAll(measuredWorkers);
      return new Findings(
          measurements,
          unmeasured,
          declared,
          data.objectCount() + (long) INLINE_OBJECTS * size,
          data.packCount(),
          stripes.stripe(0).shardBytes(),
          unpackedDriveCount(data),
          scheme(stripes.stripe(data.packCount())),
          scheme(stripes.stripe(0)));
    } finally {
      stop();
    }
  }

  /** A day that began during the first passes would let lifecycle make a second one. */
  private static void advanceToNoon(DayLength day) {
    var now = Probes.clock().instant();
    Probes.advanceClock(now.until(day.after(now, 0)).plus(day.length().dividedBy(2)));
  }

  private int unpackedDriveCount(ComputedStripes.Size data) {
    return (int)
        LongStream.range(data.packCount(), data.stripeCount())
            .mapToObj(number -> store.map().get().group(stripes.stripe(number).group()))
            .map(group -> group.orElseThrow().disks().getFirst())
            .distinct()
            .count();
  }

  private Scheme scheme(Extent stripe) {
    return store.map().get().group(stripe.group()).orElseThrow().scheme();
  }

  private NinebarkConfig config() throws Exception {
    var file = Files.createDirectories(folder).resolve("ninebark.yaml");
    Files.writeString(file, "data: \"%s\"\n%s".formatted(folder.resolve("data"), SETTINGS));
    var config = ConfigFile.read(file);
    var sizes = config.stripes().internal();
    sizes = with(with(sizes, "stripeBytes", STRIPE_BYTES), "smallStripeBytes", STRIPE_BYTES / 2);
    // On a busy machine, slow reads would be hedged with reads of parity, which change the counts.
    sizes = with(sizes, "minHedgeDelay", TIMEOUT);
    return with(config, "stripes", with(config.stripes(), "internal", sizes));
  }

  /** Returns a record with another value of one component. */
  @SuppressWarnings("unchecked")
  private static <R extends Record> R with(R original, String name, Object value) throws Exception {
    var components = original.getClass().getRecordComponents();
    var values = new ArrayList<>();
    for (var component : components) {
      values.add(
          component.getName().equals(name) ? value : component.getAccessor().invoke(original));
    }
    var types = Stream.of(components).map(RecordComponent::getType).toArray(Class<?>[]::new);
    return (R) original.getClass().getConstructor(types).newInstance(values.toArray());
  }

  private void start(NinebarkConfig config) throws Exception {
    Turns.reset();
    store =
        new StoreParts(
            Store.start(
                config,
                Map.of(),
                failure -> {
                  throw new AssertionError(failure);
                }));
  }

  private void stop() {
    workers().forEach(worker -> Turns.release(worker.name()));
    store.store().close();
  }

  static List<Worker> workers() {
    return Turns.workers().stream().map(Worker.class::cast).toList();
  }

  static boolean hasPasses(String worker) {
    return workers().stream()
        .anyMatch(each -> each.name().equals(worker) && each.cost() == Cost.PER_PASS);
  }

  /**
   * Lets each worker do what is due after a start. That is a pass for those that have passes. The
   * others catch up with the aged store, as they would have done long ago.
   */
  private void measureFirstPasses() throws Exception {
    var scrubs = store.scrubber().scrub();
    measureWithoutLoop(
        "scrub",
        Situation.PASS,
        () ->
            Waiting.await(TIMEOUT, () -> scrubs.status().disks().stream().allMatch(d -> d.done())));
    measureWithoutLoop(
        "index scrub",
        Situation.PASS,
        () -> Waiting.await(TIMEOUT, () -> scrubs.status().index().pass() > 0));
    var passes = new TreeMap<String, Counts>();
    // Twice, because some workers begin when another has ended.
    for (int sweep = 0; sweep < 2; sweep++) {
      for (var loop : Turns.loops().stream().filter(GrowthRun::hasPasses).toList()) {
        passes.merge(loop, count(() -> runPass(loop)), Counts::plus);
      }
      letSnapshotBeDue();
      // After the passes, so that the first sweep finds only the aged data.
      for (var loop : Turns.loops().stream().filter(each -> !hasPasses(each)).toList()) {
        runUntilIdle(loop);
      }
    }
    passes.forEach((loop, counts) -> add(loop, Situation.PASS, counts));
  }

  /** Runs rounds until several in a row have neither used a disk nor read a page of rows. */
  private void runPass(String loop) throws Exception {
    int count = 0;
    for (int quiet = 0; quiet < IDLE_ROUNDS; ) {
      var round = count(() -> runUntilIdle(loop));
      quiet = round.requests() > 0 || round.rows() > IDLE_ROWS ? 0 : quiet + 1;
      assertThat(++count).as("rounds of the pass of %s", loop).isLessThan(1_000);
    }
  }

  static void runUntilIdle(String loop) throws InterruptedException {
    int count = 0;
    while (Turns.runRound(loop)) {
      assertThat(++count).as("rounds of %s without a pause", loop).isLessThan(10_000);
    }
  }

  /**
   * Lets the interval of the periodic checks pass before each round. Otherwise the speed of the
   * machine would decide which rounds check anything, and which return at once.
   *
   * @param interval at least as long as the interval between snapshots
   */
  private void measureIdleRounds(Duration interval) throws Exception {
    for (var loop : Turns.loops()) {
      Action round =
          () -> {
            Probes.advanceClock(interval);
            runUntilIdle(loop);
          };
      add(loop, Situation.IDLE, median(round));
    }
  }

  private static void letSnapshotBeDue() {
    Probes.advanceClock(Duration.ofSeconds(1));
  }

  private void measurePolls() throws Exception {
    var disk = (ShardStore) realDisks.all().iterator().next();
    add(ShardStore.class, "status", median(disk::status));
    add(ShardStore.class, "maintain", median(disk::maintain));
    add(Class.forName("ninebark.deploy.process.StoreAdmin"), "metrics", median(store::metrics));
    add(Class.forName("ninebark.gateway.RequestPipeline"), "serve", median(this::useObject));
    var parameters =
        "bucket=%s&key=%s&disk=%s".formatted(BUCKET, ComputedRows.key(100).value(), disk.id());
    var request =
        new AdminEndpoint.Request(QueryParameters.parse(parameters, 3).orElseThrow(), "", "");
    for (var entry : new TreeMap<>(store.endpoints()).entrySet()) {
      var endpoint = entry.getValue();
      if (!endpoint.isPost() && !entry.getKey().equals(DIAGNOSE)) {
        boolean isPass = endpoint.cost() == Cost.PER_PASS;
        Action call = () -> call(endpoint, request);
        measurements.add(
            new Measurement(
                "GET " + entry.getKey(),
                Situation.CALL,
                isPass,
                isPass ? count(call) : median(call)));
      }
    }
  }

  static void call(AdminEndpoint endpoint, AdminEndpoint.Request request) throws Exception {
    try {
      assertThat(endpoint.handler().handle(request).status()).isLessThan(500);
    } catch (S3Exception _) {
      // The endpoint explains something that has not happened here, such as a certain request.
    }
  }

  /** Sends the usual requests of a client. */
  private void useObject() throws Exception {
    request("PUT", "/polled", "", "x".repeat(20_000));
    request("GET", "/polled", "", "");
    request("GET", "", "max-keys=10", "");
    request("DELETE", "/polled", "", "");
  }

  private void request(String method, String key, String query, String body) throws Exception {
    assertThat(
            store.client().send(method, "/" + BUCKET + key, query, body.getBytes(UTF_8), TIMEOUT))
        .startsWith("HTTP/1.1 20");
  }

  /** Three times uploads and deletes a few objects, and lets the workers without passes follow. */
  private void measureChanges() throws Exception {
    var loops = Turns.loops().stream().filter(loop -> !hasPasses(loop)).toList();
    var all = new HashMap<String, List<Counts>>();
    for (int repetition = 0; repetition < 3; repetition++) {
      for (int i = 0; i < 3; i++, changeCount++) {
        request("PUT", "/new-" + changeCount, "", "x".repeat(40_000));
        request("DELETE", "/" + ComputedRows.key(changeCount).value(), "", "");
      }
      useObject();
      Probes.advanceClock(TIME_BETWEEN_CHANGES);
      for (var loop : loops) {
        all.computeIfAbsent(loop, _ -> new ArrayList<>()).add(count(() -> runUntilIdle(loop)));
      }
    }
    for (var loop : loops) {
      var counts = all.get(loop);
      add(loop, Situation.CHANGES, Counts.median(counts.get(0), counts.get(1), counts.get(2)));
    }
  }

  /** Lets the store repair one lost shard of each of the oldest packs. */
  private void measureRepair() throws Exception {
    var repair = store.scrubber().repair();
    var lost = new ArrayList<ShardKey>();
    for (int pack = 0; pack < REPAIRED_SHARDS; pack++) {
      lost.add(new ShardKey(stripes.stripe(pack).group(), stripes.id(pack), 0));
    }
    disks.orElseThrow().all().forEach(disk -> lost.forEach(disk::lose));
    measureWithoutLoop(
        "repair",
        Situation.CHANGES,
        () -> {
          lost.forEach(key -> repair.report(key, DamageListener.Finding.MISSING));
          Waiting.await(TIMEOUT, () -> repair.status().repairedShardCount() == lost.size());
        });
  }

  /** Lets the store verify one position of each group, as it does after a disk was away. */
  private void measureVerification() throws Exception {
    var map = store.map().refresh();
    var groups =
        map.groups().stream()
            .map(group -> group.withMissing(group.missing().withUnverified(ShardSet.of(0))))
            .toList();
    var _ = store.index().submit(new Command.PublishClusterMap(map.withGroups(groups)));
    var _ = store.map().refresh();
    var loop = "redundancy verification";
    measurements.removeIf(each -> each.name().equals(loop) && each.situation() == Situation.PASS);
    add(loop, Situation.PASS, count(() -> runPass(loop)));
  }

  /** Recovers a second index from the snapshots and the shards on the disks. */
  private void measureRecovery() throws Exception {
    var map = store.map().get();
    var access =
        new IndexRecovery.DiskAccess() {
          @Override
          public Collection<? extends ShardDisk> disks() {
            return disks.orElseThrow().all();
          }

          @Override
          public List<DiskLocation> locations() {
            return map.disks();
          }
        };
    try (var memory = new RocksMemory(32 << 20)) {
      var recovery =
          new IndexRecovery(
              folder.resolve("recovery"),
              new ReplicaMode.Standalone(),
              map.cluster(),
              access,
              store.cipher(),
              _ -> store.stripes(),
              memory,
              IndexLimits.DEFAULT,
              _ -> {});
      add(
          IndexRecovery.class,
          "recover",
          count(() -> recovery.recover(folder.resolve("recovered"))));
    }
  }

  /** Measures a worker that has threads of its own instead of a {@code BackgroundLoop}. */
  private void measureWithoutLoop(String worker, Situation situation, Action untilDone)
      throws Exception {
    // The test's own thread polls for the end, as often as the machine's speed has it.
    var own = Thread.currentThread().getName();
    var threads = worker.substring(worker.lastIndexOf(' ') + 1);
    Action work =
        () -> {
          Turns.release(worker);
          untilDone.run();
        };
    add(worker, situation, count(name -> name.startsWith(threads) && !name.equals(own), work));
  }

  private void add(String worker, Situation situation, Counts counts) {
    measurements.add(
        new Measurement(
            worker, situation, situation == Situation.PASS && hasPasses(worker), counts));
  }

  /** Adds the measurement of a method, which must declare its cost. */
  private void add(Class<?> type, String method, Counts counts) {
    var name = type.getSimpleName() + "." + method;
    var cost =
        Arrays.stream(type.getDeclaredMethods())
            .filter(each -> each.getName().equals(method))
            .flatMap(each -> Stream.ofNullable(each.getAnnotation(Cost.Declared.class)))
            .findFirst()
            .orElseThrow(() -> new AssertionError(name + " does not declare its cost"))
            .value();
    declared.add(name);
    measurements.add(new Measurement(name, Situation.CALL, cost == Cost.PER_PASS, counts));
  }

  private Counts median(Action action) throws Exception {
    return Counts.median(count(action), count(action), count(action));
  }

  private Counts count(Action action) throws Exception {
    return count(UNSCHEDULED.negate(), action);
  }

  private Counts count(Predicate<String> threads, Action action) throws Exception {
    var rounds = new HashMap<Worker, Long>();
    workers().forEach(worker -> rounds.put(worker, worker.status().roundCount()));
    var before = total(threads);
    action.run();
    var counts = total(threads).minus(before);
    rounds.forEach((worker, count) -> {
      if (worker.status().roundCount() > count) {
        measuredWorkers.add(worker.name());
      }
    });
    return counts;
  }

  private Counts total(Predicate<String> threads) {
    var work = disks.map(ComputedDisks::work).orElse(Work.NONE);
    return Probes.counts(threads)
        .plus(new Counts(0, 0, 0, work.requests(), work.seeks(), work.bytes(), 0, 0));
  }
}
