package ninebark.bench.coder;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import ninebark.erasure.Scheme;
import ninebark.erasure.ShardSet;
import ninebark.erasure.gf.GaloisField;
import ninebark.erasure.gf.GeneratorMatrix;
import ninebark.erasure.gf.Matrix;
import ninebark.erasure.kernel.Kernel;
import ninebark.erasure.kernel.Transform;

/**
 * The Clay code with d = n-1 helpers (Vajha and others, "Clay Codes: Moulding MDS Codes to Yield an
 * MSR Code", FAST 2018). A repair reads 1/m of each other shard, the least that an MDS code can.
 *
 * <p>The shards are nodes (x, y) of a grid with q = m columns and t rows. Nodes of zeros after the
 * data fill the grid. Each node has q^t sub-chunks, one in each layer z, and z is read as t digits
 * of base q. The sub-chunk of node (x, y) in layer z is <em>unpaired</em> if digit y of z is x.
 * Otherwise its <em>companion</em> is found by exchanging x with that digit.
 *
 * <p>Stored sub-chunks C are <em>coupled</em>. With its companion C*, each has an uncoupled value U
 * = C + &gamma; C*, or U = C if it is unpaired. The uncoupled values of each layer are a stripe of
 * a Reed-Solomon code.
 */
final class ClayCoder implements Coder {
  /** Any element besides 0 and 1 makes the coupling invertible. */
  private static final int GAMMA = 2;

  /** Beyond this, the sub-chunks of usual shards have only a few bytes. */
  private static final int MAX_LAYERS = 1 << 14;

  private static final int[] PAIR = {0, 1};
  private static final int[] RESULT = {2};

  private final int k;
  private final int q;
  private final int nodeCount;
  private final int zeroNodeCount;
  private final int layerCount;

  /** For each node, the value of its row's digit in the number of a layer. */
  private final int[] weights;

  private final Kernel kernel;
  private final Matrix generator;

  /** Computes U from C and C*, and in the same way C from U and C*. */
  private final Transform withCompanion;

  /** Computes C from U and U*. */
  private final Transform fromUncoupled;

  /** Computes C* from U and C. */
  private final Transform toCompanion;

  private final DecodeCache<Consumer<Stripe>> decoders = new DecodeCache<>(this::decoder);
  private final Consumer<Stripe> encoder;
  private final MemorySegment[] operands = new MemorySegment[3];
  private MemorySegment zeros = MemorySegment.NULL;
  private MemorySegment scratch = MemorySegment.NULL;

  ClayCoder(Shape shape, Kernel kernel) {
    this.kernel = kernel;
    k = shape.k();
    q = shape.m();
    int rows = Math.ceilDiv(shape.n(), q);
    nodeCount = q * rows;
    zeroNodeCount = nodeCount - shape.n();
    layerCount = Math.powExact(q, rows);
    weights = new int[nodeCount];
    Arrays.setAll(weights, node -> Math.powExact(q, rows - 1 - node / q));
    generator = GeneratorMatrix.cauchy(nodeCount - q, q);
    withCompanion = sum(kernel, 1, GAMMA, 1);
    fromUncoupled = sum(kernel, 1, GAMMA, 1 ^ GaloisField.multiply(GAMMA, GAMMA));
    toCompanion = sum(kernel, 1, 1, GAMMA);
    encoder = layeredDecoder(ShardSet.range(0, k));
  }

  static boolean supports(Shape shape) {
    if (shape.l() > 0 || shape.k() < 2 || shape.m() < 2) {
      return false;
    }
    int rows = Math.ceilDiv(shape.n(), shape.m());
    return rows * shape.m() <= Scheme.MAX_SHARDS && Math.pow(shape.m(), rows) <= MAX_LAYERS;
  }

  private static Transform sum(Kernel kernel, int first, int second, int divisor) {
    return kernel.prepare(
        Matrix.of(1, 2, (_, column) -> GaloisField.divide(column == 0 ? first : second, divisor)));
  }

  private int node(int shard) {
    return shard < k ? shard : shard + zeroNodeCount;
  }

  /** Returns the node of a sub-chunk's companion, which is the same node if it is unpaired. */
  private int companion(int node, int layer) {
    return node - node % q + layer / weights[node] % q;
  }

  private int companionLayer(int node, int layer) {
    return layer + (node - companion(node, layer)) * weights[node];
  }

  /** Returns the layers in which one of the nodes is unpaired. Their repair reads only these. */
  private int[] repairLayers(ShardSet nodes) {
    return IntStream.range(0, layerCount)
        .filter(layer -> nodes.stream().anyMatch(node -> companion(node, layer) == node))
        .toArray();
  }

  private ShardSet nodes(IntStream shards) {
    return ShardSet.of(shards.map(this::node).toArray());
  }

  /**
   * Returns true if the nodes lie in one row, so that f of them can be repaired from f/q of each
   * other shard, and if that is less than k shards.
   */
  private boolean hasCheapRepair(ShardSet lost) {
    int f = lost.size();
    return lost.stream().map(node -> node / q).distinct().count() == 1 && f * (k + q - f) < k * q;
  }

  /** The sub-chunks of one call. */
  private final class Stripe {
    private final MemorySegment[] shards;
    private final long bytes;
    private final MemorySegment[] ofLayer = new MemorySegment[nodeCount];

    Stripe(MemorySegment[] shards) {
      this.shards = shards;
      long shardBytes = shards[0].byteSize();
      bytes = shardBytes / layerCount;
      if (zeros.byteSize() < bytes) {
        zeros = Arena.ofAuto().allocate(bytes, Layout.LINE_BYTES);
        scratch = Arena.ofAuto().allocate(nodeCount * shardBytes, Layout.LINE_BYTES);
      }
    }

    MemorySegment coupled(int node, int layer) {
      return node >= k && node < k + zeroNodeCount
          ? zeros.asSlice(0, bytes)
          : shards[node < k ? node : node - zeroNodeCount].asSlice(layer * bytes, bytes);
    }

    MemorySegment uncoupled(int node, int layer) {
      return scratch.asSlice(((long) layer * nodeCount + node) * bytes, bytes);
    }

    MemorySegment coupledCompanion(int node, int layer) {
      return coupled(companion(node, layer), companionLayer(node, layer));
    }

    /** Computes the uncoupled values of the erased nodes in one layer. */
    void decodeLayer(int layer, int[] inputs, int[] erased, Solution solution) {
      for (int node : inputs) {
        if (companion(node, layer) == node) {
          ofLayer[node] = coupled(node, layer);
        } else {
          // Needed only for this layer, so the place of layer 0 stays in the CPU's cache.
          ofLayer[node] = uncoupled(node, 0);
          apply(withCompanion, coupled(node, layer), coupledCompanion(node, layer), ofLayer[node]);
        }
      }
      for (int node : erased) {
        ofLayer[node] = uncoupled(node, layer);
      }
      solution.apply(ofLayer);
    }

    /** Computes a stored sub-chunk of an erased node from its uncoupled value. */
    void couple(int node, int layer, ShardSet erased) {
      int other = companion(node, layer);
      var own = uncoupled(node, layer);
      var result = coupled(node, layer);
      if (other == node) {
        result.copyFrom(own);
      } else if (erased.contains(other)) {
        apply(fromUncoupled, own, uncoupled(other, companionLayer(node, layer)), result);
      } else {
        apply(withCompanion, own, coupledCompanion(node, layer), result);
      }
    }

    void apply(Transform sum, MemorySegment first, MemorySegment second, MemorySegment result) {
      operands[0] = first;
      operands[1] = second;
      operands[2] = result;
      sum.apply(operands, PAIR, RESULT, bytes);
    }
  }

  private Consumer<Stripe> decoder(ShardSet present, ShardSet wanted) {
    var lost = nodes(ShardSet.range(0, k + q).minus(present).stream());
    return hasCheapRepair(lost) ? repairer(lost) : layeredDecoder(present);
  }

  /**
   * Returns the repair of nodes of one row. In the layers where one of them is unpaired, all other
   * rows of the grid can be uncoupled, which gives the q uncoupled values of their own row. Those
   * of the lost nodes give their sub-chunks in these layers, and each of the others has a lost
   * sub-chunk of another layer as its companion.
   */
  private Consumer<Stripe> repairer(ShardSet lost) {
    int y = lost.stream().findFirst().orElseThrow() / q;
    int[] row = IntStream.range(0, nodeCount).filter(it -> it / q == y).toArray();
    int[] inputs = IntStream.range(0, nodeCount).filter(it -> it / q != y).toArray();
    int[] layers = repairLayers(lost);
    var solution = new Solution(kernel, generator, inputs, row);
    return stripe -> {
      for (int layer : layers) {
        stripe.decodeLayer(layer, inputs, row, solution);
      }
      for (int layer : layers) {
        for (int node : row) {
          if (lost.contains(node)) {
            stripe.couple(node, layer, lost);
          } else {
            var result = stripe.coupledCompanion(node, layer);
            stripe.apply(
                toCompanion, stripe.uncoupled(node, layer), stripe.coupled(node, layer), result);
          }
        }
      }
    };
  }

  /**
   * Returns the decoding of all missing nodes. Layers are taken in the order of their intersection
   * score, the number of erased nodes that are unpaired in them. An erased companion that a layer
   * needs then lies in a layer that is already complete.
   */
  private Consumer<Stripe> layeredDecoder(ShardSet present) {
    int[] erased = ShardSet.range(0, k + q).minus(present).stream().map(this::node).toArray();
    var isErased = ShardSet.of(erased);
    int[] inputs = ShardSet.range(0, nodeCount).minus(isErased).stream().toArray();
    var solution = new Solution(kernel, generator, inputs, erased);
    var byScore =
        IntStream.range(0, layerCount)
            .boxed()
            .collect(
                Collectors.groupingBy(
                    layer -> Arrays.stream(erased).filter(it -> companion(it, layer) == it).count(),
                    TreeMap::new,
                    Collectors.toList()));
    return stripe -> {
      for (var layers : byScore.values()) {
        for (int layer : layers) {
          stripe.decodeLayer(layer, inputs, erased, solution);
        }
        for (int layer : layers) {
          for (int node : erased) {
            stripe.couple(node, layer, isErased);
          }
        }
      }
    };
  }

  @Override
  public int subPacketization() {
    return layerCount;
  }

  @Override
  public void encode(MemorySegment[] shards) {
    encoder.accept(new Stripe(shards));
  }

  @Override
  public void decode(MemorySegment[] shards, ShardSet present, ShardSet wanted) {
    decoders.get(present, wanted).accept(new Stripe(shards));
  }

  @Override
  public List<Read> repairReads(int lost, long shardBytes) {
    return repairReads(Positions.of(lost), shardBytes);
  }

  @Override
  public List<Read> repairReads(Positions lost, long shardBytes) {
    var nodes = nodes(lost.stream());
    if (!hasCheapRepair(nodes)) {
      return List.of();
    }
    long bytes = shardBytes / layerCount;
    var reads = new ArrayList<Read>();
    for (int layer : repairLayers(nodes)) {
      for (int shard = 0; shard < k + q; shard++) {
        if (!lost.contains(shard)) {
          reads.add(new Read(shard, layer * bytes, bytes));
        }
      }
    }
    return List.copyOf(reads);
  }
}
