package ninebark.bench.coder;

import java.lang.foreign.MemorySegment;
import java.util.Arrays;
import ninebark.erasure.Codec;
import ninebark.erasure.ShardSet;

/** A Reed-Solomon codec exactly as the store uses it, with its checks of arguments. */
record StoreCoder(Codec codec) implements Coder {
  @Override
  public void encode(MemorySegment[] shards) {
    codec.encode(shards, shards[0].byteSize());
  }

  @Override
  public void decode(MemorySegment[] shards, ShardSet present, ShardSet wanted) {
    codec.reconstruct(shards, present, wanted, shards[0].byteSize());
  }

  @Override
  public boolean verify(MemorySegment[] shards) {
    return codec.verify(shards, shards[0].byteSize());
  }

  @Override
  public void update(MemorySegment[] shards, int changed) {
    var parity = Arrays.copyOfRange(shards, codec.scheme().k(), shards.length);
    codec.updateParity(changed, shards[changed], parity, shards[0].byteSize());
  }
}
