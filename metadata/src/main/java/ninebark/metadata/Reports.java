package ninebark.metadata;

import java.io.IOException;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * An optimistic transaction on the {@link Report}s of the index.
 *
 * <p>{@link #update} runs a function that reads and writes reports. Its writes are then applied
 * together, but only if all that it has read is unchanged, which includes the absence of a report.
 * Otherwise the function runs again, so it must have no effect that is harmful to repeat. A
 * function that throws writes nothing.
 *
 * <p>The client of the index resends a command whose reply was lost, and then gets the original
 * reply, so no update is applied twice. If the client gives up, the update fails with an unknown
 * outcome. It may still be applied later, but only under its condition.
 *
 * <p>Threads: an instance belongs to the function that receives it.
 */
public final class Reports {

  /** Each refusal means that another writer has succeeded. */
  static final int MAX_ATTEMPTS = 100;

  /** Reads and writes reports. */
  public interface Update {
    void apply(Reports reports) throws IOException;
  }

  /** Reads and writes reports, and has a result. */
  public interface Computation<T> {
    T apply(Reports reports) throws IOException;
  }

  private final Index index;
  private final Map<String, List<Report>> readByPrefix = new HashMap<>();
  private final Map<String, Report> written = new LinkedHashMap<>();

  private Reports(Index index) {
    this.index = index;
  }

  /** Replaces a report whose new text depends on no stored text. An empty text deletes it. */
  public static void save(Index index, String name, String text) throws IOException {
    update(index, reports -> reports.put(name, text));
  }

  /** Applies an update atomically. An update that writes nothing submits no command. */
  public static void update(Index index, Update update) throws IOException {
    var _ =
        compute(
            index,
            reports -> {
              update.apply(reports);
              return true;
            });
  }

  /** Works like {@link #update}, and returns the result of the attempt that was applied. */
  public static <T> T compute(Index index, Computation<T> computation) throws IOException {
    for (int attempt = 1; ; attempt++) {
      var reports = new Reports(index);
      var result = computation.apply(reports);
      if (reports.written.isEmpty() || reports.commit()) {
        return result;
      }
      if (attempt == MAX_ATTEMPTS) {
        throw new IOException(
            "the rows %s of the index were not written, because other changes came first %d times; try again"
                .formatted(reports.written.keySet(), MAX_ATTEMPTS));
      }
    }
  }

  /** Returns the reports whose names begin with a prefix, by name, as this update leaves them. */
  public List<Report> list(String prefix) throws IOException {
    if (!readByPrefix.containsKey(prefix)) {
      readByPrefix.put(prefix, index.query(new Query.ListReports(prefix)));
    }
    var byName = new TreeMap<>(written);
    readByPrefix.get(prefix).forEach(report -> byName.putIfAbsent(report.name(), report));
    return byName.values().stream()
        .filter(report -> report.name().startsWith(prefix) && !report.text().isEmpty())
        .toList();
  }

  /** Returns the text of a report. */
  public Optional<String> get(String name) throws IOException {
    return list(name).stream()
        .filter(report -> report.name().equals(name))
        .map(Report::text)
        .findFirst();
  }

  /** Replaces a report. An empty text deletes it. */
  public void put(String name, String text) {
    written.put(name, new Report(name, text));
  }

  public void delete(String name) {
    put(name, "");
  }

  public void deleteAll(String prefix) throws IOException {
    list(prefix).forEach(report -> delete(report.name()));
  }

  private boolean commit() throws IOException {
    var changes = List.copyOf(written.values());
    var expected = new HashMap<String, String>();
    readByPrefix.forEach((prefix, reports) -> expected.put(prefix, Report.digest(reports)));
    return index.submit(new Command.ChangeReports(expected, changes)).isApplied();
  }
}
