package ninebark.gateway.access.identities;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import ninebark.erasure.checksum.Sha256;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.Reports;

/**
 * The logins to the console that one user or role has ended, as JSON in a report of the index.
 * Release 0.4.0 ignores these reports.
 *
 * <p>A report has a bounded size however often its user logs out: the oldest entries are replaced
 * by a time, up to which all logins of that user count as ended. Each logout also deletes those
 * reports of its account whose logins have all expired.
 *
 * @param allUntil all logins that began at or before this time have ended
 * @param later when each further ended login began, by the id of its temporary access key
 */
record Logouts(Instant allUntil, Map<String, Instant> later) {
  static final int MAX_ENTRIES = 100;

  private static final Logouts NONE = new Logouts(Instant.EPOCH, Map.of());

  /** The longest time of a login, and a margin for gateways whose clocks differ. */
  private static final Duration KEPT = ConsoleSessions.MAX_TIME.multipliedBy(2);

  static void add(Index index, Session session, Instant now) throws IOException {
    Reports.update(
        index,
        reports -> {
          var own = NONE;
          for (var report : reports.list(prefix(session))) {
            var logouts = decode(report.text());
            if (logouts.newest().plus(KEPT).isBefore(now)) {
              reports.delete(report.name());
            } else if (report.name().equals(name(session))) {
              own = logouts;
            }
          }
          reports.put(
              name(session),
              IamResourceFormat.encode(own.with(session.accessKeyId(), session.issued(), now)));
        });
  }

  static boolean contain(Index index, Session session) throws IOException {
    return index.query(new Query.ListReports(name(session))).stream()
        .anyMatch(report -> decode(report.text()).contain(session.accessKeyId(), session.issued()));
  }

  private boolean contain(String id, Instant began) {
    return later.containsKey(id) || !began.isAfter(allUntil);
  }

  private Logouts with(String id, Instant began, Instant now) {
    var entries = new HashMap<>(later);
    entries.values().removeIf(time -> time.plus(KEPT).isBefore(now));
    entries.put(id, began);
    if (entries.size() <= MAX_ENTRIES) {
      return new Logouts(allUntil, entries);
    }
    var until = Collections.max(List.of(allUntil, Collections.min(entries.values())));
    entries.values().removeIf(time -> !time.isAfter(until));
    return new Logouts(until, entries);
  }

  private Instant newest() {
    return later.isEmpty() ? allUntil : Collections.max(later.values());
  }

  private static Logouts decode(String text) {
    return IamResourceFormat.decode(Logouts.class, text);
  }

  private static String prefix(Session session) {
    return "logouts/" + session.account() + "/";
  }

  /** All names have the same length, so that none is the prefix of another. */
  private static String name(Session session) {
    return prefix(session) + Sha256.hex(session.holderId().getBytes(StandardCharsets.UTF_8));
  }
}
