package ninebark.scrubber;

import java.io.IOException;
import java.util.List;
import java.util.function.Function;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.scrubber.repair.StripeReferenceState;
import ninebark.scrubber.state.StripeKey;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Asks the index whether a stripe is referenced. */
record StripeReferenceLookup(Index index) implements Function<StripeKey, StripeReferenceState> {
  private static final Logger LOG = LoggerFactory.getLogger(StripeReferenceLookup.class);

  @Override
  public StripeReferenceState apply(StripeKey stripe) {
    try {
      // The GC watermark first: no later commit can reference a stripe that is older than it.
      long gcWatermark = index.query(new Query.ReadLowestGcWatermark());
      if (!index.query(new Query.FindKnownStripes(List.of(stripe.stripe()))).isEmpty()) {
        return StripeReferenceState.REFERENCED;
      }
      return stripe.stripe().createdMillis() < gcWatermark
          ? StripeReferenceState.ORPHANED
          : StripeReferenceState.UNDECIDED;
    } catch (IOException offline) {
      // Repairing a shard of an orphan is harmless; not repairing a referenced one may lose data.
      LOG.debug("stripe {}: the index does not say whether it is referenced", stripe, offline);
      return StripeReferenceState.UNKNOWN;
    }
  }
}
