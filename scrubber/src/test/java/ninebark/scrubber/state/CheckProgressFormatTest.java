package ninebark.scrubber.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import ninebark.scrubber.state.CheckProgress.Position;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.StripeId;
import org.junit.jupiter.api.Test;

/** During an upgrade, gateways of both releases read and write the same reports. */
class CheckProgressFormatTest {
  private static List<CheckProgress> samples() {
    var disk = new DiskId(new UUID(3, 1));
    var stripe = new StripeKey(new GroupId(2), new StripeId(5, 6));
    var tally = new CheckTally();
    int value = 0;
    for (var count : CheckTally.Count.values()) {
      tally.add(count, ++value);
    }
    var first = CheckProgress.first(Instant.ofEpochMilli(100));
    return List.of(
        first,
        first.advance(new Position.InLedger(stripe), tally),
        first.advance(new Position.OnDisk(disk, Optional.empty()), tally),
        first.advance(new Position.OnDisk(disk, Optional.of(stripe.shard(7))), tally),
        first.end(Instant.ofEpochMilli(200)));
  }

  @Test
  void each_kind_of_position_has_the_text_that_release_0_3_0_writes() throws IOException {
    var golden = Files.readAllLines(Path.of("src/test/resources/golden/check-progress.txt"));
    assertThat(samples().stream().map(CheckProgressFormat::encode)).isEqualTo(golden);
    assertThat(golden.stream().map(CheckProgressFormat::decode).map(Optional::orElseThrow))
        .isEqualTo(samples());
  }
}
