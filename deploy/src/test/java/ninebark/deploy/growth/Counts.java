package ninebark.deploy.growth;

import java.util.List;
import java.util.function.LongBinaryOperator;
import java.util.function.ToLongFunction;

/**
 * The counted cost of some work in a store.
 *
 * @param steps calls of Ninebark's own methods and turns of its loops, which reveal a walk through
 *     memory
 * @param rows rows that were read from any RocksDB
 * @param fileBytes bytes that were read from files, such as those of the index
 * @param requests requests to the disks
 * @param seeks those of the requests for which a hard disk moves its head
 * @param diskBytes bytes that these requests read or wrote
 * @param deletedRows deleted rows over which RocksDB stepped
 * @param heapBytes an estimate of what Ninebark's own code allocated, including the rows that it
 *     read
 */
public record Counts(
    long steps,
    long rows,
    long fileBytes,
    long requests,
    long seeks,
    long diskBytes,
    long deletedRows,
    long heapBytes) {
  public static final Counts NONE = new Counts(0, 0, 0, 0, 0, 0, 0, 0);

  /**
   * One of the counts.
   *
   * @param slack the amount by which two runs of the same work may differ in any case
   */
  record Unit(String name, ToLongFunction<Counts> of, long slack) {}

  static final List<Unit> UNITS =
      List.of(
          new Unit("steps", Counts::steps, 5_000),
          new Unit("rows", Counts::rows, 100),
          new Unit("bytes of files", Counts::fileBytes, 256 << 10),
          new Unit("requests to disks", Counts::requests, 40),
          new Unit("bytes of disks", Counts::diskBytes, 512 << 10));

  /**
   * The counts of {@link ShapeRun}, which warms the buffers and the row store up before it counts.
   */
  static final List<Unit> SHAPE_UNITS =
      List.of(
          UNITS.get(0),
          UNITS.get(1),
          new Unit("deleted rows", Counts::deletedRows, 1_000),
          new Unit("bytes of heap", Counts::heapBytes, 256 << 10));

  public Counts min(Counts other) {
    return combine(other, Math::min);
  }

  public Counts plus(Counts other) {
    return combine(other, Long::sum);
  }

  public Counts minus(Counts other) {
    return combine(other, (own, its) -> own - its);
  }

  /** Returns the median of each count, which ignores one run that something else has disturbed. */
  public static Counts median(Counts first, Counts second, Counts third) {
    var lower = first.combine(second, Math::min);
    var higher = first.combine(second, Math::max);
    return lower.combine(higher.combine(third, Math::min), Math::max);
  }

  private Counts combine(Counts other, LongBinaryOperator operator) {
    return new Counts(
        operator.applyAsLong(steps, other.steps),
        operator.applyAsLong(rows, other.rows),
        operator.applyAsLong(fileBytes, other.fileBytes),
        operator.applyAsLong(requests, other.requests),
        operator.applyAsLong(seeks, other.seeks),
        operator.applyAsLong(diskBytes, other.diskBytes),
        operator.applyAsLong(deletedRows, other.deletedRows),
        operator.applyAsLong(heapBytes, other.heapBytes));
  }
}
