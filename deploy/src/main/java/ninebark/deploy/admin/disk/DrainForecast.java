package ninebark.deploy.admin.disk;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import ninebark.deploy.sizing.ChangePreview;
import ninebark.storagenode.units.Amounts;

/**
 * The effort of draining disks, as {@code GET /disks/forecast} returns it: the data without
 * garbage, and the time at the speed of earlier moves, or at an assumed one.
 *
 * @param preview empty if the server runs an earlier release
 */
record DrainForecast(
    List<String> disks,
    List<String> offline,
    long bytes,
    long bytesPerSecond,
    boolean measured,
    long seconds,
    Instant finished,
    Optional<ChangePreview> preview) {

  String text() {
    return preview.map(ChangePreview::text).orElse("")
        + (offline.isEmpty()
            ? ""
            : "Offline, so their data is restored from other disks: "
                + String.join(", ", offline)
                + "\n")
        + "Draining %s moves %s and takes about %s at %s/s (%s), until %s.%n"
            .formatted(
                Amounts.count(disks.size(), "disk"),
                Amounts.bytes(bytes),
                Amounts.span(Duration.ofSeconds(seconds)),
                Amounts.bytes(bytesPerSecond),
                measured ? "measured" : "assumed",
                finished);
  }
}
