package ninebark.deploy.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import ninebark.deploy.admin.client.AdminClient;
import ninebark.deploy.admin.cluster.FreePorts;
import ninebark.deploy.fixture.AdminPages;
import ninebark.deploy.fixture.CommandOutput;
import ninebark.deploy.fixture.ServerClock;
import ninebark.deploy.fixture.TestMachines;
import ninebark.deploy.fixture.TestStore;
import ninebark.deploy.membership.Membership;
import ninebark.storagenode.fixture.Waiting;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.LifecycleRule;
import software.amazon.awssdk.services.s3.model.S3Object;

/** Wrong clocks in the product's own wiring. {@code TimekeeperTest} has the rules in detail. */
@Tag("gate")
class WrongClocksTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(5);
  private static final Duration YEAR = Duration.ofDays(365);
  private static final Duration LOCK = Duration.ofDays(30);

  /** A rule with this many days of two seconds keeps objects for 90 real days. */
  private static final int KEPT_DAYS = 90 * 43_200;

  private static final String SHORT_DAYS = "lifecycle: {day-length: 2 s}\n";

  @TempDir Path folder;
  private volatile Duration error = Duration.ZERO;

  @Test
  @Tag("split")
  void a_clock_that_is_ahead_deletes_nothing_until_the_operator_confirms_it() throws Exception {
    String locked;
    try (var store = start();
        var s3 = store.client()) {
      locked = fill(s3);
      error = YEAR.plusHours(1);
      awaitFinding(store.pages(), "ahead of the store's time");
      assertProtected(s3, locked);

      error = Duration.ZERO;
      Waiting.await(TIMEOUT, () -> !findings(store.pages()).contains("store's time"));
      assertRulesWork(s3);
    }
    error = YEAR;
    try (var store = start();
        var s3 = store.client()) {
      assertProtected(s3, locked);
      var remote = new AdminClient(store.pages().admin(), Optional.empty(), () -> TestStore.ROOT);
      var date = Map.of("date", Instant.now().plus(YEAR).toString());
      assertThatThrownBy(() -> remote.command("/clock/confirm", date))
          .hasMessageContaining("no access key may do this");
      assertThat(CommandOutput.printed(1, "node", "clock", "confirm", data()))
          .contains("Nothing was changed");
      assertProtected(s3, locked);

      assertThat(CommandOutput.printed(0, "node", "clock", "confirm", "--yes", data()))
          .contains("agrees with the clock");
      Waiting.await(TIMEOUT, () -> keys(s3).isEmpty());
      delete(s3, locked);
    }
  }

  /** The server is off for a year, and its clock has lost its battery by then. */
  @Test
  @Tag("split")
  void what_is_stored_while_the_clock_is_behind_gets_its_whole_time() throws Exception {
    error = YEAR.negated();
    start().close();
    error = YEAR.multipliedBy(-50);
    try (var store = start();
        var s3 = store.client()) {
      awaitFinding(store.pages(), "behind the store's time");
      var locked = fill(s3);
      error = Duration.ZERO;
      awaitFinding(store.pages(), "ahead of the store's time");
      CommandOutput.printed(0, "node", "clock", "confirm", "--yes", data());
      assertProtected(s3, locked);
      assertRulesWork(s3);
    }
  }

  @Test
  void one_wrong_clock_among_three_machines_is_named_and_leads_nothing() throws Exception {
    try (var machines =
        new TestMachines(folder, () -> FreePorts.findConsecutive(TestMachines.PORT_COUNT))) {
      List.of("a", "b", "c").forEach(name -> machines.configure(name, SHORT_DAYS));
      // The first machine leads the index and the background work.
      machines.setClock("a", new ServerClock(() -> error));
      machines.start("a", Map.of());
      machines.joinSecond();
      machines.join("c", machines.invite("b"));
      var name = Membership.read(folder.resolve("a")).orElseThrow().self().name();
      try (var s3 = machines.client("a")) {
        var locked = fill(s3);
        for (var wrong : List.of(YEAR, YEAR.negated())) {
          error = wrong;
          awaitFinding(
              machines.pages("c"), wrong.isNegative() ? "behind the other" : "ahead of the other");
          assertThat(findings(machines.pages("c"))).contains("the clock of " + name + " is");
          Waiting.await(TIMEOUT, () -> leadsNothing(machines.pages("a")));
          assertProtected(s3, locked);
          assertRulesWork(s3);
          var before = Instant.now().minusSeconds(10);
          put(s3, "locked", "new");
          var head = s3.headObject(r -> r.bucket("locked").key("new"));
          assertThat(head.lastModified()).isBetween(before, Instant.now().plusSeconds(10));
          assertThat(head.objectLockRetainUntilDate()).isAfter(before.plus(LOCK));
        }
      }
      error = Duration.ZERO;
      Waiting.await(TIMEOUT, () -> !findings(machines.pages("c")).contains("clock"));
    }
  }

  private static boolean leadsNothing(AdminPages pages) throws IOException {
    return pages.metric("ninebark_background_leader") + pages.metric("ninebark_index_leader") == 0;
  }

  private TestStore start() throws Exception {
    return TestStore.start(
        folder.resolve("data"),
        TestStore.FEW_DISKS + SHORT_DAYS,
        TestStore.KEYS,
        new ServerClock(() -> error));
  }

  private String data() {
    return "--data=" + folder.resolve("data");
  }

  /** Stores objects that a rule keeps for 90 days, and returns the id of a locked version. */
  private static String fill(S3Client s3) {
    s3.createBucket(r -> r.bucket("expiring"));
    put(s3, "expiring", "kept");
    s3.putBucketLifecycleConfiguration(r ->
        r.bucket("expiring")
            .lifecycleConfiguration(all ->
                all.rules(
                    rule("kept").expiration(after -> after.days(KEPT_DAYS)).build(),
                    rule("short").expiration(after -> after.days(1)).build(),
                    rule("sweep")
                        .expiration(at -> at.date(Instant.parse("2020-01-01T00:00:00Z")))
                        .build())));
    s3.createBucket(r -> r.bucket("locked").objectLockEnabledForBucket(true));
    s3.putObjectLockConfiguration(r ->
        r.bucket("locked")
            .objectLockConfiguration(lock ->
                lock.objectLockEnabled("Enabled")
                    .rule(rule ->
                        rule.defaultRetention(
                            kept -> kept.mode("COMPLIANCE").days((int) LOCK.toDays())))));
    put(s3, "locked", "another");
    return put(s3, "locked", "backup");
  }

  private static LifecycleRule.Builder rule(String prefix) {
    return LifecycleRule.builder().id(prefix).status("Enabled").filter(only -> only.prefix(prefix));
  }

  private static String put(S3Client s3, String bucket, String key) {
    return s3.putObject(r -> r.bucket(bucket).key(key), RequestBody.fromString(key)).versionId();
  }

  private static void delete(S3Client s3, String locked) {
    s3.deleteObject(r -> r.bucket("locked").key("backup").versionId(locked));
  }

  /** The deletion of the last key shows that a pass of the rules has examined the others. */
  private static void assertProtected(S3Client s3, String locked) throws Exception {
    awaitExpiry(s3, "sweep");
    assertThatThrownBy(() -> delete(s3, locked)).hasMessageContaining("Status Code: 403");
  }

  private static void assertRulesWork(S3Client s3) throws Exception {
    awaitExpiry(s3, "short");
  }

  private static void awaitExpiry(S3Client s3, String key) throws Exception {
    put(s3, "expiring", key);
    Waiting.await(TIMEOUT, () -> !keys(s3).contains(key));
    assertThat(keys(s3)).containsExactly("kept");
  }

  private static List<String> keys(S3Client s3) {
    return s3.listObjectsV2(r -> r.bucket("expiring")).contents().stream()
        .map(S3Object::key)
        .toList();
  }

  private static void awaitFinding(AdminPages pages, String text) throws Exception {
    Waiting.await(TIMEOUT, () -> findings(pages).contains(text));
  }

  private static String findings(AdminPages pages) throws IOException {
    return pages.json("/status").required("findings").toString();
  }
}
