package ninebark.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntPredicate;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;

/** The objects that a test has stored in one bucket. Threads: safe. */
final class StoredObjects {
  static final String BUCKET = "objects";

  private final ConcurrentSkipListMap<Integer, Integer> lengths = new ConcurrentSkipListMap<>();
  private final AtomicInteger next = new AtomicInteger();

  void put(S3Client s3, int length) {
    int number = next.getAndIncrement();
    s3.putObject(
        r -> r.bucket(BUCKET).key("key-" + number),
        RequestBody.fromBytes(Bodies.of(number, length)));
    lengths.put(number, length);
  }

  void put(S3Client s3, int count, int length) {
    for (int i = 0; i < count; i++) {
      put(s3, length);
    }
  }

  void delete(S3Client s3, IntPredicate chosen) {
    for (int number : lengths.keySet()) {
      if (chosen.test(number)) {
        s3.deleteObject(r -> r.bucket(BUCKET).key("key-" + number));
        lengths.remove(number);
      }
    }
  }

  long bytes() {
    return lengths.values().stream().mapToLong(Integer::longValue).sum();
  }

  /** Checks that the bucket has exactly these objects. */
  void check(S3Client s3) {
    lengths.forEach(
        (number, length) ->
            assertThat(
                    Arrays.equals(
                        s3.getObjectAsBytes(r -> r.bucket(BUCKET).key("key-" + number))
                            .asByteArray(),
                        Bodies.of(number, length)))
                .as("key-%d is unchanged", number)
                .isTrue());
    assertThat(s3.listObjectsV2Paginator(r -> r.bucket(BUCKET)).contents()).hasSize(lengths.size());
  }
}
