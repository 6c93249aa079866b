package ninebark.scrubber;

import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import ninebark.erasure.ShardSet;
import ninebark.scrubber.repair.RepairRequests;
import ninebark.scrubber.state.StripeKey;
import ninebark.scrubber.state.StripeLoss;

/** A repair queue that always has room and passes each report to a test. */
public record ReportedLosses(
    Consumer<StripeLoss> reported, BooleanSupplier urgent, List<StripeLoss> unrepaired)
    implements RepairRequests {
  public ReportedLosses(Consumer<StripeLoss> reported, BooleanSupplier urgent) {
    this(reported, urgent, List.of());
  }

  public ReportedLosses(Consumer<StripeLoss> reported) {
    this(reported, () -> false);
  }

  @Override
  public void report(StripeLoss loss) {
    reported.accept(loss);
  }

  @Override
  public void reportDamage(StripeLoss loss) {
    report(loss);
  }

  @Override
  public boolean hasRoom() {
    return true;
  }

  @Override
  public List<StripeLoss> losses() {
    return unrepaired;
  }

  @Override
  public ShardSet pendingShards(StripeKey stripe) {
    return unrepaired.stream()
        .filter(loss -> loss.stripe().equals(stripe))
        .map(StripeLoss::shards)
        .reduce(ShardSet.EMPTY, ShardSet::plus);
  }

  @Override
  public boolean isUrgent() {
    return urgent.getAsBoolean();
  }

  @Override
  public long droppedCount() {
    return 0;
  }
}
