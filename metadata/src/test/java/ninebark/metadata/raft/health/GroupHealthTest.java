package ninebark.metadata.raft.health;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import ninebark.metadata.folder.IndexFolder;
import ninebark.metadata.raft.client.FreeSpaceGuard;
import ninebark.metadata.raft.health.ProbeDelay.Reading;
import ninebark.storagenode.failure.Probation;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The explorer tests the consequences of these decisions, on running replicas. */
class GroupHealthTest {
  private static final long MILLI = 1_000_000;

  /** Each argument has one word for each of the servers a, b and c. */
  private static GroupHealth health(String drives, String freeMiB, String links, String current) {
    var servers = new TreeMap<String, GroupHealth.Server>();
    var ids = List.of("a", "b", "c");
    for (int at = 0; at < ids.size(); at++) {
      var delays = new HashMap<String, Reading>();
      for (int to = 0; to < ids.size(); to++) {
        delays.put(ids.get(to), hang(links.split(" ", -1)[at].replace('/', ' '), to));
      }
      servers.put(
          ids.get(at),
          new GroupHealth.Server(
              ids.get(at), hang(drives, at), number(freeMiB, at) << 20, delays, false, 0));
    }
    return new GroupHealth(ids.size(), servers, Set.of(current.split(" ", -1)));
  }

  private static Reading hang(String words, int position) {
    return new Reading(number(words, position), number(words, position));
  }

  private static long number(String words, int position) {
    return Long.parseLong(words.split(" ", -1)[position]);
  }

  @ParameterizedTest
  @CsvSource({
    "a short stall, 500 0 0, 999 999 999, 0/0/0 0/0/0 0/0/0, a b c, ''",
    "a slow drive, 700 0 100, 999 999 999, 0/0/0 0/0/0 0/0/0, a b c, a DRIVE",
    "all slow, 5000 2000 1500, 999 999 999, 0/0/0 0/0/0 0/0/0, a b c, ''",
    "hung among slow, 20000 2000 1500, 999 999 999, 0/0/0 0/0/0 0/0/0, a b c, a DRIVE",
    "slow but needed, 700 0 0, 999 999 999, 0/0/900 0/0/900 0/0/0, a b, c LINK",
    "one full, 0 0 0, 100 999 999, 0/0/0 0/0/0 0/0/0, a b c, a SPACE",
    "two full, 0 0 0, 100 100 999, 0/0/0 0/0/0 0/0/0, a b c, ''",
    "a firewall, 0 0 0, 999 999 999, 0/0/0 700/0/0 700/0/0, b c, a LINK",
    "a slow link, 0 0 0, 999 999 999, 0/900/900 900/0/0 900/0/0, a b c, a LINK",
    "one cut link, 0 0 0, 999 999 999, 0/900/0 900/0/0 0/0/0, a b c, ''",
    "cut off itself, 0 0 0, 999 999 999, 0/900/900 0/0/0 0/0/0, a, ''",
    "overload, 0 0 0, 999 999 999, 0/900/900 2000/0/700 2000/700/0, a b c, ''"
  })
  void a_voter_is_impaired_only_if_a_majority_is_much_better_off(
      String name, String drives, String freeMiB, String links, String current, String expected) {
    var health = health(drives, freeMiB, links, current);
    var found =
        health.servers().keySet().stream()
            .flatMap(id -> health.impairment(id).stream().map(kind -> id + " " + kind));
    assertThat(String.join(" ", found.toList())).as(name).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({
    "100 999 999, a b c, false, true",
    "50 999 999, a b c, true, true",
    "50 100 999, a b c, true, false",
    "50 50 999, a b c, false, false",
    "50 999 999, a b, false, false",
    "1 999 999, a b, true, false"
  })
  void a_full_replica_drops_behind_unless_the_others_need_it(
      String freeMiB, String current, boolean dropsBehind, boolean takesData) {
    var health = health("0 0 0", freeMiB, "0/0/0 0/0/0 0/0/0", current);
    var beyondReserve =
        health.current().stream()
            .map(id -> health.servers().get(id).freeBytes() - IndexFolder.MIN_FREE_BYTES)
            .toList();
    assertThat(health.dropsBehind(number(freeMiB, 0) << 20)).isEqualTo(dropsBehind);
    assertThat(FreeSpaceGuard.hasRoom(3, beyondReserve)).isEqualTo(takesData);
  }

  @ParameterizedTest
  @CsvSource({
    "a spinning drive, 30, 1, 1, false",
    "rare losses, 250, 20, 1, false",
    "frequent losses, 250, 4, 1, true",
    "a slow drive, 250, 1, 30, true",
    "busy drives, 100, 1, 50, false"
  })
  void delays_count_only_if_they_are_frequent_and_far_above_those_of_the_peers(
      String name, long millis, int period, long peerMillis, boolean isImpaired) {
    var servers =
        Map.of("a", probed(millis, period), "b", probed(peerMillis, 1), "c", probed(peerMillis, 1));
    assertThat(new GroupHealth(3, servers, servers.keySet()).impairment("a").isPresent())
        .as(name)
        .isEqualTo(isImpaired);
  }

  @ParameterizedTest
  @CsvSource({"0, 700, true", "1000, 2500, false", "7000, 5000, false", "7000, 6500, true"})
  void overloaded_voters_tolerate_a_slower_voter_but_not_a_hung_one(
      long busyMillis, long delayMillis, boolean isImpaired) {
    var suspect =
        new GroupHealth.Server(
            "", new Reading(delayMillis, delayMillis), Long.MAX_VALUE, Map.of(), false, 0);
    var busy =
        new GroupHealth.Server("", Reading.NONE, Long.MAX_VALUE, Map.of(), false, busyMillis);
    var servers = Map.of("a", suspect, "b", busy, "c", busy);
    assertThat(new GroupHealth(3, servers, servers.keySet()).impairment("a").isPresent())
        .isEqualTo(isImpaired);
  }

  /** The servers b and c have waited for a for long, and list that wait under these names. */
  @ParameterizedTest
  @CsvSource({
    "never reached, '', a, a, b c, true",
    "c started later, new, a new, a, b c, true",
    "c missed a restart, new, a new, a old, b c, true",
    "c runs 0.3.0, new, a new, new, b c, true",
    "a has just returned, new, a old, a old, a b c, false",
    "c has missed that a was added, new, a new, '', b c, true",
    "both have yet to learn that a was added, new, '', '', a b c, false"
  })
  void a_silent_voter_is_impaired_whichever_of_its_processes_the_others_have_reached(
      String name, String process, String ofB, String ofC, String current, boolean isImpaired) {
    var servers = new HashMap<>(Map.of("b", waiting("b", ofB), "c", waiting("c", ofC)));
    if (!process.isEmpty()) {
      servers.put("a", waiting(process, ""));
    }
    var health = new GroupHealth(3, servers, Set.of(current.split(" ", -1)));
    assertThat(health.impairment("a").isPresent()).as(name).isEqualTo(isImpaired);
  }

  @Test
  void a_voter_that_has_just_started_does_not_turn_one_cut_link_into_an_impairment() {
    var started = new GroupHealth.Server("c", Reading.NONE, Long.MAX_VALUE, Map.of(), false, 0);
    var servers = Map.of("a", waiting("new", ""), "b", waiting("b", "a new"), "c", started);
    assertThat(new GroupHealth(3, servers, servers.keySet()).impairment("a")).isEmpty();
  }

  private static GroupHealth.Server waiting(String process, String names) {
    var links = new HashMap<>(Map.of("b", Reading.NONE, "c", Reading.NONE));
    Stream.of(names.split(" ", -1))
        .filter(name -> !name.isEmpty())
        .forEach(name -> links.put(name, new Reading(5000, 5000)));
    return new GroupHealth.Server(process, Reading.NONE, Long.MAX_VALUE, links, false, 0);
  }

  private static GroupHealth.Server probed(long millis, int period) {
    var delay = new ProbeDelay();
    long now = 0;
    for (int probe = 1; probe <= 100; probe++) {
      now += HealthMonitor.INTERVAL.toNanos();
      assertThat(delay.begin(now)).isTrue();
      now += (probe % period == 0 ? millis : 1) * MILLI;
      delay.succeed(now);
    }
    return new GroupHealth.Server("", delay.read(now), Long.MAX_VALUE, Map.of(), false, 0);
  }

  @ParameterizedTest
  @CsvSource({"8, true", "20, true", "50, true", "1000, false"})
  void a_link_that_keeps_losing_packets_is_recognized_within_two_seconds_of_the_first_loss(
      int period, boolean isRecognized) {
    var delay = new ProbeDelay();
    long now = 0;
    for (int probe = 0; now < 1_800 * MILLI; probe++) {
      assertThat(delay.begin(now)).isTrue();
      now += (probe % period == 0 ? 205 : 1) * MILLI;
      delay.succeed(now);
      now += delay.isSuspect() ? 0 : HealthMonitor.INTERVAL.toNanos();
    }
    assertThat(delay.read(now).sumMillis() >= GroupHealth.MIN_DELAY_MILLIS).isEqualTo(isRecognized);
    assertThat(delay.isSuspect()).isEqualTo(isRecognized);
    // The many quick probes between two losses must not make the link look as good as its peers.
    assertThat(delay.read(now).meanMillis() >= 50).isEqualTo(isRecognized);
  }

  @Test
  void a_probation_doubles_with_each_relapse_until_the_faults_are_long_past() {
    var probation = new Probation(Duration.ofNanos(10), Duration.ofNanos(320));
    var lengths = new ArrayList<Long>();
    long now = -1000;
    for (int pause : List.of(0, 5, 5, 5, 5, 5, 5, 320)) {
      now += pause;
      probation.restart(now++);
      probation.restart(now);
      long begun = now;
      while (probation.isRunning(now)) {
        now++;
      }
      lengths.add(now - begun);
    }
    assertThat(lengths).containsExactly(10L, 20L, 40L, 80L, 160L, 320L, 320L, 10L);
  }
}
