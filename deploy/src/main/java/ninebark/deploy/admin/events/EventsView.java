package ninebark.deploy.admin.events;

import java.time.Duration;
import java.util.List;
import ninebark.deploy.setup.text.Table;
import ninebark.gateway.events.feed.ConsumerState;
import ninebark.storagenode.units.Amounts;

/** Response of the admin endpoint about notifications. */
record EventsView(List<Destination> destinations, List<Row> rows) {
  private static final int LATE_SECONDS = 10;

  EventsView {
    destinations = List.copyOf(destinations);
    rows = List.copyOf(rows);
  }

  /**
   * A declared destination.
   *
   * @param address without passwords
   * @param isRemovable true if 'bucket events add' declared it
   */
  record Destination(String arn, String address, boolean isRemovable) {}

  /** A bucket and a destination that it notifies. */
  record Row(String bucket, ConsumerState state) {
    private String text() {
      if (state.failure().isPresent()) {
        return "fails: " + state.failure().get();
      }
      return state.delaySeconds() < LATE_SECONDS
          ? "ok"
          : "late: 'ninebark status' at another gateway may say why";
    }
  }

  /**
   * Response to a command.
   *
   * @param text the reply of a destination, or what was changed
   */
  record Reply(String text) {}

  String text() {
    if (destinations.isEmpty()) {
      return "No destination is declared. See 'ninebark bucket events add --help'.\n";
    }
    var declared = new Table("destination", "address", "declared by");
    for (var each : destinations) {
      declared.row(each.arn(), each.address(), each.isRemovable() ? "command" : "configuration");
    }
    if (rows.isEmpty()) {
      return declared.text() + "\nNo bucket notifies them.\n";
    }
    var table = new Table("bucket", "destination", "waiting", "behind by", "state");
    for (var row : rows) {
      table.row(
          row.bucket(),
          row.state().consumer(),
          row.state().waiting().map(Object::toString).orElse("-"),
          Amounts.span(Duration.ofSeconds(row.state().delaySeconds())),
          row.text());
    }
    return declared.text() + "\n" + table.text();
  }
}
