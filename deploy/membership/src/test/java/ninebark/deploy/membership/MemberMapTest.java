package ninebark.deploy.membership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.deploy.setup.plan.ClusterPlan;
import ninebark.deploy.setup.plan.DiskFolders;
import ninebark.erasure.Scheme;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.DiskStatus;
import ninebark.storagenode.StripeKind;
import ninebark.storagenode.failure.ConfigException;
import ninebark.storagenode.placement.ClusterMapChange;
import ninebark.storagenode.placement.FailedDisks;
import ninebark.storagenode.placement.FaultTolerance;
import ninebark.storagenode.planner.GroupBytes;
import ninebark.storagenode.planner.StorePlanner;
import ninebark.storagenode.trust.ProcessRole;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The cluster map and the voters of the index follow the list of members. */
class MemberMapTest {
  private static final NinebarkConfig CONFIG = NinebarkConfig.DEFAULT;

  private Machines machines = new Machines(List.of(machine("a", "a")));
  private ClusterMap map;

  @BeforeEach
  void beginAsOneServer() throws ConfigException {
    var disks = ClusterPlan.imaginaryDisks(DiskFolders.layout(CONFIG));
    var single = ClusterPlan.first(new UUID(1, 1), disks, CONFIG);
    map =
        new StorePlanner(CONFIG.planner(), StorePlanner.Kind.CLUSTER)
            .plan(ClusterPlan.ofFirstMember(single, CONFIG, "a", "a"));
  }

  private static Machine machine(String name, String az) {
    return machine(name, az, "all");
  }

  private static Machine machine(String name, String az, String roles) {
    return Machine.of(name, az, JoinOptions.parseAddress(name), name, ProcessRole.parseAll(roles));
  }

  private void join(String name, String az) throws Exception {
    join(name, az, 4);
  }

  private void join(String name, String az, int diskCount) throws Exception {
    machines = machines.with(machine(name, az));
    var disks =
        IntStream.range(0, diskCount)
            .mapToObj(
                n -> new DiskLocation(new DiskId(new UUID(name.hashCode(), n)), name, name, az, 4))
            .toList();
    var added = MemberMap.follow(map, machines, disks).orElseThrow();
    assertThat(ClusterMapChange.refusal(map, added)).isEmpty();
    map =
        new StorePlanner(CONFIG.planner(), StorePlanner.Kind.CLUSTER)
            .plan(map, added, GroupBytes.NONE);
    assertThat(new StorePlanner(CONFIG.planner(), StorePlanner.Kind.CLUSTER).plan(map))
        .as("a restart changes nothing")
        .isEqualTo(map);
  }

  private StripeKind longTermKind() {
    return new MemberClasses(() -> map, CONFIG).get().get("STANDARD").longTermKind();
  }

  private int survivedAzCount() {
    return FaultTolerance.of(map.groups(longTermKind()), map.domains()).azs().survived();
  }

  @Test
  void the_codes_stay_until_other_machines_allow_codes_that_survive_an_az() throws Exception {
    join("a2", "a");
    assertThat(longTermKind().scheme()).isEqualTo(Scheme.rs(10, 4));
    assertThat(survivedAzCount()).isZero();

    join("b", "b");
    assertThat(survivedAzCount()).isOne();
    join("c", "c");
    assertThat(longTermKind().scheme()).isEqualTo(Scheme.rs(7, 5));
    assertThat(survivedAzCount()).isOne();
  }

  @Test
  void the_disks_of_a_replaced_machine_fail_only_when_the_new_disks_are_there() throws Exception {
    join("b", "b");
    join("c", "c");
    var codes = map.codes();
    machines = machines.with(machine("c", "c").removed());
    assertThat(MemberMap.follow(map, machines, List.of()).orElseThrow().failed()).hasSize(4);
    assertThat(MemberMap.follow(map, machines.with(machine("d", "c")), List.of())).isEmpty();

    join("d", "c");
    assertThat(map.failed()).hasSize(4);
    assertThat(map.codes()).isEqualTo(codes);
    assertThat(MemberMap.released(map, machines)).as("groups still use them").isEmpty();
  }

  @Test
  void a_replacement_with_fewer_drives_brings_codes_that_need_no_failed_disk() throws Exception {
    join("b", "b");
    join("c", "c");
    machines = machines.with(machine("c", "c").removed());
    join("d", "c", 2);
    var empty = new DiskStatus(DiskState.UP, Optional.empty(), 9, 0, 9, 0, 0, 1, 0);
    map =
        FailedDisks.replaceFailed(
                map, disk -> map.failed().contains(disk) ? DiskStatus.OFFLINE : empty)
            .orElseThrow();
    assertThat(survivedAzCount()).isOne();
    assertThat(map.groups(longTermKind()))
        .allMatch(group -> Collections.disjoint(group.disks(), map.failed()));
  }

  @Test
  void each_az_has_one_voter() {
    machines = machines.with(machine("a2", "a")).with(machine("b", "b")).with(machine("b2", "b"));

    assertThat(machines.members())
        .filteredOn(one -> machines.shouldVote(one, Set.of("a")))
        .extracting(Machine::name)
        .containsExactly("b");
  }

  @Test
  void a_machine_that_only_stores_changes_nothing_on_the_list_but_its_own_address() {
    var node = machine("s", "b", "storage");
    var known = machines.with(node);
    var elsewhere = JoinOptions.parseAddress("elsewhere");
    var claim = machine("a", "a").changed(elsewhere, ProcessRole.ALL, 1);
    assertThat(known.withClaim("s", claim))
        .isEqualTo(machines.with(node.changed(elsewhere, node.roles(), 1)));
  }

  @Test
  void copies_with_moves_and_removals_merge_to_the_same_list_in_any_order() {
    var first = machine("b", "b");
    var moved = first.changed(JoinOptions.parseAddress("x"), first.roles(), 1);
    var clone = first.changed(JoinOptions.parseAddress("y"), first.roles(), 1);
    var entries = List.of(first, moved, clone, first.removed(), moved.removed());
    for (var one : entries) {
      for (var other : entries) {
        var merged = machines.with(one).with(other);
        assertThat(merged).isEqualTo(machines.with(other).with(one));
        assertThat(merged.isMember("b")).isEqualTo(!one.isRemoved() && !other.isRemoved());
        assertThat(merged.withKey("b").orElseThrow().replica()).isEqualTo(first.replica());
      }
    }
  }

  @Test
  void a_machine_that_was_chosen_for_the_index_votes_and_one_without_that_role_does_not() {
    machines =
        machines
            .with(machine("i", "a", "index"))
            .with(machine("b", "b", "storage"))
            .with(machine("b2", "b"));

    assertThat(machines.members())
        .filteredOn(one -> machines.shouldVote(one, Set.of("a")))
        .extracting(Machine::name)
        .containsExactly("b2", "i");
  }

  @Test
  void of_two_machines_that_join_under_one_name_at_once_only_the_first_is_added()
      throws IOException {
    var index = new MemoryIndex(InstantSource.system());
    var first = machine("b", "b");
    var second = Machine.of("b", "b", first.address(), "another key", ProcessRole.ALL);

    assertThatThrownBy(() ->
            Machines.update(
                index,
                stored -> {
                  var _ = Machines.update(index, meanwhile -> meanwhile.with(first));
                  return stored.withNew(second);
                }))
        .hasMessageContaining("at the same time");
    assertThat(Machines.update(index, stored -> stored).all()).containsExactly(first);
  }

  @Test
  void a_replica_reconnects_to_a_peer_that_is_converted_or_moves_after_its_own_start() {
    var reconnected = new ArrayList<String>();
    var listener = VoterUpkeep.onMove(reconnected::add);
    var converted =
        new Machine(
            "b",
            "b",
            "b",
            9002,
            "b",
            false,
            Set.of(ProcessRole.INDEX),
            0,
            Optional.of("b:9200"),
            true);
    var moved = machine("a", "a").changed(JoinOptions.parseAddress("x"), ProcessRole.ALL, 1);

    listener.accept(machines);
    listener.accept(machines.with(converted));
    listener.accept(machines.with(converted).with(moved));

    assertThat(reconnected).containsExactly("b", "a");
  }
}
