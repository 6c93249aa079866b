package ninebark.storagenode.stripe;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import ninebark.storagenode.Extent;
import ninebark.storagenode.ReadAhead;
import ninebark.storagenode.RemotePacks;
import ninebark.storagenode.StoredForm;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.stripe.RangeFetch.Range;
import org.junit.jupiter.api.Test;

class RemoteFetchTest {
  private static final int PIECE_BYTES = 100;
  private static final int EXTENT_BYTES = 10 * PIECE_BYTES;

  /** The pack of each request to the provider. */
  private final List<Long> requests = new ArrayList<>();

  private long nanos;

  private final class Provider implements RemotePacks {
    @Override
    public byte[] read(Extent extent, int from, int length) {
      requests.add(extent.stripe().serial());
      return new byte[length];
    }

    @Override
    public byte[] readVerified(Extent extent) {
      throw new UnsupportedOperationException();
    }

    @Override
    public boolean isOnline(String tier) {
      return true;
    }
  }

  @Test
  void the_read_ahead_of_an_abandoned_download_is_evicted_although_there_is_room()
      throws IOException {
    var fetch = withRoomFor(100);
    read(fetch, 1, 0);

    passSeconds(61);
    read(fetch, 2, 0);
    read(fetch, 1, 1);

    assertThat(requests).containsExactly(1L, 2L, 1L);
  }

  @Test
  void a_slow_download_keeps_its_read_ahead_while_there_is_room() throws IOException {
    var fetch = withRoomFor(100);

    for (int piece = 0; piece < 10; piece++) {
      read(fetch, 1, piece);
      passSeconds(50);
      read(fetch, 2 + piece, 0);
    }

    assertThat(requests).containsOnlyOnce(1L);
  }

  @Test
  void a_slow_download_loses_its_read_ahead_if_another_needs_the_room() throws IOException {
    var fetch = withRoomFor(1);
    read(fetch, 1, 0);
    passSeconds(11);
    read(fetch, 1, 1);

    read(fetch, 2, 0);
    read(fetch, 2, 1);
    read(fetch, 1, 2);

    assertThat(requests).containsExactly(1L, 2L, 1L);
  }

  private RemoteFetch withRoomFor(long extentCount) {
    return new RemoteFetch(new Provider(), extentCount * EXTENT_BYTES, () -> nanos);
  }

  private void passSeconds(int seconds) {
    nanos += Duration.ofSeconds(seconds).toNanos();
  }

  private static void read(RemoteFetch fetch, int pack, int piece) throws IOException {
    var id = new StripeId(1, pack);
    var form = new StoredForm(id, EXTENT_BYTES, EXTENT_BYTES);
    fetch.fetch(
        Extent.remote(form, id, new Extent.Remote("cold", 0, "")),
        List.of(new Range(piece * PIECE_BYTES, PIECE_BYTES)),
        new ReadCheck.ByCaller(new ReadAhead(piece * PIECE_BYTES, EXTENT_BYTES)),
        MemorySegment.ofArray(new byte[PIECE_BYTES]));
  }
}
