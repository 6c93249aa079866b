package ninebark.metadata.pack;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Gatherers;
import ninebark.metadata.Index;
import ninebark.metadata.Ledger;
import ninebark.metadata.PackUse;
import ninebark.metadata.Query;
import ninebark.storagenode.Packs;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.Stripes;

/**
 * Moves the referenced blobs of chosen packs into new packs. Each pack is read once and in order.
 *
 * <p>The {@link Ledger} names the rows that reference a pack.
 *
 * <p>Threads: one.
 */
public final class PackRewrite {
  /** The most packs of one run. */
  public static final int MAX_PACKS = 50_000;

  /** Blobs are written when they fill this many packs for each process that writes packs. */
  private static final int BATCH_PACKS = 8;

  /** A chosen pack and its blobs. */
  private static final class Chosen {
    final Ledger.Position position;
    final Packs.Target target;
    final List<Packer.Source> blobs = new ArrayList<>();

    Chosen(PackUse pack, Packs.Target target) {
      position = Ledger.Position.of(pack.pack());
      this.target = target;
    }
  }

  private final Index index;
  private final Stripes stripes;
  private final Packs.Throttle throttle;
  private final Consumer<Packer.Source> onMoved;
  private final Map<StripeId, Chosen> chosen = new LinkedHashMap<>();
  private final Set<StripeId> mustMove = new HashSet<>();
  private final Map<Packs.Target, Packer> packers = new LinkedHashMap<>();

  public PackRewrite(
      Index index, Stripes stripes, Packs.Throttle throttle, Consumer<Packer.Source> onMoved) {
    this.index = index;
    this.stripes = stripes;
    this.throttle = throttle;
    this.onMoved = onMoved;
  }

  /** Returns true if no further pack can be chosen. */
  public boolean isFull() {
    return chosen.size() >= MAX_PACKS;
  }

  /** Chooses a pack; returns false if there are enough for one run. */
  public boolean move(PackUse pack, Packs.Target target) {
    return merge(pack, target) && mustMove.add(pack.id());
  }

  /** Chooses a pack that is rewritten only together with another pack. */
  public boolean merge(PackUse pack, Packs.Target target) {
    return !isFull() && chosen.putIfAbsent(pack.id(), new Chosen(pack, target)) == null;
  }

  /**
   * Rewrites the chosen packs.
   *
   * @param mayContinue asked before each page and each batch
   */
  public void run(BooleanSupplier mayContinue) throws IOException {
    lookUpBlobs(mayContinue);
    for (var packer : packers.values()) {
      if (mayContinue.getAsBoolean()) {
        flush(packer);
      }
    }
  }

  private void lookUpBlobs(BooleanSupplier mayContinue) throws IOException {
    for (var packs :
        List.copyOf(chosen.values()).stream()
            .gather(Gatherers.windowFixed(Query.FindReferences.BATCH_SIZE))
            .toList()) {
      if (!mayContinue.getAsBoolean()) {
        return;
      }
      var positions = packs.stream().map(pack -> pack.position).toList();
      for (var found : Query.FindReferences.forAll(index, positions)) {
        chosen
            .get(found.extent().stripe())
            .blobs
            .add(new Packer.Source(found.partition(), found.row(), found.extent()));
      }
      for (var pack : packs) {
        if (!mayContinue.getAsBoolean()) {
          return;
        }
        release(pack.position.stripe());
        pack.blobs.clear();
      }
    }
  }

  private void release(StripeId id) throws IOException {
    var pack = chosen.remove(id);
    var packer =
        packers.computeIfAbsent(
            pack.target, target -> new Packer(index, stripes, target, throttle, onMoved));
    pack.blobs.forEach(packer::add);
    if (packer.bytes()
            >= BATCH_PACKS * stripes.packs().capacity(pack.target) * stripes.packs().writerCount()
        || packer.sourceCount() >= Packer.MAX_SOURCES / packers.size()) {
      flush(packer);
    }
  }

  private void flush(Packer packer) throws IOException {
    packer.flush(blob -> mustMove.contains(blob.stripe()));
  }
}
