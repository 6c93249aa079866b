package ninebark.lifecycle.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.Packs;
import ninebark.storagenode.RootKeys;
import ninebark.storagenode.fixture.MemoryProvider;
import ninebark.storagenode.provider.DamagedObjectException;
import ninebark.storagenode.provider.ReadRefusedException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ArchiveTest {
  private static final int RANGES_PER_READER = 300;
  private static final int RANGE_BYTES = 10_000;

  /** A tier is drained into several packs at once, whose blobs may lie in one remote pack. */
  @ParameterizedTest
  @ValueSource(ints = {1, Packs.PACKS_PER_WRITER})
  void readers_that_take_turns_in_one_pack_each_keep_their_read_ahead(int readerCount)
      throws IOException {
    var provider = new MemoryProvider();
    var archive = new Archive(provider, new DataCipher(new byte[RootKeys.KEY_BYTES]));
    var writer = new PackWriter(archive, Instant.EPOCH.plusSeconds(1), Optional.empty(), 1);
    var ranges = new ArrayList<PackRange>();
    for (int at = 0; at < readerCount * RANGES_PER_READER; at++) {
      ranges.add(writer.add(content(at)));
    }
    assertThat(writer.finish()).hasSize(1);
    provider.requestCount.set(0);

    for (int step = 0; step < RANGES_PER_READER; step++) {
      for (int reader = 0; reader < readerCount; reader++) {
        int at = reader * RANGES_PER_READER + step;
        assertThat(archive.read(ranges.get(at))).isEqualTo(content(at));
      }
    }

    // Each reader fetches 64 KiB, then 512 KiB, and then the rest. That last window reaches into
    // the ranges of the next reader, who moves it on, so each reader but the last may begin twice.
    assertThat(provider.requestCount).hasValueLessThanOrEqualTo(3 * (2 * readerCount - 1));
  }

  @Test
  void an_object_is_not_called_damaged_if_the_provider_refuses_one_of_its_versions() {
    var provider = new MemoryProvider();
    provider.objects.put("name", new byte[2]);
    provider.planted.put("name", List.of(new byte[1], new byte[1]));
    AuthenticVersions.Attempt<String> attempt =
        (_, length) -> {
          throw length == 2
              ? new ReadRefusedException("AccessDenied")
              : new DamagedObjectException("name", "is planted");
        };

    assertThatThrownBy(() -> new AuthenticVersions(provider).read("name", 1, attempt))
        .isInstanceOf(ReadRefusedException.class);
  }

  private static byte[] content(int seed) {
    var bytes = new byte[RANGE_BYTES];
    new Random(seed).nextBytes(bytes);
    return bytes;
  }
}
