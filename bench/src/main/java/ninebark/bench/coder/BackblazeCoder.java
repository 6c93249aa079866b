package ninebark.bench.coder;

import com.backblaze.erasure.ReedSolomon;
import java.lang.foreign.MemorySegment;
import ninebark.erasure.ShardSet;

/** Backblaze's JavaReedSolomon with its default loop. It codes in place, without copies. */
final class BackblazeCoder implements Coder {
  private final ReedSolomon code;
  private final int k;
  private final byte[][] arrays;
  private final boolean[] isPresent;
  private byte[] scratch = new byte[0];

  BackblazeCoder(Shape shape) {
    code = ReedSolomon.create(shape.k(), shape.m());
    k = shape.k();
    arrays = new byte[shape.n()][];
    isPresent = new boolean[shape.n()];
  }

  @Override
  public boolean needsArrays() {
    return true;
  }

  @Override
  public void encode(MemorySegment[] shards) {
    code.encodeParity(arraysOf(shards), offset(shards), length(shards));
  }

  @Override
  public void decode(MemorySegment[] shards, ShardSet present, ShardSet wanted) {
    // It reads the first k present shards and computes all missing ones. So unwanted shards after
    // these k count as present, or a repair of one shard would cost as much as one of m.
    int found = 0;
    for (int i = 0; i < shards.length; i++) {
      isPresent[i] = found >= k ? !wanted.contains(i) : present.contains(i);
      found += isPresent[i] ? 1 : 0;
    }
    code.decodeMissing(arraysOf(shards), isPresent, offset(shards), length(shards));
  }

  @Override
  public boolean verify(MemorySegment[] shards) {
    arraysOf(shards);
    if (scratch.length < arrays[0].length) {
      scratch = new byte[arrays[0].length];
    }
    return code.isParityCorrect(arrays, offset(shards), length(shards), scratch);
  }

  private byte[][] arraysOf(MemorySegment[] shards) {
    for (int i = 0; i < shards.length; i++) {
      arrays[i] = (byte[]) shards[i].heapBase().orElseThrow();
    }
    return arrays;
  }

  private static int offset(MemorySegment[] shards) {
    return (int) shards[0].address();
  }

  private static int length(MemorySegment[] shards) {
    return (int) shards[0].byteSize();
  }
}
