package ninebark.lifecycle.backup;

import java.io.IOException;
import java.time.Instant;
import java.util.Optional;
import java.util.function.BinaryOperator;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import ninebark.lifecycle.archive.PackSizes;
import ninebark.storagenode.StripeId;

/**
 * A small value for each of an archive's packs or manifests. It encodes keys and values for a
 * {@link PackSizes}, so that only its first entries are in the heap. Threads: one.
 */
final class ObjectTable<V> implements AutoCloseable {
  private final PackSizes entries = new PackSizes();
  private final ToLongFunction<V> encode;
  private final LongFunction<V> decode;

  /** Identifies an object by its time, and by a number among the objects of that time. */
  record ObjectId(long millis, long number) {
    static ObjectId ofPack(StripeId pack) {
      return new ObjectId(pack.createdMillis(), pack.serial());
    }

    static ObjectId ofManifest(Instant time) {
      return new ObjectId(time.toEpochMilli(), 0);
    }

    static ObjectId ofManifestCopy(Instant time, String name) {
      return new ObjectId(time.toEpochMilli(), name.hashCode());
    }

    StripeId asPack() {
      return new StripeId(millis, number);
    }
  }

  ObjectTable(ToLongFunction<V> encode, LongFunction<V> decode) {
    this.encode = encode;
    this.decode = decode;
  }

  /** Returns a table of times, which it rounds down to whole seconds, as a provider does. */
  static ObjectTable<Instant> ofTimes() {
    return new ObjectTable<>(Instant::getEpochSecond, Instant::ofEpochSecond);
  }

  Optional<V> find(ObjectId key) {
    var found = entries.find(key.asPack());
    return found.isPresent() ? Optional.of(decode.apply(found.getAsLong())) : Optional.empty();
  }

  void put(ObjectId key, V value) {
    entries.put(key.asPack(), encode.applyAsLong(value));
  }

  void merge(ObjectId key, V value, BinaryOperator<V> combine) {
    put(key, find(key).map(old -> combine.apply(old, value)).orElse(value));
  }

  void remove(ObjectId key) {
    entries.remove(key.asPack());
  }

  /** Returns the keys in their order. The caller may remove keys meanwhile. */
  Stream<ObjectId> keys() {
    return entries.stream().map(ObjectId::ofPack);
  }

  int count() {
    return entries.count();
  }

  long count(Predicate<V> isWanted) {
    return keys().map(key -> find(key).orElseThrow()).filter(isWanted).count();
  }

  @Override
  public void close() throws IOException {
    entries.close();
  }
}
