package ninebark.deploy.admin.cert;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import ninebark.storagenode.trust.ClusterAuthority;
import ninebark.storagenode.trust.ProcessRole;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Options of the commands that create a certificate: its holder and the authority. */
final class HolderOptions {
  @Spec(Spec.Target.MIXEE)
  private CommandSpec spec;

  @Option(
      names = "--dir",
      paramLabel = "DIR",
      required = true,
      description = "Folder of the certificate authority.")
  private Path folder;

  @Option(
      names = "--node",
      paramLabel = "NAME",
      required = true,
      description = "Name of the process in the cluster.")
  private String node;

  @Option(
      names = "--roles",
      paramLabel = "ROLE",
      split = ",",
      required = true,
      description = "Roles of the process: storage, gateway, index.")
  private List<String> roles;

  @Option(
      names = "--host",
      paramLabel = "HOST",
      split = ",",
      description = "Host names and addresses of the process.")
  private List<String> hosts = List.of();

  @Option(
      names = "--days",
      paramLabel = "N",
      defaultValue = "365",
      description = "Validity in days (default: ${DEFAULT-VALUE}).")
  private int days;

  Path folder() {
    return folder;
  }

  ClusterAuthority authority() throws IOException {
    return ClusterAuthority.open(folder);
  }

  String node() {
    return node;
  }

  Set<ProcessRole> roles() {
    var parsed = EnumSet.noneOf(ProcessRole.class);
    for (var label : roles) {
      parsed.add(
          ProcessRole.parse(label)
              .orElseThrow(
                  () ->
                      invalid(
                          "--roles: found '" + label + "', expected storage, gateway or index")));
    }
    return parsed;
  }

  List<String> hosts() {
    return List.copyOf(hosts);
  }

  Duration validity() {
    if (days < 1) {
      throw invalid("--days: expected at least 1");
    }
    return Duration.ofDays(days);
  }

  private CommandLine.ParameterException invalid(String message) {
    return new CommandLine.ParameterException(spec.commandLine(), message);
  }
}
