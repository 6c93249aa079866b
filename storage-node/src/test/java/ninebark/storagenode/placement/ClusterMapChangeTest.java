package ninebark.storagenode.placement;

import static ninebark.storagenode.placement.Layouts.group;
import static ninebark.storagenode.placement.Layouts.id;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.PlacementGroup;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** The maps that no planner should make, and that are refused if one does. */
class ClusterMapChangeTest {
  private static final ClusterMap MAP = Layouts.cluster(1, "a12 b12 b21 c12", "a11 b11 c11");
  private static final PlacementGroup GROUP = MAP.groups().getFirst();

  private static ClusterMap withGroups(ClusterMap map, PlacementGroup... groups) {
    return map.withGroups(List.of(groups));
  }

  private static ClusterMap withDisk(int index, DiskLocation disk) {
    var disks = new ArrayList<>(MAP.disks());
    disks.set(index, disk);
    return withGroups(MAP, GROUP).withDisks(disks);
  }

  static Stream<Arguments> wrongSuccessors() {
    var first = MAP.disks().getFirst();
    var unknown = Set.of(id("z11"));
    return Stream.of(
        arguments("is listed twice", withDisk(3, first)),
        arguments("changes its node or AZ", withDisk(0, first.onNode("a2", "a"))),
        arguments("changes its node or AZ", withDisk(0, first.onNode("a1", "b"))),
        arguments(
            "is draining, but", MAP.next(MAP.disks(), MAP.groups(), unknown, false, Set.of())),
        arguments("failed, but", MAP.next(MAP.disks(), MAP.groups(), Set.of(), false, unknown)),
        arguments("not in the map", withGroups(MAP, GROUP.withHandoffDisks(Map.of(2, id("z11"))))),
        arguments("uses a disk twice", withGroups(MAP, GROUP, group(1, 2, "a11 a11 b11"))),
        arguments("is listed twice", withGroups(MAP, GROUP, GROUP)),
        arguments("changes its erasure code", withGroups(MAP, group(0, 2, "a11 b11 c11"))),
        arguments("changes its erasure code", withGroups(MAP, group(0, 1, "a11 b11"))),
        arguments(
            "more than one moving",
            withGroups(MAP, group(0, 1, "a11 b11 c12").withMove(0, id("a12")))),
        arguments(
            "new and already moving",
            withGroups(MAP, GROUP, group(1, 1, "a11 b11 c11").withMove(0, id("a12")))),
        arguments("fewer failures", withGroups(MAP, GROUP, group(1, 1, "a11 b11 b21"))));
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("wrongSuccessors")
  void a_map_that_would_lose_track_of_shards_or_weaken_a_code_is_refused(
      String reason, ClusterMap after) {
    assertThat(ClusterMapChange.refusal(MAP, after).orElse("accepted")).contains(reason);
  }

  @Test
  void a_moving_position_may_arrive_or_go_back_but_neither_move_on_nor_let_another_one_move() {
    var moving = withGroups(MAP, GROUP.withMove(1, id("b12")));
    var arrived = moving.groups().getFirst().withoutMove();

    assertThat(
            List.of(
                arrived,
                arrived.withMove(1, id("b11")),
                arrived.withMove(1, id("b21")),
                arrived.withMove(0, id("a12")),
                GROUP))
        .map(next -> ClusterMapChange.refusal(moving, withGroups(moving, next)).isEmpty())
        .containsExactly(true, true, false, false, false);
  }

  @Test
  void a_retiring_group_leaves_only_together_with_its_disks() {
    var retiring = ((Relocation.Result.Planned) Relocation.retire(MAP, Layouts.disks("d11"))).map();

    assertThat(ClusterMapChange.refusal(retiring, withGroups(retiring)).orElseThrow())
        .contains("is missing");
  }

  @ParameterizedTest
  @CsvSource({"true, true, true", "true, false, false", "false, true, false"})
  void new_groups_may_be_weaker_only_if_a_drain_begins_for_which_their_code_was_chosen(
      boolean drains, boolean isChosen, boolean isAccepted) {
    var before = isChosen ? Layouts.withChosenCode(MAP, false) : MAP;
    var draining = Set.copyOf(Layouts.ids(drains ? "c11 c12" : ""));
    var groups = List.of(GROUP, group(1, 1, "a11 b11 b21"));
    var after = before.next(before.disks(), groups, draining, false, Set.of());

    assertThat(ClusterMapChange.refusal(before, after).isEmpty()).isEqualTo(isAccepted);
    assertThat(ClusterMapChange.refusalOfRecovered(before, after)).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "c11 c12, true,  true",
    "c11 c12, false, false",
    "c11,     true,  false",
    "'',      true,  false"
  })
  void a_move_may_weaken_a_group_only_if_its_code_was_chosen_for_disks_that_allow_no_more(
      String draining, boolean isChosen, boolean isAccepted) {
    var before =
        (isChosen ? Layouts.withChosenCode(MAP, false) : MAP)
            .next(MAP.disks(), MAP.groups(), Set.copyOf(Layouts.ids(draining)), false, Set.of());

    var refusal =
        ClusterMapChange.refusal(before, withGroups(before, GROUP.withMove(2, id("b21"))));

    assertThat(refusal.isEmpty()).isEqualTo(isAccepted);
  }
}
