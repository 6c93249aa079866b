package ninebark.storagenode.stripe;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.util.Map;
import ninebark.erasure.Scheme;
import ninebark.storagenode.EncryptedLength;
import ninebark.storagenode.Extent;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.StripeId;
import org.junit.jupiter.api.Test;

class StoredSizeTest {

  private static StoredSize cold(int length) {
    return StoredSize.of(Scheme.rs(10, 4), stripe(length));
  }

  private static Extent stripe(int length) {
    return new Extent(
        new StripeId(1, 2),
        new GroupId(3),
        length,
        StripeShape.of(Scheme.rs(10, 4), EncryptedLength.of(length)).shardBytes());
  }

  @Test
  void full_stripes_take_the_space_given_by_the_scheme() {
    var large = cold(4 << 20);
    assertThat(large.bytes() / (double) (4 << 20)).isCloseTo(1.4, within(0.001));
    assertThat(large.shards()).isEqualTo(14);
  }

  @Test
  void the_shares_of_all_blobs_add_up_to_their_pack() {
    var blob = stripe(20 << 10);
    var sum = StoredSize.NOTHING;
    for (int i = 0; i < 200; i++) {
      sum =
          sum.plus(
              StoredSize.of(
                  Scheme.rs(10, 4),
                  blob.packedInto(
                      stripe(4 << 20), i * blob.storedLength(), 200 * blob.storedLength())),
              1);
    }
    assertThat(sum).isEqualTo(cold(4 << 20));
  }

  @Test
  void small_objects_have_fewer_shards() {
    var shards = Map.of(20 << 10, 5L, 64 << 10, 6L, 128 << 10, 8L, 320 << 10, 14L);
    shards.forEach(
        (length, count) -> assertThat(cold(length).shards()).as("%d", length).isEqualTo(count));
    assertThat(cold(128 << 10).bytes()).isBetween(2L * (128 << 10), 2L * (129 << 10));
  }

  @Test
  void a_compressed_stripe_takes_its_compressed_size() {
    var plain = new Extent(new StripeId(1, 2), new GroupId(3), 4 << 20, 30 << 10);
    var compressed = StoredSize.of(Scheme.rs(10, 4), plain.compressedTo(100 << 10));
    assertThat(compressed).isEqualTo(new StoredSize(4 + 4, 8 * (30 << 10)));
  }
}
