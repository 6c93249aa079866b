package ninebark.deploy.admin.lifecycle;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import ninebark.deploy.setup.text.Table;
import ninebark.lifecycle.rules.LifecyclePreview;
import ninebark.lifecycle.rules.LifecyclePreview.Horizon;
import ninebark.lifecycle.rules.LifecyclePreview.Tally;
import ninebark.metadata.Bucket;
import ninebark.storagenode.units.Amounts;

/**
 * The future effects of lifecycle rules, as {@code GET /lifecycle/preview} returns them.
 *
 * @param versions examined versions: those under the prefixes of the rules
 * @param idleRules enabled rules without an effect on the existing objects
 * @param unaffected versions and uploads that no rule affects
 * @param onLegalHold those of them that a legal hold protects from the rules
 * @param unavailableClasses targets of transitions that this store does not have
 */
record PreviewView(
    String bucket,
    Instant at,
    long versions,
    long uploads,
    List<Effect> effects,
    List<String> idleRules,
    Tally unaffected,
    Tally onLegalHold,
    List<String> unavailableClasses,
    List<Space> space) {
  /** The examined versions at one time: now, and whenever the rules have changed something. */
  record Space(int afterDays, Map<String, Long> bytesByClass, StorageCosts.Cost cost) {}

  /** One kind of action of one rule: the first time, and the number of objects by time. */
  record Effect(String rule, String action, Instant first, Map<Horizon, Tally> when) {}

  static PreviewView of(
      Bucket bucket,
      LifecyclePreview.Forecast forecast,
      List<String> unavailableClasses,
      StorageCosts costs) {
    var space = new ArrayList<Space>();
    forecast
        .bytes()
        .forEach((days, bytes) -> {
          if (space.isEmpty() || !space.getLast().bytesByClass.equals(bytes)) {
            space.add(new Space(days, bytes, costs.ofData(bytes)));
          }
        });
    return new PreviewView(
        bucket.name().value(),
        forecast.at(),
        forecast.versionCount(),
        forecast.uploadCount(),
        forecast.lines().stream()
            .map(line ->
                new Effect(
                    line.rule(),
                    NextAction.name(line.action(), bucket.versioning())
                        + line.from().map(from -> " from " + from).orElse(""),
                    line.first(),
                    line.byHorizon()))
            .toList(),
        forecast.idleRules(),
        forecast.unaffected(),
        forecast.onLegalHold(),
        unavailableClasses,
        space);
  }

  String text() {
    var text =
        new StringBuilder(
            "Bucket %s: %s and %s match the prefixes of the rules.%n%n"
                .formatted(
                    bucket, Amounts.count(versions, "version"), Amounts.count(uploads, "upload")));
    text.append(effects.isEmpty() ? "The rules affect none of them.\n" : table());
    text.append("\nNot affected by any rule: " + text(unaffected));
    text.append(
        onLegalHold.count() == 0 ? "\n" : ", of which on legal hold: " + text(onLegalHold) + "\n");
    if (!idleRules.isEmpty()) {
      text.append("Rules without effect: " + String.join(", ", idleRules) + "\n");
    }
    if (!unavailableClasses.isEmpty()) {
      text.append(
          "No transitions to these classes, which this store does not have: %s\n"
              .formatted(String.join(", ", unavailableClasses)));
    }
    return text + "\n" + spaceTable();
  }

  private String table() {
    var header = new ArrayList<>(List.of("rule", "action", "first at"));
    for (var horizon : Horizon.values()) {
      header.add(horizon.name().toLowerCase(Locale.ROOT).replace('_', ' '));
    }
    var table = new Table(header.toArray(String[]::new));
    for (var effect : effects) {
      var cells = new ArrayList<Object>(List.of(effect.rule, effect.action, effect.first));
      for (var horizon : Horizon.values()) {
        cells.add(Optional.ofNullable(effect.when.get(horizon)).map(PreviewView::text).orElse("-"));
      }
      table.row(cells.toArray());
    }
    return table.text();
  }

  private static String text(Tally tally) {
    return tally.count() + " (" + Amounts.bytes(tally.bytes()) + ")";
  }

  private String spaceTable() {
    var table = new Table("these versions", "disk space", "per month", "data");
    for (var one : space) {
      table.row(
          one.afterDays == 0 ? "now" : "after " + Amounts.count(one.afterDays, "day"),
          Amounts.bytes(one.cost.storedBytes()),
          one.cost.text(),
          one.bytesByClass.entrySet().stream()
              .map(data -> data.getKey() + " " + Amounts.bytes(data.getValue()))
              .collect(Collectors.joining(", ")));
    }
    return table.text()
        + "\nThe space is estimated with parity, and without the gain of compression.\n"
        + space.stream()
            .map(Space::cost)
            .reduce(StorageCosts.Cost.NOTHING, StorageCosts.Cost::plus)
            .advice();
  }
}
