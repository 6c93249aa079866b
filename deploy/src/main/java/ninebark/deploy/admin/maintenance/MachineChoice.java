package ninebark.deploy.admin.maintenance;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The arguments with which a command selects machines. */
final class MachineChoice {
  @Parameters(
      paramLabel = "NAME",
      description =
          "Machines, as 'ninebark node list' shows them (default: this machine, or the one that --admin names).")
  private List<String> names = new ArrayList<>();

  @Option(
      names = "--rack",
      paramLabel = "NAME",
      description = "All machines of this rack. If several AZs have such a rack, add --az.")
  private Optional<String> rack = Optional.empty();

  @Option(names = "--az", paramLabel = "NAME", description = "All machines of this AZ.")
  private Optional<String> az = Optional.empty();

  Map<String, String> parameters() {
    var parameters = new HashMap<String, String>();
    if (!names.isEmpty()) {
      parameters.put(MaintenanceEndpoints.NAMES, String.join(",", names));
    }
    rack.ifPresent(value -> parameters.put(MaintenanceEndpoints.RACK, value));
    az.ifPresent(value -> parameters.put(MaintenanceEndpoints.AZ, value));
    return parameters;
  }
}
