package ninebark.deploy.admin.recover;

import java.time.temporal.ChronoUnit;
import java.util.List;
import ninebark.gateway.s3.backend.Limits;
import ninebark.metadata.Query;
import ninebark.metadata.recovery.RecoveryResult;
import ninebark.storagenode.units.Amounts;

/**
 * The result of {@code ninebark recover index}, as JSON and as text. After a dry run, the index is
 * not recovered.
 */
public record RecoverView(boolean recovered, RecoveryResult result) {

  /**
   * Returns the output of {@code recover index}.
   *
   * @param list true to name each object, false to count them
   */
  public String text(boolean list) {
    return findings(list, "are LOST")
        + """
        Recovered versions have new version ids. If the store has a backup or remote tiers, 'ninebark recover store'
        takes the original ids and most lost changes from there. The store deletes and sends nothing, and data that
        was not recovered stays on the disks, until you run 'ninebark recover resume'.
        """;
  }

  /** Returns the output for {@code recover store}, which goes on with the backup and the tiers. */
  public String textOfFirstStep() {
    return findings(false, "are LOST, unless a backup or a tier has them")
        + """
        Recovered versions have new version ids. If the store has a backup or remote tiers, they are read next,
        and bring back the original ids and most of these changes.
        """;
  }

  private String findings(boolean list, String fateOfChanges) {
    var snapshotTime = result.snapshotTakenAt().truncatedTo(ChronoUnit.SECONDS);
    var text =
        new StringBuilder(
            "%s from its snapshot of %s (%s), and from the recovery records of %s.%n"
                .formatted(
                    recovered
                        ? "The index is recovered"
                        : "Dry run, nothing was changed: the index can be recovered",
                    snapshotTime,
                    Amounts.bytes(result.snapshotBytes()),
                    Amounts.count(result.shardCount(), "shard")));
    result
        .skippedSnapshots()
        .forEach(reason -> text.append("A NEWER SNAPSHOT COULD NOT BE USED: " + reason + "\n"));
    if (result.unreadableHeaderCount() > 0) {
      text.append(
          "%s unreadable; the other shards of their stripes were used%n"
              .formatted(
                  Amounts.count(
                      result.unreadableHeaderCount(), "shard header is", "shard headers are")));
    }
    if (result.unreadableStripeCount() > 0) {
      text.append(
          "%s of the snapshot CANNOT BE READ: their objects were deleted later, or are lost. 'ninebark disk scrub status' will list the lost objects.%n"
              .formatted(Amounts.count(result.unreadableStripeCount(), "stripe")));
    }
    append(
        text,
        "written after the snapshot and recovered",
        result.restored(),
        result.totals().restored(),
        list);
    append(
        text,
        "written after the snapshot and REFUSED by the index",
        result.refused(),
        result.totals().refused(),
        true);
    append(
        text,
        "incomplete or too old, and not recovered",
        result.incomplete(),
        result.totals().incomplete(),
        list);
    append(
        text,
        "recreated WITHOUT policy, lifecycle rules and other settings, because they are newer than"
            + " the snapshot",
        "bucket",
        result.recreatedBuckets());
    append(
        text,
        "open; if they were completed after the snapshot, complete them again",
        "upload",
        result.openUploads());
    if (result.partitionCount() > 1) {
      text.append(
          """

          The index had %d partitions, and the time above is that of their oldest snapshot. An object that was
          renamed to another partition since has its old name, or both, unless that name was written again.
          An object that was copied and then deleted since may be MISSING under both names, if it has up to
          16 KiB or was copied in parts. Such parts are in an open upload: complete it, do not abort it.
          """
              .formatted(result.partitionCount()));
    }
    return text.append(
            """

            Changes after %s that only the index contained %s:
              objects of up to %s: new ones are missing, and CHANGED ONES HAVE THEIR FORMER CONTENT,
                without a mark, because only the index had the new one
              deletions: deleted objects are back if their data still exists
              copies and renames without new data, and changes of tags, locks and settings
            """
                .formatted(snapshotTime, fateOfChanges, Amounts.bytes(Limits.INLINE_BYTES)))
        .toString();
  }

  private static void append(
      StringBuilder text,
      String state,
      List<RecoveryResult.Item> items,
      Query.Count total,
      boolean list) {
    text.append(
        Amounts.count(total.objects(), "object")
            + " "
            + state
            + ", "
            + Amounts.bytes(total.bytes())
            + "\n");
    if (list) {
      items.forEach(item ->
          text.append(
              "  s3://%s/%s  %s  %s%n"
                  .formatted(
                      item.bucket(), item.key(), Amounts.bytes(item.bytes()), item.description())));
      if (total.objects() > items.size()) {
        text.append("  and " + (total.objects() - items.size()) + " more\n");
      }
    }
  }

  private static void append(StringBuilder text, String state, String what, List<String> names) {
    if (!names.isEmpty()) {
      text.append(Amounts.count(names.size(), what + " is", what + "s are") + " " + state + ":\n");
      names.forEach(name -> text.append("  " + name + "\n"));
    }
  }
}
