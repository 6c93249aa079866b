package ninebark.scrubber.scrub;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.Report;
import ninebark.metadata.Reports;
import ninebark.scrubber.journal.ScrubProgress;
import ninebark.storagenode.record.RecordCodec;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The state of scrubbing in the index of a cluster. The background leader saves the progress of all
 * disks there, so that the next leader continues their passes and every gateway computes the same
 * age of the oldest unverified data. Any gateway saves the operator's commands there.
 *
 * <p>The rows are {@link Report}s in Base64, encoded by {@link RecordCodec}: {@code
 * scrub/progress/NODE} with the {@link ScrubProgress} of each disk of a node, and {@code
 * scrub/commands}. A former leader may still overwrite a row. That only repeats work, because any
 * progress was true when it was made.
 *
 * <p>Threads: one at a time.
 */
public final class SharedScrubState {
  private static final Logger LOG = LoggerFactory.getLogger(SharedScrubState.class);

  private static final String PROGRESS = "scrub/progress/";
  private static final String COMMANDS = "scrub/commands";

  private static final RecordCodec<NodeProgress> PROGRESS_CODEC =
      RecordCodec.of(NodeProgress.class);
  private static final RecordCodec<Commands> COMMANDS_CODEC = RecordCodec.of(Commands.class);

  private record NodeProgress(List<ScrubProgress> disks) {}

  /**
   * @param requested the last time at which an operator has requested a pass
   */
  record Commands(Optional<Instant> requested, Optional<Instant> pausedUntil) {
    static final Commands NONE = new Commands(Optional.empty(), Optional.empty());
  }

  private final Index index;

  /** The rows of progress as this process has last read or written them. */
  private final Map<String, String> rows = new HashMap<>();

  public SharedScrubState(Index index) {
    this.index = index;
  }

  List<ScrubProgress> readProgress() throws IOException {
    var reports = index.query(new Query.ListReports(PROGRESS));
    rows.clear();
    List<ScrubProgress> all = new ArrayList<>();
    for (var report : reports) {
      rows.put(report.name(), report.text());
      decode(PROGRESS_CODEC, report).ifPresent(node -> all.addAll(node.disks));
    }
    return all;
  }

  /** Writes the rows that have changed, and deletes those of nodes that have left. */
  void saveProgress(Map<String, List<ScrubProgress>> byNode) throws IOException {
    Map<String, String> wanted = new TreeMap<>();
    rows.keySet().forEach(name -> wanted.put(name, ""));
    byNode.forEach(
        (node, disks) ->
            wanted.put(PROGRESS + node, encode(PROGRESS_CODEC, new NodeProgress(disks))));
    for (var row : wanted.entrySet()) {
      if (!row.getValue().equals(rows.get(row.getKey()))) {
        Reports.save(index, row.getKey(), row.getValue());
        rows.put(row.getKey(), row.getValue());
      }
    }
  }

  Commands readCommands() throws IOException {
    return commandsOf(index.query(new Query.ListReports(COMMANDS)));
  }

  private static Commands commandsOf(List<Report> reports) {
    return reports.stream()
        .findFirst()
        .flatMap(report -> decode(COMMANDS_CODEC, report))
        .orElse(Commands.NONE);
  }

  /** Saves a pause or its end, and a request if there is one. Returns the stored commands. */
  Commands saveCommands(Optional<Instant> requested, Optional<Instant> pausedUntil)
      throws IOException {
    return Reports.compute(
        index,
        reports -> {
          var next =
              new Commands(
                  requested.or(commandsOf(reports.list(COMMANDS))::requested), pausedUntil);
          reports.put(COMMANDS, encode(COMMANDS_CODEC, next));
          return next;
        });
  }

  private static <T> String encode(RecordCodec<T> codec, T value) {
    return Base64.getEncoder().encodeToString(codec.encode(value));
  }

  private static <T> Optional<T> decode(RecordCodec<T> codec, Report report) {
    try {
      return Optional.of(codec.decode(Base64.getDecoder().decode(report.text())));
    } catch (IOException | IllegalArgumentException unreadable) {
      // Scrubbing must not stop for this; some shards are only read again.
      LOG.warn(
          "the row {} of the index cannot be decoded and is ignored", report.name(), unreadable);
      return Optional.empty();
    }
  }
}
