package ninebark.storagenode.shard;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.ObjIntConsumer;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.file.IoError;

/** An index in memory. A crash restores a random state since the last flush. */
final class SimulatedIndex implements ShardIndex {
  private final TreeMap<ShardKey, ShardLocation> shards = new TreeMap<>();
  private final Map<Integer, ContainerStats> containers = new TreeMap<>();
  volatile boolean isMarkedDamaged;

  /** Makes the index report damage. */
  volatile boolean isDamaged;

  /** Runs when the rows of a listing have been read. */
  volatile Runnable afterListing = () -> {};

  private LogPosition indexedUpTo = LogPosition.START;
  private final List<Change> sinceFlush = new ArrayList<>();
  private Optional<SimulatedIndex> flushed = Optional.empty();

  /** Returns the index as found after a crash. */
  synchronized SimulatedIndex crash(Random random) {
    var after = flushed.map(SimulatedIndex::copy).orElseGet(SimulatedIndex::new);
    int kept = random.nextInt(sinceFlush.size() + 1);
    sinceFlush.subList(0, kept).forEach(after::applyNow);
    after.flush();
    return after;
  }

  private SimulatedIndex copy() {
    var copy = new SimulatedIndex();
    copy.shards.putAll(shards);
    copy.containers.putAll(containers);
    copy.indexedUpTo = indexedUpTo;
    return copy;
  }

  @Override
  public synchronized LogPosition indexedUpTo() {
    return indexedUpTo;
  }

  @Override
  public synchronized Optional<ContainerStats> container(int number) {
    return Optional.ofNullable(containers.get(number));
  }

  @Override
  public synchronized void forEachContainer(ObjIntConsumer<ContainerStats> visitor) {
    containers.forEach((number, row) -> visitor.accept(row, number));
  }

  @Override
  public synchronized Optional<ShardLocation> find(ShardKey key) {
    return Optional.ofNullable(shards.get(key));
  }

  @Override
  public Optional<ShardLocation> findCached(ShardKey key) {
    return find(key);
  }

  @Override
  public List<ShardLocation.Entry> list(Optional<ShardKey> after, int limit) {
    var page = rows(after, limit);
    afterListing.run();
    return page;
  }

  private synchronized List<ShardLocation.Entry> rows(Optional<ShardKey> after, int limit) {
    var tail = after.map(key -> shards.tailMap(key, false)).orElse(shards);
    return tail.entrySet().stream()
        .limit(limit)
        .map(entry -> new ShardLocation.Entry(entry.getKey(), entry.getValue()))
        .toList();
  }

  @Override
  public synchronized void apply(Change change) throws IOException {
    var kept =
        new Change(
            new HashMap<>(change.shards()),
            new HashMap<>(change.containers()),
            change.indexedUpTo());
    applyNow(kept);
    sinceFlush.add(kept);
  }

  private void applyNow(Change change) {
    change
        .shards()
        .forEach((key, location) ->
            location.ifPresentOrElse(place -> shards.put(key, place), () -> shards.remove(key)));
    change
        .containers()
        .forEach((number, stats) ->
            stats.ifPresentOrElse(
                figures -> containers.put(number, figures), () -> containers.remove(number)));
    change.indexedUpTo().ifPresent(position -> indexedUpTo = position);
  }

  @Override
  public synchronized void flush() {
    if (flushed.isPresent()) {
      sinceFlush.forEach(flushed.get()::applyNow);
    } else {
      flushed = Optional.of(copy());
    }
    sinceFlush.clear();
  }

  @Override
  public Optional<IOException> findDamage(IoError.Probe probe) {
    return isDamaged ? Optional.of(new IOException("wrong checksum")) : Optional.empty();
  }

  @Override
  public boolean isSuspect() {
    return isDamaged;
  }

  @Override
  public void markDamaged() {
    isMarkedDamaged = true;
  }

  @Override
  public void beginFlush() {
    // Nothing to do: a crash chooses the durable state at random anyway.
  }

  @Override
  public void close() {}
}
