package ninebark.deploy.status;

import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import ninebark.deploy.setup.text.Table;
import ninebark.storagenode.units.Amounts;

/**
 * The space of the file systems that hold shards, with the sums of the columns of {@code df}.
 *
 * @param keptFreeBytes the available bytes that uploads may not use
 * @param parts they add up to the used bytes
 * @param deletedUntil when the grace time of the newest deleted data ends
 * @param notes sentences on what the figures leave out or estimate
 */
record SpaceView(
    long sizeBytes,
    long usedBytes,
    long availableBytes,
    long keptFreeBytes,
    List<Part> parts,
    Optional<Instant> deletedUntil,
    List<String> notes) {
  /**
   * @param name identifies the part for scripts too
   */
  record Part(String name, long bytes, String note) {}

  /** Returns one line with the objects and the two largest other parts. */
  String summary() {
    var largest =
        parts.stream().skip(1).sorted(Comparator.comparingLong(Part::bytes).reversed()).limit(2);
    return Stream.concat(parts.stream().limit(1), largest)
        .map(part -> part.name + " " + Amounts.bytes(part.bytes))
        .collect(Collectors.joining(", ", Amounts.bytes(usedBytes) + ", including ", ""));
  }

  /** Returns a table that leaves out the empty parts. */
  String text() {
    var table = new Table("space on the drives", "size", "note");
    for (var part : parts) {
      if (part.bytes != 0 || part.equals(parts.getFirst())) {
        table.row(
            "  " + part.name,
            (part.bytes < 0 ? "-" : "") + Amounts.bytes(Math.abs(part.bytes)),
            part.note);
      }
    }
    table.row(
        "used", Amounts.bytes(usedBytes), "of " + Amounts.bytes(sizeBytes) + ", as 'df' shows it");
    table.row(
        "available",
        Amounts.bytes(availableBytes),
        "uploads leave " + Amounts.bytes(keptFreeBytes) + " of it free");
    long withheld = sizeBytes - usedBytes - availableBytes;
    if (withheld > 0) {
      table.row("withheld", Amounts.bytes(withheld), "by the file systems");
    }
    return table.text() + notes.stream().map(note -> note + "\n").collect(Collectors.joining());
  }
}
