package ninebark.deploy.admin.quota;

import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import ninebark.deploy.setup.text.Table;
import ninebark.gateway.access.Rate;
import ninebark.storagenode.units.Amounts;

/** Response of the admin endpoints about rates. */
record RateView(List<Row> rates) {
  /**
   * The rate of a user, account or bucket.
   *
   * @param target such as {@code bucket photos}
   */
  record Row(String target, Optional<Long> requests, Optional<Long> bytes) {}

  RateView {
    rates = List.copyOf(rates);
  }

  /**
   * @param names returns the ARN for the unique id of a user or role
   */
  static RateView of(Map<Rate.Target, Rate> rates, UnaryOperator<String> names) {
    return new RateView(
        rates.entrySet().stream()
            .map(each ->
                new Row(
                    label(each.getKey(), names),
                    each.getValue().requests(),
                    each.getValue().bytes()))
            .sorted(Comparator.comparing(Row::target))
            .toList());
  }

  private static String label(Rate.Target target, UnaryOperator<String> names) {
    return target.scope().name().toLowerCase(Locale.ROOT)
        + " "
        + switch (target.scope()) {
          case ACCOUNT -> target.account();
          case USER -> names.apply(target.name());
          case BUCKET -> target.name();
        };
  }

  String text() {
    if (rates.isEmpty()) {
      return "No user, account or bucket has a rate.\n";
    }
    var table = new Table("rate of", "requests/s", "bytes/s");
    for (var one : rates) {
      table.row(
          one.target(),
          one.requests().map(Object::toString).orElse("-"),
          one.bytes().map(Amounts::bytes).orElse("-"));
    }
    return table.text();
  }
}
