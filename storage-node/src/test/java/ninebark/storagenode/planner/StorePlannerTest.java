package ninebark.storagenode.planner;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.StripeKind;
import ninebark.storagenode.failure.ConfigException;
import ninebark.storagenode.file.DeviceClass;
import ninebark.storagenode.file.Drive;
import ninebark.storagenode.fixture.PlannedStore;
import ninebark.storagenode.placement.FailedDisks;
import ninebark.storagenode.placement.Relocation;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Properties of plans. {@link PlannedStore} checks each step on the way. */
class StorePlannerTest {
  private static final List<String> SIZES = List.of("2", "4", "4", "8", "12", "20");

  static IntStream seeds() {
    return IntStream.range(0, Integer.getInteger("ninebark.histories", 12));
  }

  private static String sizes(RandomGenerator random, int count) {
    return random
        .ints(count, 0, SIZES.size())
        .mapToObj(SIZES::get)
        .collect(Collectors.joining(" "));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void unequal_drives_hold_nine_tenths_of_what_the_best_code_with_their_tolerance_could(int seed)
      throws ConfigException {
    var random = new SplittableRandom(seed);
    var store =
        new PlannedStore(
            seed == 0 ? "2 4 4 8 12 20" : "2 20 " + sizes(random, random.nextInt(2, 11)));
    assertThat(store.filledBytes()).as("%s", store).isGreaterThan(0.9 * store.bestBytes());
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void a_further_drive_lowers_neither_protection_nor_space_and_any_drive_can_leave(int seed)
      throws ConfigException {
    var random = new SplittableRandom(seed);
    var store =
        new PlannedStore(
            seed % 2 == 0
                ? "1 " + sizes(random, 3)
                : String.join(" / ", "1 " + sizes(random, 1), sizes(random, 2), sizes(random, 2)));
    store.storedBytes = seed % 4 == 3 ? PlannedStore.TB : 0;
    for (int step = 1; step <= 6; step++) {
      var before = store.toString();
      var survived = store.tolerance();
      double bytes = store.promisedBytes();
      if (step % 3 == 0) {
        store.drain(
            List.of(store.map.disks().get(random.nextInt(store.map.disks().size())).disk()));
      } else {
        store.add(random.nextInt(4), sizes(random, 1));
        var change = before + " became " + store;
        assertThat(store.tolerance().drives()).as(change).isGreaterThanOrEqualTo(survived.drives());
        assertThat(store.tolerance().azs().survived())
            .as(change)
            .isGreaterThanOrEqualTo(survived.azs().survived());
        assertThat(store.promisedBytes()).as(change).isGreaterThanOrEqualTo(bytes);
      }
      assertThat(store.filledBytes()).as("%s", store).isGreaterThan(0.9 * store.promisedBytes());
    }
  }

  @Test
  void a_small_fifth_drive_adds_space_and_leaves_without_a_question() throws ConfigException {
    var store = new PlannedStore("8 8 8 8");
    store.add(0, "1");
    assertThat(store.code()).hasToString("RS(2,2)");
    assertThat(store.filledBytes()).isGreaterThan(16.0 * PlannedStore.TB);
    store.finish(
        PlannedStore.planned(
            store.planner.drain(
                store.map, List.of(store.map.disks().getLast().disk()), GroupBytes.NONE, false)));
  }

  @Test
  void eight_drives_become_four_if_the_data_fits_and_the_owner_agrees() throws ConfigException {
    var store = new PlannedStore("8 8 8 8 8 8 8 8");
    var half = store.map.disks().stream().limit(4).map(DiskLocation::disk).toList();
    var much = new GroupBytes(Map.of(new GroupId(0), 15 * PlannedStore.TB));

    assertThat(store.planner.drain(store.map, half, much, true).toString())
        .contains("add drives, or delete 55");
    assertThat(store.planner.drain(store.map, half, GroupBytes.NONE, false).toString())
        .contains("any 3 drives", "any 2 drives", "--accept-less-protection");

    store.drain(half);
    assertThat(store.code()).hasToString("RS(2,2)");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "4 4 4 4 / 4 4 4 4 / 4 4 4 4",
        "4 4 4 4 / 8 8 / 2 20",
        "8 8 / 8 / 8",
        "8 8 8 / 8 / 8 / 8"
      })
  void machines_leave_until_one_is_left(String layout) throws ConfigException {
    var store = new PlannedStore(layout);
    for (int machine = store.map.domains().azs().size() - 1; machine > 0; machine--) {
      assertThat(store.tolerance().azs().survived()).isPositive();
      store.drain(store.disksOf(machine));
    }
    assertThat(store.tolerance().drives()).isPositive();
  }

  @Test
  void a_server_that_is_given_larger_drives_in_place_uses_them_if_the_owner_agrees()
      throws ConfigException {
    var store = new PlannedStore("2 2 2 2 2 2 2 2");
    var disks = new ArrayList<>(store.map.disks());
    for (int at = 0; at < 6; at++) {
      disks.set(
          at,
          disks
              .get(at)
              .withDrive(
                  new Drive("", "", "", "new-" + at, DeviceClass.HDD, 20 * PlannedStore.TB)));
    }
    store.map = store.map.withDisks(disks);
    store.finish(store.planner.plan(store.map));
    assertThat(store.planner.offer(store.map).orElseThrow().reason()).contains("would hold");
    store.changeCodes(store.planner);
    assertThat(store.filledBytes()).isGreaterThan(0.9 * store.bestBytes());
  }

  @Test
  void a_second_folder_of_a_drive_can_join_separate_drives() throws ConfigException {
    var store = new PlannedStore("8 8 8 8 8 8 8 8");
    var drive = store.map.disks().getFirst().drive();
    var folder =
        new DiskLocation(new DiskId(new UUID(1, 1)), "m0", "m0", "m0", drive.capacityBytes())
            .withDeviceClass(Optional.of("hdd"))
            .withDrive(drive);
    store.finish(
        store.planner.plan(
            store.map,
            PlannedStore.planned(Relocation.add(store.map, List.of(folder))),
            GroupBytes.NONE));
    assertThat(store.tolerance().drives()).isEqualTo(3);
  }

  @Test
  void beside_a_failed_drive_neither_a_drain_nor_a_restart_lowers_the_parity_unasked()
      throws ConfigException {
    var store = new PlannedStore("20 20 20 20 20 20");
    var dead = store.disksOf(0);
    store.publish(PlannedStore.planned(FailedDisks.markFailed(store.map, dead)));
    for (var disk : dead) {
      assertThat(store.planner.plan(store.map)).isEqualTo(store.map);
      assertThat(store.planner.drain(store.map, List.of(disk), GroupBytes.NONE, false).toString())
          .contains("--accept-less-protection");
      store.publish(
          PlannedStore.planned(
              store.planner.drain(store.map, List.of(disk), GroupBytes.NONE, true)));
    }
    assertThat(store.code()).hasToString("RS(2,2)");
  }

  @Test
  void a_store_below_its_goal_gets_no_wider_code_with_fewer_nines() throws ConfigException {
    var store = new PlannedStore("4 4 4");
    store.add(0, "12");
    assertThat(store.code()).hasToString("RS(1,2)");
  }

  @Test
  void a_cancelled_drain_does_not_bring_codes_that_the_owner_has_not_agreed_to()
      throws ConfigException {
    var store = new PlannedStore("8 8 8 8 8 8");
    store.add(0, "8");
    drainAndCancel(store);
    assertThat(store.code()).hasToString("RS(3,3)");

    store.changeCodes(store.planner);
    drainAndCancel(store);
    assertThat(store.code()).as("the code before the drain").hasToString("RS(4,3)");
  }

  private static void drainAndCancel(PlannedStore store) throws ConfigException {
    var disk = store.disksOf(3);
    store.publish(
        PlannedStore.planned(store.planner.drain(store.map, disk, GroupBytes.NONE, false)));
    store.finish(PlannedStore.planned(store.planner.cancelDrain(store.map, disk, GroupBytes.NONE)));
  }

  @Test
  void the_code_of_a_cancelled_drain_counts_as_weak() throws ConfigException {
    var store = new PlannedStore("4 4 4");
    store.publish(
        PlannedStore.planned(
            store.planner.drain(store.map, store.disksOf(0), GroupBytes.NONE, true)));
    var narrow = store.code();
    assertThat(store.map.isWeakerThanUploads(narrow, List.of(store.code()))).isFalse();
    store.finish(
        PlannedStore.planned(
            store.planner.cancelDrain(store.map, store.disksOf(0), GroupBytes.NONE)));
    assertThat(store.map.isWeakerThanUploads(narrow, List.of(store.code()))).isTrue();
  }

  @ParameterizedTest
  @ValueSource(strings = {"2 2", "16 16 16 16 16 16", "4 4 4 4 / 4 4 4 4", "8 8 / 8 8"})
  void equal_drives_and_machines_lower_neither_protection_nor_space(String layout)
      throws ConfigException {
    var store = new PlannedStore(layout);
    store.storedBytes = PlannedStore.TB;
    boolean isCluster = layout.contains("/");
    for (int step = 2; step < (isCluster ? 6 : 11); step++) {
      var before = store.planner.shape(store.map);
      store.add(step, layout.split(isCluster ? " / " : " ", -1)[0]);
      var after = store.planner.shape(store.map);
      assertThat(after.lostProtection(before)).as("%s", store).isEmpty();
      assertThat(after.usableBytes()).as("%s", store).isGreaterThanOrEqualTo(before.usableBytes());
    }
  }

  @Test
  void five_machines_with_one_drive_each_survive_two() throws ConfigException {
    var store = new PlannedStore("8 / 8");
    store.addFolders(2, "8");
    store.addFolders(3, "8");
    for (int machine = 4; machine < 7; machine++) {
      double bytes = store.promisedBytes();
      store.addFolders(machine, "8");
      assertThat(store.tolerance().drives()).as("%s", store).isGreaterThanOrEqualTo(2);
      assertThat(store.promisedBytes()).as("%s", store).isGreaterThanOrEqualTo(bytes);
    }
  }

  @Test
  void a_longer_replacement_time_gives_unequal_drives_more_parity() throws ConfigException {
    var store = new PlannedStore("8 8 8 8");
    store.add(0, "6");
    var slower =
        PlannedStore.config(DurabilityConfig.DEFAULT.withReplacementTime(Duration.ofDays(7)));
    assertThat(store.code().m()).isEqualTo(2);
    store.changeCodes(new StorePlanner(slower, StorePlanner.Kind.SERVER));
    assertThat(store.code().m()).isEqualTo(3);
  }

  @Test
  void a_second_machine_gets_no_shards_of_a_code_that_would_be_lost_with_it()
      throws ConfigException {
    var store = new PlannedStore("8 8 8 8 8 8 8 8 / 8 8 8 8");
    var second =
        store.disksOf(1).stream().flatMap(disk -> store.map.location(disk).stream()).toList();
    store.drain(store.disksOf(1));
    var earlier = store.map.groups(StripeKind.of(store.code()));
    store.publish(
        store.planner.plan(
            store.map, PlannedStore.planned(Relocation.add(store.map, second)), GroupBytes.NONE));
    assertThat(Relocation.next(store.map, _ -> true, Integer.MAX_VALUE).orElse(store.map).groups())
        .containsAll(earlier);
  }

  private static DurabilityConfig parity(int count) {
    return DurabilityConfig.DEFAULT.withParity(Map.of("STANDARD", count));
  }

  @ParameterizedTest
  @ValueSource(strings = {"8 8 8 8 8 8 8", "4 4 8 8 8 12", "8 8 8 8 / 8 8 8 8 / 8 8 8 8"})
  void other_settings_change_the_codes_only_if_the_owner_agrees_and_the_store_remembers_that(
      String layout) throws ConfigException {
    var store = new PlannedStore(layout);
    var other = new StorePlanner(PlannedStore.config(parity(2)), store.planner.kind());
    assertThat(store.planner.offer(store.map)).isEmpty();
    assertThat(other.plan(store.map)).isSameAs(store.map);
    assertThat(other.offer(store.map).orElseThrow().reason()).contains("a parity of 2");
    assertThat(
            other.changeCodes(store.map, Map.of("STANDARD", 2), GroupBytes.NONE, false).toString())
        .contains("--accept-less-protection");

    store.changeCodes(other);
    assertThat(List.of(store.planner.offer(store.map), other.offer(store.map)))
        .containsOnly(Optional.empty());
    var full =
        new GroupBytes(
            Map.of(store.map.groups().getLast().id(), (long) (0.9 * store.promisedBytes())));
    assertThat(store.planner.changeCodes(store.map, Map.of(), full, true).toString())
        .contains("add drives, or delete");
    store.add(3, "8");
    store.drain(store.disksOf(0));
    assertThat(store.code().m()).as("without the setting").isEqualTo(2);
  }

  @Test
  void a_further_drive_changes_no_code_but_leads_to_an_offer() throws ConfigException {
    var store = new PlannedStore("8 8 8 8 8 8");
    store.add(0, "8");
    assertThat(store.planner.offer(store.map).map(StorePlanner.Offer::reason))
        .contains("RS(4,3) would hold 14 % more than the present code RS(3,3)");
    store.changeCodes(store.planner);
    assertThat(store.code()).hasToString("RS(4,3)");
    assertThat(store.planner.offer(store.map)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"8 8 8 8 / 8 8 8 8", "8 8 8 8 / 8 8 8 8 / 8 8 8 8"})
  void further_machines_reencode_no_stored_data_but_lead_to_an_offer(String layout)
      throws ConfigException {
    var store = new PlannedStore(layout);
    store.storedBytes = PlannedStore.TB;
    var code = store.code();
    for (int machine = 3; machine < 6; machine++) {
      double bytes = store.filledBytes();
      store.add(machine, "8 8 8 8");
      assertThat(store.code()).isEqualTo(code);
      assertThat(store.filledBytes()).isGreaterThan(1.1 * bytes);
      assertThat(store.tolerance().azs().survived()).isPositive();
      assertThat(store.planner.offer(store.map)).isPresent();
    }
  }

  @Test
  void further_drives_beside_a_shared_drive_reencode_no_stored_data() throws ConfigException {
    var store = new PlannedStore("8 8 8 8 8 8");
    store.storedBytes = PlannedStore.TB;
    store.addFolders(0, "8");
    store.add(0, "8 8 8");
    assertThat(store.code()).hasToString("RS(3,3)");
    assertThat(store.planner.offer(store.map)).isPresent();
  }

  @Test
  void a_second_machine_brings_the_codes_that_survive_its_loss_when_the_owner_agrees()
      throws ConfigException {
    var store = new PlannedStore("8 8 8 8 8 8 8 8 / 8 8 8 8");
    store.drain(store.disksOf(1));
    store.storedBytes = PlannedStore.TB;
    var code = store.code();
    store.add(1, "8 8 8 8 8 8 8 8");
    assertThat(store.code()).isEqualTo(code);
    assertThat(store.disksOf(1))
        .as("the data would be lost with either machine")
        .allMatch(disk ->
            store.map.groupsUsing(disk).stream().noneMatch(group -> group.scheme().equals(code)));
    assertThat(store.planner.offer(store.map).orElseThrow().isNeeded()).isTrue();

    store.changeCodes(store.planner);
    assertThat(store.planner.offer(store.map)).isEmpty();
    assertThat(store.tolerance().azs().survived()).isPositive();
  }

  private static final String LARGE = "20 20 20 20";

  /**
   * Returns twelve small machines in three AZs, beside which three large ones stay mostly empty.
   */
  private static PlannedStore unequalCluster() throws ConfigException {
    var store = new PlannedStore(Collections.nCopies(12, "4 4 4 4"), 3);
    store.storedBytes = PlannedStore.TB;
    for (int machine = 12; machine < 15; machine++) {
      store.add(machine, LARGE + " " + LARGE);
    }
    assertThat(store.tolerance().nodes().survived()).isEqualTo(5);
    return store;
  }

  @Test
  void large_machines_take_protection_away_only_if_the_owner_agrees() throws ConfigException {
    var store = unequalCluster();
    double bytes = store.filledBytes();
    assertThat(store.planner.offer(store.map)).isPresent();
    assertThat(store.planner.changeCodes(store.map, Map.of(), store.stored(), false).toString())
        .contains("--accept-less-protection");

    store.changeCodes(store.planner);
    assertThat(store.filledBytes()).isGreaterThan(1.5 * bytes);
  }

  @Test
  void the_removal_of_a_dead_machine_takes_no_further_protection_away() throws ConfigException {
    var store = unequalCluster();
    store.lose(0);
    int survived = store.tolerance().nodes().survived();
    store.removeLost(0);
    assertThat(store.tolerance().nodes().survived())
        .isGreaterThanOrEqualTo(survived)
        .isGreaterThan(1);
  }

  @Test
  void a_cancelled_drain_takes_no_protection_away() throws ConfigException {
    var store = unequalCluster();
    var leaving = store.disksOf(0);
    store.publish(
        PlannedStore.planned(store.planner.drain(store.map, leaving, store.stored(), true)));
    store.finish(
        PlannedStore.planned(store.planner.cancelDrain(store.map, leaving, store.stored())));
    assertThat(store.tolerance().nodes().survived()).isEqualTo(5);
  }

  @Test
  void the_consent_to_a_drain_lets_no_removal_change_the_codes() throws ConfigException {
    var store = new PlannedStore(Collections.nCopies(4, LARGE + " " + LARGE), 4);
    store.storedBytes = PlannedStore.TB;
    var code = store.code();
    var disk = store.disksOf(0).subList(0, 1);
    store.finish(PlannedStore.planned(store.planner.drain(store.map, disk, store.stored(), false)));
    store.lose(3);
    store.removeLost(3);
    assertThat(store.code()).isEqualTo(code);
    assertThat(store.planner.offer(store.map).orElseThrow().isNeeded()).isTrue();
  }

  @Test
  void a_code_that_survives_no_machine_stays_on_the_first_of_three() throws ConfigException {
    var fourteen = "8 ".repeat(14).strip();
    var store = new PlannedStore(fourteen + " / 8");
    store.drain(store.disksOf(1));
    store.storedBytes = PlannedStore.TB;
    store.add(1, fourteen);
    store.add(2, fourteen);
    assertThat(store.map.groups(StripeKind.of(store.code())))
        .allMatch(group -> store.disksOf(0).containsAll(group.disks()));
    assertThat(store.planner.offer(store.map).orElseThrow().isNeeded()).isTrue();
  }

  @Test
  void a_cluster_of_the_previous_release_gets_no_newer_map_before_a_machine_joins()
      throws ConfigException {
    var store = new PlannedStore(Collections.nCopies(4, "8 8 8 8"), 4);
    store.map =
        store.map.withCodes(store.map.codes().map(codes -> codes.withProtections(List.of())));
    var leaving = store.disksOf(0);
    store.publish(
        PlannedStore.planned(store.planner.drain(store.map, leaving, GroupBytes.NONE, true)));
    store.finish(
        PlannedStore.planned(store.planner.cancelDrain(store.map, leaving, GroupBytes.NONE)));
    assertThat(store.map.codes().orElseThrow().protections()).isEmpty();
    store.add(4, "8 8 8 8");
    assertThat(store.map.codes().orElseThrow().protections()).isNotEmpty();
  }

  @Test
  void too_few_drives_for_a_parity_are_refused_unless_the_owner_drains_them()
      throws ConfigException {
    assertThatThrownBy(() -> new PlannedStore("8 8 8", parity(3)))
        .hasMessageContaining("at most 2");
    var store = new PlannedStore("8 8 8", parity(2));
    store.drain(store.disksOf(0));
    assertThat(store.code()).hasToString("RS(1,1)");
  }
}
