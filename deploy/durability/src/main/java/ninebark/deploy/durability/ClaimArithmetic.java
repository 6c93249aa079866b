package ninebark.deploy.durability;

import ninebark.deploy.setup.text.Table;
import ninebark.erasure.durability.Figures;
import ninebark.erasure.durability.FirstYear;
import ninebark.storagenode.planner.MissingTime;

/** Writes the steps from the data on a drive to the nines of a storage class. */
final class ClaimArithmetic {
  private ClaimArithmetic() {}

  static String of(LiveClaims.Snapshot snapshot, LiveClaims.ClassClaim claim) {
    var time = claim.longTerm().missingTime();
    var year = claim.complete();
    var early = year.timeInUploadCode();
    var table =
        new Table(
            "part of the first year", "detection + new drive + rebuild", "probability of loss");
    table.row(
        (early.toDays() < 2 ? "first day, " : "first " + early.toDays() + " days, ")
            + claim.first().kind().scheme(),
        sum(claim.first().missingTime()),
        Figures.scientific(new FirstYear(year.uploadLoss(), 0, 0, early).loss()));
    table.row(
        "other days, " + claim.longTerm().kind().scheme(),
        sum(time),
        Figures.scientific(new FirstYear(0, year.longTermLoss(), 0, early).loss()));
    if (snapshot.indexCopies() > 0) {
      table.row("index", "", Figures.scientific(claim.indexLossPerYear()));
    }
    if (claim.keyLossPerYear() > 0) {
      table.row("root key, without a backup", "", Figures.scientific(claim.keyLossPerYear()));
    }
    table.row("sum", "", Figures.scientific(year.loss()) + " = " + year.nines() + " nines");
    return "a failed drive takes about %s to rebuild: %s at %s/s (%s).%n%s"
        .formatted(
            Figures.duration(time.rebuild()),
            Figures.bytes((double) time.bytes()),
            Figures.bytes(time.bytesPerSecond()),
            origin(snapshot.rebuilds().holding(claim.longTerm().kind())),
            table.text().indent(2));
  }

  /** Returns where the rate of a rebuild comes from. */
  private static String origin(Rebuilds rebuilds) {
    if (rebuilds.isMeasured()) {
      return "measured";
    }
    var shardBytes = rebuilds.shortShardBytes();
    return shardBytes.isPresent()
        ? "assumed for shards of %s on average".formatted(Figures.bytes(shardBytes.getAsDouble()))
        : "assumed";
  }

  private static String sum(MissingTime time) {
    return "%s + %s + %s = %s"
        .formatted(
            Figures.duration(time.detection()),
            time.replacement().isZero() ? "none" : Figures.duration(time.replacement()),
            Figures.duration(time.rebuild()),
            Figures.duration(time.total()));
  }
}
