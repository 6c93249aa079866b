package ninebark.deploy.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import ninebark.deploy.TopCommands;
import ninebark.deploy.admin.backup.OfflineCommand;
import ninebark.deploy.admin.clock.ClockCommand;
import ninebark.deploy.admin.tier.TierCommand;
import ninebark.deploy.admin.user.UserCommand;
import ninebark.deploy.backup.ModelledStore.Facts;
import ninebark.deploy.backup.ProviderAttacks.Harm;
import ninebark.deploy.backup.RestoreModel.Outcome;
import ninebark.deploy.backup.RestoreModel.State;
import ninebark.deploy.fixture.CommandOutput;
import ninebark.deploy.fixture.ServerClock;
import ninebark.deploy.setup.credentials.RootKey;
import ninebark.gateway.client.S3Client;
import ninebark.metadata.fixture.Splitter;
import ninebark.storagenode.fixture.Pace;
import ninebark.storagenode.fixture.Waiting;

/**
 * One random history of a store with a backup, followed by the loss of the store and its recovery.
 *
 * <p>The seed chooses the features of the history, its steps and the attacks. The store has real
 * threads and random names, so two runs of a seed differ in details, and a failure that depends on
 * a race may need several runs. Threads: one.
 */
final class RestoreHistory implements AutoCloseable {
  private static final int STEP_COUNT = 45;

  /**
   * Attacks that are tried with {@code backup offline extract}, which is cheaper than a new store.
   */
  private static final int PROBE_COUNT = 8;

  private static final Duration KEEP = Duration.ofHours(6);
  private static final List<String> KEYS = List.of("alpha", "dir/ü x", "omega");
  private static final Map<String, String> PROVIDER_KEY =
      Map.of("AWS_ACCESS_KEY_ID", "provider", "AWS_SECRET_ACCESS_KEY", "secret");

  /** The time that background work gets to do harm. Less time only makes the test less sharp. */
  private static final Duration IDLE_TIME = Duration.ofMillis(1_500);

  private static final String RULES =
      """
      <LifecycleConfiguration>
      <Rule><Status>Enabled</Status><Filter><Tag><Key>state</Key><Value>draft</Value></Tag></Filter>
        <Expiration><Days>4</Days></Expiration>%s</Rule>
      <Rule><Status>Enabled</Status><Filter><Tag><Key>state</Key><Value>final</Value></Tag></Filter>
        <NoncurrentVersionExpiration><NoncurrentDays>5</NoncurrentDays></NoncurrentVersionExpiration></Rule>
      </LifecycleConfiguration>\
      """;
  private static final String TRANSITION =
      "<NoncurrentVersionTransition><NoncurrentDays>1</NoncurrentDays><StorageClass>COLD</StorageClass></NoncurrentVersionTransition>";

  /**
   * Each history enables a random subset of these, so that a frequent bug cannot mask rarer bugs.
   */
  enum Feature {
    OBJECT_LOCK,
    RULES,
    TIER,
    ROTATION,
    WRONG_CLOCK,
    COPY,
    FORGER,
    ADDITIONS,
    DAMAGE,
    WEEKS,
    TIER_ATTACK
  }

  /** A time at which the store reported a complete backup of the state with this number. */
  private record Confirmation(Instant time, int state) {}

  private interface Step {
    void run() throws Exception;
  }

  private final Path folder;
  private final Random random;
  private final Set<Feature> features;
  private final List<String> log = new ArrayList<>();
  private final RestoreModel model = new RestoreModel();
  private final HostileProvider provider;
  private final ProviderAttacks attacks;
  private final ProviderAttacks tierAttacks;
  private final List<ModelledStore> running = new ArrayList<>();

  /** By {@code bucket/key}, a space and the version id. */
  private final Map<String, Facts> facts = new HashMap<>();

  private final List<String> users = new ArrayList<>();
  private final List<Path> savedKeys = new ArrayList<>();
  private final List<Confirmation> confirmations = new ArrayList<>();

  /** The history begins in the past, because {@code --at} refuses times in the future. */
  private volatile Duration skipped = Duration.ofDays(-30);

  private volatile Duration clockError = Duration.ZERO;
  private ModelledStore store;
  private State newest;

  /** The state that was confirmed when the server's folders were copied. */
  private int stateOfCopy;

  private boolean hasCopyRun;

  /** Each puts an earlier state of the tier back. */
  private final List<Runnable> tierRollbacks = new ArrayList<>();

  private boolean isTierHarmed;

  RestoreHistory(Path folder, long seed) throws IOException {
    this.folder = folder;
    random = random(seed);
    features = features(seed);
    log.add("features: " + features);
    boolean isLocked = features.contains(Feature.OBJECT_LOCK);
    provider = new HostileProvider(this::trueTime, isLocked ? Set.of("backup") : Set.of());
    attacks =
        new ProviderAttacks(provider, "backup", isLocked, this::trueTime, random(~seed), log::add);
    tierAttacks =
        new ProviderAttacks(
            provider,
            "cold",
            false,
            this::trueTime,
            random(-seed),
            line -> log.add("tier: " + line));
  }

  /** The first numbers of {@link Random} are alike for similar seeds. */
  private static Random random(long seed) {
    return new Random(new SplittableRandom(seed).nextLong());
  }

  static Set<Feature> features(long seed) {
    var random = random(seed << Integer.SIZE);
    var features = EnumSet.allOf(Feature.class);
    features.removeIf(feature -> random.nextInt(10) >= (feature == Feature.OBJECT_LOCK ? 8 : 4));
    return features;
  }

  /** Returns all that has happened so far. */
  String log() {
    return String.join("\n", log);
  }

  private Instant trueTime() {
    return Instant.now().plus(skipped);
  }

  private ModelledStore start(String name, Map<String, String> environment) throws Exception {
    var started =
        new ModelledStore(
            Files.createDirectories(folder.resolve(name)).resolve("data"),
            environment,
            new ServerClock(() -> skipped.plus(clockError)));
    running.add(started);
    return started;
  }

  private void stop(ModelledStore stopped) {
    running.remove(stopped);
    stopped.close();
  }

  private <T> T any(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  private boolean has(Feature feature) {
    return features.contains(feature);
  }

  /** Runs the history, and fails if a restore breaks a rule of the {@link RestoreModel}. */
  void run() throws Exception {
    setUp();
    for (var step : steps()) {
      step.run();
      observe(OptionalInt.empty());
    }
    // A history may end with changes that the backup does not have yet.
    if (random.nextInt(4) > 0) {
      backUp();
    }
    if (has(Feature.COPY) && random.nextBoolean()) {
      startCopy();
    }
    // So that no archive has a later state than the model.
    provider.setReadOnly(true);
    observe(OptionalInt.empty());
    stop(store);
    provider.setReadOnly(false);
    log.add("the store is lost");
    if (has(Feature.FORGER)) {
      forge();
    }
    attacks.deleteUnlocked();
    clockError = Duration.ZERO;
    skipped = skipped.plus(ModelledStore.DAY.multipliedBy(random.nextInt(2, 8)));
    for (int count = 0; count < PROBE_COUNT; count++) {
      var undo = attacks.undo();
      extract(attack(), folder.resolve("files-" + count));
      undo.run();
    }
    attackTier();
    recover(attack());
  }

  private void setUp() throws Exception {
    store = start("store", Map.of());
    for (var bucket : ModelledStore.BUCKETS) {
      var _ =
          store.send(
              "PUT",
              bucket,
              "",
              new byte[0],
              "x-amz-bucket-object-lock-enabled",
              "" + bucket.equals("locked"));
    }
    setVersioning("Enabled");
    saveKey();
    if (has(Feature.TIER)) {
      store.succeed(new TierCommand(PROVIDER_KEY), "add", "COLD", "--to", provider.url("cold"));
    }
    for (var bucket : has(Feature.RULES) ? ModelledStore.BUCKETS : List.<String>of()) {
      var _ =
          store.send(
              "PUT",
              bucket,
              "lifecycle=",
              RULES.formatted(has(Feature.TIER) ? TRANSITION : "").getBytes(UTF_8));
    }
    put();
    observe(OptionalInt.empty());
    backUp();
  }

  /** Returns client requests, with the steps of each feature inserted in their order. */
  private List<Step> steps() {
    List<Step> requests =
        List.of(
            this::put,
            this::put,
            this::put,
            this::put,
            this::copyObject,
            this::delete,
            this::changeVersion,
            this::changeVersion);
    var steps = new ArrayList<Step>();
    while (steps.size() < STEP_COUNT) {
      steps.add(any(requests));
    }
    insert(steps, this::backUp, this::addUser, this::backUp, this::check);
    insert(steps, () -> setVersioning("Suspended"), () -> setVersioning("Enabled"));
    insert(
        steps,
        () -> store.split("versioned", KEYS.get(1)),
        () -> store.split("locked", KEYS.get(2)));
    insert(steps, this::passDays, this::passDays);
    if (has(Feature.ROTATION) || has(Feature.FORGER)) {
      insert(steps, this::rotate);
    }
    if (has(Feature.WRONG_CLOCK)) {
      var error =
          any(
              List.of(
                  Duration.ofHours(2),
                  Duration.ofHours(2),
                  Duration.ofDays(400),
                  Duration.ofHours(-2)));
      insert(
          steps,
          () -> setClockError(error),
          this::put,
          this::put,
          () -> setClockError(Duration.ZERO),
          this::put);
    }
    if (has(Feature.COPY)) {
      insert(steps, this::makeCopy, random.nextBoolean() ? this::startCopy : this::backUp);
    }
    if (has(Feature.ADDITIONS)) {
      insert(steps, attacks::add, attacks::add);
    }
    if (has(Feature.WEEKS)) {
      insert(steps, this::passWeeks);
    }
    return steps;
  }

  private void insert(List<Step> steps, Step... inOrder) {
    var places = random.ints(inOrder.length, 0, steps.size() + 1).sorted().toArray();
    for (int at = inOrder.length - 1; at >= 0; at--) {
      steps.add(places[at], inOrder[at]);
    }
  }

  private List<String> manifests() {
    return provider.uploads().stream()
        .filter(name -> name.startsWith("backup/manifests/"))
        .toList();
  }

  private void observe(OptionalInt copyOf) throws Exception {
    var manifests = manifests();
    newest = store.state((name, id) -> facts.get(name + " " + id), users);
    model.observe(newest, manifests, copyOf);
  }

  private String anyName() {
    return any(ModelledStore.BUCKETS) + "/" + any(KEYS);
  }

  /** Reads back a version that a request has just written or changed. */
  private void note(String name, String id) throws Exception {
    try {
      facts.put(name + " " + id, store.read(name, id));
    } catch (S3Client.RequestRefusedException refused) {
      assertThat(refused.status()).as("only a rule may have removed it").isIn(404, 405);
    }
  }

  private void note(String name, S3Client.Response<byte[]> written) throws Exception {
    note(name, written.header("x-amz-version-id").orElse("null"));
  }

  private String[] headersOfNewObject(String name) {
    var headers =
        new ArrayList<>(
            List.of(
                "x-amz-meta-step", "" + log.size(),
                "x-amz-tagging", "state=" + any(List.of("draft", "final", "other")),
                "x-amz-storage-class",
                    random.nextInt(3) == 0 && has(Feature.TIER) ? "COLD" : "STANDARD"));
    if (random.nextBoolean() && name.startsWith("locked/")) {
      var until =
          trueTime()
              .plus(Duration.ofDays(random.nextInt(100, 900)))
              .truncatedTo(ChronoUnit.SECONDS);
      headers.addAll(
          List.of(
              "x-amz-object-lock-mode",
              any(List.of("GOVERNANCE", "COMPLIANCE")),
              "x-amz-object-lock-retain-until-date",
              "" + until));
    }
    return headers.toArray(String[]::new);
  }

  private void put() throws Exception {
    var name = anyName();
    var body =
        new byte[random.nextBoolean() ? random.nextInt(16, 300) : random.nextInt(20_000, 40_000)];
    random.nextBytes(body);
    var headers = headersOfNewObject(name);
    log.add("put %s %s %s".formatted(name, ModelledStore.body(body), List.of(headers)));
    if (random.nextInt(5) > 0) {
      note(name, store.send("PUT", name, "", body, headers));
      return;
    }
    var upload =
        "uploadId=" + store.document("POST", name, "uploads=", "", headers).required("UploadId");
    var etag = store.send("PUT", name, "partNumber=1&" + upload, body).header("etag").orElseThrow();
    var parts =
        "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>%s</ETag></Part></CompleteMultipartUpload>";
    note(name, store.send("POST", name, upload, parts.formatted(etag).getBytes(UTF_8)));
  }

  /** Sends a request that a lock, or the lack of an object, may prevent. */
  private void attempt(String description, Step request) throws Exception {
    log.add(description);
    try {
      request.run();
    } catch (S3Client.RequestRefusedException refused) {
      assertThat(refused.status()).as("%s: %s", description, refused).isBetween(400, 499);
    }
  }

  private void copyObject() throws Exception {
    var source = anyName();
    var name = anyName();
    attempt(
        "copy " + source + " to " + name,
        () ->
            note(
                name,
                store.send(
                    "PUT",
                    name,
                    "",
                    new byte[0],
                    "x-amz-copy-source",
                    ModelledStore.path(source))));
  }

  private void delete() throws Exception {
    var name = anyName();
    attempt("delete " + name, () -> store.send("DELETE", name, "", new byte[0]));
  }

  private void changeVersion() throws Exception {
    var name = anyName();
    int position = random.nextInt(100);
    var change =
        any(List.of("delete", "tagging", name.startsWith("locked/") ? "legal-hold" : "tagging"));
    var versions = newest.of(name);
    if (versions.isEmpty()) {
      return;
    }
    var id = versions.get(position % versions.size()).identity().split(" ", -1)[0];
    var document =
        change.equals("tagging")
            ? "<Tagging><TagSet><Tag><Key>state</Key><Value>step %d</Value></Tag></TagSet></Tagging>"
                .formatted(log.size())
            : "<LegalHold><Status>ON</Status></LegalHold>";
    attempt(
        change + " " + name + " " + id,
        () -> {
          if (change.equals("delete")) {
            var _ = store.send("DELETE", name, "versionId=" + id, new byte[0]);
          } else {
            var _ = store.send("PUT", name, change + "=&versionId=" + id, document.getBytes(UTF_8));
            note(name, id);
          }
        });
  }

  private void setVersioning(String status) throws Exception {
    log.add("versioning " + status);
    var document =
        "<VersioningConfiguration><Status>" + status + "</Status></VersioningConfiguration>";
    var _ = store.send("PUT", "versioned", "versioning=", document.getBytes(UTF_8));
  }

  private void addUser() {
    log.add("add a user");
    store.succeed(new UserCommand(), "add", "anna", "--policy", "admin");
    users.add("anna");
  }

  private void saveKey() {
    savedKeys.add(folder.resolve("root-" + savedKeys.size() + ".key"));
    store.succeed(TopCommands.rootKey(), "backup", "" + savedKeys.getLast());
  }

  private void rotate() throws Exception {
    log.add("rotate the root key");
    store.succeed(TopCommands.rootKey(), "rotate");
    saveKey();
    put();
    observe(OptionalInt.empty());
    backUp();
  }

  private void setClockError(Duration error) {
    log.add("the clock is wrong by " + error);
    clockError = error;
    confirmDate();
  }

  /** The operator confirms even a wrong date, so that it reaches the versions and the backup. */
  private void confirmDate() {
    store.succeed(new ClockCommand(), "confirm", "--yes");
  }

  private void passDays() {
    int days = random.nextInt(1, 5);
    log.add(days + " days of the rules pass");
    skipped = skipped.plus(ModelledStore.DAY.multipliedBy(days));
    confirmDate();
    if (has(Feature.RULES) || has(Feature.TIER)) {
      Pace.pause(IDLE_TIME);
    }
  }

  /** Lets the first locks at the provider end, so that only their extension keeps the backup. */
  private void passWeeks() throws Exception {
    for (int count = 0; count < 3; count++) {
      log.add("five days pass");
      skipped = skipped.plusDays(5);
      confirmDate();
      backUp();
      check();
      attacks.deleteUnlocked();
    }
  }

  private String startBackup(ModelledStore of, String bucket, String... more) {
    var arguments =
        Stream.of("start", "--to", provider.url(bucket), "--keep", KEEP.toHours() + "h", "--wait");
    return of.run(
        TopCommands.backup(PROVIDER_KEY),
        Stream.concat(arguments, Stream.of(more)).toArray(String[]::new));
  }

  /** Waits until the store reports that its backup has the present state. */
  private void backUp() throws Exception {
    do {
      var output = startBackup(store, "backup");
      if (hasCopyRun && output.contains("--take-over")) {
        log.add("the operator lets the store take its backup over: " + output.lines().findFirst());
        output = startBackup(store, "backup", "--take-over");
      }
      assertThat(output).as("a backup to which things were at most added").startsWith("0 ");
      observe(OptionalInt.empty());
    } while (!model.confirm());
    confirmations.add(new Confirmation(trueTime(), model.confirmed()));
    if (mayAttackTier()) {
      tierRollbacks.add(tierAttacks.undo());
    }
    log.add("the backup has all changes at " + trueTime() + ", in " + manifests().getLast());
  }

  /** Runs the daily check, which also extends locks and prunes. */
  private void check() {
    var output = store.run(TopCommands.backup(PROVIDER_KEY), "check", "--all");
    log.add("check: " + output.lines().limit(6).collect(Collectors.joining("\n  ")));
    if (!has(Feature.ADDITIONS) && !has(Feature.COPY) && !has(Feature.WEEKS)) {
      assertThat(output).as("the check of a sound backup").startsWith("0 ");
    }
  }

  private void makeCopy() throws Exception {
    log.add("the server's disks are copied");
    stop(store);
    stateOfCopy = model.confirmed();
    var copy =
        new ProcessBuilder(
            "cp",
            "-a",
            "--sparse=always",
            "" + folder.resolve("store"),
            "" + folder.resolve("copy"));
    assertThat(copy.start().waitFor()).isZero();
    store = start("store", Map.of());
  }

  private void startCopy() throws Exception {
    // The copy of a cluster needs the original's addresses.
    boolean isBeside = random.nextBoolean() && !Splitter.IS_REQUESTED;
    log.add("the copy runs " + (isBeside ? "beside the store" : "while the store is stopped"));
    if (!isBeside) {
      stop(store);
      swapFolders();
    }
    hasCopyRun = true;
    int before = manifests().size();
    var copy = start(isBeside ? "copy" : "store", Map.of());
    boolean _ = Waiting.holdsWithin(IDLE_TIME, () -> manifests().size() > before);
    stop(copy);
    log.add("it has written " + (manifests().size() - before) + " manifests");
    if (!isBeside) {
      model.observe(newest, manifests(), OptionalInt.of(stateOfCopy));
      swapFolders();
      store = start("store", Map.of());
    }
    observe(isBeside ? OptionalInt.of(stateOfCopy) : OptionalInt.empty());
  }

  private void swapFolders() throws IOException {
    Files.move(folder.resolve("store"), folder.resolve("aside"));
    Files.move(folder.resolve("copy"), folder.resolve("store"));
    Files.move(folder.resolve("aside"), folder.resolve("copy"));
  }

  /** Lets a holder of the replaced root key add the backup of another store to the real backup. */
  private void forge() throws Exception {
    log.add("a forger with the first root key adds the backup of another store");
    var forger =
        start("forger", Map.of(RootKey.VARIABLE, Files.readString(savedKeys.getFirst()).strip()));
    var _ = forger.send("PUT", "plain", "", new byte[0]);
    var _ = forger.send("PUT", "plain/alpha", "", "forged".getBytes(UTF_8));
    assertThat(startBackup(forger, "forged")).startsWith("0 ");
    stop(forger);
    for (var each : provider.versions("forged/")) {
      var name = each.name().replaceFirst("forged", "backup");
      if (has(Feature.OBJECT_LOCK) || provider.versions(name).isEmpty()) {
        provider.plant(name, trueTime(), each.bytes(), trueTime().plus(Duration.ofDays(900)));
      }
    }
  }

  private List<Harm> attack() {
    if (has(Feature.ADDITIONS)) {
      attacks.add();
    }
    return attacks.harm(has(Feature.DAMAGE) ? any(List.of(1, 1, 1, 3)) : 0);
  }

  private boolean mayAttackTier() {
    return has(Feature.TIER_ATTACK) && provider.versions("cold/manifests/").size() > 1;
  }

  /**
   * Rolls the tier back, damages it, or both. That may make the recovery fail, but it excuses no
   * version that the backup has and the recovered store lacks, and none that was deleted.
   */
  private void attackTier() {
    if (!mayAttackTier()) {
      return;
    }
    var choice = tierAttacks.random();
    if (!tierRollbacks.isEmpty() && choice.nextBoolean()) {
      log.add("the tier is put back to an earlier state");
      tierRollbacks.get(choice.nextInt(tierRollbacks.size())).run();
      isTierHarmed = true;
    }
    isTierHarmed |= !tierAttacks.harm(choice.nextInt(2)).isEmpty();
    tierAttacks.add();
  }

  /** Chooses an earlier restore point for some restores; empty for the newest. */
  private Optional<Confirmation> earlierPoint() {
    // After a wrong clock, an operator cannot name a restore point by the true time.
    var kept =
        confirmations.stream().filter(each -> each.time.isAfter(trueTime().minus(KEEP))).toList();
    return random.nextInt(4) > 0 || has(Feature.WRONG_CLOCK) || kept.isEmpty()
        ? Optional.empty()
        : Optional.of(any(kept));
  }

  /**
   * Runs a command that reads the backup, and answers its question for the right restore point. It
   * may ask only if a copy of the server has run, if the provider has done harm, or if the restore
   * points around a rotation or a wrong clock have expired.
   */
  private String readBackup(
      Function<List<String>, String> command, Optional<Confirmation> point, List<Harm> harms) {
    var options = List.of("--from", provider.url("backup"), "--key", "" + savedKeys.getLast());
    var at = point.stream().flatMap(earlier -> Stream.of("--at", "" + earlier.time));
    var output = command.apply(Stream.concat(options.stream(), at).toList());
    boolean hasExpired = has(Feature.WEEKS) && (has(Feature.FORGER) || has(Feature.WRONG_CLOCK));
    if (!output.contains("--restore-point") || !(hasCopyRun || harms.size() > 1 || hasExpired)) {
      return output;
    }
    assertThat(RestoreModel.namedPoint(output))
        .as("it restores nothing before it has an answer")
        .isEmpty();
    var chosen = "" + model.choose(output);
    log.add(
        "the command asks, and the operator chooses "
            + chosen
            + ": "
            + output.lines().limit(5).toList());
    return command.apply(
        Stream.concat(options.stream(), Stream.of("--restore-point", chosen)).toList());
  }

  private void extract(List<Harm> harms, Path to) throws IOException {
    var point = earlierPoint();
    var start = List.of("extract", "--to", "" + Files.createDirectories(to));
    var output =
        readBackup(
            options ->
                CommandOutput.withExitCode(
                    new OfflineCommand(PROVIDER_KEY),
                    Stream.concat(start.stream(), options.stream()).toList()),
            point,
            harms);
    var files = new TreeMap<String, List<RestoreModel.Version>>();
    try (var paths = Files.walk(to)) {
      for (var file : paths.filter(Files::isRegularFile).toList()) {
        files.put(
            "" + to.relativize(file),
            List.of(State.file(ModelledStore.body(Files.readAllBytes(file)))));
      }
    }
    verify(
        "archive extract",
        new Outcome(output, new State(files), State::asFiles, false),
        harms,
        point);
  }

  private void recover(List<Harm> harms) throws Exception {
    var point = earlierPoint();
    var successor = start("successor", Map.of());
    var output = readBackup(options -> recoverInto(successor, options), point, harms);
    if (has(Feature.RULES)) {
      log.add("days pass, and the operator has not agreed to anything");
      skipped = skipped.plus(ModelledStore.DAY.multipliedBy(5));
      Pace.pause(IDLE_TIME.multipliedBy(2));
    }
    var listed = successor.run(new UserCommand(), "list");
    var restored =
        successor.state(successor::read, users.stream().filter(listed::contains).toList());
    boolean addsTier = has(Feature.TIER) && point.isEmpty();
    verify(
        "the recovery",
        new Outcome(output, restored, UnaryOperator.identity(), addsTier),
        harms,
        point);
  }

  private String recoverInto(ModelledStore successor, List<String> options) {
    var arguments = new ArrayList<>(List.of("store"));
    arguments.addAll(options);
    if (has(Feature.TIER)) {
      arguments.addAll(List.of("--tier", "COLD=" + provider.url("cold")));
    }
    var output = successor.run(TopCommands.recover(PROVIDER_KEY), arguments.toArray(String[]::new));
    // Tiers are taken over first, so a question before the backup concerns the tier.
    if (!(hasCopyRun || isTierHarmed)
        || output.contains("The backup at")
        || !output.contains("--restore-point")) {
      return output;
    }
    arguments.addAll(List.of("--restore-point", tierChainWithoutNotice(output)));
    log.add("the tier is in doubt, and the operator chooses " + arguments.getLast());
    return successor.run(TopCommands.recover(PROVIDER_KEY), arguments.toArray(String[]::new));
  }

  /** Returns the candidate whose chain is the longest, or the oldest of several such candidates. */
  private static String tierChainWithoutNotice(String question) {
    return RestoreModel.CANDIDATE.matcher(question).results().toList().reversed().stream()
        .max(
            Comparator.comparingInt(
                found -> Integer.parseInt(Objects.requireNonNullElse(found.group(2), "0"))))
        .orElseThrow(() -> new AssertionError("no chain is offered: " + question))
        .group(1);
  }

  private void verify(
      String command, Outcome outcome, List<Harm> harms, Optional<Confirmation> point) {
    var violations =
        model.violations(outcome, harms, point.map(Confirmation::state).orElse(model.confirmed()));
    if (isTierHarmed) {
      violations.remove(RestoreModel.NEEDLESS_FAILURE);
    }
    var named = RestoreModel.namedPoint(outcome.output());
    log.add(
        "%s at %s names %s, and exits with %c"
            .formatted(command, point, named, outcome.output().charAt(0)));
    assertThat(violations).as("%s printed:\n%s", command, outcome.output()).isEmpty();
    if (point.isPresent() && named.isPresent()) {
      assertThat(named.get()).as("the restore point for --at").isBeforeOrEqualTo(point.get().time);
    }
  }

  @Override
  public void close() {
    running.forEach(ModelledStore::close);
    provider.close();
  }
}
