package ninebark.deploy.status;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import ninebark.metadata.Command;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.metadata.raft.Features;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class GatewayWarningsTest {
  private static final Finding LATE = FindingText.SCRUB_LATE.example();

  /** Each gateway derives these warnings from the index, which includes the cluster map. */
  private static final String FROM_INDEX =
      """
      ALERTS_FAIL BACKUP_MISSING BACKUP_PROBLEM CLOCKS_BEHIND CLOCKS_FAR_AHEAD CODES_NEEDED
      COMMAND_FAILED DISKS_WAIT DRIVE_OF_SEVERAL_MACHINES EARLIER_CODES FEW_REPLICAS_WITHOUT_MIRRORS
      GATEWAY_WARNS GATEWAY_WARNS_OF_CLIENTS INDEX_IN_FEW_AZS KEY_DELETION MACHINE_REMOVED
      OBJECTS_LOST ONE_AZ QUOTA_ALMOST_FULL REPLICAS_DIFFER REPLICATION_FAILS REPLICA_OUTVOTED
      RESTORE_HOLD ROOT_KEY_COPY_OVERDUE SECRET_FILE_DAMAGED SETTINGS_DIFFER SHARES_MISSING
      SITE_LACKS_VERSIONS SITE_NOT_VERIFIED SOURCE_SILENT TIER_PROBLEM TWO_AZS WRITES_LOST
      """;

  /** For these, each gateway also asks the disks, the replicas or the other machines itself. */
  private static final String OBSERVED_BY_EACH =
      """
      AZ_LOST AZ_NEEDED AZ_OFFLINE AZ_UNVERIFIED CLOCK_DIFFERS DATA_FOLDER_NEEDED DISKS_RESTORED
      DISK_ALMOST_FULL DISK_ERRORS_RISE DISK_FAILED DISK_FAILING DISK_FAULTY DISK_FULL DISK_GIVEN_UP
      DISK_OFFLINE DISK_OF_NODE_FAILED DISK_TAKEN_OVER DISK_WRITE_FAILED FEWER_SHARDS
      GATEWAY_OFFLINE INDEX_FULL INDEX_OFFLINE INDEX_REPLICA_LAGS INDEX_REPLICA_OFFLINE
      INDEX_WAITS_FOR_DRIVES LESS_REDUNDANCY LINK_DOWN MACHINES_NEEDED MACHINE_NOT_JOINED
      MACHINE_OFFLINE MAINTENANCE_AWAY MAINTENANCE_CATCHING_UP NODE_FAILED NODE_TAKEN_OVER
      NO_REDUNDANCY NO_ROOM_FOR_NODE OBJECTS_UNREADABLE OTHER_LIST PARTITION_BUSY PARTITION_DOWN
      PARTITION_REPLICA_OFFLINE REDUNDANCY_UNVERIFIED REPAIR_SUSPENDED REPAIR_WAITS REPLICA_IMPAIRED
      UPLOADS_FAIL
      """;

  /** These describe the recent requests of one gateway. FAULT-MODEL.md admits that. */
  private static final String OF_OWN_REQUESTS =
      "DISK_AVOIDED MACHINE_SLOW REQUESTS_FAIL REQUESTS_FAILED";

  /** Only alerts or a single server have these. */
  private static final String NOT_IN_STATUS_OF_CLUSTER =
      "FIRST_FOLDER_DRAINING INDEX_UNWRITABLE INDEX_WITHOUT_MIRROR START_FAILS STATUS_UNKNOWN";

  private final MemoryIndex index = new MemoryIndex(Instant::now);
  private Set<String> gateways = Set.of("a", "b");
  private List<Finding> ofA = List.of();
  private List<Finding> ofB = List.of();
  private final GatewayWarnings a = new GatewayWarnings(index, "a", () -> gateways, () -> ofA);
  private final GatewayWarnings b = new GatewayWarnings(index, "b", () -> gateways, () -> ofB);

  @BeforeEach
  void finishUpgrade() throws IOException {
    index.submit(new Command.RaiseFeatureLevel(Features.LEVEL));
  }

  @AfterEach
  void stop() {
    a.close();
    b.close();
  }

  private void run(int roundCount) throws IOException {
    for (int round = 0; round < roundCount; round++) {
      var _ = a.run();
      var _ = b.run();
    }
  }

  @Test
  void each_warning_is_either_repeated_or_known_to_need_no_repetition() {
    var classified = new ArrayList<>(GatewayWarnings.OF_ONE_PROCESS);
    Stream.of(FROM_INDEX, OBSERVED_BY_EACH, OF_OWN_REQUESTS, NOT_IN_STATUS_OF_CLUSTER)
        .flatMap(names -> Arrays.stream(names.strip().split("\\s+", -1)))
        .map(FindingText::valueOf)
        .forEach(classified::add);

    assertThat(classified)
        .as("if only one process knows the facts of a warning, it belongs in OF_ONE_PROCESS")
        .containsExactlyInAnyOrderElementsOf(
            Arrays.stream(FindingText.values())
                .filter(kind -> kind.example().level() != Finding.Level.OK)
                .toList());
  }

  @Test
  void another_gateway_warns_for_as_long_as_the_work_of_the_leader_is_late() throws Exception {
    ofA = List.of(LATE);
    run(GatewayWarnings.ROUNDS_UNTIL_SHARED);

    assertThat(b.findings()).hasSize(1);
    assertThat(b.findings().getFirst().level()).isEqualTo(Finding.Level.WARNING);
    assertThat(b.findings().getFirst().remedy()).contains("'ninebark status' on a");
    assertThat(a.findings()).isEmpty();

    ofA = List.of();
    run(1);
    assertThat(b.findings()).isEmpty();
  }

  @Test
  void each_gateway_learns_of_the_failed_data_folder_or_audit_log_of_another() throws Exception {
    ofA = List.of(FindingText.DATA_FOLDER_UNUSABLE.example());
    ofB = List.of(FindingText.AUDIT_FAILS.example());
    run(GatewayWarnings.ROUNDS_UNTIL_SHARED + 1);

    assertThat(a.findings()).containsExactly(FindingText.GATEWAY_WARNS.with("b", "b"));
    assertThat(b.findings()).containsExactly(FindingText.GATEWAY_WARNS.with("a", "a"));
  }

  @Test
  void a_repeated_warning_has_the_cause_of_its_original() throws Exception {
    for (var kind : GatewayWarnings.OF_ONE_PROCESS) {
      ofA = List.of(kind.example(), FindingText.NOTIFICATIONS_FAIL.example());
      run(GatewayWarnings.ROUNDS_UNTIL_SHARED);
      assertThat(b.findings()).as(kind.name()).map(Finding::cause).containsExactly(kind.cause());
    }
  }

  @Test
  void short_repairs_and_findings_that_each_gateway_has_itself_are_not_shared() throws Exception {
    for (int repair = 0; repair < 2; repair++) {
      ofA = List.of(FindingText.SHARDS_MISSING.example());
      run(GatewayWarnings.ROUNDS_UNTIL_SHARED - 1);
      assertThat(b.findings()).isEmpty();

      ofA = List.of(FindingText.INDEX_OFFLINE.example());
      run(GatewayWarnings.ROUNDS_UNTIL_SHARED);
      assertThat(b.findings()).isEmpty();
    }
  }

  @Test
  void a_certificate_of_all_gateways_is_reported_only_once() throws Exception {
    ofA = List.of(FindingText.CERTIFICATE_EXPIRES.example());
    ofB = ofA;
    run(GatewayWarnings.ROUNDS_UNTIL_SHARED);
    assertThat(b.findings()).isEmpty();

    ofB = List.of();
    run(1);
    assertThat(b.findings()).hasSize(1);
  }

  @Test
  void the_warning_of_a_removed_gateway_ends() throws Exception {
    ofA = List.of(LATE);
    run(GatewayWarnings.ROUNDS_UNTIL_SHARED);

    gateways = Set.of("b");
    var _ = b.run();
    assertThat(b.findings()).isEmpty();
  }
}
