package ninebark.bench.coder;

import java.lang.foreign.MemorySegment;
import ninebark.erasure.ShardSet;

/** Replication. With two copies, its encoding is one memory copy. */
final class CopyCoder implements Coder {
  @Override
  public void encode(MemorySegment[] shards) {
    for (int i = 1; i < shards.length; i++) {
      shards[i].copyFrom(shards[0]);
    }
  }

  @Override
  public void decode(MemorySegment[] shards, ShardSet present, ShardSet wanted) {
    int source = 0;
    while (!present.contains(source)) {
      source++;
    }
    for (int i = 0; i < shards.length; i++) {
      if (wanted.contains(i)) {
        shards[i].copyFrom(shards[source]);
      }
    }
  }

  @Override
  public boolean verify(MemorySegment[] shards) {
    for (int i = 1; i < shards.length; i++) {
      if (shards[i].mismatch(shards[0]) >= 0) {
        return false;
      }
    }
    return true;
  }
}
