package ninebark.gateway.remote.replication;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.LocalTime;
import java.time.ZoneId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Stream;
import ninebark.gateway.client.ClientKey;
import ninebark.gateway.client.S3Client;
import ninebark.gateway.events.feed.Consumer;
import ninebark.gateway.events.feed.ConsumerState;
import ninebark.gateway.events.feed.Consumers;
import ninebark.gateway.events.feed.ResyncSteps;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.protocol.document.ReplicationDocument;
import ninebark.gateway.protocol.document.ReplicationDocument.Rule;
import ninebark.gateway.protocol.request.ReplicationHeader;
import ninebark.gateway.remote.copy.BucketCopier;
import ninebark.gateway.remote.copy.BucketSetting;
import ninebark.gateway.s3.backend.StoredBytes;
import ninebark.gateway.s3.targets.ComparisonFormat;
import ninebark.gateway.s3.targets.RefusedCount;
import ninebark.gateway.s3.targets.ReplicationProgress;
import ninebark.gateway.s3.targets.ReplicationTarget;
import ninebark.gateway.s3.targets.ReplicationTargets;
import ninebark.gateway.s3.targets.VersionStatuses;
import ninebark.gateway.services.admin.AdminJson;
import ninebark.gateway.services.minio.MinioApi;
import ninebark.gateway.services.sites.Arrival;
import ninebark.metadata.Bucket;
import ninebark.metadata.Change;
import ninebark.metadata.ChangeFeed;
import ninebark.metadata.DocumentName;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.storagenode.FairSemaphore;
import ninebark.storagenode.background.BandwidthLimit;
import ninebark.storagenode.background.ClientTraffic;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The consumers that replicate the changes of buckets to other stores. Threads: safe. */
public final class Replication implements Consumers {
  /** The name of the sender that serves these consumers. */
  public static final String WORK = "replication";

  private static final Logger LOG = LoggerFactory.getLogger(Replication.class);
  private static final int FORBIDDEN = 403;
  private static final int NOT_FOUND = 404;
  private static final String HEALTH = "/minio/health/live";
  private static final int MEASUREMENTS = 3;

  /**
   * Keys whose versions are replicated to a near store at the same time; more would slow clients.
   */
  private static final int MIN_PARALLEL = 8;

  /** The same for a distant store, where each transfer mostly waits. */
  private static final int MAX_PARALLEL = 64;

  /** Memory for versions that are being sent to one place. The smallest heap has 128 MiB. */
  private static final int MEMORY_KIB = 24 << 10;

  /**
   * Few, because changes that were not replicated are sent again anyway, and the status says so.
   */
  private static final int ATTEMPTS = 2;

  /** Time until a response begins, which includes the transfer of a large object. */
  private static final Duration TIMEOUT = Duration.ofHours(1);

  private static final Duration COMPARISON_TIMEOUT = Duration.ofMinutes(1);
  private static final Duration REPORT_TIMEOUT = Duration.ofSeconds(5);

  /** The consumer of a bucket that was deleted or has no rules any more. */
  private static final Consumer NONE =
      new Consumer() {
        @Override
        public boolean receive(Change change) {
          return false;
        }

        @Override
        public void resync(List<Gap> gaps) {}
      };

  private final Index index;
  private final ReplicationTargets targets;
  private final UUID store;

  /** By place and access key, because each has a thread and sockets. */
  private final Map<List<String>, Connection> connections = new ConcurrentHashMap<>();

  /** By place and bandwidth, because all buckets share one. */
  private final Map<String, BandwidthLimit> throttles = new ConcurrentHashMap<>();

  /** By place, so that one that does not respond delays no other. */
  private final Map<String, FairSemaphore> memory = new ConcurrentHashMap<>();

  /** By the ids of the pairs. Each is held during a step of a comparison. */
  private final Map<String, ReentrantLock> turns = new ConcurrentHashMap<>();

  private final SettingsReplication settingsReplication;
  private final StoredBytes stored;
  private final CatchUp catchUp;

  /** A client of a second site. */
  private static final class Connection implements AutoCloseable {
    final S3Client client;

    /** Notices sooner that the site does not respond. */
    final S3Client comparing;

    /** One for each millisecond of distance, which allows a thousand transfers a second. */
    volatile int parallelCount = MIN_PARALLEL;

    Connection(ReplicationTarget target) throws IOException {
      client = client(target);
      comparing = client(target, ATTEMPTS, COMPARISON_TIMEOUT);
    }

    /** Measures the distance by the fastest of some small requests. */
    void measure() throws IOException, InterruptedException {
      long fastest = Long.MAX_VALUE;
      for (int i = 0; i < MEASUREMENTS; i++) {
        long began = System.nanoTime();
        var _ = comparing.send("GET", HEALTH, Headers.EMPTY, BodyHandlers.discarding());
        fastest = Math.min(fastest, System.nanoTime() - began);
      }
      parallelCount = Math.clamp(Duration.ofNanos(fastest).toMillis(), MIN_PARALLEL, MAX_PARALLEL);
    }

    @Override
    public void close() {
      client.close();
      comparing.close();
    }
  }

  /**
   * @param store id of this store
   * @param stored reads the objects
   * @param traffic counts all requests to this process
   */
  public Replication(
      Index index,
      ReplicationTargets targets,
      UUID store,
      StoredBytes stored,
      ClientTraffic traffic) {
    this.catchUp =
        new CatchUp(
            () -> traffic.requestCount(),
            InstantSource.system(),
            System::nanoTime,
            Runtime.getRuntime().availableProcessors());
    this.index = index;
    this.targets = targets;
    this.store = store;
    this.settingsReplication = new SettingsReplication(index);
    this.stored = stored;
  }

  /**
   * Replicates changed settings of a bucket.
   *
   * @return false if the next time should not follow soon: the target does not respond
   */
  boolean copySettings(Bucket bucket, ReplicationTarget target) throws InterruptedException {
    try {
      settingsReplication.copy(bucket, target, connect(target).client.actingFor(bucket.owner()));
      return true;
    } catch (IOException unreachable) {
      LOG.warn(
          "replication of bucket {} to {}: its settings could not be sent, and will be: {}",
          bucket.name(),
          target.arn(),
          unreachable.toString());
      return false;
    }
  }

  /**
   * Returns the time until which a target has all changes of a bucket; empty while it gets what
   * existed before.
   *
   * @param now the time before this call, so that no later change is overlooked
   */
  Optional<Instant> completeUntil(BucketPair pair, Instant now) throws IOException {
    var bucket = current(pair);
    var target = pair.target();
    var copies = ConsumerState.of(bucket, target.arn()::equals, List.of(), index, now);
    long settings = SettingsReplication.missing(index, bucket, target.arn()).waiting();
    return copies.stream().allMatch(copy -> copy.waiting().isPresent())
        ? Optional.of(
            copies.stream().allMatch(copy -> copy.waiting().get() == 0) && settings == 0
                ? now
                : now.minusSeconds(
                    1 + copies.stream().mapToLong(ConsumerState::delaySeconds).max().orElse(0)))
        : Optional.empty();
  }

  /** Returns the bucket with its newest settings. */
  private Bucket current(BucketPair pair) throws IOException {
    return index
        .findBucket(pair.bucket().name().value())
        .filter(bucket -> bucket.id().equals(pair.bucket().id()))
        .orElse(pair.bucket());
  }

  /**
   * Reports to a second site how much of this site it has.
   *
   * @param state empty if nothing is replicated to the site any more
   */
  void report(ReplicationTarget target, Optional<Arrival.State> state) throws InterruptedException {
    var body = state.map(AdminJson::write).orElse("").getBytes(StandardCharsets.UTF_8);
    try (var client = client(target, 1, REPORT_TIMEOUT)) {
      var _ = client.send("PUT", MinioApi.ARRIVAL + store, Headers.EMPTY, body);
    } catch (IOException unreachable) {
      // The status shows that replication fails. Without the right to report, the others still
      // work.
      LOG.debug("{}: got no report", target.endpoint(), unreachable);
    }
  }

  /** Returns the bucket at a second site, for comparisons. */
  TargetBucket targetBucket(BucketPair pair) throws IOException, InterruptedException {
    var client = connect(pair.target()).comparing.actingFor(pair.bucket().owner());
    var path = "/" + pair.target().bucket() + ComparisonFormat.QUERY;
    return request ->
        ComparisonFormat.decodeResponse(
            client.send("POST", path, Headers.EMPTY, ComparisonFormat.encode(request)));
  }

  /** Notes that a target may have lost versions. A step that runs now finds that out itself. */
  void doubt(BucketPair pair) throws IOException {
    var turn = turns.computeIfAbsent(pair.id(), _ -> new ReentrantLock());
    if (!turn.tryLock()) {
      return;
    }
    try {
      var _ =
          Verification.read(index, pair.bucket(), pair.target().arn())
              .update(index, Verification::doubted);
    } finally {
      turn.unlock();
    }
  }

  /** Creates the bucket at a second site again, with its settings, if this site has made it. */
  void restoreBucket(BucketPair pair) throws IOException {
    if (rules(pair.bucket()).rules().stream()
        .anyMatch(rule ->
            rule.id().equals(ReplicatedBuckets.REPLICATION_RULE)
                && rule.destination().equals(pair.target().arn()))) {
      var _ = createBucket(current(pair), pair.target(), true);
    }
  }

  /** The same for a bucket that exists there. Its policy must not prevent the comparison. */
  void restoreSettings(BucketPair pair) throws IOException {
    try {
      restoreBucket(pair);
    } catch (S3Client.RequestRefusedException refused) {
      // The next round of settings sends all of them.
      SettingsReplication.forget(index, pair.bucket(), pair.target());
    }
  }

  private ReplicationDocument rules(Bucket bucket) throws IOException {
    return index
        .query(new Query.ReadDocument(bucket.id(), DocumentName.REPLICATION))
        .map(ReplicationDocument.KIND.parser())
        .orElse(new ReplicationDocument(List.of()));
  }

  /** A step of a comparison. */
  interface Step {
    /** Returns true if it was the last one. */
    boolean run(BucketVerifier verifier) throws IOException, InterruptedException;
  }

  /** Runs a step of a comparison, after any other step of this bucket and target. */
  boolean compare(BucketPair pair, Step step) throws IOException, InterruptedException {
    var turn = turns.computeIfAbsent(pair.id(), _ -> new ReentrantLock());
    turn.lockInterruptibly();
    try {
      var bucket = current(pair);
      var arn = pair.target().arn();
      var rules = rules(bucket);
      var count = targets.progress().of(bucket.id(), arn);
      // A comparison counts the versions that fail by itself.
      var own = new ReplicationProgress.Count(count.versions(), count.bytes(), new RefusedCount());
      return step.run(
          new BucketVerifier(
              bucket,
              new VersionStatuses(index, bucket.id(), arn, rules, own.refused()),
              targetBucket(pair),
              replicator(new BucketPair(bucket, pair.target()), rules, own, _ -> {}),
              count.refused(),
              InstantSource.system()));
    } finally {
      turn.unlock();
    }
  }

  /**
   * Runs a step of the resync after gaps. One from before a restart goes on if no other change was
   * dropped since. Later gaps need no second resync if comparisons expect existing objects too.
   */
  private void resync(BucketPair pair, List<Consumer.Gap> gaps, ResyncSteps steps)
      throws IOException, InterruptedException {
    var cause = pair.bucket().epoch() + " " + gaps;
    boolean mayResume =
        !steps.isFirst() || rules(pair.bucket()).rules().stream().allMatch(Rule::copiesExisting);
    if (!compare(pair, verifier -> verifier.resync(cause, mayResume, steps::isTimeUp))) {
      // The cursor is in the index.
      steps.pauseAt(new ResyncSteps.Cursor(true, "", 0, 0));
    }
  }

  private BucketReplicator replicator(
      BucketPair pair,
      ReplicationDocument rules,
      ReplicationProgress.Count count,
      BucketReplicator.Resync resync)
      throws IOException, InterruptedException {
    var target = pair.target();
    var connection = connect(target);
    return new BucketReplicator(
        index,
        pair.bucket(),
        target,
        rules,
        targets::kmsKeyName,
        connection.client.actingFor(pair.bucket().owner()),
        stored,
        count,
        connection.parallelCount,
        memory.computeIfAbsent(target.place(), _ -> new FairSemaphore(MEMORY_KIB)),
        throttle(target),
        resync);
  }

  private static boolean hasVersions(S3Client store, String bucket)
      throws IOException, InterruptedException {
    return BucketSetting.VERSIONING
        .meaning(BucketCopier.read(store, bucket, BucketSetting.VERSIONING))
        .equals("Enabled");
  }

  private Connection connect(ReplicationTarget target) throws IOException, InterruptedException {
    var key = List.of(target.place(), target.accessKeyId(), target.secret());
    var connection = connections.get(key);
    if (connection == null) {
      connection = new Connection(target);
      try {
        connection.measure();
      } catch (IOException | InterruptedException failed) {
        connection.close();
        throw failed;
      }
      var earlier = connections.putIfAbsent(key, connection);
      if (earlier != null) {
        connection.close();
        return earlier;
      }
    }
    return connection;
  }

  private BandwidthLimit throttle(ReplicationTarget target) {
    return throttles.computeIfAbsent(
        target.place() + " " + target.bandwidth(),
        _ ->
            new BandwidthLimit(
                () -> (double) target.bandwidth().at(LocalTime.now(ZoneId.systemDefault()))));
  }

  @Override
  public boolean include(String name) {
    return ChangeFeed.isReplication(name);
  }

  @Override
  public Optional<String> targetStore(String name) {
    // The ARN of a target ends with its bucket.
    return Optional.of(name.substring(0, name.lastIndexOf(':')));
  }

  @Override
  public Consumer find(ChangeFeed feed, String name, ResyncSteps steps) throws IOException {
    var bucket = feed.bucket();
    var rules = index.query(new Query.ReadDocument(bucket.id(), DocumentName.REPLICATION));
    if (rules.isEmpty()) {
      return NONE;
    }
    var target =
        targets
            .find(bucket.id(), name)
            .orElseThrow(() -> new IOException("the bucket has no such target any more"));
    var document = ReplicationDocument.KIND.parser().apply(rules.get());
    try {
      var pair = new BucketPair(bucket, target);
      var count = targets.progress().of(bucket.id(), name);
      var consumer = replicator(pair, document, count, gaps -> resync(pair, gaps, steps));
      return catchUp.throttle(new CatchUp.Recipient(bucket.id(), name), consumer);
    } catch (InterruptedException stopping) {
      throw interrupted(stopping);
    }
  }

  private static IOException interrupted(InterruptedException stopping) {
    Thread.currentThread().interrupt();
    var failure = new InterruptedIOException("the server is stopping");
    failure.initCause(stopping);
    return failure;
  }

  private static S3Client client(ReplicationTarget target) throws IOException {
    return client(target, ATTEMPTS, TIMEOUT);
  }

  private static S3Client client(ReplicationTarget target, int attempts, Duration timeout)
      throws IOException {
    return new S3Client(
        target.endpoint(),
        new ClientKey(target.accessKeyId(), target.secret(), Optional.empty()),
        Optional.empty(),
        attempts,
        timeout);
  }

  /**
   * Tests a target.
   *
   * @throws IOException if objects cannot be replicated to it; the message says why
   */
  public static void test(Bucket bucket, ReplicationTarget target) throws IOException {
    try (var connection = new Connection(target)) {
      var client = connection.client.actingFor(bucket.owner());
      var path = "/" + target.bucket();
      // Unlike HEAD, it has a response that says why it fails.
      var versioning = client.document(path + "?versioning=");
      if (!isNinebark(client, path)) {
        throw noNinebark(target);
      }
      if (!versioning.optional("Status").orElse("").equals("Enabled")) {
        throw new IOException("the bucket there needs versioning");
      }
      requireRight(client, path);
    } catch (InterruptedException stopping) {
      throw interrupted(stopping);
    }
  }

  private static boolean isNinebark(S3Client client, String path)
      throws IOException, InterruptedException {
    return client
        .send("HEAD", path, Headers.EMPTY, BodyHandlers.discarding())
        .header(ReplicationHeader.NAME)
        .isPresent();
  }

  private static IOException noNinebark(ReplicationTarget target) {
    return new IOException(
        "%s is no Ninebark, so it takes only backups: ninebark backup start --to %s/BUCKET"
            .formatted(target.endpoint().getAuthority(), target.endpoint()));
  }

  /**
   * Creates the bucket of a target with versioning, unless the target's store has it, and
   * replicates its settings.
   *
   * @param allowsOwnSettings false to refuse a bucket of the target that has settings of its own:
   *     it may be left from a deleted one, whose policy or lifecycle rules would apply to the new
   *     objects
   * @return a sentence about each setting that stays different at the target
   */
  List<String> createBucket(Bucket bucket, ReplicationTarget target, boolean allowsOwnSettings)
      throws IOException {
    var path = "/" + target.bucket();
    try (var client = client(target).actingFor(bucket.owner())) {
      boolean isNew = false;
      try {
        // Unlike HEAD, it has a response that says why it fails.
        var _ = client.document(path + "?versioning=");
        requireOther(client, bucket, target.bucket());
      } catch (S3Client.RequestRefusedException missing) {
        if (missing.status() != NOT_FOUND) {
          throw missing;
        }
        BucketCopier.create(client, target.bucket(), bucket.lock().isPresent(), Headers.EMPTY);
        isNew = true;
      }
      if (!isNinebark(client, path)) {
        if (isNew) {
          var _ = client.send("DELETE", path, Headers.EMPTY, BodyHandlers.discarding());
        }
        throw noNinebark(target);
      }
      if (!hasVersions(client, target.bucket())) {
        BucketCopier.enableVersioning(client, target.bucket());
      }
      var later =
          isNew || allowsOwnSettings || bucket.documents().contains(DocumentName.SHARED)
              ? List.<String>of()
              : settingsReplication.sendUnlessLater(bucket, target, client);
      if (!later.isEmpty()) {
        throw new IOException(
            "the other site has a bucket of this name with settings of its own (%s): delete it, or accept them with 'ninebark replicate start'"
                .formatted(String.join(", ", later)));
      }
      var merged = settingsReplication.copyAll(bucket, target, client);
      return Stream.concat(
              merged.refused().entrySet().stream()
                  .map(each -> each.getKey() + ": " + each.getValue()),
              merged.later().stream()
                  .map(kind -> kind + ": the other store has its own, which was changed later"))
          .toList();
    } catch (InterruptedException stopping) {
      throw interrupted(stopping);
    }
  }

  /**
   * Refuses a bucket of the same name that belongs to another account, or that is this bucket, by
   * its exact time of creation.
   */
  private static void requireOther(S3Client client, Bucket bucket, String name)
      throws IOException, InterruptedException {
    var created =
        creationTime(client, name)
            .orElseThrow(() -> new IOException("it belongs to another account at the other site"));
    if (created.equals(bucket.created())) {
      throw thisStore(client);
    }
  }

  /**
   * Fails if the address of a target now leads to its source, as it does when a DNS name has moved
   * to the surviving site. A bucket is always equal to itself, so no comparison would show that.
   */
  void requireOtherStore(BucketPair pair) throws IOException, InterruptedException {
    var name = pair.bucket().name().value();
    var client = connect(pair.target()).comparing.actingFor(pair.bucket().owner());
    try {
      if (name.equals(pair.target().bucket())
          && creationTime(client, name).equals(Optional.of(pair.bucket().created()))) {
        throw thisStore(client);
      }
    } catch (S3Client.RequestRefusedException refused) {
      // Objects can be replicated without the right to list buckets.
      if (refused.status() != FORBIDDEN) {
        throw refused;
      }
    }
  }

  private static Optional<Instant> creationTime(S3Client client, String bucket)
      throws IOException, InterruptedException {
    return client.document("/").all("Buckets").stream()
        .flatMap(list -> list.all("Bucket").stream())
        .filter(each -> each.required("Name").equals(bucket))
        .findFirst()
        .map(found -> Instant.parse(found.required("CreationDate")));
  }

  private static IOException thisStore(S3Client client) {
    return new IOException("%s is this store itself".formatted(client.endpoint().getAuthority()));
  }

  /** Sends a request that changes nothing, but requires the right to write replicated versions. */
  private static void requireRight(S3Client client, String path)
      throws IOException, InterruptedException {
    try {
      var upload = path + "/replication-test?uploadId=none";
      var _ = client.send("DELETE", upload, ReplicationHeader.VALUE, BodyHandlers.discarding());
    } catch (S3Client.RequestRefusedException refused) {
      if (refused.status() != NOT_FOUND) {
        throw refused;
      }
    }
  }

  @Override
  public void close() {
    connections.values().forEach(Connection::close);
  }
}
