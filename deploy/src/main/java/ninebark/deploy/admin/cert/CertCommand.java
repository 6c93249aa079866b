package ninebark.deploy.admin.cert;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import ninebark.deploy.admin.client.CommandGroup;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.trust.ClusterAuthority;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Creates a private certificate authority, and certificates for HTTPS. */
@Command(
    name = "cert",
    description = {
      "Create a private certificate authority, and certificates for HTTPS.",
      "",
      "Run 'init' once, and 'issue' for each server. Clients must trust ca.pem. Never copy ca.key. The members of a cluster need no such certificate to authenticate each other."
    },
    synopsisSubcommandLabel = "COMMAND")
public final class CertCommand extends CommandGroup {
  @Command(name = "init", description = "Create a certificate authority.")
  void init(
      @Option(
              names = "--dir",
              paramLabel = "DIR",
              required = true,
              description = "Folder for ca.pem and ca.key.")
          Path folder)
      throws IOException {
    var authority = ClusterAuthority.init(folder, UUID.randomUUID(), Instant.now());
    print(
        "authority %s, valid for %d days%n"
            .formatted(authority.certificateFile(), ClusterAuthority.VALIDITY.toDays()));
  }

  @Command(name = "issue", description = "Create or renew the key and certificate of a server.")
  void issue(
      @Option(
              names = "--dir",
              paramLabel = "DIR",
              required = true,
              description = "Folder of the certificate authority.")
          Path folder,
      @Option(
              names = "--node",
              paramLabel = "NAME",
              defaultValue = "store",
              description = "Name of the certificate and its files (default: ${DEFAULT-VALUE}).")
          String name,
      @Option(
              names = "--host",
              paramLabel = "HOST",
              split = ",",
              required = true,
              description = "Host names and addresses that clients use.")
          List<String> hosts,
      @Option(
              names = "--days",
              paramLabel = "N",
              defaultValue = "365",
              description = "Validity in days (default: ${DEFAULT-VALUE}).")
          int days,
      @Option(
              names = "--out",
              paramLabel = "DIR",
              description =
                  "Folder for NAME.pem and NAME.key (default: the folder of the authority).")
          Optional<Path> out,
      @Option(
              names = "--roles",
              hidden = true,
              description = "Has no effect; older scripts that renew certificates pass it.")
          Optional<String> roles)
      throws IOException {
    if (days < 1) {
      throw invalid("--days: expected at least 1");
    }
    if (roles.filter(given -> !given.equals("gateway")).isPresent()) {
      throw invalid(
          "--roles: a member of a cluster now gets its roles from 'ninebark node invite --roles'");
    }
    try {
      var issued =
          ClusterAuthority.open(folder)
              .issue(out.orElse(folder), name, hosts, Duration.ofDays(days), Instant.now());
      print(
          "certificate %s, valid until %s%nkey         %s%n"
              .formatted(issued.certificate(), issued.notAfter(), issued.key()));
    } catch (IllegalArgumentException invalid) {
      throw invalid(Failures.describe(invalid));
    }
  }
}
