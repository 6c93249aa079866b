package ninebark.deploy.admin.tier;

import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import ninebark.deploy.setup.text.Table;
import ninebark.lifecycle.tier.Tier;
import ninebark.lifecycle.tier.TierStatus;
import ninebark.metadata.lifecycle.TierAdmin;
import ninebark.storagenode.units.Amounts;

/**
 * The remote tiers, as {@code GET /tiers} returns them.
 *
 * @param usage by tier; empty in the response to a command
 */
record TiersView(List<TierStatus> tiers, Map<String, TierAdmin.Usage> usage) {
  boolean isOk() {
    return tiers.stream().allMatch(tier -> tier.problems().isEmpty());
  }

  String problems() {
    return tiers.stream()
        .flatMap(
            tier -> tier.problems().stream().map(problem -> tier.name() + " " + problem + "\n"))
        .collect(Collectors.joining());
  }

  boolean has(String name) {
    return tiers.stream().anyMatch(tier -> tier.name().equals(name));
  }

  String text() {
    if (tiers.isEmpty()) {
      return "This store has no remote tiers; see 'ninebark lifecycle tier add --help'.\n";
    }
    var table =
        new Table(
            "tier",
            "state",
            "versions",
            "at the provider",
            "on the disks",
            "last check",
            "address");
    var notes = new StringBuilder();
    for (var tier : tiers) {
      var used = usage.getOrDefault(tier.name(), TierAdmin.Usage.NONE);
      var state =
          tier.stage() == Tier.Stage.DRAINING && used.remoteBytes() == 0
              ? "drained"
              : tier.stage().name().toLowerCase(Locale.ROOT);
      table.row(
          tier.name(),
          tier.problems().isEmpty() ? state : "SEE BELOW",
          used.versionCount(),
          Amounts.bytes(used.remoteBytes()),
          Amounts.bytes(used.waitingBytes()),
          tier.checked().map(time -> Amounts.span(time, Instant.now()) + " ago").orElse("-"),
          tier.url());
      tier.problems().forEach(problem -> notes.append(tier.name() + " " + problem + "\n"));
      if (!tier.takesLocked() && tier.stage() == Tier.Stage.ACTIVE && used.waitingBytes() > 0) {
        notes.append(
            tier.name()
                + ": new objects move to the provider in about a minute, and copies made with CopyObject after a day; locked versions stay on the disks.\n");
      }
    }
    return table.text() + (notes.isEmpty() ? "" : "\n" + notes);
  }
}
