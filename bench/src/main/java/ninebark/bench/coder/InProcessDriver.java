package ninebark.bench.coder;

import static ninebark.bench.coder.GuardPages.PAGE_BYTES;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import ninebark.erasure.ShardSet;

/** Calls a {@link Coder} in this JVM. */
final class InProcessDriver implements Driver {

  private final Coder coder;
  private final int n;
  private final Arena arena = Arena.ofShared();

  /** One array per shard, or one native segment for all. */
  private final MemorySegment[] memory;

  private Layout lastLayout = Layout.of(0, 0, 0);
  private MemorySegment[][] lastStripes = {};

  InProcessDriver(Coder coder, Shape shape, long stride) {
    this.coder = coder;
    this.n = shape.n();
    if (coder.needsArrays()) {
      memory = new MemorySegment[n];
      Arrays.setAll(memory, _ -> MemorySegment.ofArray(new byte[Math.toIntExact(stride)]));
    } else {
      memory = new MemorySegment[] {unscoped(arena.allocate(n * stride, PAGE_BYTES))};
    }
  }

  /**
   * A check of the arena with each access would slow only those coders that are written in Java.
   */
  @SuppressWarnings("restricted") // the size is that of the allocation
  private static MemorySegment unscoped(MemorySegment segment) {
    return MemorySegment.ofAddress(segment.address()).reinterpret(segment.byteSize());
  }

  @Override
  public Granularity granularity() {
    return new Granularity(coder.alignment(), coder.subPacketization());
  }

  @Override
  public String version() {
    return "";
  }

  @Override
  public MemorySegment shard(Layout layout, int stripe, int shard) {
    long offset = layout.offset() + stripe * layout.step();
    return memory.length == 1
        ? memory[0].asSlice(offset + shard * layout.stride(), layout.shardBytes())
        : memory[shard].asSlice(offset, layout.shardBytes());
  }

  @Override
  public Batch prepare(CoderCall call, Layout layout) {
    var stripes = stripes(layout);
    var decoder = decoder(call);
    int changed = call.present().stream().findFirst().orElse(0);
    return (first, count) -> {
      boolean matches = true;
      for (int i = 0; i < count; i++) {
        var shards = stripes[stripes.length == 1 ? 0 : first + i];
        switch (call.function()) {
          case ENCODE -> coder.encode(shards);
          case DECODE -> decoder.accept(shards);
          case VERIFY -> matches &= coder.verify(shards);
          case UPDATE -> coder.update(shards, changed);
        }
      }
      return matches;
    };
  }

  @Override
  public boolean runBetweenGuardPages(CoderCall call, Layout layout) {
    var pages = new ArrayList<MemorySegment>();
    // Pages of the Java heap cannot be protected.
    if (!coder.needsArrays()) {
      for (int shard = 0; shard < n; shard++) {
        pages.add(memory[0].asSlice(shard * layout.stride(), PAGE_BYTES));
        pages.add(memory[0].asSlice((shard + 1) * layout.stride() - PAGE_BYTES, PAGE_BYTES));
      }
    }
    return GuardPages.during(pages, () -> prepare(call, layout).run(0, 1));
  }

  /** The repairs of all positions share one array, which is large with a cold cache. */
  private MemorySegment[][] stripes(Layout layout) {
    if (!layout.equals(lastLayout)) {
      lastStripes = new MemorySegment[layout.stripeCount()][n];
      for (int i = 0; i < lastStripes.length; i++) {
        int stripe = i;
        Arrays.setAll(lastStripes[i], shard -> shard(layout, stripe, shard));
      }
      lastLayout = layout;
    }
    return lastStripes;
  }

  private Consumer<MemorySegment[]> decoder(CoderCall call) {
    if (coder instanceof WideCoder wide) {
      return shards -> wide.decode(shards, call.present(), call.wanted());
    }
    var present = ShardSet.of(call.present().toArray());
    var wanted = ShardSet.of(call.wanted().toArray());
    return shards -> coder.decode(shards, present, wanted);
  }

  @Override
  public List<Coder.Read> repairReads(Positions lost, long shardBytes) {
    return lost.size() == 1
        ? coder.repairReads(lost.toArray()[0], shardBytes)
        : coder.repairReads(lost, shardBytes);
  }

  @Override
  public void close() {
    arena.close();
  }
}
