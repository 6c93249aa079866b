package ninebark.bench.report;

import java.io.Serializable;
import java.util.Optional;

/**
 * The figures of a code for a number of lost shards, or for one pattern.
 *
 * @param lost a number such as {@code 2}, or a pattern such as <code>{0,6}</code>
 * @param repaired the number of patterns that were repaired. If it is 0, the traffic has no
 *     meaning.
 * @param decodable the share of the patterns that decode
 * @param traffic the shards read to repair one decodable pattern, as a mean
 * @param crossAzTraffic the shards sent between AZs for that repair
 */
public record LossFigures(
    String lost,
    Basis basis,
    int repaired,
    MeasuredValue decodable,
    MeasuredValue traffic,
    MeasuredValue crossAzTraffic)
    implements Serializable {

  /** The patterns that were examined. */
  public enum Basis {
    ALL,
    SAMPLE,
    /** Only ranks could decide which patterns decode, and the matrix was not recovered. */
    UNKNOWN
  }

  /** Returns the name of the operation that times the repair of this loss. */
  public static String operation(String lost) {
    return lost.equals("1") ? "repair" : "repair " + lost;
  }

  boolean isPattern() {
    return lost.startsWith("{");
  }

  Optional<MeasuredValue> knownShare() {
    return basis == Basis.UNKNOWN ? Optional.empty() : Optional.of(decodable);
  }

  Optional<MeasuredValue> knownTraffic() {
    return repaired == 0 ? Optional.empty() : Optional.of(traffic);
  }

  Optional<MeasuredValue> knownCrossAzTraffic() {
    return knownTraffic().map(_ -> crossAzTraffic);
  }
}
