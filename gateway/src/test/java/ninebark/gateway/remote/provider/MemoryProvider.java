package ninebark.gateway.remote.provider;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Instant;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BinaryOperator;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/** A provider in memory, whose objects a test may change. */
public final class MemoryProvider implements Provider {
  public final NavigableMap<String, byte[]> objects = new ConcurrentSkipListMap<>();
  public final Map<String, Instant> locks = new ConcurrentHashMap<>();
  public final AtomicInteger requestCount = new AtomicInteger();

  /** Changes that still get a response. The next one has its effect, but fails. */
  public final AtomicInteger changesLeft = new AtomicInteger(Integer.MAX_VALUE);

  /** Changes each streamed listing. */
  public UnaryOperator<List<Listed>> streamed = UnaryOperator.identity();

  private void respond() throws IOException {
    requestCount.incrementAndGet();
    if (changesLeft.getAndDecrement() == 0) {
      throw new IOException("killed");
    }
  }

  @Override
  public void create(String name, List<byte[]> content, Optional<Instant> lockedUntil)
      throws IOException {
    var bytes = new ByteArrayOutputStream();
    content.forEach(bytes::writeBytes);
    assertThat(objects.putIfAbsent(name, bytes.toByteArray())).as(name).isNull();
    lockedUntil.ifPresent(until -> locks.put(name, until));
    respond();
  }

  @Override
  public byte[] read(String name, long offset, int length) throws IOException {
    requestCount.incrementAndGet();
    var bytes = objects.getOrDefault(name, new byte[0]);
    if (offset >= bytes.length) {
      throw new DamagedObjectException(name, "is missing or truncated");
    }
    return Arrays.copyOfRange(bytes, (int) offset, (int) Math.min(bytes.length, offset + length));
  }

  @Override
  public List<Listed> list(String prefix) {
    requestCount.incrementAndGet();
    return objects.entrySet().stream()
        .filter(each -> each.getKey().startsWith(prefix))
        .map(each -> new Listed(each.getKey(), each.getValue().length, Optional.empty(), false))
        .toList();
  }

  @Override
  public void forEach(String prefix, Predicate<Listed> isWanted, Visitor visitor)
      throws IOException {
    for (var object : streamed.apply(list(prefix, isWanted))) {
      visitor.visit(object);
    }
  }

  @Override
  public boolean delete(Listed object) throws IOException {
    objects.remove(object.name());
    respond();
    return true;
  }

  @Override
  public void lock(Listed object, Instant until) {
    locks.merge(object.name(), until, BinaryOperator.maxBy(Comparator.naturalOrder()));
  }

  @Override
  public void close() {}
}
