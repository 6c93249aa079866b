package ninebark.deploy.durability;

import java.math.BigDecimal;
import java.math.MathContext;
import java.time.Duration;
import java.util.StringJoiner;

/** The settings with which the page of the lab calculates the durability of a storage class. */
final class LabAddress {
  private static final MathContext DIGITS = new MathContext(6);

  private LabAddress() {}

  /** Returns the part of the address after {@code #}. It describes complete stripes. */
  static String of(LiveClaims.Snapshot snapshot, LiveClaims.ClassClaim one) {
    var assumptions = one.longTerm().claim().assumptions();
    // The page has one time to repair: that of the scheme that decides the nines.
    var year = one.complete();
    var deciding = year.longTermLoss() > year.loss() / 2 ? one.longTerm() : one.first();
    var settings =
        new StringJoiner("&")
            .add("view=nines")
            .add("scheme=" + scheme(one.longTerm()))
            .add("first-day=" + scheme(one.first()))
            .add("index-copies=" + snapshot.indexCopies())
            .add("afr=" + number(assumptions.disks().percent()))
            .add("repair=" + time(deciding.missingTime().total()))
            .add("corruption=" + number(assumptions.latent().perShard().perYear()))
            .add("scrub=" + time(assumptions.latent().scrubInterval()))
            .add("corruption-repair=" + time(assumptions.latent().repair()))
            .add("groups=" + number(assumptions.fleet().groupCount()))
            .add("peers=" + Math.max(1, snapshot.map().domains().drives().size() - 1))
            .add("detect=" + time(snapshot.grace()))
            // The disks of one machine are lost together.
            .add("az=" + assumptions.layout().map(layout -> layout.azCount()).orElse(1));
    return settings.toString();
  }

  private static String scheme(LiveClaims.Encoding encoding) {
    var code = encoding.claim().assumptions().redundancy();
    return code.k() == 1 ? code.n() + "x" : "rs:" + code.k() + "," + (code.n() - code.k());
  }

  private static String number(double value) {
    return new BigDecimal(value).round(DIGITS).stripTrailingZeros().toPlainString();
  }

  /** Writes whole seconds, in the largest unit that divides them. */
  private static String time(Duration time) {
    long seconds = Math.max(1, time.toSeconds());
    return seconds % 86_400 == 0
        ? seconds / 86_400 + "d"
        : seconds % 3600 == 0
            ? seconds / 3600 + "h"
            : seconds % 60 == 0 ? seconds / 60 + "m" : seconds + "s";
  }
}
