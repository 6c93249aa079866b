package ninebark.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.FutureTask;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import ninebark.erasure.Scheme;
import ninebark.erasure.ShardSet;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.metadata.rows.CommandFormat;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.ClusterMapDelta;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.Extent;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.file.Drive;
import ninebark.storagenode.fixture.Waiting;
import ninebark.storagenode.placement.Relocation;
import ninebark.storagenode.placement.ShardVerification;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CurrentClusterMapTest {
  private final MemoryIndex rows = new MemoryIndex();
  private final List<Integer> commandBytes = new ArrayList<>();
  private int wholeMapsRead;
  private long serial;
  private Runnable beforeCommand = () -> {};

  private final Index index =
      new Index() {
        @Override
        public <R extends Reply> R submit(Command<R> command) {
          beforeCommand.run();
          commandBytes.add(CommandFormat.encode(command).length);
          return rows.submit(command);
        }

        @Override
        public <R extends Reply> List<R> submitAll(List<? extends Command<R>> commands) {
          return rows.submitAll(commands);
        }

        @Override
        public <R> R query(Query<R> query) {
          var result = rows.query(query);
          if (result instanceof Optional<?> found && found.orElse(null) instanceof ClusterMap) {
            wholeMapsRead++;
          }
          return result;
        }
      };

  /** Returns a map with a group of RS(7,5) and a group of RS(5,4) for each disk. */
  private static ClusterMap map(int diskCount) {
    var disks =
        IntStream.range(0, diskCount)
            .mapToObj(at ->
                new DiskLocation(
                        new DiskId(new UUID(1, at)), "node-" + at % 300, "rack", "az-" + at % 3, 1)
                    .withDrive(new Drive("/mnt/d" + at, "/mnt/d" + at, "/dev/sdb1", "WD-" + at)))
            .toList();
    var groups = new ArrayList<PlacementGroup>();
    for (var scheme : List.of(Scheme.rs(7, 5), Scheme.rs(5, 4))) {
      for (int first = 0; first < diskCount; first++) {
        var holders =
            IntStream.range(first, first + scheme.n())
                .mapToObj(at -> disks.get(at % diskCount).disk())
                .toList();
        groups.add(new PlacementGroup(new GroupId(groups.size()), scheme, holders));
      }
    }
    return new ClusterMap(new UUID(1, 1), 1, disks, groups);
  }

  private CurrentClusterMap start(ClusterMap first) throws IOException {
    assertThat(CurrentClusterMap.publish(index, Optional.empty(), first))
        .isInstanceOf(Reply.PublishClusterMap.Published.class);
    return new CurrentClusterMap(index, first);
  }

  /** Returns true if the index accepts an object with a new stripe in this group. */
  private boolean commits(GroupId group) {
    var name = new BucketName("bucket");
    var owner = new AccountId("owner");
    rows.submit(new Command.CreateBucket(name, owner, "us-east-1"));
    var bucket = rows.query(new Query.FindBucket(name)).orElseThrow().id();
    var stripe = new Extent(new StripeId(1, ++serial), group, 100, 100);
    var content = new Content.Striped(List.of(stripe));
    var object =
        new NewObject(new ETag("e"), 100, "STANDARD", owner, List.of(), List.of(), content);
    return rows.submit(
            new Command.PutObject(bucket, new ObjectKey("key"), object, Precondition.NONE))
        instanceof Reply.PutObject.Stored;
  }

  @Test
  void no_stripe_is_committed_into_a_group_once_its_removal_has_begun() throws IOException {
    var map = start(map(12));
    var group = new GroupId(0);
    assertThat(commits(group)).isTrue();

    assertThat(map.removeGroups(map.get(), Set.of(group), () -> !commits(group))).isTrue();

    assertThat(map.get().wasRemoved(group)).isTrue();
    map.reopenGroups();
    assertThat(commits(group)).as("a removed group stays closed").isFalse();
    assertThat(commits(new GroupId(1))).isTrue();
  }

  @Test
  void a_group_that_is_not_empty_or_is_opened_meanwhile_stays_in_the_map() throws IOException {
    var map = start(map(12));
    var other = new CurrentClusterMap(index, map.get());
    var group = new GroupId(0);

    assertThat(map.removeGroups(map.get(), Set.of(group), () -> false)).isFalse();
    CurrentClusterMap.EmptinessCheck overtaken =
        () -> {
          other.reopenGroups();
          assertThat(commits(group)).isTrue();
          return true;
        };
    assertThat(map.removeGroups(map.get(), Set.of(group), overtaken)).isFalse();

    assertThat(map.refresh().group(group)).isPresent();
  }

  private static void reportGap(CurrentClusterMap map, int group) throws IOException {
    var gaps = Map.of(new GroupId(group), Set.of(ShardSet.of(0)));
    assertThat(
            map.change(now ->
                new Relocation.Result.Planned(
                    ShardVerification.reportGaps(now, gaps).orElseThrow())))
        .isInstanceOf(Relocation.Result.Planned.class);
  }

  private ClusterMap stored() {
    return rows.query(new Query.ReadClusterMap()).orElseThrow();
  }

  @Test
  @Tag("gate")
  void the_map_of_7000_drives_is_published_in_parts_and_changed_by_small_commands()
      throws IOException {
    var writer = start(map(7000));
    assertThat(commandBytes).allMatch(bytes -> bytes < 1 << 20);
    assertThat(commandBytes.stream().mapToInt(Integer::intValue).sum())
        .as("more than one command may have")
        .isGreaterThan(2 << 20);
    var reader = new CurrentClusterMap(index, stored());

    commandBytes.clear();
    reportGap(writer, 4711);
    assertThat(commandBytes).singleElement().matches(bytes -> bytes < 500);
    assertThat(reader.refresh().equals(writer.get())).isTrue();
    assertThat(wholeMapsRead).isZero();

    commandBytes.clear();
    var ofOneCode =
        writer.get().groups().stream()
            .map(PlacementGroup::id)
            .limit(7000)
            .collect(Collectors.toSet());
    assertThat(writer.removeGroups(writer.get(), ofOneCode, () -> true)).isTrue();
    assertThat(commandBytes).allMatch(bytes -> bytes < 100_000);
    assertThat(reader.refresh().groups()).hasSize(7000);
    assertThat(reader.get().equals(writer.get()) && stored().equals(writer.get())).isTrue();
    assertThat(wholeMapsRead).isZero();
  }

  @Test
  void groups_are_removed_before_an_upgrade_is_finished() throws IOException {
    var earlier = MemoryIndex.atLevel(ClusterMapDelta.REMOVAL_LEVEL - 1);
    var _ = CurrentClusterMap.publish(earlier, Optional.empty(), map(12));
    var map = new CurrentClusterMap(earlier, map(12));

    assertThat(map.removeGroups(map.get(), Set.of(new GroupId(0)), () -> true)).isTrue();

    assertThat(earlier.query(new Query.ReadClusterMap())).contains(map.get());
    assertThat(earlier.query(new Query.ListClusterMapChanges(1)))
        .as("no delta is stored")
        .isEmpty();
  }

  @Test
  void a_slow_plan_is_not_overtaken_by_the_other_threads_of_its_process() throws Exception {
    var map = start(map(12));
    var overtaking = new FutureTask<>(() -> map.change(now -> Relocation.setBalancing(now, true)));
    var other = Thread.ofPlatform().unstarted(overtaking);
    var planned = new ArrayList<Long>();

    map.change(now -> {
      planned.add(now.epoch());
      if (planned.size() == 1) {
        other.start();
        Waiting.await(Duration.ofMinutes(1), () -> other.getState() != Thread.State.RUNNABLE);
      }
      return Relocation.setBalancing(now, false);
    });

    overtaking.get();
    assertThat(planned).containsExactly(1L);
    assertThat(stored().balancing()).isTrue();
  }

  @Test
  void every_process_gets_the_same_map_however_many_changes_it_has_missed() throws IOException {
    var writer = start(map(12));
    var eager = new CurrentClusterMap(index, writer.get());
    var late = new CurrentClusterMap(index, writer.get());
    var spare = new DiskLocation(new DiskId(new UUID(2, 2)), "node-x", "rack", "az-1", 1);
    writer.change(now ->
        new Relocation.Result.Planned(
            now.next(
                append(now.disks(), spare), now.groups(), Set.of(spare.disk()), true, Set.of())));
    for (int change = 0; change < 300; change++) {
      reportGap(writer, change % 24);
      if (change == 280) {
        writer.change(now -> Relocation.remove(now, List.of(spare.disk())));
      }
      if (change % 50 == 0) {
        assertThat(eager.refresh()).isEqualTo(writer.get()).isEqualTo(stored());
      }
    }
    assertThat(writer.get().location(spare.disk())).isEmpty();
    assertThat(eager.refresh()).isEqualTo(writer.get());
    assertThat(wholeMapsRead).isZero();
    assertThat(late.refresh()).isEqualTo(writer.get());
    assertThat(wholeMapsRead).isOne();

    rows.submit(new Command.PublishClusterMap(stored().withGroups(map(12).groups())));
    assertThat(eager.refresh().groups()).as("a whole map").isEqualTo(map(12).groups());
  }

  @ParameterizedTest
  @CsvSource({"0, none", "3, none", "70, none", "1, by map", "1, by delta"})
  void a_gap_is_recorded_although_other_changes_overtake_every_command(
      int changeCount, String removal) throws IOException {
    var writer = start(map(12));
    var gaps =
        Map.of(
            new GroupId(0),
            Set.of(ShardSet.of(1), ShardSet.of(2)),
            new GroupId(1),
            Set.of(ShardSet.of(3)));
    var expected = new ArrayList<ClusterMap>();
    beforeCommand =
        () -> {
          for (int change = 0; change < changeCount; change++) {
            var next =
                ShardVerification.reportGaps(
                        stored(), Map.of(new GroupId(change % 3), Set.of(ShardSet.of(0))))
                    .orElseThrow();
            rows.submit(
                new Command.ChangeClusterMap(
                    new UUID(0, change),
                    0,
                    true,
                    ClusterMapDelta.between(Optional.of(stored()), next)));
          }
          if (removal.equals("by delta")) {
            var delta = ClusterMapDelta.removing(stored(), Set.of(new GroupId(0)));
            rows.submit(new Command.ChangeClusterMap(new UUID(1, 0), 0, true, delta));
          } else if (removal.equals("by map")) {
            rows.submit(
                new Command.PublishClusterMap(
                    stored().withGroups(stored().groups().subList(1, 24))));
          }
          expected.add(ShardVerification.reportGaps(stored(), gaps).orElseThrow());
        };

    writer.reportGaps(gaps);

    assertThat(expected).containsExactly(stored()).containsExactly(writer.get());
  }

  @Test
  void a_gap_does_not_bring_the_groups_of_a_lost_map_into_a_recovered_index() throws IOException {
    var recovered = start(map(12)).get();
    var lost = map(13).groups().get(11);
    var gaps = Map.of(lost.id(), Set.of(ShardSet.of(1)));

    rows.submit(new Command.ReportGaps(recovered.epoch() + 1, List.of(lost), gaps));

    assertThat(stored()).isEqualTo(ShardVerification.reportGaps(recovered, gaps).orElseThrow());
  }

  private static List<DiskLocation> append(List<DiskLocation> disks, DiskLocation more) {
    var all = new ArrayList<>(disks);
    all.add(more);
    return all;
  }

  @Test
  void a_change_in_parts_has_no_effect_until_it_is_complete_and_only_one_of_two_wins() {
    var parts = ClusterMapDelta.between(Optional.empty(), map(12)).split(12);
    var others = ClusterMapDelta.between(Optional.empty(), map(13)).split(13);
    var one = new UUID(0, 1);
    var other = new UUID(0, 2);

    assertThat(rows.submit(new Command.ChangeClusterMap(one, 1, true, parts.getLast())))
        .as("a part is missing")
        .isInstanceOf(Reply.PublishClusterMap.StaleEpoch.class);
    rows.submit(new Command.ChangeClusterMap(one, 0, false, parts.getFirst()));
    rows.submit(new Command.ChangeClusterMap(other, 0, false, others.getFirst()));
    assertThat(rows.query(new Query.ReadClusterMap())).isEmpty();

    rows.submit(new Command.ChangeClusterMap(one, 1, true, parts.getLast()));
    assertThat(rows.submit(new Command.ChangeClusterMap(other, 1, true, others.getLast())))
        .isInstanceOf(Reply.PublishClusterMap.StaleEpoch.class);
    assertThat(stored()).isEqualTo(map(12));
  }
}
