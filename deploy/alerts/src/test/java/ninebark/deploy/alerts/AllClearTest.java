package ninebark.deploy.alerts;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import ninebark.deploy.status.DiskSubject;
import ninebark.deploy.status.Finding;
import ninebark.deploy.status.FindingText;
import ninebark.gateway.services.admin.AdminJson;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AllClearTest {
  private final List<Alert> sent = new ArrayList<>();
  private Map<String, AlertState.Incident> open = Map.of();

  /** Runs a new process for twenty minutes, which knows only the stored incidents. */
  private void run(Map<String, String> disks, Finding... findings) {
    var incidents = new Incidents("a");
    incidents.observeDisks(disks);
    for (int round = 0; round < 120; round++) {
      incidents.observe(List.of(findings), open, Duration.ofSeconds(10));
      var decision = incidents.decide(open, Set.of("a"), "nas", Instant.EPOCH);
      open = decision.incidents();
      sent.addAll(decision.alerts());
    }
  }

  @ParameterizedTest
  @CsvSource({
    "/mnt/d4, new, 'was replaced, and its data is rebuilt'",
    "/mnt/d4, old, works again with the same drive",
    "/mnt/d5, other, 'was removed, and other disks hold its data'"
  })
  void it_says_what_became_of_the_drive_also_after_a_restart(
      String name, String incarnation, String outcome) {
    run(
        Map.of("/mnt/d4", "old"),
        FindingText.DISK_FAULTY.with(
            new DiskSubject("/mnt/d4 (/dev/sdd, serial 7)", "/mnt/d4 (serial 7)", "/mnt/d4"),
            "is offline",
            "I/O errors",
            "",
            "replace it"));
    run(Map.of(name, incarnation));
    assertThat(sent).hasSize(2);
    assertThat(sent.getLast().title())
        .isEqualTo("Ninebark on nas, RESOLVED: disk /mnt/d4 " + outcome);
    assertThat(sent.getLast().text()).contains("I/O errors", "full redundancy");
  }

  @Test
  void it_does_not_read_as_if_the_problem_still_held() {
    run(Map.of(), FindingText.BACKUP_PROBLEM.with("is 2 h behind"));
    run(Map.of());
    assertThat(sent.getLast().title())
        .endsWith("RESOLVED: it is no longer true that the backup is 2 h behind");
    assertThat(sent.getLast().text()).doesNotContain("full redundancy");
  }

  @Test
  void an_incident_of_the_previous_release_gets_one_too() {
    var stored =
        """
        {"headline": "disk /mnt/d4 is offline", "since": "1970-01-01T00:00:00Z", "announced": "1970-01-01T00:00:00Z",
         "witnesses": {"a": ["faults"]}}\
        """;
    open = Map.of("faults", AdminJson.read(stored, AlertState.Incident.class));
    run(Map.of("/mnt/d4", "new"));
    assertThat(sent.getLast().title())
        .endsWith("RESOLVED: it is no longer true that disk /mnt/d4 is offline");
  }

  private void openInPreviousRelease(String topic, String mark) {
    var witnesses = Map.of("a", Set.of(topic, mark));
    open =
        Map.of(
            topic,
            new AlertState.Incident("old", Instant.EPOCH, Instant.EPOCH, witnesses, Map.of()));
  }

  @Test
  void an_upgrade_neither_ends_nor_repeats_the_incident_of_a_failed_drive() {
    openInPreviousRelease("faults", "part /mnt/d4 (serial 7)");
    var disk = new DiskSubject("/mnt/d4 (/dev/sdd, serial 7)", "/mnt/d4 (serial 7)", "/mnt/d4");
    run(Map.of(), FindingText.DISK_OFFLINE.with(disk, "server", "/mnt/d4"));
    assertThat(sent).isEmpty();
    assertThat(open).containsOnlyKeys("faults");
  }

  @Test
  void after_an_upgrade_another_problem_is_announced_once_more_and_stays_open() {
    openInPreviousRelease("SCRUB_LATE", "problem SCRUB_LATE scrubbing is late");
    run(Map.of(), FindingText.SCRUB_LATE.with("20 d"));
    assertThat(sent).extracting(Alert::type).containsExactly(Alert.Type.ALERT);
    assertThat(open).containsOnlyKeys("SCRUB_LATE");
  }

  @Test
  void an_incident_that_an_upgrade_moves_to_the_tenants_gets_no_false_all_clear() {
    openInPreviousRelease("QUOTA_ALMOST_FULL", "problem QUOTA_ALMOST_FULL bucket photos uses");
    run(Map.of(), FindingText.QUOTA_ALMOST_FULL.with("bucket photos", "95 %", ""));
    assertThat(sent).extracting(Alert::type).containsExactly(Alert.Type.ALERT);
    assertThat(open).containsOnlyKeys(AlertRule.TENANTS);
  }
}
