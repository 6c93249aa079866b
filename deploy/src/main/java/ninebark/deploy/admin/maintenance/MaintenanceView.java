package ninebark.deploy.admin.maintenance;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import ninebark.deploy.status.Roster;

/**
 * The result of a command that has begun or ended a maintenance.
 *
 * @param subject the machines in words
 * @param arguments those that select them in a command
 * @param end the earliest end among the machines; absent if the maintenance has ended
 * @param offline those of the machines that do not serve, if the maintenance has ended
 */
record MaintenanceView(
    List<String> machines,
    String subject,
    String arguments,
    Optional<Instant> end,
    List<String> offline) {
  String text() {
    if (end.isPresent()) {
      return "The maintenance of %s lasts until %s.%nWhen everything is back and 'ninebark status' is OK, run 'ninebark node maintenance end %s'.%n"
          .formatted(subject, end.get(), arguments);
    }
    return "The maintenance of %s is over.%n".formatted(subject)
        + (offline.isEmpty()
            ? ""
            : "Still offline, which now causes an alert, and later a rebuild: %s.%n"
                .formatted(Roster.list(offline)));
  }
}
