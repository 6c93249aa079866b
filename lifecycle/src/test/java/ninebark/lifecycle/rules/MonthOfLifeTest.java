package ninebark.lifecycle.rules;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Random;
import java.util.stream.Collectors;
import ninebark.erasure.Scheme;
import ninebark.lifecycle.rules.AgeModel.Version;
import ninebark.metadata.AccountId;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketId;
import ninebark.metadata.BucketName;
import ninebark.metadata.Command;
import ninebark.metadata.Command.LifecycleTarget;
import ninebark.metadata.Content;
import ninebark.metadata.DocumentName;
import ninebark.metadata.ETag;
import ninebark.metadata.Garbage;
import ninebark.metadata.Index;
import ninebark.metadata.NewObject;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.ObjectLock;
import ninebark.metadata.Precondition;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.Retention;
import ninebark.metadata.Tag;
import ninebark.metadata.UploadId;
import ninebark.metadata.VersionId;
import ninebark.metadata.VersionListing;
import ninebark.metadata.VersionSelector;
import ninebark.metadata.Versioning;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.metadata.lifecycle.ClassOrder;
import ninebark.metadata.lifecycle.LifecycleEvaluator;
import ninebark.metadata.lifecycle.LifecycleRule;
import ninebark.metadata.lifecycle.LifecycleRule.Expiration;
import ninebark.metadata.lifecycle.LifecycleRule.Filter;
import ninebark.metadata.lifecycle.LifecycleRule.NoncurrentExpiration;
import ninebark.metadata.lifecycle.LifecycleRule.When;
import ninebark.metadata.lifecycle.LifecycleRules;
import ninebark.metadata.lifecycle.LifecycleRules.SmallObjects;
import ninebark.metadata.lifecycle.RemoteClasses;
import ninebark.storagenode.StripeKind;
import ninebark.storagenode.StripeOwner;
import ninebark.storagenode.fixture.MemoryStripes;
import org.junit.jupiter.api.Test;

/**
 * Simulates a month of writes, deletes, tags, locks and changing rules in three buckets, and
 * compares each day with {@link AgeModel}.
 */
@org.junit.jupiter.api.Tag("gate")
class MonthOfLifeTest {
  private static final AccountId OWNER = new AccountId("owner");
  private static final DocumentName DOCUMENT = DocumentName.of("lifecycle");
  private static final Instant BEGIN = Instant.parse("2026-03-01T00:00:00Z");
  private static final Tag RED = new Tag("colour", "red");
  private static final Tag BLUE = new Tag("colour", "blue");
  private static final int DAYS = 31;

  /** Number of keys, a third of them in each bucket; higher for a longer test. */
  private static final int KEYS = Integer.getInteger("ninebark.keys", 1_500);

  /** Time between two client actions, short enough that all happen before the day's pass. */
  private static final long STEP_MILLIS = Math.min(1_000, 3_600_000 / (KEYS / 6));

  private static final Map<String, Scheme> SCHEMES =
      Map.of(
          "STANDARD", Scheme.rs(6, 2),
          "STANDARD_IA", Scheme.rs(10, 4),
          "GLACIER_IR", Scheme.rs(11, 4),
          "GLACIER", Scheme.rs(12, 4),
          "DEEP_ARCHIVE", Scheme.rs(13, 4));

  private static final Map<String, StripeKind> KINDS =
      SCHEMES.entrySet().stream()
          .collect(Collectors.toMap(Map.Entry::getKey, each -> StripeKind.of(each.getValue())));

  private final long seed = Long.getLong("ninebark.seed", 20261121L);
  private final Random random = new Random(seed);
  private Instant now = BEGIN;
  private final MemoryIndex index = new MemoryIndex(() -> now);
  private final MemoryStripes stripes = new MemoryStripes(700);
  private final List<LifecycleRules> documents = new ArrayList<>();
  private final List<ComparedBucket> comparedBuckets = new ArrayList<>();
  private long serial;
  private long moved;

  /** A bucket in the index and its model. */
  private record ComparedBucket(BucketName name, AgeModel model) {}

  private final RuleSource source =
      new RuleSource() {
        @Override
        public DocumentName document() {
          return DOCUMENT;
        }

        @Override
        public Optional<LifecycleEvaluator> rules(Bucket bucket, boolean tiered) {
          return index
              .query(new Query.ReadDocument(bucket.id(), DOCUMENT))
              .map(text -> new LifecycleEvaluator(documents.get(Integer.parseInt(text))));
        }
      };

  private Bucket bucket(ComparedBucket compared) {
    return index.query(new Query.FindBucket(compared.name())).orElseThrow();
  }

  private void create(String name, boolean lock, Versioning versioning) {
    index.submit(
        new Command.CreateBucket(new BucketName(name), OWNER, "us-east-1", lock, Map.of()));
    var compared = new ComparedBucket(new BucketName(name), new AgeModel(versioning));
    if (!lock && versioning != Versioning.OFF) {
      index.submit(new Command.SetVersioning(bucket(compared).id(), Versioning.ENABLED));
      for (int i = 0; i < KEYS / 20; i++) {
        put(compared, key());
      }
      index.submit(new Command.SetVersioning(bucket(compared).id(), versioning));
    }
    comparedBuckets.add(compared);
  }

  private String key() {
    var folder = List.of("logs/", "logs/old/", "tmp/", "").get(random.nextInt(4));
    return folder + random.nextInt(KEYS / 3);
  }

  private String someKey(ComparedBucket compared) {
    var from = Optional.ofNullable(compared.model().keys.ceilingKey(key()));
    return from.orElseGet(this::key);
  }

  private Content content(ComparedBucket compared, String key, byte[] bytes) {
    if (bytes.length == 0 || (bytes.length < 2_000 && random.nextInt(3) > 0)) {
      return new Content.Inline(bytes);
    }
    var owner = new StripeOwner(bucket(compared).id().value(), key, ++serial, 0);
    try (var writer = stripes.write(owner, SCHEMES.get("STANDARD"))) {
      writer.write(ByteBuffer.wrap(bytes));
      return new Content.Striped(writer.finish());
    } catch (IOException impossible) {
      throw new UncheckedIOException(impossible);
    }
  }

  private static String md5(byte[] bytes) {
    try {
      return HexFormat.of().formatHex(MessageDigest.getInstance("MD5").digest(bytes));
    } catch (NoSuchAlgorithmException impossible) {
      throw new IllegalStateException(impossible);
    }
  }

  private void put(ComparedBucket compared, String key) {
    // Some objects have a size near the limit below which rules without a size filter ignore them.
    var bytes =
        new byte[random.nextInt(60) == 0 ? 131_000 + random.nextInt(144) : random.nextInt(2_000)];
    random.nextBytes(bytes);
    var content = content(compared, key, bytes);
    long length = bytes.length;
    var tags = List.of(List.<Tag>of(), List.of(RED), List.of(BLUE)).get(random.nextInt(3));
    var lock = ObjectLock.NONE;
    var bucket = bucket(compared);
    if (bucket.lock().isPresent() && random.nextInt(5) == 0) {
      lock =
          new ObjectLock(
              Optional.of(
                  new Retention(
                      Retention.Mode.GOVERNANCE,
                      now.plus(Duration.ofHours(random.nextInt(24 * 12))))),
              random.nextInt(4) == 0);
    }
    var etag = new ETag(md5(bytes));
    var reply =
        index.submit(
            new Command.PutObject(
                bucket.id(),
                new ObjectKey(key),
                new NewObject(
                    etag,
                    length,
                    "STANDARD",
                    OWNER,
                    List.of(),
                    List.of(),
                    tags,
                    List.of(),
                    lock,
                    content),
                Precondition.NONE));
    assertThat(reply).isInstanceOf(Reply.PutObject.Stored.class);
    var id = ((Reply.PutObject.Stored) reply).version().orElse(VersionId.NULL);
    var version = new Version(id, false, now, etag, length, tags, lock);
    if (bucket.versioning() == compared.model().versioning) {
      compared.model().push(key, version);
    } else {
      // The null version from before versioning was suspended.
      compared.model().versions(key).addFirst(version);
    }
  }

  private void delete(ComparedBucket compared, String key) {
    var versions = compared.model().versions(key);
    var exactly = !versions.isEmpty() && random.nextBoolean();
    var which =
        exactly
            ? Optional.of(versions.get(random.nextInt(versions.size())))
            : Optional.<Version>empty();
    var choice =
        which
            .<VersionSelector>map(version -> new VersionSelector.Exactly(version.id))
            .orElse(VersionSelector.CURRENT);
    switch (index.submit(
        new Command.DeleteObject(
            bucket(compared).id(), new ObjectKey(key), choice, Precondition.NONE, false))) {
      case Reply.DeleteObject.Deleted(var _, boolean _) -> {
        if (which.isPresent()) {
          versions.remove(which.get());
        } else {
          versions.clear();
        }
      }
      case Reply.DeleteObject.MarkerAdded(var id) ->
          compared
              .model()
              .push(key, new Version(id, true, now, new ETag("m"), 0, List.of(), ObjectLock.NONE));
      case Reply.DeleteObject.Locked() ->
          assertThat(AgeModel.isLocked(which.orElseThrow().lock, now)).isTrue();
      case Reply.DeleteObject.NotFound() -> assertThat(versions).isEmpty();
      case Reply.DeleteObject other -> throw new AssertionError(other);
    }
  }

  private void change(ComparedBucket compared, String key) {
    var objects =
        compared.model().versions(key).stream().filter(version -> !version.marker).toList();
    if (objects.isEmpty()) {
      return;
    }
    var version = objects.get(random.nextInt(objects.size()));
    var bucket = bucket(compared);
    var choice = new VersionSelector.Exactly(version.id);
    if (bucket.lock().isPresent() && random.nextBoolean()) {
      boolean hold = random.nextInt(3) == 0;
      index.submit(new Command.SetLegalHold(bucket.id(), new ObjectKey(key), choice, hold));
      version.lock = new ObjectLock(version.lock.retention(), hold);
    } else {
      var tags = random.nextBoolean() ? List.of(RED) : List.of(BLUE);
      index.submit(new Command.SetTags(bucket.id(), new ObjectKey(key), choice, tags));
      version.tags = tags;
    }
  }

  private void upload(ComparedBucket compared, String key) {
    var id = new UploadId("%032x".formatted(++serial));
    index.submit(
        new Command.CreateUpload(
            bucket(compared).id(),
            new ObjectKey(key),
            id,
            serial,
            "STANDARD",
            OWNER,
            List.of(),
            Optional.empty()));
    compared.model().uploads.put(id, new AgeModel.Upload(key, now));
  }

  private void act(ComparedBucket compared) {
    int chance = random.nextInt(100);
    if (chance < 60) {
      put(compared, key());
    } else if (chance < 78) {
      delete(compared, someKey(compared));
    } else if (chance < 97) {
      change(compared, someKey(compared));
    } else {
      upload(compared, key());
    }
  }

  private LifecycleRule rule() {
    var filter =
        new Filter(
            List.of("", "logs/", "logs/old/", "tmp/").get(random.nextInt(4)),
            random.nextInt(3) == 0 ? List.of(RED) : List.of(),
            random.nextInt(4) == 0 ? OptionalLong.of(500) : OptionalLong.empty(),
            random.nextInt(4) == 0 ? OptionalLong.of(1_500) : OptionalLong.empty());
    Optional<Expiration> expiration =
        switch (random.nextInt(4)) {
          case 0 -> Optional.empty();
          case 1 -> Optional.of(new Expiration.ExpiredDeleteMarkers());
          case 2 ->
              Optional.of(
                  new Expiration.Objects(
                      new When.OnDate(BEGIN.plus(Duration.ofDays(5 + random.nextInt(40))))));
          default ->
              Optional.of(new Expiration.Objects(new When.AfterDays(2 + random.nextInt(12))));
        };
    var noncurrent =
        random.nextBoolean()
            ? Optional.of(
                new NoncurrentExpiration(
                    1 + random.nextInt(6),
                    random.nextBoolean()
                        ? OptionalInt.of(1 + random.nextInt(3))
                        : OptionalInt.empty()))
            : Optional.<NoncurrentExpiration>empty();
    var transitions = new ArrayList<LifecycleRule.Transition>();
    var noncurrentTransitions = new ArrayList<LifecycleRule.NoncurrentTransition>();
    for (int i = random.nextInt(3); i > 0; i--) {
      transitions.add(
          new LifecycleRule.Transition(new When.AfterDays(random.nextInt(9)), target()));
      noncurrentTransitions.add(
          new LifecycleRule.NoncurrentTransition(
              random.nextInt(4),
              random.nextBoolean() ? OptionalInt.of(1 + random.nextInt(2)) : OptionalInt.empty(),
              target()));
    }
    return new LifecycleRule(
        Optional.empty(),
        random.nextInt(8) > 0,
        filter,
        expiration,
        transitions,
        noncurrent,
        noncurrentTransitions,
        random.nextInt(3) == 0 ? OptionalInt.of(1 + random.nextInt(7)) : OptionalInt.empty());
  }

  private String target() {
    return List.of("STANDARD_IA", "GLACIER_IR", "GLACIER", "DEEP_ARCHIVE").get(random.nextInt(4));
  }

  private void changeRules(ComparedBucket compared) {
    var rules = new ArrayList<LifecycleRule>();
    for (int i = random.nextInt(5); i >= 0; i--) {
      rules.add(rule());
    }
    boolean small = random.nextBoolean();
    documents.add(
        new LifecycleRules(
            rules,
            small ? SmallObjects.VARIES_BY_STORAGE_CLASS : SmallObjects.ALL_STORAGE_CLASSES_128K));
    compared.model().archivesTakeSmallObjects = small;
    index.submit(
        new Command.PutDocument(
            bucket(compared).id(), DOCUMENT, Integer.toString(documents.size() - 1)));
    compared.model().rules = rules;
  }

  /** A transition, decided before any action of its page is executed. */
  private record Move(Version version, String target, Optional<Instant> since) {}

  private long roundOf(ComparedBucket compared) {
    var model = compared.model();
    long ended = 0;
    var moves = new HashMap<String, List<Move>>();
    for (var key : List.copyOf(model.keys.keySet())) {
      var versions = model.versions(key);
      for (var version : versions) {
        var targets = model.targets(key, version, now);
        if (!targets.isEmpty() && !model.isExpirable(key, version, now)) {
          moves
              .computeIfAbsent(key, k -> new ArrayList<>())
              .add(new Move(version, targets.getFirst(), newer(versions, version)));
        }
      }
    }
    for (var key : List.copyOf(model.keys.keySet())) {
      var demanded =
          model.versions(key).stream()
              .filter(version -> model.isExpirable(key, version, now))
              .toList();
      for (var version : demanded.reversed()) {
        // Only the index knows the id of the new delete marker.
        var marker =
            model.addsMarker(key, version)
                ? Optional.of(listed(compared, key).getFirst().id())
                : Optional.<VersionId>empty();
        model.expire(key, version, marker, now);
        ended++;
      }
    }
    for (var entry : moves.entrySet()) {
      for (var move : entry.getValue()) {
        ended++;
        // An expiration on the same page may have given the version another newer neighbour. The
        // next pass then decides again.
        boolean stands =
            newer(model.versions(entry.getKey()), move.version()).equals(move.since())
                && model.targets(entry.getKey(), move.version(), now).contains(move.target());
        if (stands) {
          move.version().storageClass = move.target();
          moved++;
        }
      }
    }
    int before = model.uploads.size();
    model.uploads.values().removeIf(upload -> model.isExpirable(upload, now));
    return ended + before - model.uploads.size();
  }

  private static Optional<Instant> newer(List<Version> versions, Version version) {
    int place = versions.indexOf(version);
    return place > 0 ? Optional.of(versions.get(place - 1).created) : Optional.empty();
  }

  private record Listed(
      String key, VersionId id, boolean marker, Instant created, String storageClass) {}

  private List<Listed> listed(ComparedBucket compared, String prefix) {
    var all = new ArrayList<Listed>();
    Optional<VersionListing.Position> after = Optional.empty();
    do {
      var page =
          index.query(new Query.ListVersions(bucket(compared).id(), prefix, "", after, 1_000));
      for (var entry : page.entries()) {
        all.add(
            switch (entry) {
              case VersionListing.Entry.Version version ->
                  new Listed(
                      version.key(),
                      version.id(),
                      false,
                      version.lastModified(),
                      version.storageClass());
              case VersionListing.Entry.DeleteMarker marker ->
                  new Listed(marker.key(), marker.id(), true, marker.lastModified(), "STANDARD");
              case VersionListing.Entry.CommonPrefix common -> throw new AssertionError(common);
            });
      }
      after = page.resumeAfter();
    } while (after.isPresent());
    return all;
  }

  private void compare(ComparedBucket compared, String when) {
    var expected = new ArrayList<Listed>();
    compared
        .model()
        .keys
        .forEach((key, versions) ->
            versions.forEach(version ->
                expected.add(
                    new Listed(
                        key, version.id, version.marker, version.created, version.storageClass))));
    assertThat(listed(compared, ""))
        .as("%s %s, replay with -Dninebark.seed=%s", compared.name(), when, seed)
        .isEqualTo(expected);
    var open =
        index.query(
            new Query.ListUploads(bucket(compared).id(), "", "", "", Optional.empty(), 1_000_000));
    var ids = open.uploads().stream().map(upload -> upload.id()).collect(Collectors.toSet());
    assertThat(ids)
        .as("%s %s", compared.name(), when)
        .hasSameSizeAs(open.uploads())
        .isEqualTo(compared.model().uploads.keySet());
  }

  /** Checks that every object can be read and is stored in the scheme of its class. */
  private void compareBytes(ComparedBucket compared) {
    var bucket = bucket(compared);
    compared
        .model()
        .keys
        .forEach((key, versions) ->
            versions.stream()
                .filter(version -> !version.marker)
                .forEach(version -> compareBytes(bucket, key, version)));
  }

  private void compareBytes(Bucket bucket, String key, Version version) {
    var found =
        index
            .query(
                new Query.ReadObject(
                    bucket.id(), new ObjectKey(key), new VersionSelector.Exactly(version.id)))
            .hit()
            .orElseThrow();
    assertThat(found.info().tags()).isEqualTo(version.tags);
    if (found.content() instanceof Content.Striped(var extents)) {
      assertThat(extents)
          .as("%s %s", key, version)
          .allMatch(extent -> extent.group().value() == SCHEMES.get(version.storageClass).k());
      assertThat(md5(stripes.content(extents)))
          .as("%s %s", key, version)
          .isEqualTo(version.etag.value());
    }
  }

  private void garbageCollector() {
    List<Garbage> garbage;
    do {
      garbage = index.query(new Query.ListGarbage(now.toEpochMilli(), 1_000_000));
      garbage.forEach(row -> stripes.erase(row.extents()));
      index.submit(new Command.RemoveGarbage(garbage.stream().map(Garbage::id).toList()));
    } while (!garbage.isEmpty());
  }

  /** Checks that no unreferenced stripe remains once garbage is erased. */
  private void assertNoOrphans() throws IOException {
    now = now.plus(Duration.ofDays(1));
    garbageCollector();
    long named = 0;
    for (var compared : comparedBuckets) {
      for (var entry : compared.model().keys.entrySet()) {
        for (var version : entry.getValue()) {
          if (!version.marker) {
            var found =
                index.query(
                    new Query.ReadObject(
                        bucket(compared).id(),
                        new ObjectKey(entry.getKey()),
                        new VersionSelector.Exactly(version.id)));
            named +=
                found.hit().orElseThrow().content() instanceof Content.Striped(var extents)
                    ? extents.size()
                    : 0;
          }
        }
      }
      compareBytes(compared);
    }
    assertThat((long) stripes.count()).isEqualTo(named);
  }

  private void begin() {
    System.out.println("replay with -Dninebark.seed=" + seed);
    create("plain", false, Versioning.OFF);
    create("locked", true, Versioning.ENABLED);
    create("suspended", false, Versioning.SUSPENDED);
    comparedBuckets.forEach(this::changeRules);
  }

  /** Returns the number of actions that the preview forecasts for the next pass. */
  private long dueNow(ComparedBucket compared) throws IOException {
    var bucket = bucket(compared);
    return LifecyclePreview.of(
            index,
            bucket,
            source.rules(bucket, false).orElseThrow(),
            new ClassOrder(SCHEMES.keySet()),
            config(33),
            now)
        .lines()
        .stream()
        .mapToLong(line ->
            line.byHorizon()
                .getOrDefault(LifecyclePreview.Horizon.NOW, new LifecyclePreview.Tally(0, 0))
                .count())
        .sum();
  }

  private static LifecycleConfig config(int page) {
    return new LifecycleConfig(
        Duration.ofDays(1),
        Long.MAX_VALUE,
        Long.MAX_VALUE,
        10,
        new LifecycleConfig.Internal(page, 3, 1));
  }

  private LifecycleWorker worker(Index through, int page) {
    var transitions =
        new TransitionWorker(
            through,
            stripes,
            () -> KINDS,
            RemoteClasses.NONE,
            stripes::map,
            () -> ++serial,
            () -> false,
            config(page));
    return new LifecycleWorker(
        through, source, transitions, () -> now, config(page), new SimpleMeterRegistry());
  }

  private static void takeTurns(LifecycleWorker worker) throws IOException {
    while (worker.runOnce()) {
      // Runs turns until every bucket's pass is complete.
    }
  }

  @Test
  void each_day_ends_with_the_state_of_the_model() throws IOException {
    begin();
    long ended = 0;
    long begun = System.nanoTime();
    for (int day = 0; day < DAYS; day++) {
      var morning = BEGIN.plus(Duration.ofDays(day));
      for (int i = 0; i < KEYS / 6; i++) {
        now = morning.plus(Duration.ofHours(2)).plusMillis(i * STEP_MILLIS);
        for (var compared : comparedBuckets) {
          act(compared);
        }
      }
      if (day % 6 == 5) {
        comparedBuckets.forEach(this::changeRules);
      }
      // On some days another process takes over.
      now = morning.plus(Duration.ofHours(random.nextInt(12) + 4));
      var foretold = new HashMap<ComparedBucket, Long>();
      for (var compared : comparedBuckets) {
        foretold.put(compared, dueNow(compared));
      }
      var first = worker(index, 50);
      for (int turn = random.nextInt(4); turn > 0; turn--) {
        first.runOnce();
      }
      takeTurns(worker(index, 70));
      for (var compared : comparedBuckets) {
        long here = roundOf(compared);
        compare(compared, "day " + day);
        if (day % 6 == 0) {
          compareBytes(compared);
        }
        assertThat(foretold.get(compared)).as("preview of day %d", day).isEqualTo(here);
        ended += here;
      }
      garbageCollector();
    }
    System.out.printf(
        "%d actions, of them %d transitions, %d versions left, %.1f s%n",
        ended,
        moved,
        comparedBuckets.stream().mapToLong(compared -> listed(compared, "").size()).sum(),
        (System.nanoTime() - begun) / 1e9);
    assertThat(ended).isGreaterThan(KEYS);
    assertThat(moved).isGreaterThan(KEYS / 10);
    assertNoOrphans();
  }

  /** An index in which clients act between the evaluation of a page and its commands. */
  private final class ConcurrentClients implements Index {
    long refused;
    long done;

    @Override
    public <R extends Reply> R submit(Command<R> command) {
      if (!(command instanceof Command.Transition transition)) {
        return index.submit(command);
      }
      var compared = compared(transition.bucket());
      meddle(compared, transition.key().value());
      R reply = index.submit(command);
      check(compared, transition, (Reply.Transition) reply);
      return reply;
    }

    private ComparedBucket compared(BucketId bucket) {
      return comparedBuckets.stream()
          .filter(each -> bucket(each).id().equals(bucket))
          .findFirst()
          .orElseThrow();
    }

    private void check(
        ComparedBucket compared, Command.Transition transition, Reply.Transition reply) {
      if (!(reply instanceof Reply.Transition.Done)) {
        refused++;
        return;
      }
      moved++;
      var key = transition.key().value();
      var version =
          compared.model().versions(key).stream()
              .filter(each -> each.id.equals(transition.target().version()))
              .findFirst()
              .orElseThrow();
      assertThat(compared.model().targets(key, version, now))
          .as("%s, replay with -Dninebark.seed=%s", transition, seed)
          .contains(transition.toClass());
      version.storageClass = transition.toClass();
    }

    @Override
    public <R> R query(Query<R> query) {
      return index.query(query);
    }

    @Override
    public <R extends Reply> List<R> submitAll(List<? extends Command<R>> commands) {
      var replies = new ArrayList<R>();
      for (var command : commands) {
        if (command instanceof Command.Expire expire) {
          var compared = compared(expire.bucket());
          meddle(compared, expire.key().value());
          R reply = index.submit(command);
          check(compared, expire, (Reply.Expire) reply);
          replies.add(reply);
        } else {
          replies.add(index.submit(command));
        }
      }
      return replies;
    }

    private void meddle(ComparedBucket compared, String key) {
      // The clock of the pass stands still, while that of the clients advances.
      now = now.plusMillis(1);
      switch (random.nextInt(12)) {
        case 0 -> put(compared, key);
        case 1 -> delete(compared, key);
        case 2, 3 -> change(compared, key);
        case 4 -> {
          if (random.nextInt(40) == 0) {
            changeRules(compared);
          }
        }
        default -> {}
      }
    }

    private void check(ComparedBucket compared, Command.Expire expire, Reply.Expire reply) {
      var model = compared.model();
      var key = expire.key().value();
      var marker =
          reply instanceof Reply.Expire.MarkerAdded(var id)
              ? Optional.of(id)
              : Optional.<VersionId>empty();
      if (!(reply instanceof Reply.Expire.Removed) && marker.isEmpty()) {
        refused++;
        return;
      }
      done++;
      var why = "%s, replay with -Dninebark.seed=%s".formatted(expire, seed);
      if (expire.target() instanceof LifecycleTarget.OpenUpload(var id)) {
        var upload = Optional.ofNullable(model.uploads.remove(id)).orElseThrow();
        assertThat(model.isExpirable(upload, now)).as(why).isTrue();
        return;
      }
      var wanted =
          switch (expire.target()) {
            case LifecycleTarget.Current current -> current.version();
            case LifecycleTarget.Noncurrent noncurrent -> noncurrent.version();
            case LifecycleTarget.ExpiredDeleteMarker lonely -> lonely.version();
            case LifecycleTarget.OpenUpload upload -> throw new AssertionError(upload);
          };
      var version =
          model.versions(key).stream()
              .filter(each -> each.id.equals(wanted))
              .findFirst()
              .orElseThrow();
      // A null delete marker that replaced another has the same id, and differs only in its time.
      boolean sameName = version.marker && version.id.equals(VersionId.NULL);
      assertThat(sameName || model.isExpirable(key, version, now)).as(why).isTrue();
      assertThat(marker.isPresent()).as(why).isEqualTo(model.addsMarker(key, version));
      model.expire(key, version, marker, now);
    }
  }

  @Test
  void concurrent_client_requests_never_cause_an_action_without_a_matching_rule()
      throws IOException {
    begin();
    var meddling = new ConcurrentClients();
    for (int day = 0; day < DAYS; day += 2) {
      var morning = BEGIN.plus(Duration.ofDays(day));
      for (int i = 0; i < KEYS / 12; i++) {
        now = morning.plus(Duration.ofHours(2)).plusMillis(i * STEP_MILLIS);
        for (var compared : comparedBuckets) {
          act(compared);
        }
      }
      if (day % 6 == 4) {
        comparedBuckets.forEach(this::changeRules);
      }
      now = morning.plus(Duration.ofHours(8));
      takeTurns(worker(meddling, 100));
      for (var compared : comparedBuckets) {
        compare(compared, "day " + day);
        compareBytes(compared);
      }
      garbageCollector();
    }
    System.out.println(
        meddling.done + " done, " + moved + " moved, " + meddling.refused + " refused");
    assertThat(moved).isGreaterThan(KEYS / 20);
    assertNoOrphans();
    assertThat(meddling.done).isGreaterThan(KEYS / 4);
    assertThat(meddling.refused).isGreaterThan(10);
  }
}
