package ninebark.bench.coder;

import java.lang.foreign.MemorySegment;
import java.util.Arrays;
import java.util.function.Consumer;
import ninebark.erasure.ShardSet;
import ninebark.erasure.gf.GaloisField;
import ninebark.erasure.gf.Matrix;
import ninebark.erasure.kernel.Kernel;
import ninebark.erasure.kernel.Transform;

/**
 * The locally reconstructible code of Azure (Huang and others, USENIX ATC 2012), computed by a
 * kernel of the store.
 *
 * <p>A local parity is the XOR of its group. Each data shard has a factor a; the global parities
 * have the coefficients a and a^2. The factors of a group are one multiple of the subfield GF(16),
 * and two such multiples share only 0. So sums of factors from two groups never cancel, and the
 * code survives every loss that its shape can survive.
 */
final class LrcCoder implements Coder {
  /** The subfield has 15 elements besides 0, and 17 different multiples. */
  private static final int MAX_GROUP_SHARDS = 15;

  private static final int MAX_GROUPS = 17;
  private static final int MAX_GLOBAL_PARITIES = 2;

  private final Shape shape;
  private final Kernel kernel;
  private final Matrix generator;
  private final int[] data;

  /** The data shards of each local group, and its parity. */
  private final int[][] groups;

  private final int[][] localParities;
  private final int[] globalParities;
  private final Transform local;
  private final Transform global;

  private Call pattern = Call.decode(ShardSet.EMPTY, ShardSet.EMPTY);
  private Consumer<MemorySegment[]> decoder = _ -> {};

  LrcCoder(Shape shape, Kernel kernel) {
    this.shape = shape;
    this.kernel = kernel;
    generator = Matrix.of(shape.n(), shape.k(), this::coefficient);
    data = shape.data().stream().toArray();
    groups = new int[shape.l()][];
    Arrays.setAll(groups, group -> shape.usualRepairSources(shape.k() + group).stream().toArray());
    localParities = new int[shape.l()][];
    Arrays.setAll(localParities, group -> new int[] {shape.k() + group});
    globalParities = ShardSet.range(shape.k() + shape.l(), shape.n()).stream().toArray();
    local = kernel.prepare(Matrix.of(1, groups[0].length, (_, _) -> 1));
    global = kernel.prepare(generator.selectRows(globalParities));
  }

  static boolean supports(Shape shape) {
    return shape.m() >= 1
        && shape.m() <= MAX_GLOBAL_PARITIES
        && shape.l() <= MAX_GROUPS
        && shape.k() / shape.l() <= MAX_GROUP_SHARDS;
  }

  private int coefficient(int row, int column) {
    int k = shape.k();
    if (row < k) {
      return row == column ? 1 : 0;
    }
    if (row < k + shape.l()) {
      return shape.group(row) == shape.group(column) ? 1 : 0;
    }
    int factor =
        GaloisField.power(2, shape.group(column) + MAX_GROUPS * (column % (k / shape.l())));
    return GaloisField.power(factor, row - k - shape.l() + 1);
  }

  @Override
  public void encode(MemorySegment[] shards) {
    long length = shards[0].byteSize();
    for (int group = 0; group < groups.length; group++) {
      local.apply(shards, groups[group], localParities[group], length);
    }
    global.apply(shards, data, globalParities, length);
  }

  @Override
  public boolean verify(MemorySegment[] shards) {
    long length = shards[0].byteSize();
    for (int group = 0; group < groups.length; group++) {
      if (!local.matches(shards, groups[group], localParities[group], length)) {
        return false;
      }
    }
    return global.matches(shards, data, globalParities, length);
  }

  @Override
  public void update(MemorySegment[] shards, int changed) {
    var delta = shards[changed];
    var ofGroup = new MemorySegment[] {shards[shape.k() + shape.group(changed)]};
    local.add(0, delta, ofGroup, delta.byteSize());
    var globals = Arrays.copyOfRange(shards, globalParities[0], shards.length);
    global.add(changed, delta, globals, delta.byteSize());
  }

  @Override
  public void decode(MemorySegment[] shards, ShardSet present, ShardSet wanted) {
    if (!pattern.present().equals(present) || !pattern.wanted().equals(wanted)) {
      decoder = decoder(present, wanted.stream().toArray());
      pattern = Call.decode(present, wanted);
    }
    decoder.accept(shards);
  }

  private Consumer<MemorySegment[]> decoder(ShardSet present, int[] outputs) {
    var ofGroup = shape.usualRepairSources(outputs[0]);
    if (outputs.length == 1
        && shape.group(outputs[0]) < shape.l()
        && ofGroup.minus(present).isEmpty()) {
      var inputs = ofGroup.stream().toArray();
      return shards -> local.apply(shards, inputs, outputs, shards[0].byteSize());
    }
    var inputs = independent(present);
    var inverse = generator.selectRows(inputs).inverse().orElseThrow();
    var transform = kernel.prepare(generator.selectRows(outputs).times(inverse));
    return shards -> transform.apply(shards, inputs, outputs, shards[0].byteSize());
  }

  /** Returns the first k shards of which none follows from the others. */
  private int[] independent(ShardSet present) {
    var chosen = present.common(shape.data());
    for (int parity : present.minus(chosen).stream().toArray()) {
      var rows = chosen.with(parity).stream().toArray();
      if (rows.length <= shape.k() && generator.selectRows(rows).rank() == rows.length) {
        chosen = chosen.with(parity);
      }
    }
    return chosen.stream().toArray();
  }
}
