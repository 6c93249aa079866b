package ninebark.bench.stores;

import java.util.List;

/**
 * One load that all stores get.
 *
 * @param name short name for {@code --only}
 * @param keys number of objects that are read; 0 for a load of uploads
 */
record StoreLoad(String name, String size, int clients, int keys) {
  static final List<StoreLoad> ALL =
      List.of(
          new StoreLoad("put-4k", "4KiB", 64, 0),
          new StoreLoad("get-4k", "4KiB", 64, 1000),
          new StoreLoad("put-4k-alone", "4KiB", 1, 0),
          new StoreLoad("get-4k-alone", "4KiB", 1, 200),
          new StoreLoad("put-1m", "1MiB", 16, 0),
          new StoreLoad("get-1m", "1MiB", 16, 200),
          new StoreLoad("put-16m", "16MiB", 4, 0),
          new StoreLoad("get-16m", "16MiB", 4, 16));

  boolean reads() {
    return keys > 0;
  }

  /** Returns true if the rate is better given in bytes than in requests. */
  boolean isLarge() {
    return size.endsWith("MiB");
  }

  List<String> arguments() {
    return List.of(
        reads() ? "get" : "put", "--size=" + size, "--concurrency=" + clients, "--keys=" + keys);
  }

  String title() {
    return "%s %s, %s"
        .formatted(
            reads() ? "GET" : "PUT",
            size.replaceFirst("\\d+", "$0 "),
            clients == 1 ? "one client" : clients + " clients");
  }
}
