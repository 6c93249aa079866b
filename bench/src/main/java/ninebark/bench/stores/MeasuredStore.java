package ninebark.bench.stores;

import java.io.IOException;
import java.util.Map;

/**
 * One of the compared stores, which is running.
 *
 * @param name heading of its column
 * @param description its version and settings, as one sentence
 * @param keys {@code AWS_ACCESS_KEY_ID} and {@code AWS_SECRET_ACCESS_KEY}
 * @param processes names of its processes by their IDs; empty if they are unknown
 * @param needsWarmUp true if it compiles its code while it runs
 * @param stop stops the processes that the benchmark started
 */
public record MeasuredStore(
    String name,
    String description,
    String endpoint,
    Map<String, String> keys,
    Map<Long, String> processes,
    boolean needsWarmUp,
    Stop stop) {

  @FunctionalInterface
  public interface Stop {
    void run() throws IOException, InterruptedException;
  }

  public static Map<String, String> keys(String accessKey, String secretKey) {
    return Map.of("AWS_ACCESS_KEY_ID", accessKey, "AWS_SECRET_ACCESS_KEY", secretKey);
  }

  /** Leaves out the keys. */
  @Override
  public String toString() {
    return name;
  }
}
