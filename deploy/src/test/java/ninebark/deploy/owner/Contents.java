package ninebark.deploy.owner;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import ninebark.deploy.fixture.Bodies;
import ninebark.storagenode.fixture.Waiting;

/** The objects that the store has acknowledged, and the client that writes and verifies them. */
final class Contents {

  private static final String BUCKET = "/kept";
  private static final String FILLER = BUCKET + "/filler-";
  private static final int FILLER_BYTES = 512 << 10;
  private static final int FULL = 507;
  private static final byte[] EMPTY = {};

  /**
   * Each body is a range of these bytes, because generating it would cost as much as storing it.
   */
  private static final byte[] NOISE = Bodies.of(1, 4 * FILLER_BYTES);

  private final Map<String, Integer> lengths = new LinkedHashMap<>();
  private int keyCount;

  Contents copy() {
    var copy = new Contents();
    copy.lengths.putAll(lengths);
    copy.keyCount = keyCount;
    return copy;
  }

  void createBucket(Service gateway) throws InterruptedException {
    send(gateway, "PUT", BUCKET, EMPTY, 200);
  }

  /** Uploads an object that lies in the index, and some with shards. */
  void upload(Service gateway) throws InterruptedException {
    for (int length : List.of(2_000, 20_000, 70_000, 150_000, 300_000)) {
      put(gateway, BUCKET + "/" + keyCount++, length, 200);
    }
  }

  /** Uploads so many bytes, or fewer if the store is full before that, and returns their number. */
  long fill(Service gateway, long wantedBytes) throws InterruptedException {
    long bytes = 0;
    while (bytes < wantedBytes && put(gateway, FILLER + keyCount++, FILLER_BYTES, 200, FULL)) {
      bytes += FILLER_BYTES;
    }
    return bytes;
  }

  /** Deletes the objects of {@link #fill}, except for a few that compaction must then move. */
  void makeRoom(Service gateway, int keptPercent) throws InterruptedException {
    for (var path : List.copyOf(lengths.keySet())) {
      if (path.startsWith(FILLER) && Math.floorMod(path.hashCode(), 100) >= keptPercent) {
        send(gateway, "DELETE", path, EMPTY, 204);
        lengths.remove(path);
      }
    }
  }

  void verify(Service gateway) throws InterruptedException {
    for (var object : lengths.entrySet()) {
      var path = object.getKey();
      assertThat(
              Arrays.mismatch(
                  send(gateway, "GET", path, EMPTY, 200).body(), body(path, object.getValue())))
          .as("the first wrong byte of %s", path)
          .isNegative();
    }
  }

  /** Returns true if each object is served at the first attempt. */
  boolean areReadable(Service gateway) throws InterruptedException {
    for (var path : lengths.keySet()) {
      if (gateway.send("GET", path, EMPTY).status() != 200) {
        return false;
      }
    }
    return true;
  }

  private static byte[] body(String path, int length) {
    int from = Math.floorMod(path.hashCode(), NOISE.length - length);
    return Arrays.copyOfRange(NOISE, from, from + length);
  }

  private boolean put(Service gateway, String path, int length, Integer... expected)
      throws InterruptedException {
    boolean isStored = send(gateway, "PUT", path, body(path, length), expected).status() == 200;
    if (isStored) {
      lengths.put(path, length);
    }
    return isStored;
  }

  /** Retries errors of the server, because the model does not measure how fast a store recovers. */
  private static Service.Reply send(
      Service gateway, String method, String path, byte[] body, Integer... expected)
      throws InterruptedException {
    var last = new AtomicReference<Service.Reply>();
    var _ =
        Waiting.holdsWithin(
            History.TIMEOUT,
            () -> {
              last.set(gateway.send(method, path, body));
              return last.get().status() < 500 || List.of(expected).contains(last.get().status());
            });
    assertThat(last.get().status())
        .as(() -> method + " " + path + ": " + last.get())
        .isIn(List.of(expected));
    return last.get();
  }
}
