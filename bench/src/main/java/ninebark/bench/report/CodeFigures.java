package ninebark.bench.report;

import java.io.Serializable;
import java.math.RoundingMode;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;
import ninebark.erasure.durability.DecodablePatterns;
import ninebark.erasure.durability.Nines;

/**
 * The properties of the code that one coder computes for one scheme, as its check measured them.
 *
 * @param k the number of data shards
 * @param repairs the cost of repairing each position
 * @param decodable see {@link DecodablePatterns#shares}
 * @param nines per stripe and year
 * @param updatedParities the parities that change with one data shard, as a mean; unknown in the
 *     reports of 0.3.0
 * @param losses the figures of each loss that the user chose
 */
public record CodeFigures(
    int k,
    int alignment,
    int subPacketization,
    List<Repair> repairs,
    List<Double> decodable,
    double nines,
    Evidence evidence,
    Optional<Double> updatedParities,
    List<LossFigures> losses) {

  /** More patterns than these are shown only as a share. */
  private static final double MAX_COUNTED = 1e9;

  public CodeFigures {
    // Reports of 0.3.0 have no such list.
    losses = Objects.requireNonNullElse(losses, List.of());
  }

  /**
   * The cost of repairing one lost shard.
   *
   * @param traffic bytes read per repaired byte
   * @param crossAzTraffic the part of the traffic that comes from other AZs
   * @param reads separate byte ranges, each of which is a seek on a spinning drive
   * @param helpers shards that are read
   */
  public record Repair(double traffic, double crossAzTraffic, int reads, int helpers)
      implements Serializable {}

  /**
   * The basis of the statement which patterns decode.
   *
   * @param patterns the number of erasure patterns that the coder decoded
   * @param isSample true if its code survives more patterns than these
   * @param ranksAreProven true if the recovered generator matrix proves all counted patterns
   * @param avoidableLoss a fatal pattern that a maximally recoverable code survives, or empty
   */
  public record Evidence(
      int patterns, boolean isSample, boolean ranksAreProven, String avoidableLoss)
      implements Serializable {
    @Override
    public String toString() {
      return String.format(Locale.ROOT, isSample ? "a sample of %,d" : "all %,d", patterns)
          + (ranksAreProven ? ", ranks proven" : "");
    }
  }

  public static double mean(List<Repair> repairs, ToDoubleFunction<Repair> figure) {
    return repairs.stream().mapToDouble(figure).average().orElseThrow();
  }

  /** Returns the bytes read per repaired byte, as the mean over all positions. */
  public double traffic() {
    return mean(repairs, Repair::traffic);
  }

  /** Returns the mean traffic of the data shards alone, which many papers report. */
  public double dataTraffic() {
    return mean(repairs.subList(0, k), Repair::traffic);
  }

  public double crossAzTraffic() {
    return mean(repairs, Repair::crossAzTraffic);
  }

  public double reads() {
    return mean(repairs, Repair::reads);
  }

  boolean readsWholeShards() {
    return repairs.stream().allMatch(repair -> repair.traffic == repair.helpers);
  }

  /**
   * Returns the bytes that are read to return a range of a lost data shard. A coder that reads
   * parts of shards, or has sub-chunks, can only repair the whole shard.
   */
  double degradedReadBytes(long rangeBytes, long shardBytes) {
    return dataTraffic() * (readsWholeShards() && subPacketization == 1 ? rangeBytes : shardBytes);
  }

  /** Returns the shards that are written to replace a data shard. */
  Optional<Double> updateWrites() {
    return updatedParities.map(it -> 1 + it);
  }

  /**
   * Returns the shards read for that: those that it overwrites, or the other data if that is less.
   */
  Optional<Double> updateReads() {
    return updateWrites().map(it -> Math.min(it, k - 1));
  }

  /** Adds the losses of an earlier run for which these figures have none. */
  CodeFigures withLossesOf(CodeFigures earlier) {
    var all = new LinkedHashMap<String, LossFigures>();
    Stream.concat(earlier.losses.stream(), losses.stream()).forEach(it -> all.put(it.lost(), it));
    return new CodeFigures(
        k,
        alignment,
        subPacketization,
        repairs,
        decodable,
        nines,
        evidence,
        updatedParities.or(earlier::updatedParities),
        List.copyOf(all.values()));
  }

  int tolerance() {
    return new DecodablePatterns(repairs.size(), decodable).tolerance();
  }

  /** Returns a text such as {@code any 3, 86.15 % of 4 (1,568 of 1,820)}. */
  String survives() {
    int any = tolerance();
    if (any == decodable.size()) {
      return "any " + any;
    }
    double share = decodable.get(any);
    var text =
        "any %d, %s %% of %d"
            .formatted(
                any,
                CodecTable.percent(share, decimalsOfPercent(any + 1), RoundingMode.FLOOR),
                any + 1);
    double all = patterns(any + 1);
    return ninesRestOnSample() || all > MAX_COUNTED
        ? text
        : text + String.format(Locale.ROOT, " (%,.0f of %,.0f)", share * all, all);
  }

  /** Returns the decimals with which a single pattern of so many losses changes a percentage. */
  int decimalsOfPercent(int lost) {
    return (int) Math.max(2, Math.ceil(Math.log10(Math.min(patterns(lost), MAX_COUNTED))) - 2);
  }

  private double patterns(int lost) {
    double ways = 1;
    for (int i = 0; i < lost; i++) {
      ways = ways * Math.max(0, repairs.size() - i) / (i + 1);
    }
    return ways;
  }

  /** Returns true if the nines assume patterns that were neither decoded nor proven. */
  boolean ninesRestOnSample() {
    return evidence.isSample && !evidence.ranksAreProven;
  }

  /**
   * Returns true if larger losses count as fatal only because they were not examined. A complete
   * examination goes up to the loss of all parities, which every code survives.
   */
  boolean ninesAreLowerBound() {
    return !ninesRestOnSample() && decodable.size() < repairs.size() - k;
  }

  /** Returns the remark that follows the nines in tables and plots, or an empty text. */
  String ninesRemark() {
    return ninesRestOnSample() ? " (sampled)" : ninesAreLowerBound() ? " (at least)" : "";
  }

  String roundedNines() {
    return new Nines(nines).toString();
  }
}
