package ninebark.deploy;

import static java.util.Map.entry;

import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The commands that release 0.3.0 has renamed, with the new names that their errors give. */
final class FormerNames {
  private static final Map<String, String> SUCCESSORS =
      Map.ofEntries(
          entry("archive", "'ninebark backup offline'"),
          entry("audit", "'ninebark check audit'"),
          entry("availability", "'ninebark durability availability'"),
          entry("classes", "'ninebark lifecycle classes'"),
          entry("clock", "'ninebark node clock'"),
          entry("cluster", "'ninebark lab cluster'"),
          entry("doctor", "'ninebark check proxy'"),
          entry("events", "'ninebark bucket events'"),
          entry("import", "'ninebark migrate iam'"),
          entry("keys backup", "'ninebark keys root backup'"),
          entry("keys delete", "'ninebark keys kms delete'"),
          entry("keys list", "'ninebark keys kms list'"),
          entry("keys rotate", "'ninebark keys root rotate'"),
          entry("policy", "'ninebark check policy'"),
          entry("quota", "'ninebark bucket quota'"),
          entry("rebalance", "'ninebark disk rebalance'"),
          entry("reencode", "'ninebark lifecycle reencode'"),
          entry("scrub", "'ninebark disk scrub'"),
          entry("tier", "'ninebark lifecycle tier'"),
          entry("uploads", "'ninebark bucket uploads'"),
          entry("watch", "'ninebark bucket watch'"),
          entry(
              "restore",
              "'ninebark backup restore' for a backup, or 'ninebark bucket rewind' for earlier versions"));

  private FormerNames() {}

  /** Returns what to use instead, if the arguments begin with a former name. */
  static Optional<String> advice(List<String> arguments) {
    var line = String.join(" ", arguments) + " ";
    return SUCCESSORS.keySet().stream()
        .filter(name -> line.startsWith(name + " "))
        .findAny()
        .map(
            name ->
                "the command '%s' was renamed in release 0.3.0; use %s"
                    .formatted(name, SUCCESSORS.get(name)));
  }
}
