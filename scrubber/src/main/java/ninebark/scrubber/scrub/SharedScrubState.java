package ninebark.scrubber.scrub;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Gatherers;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.Report;
import ninebark.metadata.Reports;
import ninebark.scrubber.state.ReportFormat;
import ninebark.scrubber.state.ScrubProgress;
import ninebark.storagenode.record.RecordCodec;

/**
 * The state of scrubbing in the index. The background leader saves the progress of all disks there,
 * so that it or the next leader continues their passes and every gateway computes the same age of
 * the oldest unverified data. Any gateway saves the operator's commands there.
 *
 * <p>The rows are {@link Report}s in the {@link ReportFormat}: {@code scrub/progress/NODE} with the
 * {@link ScrubProgress} of each disk of a node, and {@code scrub/commands}. A former leader may
 * still overwrite a row. That only repeats work, because any progress was true when it was made.
 *
 * <p>Threads: one at a time.
 */
public final class SharedScrubState {
  /** The most rows of progress in one command of the index. */
  private static final int ROWS_AT_ONCE = 16;

  private static final String PROGRESS = Report.SCRUB + "progress/";
  private static final String COMMANDS = Report.SCRUB + "commands";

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
      ReportFormat.decode(PROGRESS_CODEC, report.text()).ifPresent(node -> all.addAll(node.disks));
    }
    return all;
  }

  /** Writes the rows that have changed, and deletes those of nodes that have left. */
  void saveProgress(Map<String, List<ScrubProgress>> byNode) throws IOException {
    Map<String, String> wanted = new TreeMap<>();
    rows.keySet().forEach(name -> wanted.put(name, ""));
    byNode.forEach((node, disks) ->
        wanted.put(PROGRESS + node, ReportFormat.encode(PROGRESS_CODEC, new NodeProgress(disks))));
    wanted.entrySet().removeAll(rows.entrySet());
    for (var names :
        wanted.keySet().stream().gather(Gatherers.windowFixed(ROWS_AT_ONCE)).toList()) {
      Reports.update(index, reports -> names.forEach(name -> reports.put(name, wanted.get(name))));
      names.forEach(name -> rows.put(name, wanted.get(name)));
    }
  }

  /**
   * Saves the progress of a single server of release 0.3.0, whose index has none. The next save
   * divides it by nodes.
   */
  public void importProgress(List<ScrubProgress> disks) throws IOException {
    if (readProgress().isEmpty()) {
      saveProgress(Map.of("imported", disks));
    }
  }

  Commands readCommands() throws IOException {
    return commandsOf(index.query(new Query.ListReports(COMMANDS)));
  }

  private static Commands commandsOf(List<Report> reports) {
    return reports.stream()
        .findFirst()
        .flatMap(report -> ReportFormat.decode(COMMANDS_CODEC, report.text()))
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
          reports.put(COMMANDS, ReportFormat.encode(COMMANDS_CODEC, next));
          return next;
        });
  }
}
