package ninebark.gateway.record.audit;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import ninebark.storagenode.file.KeptFolders;
import ninebark.storagenode.fixture.Waiting;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class AuditWriterTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  @TempDir Path folder;

  private static AuditEvent denial(int source) {
    return new AuditEvent(
        Instant.EPOCH,
        "id",
        AuditEvent.ANONYMOUS,
        "",
        "10.0." + source / 256 + "." + source % 256,
        "s3:GetObject",
        "",
        Map.of(),
        AuditEvent.Decision.DENIED,
        403,
        "AccessDenied");
  }

  @Test
  void a_flood_of_denials_takes_few_lines() throws Exception {
    try (var log = AuditWriter.start(folder, 1 << 20, new SimpleMeterRegistry(), TIMEOUT)) {
      for (int i = 0; i < 9_000; i++) {
        log.add(denial(i % 3_000));
      }
    }
    // The start, a thousand addresses, the end, repetitions, and all others together.
    assertThat(AuditVerification.verify(folder, Optional.empty()).lastLine())
        .isEqualTo(1 + 1_000 + 1 + 1_000 + 1);
    assertThat(Files.readString(AuditFiles.list(folder).getLast())).contains("\"times\":6000");
  }

  @ParameterizedTest
  @ValueSource(ints = {100, 100_000})
  void a_log_with_a_damaged_last_line_is_kept_and_a_new_one_begins(int length) throws Exception {
    var audit = folder.resolve("audit");
    AuditWriter.start(audit, 1 << 20, new SimpleMeterRegistry(), TIMEOUT).close();
    var file = AuditFiles.list(audit).getLast();
    var damage = "\0".repeat(length) + "\n";
    var content = Files.readAllBytes(Files.writeString(file, damage, StandardOpenOption.APPEND));

    AuditWriter.start(audit, 1 << 20, new SimpleMeterRegistry(), TIMEOUT).close();

    assertThat(AuditVerification.verify(audit, Optional.empty()).lastLine()).isEqualTo(2);
    assertThat(KeptFolders.in(folder))
        .singleElement()
        .satisfies(kept -> assertThat(kept.resolve(file.getFileName())).hasBinaryContent(content));
  }

  @Test
  @EnabledOnOs(value = OS.LINUX, disabledReason = "needs /dev/full")
  void a_full_disk_is_reported_and_blocks_no_request() throws Exception {
    Files.createSymbolicLink(folder.resolve("audit-000000000001.jsonl"), Path.of("/dev/full"));
    var meters = new SimpleMeterRegistry();
    try (var log = AuditWriter.start(folder, 1 << 20, meters, TIMEOUT)) {
      Waiting.await(() -> log.failure().isPresent());
      assertThat(meters.get("ninebark.audit.lost").counter().count()).isPositive();
    }
  }
}
