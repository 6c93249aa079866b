package ninebark.scrubber;

import java.io.IOException;
import java.util.List;
import ninebark.metadata.Index;
import ninebark.metadata.Ledger;
import ninebark.metadata.Query;
import ninebark.scrubber.repair.StripeReferenceState;
import ninebark.scrubber.repair.StripeReferences;
import ninebark.scrubber.state.StripeKey;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Asks the index whether a stripe is referenced. */
public record StripeReferenceLookup(Index index) implements StripeReferences {
  private static final Logger LOG = LoggerFactory.getLogger(StripeReferenceLookup.class);

  @Override
  public StripeReferenceState stateOf(StripeKey stripe) {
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

  /** The ledger lists deleted parts until they are erased, so they are not recognized. */
  @Override
  public boolean isGarbage(StripeKey stripe) {
    var find =
        new Query.FindReferences(List.of(new Ledger.Position(stripe.group(), stripe.stripe())));
    try {
      // The partitions answer one after the other, so a rename can hide an object from one query.
      return index.query(find).isEmpty()
          && index.query(new Query.ReadLedgerStatus()).isComplete()
          && index.query(find).isEmpty();
    } catch (IOException offline) {
      LOG.debug("stripe {}: the index does not say whether it is garbage", stripe, offline);
      return false;
    }
  }
}
