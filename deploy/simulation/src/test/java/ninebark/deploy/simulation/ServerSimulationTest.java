package ninebark.deploy.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.fixture.PlantedBugs;
import ninebark.storagenode.fixture.Seeds;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Simulates single servers with random settings, clients and faults.
 * deploy/docs/development/TEST-HARNESSES.md says how to run many of them, and how to replay a seed.
 */
class ServerSimulationTest {
  /** A server with small disks and bad sectors, and one with a backup, a tier and a replica. */
  private static final long[] SAMPLE = {8, 64};

  /** Each planted bug must be found, and each rare branch reached, within so many seeds. */
  private static final int SEARCHED_SEEDS = 40;

  /** So few seeds may miss these branches, so only the counts of the long runs show them. */
  private static final Set<RareBranch> ONLY_COUNTED =
      Set.of(
          RareBranch.RAFT_LOG_TRIMMED,
          RareBranch.RESTART_AFTER_FAILED_INDEX,
          RareBranch.RESTART_AFTER_SHORTAGE);

  /** A JVM keeps the threads and buffers of killed processes, so it gets only so many scenarios. */
  private static final int SEEDS_PER_PROCESS = 40;

  private static final Duration UNLIMITED = Duration.ofDays(100);
  private static final Pattern HISTORY = Pattern.compile("history (\\w+)");

  @TempDir private Path folder;

  private String simulate(Duration limit, int maxFindings, long... seeds)
      throws IOException, InterruptedException {
    var options =
        List.of(
            "-Djava.nio.channels.spi.SelectorProvider=" + SimulatedSockets.class.getName(),
            // The optimizing compiler pays off after a minute.
            seeds.length < SEEDS_PER_PROCESS / 2
                ? "-XX:TieredStopAtLevel=1"
                : "-XX:+TieredCompilation");
    var arguments =
        LongStream.concat(LongStream.of(limit.toSeconds() + 1, maxFindings), LongStream.of(seeds));
    return new SimulationProcess(folder, ServerAgent.class, ServerSimulation.class)
        .run(
            1,
            options,
            arguments.mapToObj(Long::toString).toList(),
            "-Dninebark.log=WARN adds the faults and the server's log to a replay");
  }

  private static long[] seeds(long first, long count) {
    return LongStream.range(first, first + count).toArray();
  }

  @Test
  @Tag("gate")
  void a_sample_of_servers_keeps_its_guarantees() throws IOException, InterruptedException {
    assertThat(simulate(UNLIMITED, 1, SAMPLE)).contains("BACKUP, TIER, REPLICATION");
  }

  /** Replays one seed, or runs new ones up to a number or for some minutes. */
  @Test
  @Tag("soak")
  void chosen_servers_keep_their_guarantees() throws IOException, InterruptedException {
    var minutes = Optional.ofNullable(Long.getLong("ninebark.minutes"));
    long usualCount = Long.getLong("ninebark.seed") == null ? SEEDS_PER_PROCESS : 1;
    long count = Long.getLong("ninebark.seeds", minutes.isEmpty() ? usualCount : Long.MAX_VALUE);
    long first = Seeds.choose();
    var deadline = Deadline.after(minutes.map(Duration::ofMinutes).orElse(UNLIMITED));
    var failures = new ArrayList<String>();
    for (long done = 0; done < count && !deadline.left().isZero(); done += SEEDS_PER_PROCESS) {
      var seeds = seeds(first + done, Math.min(SEEDS_PER_PROCESS, count - done));
      try {
        var _ = simulate(deadline.left(), seeds.length, seeds);
      } catch (AssertionError failure) {
        failures.add(failure.getMessage());
      }
    }
    assertThat(failures).isEmpty();
  }

  @Test
  @Tag("soak")
  void the_same_seed_gives_the_same_history_whatever_ran_before()
      throws IOException, InterruptedException {
    var output = simulate(UNLIMITED, 1, SAMPLE[1], SAMPLE[0], SAMPLE[1]);
    var histories = HISTORY.matcher(output).results().map(found -> found.group(1)).toList();
    assertThat(histories).hasSize(3);
    assertThat(histories.getLast()).isEqualTo(histories.getFirst()).isNotEqualTo(histories.get(1));
  }

  @Test
  @Tag("soak")
  void the_rare_branches_are_reached() throws IOException, InterruptedException {
    var summary = simulate(UNLIMITED, 1, seeds(1, SEARCHED_SEEDS)).lines().toList().getLast();
    for (var branch : EnumSet.complementOf(EnumSet.copyOf(ONLY_COUNTED))) {
      assertThat(summary).containsPattern(branch + "=[1-9]");
    }
  }

  @ParameterizedTest
  @EnumSource
  void a_rare_branch_still_exists(RareBranch branch) throws ClassNotFoundException {
    var type = Class.forName(branch.type.replace('/', '.'), false, getClass().getClassLoader());
    var names = Stream.of(type.getDeclaredMethods()).map(method -> method.getName());
    assertThat(Stream.concat(names, Stream.of("<init>"))).contains(branch.method);
  }

  @ParameterizedTest
  @Tag("gate")
  @EnumSource
  void a_bug_can_still_be_planted(ServerBug bug) throws IOException {
    bug.plant(new PlantedBugs(folder));
  }

  @ParameterizedTest
  @Tag("soak")
  @EnumSource
  void a_planted_bug_is_found(ServerBug bug) throws IOException {
    bug.plant(new PlantedBugs(folder));
    System.out.println("planted " + bug);
    assertThatThrownBy(() -> simulate(UNLIMITED, 1, seeds(1, SEARCHED_SEEDS)))
        .hasMessageFindingMatch("(?s)Violation: .*(" + bug.symptom + ")");
  }
}
