package ninebark.bench.codec;

import java.io.Serializable;
import java.util.List;
import java.util.Set;
import ninebark.bench.coder.Granularity;
import ninebark.bench.report.CodeFigures.Evidence;
import ninebark.bench.report.CodeFigures.Repair;
import ninebark.erasure.durability.DecodablePatterns;

/**
 * The properties of a coder that passed its {@link CoderCheck}.
 *
 * @param operations those that it supports
 * @param version as the coder reports it, or empty
 * @param repairs the cost of repairing each position
 * @param decodable see {@link DecodablePatterns#shares}
 * @param updatedParities see {@link CodeFigures}
 * @param losses a result for each loss that the user chose
 */
record CoderProperties(
    Set<TimedOperation> operations,
    Granularity granularity,
    String version,
    List<Repair> repairs,
    List<Double> decodable,
    Evidence evidence,
    double updatedParities,
    List<LossSurvey.Result> losses)
    implements Serializable {}
