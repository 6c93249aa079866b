package ninebark.deploy.status;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import ninebark.erasure.Scheme;
import ninebark.erasure.ShardSet;
import ninebark.erasure.durability.Nines;
import ninebark.gateway.record.RequestFailures;
import ninebark.gateway.services.admin.AdminJson;
import ninebark.metadata.BucketId;
import ninebark.metadata.Divergence;
import ninebark.metadata.FailedCommandMonitor;
import ninebark.metadata.KeyPosition;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Partition;
import ninebark.metadata.PartitionUse;
import ninebark.metadata.Quota;
import ninebark.metadata.SplitLimits;
import ninebark.metadata.StoreTime;
import ninebark.metadata.mirror.IndexMirrors;
import ninebark.metadata.partition.PartitionList;
import ninebark.metadata.quota.QuotaUse;
import ninebark.metadata.time.Timekeeper;
import ninebark.scrubber.repair.Repairer;
import ninebark.storagenode.ChosenCodes;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskFault;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.DiskStatus;
import ninebark.storagenode.DriveErrors;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.StripeKind;
import ninebark.storagenode.background.Backlog;
import ninebark.storagenode.background.Worker;
import ninebark.storagenode.file.DeviceClass;
import ninebark.storagenode.file.Drive;
import ninebark.storagenode.text.Phrase;
import ninebark.storagenode.trust.ProcessRole;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.json.JsonMapper;

class StatusEvaluationTest {
  private static final String ENDPOINT = "https://s3.example.org:9000";
  private static final Instant NOW = Instant.parse("2026-01-01T00:00:00Z");
  private static final Scheme SCHEME = Scheme.rs(6, 2);
  private static final GroupId GROUP = new GroupId(7);

  private final List<DiskLocation> places = new ArrayList<>();
  private final Map<DiskId, StatusSnapshot.Disk> disks = new HashMap<>();
  private final Map<String, String> nodesOffline = new HashMap<>();
  private final Map<GroupId, Set<ShardSet>> missing = new HashMap<>();
  private Replicas replicas = new Replicas.Single(IndexMirrors.State.COMPLETE);
  private Instant oldestUnverified = NOW;
  private Links links = Links.NONE;
  private boolean disksMaySleep;
  private Optional<Duration> slowScrub = Optional.empty();
  private boolean isBackgroundLeader = true;
  private Map<Integer, Integer> repair = Map.of();
  private boolean waitsForDisks;
  private boolean hasLocalDisks;
  private Optional<MemberStatus> member = Optional.empty();
  private StatusSnapshot.Trouble trouble = StatusSnapshot.Trouble.NONE;

  /** The components of {@link StatusSnapshot.Trouble}, without any trouble at first. */
  private static final class Troubles {
    private Optional<RequestFailures.Recent> requests = Optional.empty();
    private Optional<String> indexShortage = Optional.empty();
    private Timekeeper.State time = StatusSnapshot.Trouble.NONE.time();
    private List<QuotaUse> quotas = List.of();
    private Optional<Instant> certificateExpiry = Optional.empty();
    private KeyStatus keys = KeyStatus.OK;
    private DurabilityStatus durability = DurabilityStatus.OK;
    private List<Phrase> refused = List.of();
    private List<PartitionList.Row> partitions = List.of();
    private FailedCommandMonitor.Count failedCommands = FailedCommandMonitor.Count.NONE;
    private final TreeMap<String, Worker.Status> workers = new TreeMap<>();
  }

  /** Returns the trouble that a test sets, and no other. */
  private static StatusSnapshot.Trouble only(Consumer<Troubles> change) {
    var all = new Troubles();
    change.accept(all);
    return new StatusSnapshot.Trouble(
        all.requests,
        all.indexShortage,
        all.time,
        all.quotas,
        all.certificateExpiry,
        all.keys,
        all.durability,
        Optional.empty(),
        List.of(),
        List.of(),
        all.refused,
        List.of(),
        all.partitions,
        Optional.empty(),
        List.of(),
        StatusSnapshot.Recovery.NONE,
        List.of(),
        all.failedCommands,
        all.workers);
  }

  /** Creates eight nodes with one disk each in four AZs, and one placement group of all disks. */
  StatusEvaluationTest() {
    for (int i = 0; i < 8; i++) {
      add(i);
    }
  }

  private void add(int disk) {
    var id = new DiskId(new UUID(disk, disk));
    places.add(new DiskLocation(id, "node-" + disk, "rack", "az-" + (disk % 4 + 1), 1));
    is(disk, DiskState.UP, 10);
  }

  private void is(int disk, DiskState state, long used) {
    disks.put(
        new DiskId(new UUID(disk, disk)),
        new StatusSnapshot.Disk(
            new DiskStatus(state, Optional.empty(), 100, used, 100 - used, used, 0, 1, 0),
            DeviceClass.FLASH,
            DiskLocation.UNKNOWN_INCARNATION,
            state != DiskState.OFFLINE));
  }

  private void fails(int disk, DiskState state, DiskFault fault) {
    disks.put(
        new DiskId(new UUID(disk, disk)),
        new StatusSnapshot.Disk(
            new DiskStatus(state, Optional.of(fault), 100, 0, 0, 0, 0, 1, 0),
            DeviceClass.FLASH,
            DiskLocation.UNKNOWN_INCARNATION,
            state != DiskState.OFFLINE));
  }

  private void offline(int disk) {
    disks.remove(new DiskId(new UUID(disk, disk)));
    nodesOffline.put("node-" + disk, "connection refused");
  }

  private void replica(String name, String az, boolean leads, Duration silence) {
    var all =
        new ArrayList<>(
            replicas instanceof Replicas.Reported(var known) ? known : List.<Replicas.Replica>of());
    all.add(new Replicas.Replica(name, az, leads, silence, 0));
    replicas = new Replicas.Reported(all);
  }

  private final Set<DiskId> lost = new HashSet<>();
  private final Set<DiskId> draining = new HashSet<>();
  private final Map<Integer, DiskId> handoffDisks = new HashMap<>();

  private StatusEvaluation evaluated() {
    return StatusEvaluation.of(snapshot());
  }

  private StatusSnapshot snapshot() {
    var group =
        new PlacementGroup(
                GROUP, SCHEME, places.stream().map(DiskLocation::disk).limit(SCHEME.n()).toList())
            .withHandoffDisks(handoffDisks);
    var map =
        new ClusterMap(new UUID(1, 1), 0, places, List.of(group))
            .next(places, List.of(group), draining, false, lost);
    var work =
        new StatusSnapshot.Work(
            new Repairer.Status(repair, 0, Optional.empty(), 0, 0, false, 0, 0, 0),
            waitsForDisks,
            missing,
            Optional.empty(),
            Optional.empty(),
            false,
            Optional.empty(),
            Duration.ZERO,
            Optional.of(oldestUnverified),
            Duration.ofDays(7),
            disksMaySleep,
            slowScrub,
            0,
            List.of());
    var classes =
        List.of(
            new ConfiguredClass(
                "STANDARD", StripeKind.of(SCHEME), StripeKind.of(SCHEME), 1, Optional.empty()));
    return new StatusSnapshot(
        NOW,
        map,
        disks,
        new DiskRestorations().of(map, disks, 0),
        hasLocalDisks,
        nodesOffline,
        links,
        classes,
        replicas,
        member,
        isBackgroundLeader,
        work,
        trouble,
        OwnFolders.OK);
  }

  private static String details(StatusView view) {
    return StatusReport.of(view, true);
  }

  private static List<String> azsThatMayFail(StatusEvaluation now) {
    return now.azs().stream()
        .filter(StatusEvaluation.Az::mayFail)
        .map(StatusEvaluation.Az::az)
        .toList();
  }

  @Test
  void an_evaluation_does_not_depend_on_the_one_before() {
    var evaluation = evaluated();
    assertThat(evaluation.next(snapshot()).kinds()).isSameAs(evaluation.kinds());
    Runnable[] changes = {
      () -> is(3, DiskState.FULL, 90),
      () -> offline(2),
      () -> missing.put(GROUP, Set.of(ShardSet.of(0, 1))),
      () -> lost.add(new DiskId(new UUID(2, 2))),
      () -> is(2, DiskState.UP, 0)
    };
    for (var change : changes) {
      change.run();
      var next = evaluation.next(snapshot());
      assertThat(next).isEqualTo(evaluated());
      assertThat(next.kinds()).isNotSameAs(evaluation.kinds());
      evaluation = next;
    }
  }

  @Test
  void the_owner_of_a_failing_disk_learns_that_its_drain_outlasts_the_drive() {
    var id = places.getFirst().disk();
    var errors = new DriveErrors(20, 0, 0, 0, DriveErrors.Trend.FAILING);
    var status = disks.get(id).status().withDrive(Optional.of(errors), Optional.empty());
    disks.put(
        id,
        new StatusSnapshot.Disk(status, DeviceClass.FLASH, DiskLocation.UNKNOWN_INCARNATION, true));
    assertThat(evaluated().findings().toString())
        .contains("20 read errors")
        .doesNotContain("disk cancel");

    draining.add(id);

    assertThat(evaluated().findings().toString()).contains("'ninebark disk cancel ");
  }

  @Test
  void with_all_disks_online_everything_is_well_and_any_az_may_fail() {
    var now = evaluated();
    assertThat(now.health()).isEqualTo(Finding.Level.OK);
    assertThat(now.headline()).isEqualTo("OK: everything works");
    assertThat(azsThatMayFail(now)).containsExactly("az-1", "az-2", "az-3", "az-4");
    assertThat(now.azs().getFirst().writes())
        .describedAs("handoff disks take the writes")
        .isEqualTo("continue");
  }

  @ParameterizedTest
  @CsvSource({
    "2, WD-1, WARNING, 1",
    "8, WD-1, OK, 1",
    "2, WD-1; assumed, OK, 0",
    "2, device:sda, OK, 0"
  })
  void machines_that_share_a_physical_drive_are_named_unless_only_its_name_is_equal(
      int machineCount, String serial, Finding.Level health, int findingCount) {
    for (int at = 0; at < machineCount; at++) {
      places.set(
          at, places.get(at).withDrive(new Drive("/mnt/d" + at, "/mnt", "/dev/sda", serial)));
    }
    var now = evaluated();
    assertThat(now.health()).isEqualTo(health);
    assertThat(now.findings())
        .filteredOn(finding -> finding.what().contains("serial number WD-1"))
        .hasSize(findingCount);
  }

  @Test
  void with_an_offline_node_only_its_own_az_may_fail() {
    offline(1);
    var now = evaluated();
    assertThat(azsThatMayFail(now)).containsExactly("az-2");
    assertThat(now.health()).isEqualTo(Finding.Level.WARNING);
    assertThat(now.findings())
        .extracting(Finding::what)
        .anySatisfy(
            what -> assertThat(what).contains("machine node-1 is offline: connection refused"))
        .anySatisfy(what ->
            assertThat(what)
                .contains("if az-1 or az-3 or az-4 fails now, some objects become unreadable"));
  }

  @ParameterizedTest
  @CsvSource({"true, false", "false, true"})
  void a_dead_drive_loses_the_name_of_its_device_to_another_drive_of_its_machine(
      boolean isOneMachine, boolean keepsName) {
    hasLocalDisks = isOneMachine;
    places.set(3, places.get(3).withDrive(new Drive("/mnt/d3", "/mnt/d3", "/dev/sdd1", "WD-3")));
    places.set(4, places.get(4).withDrive(new Drive("/mnt/d4", "/mnt/d4", "/dev/sdd1", "WD-4")));
    fails(3, DiskState.OFFLINE, DiskFault.MISSING);
    var view = StatusView.of(ENDPOINT, evaluated(), Optional.empty(), Optional.empty());
    var dead = keepsName ? "/mnt/d3 (/dev/sdd1, serial WD-3)" : "/mnt/d3 (serial WD-3)";
    assertThat(evaluated().findings()).anyMatch(finding -> finding.what().contains(dead));
    assertThat(view.disks())
        .extracting(disk -> disk.drive().toString())
        .contains(dead, "/mnt/d4 (/dev/sdd1, serial WD-4)");
  }

  @Test
  void an_offline_disk_of_a_single_server_is_one_warning_without_nodes_and_azs() {
    hasLocalDisks = true;
    var place = places.get(3);
    places.set(3, place.withDrive(new Drive("/mnt/d3", "/mnt/d3", "/dev/sdd1", "WD-3")));
    fails(3, DiskState.OFFLINE, DiskFault.MISSING);
    var now = evaluated();
    assertThat(now.findings())
        .extracting(Finding::level, Finding::what, Finding::remedy, Finding::kind, Finding::subject)
        .containsExactly(
            tuple(
                Finding.Level.WARNING,
                "disk /mnt/d3 (/dev/sdd1, serial WD-3) is offline: its folder is gone or no longer"
                    + " mounted; 1 more drive may fail without data loss",
                "mount it again; to replace the drive: 'ninebark disk replace /mnt/d3'",
                "DISK_FAULTY",
                "/mnt/d3 (/dev/sdd1, serial WD-3)"));
    assertThat(details(StatusView.of(ENDPOINT, now, Optional.empty(), Optional.empty())))
        .containsPattern("any 2 of 8 +1 +work")
        .containsPattern("/mnt/d3 +OFFLINE .* /dev/sdd1 WD-3")
        .contains(
            "1 more drive now; any 2 of 8 drives when the store is healthy",
            "S3 requests are answered at " + ENDPOINT + ".")
        .doesNotContainIgnoringCase("node")
        .doesNotContain("az-", "AZ");
    lost.add(place.disk());
    assertThat(evaluated().findings())
        .singleElement()
        .extracting(Finding::remedy)
        .isEqualTo("replace the drive: 'ninebark disk replace /mnt/d3'");
    lost.clear();
    fails(4, DiskState.OFFLINE, DiskFault.MISSING);
    assertThat(evaluated().health()).isEqualTo(Finding.Level.CRITICAL);
  }

  @Test
  void while_a_returned_disk_gets_its_shards_back_the_store_warns_if_fewer_disks_may_fail() {
    hasLocalDisks = true;
    add(8);
    handoffDisks.put(0, places.get(8).disk());
    assertThat(evaluated().health()).isEqualTo(Finding.Level.OK);

    // Without a spare disk, a disk of the group has taken a second shard.
    handoffDisks.put(0, places.get(1).disk());
    assertThat(evaluated().health()).isEqualTo(Finding.Level.WARNING);
    assertThat(evaluated().headline()).contains("survive only 1 of the usual 2 drive failures");
    assertThat(evaluated().kinds().get(StripeKind.of(SCHEME)).remainingRedundancy()).isEqualTo(1);
  }

  @Test
  void a_failed_disk_without_a_substitute_needs_a_new_disk() {
    offline(1);
    lost.add(places.get(1).disk());
    assertThat(evaluated().findings())
        .anySatisfy(finding -> {
          assertThat(finding.what())
              .contains("no other disk can take over its data in 1 placement group");
          assertThat(finding.remedy()).contains("add a disk or a node in az-2");
        });
  }

  @Test
  void an_az_that_is_down_is_reported_once_and_no_drive_is_to_be_replaced() {
    offline(1);
    offline(5);
    fails(5, DiskState.OFFLINE, DiskFault.STALLED);
    waitsForDisks = true;

    assertThat(evaluated().findings())
        .noneMatch(finding -> finding.remedy().contains("replace"))
        .filteredOn(finding -> finding.what().contains("offline"))
        .extracting(Finding::level, Finding::what, Finding::remedy, Finding::kind, Finding::subject)
        .containsExactly(
            tuple(
                Finding.Level.WARNING,
                "AZ az-2 with 2 nodes is offline: connection refused",
                "bring it back; if it will not return, run 'ninebark node fail' for each of node-1, node-5",
                "AZ_OFFLINE",
                "az-2"));

    lost.addAll(List.of(places.get(1).disk(), places.get(5).disk()));
    waitsForDisks = false;
    assertThat(evaluated().findings())
        .allMatch(finding -> finding.remedy().contains("add nodes in"))
        .filteredOn(finding -> finding.what().contains("has failed"))
        .extracting(Finding::what)
        .containsExactly(
            "AZ az-2 has failed; the other AZs lack the room or the disks for its shards in 1 placement group");
  }

  @Test
  void a_cluster_is_reported_before_it_is_too_full_to_repair_a_node() {
    for (int disk = 0; disk < 8; disk++) {
      is(disk, DiskState.UP, 47);
    }
    assertThat(evaluated().findings()).isEmpty();

    is(1, DiskState.UP, 49);
    assertThat(evaluated().headline())
        .startsWith(
            "WARNING: the cluster is almost too full to repair a failed node: node-1 holds 49 B");
    hasLocalDisks = true;
    assertThat(evaluated().findings()).isEmpty();
  }

  /** Returns a cluster of three AZs with RS(7,5), whose drives are equally full. */
  private StatusSnapshot threeAzs(int nodeCount, int drivesPerNode, int fillPercent) {
    var scheme = Scheme.rs(7, 5);
    var small = snapshot();
    is(0, DiskState.UP, fillPercent);
    var each = disks.get(new DiskId(new UUID(0, 0)));
    places.clear();
    disks.clear();
    for (int disk = 0; disk < nodeCount * drivesPerNode; disk++) {
      int node = disk % nodeCount;
      var id = new DiskId(new UUID(1, disk));
      places.add(new DiskLocation(id, "node-" + node, "node-" + node, "az-" + node % 3, 100));
      if (!nodesOffline.containsKey("node-" + node)) {
        disks.put(id, each);
      }
    }
    var groups = new ArrayList<PlacementGroup>();
    for (int first = 0; first < places.size(); first++) {
      var members = new ArrayList<DiskId>();
      for (int shard = 0; shard < scheme.n(); shard++) {
        members.add(places.get((first + shard) % places.size()).disk());
      }
      groups.add(new PlacementGroup(new GroupId(first), scheme, members));
    }
    var kind = StripeKind.of(scheme);
    return new StatusSnapshot(
        NOW,
        new ClusterMap(new UUID(1, 1), 0, places, groups)
            .withCodes(Optional.of(new ChosenCodes(Map.of(), true))),
        disks,
        Map.of(),
        false,
        nodesOffline,
        links,
        List.of(new ConfiguredClass("STANDARD", kind, kind, groups.size(), Optional.empty())),
        replicas,
        Optional.empty(),
        true,
        small.work(),
        trouble,
        OwnFolders.OK);
  }

  @Test
  void with_a_spare_shard_nine_nodes_get_no_warning_at_the_advised_fill() {
    assertThat(StatusEvaluation.of(threeAzs(9, 12, 80)).findings()).isEmpty();
    assertThat(StatusEvaluation.of(threeAzs(9, 12, 88)).findings())
        .anyMatch(finding -> finding.what().contains("almost too full to repair a failed node"));
  }

  @Test
  void the_status_of_7000_drives_reports_an_offline_az_once_and_fits_on_a_screen() {
    IntStream.range(0, 100).forEach(node -> nodesOffline.put("node-" + 3 * node, "refused"));

    var now = StatusEvaluation.of(threeAzs(300, 24, 70));
    var report = details(StatusView.of(ENDPOINT, now, Optional.empty(), Optional.empty()));

    assertThat(now.findings()).filteredOn(it -> it.what().contains("is offline")).hasSize(1);
    assertThat(report.lines()).hasSizeLessThan(60);
    assertThat(report).contains("0 of 100", "2400 of 2400");
  }

  @Test
  void shards_that_wait_for_repair_count_as_missing() {
    missing.put(GROUP, Set.of(ShardSet.of(0), ShardSet.of(2)));
    repair = Map.of(1, 2);
    var now = evaluated();
    assertThat(now.kinds().get(StripeKind.of(SCHEME)).remainingRedundancy()).isZero();
    // Some stripes miss a shard in az-1, others in az-3: no AZ may fail for both.
    assertThat(azsThatMayFail(now)).isEmpty();
    missing.put(GROUP, Set.of(ShardSet.of(0)));
    assertThat(azsThatMayFail(evaluated())).containsExactly("az-1");
  }

  @Test
  void two_gaps_are_critical_only_if_they_belong_to_one_stripe() {
    missing.put(GROUP, Set.of(ShardSet.of(0), ShardSet.of(2)));
    assertThat(evaluated().health()).isEqualTo(Finding.Level.WARNING);
    missing.put(GROUP, Set.of(ShardSet.of(0, 2)));
    assertThat(evaluated().health()).isEqualTo(Finding.Level.CRITICAL);
  }

  @Test
  void a_machine_counts_as_lost_only_if_no_other_machine_reaches_it() {
    offline(0);
    offline(1);
    var withoutWitness = evaluated();
    assertThat(withoutWitness.health()).isEqualTo(Finding.Level.CRITICAL);
    links =
        new Links(
            List.of(
                new Links.Link("node-2", "node-1", Optional.empty(), 9),
                new Links.Link("node-3", "node-1", Optional.of(1L), 9)));
    var now = withoutWitness.next(snapshot());
    assertThat(now.headline()).startsWith("WARNING: the link between node-1 and node-2");
    assertThat(now.findings().toString())
        .contains("node-0 is offline")
        .doesNotContain("node-1 is offline");
  }

  @Test
  void two_replicas_without_a_link_need_the_third() {
    IntStream.rangeClosed(1, 3)
        .forEach(at -> replica("node-" + at, "az-" + at, at == 3, Duration.ZERO));
    links =
        new Links(
            List.of(
                new Links.Link("node-2", "node-1", Optional.empty(), 9),
                new Links.Link("node-3", "node-1", Optional.of(1L), 9)));
    assertThat(azsThatMayFail(evaluated())).containsExactly("az-1", "az-2", "az-4");
  }

  @Test
  void two_offline_nodes_in_two_azs_are_trouble_although_everything_is_readable() {
    offline(0);
    offline(1);
    var now = evaluated();
    assertThat(now.health()).isEqualTo(Finding.Level.CRITICAL);
    assertThat(now.headline()).contains("become unreadable if one more disk fails");
    assertThat(now.kinds().get(StripeKind.of(SCHEME)).acceptsWrites()).isTrue();
    offline(2);
    assertThat(evaluated().findings())
        .extracting(Finding::what)
        .anySatisfy(what -> assertThat(what).contains("may be unreadable"));
  }

  @Test
  void while_repair_waits_for_offline_nodes_nothing_says_that_it_runs() {
    offline(0);
    offline(1);
    assertThat(evaluated().findings())
        .describedAs("with as many disks as shards, no other disk can take any")
        .extracting(Finding::remedy)
        .anySatisfy(remedy -> assertThat(remedy).contains("is not repaired elsewhere"))
        .noneSatisfy(remedy -> assertThat(remedy).contains("being repaired"));
    add(8);
    add(9);
    assertThat(evaluated().findings())
        .extracting(Finding::remedy)
        .anySatisfy(remedy -> assertThat(remedy).contains("shards are being repaired"));
    waitsForDisks = true;
    assertThat(evaluated().findings())
        .extracting(Finding::remedy)
        .anySatisfy(remedy -> assertThat(remedy).contains("run 'ninebark node fail' for each"))
        .noneSatisfy(remedy -> assertThat(remedy).contains("being repaired"))
        .noneSatisfy(remedy -> assertThat(remedy).contains("automatically"));
  }

  @Test
  void a_mirror_of_the_index_that_is_being_created_needs_patience() {
    replicas = new Replicas.Single(new IndexMirrors.State(1, true, true, List.of()));
    assertThat(evaluated().headline()).contains("1 mirror of the index is being created");
  }

  @Test
  void an_index_whose_mirror_is_on_the_same_drive_is_a_note_and_one_without_a_mirror_a_warning() {
    replicas = new Replicas.Single(new IndexMirrors.State(0, false, true, List.of()));
    assertThat(evaluated().health()).isEqualTo(Finding.Level.OK);
    assertThat(evaluated().findings())
        .extracting(Finding::what)
        .anySatisfy(what -> assertThat(what).contains("all data is on one drive"));
    replicas = new Replicas.Single(new IndexMirrors.State(0, false, false, List.of()));
    assertThat(evaluated().headline()).startsWith("WARNING: the index has no mirror");
  }

  @Test
  void an_az_that_the_index_needs_for_its_majority_may_not_fail() {
    replica("index-1", "az-1", true, Duration.ZERO);
    replica("index-2", "az-2", false, Duration.ZERO);
    replica("index-3", "az-3", false, Duration.ofSeconds(20));
    var now = evaluated();
    assertThat(azsThatMayFail(now)).containsExactly("az-3", "az-4");
    assertThat(now.headline()).contains("index-3").contains("if one more fails, the store stops");
    replicas = new Replicas.Unavailable("no leader");
    assertThat(azsThatMayFail(evaluated())).isEmpty();
    assertThat(evaluated().health()).isEqualTo(Finding.Level.CRITICAL);
  }

  @Test
  void a_server_that_is_as_full_as_planned_is_healthy() {
    hasLocalDisks = true;
    for (int disk = 0; disk < places.size(); disk++) {
      is(disk, DiskState.UP, 91);
    }
    assertThat(evaluated().headline()).isEqualTo("OK: everything works");
  }

  @Test
  void full_suspect_and_almost_full_disks_are_reported() {
    is(0, DiskState.FULL, 99);
    is(1, DiskState.SUSPECT, 10);
    is(2, DiskState.UP, 93);
    assertThat(evaluated().findings())
        .extracting(Finding::what)
        .anySatisfy(what -> assertThat(what).contains("is full"))
        .anySatisfy(what -> assertThat(what).contains("failed a write"))
        .anySatisfy(what -> assertThat(what).contains("93 % full"));
  }

  @Test
  void a_faulty_disk_is_reported_with_the_reason() {
    fails(0, DiskState.OFFLINE, DiskFault.MISSING);
    fails(1, DiskState.SUSPECT, DiskFault.READ_ONLY);
    var now = evaluated();
    assertThat(now.findings())
        .extracting(Finding::what)
        .anySatisfy(what ->
            assertThat(what).contains("is offline: its folder is gone or no longer mounted"))
        .anySatisfy(
            what -> assertThat(what).contains("takes no writes: its file system is read-only"))
        .noneSatisfy(what -> assertThat(what).contains("full"));
    assertThat(azsThatMayFail(now)).containsExactly("az-1");
  }

  @Test
  void failed_requests_and_a_full_index_are_reported() {
    for (boolean isLasting : List.of(false, true)) {
      trouble =
          only(all ->
              all.requests =
                  Optional.of(new RequestFailures.Recent(3, "a table is damaged", isLasting)));
      assertThat(evaluated().headline())
          .startsWith(isLasting ? "CRITICAL" : "WARNING")
          .contains("3 requests failed", "a table");
    }
    trouble = only(all -> all.indexShortage = Optional.of("no room"));
    assertThat(evaluated().headline()).isEqualTo("CRITICAL: nothing can be stored: no room");
  }

  @Test
  void wrong_clocks_are_warnings_and_the_gap_after_a_short_downtime_is_a_note() {
    var time = StoreTime.at(0);
    long day = Duration.ofDays(1).toMillis();
    trouble = only(all -> all.time = new Timekeeper.State(time.advancedTo(0, 700 * day), Map.of()));
    assertThat(evaluated().headline()).startsWith("WARNING: the clock is 700 d ahead");
    trouble =
        only(all -> all.time = new Timekeeper.State(time.advancedTo(0, -700 * day), Map.of()));
    assertThat(evaluated().headline()).startsWith("WARNING: the clock is 700 d behind");
    trouble = only(all -> all.time = new Timekeeper.State(time, Map.of("c", Duration.ofDays(-9))));
    assertThat(evaluated().headline()).startsWith("WARNING: the clock of c is 9 d behind");
    trouble = only(all -> all.time = new Timekeeper.State(time.advancedTo(0, day), Map.of()));
    assertThat(evaluated().health()).isEqualTo(Finding.Level.OK);
    assertThat(evaluated().findings().toString()).contains("is catching up");
  }

  @Test
  void a_divergence_is_critical_until_a_majority_decides() {
    for (boolean isOutvoted : List.of(false, true)) {
      var found = List.of(new Divergence("b", NOW.minusSeconds(20), isOutvoted));
      trouble =
          only(all ->
              all.failedCommands = new FailedCommandMonitor.Count(0, Optional.empty(), found));
      assertThat(evaluated().headline())
          .startsWith((isOutvoted ? "WARNING" : "CRITICAL") + ": index replica b");
    }
  }

  @Test
  void a_failed_command_is_a_warning_for_an_hour_and_then_a_note() {
    var recent = new FailedCommandMonitor.Count(2, Optional.of(NOW.minusSeconds(300)), List.of());
    trouble = only(all -> all.failedCommands = recent);
    assertThat(evaluated().headline()).startsWith("WARNING: the index failed to apply a command 5");
    var old = new FailedCommandMonitor.Count(2, Optional.of(NOW.minusSeconds(3_600)), List.of());
    trouble = only(all -> all.failedCommands = old);
    assertThat(evaluated().health()).isEqualTo(Finding.Level.OK);
    assertThat(evaluated().findings()).anyMatch(it -> it.what().contains("apply 2 commands"));
  }

  @Test
  void a_worker_is_reported_after_it_has_failed_for_ten_minutes() {
    trouble = only(all -> all.workers.put("scrub", failingFor(599)));
    assertThat(evaluated().health()).isEqualTo(Finding.Level.OK);
    trouble =
        only(
            all -> all.workers.putAll(Map.of("repair", failingFor(600), "scrub", failingFor(900))));
    assertThat(evaluated().headline())
        .isEqualTo(
            "WARNING: the background worker 'scrub' has failed for 15 min: why; 1 other fails");
  }

  private static Worker.Status failingFor(long seconds) {
    return new Worker.Status(9, 3, Optional.of(new Worker.Failure(seconds, "why")), Backlog.NONE);
  }

  @Test
  void a_worker_is_reported_when_its_due_work_has_waited_for_longer_than_allowed() {
    trouble = only(all -> all.workers.put("re-encoding", waitingFor(Duration.ofDays(2))));
    assertThat(evaluated().health()).isEqualTo(Finding.Level.OK);
    trouble = only(all -> all.workers.put("re-encoding", waitingFor(Duration.ofDays(24))));
    assertThat(evaluated().headline())
        .startsWith("WARNING: the background worker 're-encoding' is late")
        .contains("24 d");
    assertThat(evaluated().hasOnlyTenantWarnings()).isTrue();
    trouble = only(all -> all.workers.put("repair", waitingFor(Duration.ofDays(24))));
    assertThat(evaluated().headline()).contains("'repair' is late");
    assertThat(evaluated().hasOnlyTenantWarnings()).isFalse();
  }

  private static Worker.Status waitingFor(Duration age) {
    return new Worker.Status(
        9, 0, Optional.empty(), Backlog.since(NOW.minus(age), NOW, Duration.ofDays(2)));
  }

  @Test
  void quotas_that_are_almost_full_are_reported() {
    var quota = Optional.of(100L);
    trouble =
        only(all ->
            all.quotas =
                List.of(
                    new QuotaUse(Quota.Scope.BUCKET, "half", 50, quota, 90, quota),
                    new QuotaUse(Quota.Scope.BUCKET, "large", 91, quota, 0, Optional.empty()),
                    new QuotaUse(Quota.Scope.ACCOUNT, "123", 0, Optional.empty(), 100, quota)));
    assertThat(evaluated().findings())
        .extracting(Finding::what)
        .containsExactly(
            "account 123 uses 100 % of its quota", "bucket large uses 91 % of its quota");
  }

  @Test
  void the_last_of_many_full_quotas_counts_those_that_are_not_named() {
    var quotas = new ArrayList<QuotaUse>();
    for (var name : "abcdefg".split("")) {
      quotas.add(
          new QuotaUse(Quota.Scope.BUCKET, name, 95, Optional.of(100L), 0, Optional.empty()));
    }
    trouble = only(all -> all.quotas = quotas);
    assertThat(evaluated().findings())
        .extracting(Finding::what)
        .hasSize(5)
        .endsWith("bucket e uses 95 % of its quota; 2 other quotas are more than 90 % full");
  }

  private static Optional<Partition> partition(long number, String... ids) {
    var replicas = Stream.of(ids).map(id -> new Partition.Replica(id, "host", 1, "az")).toList();
    return Optional.of(
        new Partition(
            number,
            new UUID(0, number),
            replicas,
            new KeyPosition(new BucketId(1), new ObjectKey("m"))));
  }

  private static PartitionList.Row idle(Optional<Partition> partition, String... members) {
    var group =
        new PartitionUse.Voters(members[0], Set.of(members), Set.of(members), Set.of(), true);
    var use = new PartitionUse(group, 9, 9, 0, Optional.empty(), true, Optional.empty());
    return new PartitionList.Row(
        partition, Optional.empty(), use, Optional.empty(), SplitLimits.DEFAULT);
  }

  /**
   * Reports seven replicas, of which the first ones are offline. The first three have partition 4.
   */
  private String headlineWithOfflineReplicas(int count) {
    var three = new String[] {"index-1", "index-2", "index-3"};
    trouble =
        only(all ->
            all.partitions =
                List.of(idle(Optional.empty(), "index-7"), idle(partition(4, three), three)));
    for (int at = 1; at <= 7; at++) {
      replica(
          "index-" + at, "az-" + (1 + at % 3), at == 7, Duration.ofMinutes(at <= count ? 1 : 0));
    }
    return evaluated().headline();
  }

  @Test
  void one_offline_replica_of_seven_is_the_last_that_a_partition_can_spare() {
    assertThat(headlineWithOfflineReplicas(1)).contains("if one more fails, the store stops");
  }

  @Test
  void a_replica_of_a_partition_that_does_not_respond_is_reported_while_its_server_does() {
    assertThat(headlineWithOfflineReplicas(0)).startsWith("OK");
    var three = Set.of("index-1", "index-2", "index-3");
    var row = idle(partition(4, three.toArray(String[]::new)), "index-1");
    var use =
        row.use()
            .withVoters(
                new PartitionUse.Voters(
                    "index-1", three, Set.of("index-1", "index-3"), Set.of(), true));
    trouble =
        only(all ->
            all.partitions =
                List.of(
                    idle(Optional.empty(), "index-7"),
                    new PartitionList.Row(
                        row.partition(), row.from(), use, row.hotKey(), row.limits())));
    assertThat(evaluated().headline())
        .contains("partition 4 of the index lacks its replica on index-2");
  }

  @Test
  void a_replica_that_responds_but_lags_is_reported_for_each_partition() {
    assertThat(headlineWithOfflineReplicas(0)).startsWith("OK");
    var three = Set.of("index-1", "index-2", "index-3");
    var members = new PartitionUse.Voters("index-1", three, three, Set.of("index-2"), true);
    for (var row : trouble.partitions()) {
      var use = row.use().withVoters(members);
      var lagging =
          new PartitionList.Row(row.partition(), row.from(), use, row.hotKey(), row.limits());
      trouble = only(all -> all.partitions = List.of(lagging));

      assertThat(evaluated().headline())
          .startsWith("WARNING")
          .contains("index-2 lags by more than 30 s in partition " + row.number());
      assertThat(((Replicas.Reported) replicas).groups(trouble.partitions()))
          .flatExtracting(Replicas.Reported::all)
          .filteredOn(replica -> !replica.isOnline())
          .extracting(Replicas.Replica::name)
          .containsExactly("index-2");
    }
  }

  @Test
  void a_partition_without_a_leader_is_critical_while_all_servers_respond() {
    assertThat(headlineWithOfflineReplicas(0)).startsWith("OK");
    var down = partition(4, "index-1", "index-2", "index-3").orElseThrow();
    // A gateway that has just started has no earlier measurement.
    for (var earlier : List.of(trouble.partitions(), List.<PartitionList.Row>of())) {
      trouble =
          only(all -> all.partitions = PartitionList.withDown(earlier, down, SplitLimits.DEFAULT));
      assertThat(evaluated().headline())
          .isEqualTo(
              "CRITICAL: partition 4 of the index is down: it has no leader among index-1,"
                  + " index-2, index-3");
    }
  }

  @Test
  void a_partition_without_a_majority_is_critical_although_the_first_one_has_it() {
    assertThat(headlineWithOfflineReplicas(2))
        .startsWith("CRITICAL")
        .contains("partition 4 needs a majority of index-1, index-2, index-3");
  }

  @Test
  void a_partition_with_too_much_load_is_reported_with_its_hot_key() {
    var hottest =
        new PartitionUse.HotKey(new KeyPosition(new BucketId(1), new ObjectKey("a.jpg")), 70);
    var busy =
        new PartitionUse(
            PartitionUse.Voters.alone("index-1"),
            9,
            9,
            60 * 12_000,
            Optional.of(hottest),
            true,
            Optional.empty());
    var idle =
        new PartitionUse(
            PartitionUse.Voters.alone("index-1"),
            9,
            9,
            0,
            Optional.empty(),
            true,
            Optional.empty());
    trouble =
        only(all ->
            all.partitions =
                List.of(
                    new PartitionList.Row(
                        Optional.empty(),
                        Optional.empty(),
                        idle,
                        Optional.empty(),
                        SplitLimits.DEFAULT),
                    new PartitionList.Row(
                        partition(2, "index-1"),
                        Optional.empty(),
                        busy,
                        Optional.of("photos/a.jpg"),
                        SplitLimits.DEFAULT)));
    replica("index-1", "az-1", true, Duration.ZERO);
    var now = evaluated();
    assertThat(details(StatusView.of(ENDPOINT, now, Optional.empty(), Optional.empty())))
        .containsPattern("2 +9 +9 B +12000/s +index-1");
    assertThat(now.headline())
        .contains("partition 2 of the index has a hot key")
        .contains("12000 of 10000 requests/s, 70 % for photos/a.jpg");
  }

  @Test
  void a_certificate_that_expires_within_two_weeks_is_reported() {
    trouble = withCertificate(Duration.ofDays(15));
    assertThat(evaluated().health()).isEqualTo(Finding.Level.OK);
    trouble = withCertificate(Duration.ofDays(13));
    assertThat(evaluated().health()).isEqualTo(Finding.Level.WARNING);
    assertThat(evaluated().headline()).contains("the TLS certificate expires in 13 d");
    trouble = withCertificate(Duration.ofDays(-1));
    assertThat(evaluated().health()).isEqualTo(Finding.Level.CRITICAL);
  }

  @Test
  void an_overdue_copy_of_the_root_key_is_a_warning_unless_the_store_has_one_drive() {
    trouble =
        only(all ->
            all.keys = new KeyStatus(false, true, Optional.empty(), List.of(), true, 1, Map.of()));
    assertThat(evaluated().headline())
        .startsWith("WARNING: the store holds data, but there is no copy");
    hasLocalDisks = true;
    assertThat(evaluated().health()).isEqualTo(Finding.Level.WARNING);
    replicas = new Replicas.Single(new IndexMirrors.State(0, false, true, List.of()));
    assertThat(evaluated().health()).isEqualTo(Finding.Level.OK);
  }

  @Test
  void a_missing_copy_of_the_root_key_is_only_a_note_in_a_new_store() {
    trouble =
        only(all ->
            all.keys = new KeyStatus(false, true, Optional.empty(), List.of(), false, 1, Map.of()));
    assertThat(evaluated().health()).isEqualTo(Finding.Level.OK);
    assertThat(evaluated().findings())
        .extracting(Finding::remedy)
        .containsExactly("ninebark keys root backup FILE");
  }

  /**
   * The shards survive two disks, four shares restore the key, and the data folder is on drive "a".
   *
   * @param drives the drive of each disk, or a dash for a disk without a share
   */
  @ParameterizedTest
  @CsvSource({
    "abcdefgh, 2, false, 2, OK, true",
    "abcdefg-, 2, false, 2, WARNING, false",
    "abcde---, 2, false, 1, WARNING, false",
    "abcd----, 2, false, 0, CRITICAL, false",
    "abcd----, 2, true, 2, WARNING, false",
    "a-cdefg-, 2, false, 2, WARNING, true",
    "abbbbcde, 2, false, 1, OK, true",
    "abbbbcde, 2, true, 2, OK, true",
    "abcdefgh, 1, true, 1, WARNING, false",
    "abcdefgh, 0, true, 0, CRITICAL, true"
  })
  void shares_and_mirrors_limit_the_disks_that_may_fail(
      String drives,
      int mirrorCount,
      boolean hasBackup,
      int mayFail,
      Finding.Level health,
      boolean maySecondLeave) {
    hasLocalDisks = true;
    disks.replaceAll(
        (id, disk) -> new StatusSnapshot.Disk(disk.status(), disk.deviceClass(), id.value(), true));
    var ids = places.stream().map(DiskLocation::disk).toList();
    var holders = new HashMap<UUID, String>();
    for (int i = 0; i < 8; i++) {
      holders.put(ids.get(i).value(), drives.substring(i, i + 1));
    }
    holders.values().removeIf("-"::equals);
    var report = new ShareReport(true, 1, 4, holders, Set.of(), Optional.of("a"), Optional.empty());
    trouble =
        only(all ->
            all.keys =
                new KeyStatus(
                    hasBackup,
                    true,
                    Optional.empty(),
                    List.of(),
                    false,
                    1,
                    Map.of(ShareReport.SINGLE_SERVER, report)));
    replicas =
        new Replicas.Single(
            new IndexMirrors.State(2 - mirrorCount, true, true, ids.subList(1, 1 + mirrorCount)));
    var view = StatusView.of("", evaluated(), Optional.empty(), Optional.empty());
    assertThat(view.classes().getFirst().tolerance().orElseThrow().remainingRedundancy())
        .isEqualTo(mayFail);
    assertThat(view.health()).isEqualTo(health);
    assertThat(snapshot().dataFolders().obstacleToRelease(ids.get(1)).isEmpty())
        .isEqualTo(maySecondLeave);
  }

  @ParameterizedTest
  @CsvSource({"1, true, 0, 2", "2, true, 0, 1", "3, true, 0, 1", "1, true, 1, 0", "3, false, 0, 1"})
  void disks_that_hold_a_majority_of_the_index_may_not_fail_together(
      int count, boolean hasDrives, int silentHours, int mayFail) {
    var reports = new HashMap<String, ShareReport>();
    for (int i = 1; i <= 3; i++) {
      replica("node-" + i, "az-" + i, i == 1, Duration.ofHours(i == 3 ? silentHours : 0));
      reports.put(
          "node-" + i,
          new ShareReport(
              hasDrives,
              1,
              2,
              Map.of(),
              Set.of(),
              i <= count && hasDrives ? Optional.of("a") : Optional.empty(),
              Optional.empty()));
    }
    trouble =
        only(all ->
            all.keys = new KeyStatus(true, true, Optional.empty(), List.of(), false, 1, reports));
    assertThat(evaluated().kinds().values())
        .extracting(snapshot().dataFolders()::remainingRedundancy)
        .containsExactly(mayFail);
    var view = StatusView.of("", evaluated(), Optional.empty(), Optional.empty());
    var shown = view.classes().getFirst().tolerance().orElseThrow();
    int whenHealthy = silentHours == 0 ? mayFail : 2;
    assertThat(shown.usual()).isEqualTo(whenHealthy);
    assertThat(shown.survives()).startsWith("survives any " + whenHealthy);
  }

  private static StatusSnapshot.Trouble withCertificate(Duration left) {
    return only(all -> all.certificateExpiry = Optional.of(NOW.plus(left)));
  }

  @Test
  void an_access_log_that_its_target_bucket_refuses_is_reported() {
    trouble =
        only(all ->
            all.refused =
                List.of(
                    Phrase.of("web", "the access log of bucket web cannot be stored"),
                    Phrase.of("other", "another")));
    assertThat(evaluated().headline())
        .startsWith("WARNING: the access log of bucket web cannot be stored; 1 other fails");
  }

  @Test
  void a_note_says_when_disks_that_may_sleep_were_last_verified() {
    disksMaySleep = true;
    oldestUnverified = NOW.minus(Duration.ofDays(3));
    assertThat(evaluated().findings())
        .singleElement()
        .matches(note -> note.level() == Finding.Level.OK)
        .matches(note -> note.what().endsWith("last verified within 3 d"));
  }

  @Test
  void late_scrubbing_is_reported_by_the_gateway_that_scrubs() {
    oldestUnverified = NOW.minus(Duration.ofDays(15));
    assertThat(evaluated().headline()).contains("was not read for 15 d");
    isBackgroundLeader = false;
    assertThat(evaluated().findings()).isEmpty();
  }

  @Test
  void the_report_names_the_command_that_helps() {
    fails(0, DiskState.OFFLINE, DiskFault.MISSING);
    offline(1);
    replica("index-1", "az-1", true, Duration.ZERO);
    var json =
        AdminJson.write(StatusView.of(ENDPOINT, evaluated(), Optional.empty(), Optional.empty()));
    assertThat(details(AdminJson.read(json, StatusView.class)))
        .startsWith("CRITICAL: ")
        .contains("-> mount it again; to replace the drive: 'ninebark disk replace 00000000'")
        .contains("-> start it; if it will not return, replace it", "'ninebark node fail node-1'")
        .containsPattern("STANDARD +RS\\(6,2\\) +0 of 2 +work")
        .containsPattern("node-1:\\S+ +OFFLINE")
        .containsPattern("az-3 +fail for some objects in RS\\(6,2\\) +continue")
        .containsPattern("index-1 +az-1 +leader +online");
  }

  @Test
  void scripts_find_the_health_the_findings_and_the_background_leader_in_the_json() {
    fails(0, DiskState.OFFLINE, DiskFault.MISSING);
    var status =
        JsonMapper.builder()
            .build()
            .readTree(
                AdminJson.write(
                    StatusView.of(ENDPOINT, evaluated(), Optional.empty(), Optional.empty())));
    assertThat(status.get("health").asString()).isEqualTo("warning");
    assertThat(status.get("headline").asString()).contains("is offline");
    assertThat(status.get("findings").get(0).get("level").asString()).isEqualTo("warning");
    assertThat(status.get("findings").get(0).get("what").asString()).contains("is offline");
    assertThat(status.get("work").get("onDuty").asBoolean()).isTrue();
  }

  @Test
  void the_report_has_the_time_of_a_rebuild_and_the_classes_below_their_goal() {
    var below =
        new DurabilityStatus.Shortfall("COLD", new Nines(9.47), new Nines(11), "add 1 disk");
    trouble =
        only(all ->
            all.durability =
                new DurabilityStatus(
                    Duration.ofHours(26),
                    List.of(below),
                    Optional.of(
                        new DurabilityStatus.Figures(
                            13.29,
                            8.47,
                            Optional.of("only a second site"),
                            Optional.empty(),
                            Optional.of(60_000_000L))),
                    Set.of(),
                    Optional.empty()));
    assertThat(details(StatusView.of("", evaluated(), Optional.empty(), Optional.empty())))
        .startsWith("OK")
        .contains(
            "a failed drive takes about 26 h to rebuild",
            "the durability of COLD is 9.4 nines, below the goal of 11.0",
            "-> add 1 disk",
            "13.2 nines against failing drives, 8.4 if AZs can be destroyed, assuming rebuilds at 60 MB/s",
            "-> only a second site");
  }

  @Test
  void a_scrub_that_cannot_keep_its_interval_is_a_warning() {
    slowScrub = Optional.of(Duration.ofDays(35));
    assertThat(evaluated().headline())
        .contains("WARNING: scrubbing cannot keep its interval", "35 d");
  }

  @Test
  void usable_space_ends_with_the_fullest_disk_of_each_group() {
    var kind = StripeKind.of(SCHEME);
    assertThat(UsableSpace.of(evaluated().snapshot(), kind)).isEqualTo(6 * 90);
    is(0, DiskState.UP, 80);
    is(1, DiskState.OFFLINE, 100);
    assertThat(UsableSpace.of(evaluated().snapshot(), kind)).isEqualTo(6 * 20);
    handoffDisks.put(1, places.getFirst().disk());
    assertThat(UsableSpace.of(evaluated().snapshot(), kind)).isEqualTo(6 * 10);
    assertThat(UsableSpace.whenHealthy(snapshot(), kind)).contains(6 * 20L);
    is(0, DiskState.FULL, 99);
    assertThat(UsableSpace.of(evaluated().snapshot(), kind)).isZero();
  }

  @Test
  void slow_parts_are_named_if_they_stay_slow_and_are_not_offline() {
    places.replaceAll(place ->
        place.node().equals("node-4")
            ? new DiskLocation(place.disk(), "node-0", "rack", place.az(), 1)
            : place);
    offline(3);
    var replicaFaults = Map.of("node-2", "its index drive is full", "node-3", "it is silent");
    var before =
        new SlowParts(
            Set.of(places.get(0).disk(), places.get(1).disk(), places.get(4).disk()),
            replicaFaults);
    var now = new SlowParts(disks.keySet(), replicaFaults);

    assertThat(now.alsoIn(before).findings(snapshot()))
        .extracting(Finding::what)
        .satisfiesExactly(
            what -> assertThat(what).contains("node-2, because its index drive is full"),
            what -> assertThat(what).startsWith("machine node-0 or the link"),
            what -> assertThat(what).startsWith("disk").contains("of node-1"));
  }

  @Test
  void a_healthy_server_lists_its_drives_in_their_natural_order_on_one_screen() {
    hasLocalDisks = true;
    for (int at = 0; at < 8; at++) {
      var folder = "/mnt/d" + (12 - at);
      places.set(
          at, places.get(at).withDrive(new Drive(folder, folder, "/dev/sd" + at, "WD-" + at)));
    }
    var report =
        StatusReport.of(
            StatusView.of(ENDPOINT, evaluated(), Optional.empty(), Optional.empty()), false);
    assertThat(report)
        .containsSubsequence("/mnt/d5", "/mnt/d9", "/mnt/d10", "/mnt/d12", "any 2 of 8 drives");
    assertThat(report.lines()).hasSizeLessThan(24).allMatch(line -> line.length() <= 100);
  }

  /** Makes the nodes members, of which the first three also have a gateway and a replica. */
  private void formCluster(String... inMaintenance) {
    replicas = new Replicas.Single(IndexMirrors.State.COMPLETE);
    var entries = new ArrayList<Roster.Entry>();
    for (var place : places) {
      boolean holdsKeys = entries.size() < 3;
      if (holdsKeys) {
        replica(
            place.node(),
            place.az(),
            entries.isEmpty(),
            Duration.ofHours(nodesOffline.containsKey(place.node()) ? 1 : 0));
      }
      entries.add(
          new Roster.Entry(
              place.node(),
              place.az(),
              Optional.empty(),
              holdsKeys ? ProcessRole.ALL : Set.of(ProcessRole.STORAGE),
              Optional.of(NOW.plus(Duration.ofHours(3)))
                  .filter(_ -> List.of(inMaintenance).contains(place.node()))));
    }
    var azs = Set.of("az-1", "az-2", "az-3");
    var peers = new MemberStatus.Peers(Set.of(), Map.of(), Map.of());
    member =
        Optional.of(
            new MemberStatus(List.of(), 0, Set.of(), azs, azs, peers, 0, new Roster(entries)));
  }

  private List<String> obstaclesToStop(String... machines) {
    return StopCheck.of(evaluated(), Set.of(machines), snapshot().roster().inMaintenance())
        .obstacles();
  }

  private List<String> kindsThatAlert() {
    return evaluated().findings().stream()
        .filter(one -> one.category() != Finding.Category.NONE)
        .map(Finding::kind)
        .toList();
  }

  @Test
  void machines_may_stop_while_shards_index_and_a_gateway_are_left() {
    formCluster();
    assertThat(obstaclesToStop("node-0", "node-4")).isEmpty();
    assertThat(StopCheck.of(evaluated(), Set.of("node-0"), Set.of()).text())
        .contains("1 spare shard,", "0 spare replicas");
    assertThat(obstaclesToStop("node-3", "node-4", "node-5"))
        .containsExactly("some objects in RS(6,2) might become unreadable");
    assertThat(obstaclesToStop("node-0", "node-1"))
        .singleElement()
        .asString()
        .startsWith("the index would lose the majority");
    assertThat(obstaclesToStop("node-0", "node-1", "node-2")).contains("no gateway would be left");
  }

  @Test
  void the_answer_counts_what_is_missing_already() {
    List<Runnable> faults =
        List.of(
            () -> formCluster("node-7"),
            () -> fails(7, DiskState.OFFLINE, DiskFault.MISSING),
            () -> missing.put(GROUP, Set.of(ShardSet.of(7))),
            () -> handoffDisks.put(7, places.get(4).disk()));
    for (var fault : faults) {
      is(7, DiskState.UP, 10);
      missing.clear();
      formCluster();
      assertThat(obstaclesToStop("node-0", "node-4")).isEmpty();
      fault.run();
      assertThat(obstaclesToStop("node-0", "node-4")).isNotEmpty();
    }
  }

  private void lags(String replica) {
    var all = Set.of("node-0", "node-1", "node-2");
    var root = idle(Optional.empty(), "node-0");
    var use =
        root.use().withVoters(new PartitionUse.Voters("node-0", all, all, Set.of(replica), true));
    var row =
        new PartitionList.Row(root.partition(), root.from(), use, root.hotKey(), root.limits());
    trouble = only(it -> it.partitions = List.of(row));
  }

  @Test
  void a_replica_that_lags_in_one_partition_is_no_part_of_its_majority() {
    formCluster();
    lags("node-2");

    assertThat(obstaclesToStop("node-1")).isNotEmpty();
    assertThat(obstaclesToStop("node-2")).isEmpty();
  }

  @Test
  void a_replica_that_has_just_returned_counts_only_when_it_has_caught_up() {
    formCluster();
    for (long lagEntries : List.of(50_000L, 3L)) {
      replicas =
          new Replicas.Reported(
              List.of(
                  new Replicas.Replica("node-0", "az-1", true, Duration.ZERO, 0),
                  new Replicas.Replica("node-1", "az-2", false, Duration.ZERO, 0),
                  new Replicas.Replica("node-2", "az-3", false, Duration.ZERO, lagEntries)));

      assertThat(obstaclesToStop("node-1")).hasSize(lagEntries == 3 ? 0 : 1);
      assertThat(obstaclesToStop("node-2")).isEmpty();
    }
  }

  @Test
  void an_az_in_maintenance_is_a_warning_without_an_alert_until_something_else_fails() {
    offline(0);
    offline(4);
    formCluster();
    assertThat(kindsThatAlert()).contains("AZ_OFFLINE", "NO_REDUNDANCY");

    formCluster("node-0", "node-4");
    assertThat(kindsThatAlert()).isEmpty();
    assertThat(evaluated().headline())
        .startsWith(
            "WARNING: the maintenance of AZ az-1 lasts for another 3 h, with 2 machines offline");

    missing.put(GROUP, Set.of(ShardSet.of(5)));
    assertThat(kindsThatAlert()).contains("OBJECTS_UNREADABLE");
  }

  @Test
  void a_damaged_shard_that_uses_up_the_redundancy_is_not_excused() {
    offline(4);
    formCluster("node-4");
    missing.put(GROUP, Set.of(ShardSet.of(5)));
    assertThat(kindsThatAlert()).contains("NO_REDUNDANCY");

    missing.clear();
    offline(5);
    assertThat(kindsThatAlert()).contains("MACHINE_OFFLINE", "NO_REDUNDANCY");
  }

  @Test
  void the_status_tells_when_the_last_machine_is_back_and_has_caught_up() {
    formCluster("node-4");
    missing.put(GROUP, Set.of(ShardSet.of(4)));
    assertThat(kindsThatAlert()).isEmpty();
    assertThat(evaluated().headline()).contains("all its machines are back");

    missing.clear();
    assertThat(evaluated().health()).isEqualTo(Finding.Level.OK);
    assertThat(evaluated().findings().toString())
        .contains("all 8 machines are online", "nothing is missing there now");
  }

  @Test
  void a_maintenance_whose_machines_lack_nothing_excuses_no_missing_shard() {
    formCluster("node-4");
    missing.put(GROUP, Set.of(ShardSet.of(5)));

    assertThat(kindsThatAlert()).contains("LESS_REDUNDANCY", "AZ_UNVERIFIED");
    assertThat(evaluated().findings().toString()).doesNotContain("all its machines are back");
  }

  @Test
  void a_maintenance_excuses_only_the_replicas_of_its_own_machines() {
    offline(4);
    lags("node-2");
    formCluster("node-4");
    assertThat(kindsThatAlert()).contains("INDEX_REPLICA_LAGS");

    formCluster("node-4", "node-2");
    assertThat(kindsThatAlert()).isEmpty();
  }

  @Test
  void a_maintenance_turns_the_note_about_earlier_codes_into_no_alert() {
    offline(0);
    offline(4);
    formCluster("node-0", "node-4");
    member =
        member.map(was ->
            new MemberStatus(
                List.of(StripeKind.of(SCHEME)),
                1,
                Set.of(),
                was.indexAzs(),
                was.gatewayAzs(),
                was.peers(),
                0,
                was.roster()));

    assertThat(kindsThatAlert()).isEmpty();
  }

  @Test
  void the_machines_that_may_fail_count_the_index() {
    formCluster();
    var view = StatusView.of("", evaluated(), Optional.empty(), Optional.empty());

    assertThat(view.classes().getFirst().tolerance().orElseThrow().survives())
        .startsWith("survives any 2 drives, or 1 node, or 1 AZ; the shards alone survive 2 nodes");
  }

  @Test
  void a_machine_without_keys_learns_the_health_and_the_hardware_but_no_bucket() {
    offline(5);
    formCluster();
    trouble =
        only(all ->
            all.refused = List.of(Phrase.of("payroll", "the log of bucket payroll is refused")));
    var view = StatusView.of("", evaluated(), Optional.empty(), Optional.empty());

    assertThat(AdminJson.write(view.forMember(true))).contains("payroll");
    assertThat(AdminJson.write(view.forMember(false)))
        .doesNotContain("payroll")
        .contains("machine node-5 is offline", "1 further finding");
    assertThat(view.forMember(false).health()).isEqualTo(view.health());
  }

  @Test
  void the_report_of_a_large_cluster_stays_short_when_all_its_disks_are_almost_full() {
    for (int disk = 8; disk < 300; disk++) {
      add(disk);
      is(disk, DiskState.UP, 95);
    }
    var view = StatusView.of("", evaluated(), Optional.empty(), Optional.empty());

    assertThat(StatusReport.of(view, false))
        .contains("and 287 more of this kind")
        .hasSizeLessThan(3000);
    assertThat(StatusReport.of(view.forMember(false), false)).contains("nodes online");
  }
}
