package ninebark.bench.codec;

import java.time.Duration;
import java.util.Locale;
import ninebark.bench.coder.Shape;
import ninebark.bench.report.CodecReport;
import ninebark.erasure.durability.Assumptions;
import ninebark.erasure.durability.Claim;
import ninebark.erasure.durability.ExactChain;
import ninebark.erasure.durability.FailureRate;
import ninebark.erasure.durability.Nines;
import ninebark.erasure.durability.RepairTime;

/** Overhead, repair traffic and nines of a scheme, as {@code ninebark durability} has them. */
final class SchemeFigures {
  private static final double AFR_PERCENT = 1.6;
  private static final RepairTime.Declustered REPAIR =
      new RepairTime.Declustered(Duration.ofMinutes(15), Duration.ZERO, 16e12, 299, 20e6);

  private SchemeFigures() {}

  static CodecReport.Scheme of(Shape shape, CodecPlan plan) {
    var redundancy = shape.redundancy();
    var assumed = Assumptions.of(redundancy, FailureRate.ofAfrPercent(AFR_PERCENT), REPAIR);
    var checked = ErasurePatterns.of(shape, plan.patternLimit(), plan.seed());
    return new CodecReport.Scheme(
        redundancy.label(),
        redundancy.overhead(),
        redundancy.tolerance(),
        redundancy.repairReads(),
        Claim.of(assumed, new ExactChain()).ninesPerStripe().toString(),
        checked.patterns().size(),
        checked.isSample());
  }

  static String assumptions() {
    return String.format(
        Locale.ROOT,
        "Nines are per stripe and year, for independent failures of %.1f %% of the disks per year."
            + " After %d min, %d disks repair %.0f TB at %.0f MB/s each."
            + " Above %.0f nines, other causes of loss are more likely."
            + " `ninebark durability compare` takes other assumptions.",
        AFR_PERCENT,
        REPAIR.detect().toMinutes(),
        REPAIR.peerCount(),
        REPAIR.diskBytes() / 1e12,
        REPAIR.peerBytesPerSecond() / 1e6,
        Nines.MAX_CREDIBLE);
  }
}
