package ninebark.deploy.admin.backup;

import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.stream.Collectors;
import ninebark.lifecycle.backup.Backup;
import ninebark.storagenode.units.Amounts;

/** The restore points of each day, as {@code GET /backup/list} returns them. */
public record MomentsView(List<Backup.Day> days) {
  public String text() {
    return days.isEmpty()
        ? "The provider lists no restore point.\n"
        : days.stream()
            .map(day ->
                "%s to %s  %s\n"
                    .formatted(
                        day.first().truncatedTo(ChronoUnit.SECONDS),
                        day.last().truncatedTo(ChronoUnit.SECONDS),
                        Amounts.count(day.momentCount(), "restore point")))
            .collect(Collectors.joining());
  }
}
