package ninebark.deploy.alerts;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import ninebark.deploy.setup.config.ReceiverConfig;
import ninebark.deploy.setup.text.Table;
import ninebark.deploy.status.Finding;

/**
 * Response of the admin endpoint about alerts.
 *
 * @param incidentSince the beginning of the oldest open incident
 * @param incidents the headlines of all that are open
 * @param recent the last messages, the newest first
 */
public record AlertsView(
    List<Receiver> receivers,
    Optional<Instant> incidentSince,
    List<String> incidents,
    List<Message> recent) {
  private static final int LISTED_MESSAGES = 10;

  /** A message that was sent, without its text. */
  record Message(Instant time, Finding.Level level, String title) {
    static Message of(Alert alert) {
      return new Message(alert.time(), alert.level(), alert.title());
    }
  }

  /**
   * @param address without secrets
   * @param isRemovable false if the configuration names it
   * @param failure of the last delivery, which is being retried
   */
  record Receiver(
      String name,
      ReceiverConfig.Kind kind,
      String address,
      boolean isRemovable,
      Optional<String> failure) {}

  /** Response to a command. */
  public record Reply(String text) {}

  public String text() {
    if (receivers.isEmpty()) {
      return "Nobody receives alerts. See 'ninebark alerts add --help'.\n";
    }
    var table = new Table("receiver", "kind", "address", "declared by", "failure");
    for (var one : receivers) {
      table.row(
          one.name,
          one.kind,
          one.address,
          one.isRemovable ? "command" : "configuration",
          one.failure.orElse("-"));
    }
    return table.text()
        + (incidents.isEmpty()
            ? "\nNo incident is open."
            : "\nOpen incidents:\n  " + String.join("\n  ", incidents))
        + "\n"
        + recent.stream()
            .limit(LISTED_MESSAGES)
            .map(one -> "  " + one.time.truncatedTo(ChronoUnit.SECONDS) + "  " + one.title + "\n")
            .collect(Collectors.joining("", recent.isEmpty() ? "" : "\nLast messages:\n", ""));
  }
}
