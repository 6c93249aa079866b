package ninebark.deploy.simulation;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import ninebark.deploy.process.SimulatedGateway;
import ninebark.gateway.access.sigv4.Signer;
import ninebark.gateway.http.message.Headers;
import ninebark.metadata.Change;
import ninebark.metadata.ChangeFeed;
import ninebark.metadata.Query;
import ninebark.metadata.fixture.KeyHistory;
import ninebark.metadata.fixture.KeyHistory.Step;

/**
 * S3 clients that write, read and delete random keys, and the history of what they saw. A key is
 * retired after some operations; it must keep its last value.
 */
final class Clients {
  static final String BUCKET = "objects";

  private static final Duration TIMEOUT = Duration.ofSeconds(90);
  private static final int ACTIVE_KEYS = 12;
  private static final int OPERATIONS_PER_KEY = 60;

  /** More than a gateway keeps in memory while the disks are slow. */
  private static final int LARGE_BYTES = 5_000_000;

  /** More than a stripe of a real store holds. */
  static final int PACKED_BYTES = (4 << 20) + 50_000;

  /** More than the index stores inline. */
  private static final int STRIPED_BYTES = 20_000;

  /** The largest of the objects that fill small disks, and the beginning of their keys. */
  static final int BULK_BYTES = 400_000;

  private static final String BULK_PREFIX = "bulk-";

  /** Objects that never change, from which others are copied. */
  private static final int SOURCES = 4;

  /** The keys of the sources begin with this, and sort after those of their copies. */
  static final String SOURCE_PREFIX = "source-";

  private static final Pattern LISTED =
      Pattern.compile("<Key>([^<]*)</Key>.*?<ETag>(?:&quot;|\")([^<&\"]*)(?:&quot;|\")</ETag>");

  private static final Pattern NONCURRENT =
      Pattern.compile("<Key>([^<]*)</Key><VersionId>([^<]*)</VersionId><IsLatest>false<");

  private static final Pattern SIZE = Pattern.compile("<Size>(\\d+)</Size>");

  /** Errors of requests that met a fault. */
  private static final Set<String> UNAVAILABLE =
      Set.of(
          "InternalError",
          "RequestTimeTooSkewed",
          "RequestTimeout",
          "ServiceUnavailable",
          "SlowDown",
          "InsufficientStorage");

  static final Signer SIGNER =
      new Signer(SimulatedGateway.ACCESS_KEY, SimulatedGateway.SECRET_KEY, "us-east-1");

  /** A kind of request that changes or reads a key. */
  private enum Operation {
    PUT,
    PUT_IF_ABSENT,
    PUT_IF_UNCHANGED,
    DELETE,
    DELETE_SEVERAL,
    UPLOAD,
    COPY,
    LIST,
    READ,
    EXPIRE,
    FILL
  }

  /** A bucket and its gateways. */
  record Place(List<InetSocketAddress> gateways, String bucket) {}

  /** Requests that write one body. */
  private static final class Writes {
    int sent;
    int acknowledged;
  }

  private final Scheduler scheduler;

  /** The bucket with versions. */
  final Place original;

  /** The bucket to which it may be copied, perhaps at a second site. */
  final Place replica;

  /** True if clients write to both, and each is copied to the other. */
  private final boolean isCopiedBack;

  private final Map<String, KeyHistory> histories = new TreeMap<>();
  private final List<String> active = new ArrayList<>();
  private final List<VersionKeeper> keepers = new ArrayList<>();

  /** The kinds of requests in this simulation, some of them several times. */
  private final List<Operation> operations = new ArrayList<>();

  /** The body that each ETag stands for. */
  private final Map<String, Long> values = new HashMap<>();

  private final List<OwnedObject> owned = new ArrayList<>();
  private final boolean clocksAreRight;
  private final BooleanSupplier wasSplit;
  private final ExpiringObjects expiring;
  private final LimitedBucket limited;
  private final Map<Long, Writes> writes = new TreeMap<>();
  private Optional<Headers> otherClass = Optional.empty();
  private long lastValue;
  private long lastMoment;
  private int acknowledged;
  private int failed;
  private boolean isStopped;
  private boolean isCalm;
  private int running;
  private int restartCount;

  /**
   * @param others gateways of the replica
   * @param clocksAreRight true if the times of versions can be compared
   * @param wasSplit returns true if the index has had several partitions
   */
  Clients(
      Scheduler scheduler,
      List<InetSocketAddress> gateways,
      List<InetSocketAddress> others,
      boolean isCopiedBack,
      boolean clocksAreRight,
      BooleanSupplier wasSplit) {
    this.wasSplit = wasSplit;
    this.scheduler = scheduler;
    this.clocksAreRight = clocksAreRight;
    this.isCopiedBack = isCopiedBack;
    original = new Place(gateways, VersionKeeper.BUCKET);
    replica = new Place(others, VersionKeeper.REPLICA);
    limited = new LimitedBucket(this);
    expiring = new ExpiringObjects(scheduler);
    for (var operation : Operation.values()) {
      for (int share = scheduler.random().nextInt(4); share > 0; share--) {
        operations.add(operation);
      }
    }
    operations.addAll(List.of(Operation.PUT, Operation.READ, Operation.READ));
  }

  Iterable<String> keys() {
    return histories.keySet();
  }

  boolean clocksAreRight() {
    return clocksAreRight;
  }

  boolean wasSplit() {
    return wasSplit.getAsBoolean();
  }

  Scheduler scheduler() {
    return scheduler;
  }

  long lastValue() {
    return lastValue;
  }

  int acknowledged() {
    return acknowledged;
  }

  int failed() {
    return failed;
  }

  /** A client's session: a connection to one of the gateways. Threads: one. */
  final class Session {
    private final List<InetSocketAddress> gateways;
    private S3Client client;
    private int knownRestartCount = restartCount;

    Session() {
      this(original);
    }

    Session(Place place) {
      gateways = place.gateways;
      client = connect();
    }

    private S3Client connect() {
      var gateway = gateways.get(scheduler.random().nextInt(gateways.size()));
      return new S3Client(scheduler, gateway, SIGNER);
    }

    /** Sends a request; fails if its outcome is unknown. */
    HttpConnection.Response send(
        String method, String path, String query, Headers headers, byte[] body) throws IOException {
      if (scheduler.random().nextInt(20) == 0 || knownRestartCount != restartCount) {
        knownRestartCount = restartCount;
        client.close();
        client = connect();
      }
      HttpConnection.Response response;
      try {
        response = client.send(method, path, query, headers, body, TIMEOUT);
      } catch (IOException unknown) {
        client = connect();
        throw unknown;
      }
      // The outcome of a long operation follows in the body.
      var error = response.element("Code").orElse("");
      // The response to HEAD has no body that could name RequestTimeTooSkewed.
      boolean isSkewed = !clocksAreRight && method.equals("HEAD") && response.status() == 403;
      if (response.status() >= 500 || UNAVAILABLE.contains(error) || isSkewed) {
        throw new IOException(
            "%s %s: %d %s %s"
                .formatted(
                    method,
                    path,
                    response.status(),
                    error,
                    response.element("Message").orElse("")));
      }
      if (response.status() == 200 && !error.isEmpty() && !method.equals("GET")) {
        throw unexpected(method + " " + path, response);
      }
      return response;
    }

    HttpConnection.Response send(String method, String key, Headers headers, byte[] body)
        throws IOException {
      return send(method, "/" + BUCKET + "/" + key, "", headers, body);
    }
  }

  static Violation unexpected(String request, HttpConnection.Response response) {
    return new Violation(request + " was refused: " + response.status() + " " + response.text());
  }

  /** Creates the sources of copies. */
  void createSources() throws InterruptedException {
    var session = new Session();
    for (int number = 0; number < SOURCES; number++) {
      create(session, SOURCE_PREFIX + number, Headers.EMPTY, newBody());
    }
  }

  /** Creates an object that is long enough to be uploaded in packs. */
  void createLarge() throws InterruptedException {
    create(new Session(), "large-" + lastValue, Headers.EMPTY, newBody(PACKED_BYTES));
  }

  /** Creates an object that lies in stripes, and reads it until each cache would admit it. */
  void readOften() throws IOException, InterruptedException {
    var session = new Session();
    var key = "popular";
    create(session, key, Headers.EMPTY, newBody(STRIPED_BYTES));
    for (int count = 0; count < 3 * original.gateways.size(); count++) {
      read(session, key);
    }
  }

  /** Checks that an object which expires after a day outlives a short event. */
  void keepYoungObjectDuring(Network.Action event) throws IOException, InterruptedException {
    var young = new ExpiringObjects(scheduler);
    young.put(new Session(), newBody());
    event.run();
    young.check(new Session());
    // Random clients may have stored nothing that shows whether the rule still works.
    expiring.put(new Session(), newBody());
  }

  /**
   * Copies an object that lies in stripes, and deletes its only copy after a split between the two.
   * The stripes must remain. A copy that is made after the split would not share them.
   */
  void deleteOnlyCopyAfter(Network.Action split) throws IOException, InterruptedException {
    var session = new Session();
    var source = SOURCE_PREFIX + SOURCES;
    var copy = "copy";
    create(session, source, Headers.EMPTY, newBody(STRIPED_BYTES));
    create(session, copy, copyOf(source), new byte[0]);
    split.run();
    deleteBeside(session, copy, source);
  }

  /**
   * Creates two neighbouring objects, and deletes one of them after both have moved into a pack.
   * The pack must remain. Random faults create this case too rarely.
   */
  void deleteOneNeighbourAfter(Network.Action packing) throws IOException, InterruptedException {
    var session = new Session();
    var deleted = "packed-1";
    var kept = "packed-2";
    create(session, deleted, Headers.EMPTY, newBody(STRIPED_BYTES));
    create(session, kept, Headers.EMPTY, newBody(STRIPED_BYTES));
    packing.run();
    deleteBeside(new Session(), deleted, kept);
  }

  /** Deletes one key, and repeats that until another key is confirmed to exist. */
  private void deleteBeside(Session session, String deleted, String kept)
      throws InterruptedException {
    until(() -> {
      change(
          histories.get(deleted),
          new Step.Delete(),
          () -> session.send("DELETE", deleted, Headers.EMPTY, new byte[0]));
      return session.send("HEAD", kept, Headers.EMPTY, new byte[0]);
    });
  }

  /** Repeats a request that writes the last value to a new key, until the key exists. */
  private void create(Session session, String key, Headers headers, byte[] body)
      throws InterruptedException {
    histories.put(key, new KeyHistory());
    var write = new Step.Write(lastValue);
    until(() -> {
      change(histories.get(key), write, () -> session.send("PUT", key, headers, body));
      return session.send("HEAD", key, Headers.EMPTY, new byte[0]);
    });
  }

  private void until(Request request) throws InterruptedException {
    while (true) {
      try {
        if (request.send().status() < 300) {
          return;
        }
      } catch (IOException unavailable) {
        // Try again.
      }
      Thread.sleep(1000);
    }
  }

  void createBuckets() throws InterruptedException {
    var session = new Session();
    until(() -> session.send("PUT", "/" + BUCKET, "", Headers.EMPTY, new byte[0]));
    var none = new byte[0];
    var enabled =
        "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>"
            .getBytes(StandardCharsets.UTF_8);
    for (var place : List.of(original, replica)) {
      var there = new Session(place);
      until(() -> there.send("PUT", "/" + place.bucket, "", Headers.EMPTY, none));
      until(() -> there.send("PUT", "/" + place.bucket, "versioning=", Headers.EMPTY, enabled));
    }
    until(() -> session.send("PUT", "/" + LimitedBucket.NAME, "", Headers.EMPTY, none));
    until(() -> session.send("PUT", "/" + OwnedObject.BUCKET, "", Headers.EMPTY, none));
    var locks = Headers.builder().add("x-amz-bucket-object-lock-enabled", "true").build();
    until(() -> session.send("PUT", "/" + OwnedObject.LOCKED, "", locks, none));
    until(() -> session.send("PUT", "/" + ExpiringObjects.BUCKET, "", Headers.EMPTY, none));
    until(() -> ExpiringObjects.putRules(session));
  }

  /** Sends a notification about each new version from now on. */
  void startNotifications() throws InterruptedException {
    var rules =
        ("<NotificationConfiguration><QueueConfiguration><Id>all</Id><Queue>%s</Queue>"
                + "<Event>s3:ObjectCreated:*</Event></QueueConfiguration>"
                + "</NotificationConfiguration>")
            .formatted(SimulatedGateway.RECEIVER)
            .getBytes(StandardCharsets.UTF_8);
    var session = new Session();
    until(() ->
        session.send("PUT", "/" + VersionKeeper.BUCKET, "notification=", Headers.EMPTY, rules));
  }

  /** Returns the versions that were stored in the original bucket with an acknowledgement. */
  Stream<String> storedVersions() {
    return keepers.stream().filter(keeper -> keeper.isIn(original)).flatMap(VersionKeeper::stored);
  }

  /** Copies all versions of a bucket to a target from now on. */
  void startReplication(String bucket, String target, boolean hasExisting)
      throws InterruptedException {
    var enabled = "<Status>Enabled</Status>";
    var rules =
        ("<ReplicationConfiguration><Role/><Rule><ID>all</ID>%1$s<Priority>1</Priority><Filter/>"
                + "<DeleteMarkerReplication>%1$s</DeleteMarkerReplication>"
                + "<DeleteReplication>%1$s</DeleteReplication>"
                + (hasExisting ? "<ExistingObjectReplication>%1$s</ExistingObjectReplication>" : "")
                + "<Destination><Bucket>%2$s</Bucket></Destination>"
                + "</Rule></ReplicationConfiguration>")
            .formatted(enabled, target)
            .getBytes(StandardCharsets.UTF_8);
    var session = new Session(bucket.equals(replica.bucket) ? replica : original);
    until(() -> session.send("PUT", "/" + bucket, "replication=", Headers.EMPTY, rules));
  }

  /** Returns how the replica differs from its bucket; empty if it is equal. */
  Optional<String> replicaProblem() throws IOException {
    return replicaProblem(replica);
  }

  Optional<String> replicaProblem(Place target) throws IOException {
    var source = VersionKeeper.list(new Session(original), original.bucket, "");
    var copies = VersionKeeper.list(new Session(target), target.bucket, "");
    var missing = new TreeMap<>(source);
    copies.forEach(missing::remove);
    copies.keySet().removeAll(source.keySet());
    return missing.isEmpty() && copies.isEmpty()
        ? Optional.empty()
        : Optional.of("the replica lacks " + missing + " and has too many: " + copies);
  }

  /** Reads each version that must exist, from its bucket or from a copy of that. */
  void readVersions(Place place) throws IOException {
    var session = new Session(place);
    for (var keeper : keepers) {
      keeper.readAll(session);
    }
  }

  /** Gives half of the plain uploads this storage class from now on. */
  void alsoUse(String storageClass) {
    otherClass = Optional.of(Headers.builder().add("x-amz-storage-class", storageClass).build());
  }

  /** Keeps sending requests until {@link #stop}. */
  void run(Duration maxPause) throws InterruptedException {
    running++;
    var random = scheduler.random();
    var session = new Session();
    // No key begins with another key, because each is listed by its prefix.
    var place = isCopiedBack && keepers.size() % 2 == 1 ? replica : original;
    var keeper = new VersionKeeper(this, place, "key-" + keepers.size() + "-");
    keepers.add(keeper);
    var object = new OwnedObject(this, "object-" + owned.size());
    owned.add(object);
    while (!isStopped) {
      Thread.sleep(Duration.ofNanos((long) (random.nextDouble() * maxPause.toNanos())));
      try {
        int choice = random.nextInt(10);
        if (choice < 2) {
          keeper.operate(random.nextInt(1 << 20));
        } else if (choice == 2) {
          object.operate(random.nextInt(1 << 20));
        } else {
          operate(session, operations.get(random.nextInt(operations.size())));
        }
      } catch (IOException unavailable) {
        failed++;
        if (isCalm) {
          throw new Violation("a request failed although all is well: " + unavailable.getMessage());
        }
      }
    }
    running--;
  }

  /** Keeps overwriting some larger objects until {@link #stop}, which leaves much garbage. */
  void overwriteBulk(int keyCount, Duration maxPause) throws InterruptedException {
    running++;
    var random = scheduler.random();
    var session = new Session();
    while (!isStopped) {
      Thread.sleep(Duration.ofNanos(random.nextLong(maxPause.toNanos())));
      var key = BULK_PREFIX + random.nextInt(keyCount);
      try {
        put(session, key, newBody(STRIPED_BYTES + random.nextInt(BULK_BYTES)));
      } catch (IOException unavailable) {
        failed++;
        Thread.sleep(Duration.ofSeconds(2));
      }
    }
    running--;
  }

  /**
   * Deletes some of those objects, as the owner of a full store would. Replication enables
   * versioning, so their noncurrent versions are deleted too.
   */
  void deleteBulk() throws IOException {
    var session = new Session();
    for (var key : histories.keySet()) {
      if (key.startsWith(BULK_PREFIX) && scheduler.random().nextBoolean()) {
        delete(session, key);
      }
    }
    var query = "prefix=" + BULK_PREFIX + "&versions=";
    var listing = session.send("GET", "/" + BUCKET, query, Headers.EMPTY, new byte[0]);
    for (var version : NONCURRENT.matcher(listing.text()).results().toList()) {
      var path = "/" + BUCKET + "/" + version.group(1);
      var id = "versionId=" + version.group(2);
      var deleted = session.send("DELETE", path, id, Headers.EMPTY, new byte[0]);
      if (deleted.status() != 204) {
        throw unexpected("DELETE " + path + " " + id, deleted);
      }
    }
  }

  private void put(Session session, String key, byte[] body) throws IOException {
    var history = histories.computeIfAbsent(key, _ -> new KeyHistory());
    var headers = otherClass.filter(_ -> scheduler.random().nextBoolean()).orElse(Headers.EMPTY);
    change(history, new Step.Write(lastValue), () -> session.send("PUT", key, headers, body));
  }

  private void delete(Session session, String key) throws IOException {
    change(
        histories.get(key),
        new Step.Delete(),
        () -> session.send("DELETE", key, Headers.EMPTY, new byte[0]));
  }

  /** Makes all sessions connect again, because their gateways were restarted on purpose. */
  void reconnect() {
    restartCount++;
  }

  /** Lets clients begin again. */
  void resume() {
    isStopped = false;
  }

  /** Continues without faults: from now on, each request must succeed. */
  void continueInCalm() {
    resume();
    isCalm = true;
  }

  void stop() {
    isStopped = true;
  }

  boolean areIdle() {
    return running == 0;
  }

  private String key(Random random) {
    int slot = random.nextInt(ACTIVE_KEYS);
    while (active.size() <= slot) {
      active.add("key-" + histories.size());
      histories.put(active.getLast(), new KeyHistory());
    }
    if (histories.get(active.get(slot)).size() > OPERATIONS_PER_KEY) {
      active.set(slot, "key-" + histories.size());
      histories.put(active.get(slot), new KeyHistory());
    }
    return active.get(slot);
  }

  private interface Request {
    HttpConnection.Response send() throws IOException;
  }

  private void operate(Session session, Operation operation) throws IOException {
    var random = scheduler.random();
    var key = key(random);
    var history = histories.get(key);
    switch (operation) {
      case PUT -> put(session, key, newBody());
      case PUT_IF_ABSENT -> putIf(session, key, "if-none-match", "*", KeyHistory.ABSENT);
      case PUT_IF_UNCHANGED -> {
        var head = session.send("HEAD", key, Headers.EMPTY, new byte[0]);
        if (head.status() == 200) {
          var tag = head.headers().first("etag").orElseThrow();
          putIf(session, key, "if-match", tag, value(tag));
        }
      }
      case DELETE -> delete(session, key);
      case DELETE_SEVERAL -> deleteSeveral(session, new TreeSet<>(List.of(key, key(random))));
      case UPLOAD -> upload(session, key, random);
      case COPY -> {
        var source = SOURCE_PREFIX + random.nextInt(SOURCES);
        long called = now();
        var found = session.send("HEAD", source, Headers.EMPTY, new byte[0]);
        long value = found.status() == 200 ? value(found.headers().first("etag").orElseThrow()) : 0;
        completed(histories.get(source), new Step.Read(value), called);
        change(
            history,
            new Step.Write(value),
            () -> session.send("PUT", key, copyOf(source), new byte[0]));
      }
      case LIST -> list(session);
      case READ -> read(session, key);
      case EXPIRE -> {
        expiring.put(session, newBody());
        expiring.check(session);
      }
      case FILL -> limited.operate(session, random.nextInt(1 << 20));
    }
  }

  /** Returns the digest that requests with some documents need. */
  static Headers digest(byte[] document) {
    var digest = Base64.getEncoder().encodeToString(HexFormat.of().parseHex(md5(document)));
    return Headers.builder().add("content-md5", digest).build();
  }

  private void deleteSeveral(Session session, Set<String> keys) throws IOException {
    var objects = new StringBuilder("<Delete>");
    keys.forEach(key -> objects.append("<Object><Key>").append(key).append("</Key></Object>"));
    var document = objects.append("</Delete>").toString().getBytes(StandardCharsets.UTF_8);
    long called = now();
    HttpConnection.Response response;
    try {
      response = session.send("POST", "/" + BUCKET, "delete=", digest(document), document);
    } catch (IOException unknown) {
      keys.forEach(key -> histories.get(key).unacknowledged(new Step.Delete(), called));
      throw unknown;
    }
    if (response.status() != 200 || response.text().contains("<Error>")) {
      throw unexpected("deletion of " + keys, response);
    }
    keys.forEach(key -> completed(histories.get(key), new Step.Delete(), called));
  }

  private static Headers copyOf(String source) {
    return Headers.builder().add("x-amz-copy-source", "/" + BUCKET + "/" + source).build();
  }

  /** Writes if the key still has a value. */
  private void putIf(Session session, String key, String condition, String tag, long expected)
      throws IOException {
    var body = newBody();
    long value = lastValue;
    var history = histories.get(key);
    var swap = new Step.Swap(expected, value);
    writes.computeIfAbsent(value, _ -> new Writes()).sent++;
    long called = now();
    HttpConnection.Response response;
    try {
      response = session.send("PUT", key, Headers.builder().add(condition, tag).build(), body);
    } catch (IOException unknown) {
      history.unacknowledged(swap, called);
      throw unknown;
    }
    switch (response.status()) {
      case 200 -> completed(history, swap, called);
      case 412 -> completed(history, new Step.RefusedSwap(expected), called);
      case 404 -> completed(history, new Step.Read(KeyHistory.ABSENT), called);
      default -> throw unexpected("conditional PUT " + key, response);
    }
  }

  /** Uploads an object as one part, which is sometimes sent twice. */
  private void upload(Session session, String key, Random random) throws IOException {
    var path = "/" + BUCKET + "/" + key;
    var none = new byte[0];
    var begun = session.send("POST", path, "uploads=", Headers.EMPTY, none);
    var upload = begun.element("UploadId").orElseThrow(() -> unexpected("upload " + key, begun));
    var query = "partNumber=1&uploadId=" + upload;
    if (random.nextBoolean()) {
      var replaced = newBody();
      var _ = session.send("PUT", path, query, Headers.EMPTY, replaced);
    }
    var body = newBody();
    long value = lastValue;
    var stored = session.send("PUT", path, query, Headers.EMPTY, body);
    if (random.nextInt(5) == 0) {
      var aborted = session.send("DELETE", path, "uploadId=" + upload, Headers.EMPTY, none);
      if (aborted.status() != 204) {
        throw unexpected("abort of an upload of " + key, aborted);
      }
      return;
    }
    var tag = stored.headers().first("etag").orElseThrow(() -> unexpected("part " + key, stored));
    values.put(md5(HexFormat.of().parseHex(unquoted(tag))) + "-1", value);
    var parts =
        ("<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>%s</ETag></Part>"
                + "</CompleteMultipartUpload>")
            .formatted(tag)
            .getBytes(StandardCharsets.UTF_8);
    change(
        histories.get(key),
        new Step.Write(value),
        () -> session.send("POST", path, "uploadId=" + upload, Headers.EMPTY, parts));
  }

  private void change(KeyHistory history, Step step, Request request) throws IOException {
    long called = now();
    if (step instanceof Step.Write(var value)) {
      writes.computeIfAbsent(value, _ -> new Writes()).sent++;
    }
    HttpConnection.Response response;
    try {
      response = request.send();
    } catch (IOException unknown) {
      history.unacknowledged(step, called);
      throw unknown;
    }
    if (response.status() >= 300) {
      throw unexpected(step.toString(), response);
    }
    completed(history, step, called);
  }

  private void completed(KeyHistory history, Step step, long called) {
    acknowledged++;
    switch (step) {
      case Step.Write(var value) -> writes.get(value).acknowledged++;
      case Step.Swap(var _, var value) -> writes.get(value).acknowledged++;
      default -> {}
    }
    scheduler.note(step.hashCode());
    history.completed(step, called, now());
  }

  /** Returns moments in their order, all different. */
  private long now() {
    return ++lastMoment;
  }

  /** Reads a key, or a range of it, and adds the result to its history. */
  private void read(Session session, String key) throws IOException {
    var random = scheduler.random();
    int from = random.nextInt(4) == 0 ? random.nextInt(10_000) : 0;
    var range = Headers.builder().add("range", "bytes=" + from + "-").build();
    long called = now();
    var response = session.send("GET", key, from == 0 ? Headers.EMPTY : range, new byte[0]);
    switch (response.status()) {
      case 404 -> completed(histories.get(key), new Step.Read(KeyHistory.ABSENT), called);
      case 416 -> {}
      case 200, 206 -> {
        long value = value(response.headers().first("etag").orElseThrow());
        checkBody(key, response, value, from);
        completed(histories.get(key), new Step.Read(value), called);
      }
      default -> throw unexpected("GET " + key, response);
    }
  }

  void checkBody(String key, HttpConnection.Response response, long value, int from) {
    int length = response.body().length;
    var expected = body(value, from + length);
    if (response.status() >= 300
        || !Arrays.equals(expected, from, from + length, response.body(), 0, length)) {
      throw new Violation(
          key + ": the body is not the one that was written, status " + response.status());
    }
  }

  /** Lists all keys: one read of each active one. */
  private void list(Session session) throws IOException {
    var keys = List.copyOf(active);
    long called = now();
    var response =
        session.send("GET", "/" + BUCKET, "list-type=2&prefix=key-", Headers.EMPTY, new byte[0]);
    if (response.status() != 200) {
      throw unexpected("listing", response);
    }
    var found = new HashMap<String, Long>();
    var entries = LISTED.matcher(response.text());
    while (entries.find()) {
      found.put(entries.group(1), value(entries.group(2)));
    }
    for (var key : keys) {
      var value = found.getOrDefault(key, KeyHistory.ABSENT);
      completed(histories.get(key), new Step.Read(value), called);
    }
  }

  private static int length(Random random) {
    return switch (random.nextInt(20)) {
      case 0 -> 40_000 + random.nextInt(random.nextInt(40) == 0 ? LARGE_BYTES : 160_000);
      case 1, 2, 3, 4 -> 17_000 + random.nextInt(10_000);
      default -> 8 + random.nextInt(2000);
    };
  }

  /** Returns a new body, which stands for the last value. */
  byte[] newBody() {
    return newBody(length(scheduler.random()));
  }

  private byte[] newBody(int length) {
    var body = body(++lastValue, length);
    values.put(md5(body), lastValue);
    return body;
  }

  /** Returns the first bytes of the body that a value stands for. */
  private static byte[] body(long value, int length) {
    var body = new byte[length];
    new Random(value).nextBytes(body);
    if (length >= Long.BYTES) {
      ByteBuffer.wrap(body).putLong(value);
    }
    return body;
  }

  private static String md5(byte[] bytes) {
    try {
      return HexFormat.of().formatHex(MessageDigest.getInstance("MD5").digest(bytes));
    } catch (NoSuchAlgorithmException impossible) {
      throw new IllegalStateException(impossible);
    }
  }

  private static String unquoted(String tag) {
    return tag.replace("\"", "").replace("&quot;", "");
  }

  long value(String tag) {
    var value = values.get(unquoted(tag));
    if (value == null) {
      throw new Violation("an object has an ETag that no upload had: " + tag);
    }
    return value;
  }

  void awaitRenames() throws IOException, InterruptedException {
    for (var object : owned) {
      object.awaitRenames();
    }
  }

  void awaitExpiry() throws IOException, InterruptedException {
    expiring.awaitEnd(new Session());
  }

  /** Checks that the feed has each acknowledged write once, and no write that no client sent. */
  void checkChanges(Map<ChangeFeed, List<Change>> feeds) {
    var counts = new HashMap<Long, Integer>();
    feeds.forEach((feed, changes) -> {
      long sequence = 0;
      for (var change : changes) {
        if (change.sequence() != ++sequence) {
          throw new Violation("the change feed lacks number " + sequence);
        }
        if (feed.has(change.key())) {
          change.etag().ifPresent(tag -> counts.merge(value(tag.value()), 1, Integer::sum));
        }
      }
    });
    writes.forEach((value, requests) -> {
      int count = counts.getOrDefault(value, 0);
      if (count < requests.acknowledged || count > requests.sent) {
        throw new Violation(
            "value %d was sent %d and acknowledged %d times, but the change feed has it %d times"
                .formatted(value, requests.sent, requests.acknowledged, count));
      }
    });
  }

  /** Checks that a quota allows exactly what it says. */
  void checkQuota() throws IOException {
    limited.checkRest(new Session());
  }

  /** Counts the listed objects of a bucket and their bytes. */
  Query.Count measure(Session session, String bucket) throws IOException {
    var listing = session.send("GET", "/" + bucket, "list-type=2", Headers.EMPTY, new byte[0]);
    if (listing.status() != 200) {
      throw unexpected("listing of " + bucket, listing);
    }
    long objects = 0;
    long bytes = 0;
    var sizes = SIZE.matcher(listing.text());
    while (sizes.find()) {
      objects++;
      bytes += Long.parseLong(sizes.group(1));
    }
    return new Query.Count(objects, bytes);
  }

  /** Reads all keys and versions. Returns the failures, by key. */
  Map<String, String> readAll() {
    var session = new Session();
    var failures = new TreeMap<String, String>();
    for (var keeper : keepers) {
      try {
        keeper.check();
      } catch (IOException unavailable) {
        failures.put(VersionKeeper.BUCKET, unavailable.toString());
      }
    }
    for (var object : owned) {
      try {
        object.check();
      } catch (IOException unavailable) {
        failures.put(OwnedObject.BUCKET, unavailable.toString());
      }
    }
    for (var key : histories.keySet()) {
      try {
        read(session, key);
      } catch (IOException unavailable) {
        failures.put(key, unavailable.toString());
      }
    }
    return failures;
  }

  /** Checks that some order of the operations explains all results. */
  void check() {
    histories.forEach((key, history) ->
        history
            .violation()
            .ifPresent(text -> {
              throw new Violation(key + " is not linearizable: " + text);
            }));
  }
}
