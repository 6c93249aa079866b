import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static ninebark.erasure.gf.GaloisField.divide;
import static ninebark.erasure.gf.GaloisField.multiply;

import java.lang.foreign.MemorySegment;
import java.util.Optional;
import ninebark.bench.coder.Coder;
import ninebark.erasure.ShardSet;

/**
 * Reed-Solomon by interpolation, for {@code ninebark bench codec --jar}. Shard x is the value at x
 * of a polynomial over GF(2^8), so any k shards give all others by Lagrange's formula.
 */
public final class MyCoder implements Coder.Provider {
  @Override
  public Optional<Coder> create(int k, int l, int m) {
    return l == 0 ? Optional.of(new Interpolation(k)) : Optional.empty();
  }

  private record Interpolation(int k) implements Coder {
    @Override
    public void encode(MemorySegment[] shards) {
      decode(shards, ShardSet.range(0, k), ShardSet.range(k, shards.length));
    }

    @Override
    public void decode(MemorySegment[] shards, ShardSet present, ShardSet wanted) {
      int[] known = present.stream().limit(k).toArray();
      for (int x : wanted.stream().toArray()) {
        shards[x].fill((byte) 0);
        for (int i : known) {
          int factor = 1;
          for (int j : known) {
            factor = j == i ? factor : multiply(factor, divide(x ^ j, i ^ j));
          }
          addProduct(factor, shards[i], shards[x]);
        }
      }
    }

    private static void addProduct(int factor, MemorySegment input, MemorySegment sum) {
      var products = new byte[256];
      for (int value = 0; value < 256; value++) {
        products[value] = (byte) multiply(factor, value);
      }
      for (long at = 0; at < sum.byteSize(); at++) {
        byte product = products[input.get(JAVA_BYTE, at) & 0xff];
        sum.set(JAVA_BYTE, at, (byte) (sum.get(JAVA_BYTE, at) ^ product));
      }
    }
  }
}
