package ninebark.deploy.membership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.deploy.setup.plan.ClusterPlan;
import ninebark.metadata.Command;
import ninebark.metadata.CurrentClusterMap;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.trust.ProcessRole;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Machines report their disks to any gateway, and only the background leader plans. */
@Tag("gate")
class DiskAdditionsTest {
  private static final NinebarkConfig CONFIG = NinebarkConfig.DEFAULT;
  private static final Set<JoinReview.Loss> ANY_LOSS = Set.of(JoinReview.Loss.values());

  private final MemoryIndex rows = new MemoryIndex();
  private Machines machines = new Machines(List.of());
  private int publicationCount;
  private int ledgerReadCount;
  private Interference beforePublication = () -> {};
  private Interference beforeRequest = () -> {};
  private List<DiskConsent> gateways;
  private DiskAdditions leader;

  private interface Interference {
    void run() throws IOException;
  }

  private final Index index =
      new Index() {
        @Override
        public <R extends Reply> R submit(Command<R> command) throws IOException {
          beforeRequest.run();
          if (command instanceof Command.ChangeClusterMap change && change.isLast()) {
            publicationCount++;
            beforePublication.run();
          }
          return rows.submit(command);
        }

        @Override
        public <R extends Reply> List<R> submitAll(List<? extends Command<R>> commands) {
          return rows.submitAll(commands);
        }

        @Override
        public <R> R query(Query<R> query) throws IOException {
          beforeRequest.run();
          // Every preview reads the totals.
          ledgerReadCount += query instanceof Query.ReadLedgerTotals ? 1 : 0;
          return rows.query(query);
        }
      };

  @BeforeEach
  void foundThreeMachines() throws Exception {
    var disks = new ArrayList<DiskLocation>();
    for (int number = 0; number < 3; number++) {
      var founder = machine(number, "all");
      machines = machines.with(founder);
      disks.addAll(disks(founder, 0, 4));
    }
    var first = ClusterPlan.ofFounders(new UUID(1, 1), disks, CONFIG);
    var _ = CurrentClusterMap.publish(rows, Optional.empty(), first);
    gateways = List.of(new DiskConsent(gateway()), new DiskConsent(gateway()));
    leader = new DiskAdditions(gateway());
  }

  private MapChanges gateway() {
    return new MapChanges(index, new CurrentClusterMap(index, map()), CONFIG, () -> machines);
  }

  private ClusterMap map() {
    return rows.query(new Query.ReadClusterMap()).orElseThrow();
  }

  private static Machine machine(int number, String roles) {
    var name = "m" + number;
    return Machine.of(
        name,
        "az-" + number % 3,
        JoinOptions.parseAddress(name),
        name,
        ProcessRole.parseAll(roles));
  }

  private static List<DiskLocation> disks(Machine machine, int from, int to) {
    var name = machine.name();
    return IntStream.range(from, to)
        .mapToObj(at -> new DiskId(new UUID(name.hashCode(), at)))
        .map(id -> new DiskLocation(id, name, name, machine.az(), 1L << 40))
        .toList();
  }

  private Machine admit(int number, String roles) throws IOException {
    var machine = machine(number, roles);
    gateways.getFirst().grant(machine, ANY_LOSS);
    machines = machines.with(machine);
    return machine;
  }

  private Optional<Set<DiskId>> report(Machine machine, int diskCount) throws IOException {
    return gateways.getFirst().report(machine, disks(machine, 0, diskCount));
  }

  @Test
  void twelve_machines_that_report_again_and_again_to_all_gateways_cost_one_change()
      throws IOException {
    var requests = new ArrayList<Interference>();
    var crowd = new ArrayList<Machine>();
    for (int number = 3; number < 15; number++) {
      var machine = admit(number, number % 4 == 0 ? "all" : "storage");
      crowd.add(machine);
      for (var gateway : gateways) {
        requests.addAll(
            Collections.nCopies(2, () -> gateway.report(machine, disks(machine, 0, 4))));
      }
    }
    Collections.shuffle(requests, new Random(1));

    for (var request : requests) {
      request.run();
      leader.run();
    }

    assertThat(publicationCount).isOne();
    assertThat(ledgerReadCount).as("one preview and one plan").isLessThanOrEqualTo(4);
    assertThat(map().disks()).hasSize(15 * 4);
    for (var machine : crowd) {
      assertThat(report(machine, 4).orElseThrow()).hasSize(4);
    }
    assertThat(WaitingDisks.readAll(rows, machines)).isEmpty();
  }

  @Test
  void a_report_plans_nothing_and_is_not_confirmed_until_the_disks_are_in_the_map()
      throws IOException {
    var machine = admit(3, "storage");

    assertThat(report(machine, 4)).isEmpty();

    assertThat(publicationCount + ledgerReadCount).isZero();
    assertThat(WaitingDisks.countWaiting(rows, machines)).as("no task for the owner").isEmpty();
  }

  @Test
  void a_report_that_its_repetition_overtakes_at_any_point_asks_for_no_consent()
      throws IOException {
    var requestsLeft = new AtomicInteger();
    for (int point = 0; requestsLeft.get() <= 0; point++) {
      var machine = admit(3 + point, "storage");
      Interference repetition =
          () -> {
            var _ = gateways.getLast().report(machine, disks(machine, 0, 4));
            leader.run();
          };
      requestsLeft.set(point + 1);
      beforeRequest =
          () -> {
            if (requestsLeft.decrementAndGet() == 0) {
              repetition.run();
            }
          };

      report(machine, 4);

      beforeRequest = () -> {};
      assertThat(WaitingDisks.countWaiting(rows, machines)).as("point " + point).isEmpty();
      leader.run();
      assertThat(report(machine, 4)).as("point " + point).isPresent();
    }
  }

  @Test
  void a_machine_that_is_admitted_and_never_starts_delays_the_others_only_once()
      throws IOException {
    admit(3, "storage");
    var first = admit(4, "storage");
    report(first, 4);

    for (int round = 0; round < DiskAdditions.MAX_GATHERING_ROUNDS; round++) {
      assertThat(leader.run()).isTrue();
    }
    assertThat(leader.run()).isFalse();
    assertThat(report(first, 4)).isPresent();

    var second = admit(5, "storage");
    report(second, 4);
    assertThat(leader.run()).isFalse();
    assertThat(report(second, 4)).isPresent();
  }

  @Test
  void a_machine_whose_disks_cannot_be_added_does_not_keep_the_others_out() throws IOException {
    var honest = admit(3, "storage");
    var broken = admit(4, "storage");
    report(honest, 4);
    var twice = Collections.nCopies(2, disks(broken, 0, 1).getFirst());
    gateways.getFirst().report(broken, twice);

    leader.run();

    assertThat(report(honest, 4)).isPresent();
    assertThat(WaitingDisks.countWaiting(rows, machines)).containsOnlyKeys(broken.name());
    assertThatThrownBy(() -> gateways.getLast().preview(broken)).hasMessageContaining("twice");
  }

  @Test
  void a_consent_does_not_pass_on_to_other_disks() throws IOException {
    var machine = admit(3, "storage");
    report(machine, 4);
    leader.run();
    assertThatThrownBy(() -> report(machine, 5)).hasMessageContaining("node accept m3");
    gateways.getLast().accept(machine, ANY_LOSS);

    assertThatThrownBy(() -> report(machine, 6)).hasMessageContaining("node accept m3");
    leader.run();

    assertThat(map().disks()).hasSize(4 * 4);
    gateways.getLast().accept(machine, ANY_LOSS);
    leader.run();
    assertThat(report(machine, 6).orElseThrow()).hasSize(6);
  }

  @Test
  void a_leader_that_is_always_overtaken_gives_up_its_round_and_the_next_leader_continues()
      throws IOException {
    var machine = admit(3, "storage");
    report(machine, 4);
    beforePublication =
        () -> CurrentClusterMap.publish(rows, Optional.of(map()), map().withGroups(map().groups()));

    assertThatThrownBy(leader::run).isInstanceOf(IOException.class);
    assertThat(publicationCount).isEqualTo(MapChanges.ATTEMPTS);

    beforePublication = () -> {};
    new DiskAdditions(gateway()).run();
    assertThat(report(machine, 4)).isPresent();
  }
}
