package ninebark.deploy.durability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import ninebark.erasure.Scheme;
import ninebark.erasure.durability.Claim;
import ninebark.erasure.durability.ClosedForm;
import ninebark.erasure.durability.ExactChain;
import ninebark.erasure.durability.Fleet;
import ninebark.gateway.s3.backend.StorageClasses;
import ninebark.gateway.s3.backend.StorageClasses.StorageClass;
import ninebark.gateway.services.admin.AdminJson;
import ninebark.metadata.AccountId;
import ninebark.metadata.AllBuckets;
import ninebark.metadata.BucketName;
import ninebark.metadata.Command;
import ninebark.metadata.Index;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.scrubber.state.FailureStatistics;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.StripeKind;
import ninebark.storagenode.file.DeviceClass;
import ninebark.storagenode.planner.DurabilityConfig;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LiveClaimsTest {
  private static final long YEAR = Duration.ofHours(8766).toMillis();
  private static final Rebuilds EMPTY = new Rebuilds(List.of(), Map.of());

  /** With the detection and the shortest rebuild, a shard is missing for six hours. */
  private static final DurabilityConfig CONFIG =
      new DurabilityConfig(
          1.6,
          Duration.ofHours(6).minusMinutes(16),
          Map.of("STANDARD", 9.0),
          Map.of(),
          Optional.empty(),
          10);

  private static final FailureStatistics NOTHING = FailureStatistics.none(Instant.EPOCH);

  private static FailureStatistics measured(int diskYears, int failed, Duration each) {
    return new FailureStatistics(
        Instant.EPOCH, diskYears * YEAR, failed, failed * each.toMillis(), 0, 0, 0, 0, 0);
  }

  /** Returns a map with eight disks and one group of RS(6,2). Each digit is the AZ of one disk. */
  private static ClusterMap map(String azs) {
    List<DiskLocation> places = new ArrayList<>();
    for (int i = 0; i < 8; i++) {
      var az = "az-" + azs.charAt(i);
      places.add(new DiskLocation(new DiskId(new UUID(0, i)), "node-" + i, "rack", az, 1));
    }
    var group =
        new PlacementGroup(
            new GroupId(0), Scheme.rs(6, 2), places.stream().map(DiskLocation::disk).toList());
    return new ClusterMap(new UUID(1, 1), 1, places, List.of(group));
  }

  private static LiveClaims.Snapshot snapshot(FailureStatistics measured) {
    return new LiveClaims.Snapshot(
        map("11223344"),
        measured,
        EMPTY,
        Duration.ofMinutes(15),
        Duration.ofDays(7),
        Map.of(),
        _ -> false,
        3,
        Duration.ofMinutes(10),
        true,
        LiveClaims.Reencoding.ON_TIME,
        List.of());
  }

  private static LiveClaims.ClassClaim claim(LiveClaims.Snapshot snapshot) {
    return LiveClaims.of(snapshot, StorageClasses.of(Map.of("STANDARD", Scheme.rs(6, 2))), CONFIG)
        .getFirst();
  }

  @Test
  void an_absent_disk_lowers_the_durability() {
    var whole = claim(snapshot(NOTHING));
    var offline = whole;
    for (int missing = 1; missing <= 3; missing++) {
      int count = missing;
      var snapshot =
          new LiveClaims.Snapshot(
              map("11223344"),
              NOTHING,
              EMPTY,
              Duration.ofMinutes(15),
              Duration.ofDays(7),
              Map.of(),
              disk -> disk.value().getLeastSignificantBits() < count,
              3,
              Duration.ofMinutes(10),
              true,
              LiveClaims.Reencoding.ON_TIME,
              List.of());
      var weaker = claim(snapshot);
      assertThat(weaker.nines()).isLessThan(offline.nines());
      assertThat(weaker.missingShards()).isEqualTo(missing);
      assertThat(weaker.isBelowGoal()).isTrue();
      assertThat(weaker.first().claim())
          .describedAs("for complete stripes")
          .isEqualTo(whole.first().claim());
      offline = weaker;
    }
    assertThat(offline.nines().value()).isZero();
  }

  @Test
  void without_measurements_the_claim_uses_the_assumptions() {
    var claim = claim(snapshot(NOTHING)).first().claim();
    assertThat(claim.assumptions().disks().perYear()).isCloseTo(0.016, within(1e-12));
    assertThat(claim.assumptions().meanTimeToRepair()).isEqualTo(Duration.ofHours(6));
    assertThat(claim.assumptions().latent().perShard().perYear()).isCloseTo(1e-4, within(1e-12));
    assertThat(claim.assumptions().layout().orElseThrow().shardsPerAz())
        .containsExactly(2, 2, 2, 2);
    // The same as 'ninebark durability' calculates for these assumptions.
    assertThat(claim.ninesPerStripe().value()).isBetween(9.4, 9.6);
    assertThat(new ClosedForm().estimate(claim.assumptions().stripe()).lossPerYear())
        .isCloseTo(claim.devices().lossPerYear(), within(claim.devices().lossPerYear() * 0.01));
  }

  @Test
  void a_year_has_one_day_in_the_encoding_of_uploads_and_the_index_may_be_lost() {
    var classes =
        new StorageClasses(
            Map.of(
                "STANDARD",
                new StorageClass.Available(
                    StripeKind.of(Scheme.rs(6, 2)),
                    StripeKind.of(Scheme.rs(10, 4)),
                    Optional.empty())));
    var one = LiveClaims.of(snapshot(NOTHING), classes, CONFIG).getFirst();
    double day = one.first().claim().lossPerStripeYear() / 365.25;
    assertThat(one.nines().value()).isCloseTo(-Math.log10(day), within(0.01)).isGreaterThan(11.9);
    var before = snapshot(NOTHING);
    var single =
        new LiveClaims.Snapshot(
            before.map(),
            NOTHING,
            EMPTY,
            before.grace(),
            before.scrubInterval(),
            Map.of(),
            before.isAbsent(),
            1,
            Duration.ofMinutes(10),
            true,
            LiveClaims.Reencoding.ON_TIME,
            List.of());
    double tenMinutes = 10 / (365.25 * 24 * 60);
    assertThat(LiveClaims.of(single, classes, CONFIG).getFirst().nines().value())
        .isCloseTo(-Math.log10(0.016 * tenMinutes), within(0.01));
  }

  @Test
  void the_loss_of_an_az_is_calculated_separately() {
    var one = claim(snapshot(NOTHING));
    // Without redundancy after an AZ loss, any of the 6 needed disks that fails before the repair
    // is fatal.
    double days = 7 + 0.25;
    double loss = 4 * 1e-4 * 6 * 0.016 * days / 365.25;
    assertThat(one.ninesWithAzLoss().orElseThrow().value())
        .isCloseTo(-Math.log10(loss), within(0.1));
    assertThat(one.first().claim().ninesPerStripe().value()).isBetween(9.4, 9.6);
    assertThat(one.isBelowGoal()).isFalse();
    var fatal =
        new LiveClaims.Snapshot(
            map("11122334"),
            NOTHING,
            EMPTY,
            Duration.ofMinutes(15),
            Duration.ofDays(7),
            Map.of(),
            _ -> false,
            3,
            Duration.ofMinutes(10),
            true,
            LiveClaims.Reencoding.ON_TIME,
            List.of());
    assertThat(claim(fatal).ninesWithAzLoss().orElseThrow().value())
        .isCloseTo(-Math.log10(1e-4), within(0.1));
  }

  /** Returns the claim and the advice of nine nodes in three AZs, each drive with 12 of 20 TB. */
  private static GoalAdvice threeAzs(
      DurabilityConfig config, Set<Scheme> earlier, Predicate<DiskId> isAbsent) {
    var disks = new ArrayList<DiskLocation>();
    for (int at = 0; at < 108; at++) {
      var node = "node-" + at % 9;
      disks.add(new DiskLocation(new DiskId(new UUID(0, at)), node, node, "az-" + at % 3, 1));
    }
    var groups = new ArrayList<PlacementGroup>();
    for (var scheme : List.of(Scheme.rs(7, 5), Scheme.rs(8, 4))) {
      var members = disks.stream().map(DiskLocation::disk).limit(scheme.n()).toList();
      groups.add(new PlacementGroup(new GroupId(groups.size()), scheme, members));
    }
    var drive = new Rebuilds.Disk(Optional.empty(), DeviceClass.HDD, 12L << 40, 8L << 40);
    var snapshot =
        new LiveClaims.Snapshot(
            new ClusterMap(new UUID(1, 1), 1, disks, groups),
            NOTHING,
            new Rebuilds(Collections.nCopies(disks.size(), drive), Map.of()),
            Duration.ofMinutes(15),
            Duration.ofDays(14),
            Map.of(),
            isAbsent,
            3,
            Duration.ofMinutes(10),
            true,
            new LiveClaims.Reencoding(Duration.ofDays(1), earlier),
            List.of());
    var classes = StorageClasses.of(Map.of("STANDARD", Scheme.rs(7, 5)));
    return new GoalAdvice(snapshot, LiveClaims.of(snapshot, classes, config).getFirst(), config);
  }

  private static double withAzLoss(GoalAdvice advice) {
    return advice.claim().ninesWithAzLoss().orElseThrow().value();
  }

  @Test
  void the_nines_with_az_loss_follow_the_links_and_the_data_as_it_is_stored() {
    var config = DurabilityConfig.DEFAULT;
    var usual = threeAzs(config, Set.of(), _ -> false);
    assertThat(usual.claim().longTerm().missingTime().total()).isLessThan(Duration.ofDays(1));
    assertThat(withAzLoss(usual)).isBetween(8.0, 9.0);
    assertThat(usual.textForAzLoss().orElseThrow()).startsWith("only a second site");

    var slow = threeAzs(config.withLinkGbitPerSecond(1), Set.of(), _ -> false);
    assertThat(slow.claim().longTerm().missingTime().total()).isGreaterThan(Duration.ofDays(2));
    assertThat(withAzLoss(slow)).isLessThan(withAzLoss(usual) - 0.5);

    var changing = threeAzs(config, Set.of(Scheme.rs(8, 4)), _ -> false);
    assertThat(withAzLoss(changing)).isLessThan(6);
    assertThat(changing.textForAzLoss().orElseThrow()).contains("still in RS(8,4)");

    var azDown =
        threeAzs(config, Set.of(), disk -> disk.value().getLeastSignificantBits() % 3 == 0);
    assertThat(withAzLoss(azDown)).as("each of the other AZs is fatal").isLessThan(3.7);
  }

  @Test
  void the_failure_rate_depends_more_on_measurements_the_longer_they_are() {
    assertThat(LiveClaims.diskRate(snapshot(measured(1, 0, Duration.ZERO)), CONFIG).perYear())
        .isCloseTo(1.6 / 101, within(1e-9));
    assertThat(
            LiveClaims.diskRate(snapshot(measured(900, 90, Duration.ofHours(1))), CONFIG).perYear())
        .isCloseTo(91.6 / 1000, within(1e-9));
  }

  @Test
  void measured_outages_replace_the_time_to_get_a_new_drive_only_if_they_are_longer() {
    var reboots = measured(100, 2, Duration.ofMinutes(20));
    assertThat(claim(snapshot(reboots)).first().missingTime().total())
        .isEqualTo(Duration.ofHours(6));
    var measured = measured(100, 2, Duration.ofDays(2));
    assertThat(claim(snapshot(measured)).first().missingTime().total())
        .isEqualTo(Duration.ofDays(2).plusMinutes(1));
    assertThat(claim(snapshot(measured)).first().claim().ninesPerStripe())
        .isLessThan(claim(snapshot(NOTHING)).first().claim().ninesPerStripe());
  }

  @Test
  void the_claim_uses_the_layout_of_the_group_that_an_az_loss_affects_most() {
    var even = map("11223344");
    var uneven = map("11122334");
    var both =
        new ClusterMap(even.cluster(), 1, uneven.disks(), List.of(uneven.groups().getFirst()));
    var snapshot =
        new LiveClaims.Snapshot(
            both,
            NOTHING,
            EMPTY,
            Duration.ofMinutes(15),
            Duration.ofDays(7),
            Map.of(),
            _ -> false,
            3,
            Duration.ofMinutes(10),
            true,
            LiveClaims.Reencoding.ON_TIME,
            List.of());
    assertThat(
            claim(snapshot)
                .first()
                .claim()
                .assumptions()
                .layout()
                .orElseThrow()
                .remainingRedundancyWithoutWorst())
        .isEqualTo(-1);
  }

  @Test
  void a_storage_class_for_one_device_class_uses_only_the_groups_of_that_device_class() {
    var places = new ArrayList<DiskLocation>();
    var groups = new ArrayList<PlacementGroup>();
    for (var azs : List.of("11223344", "11122334")) {
      int first = places.size();
      for (var place : map(azs).disks()) {
        places.add(
            new DiskLocation(
                    new DiskId(new UUID(1, places.size())),
                    place.node(),
                    place.rack(),
                    place.az(),
                    1)
                .withDeviceClass(Optional.of(first == 0 ? "flash" : "spinning")));
      }
      groups.add(
          new PlacementGroup(
              new GroupId(groups.size()),
              Scheme.rs(6, 2),
              places.subList(first, places.size()).stream().map(DiskLocation::disk).toList()));
    }
    var snapshot =
        new LiveClaims.Snapshot(
            new ClusterMap(new UUID(1, 1), 1, places, groups),
            NOTHING,
            EMPTY,
            Duration.ofMinutes(15),
            Duration.ofDays(7),
            Map.of(),
            _ -> false,
            3,
            Duration.ofMinutes(10),
            true,
            LiveClaims.Reencoding.ON_TIME,
            List.of());
    var flash = new StripeKind(Scheme.rs(6, 2), Optional.of("flash"), Optional.empty());
    var claims =
        LiveClaims.of(
            snapshot,
            new StorageClasses(
                Map.of(
                    "STANDARD",
                    new StorageClass.Available(Scheme.rs(6, 2), Optional.empty()),
                    "FAST",
                    new StorageClass.Available(flash, flash, Optional.empty()))),
            CONFIG);
    assertThat(claims.stream().map(one -> one.first().groupCount())).containsExactly(1, 2);
    assertThat(
            claims.stream()
                .map(one ->
                    one.first()
                        .claim()
                        .assumptions()
                        .layout()
                        .orElseThrow()
                        .remainingRedundancyWithoutWorst()))
        .containsExactly(0, -1);
  }

  @Test
  void the_worst_bucket_is_the_one_with_the_most_stripes() {
    var claims = List.of(claim(snapshot(NOTHING)));
    var worst =
        LiveClaims.worst(
                List.of(
                    new LiveClaims.BucketSize("empty", 0, 0),
                    new LiveClaims.BucketSize("few", 10, 1 << 20),
                    new LiveClaims.BucketSize("many", 1_000_000, 1L << 40)),
                claims,
                4 << 20,
                snapshot(NOTHING),
                CONFIG)
            .orElseThrow();
    assertThat(worst.name()).isEqualTo("many");
    assertThat(worst.maxStripes()).isEqualTo(1_000_000 + (1 << 18));
    var encoding = claims.getFirst().first();
    // Corruption strikes single stripes, but each ten minutes of the index are lost as a whole.
    var fleet = new Fleet((double) worst.maxStripes(), 1, 1);
    double ofShards =
        Claim.of(encoding.claim().assumptions().withFleet(fleet), new ExactChain())
            .lossEventsPerYear();
    double loss = ofShards + claims.getFirst().indexLossPerYear() * 8766 * 6;
    assertThat(ofShards).isGreaterThan(1000 * encoding.lossPerYear());
    assertThat(worst.stripesPerLoss() * ofShards / claims.getFirst().lossPerYear())
        .as("how often times how much is the mean")
        .isCloseTo(worst.maxStripes(), within(0.1));
    assertThat(worst.nines().value()).isCloseTo(-Math.log10(loss), within(0.001));
    assertThat(
            LiveClaims.worst(
                List.of(new LiveClaims.BucketSize("empty", 0, 0)),
                claims,
                4 << 20,
                snapshot(NOTHING),
                CONFIG))
        .isEmpty();
  }

  @Test
  void a_storage_class_below_its_goal_is_reported_in_metrics_and_on_the_page() throws IOException {
    var meters = new SimpleMeterRegistry();
    var index = new MemoryIndex();
    var owner = new AccountId("owner");
    index.submit(new Command.CreateBucket(new BucketName("bucket"), owner, "us-east-1"));
    var seen = new LiveClaims.Snapshot[] {snapshot(NOTHING)};
    try (var live =
        new DurabilityMonitor(
            _ -> seen[0],
            StorageClasses.of(Map.of("STANDARD", Scheme.rs(6, 2))),
            CONFIG,
            index,
            new AllBuckets(index, () -> List.of(owner)),
            4 << 20,
            meters)) {
      live.checkGoals();
      assertThat(meters.get("ninebark.durability.below.goal").gauge().value()).isZero();
      assertThat(meters.get("ninebark.durability.nines").gauge().value()).isBetween(9.4, 9.6);
      seen[0] = snapshot(measured(10, 5, Duration.ofDays(3)));
      live.checkGoals();
      assertThat(meters.get("ninebark.durability.below.goal").gauge().value()).isEqualTo(1);
      var view = AdminJson.read(AdminJson.write(live.view()), LiveView.class);
      assertThat(view.classes().getFirst().belowGoal()).isTrue();
      assertThat(view.measured().failedDiskCount()).isEqualTo(5);
      assertThat(view.worstBucket()).as("all buckets are empty").isEmpty();
      assertThat(view.text(false))
          .contains("BELOW THE GOAL", "5 disks failed in 10.0 disk-years", "nines with AZ loss");
    }
  }

  @ParameterizedTest
  @CsvSource({
    "100, 0, false",
    "50, 1000, false",
    "50, 1950, false",
    "50, 2000, true",
    "0, 2000, true"
  })
  void a_small_fifth_drive_takes_over_only_what_fits(
      long bytes, long freeBytes, boolean takesOver) {
    var drives =
        new ArrayList<>(
            Collections.nCopies(
                4, new Rebuilds.Disk(Optional.empty(), DeviceClass.HDD, 2000, 6000)));
    drives.add(new Rebuilds.Disk(Optional.empty(), DeviceClass.HDD, bytes, freeBytes));
    var time =
        new Rebuilds(drives, Map.of())
            .missingTime(Scheme.rs(2, 2), Optional.empty(), Duration.ZERO, Duration.ofDays(1));
    assertThat(time.replacement().isZero()).isEqualTo(takesOver);
  }

  @Test
  void
      the_first_status_after_a_change_of_codes_counts_the_old_code_unless_it_is_known_to_be_empty() {
    var offline =
        (Index)
            Proxy.newProxyInstance(
                Index.class.getClassLoader(),
                new Class<?>[] {Index.class},
                (_, _, _) -> {
                  throw new IOException("the index does not respond");
                });
    var counted = new ArrayList<Set<Scheme>>();
    try (var live =
        new DurabilityMonitor(
            earlier -> {
              counted.add(earlier);
              return snapshot(NOTHING);
            },
            StorageClasses.of(Map.of("STANDARD", Scheme.rs(5, 3))),
            CONFIG,
            offline,
            new AllBuckets(offline, List::of),
            4 << 20,
            new SimpleMeterRegistry())) {
      var _ = live.status();
    }
    assertThat(counted.getLast()).containsExactly(Scheme.rs(6, 2));
  }
}
