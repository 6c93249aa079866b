package ninebark.bench.codec;

import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import ninebark.bench.coder.Shape;
import ninebark.bench.report.CodeFigures;
import ninebark.erasure.durability.DecodablePatterns;
import ninebark.erasure.durability.FailureRate;
import ninebark.erasure.durability.Nines;
import ninebark.erasure.durability.RepairTime;

/**
 * Computes the nines of a coder from the findings of its check, with the default assumptions of
 * {@code ninebark durability}.
 */
final class DurabilityFigures {
  private static final double AFR_PERCENT = 1.6;
  private static final RepairTime.Declustered REPAIR =
      new RepairTime.Declustered(Duration.ofMinutes(15), Duration.ZERO, 16e12, 299, 20e6);

  private DurabilityFigures() {}

  static CodeFigures of(Shape shape, CoderProperties findings) {
    // A drive holds all positions equally often, so its repair has their mean traffic.
    var timeToRepair =
        REPAIR.mean(CodeFigures.mean(findings.repairs(), CodeFigures.Repair::traffic));
    var nines =
        new DecodablePatterns(shape.n(), findings.decodable())
            .nines(FailureRate.ofAfrPercent(AFR_PERCENT), timeToRepair);
    return new CodeFigures(
        shape.k(),
        findings.granularity().alignment(),
        findings.granularity().subPacketization(),
        findings.repairs(),
        findings.decodable(),
        nines.value(),
        findings.evidence(),
        Optional.of(findings.updatedParities()),
        findings.losses().stream().map(LossSurvey.Result::figures).toList());
  }

  static String assumptions(int azCount) {
    return String.format(
        Locale.ROOT,
        "The shards lie in %d AZs, and a repair runs in the AZ of the lost shard."
            + " Nines are per stripe and year, for independent failures of %.1f %% of the disks per"
            + " year. They follow from the patterns that decode, and from the time to repair: after"
            + " %d min, %d disks repair %.0f TB at %.0f MB/s each, with the measured traffic of a"
            + " single loss. Above %.0f nines, other causes of loss are more likely.",
        azCount,
        AFR_PERCENT,
        REPAIR.detect().toMinutes(),
        REPAIR.peerCount(),
        REPAIR.diskBytes() / 1e12,
        REPAIR.peerBytesPerSecond() / 1e6,
        Nines.MAX_CREDIBLE);
  }
}
