package ninebark.deploy.process;

import java.io.IOException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import ninebark.metadata.Command;
import ninebark.metadata.ForwardingIndex;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.Report;

/**
 * Keeps the regular reports of other sites in memory while a single server is idle, so that they
 * wake no drive. After a restart, the server shows the last saved report until the next one
 * arrives. That report is older, so it never claims that more has arrived.
 *
 * <p>Threads: safe.
 */
final class UnsavedArrivals implements ForwardingIndex {
  private final Index index;

  /** The newest report of each site for which this process has saved one, by its name. */
  private final Map<String, Report> newest = new ConcurrentHashMap<>();

  UnsavedArrivals(Index index) {
    this.index = index;
  }

  @Override
  public Index index() {
    return index;
  }

  @Override
  @SuppressWarnings("unchecked") // The reply has the type that the command declares.
  public <R extends Reply> R submit(Command<R> command) throws IOException {
    if (!(command instanceof Command.ChangeReports(var _, var changes))
        || changes.size() != 1
        || !changes.getFirst().name().startsWith(Report.ARRIVAL)) {
      return index.submit(command);
    }
    var report = changes.getFirst();
    boolean isDeletion = report.text().isEmpty();
    if (!isDeletion && activity().isIdle() && newest.replace(report.name(), report) != null) {
      return (R) new Reply.ChangeReports(true);
    }
    newest.remove(report.name());
    var reply = index.submit(command);
    if (!isDeletion) {
      newest.put(report.name(), report);
    }
    return reply;
  }

  @Override
  @SuppressWarnings("unchecked") // The result has the type that the query declares.
  public <R> R query(Query<R> query) throws IOException {
    return query instanceof Query.ListReports list && list.prefix().equals(Report.ARRIVAL)
        ? (R)
            index.query(list).stream()
                .map(saved -> newest.getOrDefault(saved.name(), saved))
                .toList()
        : index.query(query);
  }
}
