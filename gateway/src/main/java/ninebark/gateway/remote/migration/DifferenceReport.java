package ninebark.gateway.remote.migration;

import java.io.BufferedWriter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import ninebark.gateway.client.ListedVersion;
import ninebark.gateway.http.message.PercentCoding;
import ninebark.storagenode.text.Texts;
import ninebark.storagenode.units.Amounts;

/**
 * The differences that remain between both stores. It shows the first ones and writes all to a
 * file, if there is one. Threads: safe.
 */
public final class DifferenceReport implements AutoCloseable {
  private static final int SHOWN = 20;

  /** A kind of difference. */
  public enum Kind {
    FAILED("could not be copied"),
    MISSING("missing in the new store"),
    REFUSED("older than what the new store has for the key"),
    EXTRA("only in the new store"),
    CHANGED("different in the new store");

    private final String text;

    Kind(String text) {
      this.text = text;
    }
  }

  public record Line(Kind kind, String bucket, ListedVersion version, String details) {}

  private final Map<Kind, Long> counts = new EnumMap<>(Kind.class);
  private final List<Line> first = new ArrayList<>();
  private final Optional<BufferedWriter> file;

  /**
   * @param file receives a line for each difference: kind, bucket, key, version id and details with
   *     tabs between them, the key percent-encoded
   */
  public DifferenceReport(Optional<Path> file) throws IOException {
    this.file =
        file.isPresent()
            ? Optional.of(Files.newBufferedWriter(file.get()))
            : Optional.<BufferedWriter>empty();
  }

  synchronized void add(Kind kind, String bucket, ListedVersion version, String details)
      throws IOException {
    counts.merge(kind, 1L, Long::sum);
    if (first.size() < SHOWN) {
      first.add(new Line(kind, bucket, version, details));
    }
    if (file.isPresent()) {
      file.get()
          .write(
              "%s\t%s\t%s\t%s\t%s%n"
                  .formatted(
                      Texts.lowerCase(kind.name()),
                      bucket,
                      PercentCoding.encodePath(version.key()),
                      version.id(),
                      details));
    }
  }

  public synchronized long count(Kind kind) {
    return counts.getOrDefault(kind, 0L);
  }

  public synchronized boolean isEmpty() {
    return counts.isEmpty();
  }

  /** Returns the first differences. */
  public synchronized List<Line> first() {
    return List.copyOf(first);
  }

  /** Returns a line with the count for each kind of difference. */
  public synchronized String summary() {
    var text = new StringBuilder();
    counts.forEach(
        (kind, count) -> text.append(Amounts.count(count, "version") + " " + kind.text + "\n"));
    return text.toString();
  }

  @Override
  public void close() throws IOException {
    if (file.isPresent()) {
      file.get().close();
    }
  }
}
