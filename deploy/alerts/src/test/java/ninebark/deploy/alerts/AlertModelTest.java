package ninebark.deploy.alerts;

import static ninebark.deploy.alerts.Alert.Type.ALERT;
import static ninebark.deploy.alerts.Alert.Type.REMINDER;
import static ninebark.deploy.alerts.Alert.Type.RESOLVED;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.stream.Stream;
import ninebark.deploy.status.DiskSubject;
import ninebark.deploy.status.Finding;
import ninebark.deploy.status.FindingText;
import ninebark.gateway.services.admin.AdminJson;
import ninebark.storagenode.fixture.Seeds;
import ninebark.storagenode.text.Phrase;
import org.junit.jupiter.api.Test;

/**
 * A model-based test that runs random episodes with one or three gateways, and compares the owner's
 * inboxes with what each episode deserves. Meanwhile, the index elects leaders and loses replies,
 * gateways race for it and stay idle until their due times, and one of the two receivers has
 * outages.
 */
class AlertModelTest {
  private static final Finding REPAIR = FindingText.SHARDS_MISSING.with("1 stripe misses");
  private static final Finding NO_INDEX = FindingText.INDEX_OFFLINE.with("no leader");
  private static final Finding FAILED_REQUESTS =
      FindingText.REQUESTS_FAIL.with("9 requests", "diary.txt is unreadable");
  private static final int MINUTE = 60;
  private static final int HOUR = 3_600;

  private enum Episode {
    BLIP(1),
    DEAD_DRIVE(1, ALERT, RESOLVED),
    FLAPPING_DRIVE(1, ALERT, RESOLVED),
    SECOND_DRIVE(1, ALERT, ALERT, RESOLVED),
    BECOMES_CRITICAL(1, ALERT, ALERT, RESOLVED),
    IGNORED_FOR_DAYS(1, ALERT, REMINDER, REMINDER, RESOLVED),
    DRIVE_BESIDE_LOCAL_PROBLEM(1, ALERT, ALERT, RESOLVED, RESOLVED),
    SYMPTOM_BESIDE_OLD_FAULT(1, ALERT, ALERT, RESOLVED, RESOLVED),
    IMPAIRMENT_OUTLASTS_EXPLANATION(1, ALERT, ALERT, RESOLVED),
    FULL_INDEX_BESIDE_NEW_FAULT(1, ALERT, ALERT, RESOLVED),
    DISK_FILLS_UP(1, ALERT, ALERT, RESOLVED),
    SECOND_BACKUP_PROBLEM(1, ALERT, ALERT, RESOLVED),
    PROBLEM_OUT_OF_SIGHT(1, ALERT, ALERT, RESOLVED, RESOLVED),
    NO_MAJORITY(1, ALERT, RESOLVED),
    ROLLING_RESTART(3),
    NO_RETURN(3, ALERT, RESOLVED),
    CRASH_DURING_RESTART(3, ALERT, RESOLVED),
    DIFFERENT_VIEWS(3, ALERT, RESOLVED),
    SHORT_PARTITION(3, ALERT, RESOLVED),
    /** Neither side can know that the other sends. */
    LONG_PARTITION(3, ALERT, ALERT, RESOLVED),
    SENDER_IS_REMOVED(3, ALERT, RESOLVED);

    final int gatewayCount;

    @SuppressWarnings("ImmutableEnumChecker") // List.of is immutable
    final List<Alert.Type> messages;

    Episode(int gatewayCount, Alert.Type... messages) {
      this.gatewayCount = gatewayCount;
      this.messages = List.of(messages);
    }
  }

  @Test
  void each_episode_causes_exactly_its_messages() {
    long first = Seeds.choose();
    for (long seed = first; seed < first + Integer.getInteger("ninebark.seeds", 6); seed++) {
      var world = new World(seed);
      var episodes = new ArrayList<>(List.of(Episode.values()));
      Collections.shuffle(episodes, world.random);
      episodes.stream()
          .filter(one -> one.gatewayCount <= world.gateways.size())
          .forEach(world::check);
    }
  }

  @Test
  void no_open_incident_hides_another_problem() {
    var problems =
        List.of(
            dead("d1"),
            FindingText.NO_REDUNDANCY.with("STANDARD", "wait"),
            FindingText.UPLOADS_FAIL.with("STANDARD", 5),
            FindingText.INDEX_FULL.with("no space"),
            FindingText.DISK_AVOIDED.with("d2"),
            FindingText.LINK_DOWN.with("a", "b"),
            FindingText.LINK_DOWN.with("a", "c"),
            FindingText.PARTITION_DOWN.with(1, "a, b, c"),
            FindingText.PARTITION_DOWN.with(2, "a, b, c"),
            FindingText.DISK_FULL.with("15c947ac of a"),
            FindingText.DISK_FULL.with("27d01b3e of b"),
            FindingText.KEY_DELETION.with("KMS key trial is deleted in 5 d"),
            FindingText.KEY_DELETION.with("KMS key photos is deleted in 5 d"),
            FindingText.QUOTA_ALMOST_FULL.with("bucket 2025-01-logs", "95 %", ""),
            FindingText.QUOTA_ALMOST_FULL.with("bucket 2026-01-logs", "95 %", ""),
            FindingText.WORKER_FAILS.with("repair", "20 min", "diary.txt", ""),
            FindingText.WORKER_FAILS.with("scrubbing", "20 min", "diary.txt", ""));
    long seed = Seeds.choose();
    for (var first : problems) {
      for (var second : problems) {
        if (!first.equals(second)) {
          new World(seed).checkSuccession(first, second);
        }
      }
    }
  }

  @Test
  void tenants_cause_few_messages_and_neither_stop_the_heartbeat_nor_delay_a_fault() {
    var world = new World(Seeds.choose());
    world.story = "-Dninebark.seed=" + world.seed;
    var kinds =
        List.<IntFunction<Finding>>of(
            number -> FindingText.KEY_DELETION.with("KMS key k" + number + " is deleted in 5 d"),
            number -> FindingText.QUOTA_ALMOST_FULL.with("bucket b" + number, "95 %", ""),
            number -> FindingText.DELIVERY_REFUSED.with("the log of b" + number + " is lost", ""),
            number ->
                FindingText.NOTIFICATIONS_FAIL.with("bucket b" + number, "x", "5 min", "y", ""),
            number -> FindingText.PARTITION_BUSY.with(number, "has too much load"),
            number ->
                FindingText.REPLICATION_FAILS.with("bucket b" + number, "x", "5 min", "y", ""),
            number -> FindingText.SITE_LACKS_VERSIONS.with("to s" + number, "1 version is", ""),
            number -> FindingText.SITE_NOT_VERIFIED.with("to s" + number, ""),
            _ -> FindingText.ofLateWorker("lifecycle").with("lifecycle", "3 d"));

    // For eight hours, a new problem lasts just long enough for an alert, and then for an
    // all-clear.
    for (int turn = 0; turn < 20; turn++) {
      world.common.add(kinds.get(turn % kinds.size()).apply(turn));
      world.pass(7 * MINUTE);
      assertThat(world.gateways).as(world.story).allMatch(one -> one.dispatch.isWell());
      world.common.clear();
      world.pass(17 * MINUTE);
    }

    assertThat(world.phone).as(world.story).hasSizeBetween(2, 8);
    world.common.add(kinds.getFirst().apply(99));
    world.loseDrive("d1");
    assertThat(world.gateways).as(world.story).noneMatch(one -> one.dispatch.isWell());
  }

  @Test
  void what_tenants_add_during_the_pause_is_reported_after_it_in_one_message() {
    var world = new World(Seeds.choose());
    world.story = "-Dninebark.seed=" + world.seed;
    for (var bucket : List.of("first", "second", "third")) {
      world.common.add(FindingText.QUOTA_ALMOST_FULL.with("bucket " + bucket, "95 %", ""));
      world.pass(10 * MINUTE);
    }
    world.pass(3 * HOUR);

    assertThat(world.phone).as(world.story).hasSize(2);
    assertThat(world.phone.getLast().text()).contains("second", "third");
    world.common.clear();
    world.pass(3 * HOUR);
    assertThat(world.phone.getLast().type()).as(world.story).isEqualTo(RESOLVED);
    world.assertIdle();
  }

  @Test
  void a_receiver_that_is_added_during_an_incident_hears_of_it_at_once() {
    var world = new World(Seeds.choose());
    world.story = "-Dninebark.seed=" + world.seed;
    world.receivers.remove("mail");
    world.loseDrive("d1");
    world.receivers.add("mail");
    world.pass(MINUTE);
    assertThat(world.mail).as(world.story).singleElement().asString().contains("disk fail d1");
    world.gateways.forEach(World.Gateway::restart);
    world.pass(HOUR);
    assertThat(world.mail).as(world.story).hasSize(1);
    assertThat(world.phone).as(world.story).hasSize(1);
  }

  @Test
  void a_maintenance_ends_no_incident_and_hides_no_further_fault() {
    var world = new World(Seeds.choose());
    world.story = "-Dninebark.seed=" + world.seed;
    var away = FindingText.MAINTENANCE_AWAY.with("machine s1", "4 h", "1 machine", "s1");
    world.common.add(FindingText.WORKER_FAILS.with("repair", "20 min", "", ""));
    world.expectWithin(6 * MINUTE, "repair");
    world.loseDrive("d1");

    world.common.clear();
    world.common.add(away);
    world.pass(HOUR);
    assertThat(world.phone).as(world.story).extracting(Alert::type).containsExactly(ALERT, ALERT);

    world.loseDrive("d2");
    world.common.clear();
    world.common.add(FindingText.MAINTENANCE_CATCHING_UP.with("machine s1", "3 h", "s1"));
    world.pass(HOUR);
    assertThat(world.phone).as(world.story).hasSize(3);

    world.common.set(0, FindingText.MAINTENANCE.with("machine s1", "2 h", "s1"));
    world.expectWithin(MINUTE, "RESOLVED");
    world.expectWithin(HOUR, "RESOLVED");
    world.assertIdle();
  }

  @Test
  void a_status_that_fails_or_hangs_is_a_finding_itself() {
    var unknown = FindingText.STATUS_UNKNOWN.with();
    var previous = Optional.of(List.of(REPAIR));
    assertThat(Alerter.withStatusFailure(previous, Duration.ofSeconds(3))).containsExactly(REPAIR);
    assertThat(Alerter.withStatusFailure(previous, Duration.ofMinutes(1)))
        .containsExactly(REPAIR, unknown);
    assertThat(Alerter.withStatusFailure(Optional.empty(), Duration.ZERO)).containsExactly(unknown);
  }

  @Test
  void the_headline_that_an_all_clear_repeats_does_not_say_what_may_fail() {
    var finding = FindingText.DISK_FAILED.with("d1", "; 2 more drives may fail", "d1");
    assertThat(Alert.describe(List.of(finding))).contains("2 more drives may fail");
    assertThat(Alert.headline(finding)).contains("d1").doesNotContain("may fail");
  }

  @Test
  void many_dead_drives_do_not_displace_the_critical_finding() {
    var drives =
        Stream.iterate(1, number -> number + 1).limit(12).map(number -> dead("d" + number));
    var unreadable = FindingText.OBJECTS_UNREADABLE.with("STANDARD");
    assertThat(Alert.describe(Stream.concat(drives, Stream.of(unreadable)).toList()))
        .contains(unreadable.what());
  }

  private static Finding dead(String disk) {
    return FindingText.DISK_OFFLINE.with(new DiskSubject(disk, disk, disk), "server", disk);
  }

  private static final class World {
    final long seed;
    final Random random;
    final Set<String> members = new HashSet<>();
    final Set<String> receivers = new HashSet<>(Set.of("phone", "mail"));
    final List<Gateway> gateways = new ArrayList<>();
    final List<Finding> common = new ArrayList<>();
    final List<Alert> phone = new ArrayList<>();
    final List<Alert> mail = new ArrayList<>();
    AlertState index = AlertState.EMPTY;
    String story = "";
    long now;
    long awakeUntil;
    long electionUntil;
    long mailDownUntil;
    int roundCount;
    int writeCount;

    World(long seed) {
      this.seed = seed;
      random = new Random(seed);
      var names = seed % 3 == 0 ? List.of("a") : List.of("a", "b", "c");
      members.addAll(names);
      names.forEach(name -> gateways.add(new Gateway(name)));
      pass(MINUTE);
    }

    void check(Episode episode) {
      story = episode + " with -Dninebark.seed=" + seed;
      phone.clear();
      mail.clear();
      mailDownUntil = random.nextBoolean() ? 0 : now + random.nextInt(HOUR / 2);
      Collections.shuffle(gateways, random);
      if (episode.gatewayCount == 1) {
        run(episode, gateways.getFirst());
      } else {
        runInCluster(episode, gateways.getFirst(), gateways.getLast());
      }
      common.clear();
      gateways.forEach(Gateway::heal);
      pass(2 * HOUR);
      assertThat(phone).as(story).extracting(Alert::type).isEqualTo(episode.messages);
      // A takeover during an outage may repeat a message, which keeps its id.
      assertThat(mail.stream().distinct()).as(story).containsExactlyInAnyOrderElementsOf(phone);
      assertThat(mail.stream().distinct().map(Alert::type).toList())
          .as(story)
          .isEqualTo(episode.messages);
      assertThat(phone.toString()).as(story).doesNotContain("diary");
      assertThat(index).as(story).isEqualTo(AlertState.EMPTY);
      assertThat(gateways).as(story).allMatch(one -> one.dispatch.isWell());
      assertIdle();
    }

    void checkSuccession(Finding first, Finding second) {
      story = "%s, then %s, with -Dninebark.seed=%d".formatted(first.what(), second.what(), seed);
      common.add(first);
      expectWithin(6 * MINUTE, Alert.headline(first));
      pass(3 * HOUR);
      common.add(second);
      expectWithin(6 * MINUTE, Alert.headline(second));
      pass(4 * HOUR);
      assertThat(phone).as(story).hasSize(2);
    }

    private void run(Episode episode, Gateway victim) {
      switch (episode) {
        case BLIP -> {
          common.add(REPAIR);
          pass(random.nextInt(3 * MINUTE));
          common.addAll(List.of(NO_INDEX, dead("d1"), FAILED_REQUESTS));
          pass(random.nextInt(16));
        }
        case DEAD_DRIVE -> {
          loseDrive("d1");
          gateways.forEach(Gateway::restart);
          common.set(0, FindingText.DISK_FAILED.with("d1", "", "d1"));
          common.add(FAILED_REQUESTS);
          pass(random.nextInt(HOUR));
          common.retainAll(List.of(REPAIR));
          pass(random.nextInt(HOUR));
          assertThat(phone).as(story).hasSize(1);
        }
        case FLAPPING_DRIVE -> {
          for (int turn = 0; turn < 60; turn++) {
            var _ = common.remove(dead("d1")) || common.add(dead("d1"));
            pass(6);
          }
        }
        case SECOND_DRIVE -> List.of("d1", "d2").forEach(this::loseDrive);
        case BECOMES_CRITICAL -> {
          loseDrive("d1");
          victim.own.add(FindingText.INDEX_FULL.with("no space"));
          expectWithin(MINUTE, "CRITICAL: nothing can be stored");
        }
        case IGNORED_FOR_DAYS -> {
          loseDrive("d1");
          pass(20 * HOUR);
          assertIdle();
          gateways.forEach(Gateway::restart);
          pass(32 * HOUR);
        }
        case DRIVE_BESIDE_LOCAL_PROBLEM -> {
          victim.own.add(FAILED_REQUESTS);
          expectWithin(6 * MINUTE, "9 requests");
          loseDrive("d1");
          common.clear();
          expectWithin(MINUTE, "RESOLVED: disk d1");
          assertThat(phone.getLast().text())
              .as(story)
              .contains("Still open: requests keep failing");
        }
        case SYMPTOM_BESIDE_OLD_FAULT,
            IMPAIRMENT_OUTLASTS_EXPLANATION,
            FULL_INDEX_BESIDE_NEW_FAULT,
            DISK_FILLS_UP,
            SECOND_BACKUP_PROBLEM,
            PROBLEM_OUT_OF_SIGHT ->
            runDuringIncident(episode);
        default -> {
          gateways.forEach(one -> one.isRunning = one.equals(victim));
          victim.isCutOff = true;
          expectWithin((gateways.size() == 1 ? 1 : 3) * MINUTE, "CRITICAL");
          victim.restart();
          pass(random.nextInt(HOUR));
        }
      }
    }

    private void runDuringIncident(Episode episode) {
      switch (episode) {
        case SYMPTOM_BESIDE_OLD_FAULT -> {
          loseDrive("d1");
          pass(5 * HOUR);
          common.add(FAILED_REQUESTS);
          expectWithin(6 * MINUTE, "9 requests");
        }
        case IMPAIRMENT_OUTLASTS_EXPLANATION -> {
          loseDrive("d1");
          common.add(FindingText.DISK_AVOIDED.with("d2"));
          pass(HOUR);
          expectWithin(2 * HOUR, "d2 is much slower");
        }
        case FULL_INDEX_BESIDE_NEW_FAULT -> {
          common.add(FindingText.NO_REDUNDANCY.with("STANDARD", "wait"));
          loseDrive("d1");
          common.add(FindingText.INDEX_FULL.with("no space"));
          expectWithin(MINUTE, "nothing can be stored");
        }
        case DISK_FILLS_UP -> {
          common.add(FindingText.DISK_ALMOST_FULL.with("d1", 91));
          expectWithin(6 * MINUTE, "91 % full");
          common.set(0, FindingText.DISK_FULL.with("d1"));
          expectWithin(6 * MINUTE, "takes no writes");
          common.set(0, FindingText.DISK_ALMOST_FULL.with("d1", 95));
          pass(HOUR);
        }
        case SECOND_BACKUP_PROBLEM -> {
          common.add(FindingText.BACKUP_PROBLEM.with(Phrase.of("late", "is 90 min behind")));
          expectWithin(6 * MINUTE, "behind");
          common.set(0, FindingText.BACKUP_PROBLEM.with(Phrase.of("late", "is 2 h behind")));
          pass(HOUR);
          common.add(
              FindingText.BACKUP_PROBLEM.with(
                  Phrase.of("damage", "has lost data at the provider").withDetail(": diary.txt")));
          expectWithin(6 * MINUTE, "has lost data");
        }
        default -> {
          common.add(FindingText.TIER_PROBLEM.with("COLD", "has lost data"));
          expectWithin(6 * MINUTE, "has lost data");
          common.set(0, NO_INDEX);
          expectWithin(HOUR, "the index does not respond");
        }
      }
    }

    private void runInCluster(Episode episode, Gateway victim, Gateway other) {
      switch (episode) {
        case ROLLING_RESTART -> gateways.forEach(Gateway::restart);
        case NO_RETURN -> {
          victim.stop();
          expectWithin(11 * MINUTE, "machine " + victim.name);
        }
        case CRASH_DURING_RESTART -> {
          victim.stop();
          other.isRunning = false;
          expectWithin(MINUTE, "machine " + other.name);
        }
        case DIFFERENT_VIEWS -> {
          other.own.add(FindingText.MACHINE_SLOW.with(victim.name));
          pass(random.nextInt(16));
          victim.own.add(FindingText.INDEX_FULL.with("no space"));
          pass(MINUTE);
          other.own.clear();
          pass(random.nextInt(HOUR));
        }
        case SHORT_PARTITION, LONG_PARTITION -> {
          victim.isCutOff = true;
          expectWithin(MINUTE, "machine " + victim.name);
          pass(episode == Episode.SHORT_PARTITION ? random.nextInt(MINUTE) : HOUR);
        }
        default -> {
          mailDownUntil = now + MINUTE;
          victim.own.add(dead("d1"));
          expectWithin(MINUTE, "d1");
          assertThat(index.failures()).as(story).isEqualTo(Map.of("mail", "refused"));
          members.remove(victim.name);
          victim.isRunning = false;
          pass(3 * MINUTE);
          assertThat(mail).as(story).hasSize(2);
        }
      }
    }

    private void loseDrive(String disk) {
      common.addAll(List.of(dead(disk), REPAIR));
      // A server in a crash loop never gets as far as an incident, and must send no heartbeat.
      pass(2);
      assertThat(gateways).as(story).noneMatch(one -> one.dispatch.isWell());
      expectWithin(MINUTE - 2, "disk " + disk);
      assertThat(gateways).as(story).noneMatch(one -> one.dispatch.isWell());
    }

    private void expectWithin(int seconds, String title) {
      int before = phone.size();
      pass(seconds);
      assertThat(phone).as(story).hasSize(before + 1);
      assertThat(phone.getLast().title()).as(story).contains(title);
    }

    private void assertIdle() {
      roundCount = 0;
      writeCount = 0;
      advance(HOUR);
      assertThat(roundCount).as(story).isEqualTo(gateways.size());
      assertThat(writeCount).as(story).isZero();
    }

    /** The caller has changed something, which wakes the gateways for a short time. */
    private void pass(int seconds) {
      awakeUntil = now + 10;
      advance(seconds);
    }

    private void advance(int seconds) {
      for (long end = now + seconds; now < end; now += 2) {
        if (now < awakeUntil && now > electionUntil + MINUTE && random.nextInt(20) == 0) {
          electionUntil = now + 4;
          awakeUntil = now + MINUTE;
        }
        for (var one : gateways) {
          if (now < awakeUntil || now >= one.due) {
            one.run();
          }
        }
      }
    }

    private final class Gateway implements AlertDispatch.Shared {
      final String name;
      final List<Finding> own = new ArrayList<>();
      AlertDispatch dispatch;
      boolean isRunning = true;
      boolean isCutOff;
      boolean isInRound;
      long started;
      long due;

      Gateway(String name) {
        this.name = name;
        dispatch =
            new AlertDispatch(name, new AlertDispatch.Copy(AlertState.EMPTY, false, Set.of()));
      }

      void stop() {
        isRunning = false;
        gateways.forEach(other -> other.dispatch.incidents.expectAbsence(name));
      }

      void start() {
        dispatch =
            new AlertDispatch(
                name, AdminJson.read(AdminJson.write(dispatch.copy()), AlertDispatch.Copy.class));
        members.forEach(dispatch.incidents::expectAbsence);
        started = now;
        isRunning = true;
      }

      void restart() {
        stop();
        pass(random.nextInt(9 * MINUTE));
        start();
        pass(random.nextInt(MINUTE));
      }

      void heal() {
        own.clear();
        isCutOff = false;
        members.add(name);
        if (!isRunning) {
          start();
        }
      }

      void run() {
        if (!isRunning || isInRound) {
          return;
        }
        isInRound = true;
        roundCount++;
        var findings = new ArrayList<>(Stream.concat(own.stream(), common.stream()).toList());
        for (var other : gateways) {
          if (!other.equals(this)
              && members.contains(other.name)
              && (isCutOff || other.isCutOff || !other.isRunning)) {
            findings.add(FindingText.MACHINE_OFFLINE.with(other.name, "timeout", "", ""));
            findings.add(REPAIR);
          }
        }
        var round =
            new AlertDispatch.Round(
                Set.copyOf(receivers),
                members,
                name,
                Instant.ofEpochSecond(now),
                Duration.ofSeconds(now - started));
        dispatch.incidents.observeDisks(Map.of("d1", "first", "d2", "first"));
        var deliveries = dispatch.run(round, findings, this);
        deliveries.forEach(this::deliver);
        due = now + (deliveries.isEmpty() ? Math.min(HOUR, dispatch.untilDue().toSeconds()) : 0);
        isInRound = false;
      }

      private void deliver(String receiver, Alert alert) {
        boolean fails = receiver.equals("mail") && now < mailDownUntil;
        if (!fails) {
          (receiver.equals("mail") ? mail : phone).add(alert);
        }
        dispatch.finish(receiver, alert, Optional.of("refused").filter(_ -> fails));
      }

      @Override
      public AlertState read() throws IOException {
        if (isCutOff || now < electionUntil) {
          throw new IOException("no leader");
        }
        return index;
      }

      @Override
      public boolean replace(AlertState expected, AlertState next) throws IOException {
        gateways.get(random.nextInt(gateways.size())).run();
        awakeUntil = Math.max(awakeUntil, now + 4);
        if (!index.equals(expected)) {
          return false;
        }
        index = next;
        writeCount++;
        if (random.nextInt(8) == 0) {
          throw new IOException("the reply was lost");
        }
        return true;
      }
    }
  }
}
