package ninebark.lifecycle.pack;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.time.Duration;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import ninebark.erasure.Scheme;
import ninebark.lifecycle.rules.LifecycleConfig;
import ninebark.lifecycle.rules.TransitionWorker;
import ninebark.metadata.AccountId;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketName;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.ETag;
import ninebark.metadata.NewObject;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.ObjectLock;
import ninebark.metadata.Precondition;
import ninebark.metadata.Query;
import ninebark.metadata.Reencoding;
import ninebark.metadata.Reencoding.Stage;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.metadata.lifecycle.RemoteClasses;
import ninebark.metadata.snapshot.SnapshotNames;
import ninebark.storagenode.Extent;
import ninebark.storagenode.StripeKind;
import ninebark.storagenode.StripeOwner;
import ninebark.storagenode.fixture.MemoryStripes;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that all data of a storage class gets the configured encoding, and that nothing else is
 * rewritten.
 */
class ReencodingWorkerTest {
  private static final Scheme OLD = Scheme.rs(6, 2);
  private static final Scheme NEW = Scheme.rs(8, 3);
  private static final Scheme COLD = Scheme.rs(10, 4);
  private static final int COUNT = 30;
  private static final int LENGTH = 2_000;

  /** Versions that have the right scheme are packed too. */
  private static final long REWRITTEN = COUNT * 2L;

  private final MemoryIndex index = new MemoryIndex(() -> now());
  private final MemoryStripes stripes = new MemoryStripes(700);
  private final LifecycleConfig config =
      new LifecycleConfig(
          Duration.ofDays(1), 1_000, 1L << 40, 10, new LifecycleConfig.Internal(7, 2, 2));
  private long serial;
  private Instant now = Instant.ofEpochMilli(1_000_000_000_000L);

  private Instant now() {
    return now;
  }

  private Bucket bucket(String name) {
    return index.query(new Query.FindBucket(new BucketName(name))).orElseThrow();
  }

  private static byte[] bytes(int seed) {
    var bytes = new byte[LENGTH];
    new Random(seed).nextBytes(bytes);
    return bytes;
  }

  private void put(String bucket, int number, String storageClass, Scheme scheme) throws Exception {
    var bytes = bytes(number);
    var md5 = HexFormat.of().formatHex(MessageDigest.getInstance("MD5").digest(bytes));
    try (var writer = stripes.write(new StripeOwner(1, "k", ++serial, 0), scheme)) {
      writer.write(ByteBuffer.wrap(bytes));
      index.submit(
          new Command.PutObject(
              bucket(bucket).id(),
              new ObjectKey(storageClass + number),
              new NewObject(
                  new ETag(md5),
                  LENGTH,
                  storageClass,
                  new AccountId("a"),
                  List.of(),
                  List.of(),
                  new Content.Striped(writer.finish())),
              Precondition.NONE));
    }
  }

  private Scheme schemeOf(String bucket, int number, String storageClass) throws IOException {
    var key = new ObjectKey(storageClass + number);
    var found = index.query(new Query.ReadObject(bucket(bucket).id(), key)).hit().orElseThrow();
    var extents = ((Content.Striped) found.content()).extents();
    assertThat(stripes.content(extents)).isEqualTo(bytes(number));
    var groups = extents.stream().map(Extent::group).distinct().toList();
    assertThat(groups).hasSize(1);
    return stripes.map().group(groups.getFirst()).orElseThrow().scheme();
  }

  /** Creates a worker as after a restart: all progress is in the index. */
  private ReencodingWorker reencodings() {
    List.of(NEW, COLD).forEach(stripes::addGroup);
    var transitions =
        new TransitionWorker(
            index,
            stripes,
            () -> Map.of("STANDARD", StripeKind.of(NEW), "GLACIER_IR", StripeKind.of(COLD)),
            RemoteClasses.NONE,
            stripes::map,
            () -> ++serial,
            () -> false,
            config);
    return new ReencodingWorker(
        index,
        stripes,
        stripes::map,
        transitions,
        () -> {},
        () -> now,
        config,
        new SimpleMeterRegistry());
  }

  private ReencodingWorker measured() throws IOException {
    var worker = reencodings();
    worker.measureBacklog();
    return worker;
  }

  private Reencoding status() throws IOException {
    return status("STANDARD");
  }

  private Reencoding status(String storageClass) throws IOException {
    return reencodings().status().stream()
        .filter(run -> run.storageClass().equals(storageClass))
        .findFirst()
        .orElseThrow();
  }

  private void runUntilDone() throws IOException {
    int turns = 0;
    while (measured().runOnce()) {
      assertThat(++turns).isLessThan(100);
    }
  }

  @Test
  void each_page_can_be_reencoded_by_another_process() throws Exception {
    for (var name : List.of("one", "two", "three")) {
      index.submit(new Command.CreateBucket(new BucketName(name), new AccountId("a"), "us-east-1"));
    }
    for (int number = 0; number < COUNT; number++) {
      put("one", number, "STANDARD", OLD);
      put("three", number, "STANDARD", number % 2 == 0 ? OLD : NEW);
      put("three", number, "GLACIER_IR", OLD);
    }
    assertThat(reencodings().startClass("NO_SUCH_CLASS")).isFalse();
    runUntilDone();
    assertThat(status("all").counts()).as("nothing is a day old").isEqualTo(Reencoding.Counts.ZERO);
    assertThat(reencodings().startClass("STANDARD")).isTrue();
    runUntilDone();
    assertThat(status().stage()).isEqualTo(Stage.FINISHED);
    assertThat(status().counts())
        .isEqualTo(new Reencoding.Counts(2L * COUNT, REWRITTEN, LENGTH * REWRITTEN, 0));
    for (int number = 0; number < COUNT; number++) {
      assertThat(schemeOf("one", number, "STANDARD")).isEqualTo(NEW);
      assertThat(schemeOf("three", number, "STANDARD")).isEqualTo(NEW);
      assertThat(schemeOf("three", number, "GLACIER_IR")).isEqualTo(OLD);
    }
  }

  @Test
  void stopping_takes_effect_after_the_current_page() throws Exception {
    index.submit(new Command.CreateBucket(new BucketName("one"), new AccountId("a"), "us-east-1"));
    for (int number = 0; number < COUNT; number++) {
      put("one", number, "STANDARD", OLD);
    }
    reencodings().startClass("STANDARD");
    reencodings().runOnce();
    var inHand = status();
    reencodings().stopClass("STANDARD");
    index.submit(new Command.SaveReencoding(inHand));
    assertThat(status().stage()).isEqualTo(Stage.STOPPED);
    runUntilDone();
    assertThat(status().stage()).isEqualTo(Stage.STOPPED);
    now = now.plusSeconds(1);
    reencodings().startClass("STANDARD");
    assertThat(status())
        .isEqualTo(Reencoding.start("STANDARD", now, "{GLACIER_IR=RS(10,4), STANDARD=RS(8,3)}"));
  }

  @Test
  void a_version_that_cannot_be_written_is_counted_and_the_others_continue() throws Exception {
    index.submit(new Command.CreateBucket(new BucketName("one"), new AccountId("a"), "us-east-1"));
    put("one", 2, "STANDARD", OLD);
    reencodings().startClass("STANDARD");
    runUntilDone();
    put("one", 1, "STANDARD", OLD);
    now = now.plusSeconds(1);
    stripes.degrades = true;

    reencodings().startClass("STANDARD");
    while (reencodings().runOnce()) {
      assertThat(status().counts().examined()).isLessThanOrEqualTo(2);
    }
    assertThat(status().counts()).isEqualTo(new Reencoding.Counts(2, 0, 0, 1));
    assertThat(schemeOf("one", 1, "STANDARD")).isEqualTo(OLD);
  }

  @Test
  void a_version_that_cannot_be_read_is_counted_and_the_others_continue() throws Exception {
    index.submit(new Command.CreateBucket(new BucketName("one"), new AccountId("a"), "us-east-1"));
    put("one", 1, "STANDARD", OLD);
    put("one", 2, "STANDARD", OLD);
    var found =
        index
            .query(new Query.ReadObject(bucket("one").id(), new ObjectKey("STANDARD1")))
            .hit()
            .orElseThrow();
    ((Content.Striped) found.content())
        .extents()
        .forEach(extent -> stripes.unreadable.add(extent.stripe()));

    reencodings().startClass("STANDARD");
    runUntilDone();

    assertThat(status().counts().failed()).isOne();
    assertThat(schemeOf("one", 1, "STANDARD")).isEqualTo(OLD);
    assertThat(schemeOf("one", 2, "STANDARD")).isEqualTo(NEW);
  }

  @Test
  void a_version_with_a_future_date_is_reencoded_once() throws Exception {
    index.submit(new Command.CreateBucket(new BucketName("one"), new AccountId("a"), "us-east-1"));
    now = now.plus(Duration.ofDays(2));
    runUntilDone();
    var correct = now;
    now = now.plus(Duration.ofDays(1_000));
    put("one", 1, "STANDARD", OLD);
    now = correct.plus(Duration.ofDays(1));
    put("one", 2, "STANDARD", OLD);

    runUntilDone();
    assertThat(schemeOf("one", 1, "STANDARD")).isEqualTo(NEW);
    assertThat(schemeOf("one", 2, "STANDARD")).as("younger than a day").isEqualTo(OLD);

    now = now.plus(Duration.ofDays(1));
    runUntilDone();
    assertThat(status(Reencoding.QUEUED).counts().rewritten()).isOne();
  }

  @Test
  void data_settles_when_it_is_a_day_old_and_once_only() throws Exception {
    index.submit(new Command.CreateBucket(new BucketName("one"), new AccountId("a"), "us-east-1"));
    var snapshots = SnapshotNames.BUCKET;
    index.submit(new Command.CreateBucket(snapshots, new AccountId("a"), "us-east-1"));
    put(snapshots.value(), 1, "STANDARD", OLD);
    put("one", 1, "STANDARD", OLD);
    put("one", 1, "GLACIER_IR", OLD);
    runUntilDone();
    assertThat(schemeOf("one", 1, "STANDARD")).isEqualTo(OLD);
    now = now.plus(Duration.ofDays(1));
    put("one", 2, "STANDARD", NEW);
    runUntilDone();
    assertThat(schemeOf("one", 1, "STANDARD")).isEqualTo(NEW);
    assertThat(schemeOf("one", 1, "GLACIER_IR")).isEqualTo(COLD);
    assertThat(status(Reencoding.QUEUED).counts().examined()).isEqualTo(2);
    assertThat(schemeOf(snapshots.value(), 1, "STANDARD")).isEqualTo(OLD);
    now = now.plus(Duration.ofDays(1));
    runUntilDone();
    assertThat(status(Reencoding.QUEUED).counts())
        .isEqualTo(new Reencoding.Counts(1, 1, LENGTH, 0));

    var last = status(Reencoding.QUEUED);
    now = now.plus(Duration.ofDays(1));
    runUntilDone();
    assertThat(status(Reencoding.QUEUED)).as("an empty queue gets no run").isEqualTo(last);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_copy_in_a_weaker_class_does_not_weaken_the_data_that_it_shares(boolean hasOtherCompression)
      throws Exception {
    stripes.hasOtherCompression = hasOtherCompression;
    index.submit(new Command.CreateBucket(new BucketName("one"), new AccountId("a"), "us-east-1"));
    put("one", 1, "GLACIER_IR", COLD);
    var id = bucket("one").id();
    var source =
        index.query(new Query.HeadObject(id, new ObjectKey("GLACIER_IR1"))).hit().orElseThrow();
    index.submit(
        new Command.CopyObject(
            id,
            new ObjectKey("STANDARD1"),
            new Command.CopySource(
                id, source.key(), source.version(), source.etag(), Optional.empty()),
            new Command.CopyAttributes(
                "STANDARD",
                new AccountId("a"),
                List.of(),
                List.of(),
                List.of(),
                List.of(),
                ObjectLock.NONE),
            false,
            Precondition.NONE));

    reencodings().startClass("STANDARD");
    runUntilDone();

    assertThat(status().counts()).isEqualTo(new Reencoding.Counts(1, 0, 0, 0));
    assertThat(schemeOf("one", 1, "GLACIER_IR")).isEqualTo(COLD);
  }
}
