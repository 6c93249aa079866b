package ninebark.deploy.membership;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import ninebark.storagenode.trust.ProcessRole;
import org.junit.jupiter.api.Test;

/** The machine "node" only stores, "a" and "b" are honest, and "stolen" has all keys too. */
class ListVoteTest {
  private final Machine node = machine("node", "storage");
  private final Machine a = machine("a", "all");
  private final Machine b = machine("b", "all");
  private final Machine stolen = machine("stolen", "all");
  private final Machine hidden = machine("hidden", "all");
  private final Machines before = new Machines(List.of(node, a, b, stolen));
  private final Machines after = before.with(stolen.removed());

  private static Machine machine(String name, String roles) {
    return Machine.of(
        name, name, JoinOptions.parseAddress(name), name, ProcessRole.parseAll(roles));
  }

  private static Machine moved(Machine machine, long version) {
    return machine.changed(JoinOptions.parseAddress("elsewhere"), ProcessRole.ALL, version);
  }

  private static Machines count(Machines known, Map<String, Machines> copies) {
    return ListVote.count(known, "node", copies);
  }

  @Test
  void one_member_cannot_add_remove_or_move_a_machine_against_the_others() {
    var forged = before.with(hidden).with(a.removed()).with(moved(b, 9)).with(moved(node, 9));

    assertThat(count(before, Map.of("a", before, "b", before, "stolen", forged))).isEqualTo(before);
  }

  @Test
  void a_rack_that_gateways_of_the_previous_release_have_dropped_reaches_the_index_later() {
    var withoutRack = node.changed(node.address(), node.roles(), 1);
    var claim = withoutRack.inRack(Optional.of("top"));
    var ofIndex = before.with(withoutRack);

    var ofGateway = ofIndex.withClaim("node", claim);

    assertThat(ofIndex.merge(ofGateway).withKey("node")).contains(claim);
    assertThat(ofGateway.merge(ofIndex).withKey("node")).contains(claim);
    // Any further change needs a new version, whose rate is limited.
    assertThat(ofGateway.withClaim("node", claim.inRack(Optional.of("zenith"))))
        .isEqualTo(ofGateway);
  }

  @Test
  void a_member_that_missed_a_removal_takes_no_keys_from_the_removed_machine() {
    assertThat(count(before, Map.of("a", after, "stolen", before.with(hidden)))).isEqualTo(after);
  }

  @Test
  void a_removed_machine_cannot_hide_its_removal_by_calling_all_others_removed() {
    var forged = before.with(a.removed()).with(b.removed());

    assertThat(count(before, Map.of("a", after, "b", after, "stolen", forged))).isEqualTo(after);
  }

  @Test
  void of_two_machines_that_call_each_other_removed_neither_is_trusted() {
    var forged = before.with(a.removed()).with(hidden);

    assertThat(count(before, Map.of("a", after, "stolen", forged)).members())
        .containsExactly(b, node);
  }

  @Test
  void a_planted_member_ends_when_the_honest_members_answer_again() {
    var planted = count(before, Map.of("stolen", before.with(hidden)));
    assertThat(planted.isMember("hidden")).isTrue();

    var copies = Map.of("a", after, "b", after, "stolen", planted, "hidden", planted);
    assertThat(count(planted, copies)).isEqualTo(after);
  }

  @Test
  void a_member_with_an_outdated_copy_brings_no_removed_machine_back() {
    assertThat(count(after, Map.of("b", before))).isEqualTo(after);
  }

  @Test
  void one_member_cannot_turn_a_key_holder_against_the_third() {
    var copies = Map.of("a", before, "stolen", before.with(a.removed()).with(hidden));

    assertThat(ListVote.count(before, "b", copies).isMember("hidden")).isFalse();
    assertThat(ListVote.count(before, "b", copies).removed()).isEmpty();
  }

  @Test
  void a_machine_believes_in_its_own_removal_or_move_only_if_most_of_all_others_report_it() {
    for (var news : List.of(a.removed(), moved(a, 9))) {
      var told = before.with(news);

      assertThat(ListVote.ownEntry(before, "a", Map.of("stolen", told))).isEmpty();
      assertThat(ListVote.count(before, "a", Map.of("stolen", told))).isEqualTo(before);
      assertThat(ListVote.ownEntry(before, "a", Map.of("b", told, "stolen", told))).contains(news);
    }
  }

  @Test
  void the_only_replica_of_the_index_believes_nobody_about_itself() {
    var known = new Machines(List.of(a, machine("gateway", "gateway")));

    assertThat(ListVote.ownEntry(known, "a", Map.of("gateway", known.with(a.removed())))).isEmpty();
  }

  @Test
  void silence_changes_nothing() {
    assertThat(count(before, Map.of())).isEqualTo(before);
  }

  @Test
  void a_machine_that_only_stores_has_no_vote() {
    var known = before.with(machine("other", "storage"));

    assertThat(count(known, Map.of("other", known.with(hidden).with(a.removed()))))
        .isEqualTo(known);
  }

  @Test
  void a_machine_is_believed_about_its_own_address_and_an_older_address_does_not_return() {
    var current = before.with(moved(a, 1));

    assertThat(count(before, Map.of("a", current, "b", before))).isEqualTo(current);
    assertThat(count(current, Map.of("b", before, "stolen", before))).isEqualTo(current);
  }
}
