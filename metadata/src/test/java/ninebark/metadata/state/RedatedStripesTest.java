package ninebark.metadata.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.Versioning;
import ninebark.metadata.rows.Family;
import ninebark.metadata.rows.RowKeys;
import ninebark.storagenode.StripeId;
import org.junit.jupiter.api.Test;

/** A stripe that may have been erased as an orphan is never committed, whatever its id says. */
class RedatedStripesTest {
  private final OneBucket bucket = new OneBucket(Versioning.OFF);

  /** The stripes have the time 1,000,000 in their ids. */
  private final Content.Striped redated = bucket.stripe(1);

  private final Content.Striped other = bucket.stripe(1);

  private static StripeId idOf(Content.Striped content) {
    return content.extents().getFirst().stripe();
  }

  private void redate(long createdMillis) {
    bucket.submit(new Command.RedateStripes(List.of(idOf(redated)), createdMillis));
  }

  private List<StripeId> createdSince(long millis) {
    return bucket.query(
        new Query.FindStripesCreatedSince(List.of(idOf(redated), idOf(other)), millis));
  }

  @Test
  void a_correction_only_ever_makes_a_stripe_older() {
    redate(500);
    redate(700);

    assertThat(createdSince(500)).containsExactly(idOf(redated), idOf(other));
    assertThat(createdSince(501)).containsExactly(idOf(other));
  }

  @Test
  void a_stripe_stays_behind_the_gc_watermark_until_and_after_its_correction_is_removed() {
    redate(500);
    var correction = RowKeys.redatedStripe(idOf(redated));

    for (long watermark : List.of(501L, 1_000_000L, 1_000_001L)) {
      bucket.submit(new Command.RaiseGcWatermark(watermark));
      assertThat(bucket.submit(OneBucket.putting("key", redated)))
          .as("watermark %d", watermark)
          .isEqualTo(new Reply.PutObject.BelowGcWatermark());
    }
    assertThat(bucket.rows.get(Family.SYSTEM, correction)).isEmpty();
  }
}
