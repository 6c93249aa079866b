package ninebark.gateway.record.audit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import ninebark.gateway.record.audit.AuditFiles.Counted;
import ninebark.gateway.record.audit.AuditVerification.BrokenException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AuditFilesTest {
  private static final long KEEP_BYTES = 64 << 10;

  @TempDir Path folder;

  private static Counted event(int number) {
    return new Counted(
        new AuditEvent(
            Instant.EPOCH,
            "id" + number,
            "arn:aws:iam::1:user/\"\n",
            "KEY",
            "10.0.0.1",
            "iam:CreateUser",
            "",
            Map.of("UserName", "user" + number),
            AuditEvent.Decision.ALLOWED,
            200,
            ""),
        1);
  }

  private void write(int from, int count) throws IOException {
    try (var files = AuditFiles.open(folder, KEEP_BYTES)) {
      for (int i = from; i < from + count; i++) {
        files.append(List.of(event(i)));
      }
    }
  }

  private AuditVerification.Unbroken verify() throws Exception {
    return AuditVerification.verify(folder, Optional.empty());
  }

  @BeforeEach
  void writeTenLines() throws IOException {
    write(1, 4);
    write(5, 6);
  }

  @Test
  void lines_continue_after_a_restart() throws Exception {
    assertThat(verify().firstLine()).isEqualTo(1);
    assertThat(verify().lastLine()).isEqualTo(10);
  }

  @Test
  void a_torn_line_at_the_end_is_removed() throws Exception {
    Files.writeString(
        AuditFiles.list(folder).getLast(), "{\"line\":11,\"ti", StandardOpenOption.APPEND);
    write(11, 1);
    assertThat(verify().lastLine()).isEqualTo(11);
  }

  /** A power cut can leave zeros in the place of a whole batch of lines. */
  @Test
  void the_lines_before_a_long_torn_end_stay() throws Exception {
    Files.write(AuditFiles.list(folder).getLast(), new byte[200_000], StandardOpenOption.APPEND);
    write(11, 1);
    assertThat(verify().firstLine()).isEqualTo(1);
    assertThat(verify().lastLine()).isEqualTo(11);
  }

  @Test
  void old_files_are_deleted_and_the_rest_stays_a_chain() throws Exception {
    write(11, 600);
    assertThat(AuditFiles.list(folder)).hasSizeBetween(15, 18);
    assertThat(verify().firstLine()).isGreaterThan(1);
    assertThat(verify().lastLine()).isEqualTo(610);
    long size = 0;
    for (var file : AuditFiles.list(folder)) {
      size += Files.size(file);
    }
    assertThat(size).isLessThan(KEEP_BYTES + (8 << 10));
  }

  @Test
  void changed_removed_and_moved_lines_are_found() throws Exception {
    assertBroken(
        lines -> lines.set(4, lines.get(4).replace("user5", "user6")), "line 5 was changed");
    assertBroken(lines -> lines.remove(4), "found line 6, expected 5");
    assertBroken(lines -> Collections.swap(lines, 4, 5), "found line 6, expected 5");
    assertBroken(lines -> lines.add(4, "text"), "found no line");
    assertBroken(lines -> lines.add(lines.getLast()), "found line 10, expected 11");
    assertThat(verify().lastLine()).isEqualTo(10);
  }

  private void assertBroken(Consumer<List<String>> change, String message) throws Exception {
    var file = AuditFiles.list(folder).getFirst();
    var before = Files.readAllLines(file);
    var lines = new ArrayList<>(before);
    change.accept(lines);
    Files.write(file, lines);
    assertThatThrownBy(this::verify)
        .isInstanceOf(BrokenException.class)
        .hasMessageContaining(message);
    Files.write(file, before);
  }

  @Test
  void lines_removed_at_the_end_are_found_with_a_noted_hash() throws Exception {
    var noted = Optional.of(verify().hash());
    write(11, 1);
    AuditVerification.verify(folder, noted);
    var file = AuditFiles.list(folder).getFirst();
    Files.write(file, Files.readAllLines(file).subList(0, 9));
    assertThat(verify().lastLine()).isEqualTo(9);
    assertThatThrownBy(() -> AuditVerification.verify(folder, noted))
        .hasMessageContaining("lines at the end were removed");
  }
}
