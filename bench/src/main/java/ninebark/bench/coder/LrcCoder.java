package ninebark.bench.coder;

import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import ninebark.erasure.ShardSet;
import ninebark.erasure.gf.GaloisField;
import ninebark.erasure.gf.GeneratorMatrix;
import ninebark.erasure.gf.Matrix;
import ninebark.erasure.kernel.Kernel;
import ninebark.erasure.kernel.Transform;

/**
 * A locally reconstructible code for any layout, computed by a kernel of the store. A local parity
 * is the XOR of its group. The global parities are those of Azure's code where that exists in
 * GF(2^8), and otherwise those of a Pyramid code.
 */
final class LrcCoder implements Coder {
  /** The subfield GF(16) has 15 elements besides 0, and 17 different multiples. */
  private static final int MAX_AZURE_GROUP_SHARDS = 15;

  private static final int MAX_AZURE_GROUPS = 17;
  private static final int MAX_AZURE_GLOBAL_PARITIES = 2;

  /** The global parities come first, because local parities may cover them. */
  private final List<Solution> encoding = new ArrayList<>();

  /** For each data shard, the parities that depend on it, and their coefficients. */
  private final int[][] dependents;

  private final Transform[] updates;
  private final DecodeCache<Solution> decoders;

  LrcCoder(Shape shape, Kernel kernel) {
    int k = shape.k();
    var generator = generator(shape, globalParities(shape).orElseThrow());
    if (shape.m() > 0) {
      int[] globals = IntStream.range(k + shape.l(), shape.n()).toArray();
      encoding.add(new Solution(kernel, generator, shape.data().toArray(), globals));
    }
    for (int group = 0; group < shape.l(); group++) {
      int[] covered = shape.groups().get(group).toArray();
      encoding.add(new Solution(kernel, generator, covered, new int[] {k + group}));
    }
    dependents = new int[k][];
    updates = new Transform[k];
    for (int shard : shape.data().toArray()) {
      int[] rows = shape.parity().stream().filter(it -> generator.at(it, shard) != 0).toArray();
      dependents[shard] = rows;
      updates[shard] =
          kernel.prepare(Matrix.of(rows.length, 1, (i, _) -> generator.at(rows[i], shard)));
    }
    decoders =
        new DecodeCache<>((present, wanted) ->
            new Solution(kernel, generator, present.stream().toArray(), wanted.stream().toArray()));
  }

  static boolean supports(Shape shape) {
    return globalParities(shape).isPresent();
  }

  private static Optional<Matrix> globalParities(Shape shape) {
    boolean fitsAzure =
        shape.hasUsualGroups()
            && shape.m() <= MAX_AZURE_GLOBAL_PARITIES
            && shape.l() <= MAX_AZURE_GROUPS
            && shape.k() / shape.l() <= MAX_AZURE_GROUP_SHARDS;
    return fitsAzure ? Optional.of(azure(shape)) : pyramid(shape);
  }

  /**
   * Returns the global parities of Huang and others, USENIX ATC 2012. Each data shard has a factor
   * a, and the coefficients are a and a^2. The factors of a group are one multiple of the subfield
   * GF(16), and two such multiples share only 0. So sums of factors from two groups never cancel,
   * and the code is maximally recoverable.
   */
  private static Matrix azure(Shape shape) {
    int groupShards = shape.k() / shape.l();
    return Matrix.of(
        shape.m(),
        shape.k(),
        (row, shard) ->
            GaloisField.power(
                GaloisField.power(2, shape.group(shard) + MAX_AZURE_GROUPS * (shard % groupShards)),
                row + 1));
  }

  /**
   * Returns the global parities of a Pyramid code (Huang, Chen and Li, NCA 2007). The local
   * parities add up to one more parity of the same Reed-Solomon code, so any m+1 losses are
   * survived. Global parities that a local parity covers are part of that sum, and the columns are
   * scaled to make up for them. That needs scales other than 0, for which a factor is searched.
   */
  private static Optional<Matrix> pyramid(Shape shape) {
    int k = shape.k();
    var cauchy = GeneratorMatrix.cauchy(k, shape.m() + 1);
    var covered =
        Positions.of(
            IntStream.range(0, shape.m()).filter(i -> shape.group(k + shape.l() + i) < shape.l()));
    var sums = new int[k];
    Arrays.setAll(
        sums, j -> covered.stream().map(i -> cauchy.at(k + 1 + i, j)).reduce(0, (a, b) -> a ^ b));
    return IntStream.range(1, 256)
        .filter(factor -> Arrays.stream(sums).allMatch(it -> GaloisField.multiply(factor, it) != 1))
        .mapToObj(factor ->
            Matrix.of(
                shape.m(),
                k,
                (i, j) ->
                    GaloisField.divide(
                        GaloisField.multiply(factor, cauchy.at(k + 1 + i, j)),
                        1 ^ GaloisField.multiply(factor, sums[j]))))
        .findFirst();
  }

  private static Matrix generator(Shape shape, Matrix global) {
    int k = shape.k();
    int firstGlobal = k + shape.l();
    Matrix.Element covered =
        (row, column) -> row < k ? (row == column ? 1 : 0) : global.at(row - firstGlobal, column);
    return Matrix.of(
        shape.n(),
        k,
        (row, column) ->
            row < k || row >= firstGlobal
                ? covered.at(row, column)
                : shape.groups().get(row - k).stream()
                    .map(member -> covered.at(member, column))
                    .reduce(0, (a, b) -> a ^ b));
  }

  @Override
  public void encode(MemorySegment[] shards) {
    for (var step : encoding) {
      step.apply(shards);
    }
  }

  @Override
  public boolean verify(MemorySegment[] shards) {
    for (var step : encoding) {
      if (!step.matches(shards)) {
        return false;
      }
    }
    return true;
  }

  @Override
  public void update(MemorySegment[] shards, int changed) {
    var parities = new MemorySegment[dependents[changed].length];
    Arrays.setAll(parities, i -> shards[dependents[changed][i]]);
    updates[changed].add(0, shards[changed], parities, shards[changed].byteSize());
  }

  @Override
  public void decode(MemorySegment[] shards, ShardSet present, ShardSet wanted) {
    decoders.get(present, wanted).apply(shards);
  }
}
