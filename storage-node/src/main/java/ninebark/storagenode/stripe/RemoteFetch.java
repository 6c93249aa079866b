package ninebark.storagenode.stripe;

import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import ninebark.storagenode.Extent;
import ninebark.storagenode.ReadAhead;
import ninebark.storagenode.RemotePacks;
import ninebark.storagenode.stripe.RangeFetch.Range;

/**
 * Reads ranges of remote extents. Providers charge and delay each request, so the first piece of a
 * download fetches all that it needs of its extent. Threads: safe.
 */
final class RemoteFetch {
  /** Bytes that were read ahead for a slow client give way to others after this time. */
  private static final Duration WINDOW_TIME = Duration.ofSeconds(10);

  /** The next read-ahead evicts bytes that were idle for so long, although there is room. */
  private static final Duration IDLE_TIME = Duration.ofMinutes(1);

  private final long maxBytes;
  private final LongSupplier nanos;

  /** Guarded by this object, like the next field. */
  private final Map<Extent, Window> windows = new HashMap<>();

  private long reservedBytes;

  final RemotePacks packs;

  /** Bytes that were read ahead. */
  private record Window(
      int from, ByteBuffer bytes, int unreadBytes, long fetchNanos, long readNanos) {
    Window afterRead(Range range, long nowNanos) {
      return new Window(from, bytes, unreadBytes - range.length(), fetchNanos, nowNanos);
    }

    boolean contains(Range range) {
      return range.from() >= from && range.from() + range.length() <= from + bytes.limit();
    }
  }

  /**
   * @param maxBytes heap for bytes that were read ahead; without room, each piece is a request
   * @param nanos a monotonic clock
   */
  RemoteFetch(RemotePacks packs, long maxBytes, LongSupplier nanos) {
    this.packs = packs;
    this.maxBytes = maxBytes;
    this.nanos = nanos;
  }

  /** Copies the ranges into memory, one after the other. */
  void fetch(Extent extent, List<Range> ranges, ReadCheck check, MemorySegment into)
      throws IOException {
    var out = into.asByteBuffer();
    switch (check) {
      case ReadCheck.ByDisks() -> {
        forget(extent);
        var stored = packs.readVerified(extent);
        ranges.forEach(range -> out.put(stored, range.from(), range.length()));
      }
      case ReadCheck.ByCaller(var ahead) -> {
        for (var range : ranges) {
          out.put(read(extent, range, ahead.within(extent.offset(), extent.storedLength())));
        }
      }
    }
  }

  private ByteBuffer read(Extent extent, Range range, ReadAhead ahead) throws IOException {
    var held = take(extent, range);
    if (held.isPresent()) {
      return held.get();
    }
    int length = ahead.to() - ahead.from();
    boolean isWithin = range.from() >= ahead.from() && range.from() + range.length() <= ahead.to();
    if (!isWithin || length == range.length() || !reserve(length)) {
      return ByteBuffer.wrap(packs.read(extent, range.from(), range.length()));
    }
    try {
      var bytes = ByteBuffer.wrap(packs.read(extent, ahead.from(), length));
      // The end of a compressed stripe is read first, and then again.
      int unread = range.from() == ahead.from() ? length - range.length() : extent.plainLength();
      long now = nanos.getAsLong();
      keep(extent, new Window(ahead.from(), bytes, unread, now, now));
      return bytes.slice(range.from() - ahead.from(), range.length());
    } finally {
      release(length);
    }
  }

  private synchronized Optional<ByteBuffer> take(Extent extent, Range range) {
    var window = windows.get(extent);
    if (window == null || !window.contains(range)) {
      return Optional.empty();
    }
    windows.put(extent, window.afterRead(range, nanos.getAsLong()));
    if (window.unreadBytes <= range.length()
        && range.from() + range.length()
            >= Math.min(extent.plainLength(), window.from + window.bytes.limit())) {
      forget(extent);
    }
    return Optional.of(window.bytes.slice(range.from() - window.from, range.length()));
  }

  private synchronized boolean reserve(int bytes) {
    long now = nanos.getAsLong();
    evict(window -> now - window.readNanos >= IDLE_TIME.toNanos());
    if (reservedBytes + bytes > maxBytes) {
      evict(window -> now - window.fetchNanos >= WINDOW_TIME.toNanos());
    }
    boolean hasRoom = reservedBytes + bytes <= maxBytes;
    reservedBytes += hasRoom ? bytes : 0;
    return hasRoom;
  }

  private synchronized void evict(Predicate<Window> isExpired) {
    windows.keySet().stream()
        .filter(extent -> isExpired.test(windows.get(extent)))
        .toList()
        .forEach(this::forget);
  }

  private synchronized void release(int bytes) {
    reservedBytes -= bytes;
  }

  private synchronized void keep(Extent extent, Window window) {
    forget(extent);
    windows.put(extent, window);
    reservedBytes += window.bytes.limit();
  }

  private synchronized void forget(Extent extent) {
    Optional.ofNullable(windows.remove(extent)).ifPresent(window -> release(window.bytes.limit()));
  }
}
